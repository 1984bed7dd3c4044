# SPDX-License-Identifier: GPL-3.0-or-later
"""Unusual configurations: what real people's Postfix has, and what once cost mail."""

import pytest

from tests.mta import servers
from tests.mta.servers import ETC, FROM_INTERNET, FROM_LOCALHOST, KEY, PROBE_HOST, PUBLIC, VALID_KEY
from tests.support import smtp
from tests.support.build import UNPACKED
from tests.support.sandbox import read, run, write

CUSTOMER = "198.51.100.77"


def rcpt(recipient, **connection):
    return smtp.rcpt(recipient, **{**FROM_INTERNET, **connection})


@pytest.fixture
def restored_afterwards(mta):
    """Undoes the test's changes to main.cf and master.cf."""
    files = {path: read(path) for path in ("/etc/postfix/main.cf", "/etc/postfix/master.cf")}
    yield
    for path, text in files.items():
        write(path, text)
    mta.reconfigure(myhostname="rosa.test")


def prepend(mta, parameter, item):
    mta.reconfigure(**{parameter: f"{item}, {mta.postconf('-h', parameter)}"})


@pytest.mark.sandbox(seconds=40)
@pytest.mark.usefixtures("relay", "restored_afterwards")
class TestRelay:
    mta_class = servers.Postfix

    def test_answers_probes_although_it_demands_tls_and_known_clients(self, relay):
        relay.reconfigure(
            smtpd_tls_security_level="encrypt",
            smtpd_client_restrictions="reject_unknown_client_hostname",
            smtpd_helo_required="yes",
            smtpd_helo_restrictions="reject_unknown_helo_hostname",
        )
        relay.setup("relay")
        relay.set_routes()
        assert f"carried by {KEY}" in rcpt(f"mesh-probe@{PROBE_HOST}")

    def test_is_not_taken_for_another_relay_behind_the_same_router(self, relay):
        request = f"{PUBLIC} ana-x3t7.pool.test {VALID_KEY} ana.test\n*\n"
        assert relay.job("relay-probe", request) == "wrong-host rosa.test\n"

    def test_keeps_relaying_for_a_customer_without_relay_restrictions(self, relay):
        customer = f"check_client_access inline:{{{CUSTOMER}=OK}}"
        relay.reconfigure(
            smtpd_relay_restrictions="",
            smtpd_recipient_restrictions=f"{customer}, reject_unauth_destination",
        )
        relay.setup("relay")
        assert rcpt("x@example.com", source=CUSTOMER).startswith("250")
        assert rcpt("x@example.com").startswith("454 4.7.1")

    @pytest.mark.parametrize(
        "level, relay_rule, recipient_rules",  # below level 3.6, the recipient's rules come first
        [
            ("3.6", "defer_unauth_destination", "reject_unauth_destination"),  # as mailcow has it
            ("2", "defer_unauth_destination", "reject_unauth_destination, permit"),
            ("2", "reject_unauth_destination", ""),
        ],
    )
    def test_denies_relaying_with_454_whichever_rule_answers(
        self, relay, home, level, relay_rule, recipient_rules
    ):
        write("/etc/postfix/sql", "mar.test x\n", mode=0o600)  # so the driver has to ask the server
        relay.reconfigure(
            virtual_mailbox_domains="texthash:/etc/postfix/sql",
            compatibility_level=level,
            smtpd_relay_restrictions=f"permit_mynetworks, {relay_rule}",
            smtpd_recipient_restrictions=recipient_rules,
        )
        relay.setup("relay")
        assert "Nothing is missing" in relay.setup("relay")
        home.route("on-hold")
        assert relay.driver("local-domains", home.domain, "mar.test") == ["mar.test"]
        with smtp.Session(**FROM_INTERNET) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            assert session.submit("x@example.com") == "454 4.7.1 <x@example.com>: Relay access denied"
            assert session.submit(home.user).startswith("4")
            home.route("unverified")  # this process remembers the refusal
            assert not session.submit(home.user).startswith("5")
            assert session.submit(f"new@{home.domain}").startswith("250")
            home.route("expired")
            assert session.submit(f"new@{home.domain}").startswith("4")

    @pytest.mark.parametrize(
        "parameter, rules",
        [
            ("smtpd_sender_restrictions", "permit_mynetworks, reject_unauth_destination"),
            ("smtpd_relay_restrictions", "check_client_access static:OK, defer_unauth_destination"),
        ],
    )
    def test_defers_a_stranger_who_does_not_meet_the_deferring_rule(self, relay, parameter, rules):
        relay.reconfigure(smtpd_recipient_restrictions="reject_unauth_destination", **{parameter: rules})
        relay.setup("relay")
        assert rcpt("x@example.com").startswith("454")

    @pytest.mark.parametrize("level", ["2", "3.6"])
    def test_later_rules_bounce_nothing_for_a_closed_route(self, relay, home, level):
        rejection = f"check_recipient_access inline:{{{home.user}=REJECT}}"
        relay.reconfigure(compatibility_level=level, smtpd_recipient_restrictions=f"{rejection}, permit")
        relay.setup("relay")
        home.route("unverified")
        with smtp.Session(**FROM_INTERNET) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            assert session.submit(home.user).startswith("554")
            home.route("expired")
            assert session.submit(home.user).startswith("4")

    def test_setup_follows_a_change_of_the_rule_that_denies_relaying(self, relay):
        for rule in ("reject_unauth_destination", "defer_unauth_destination"):
            relay.reconfigure(smtpd_relay_restrictions=f"permit_mynetworks, {rule}")
            relay.setup("relay")
            assert rcpt("x@example.com") == "454 4.7.1 <x@example.com>: Relay access denied"

    def test_a_new_route_counts_in_a_process_that_has_refused_the_address(self, relay, home):
        home.route("deleted")
        with smtp.Session(**FROM_INTERNET) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            assert session.submit(home.user).startswith("454")
            home.route("active")
            assert session.submit(f"x%example.com@{home.domain}").startswith("454")
            assert session.submit(home.user).startswith("250")

    def test_a_closed_route_counts_in_a_process_that_has_accepted_the_address(self, relay, home):
        home.route("unverified")
        with smtp.Session(**FROM_INTERNET) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            assert session.submit(home.user).startswith("250")
            home.route("expired")
            assert session.submit(home.user).startswith("4")

    def test_a_full_quota_counts_in_a_process_that_has_accepted_the_address(self, relay, home):
        home.route("unverified")
        with smtp.Session(**FROM_INTERNET) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            assert session.submit(home.user).startswith("250")
            home.route("over-quota")
            assert session.submit(home.user).startswith("452 4.2.2")

    def test_the_pace_of_other_mail_does_not_apply_to_friends(self, relay):
        relay.configure(default_destination_rate_delay="5s", default_destination_concurrency_limit="1")
        relay.configure(initial_destination_concurrency="1")
        relay.setup("relay")
        assert relay.postconf("-hx", "mesh-1_initial_destination_concurrency") == "2"
        assert "Nothing is missing" in relay.setup("relay")
        names = "mesh-1_destination_rate_delay", "mesh-away_destination_concurrency_limit"
        assert [relay.postconf("-hx", name) for name in names] == ["0s", "20"]
        assert relay.postconf("-hx", "retry_destination_rate_delay") == "0s"
        assert relay.postconf("-hx", "smtp_destination_rate_delay") == "5s"

    def test_verifies_recipients_despite_an_old_relay_domains_entry(self, relay, home):
        prepend(relay, "relay_domains", home.domain)
        assert relay.driver("local-domains", home.domain) == []
        home.route("active")
        assert rcpt(f"nobody@{home.domain}").startswith("550")
        home.replies = {"RCPT": "451 4.3.0 Try later"}
        assert rcpt(home.user).startswith("450")
        assert rcpt(home.user, **FROM_LOCALHOST).startswith("250")

    @pytest.mark.parametrize(
        "parameter, table",
        [
            ("virtual_alias_maps", "texthash:/etc/postfix/old"),
            ("relocated_maps", "texthash:/etc/postfix/old"),
            ("virtual_alias_maps", "regexp:{{/^(postmaster|abuse)@/ ana}}"),
            ("transport_maps", "inline:{luz.test=smtp:[old.test]}"),
        ],
    )
    def test_reports_a_domain_whose_mail_an_old_entry_diverts(self, relay, parameter, table):
        write("/etc/postfix/old", "luz@luz.test x\n")
        prepend(relay, parameter, table)
        assert relay.driver("local-domains", "luz.test") == ["luz.test"]

    def test_reports_a_domain_with_a_listed_recipient_that_a_pattern_diverts(self, relay):
        relay.configure(virtual_alias_maps="regexp:{{/^info@/ ana}}")
        assert relay.driver("local-domains", "luz.test") == []
        relay.driver("set-recipients", "@luz.test", "info", "luz")
        assert relay.driver("local-domains", "luz.test", "sol.test") == ["luz.test"]

    def test_the_home_probe_notices_a_vpn_that_drops_large_packets(self, relay, home):
        request = f"{home.address} 25 {home.pin} {home.domain}\n"
        assert relay.job("home-probe", request) == "ok\n"
        rule = f"ip daddr {home.address} meta length > 1400 drop"
        run("nft", f"table ip hole {{ chain output {{ type filter hook output priority 0; {rule}; }}; }}")
        assert relay.job("home-probe", request).startswith("unreachable")

    def test_restores_the_senders_that_postsrsd_has_rewritten(self, relay, home):
        write("/etc/postsrsd.secret", "secret\n")
        run(UNPACKED / "postsrsd/usr/sbin/postsrsd", "-D", "-d", "rosa.test", "-s", "/etc/postsrsd.secret")
        relay.reconfigure(
            sender_canonical_maps="tcp:127.0.0.1:10001",
            sender_canonical_classes="envelope_sender",
            recipient_canonical_maps="tcp:127.0.0.1:10002",
            recipient_canonical_classes="envelope_recipient,header_recipient",
        )
        relay.setup("relay")
        home.route("unverified")
        smtp.send(home.user, **FROM_INTERNET)
        assert home.wait_for_message().sender == smtp.SENDER


@pytest.mark.sandbox(seconds=10)
class TestRelayBehindPostscreen:
    """With a deep protocol test, postscreen makes every client come back."""

    mta_class = servers.Postfix

    @pytest.fixture(scope="class")
    def relay(self, mta):
        mta.postconf(
            "-M", "smtp/inet=smtp inet n - n - 1 postscreen", "smtpd/pass=smtpd pass - - n - - smtpd"
        )
        mta.configure(
            postscreen_access_list="",
            postscreen_greet_wait="1s",
            postscreen_greet_action="enforce",
            postscreen_bare_newline_enable="yes",
        )
        mta.setup("relay")
        mta.start()
        return mta

    def test_the_second_probe_is_answered(self, relay):
        relay.driver("set-routes", f"{PROBE_HOST} probe {VALID_KEY}")
        request = (
            f"{PUBLIC} {PROBE_HOST} {VALID_KEY} rosa.test\npins {relay.pin_of(f'{servers.ETC}/mx.pem')}\n"
        )
        assert relay.job("relay-probe", request).startswith("inconclusive 450 4.3.2")
        assert relay.job("relay-probe", request) == "confirmed\n"

    def test_the_second_attempt_is_delivered(self, home):
        home.route("active")
        commands = "EHLO x.example", "MAIL FROM:<x@x.example>", f"RCPT TO:<{home.user}>", "QUIT"
        assert smtp.converse(*commands, **FROM_INTERNET)[3].startswith("450 4.3.2")
        smtp.send(home.user, **FROM_INTERNET)
        home.wait_for_message()


@pytest.mark.sandbox(seconds=3)
class TestMailingLists:
    mta_class = servers.Postfix

    def test_a_claimed_mailman_domain_is_local(self, mta):
        """Mailman has its domains in relay_domains."""
        write("/etc/postfix/postfix_domains", "lists.test lists.test\nrosa.test rosa.test\n")
        mta.configure(relay_domains="texthash:/etc/postfix/postfix_domains")
        assert mta.driver("local-domains", "lists.test") == []
        write(f"{ETC}/domains", "rosa.test\nlists.test\n")
        assert mta.driver("local-domains", "lists.test", "luz.test") == ["lists.test"]

    def test_a_sympa_domain_with_an_unreadable_table_has_no_recipient_list(self, mta):
        write("/etc/postfix/sympa", "lists.test error:x\nsympa@lists.test sympa:x\n")
        write("/etc/postfix/sympa_transport", "news@lists.test sympa:x\n", mode=0o600)
        mta.configure(
            virtual_mailbox_domains="texthash:/etc/postfix/sympa",
            virtual_mailbox_maps="texthash:/etc/postfix/sympa, texthash:/etc/postfix/sympa_transport",
        )
        assert mta.driver("list-recipients", "lists.test") == []
