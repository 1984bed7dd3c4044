# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl setup home` leaves the mail server unchanged, and the driver lists its recipients."""

import os
import re

import pytest

from tests.mta import servers
from tests.mta.servers import ETC, FROM_INTERNET, UNKNOWN_PIN, wait_until
from tests.support import recipient_configs
from tests.support.recipient_configs import UNRELATED
from tests.support.sandbox import overlay, read, run, write

CONF = f"{ETC}/meshd.conf"


def files_outside_meshd():
    return run(
        "find", "/etc", "-path", "/etc/meshd", "-prune", "-o", "-type", "f", "-printf", "%p %C@\n"
    ).stdout


@pytest.fixture(autouse=True)
def original_configuration(mta):
    text = read(CONF)
    yield text
    write(CONF, text)
    run("rm", "-rf", f"{ETC}/recipients", "/etc/meshd/undo")


class RecipientFileSuite:
    def test_operators_file_is_the_recipient_list(self, mta):
        write(f"{ETC}/recipients", "# old@rosa.test\nLuz@Rosa.Test OK\nEva <eva@rosa.test>\r\n@mar.test")
        assert mta.recipients("rosa.test") == {"rosa.test": ["eva", "luz", "postmaster"]}
        assert "*" in mta.recipients("mar.test")["mar.test"]
        assert mta.recipient_lists("rosa.test") == mta.recipients("rosa.test"), "the file states nothing"

    @pytest.mark.parametrize(
        "mode, problem", [(0o600, {"problem": "unreadable"}), (0o644, {"problem": "bad_line", "line": 2})]
    )
    def test_unusable_file_is_reported_and_admits_everyone(self, mta, mode, problem):
        write(f"{ETC}/recipients", "luz@mar.test\neva\n", mode=mode)
        result = mta.job("list-recipients", domains=["mar.test", "rosa.test"])
        lists = {each["domain"]: each["local_parts"] for each in result["lists"]}
        assert lists == {"mar.test": ["*"], "rosa.test": ["*"]} and problem.items() <= result.items()


def is_listed(local_part, entries):
    """The relay's rule in SPEC 8.10. The tests in e2e/ repeat the comparison with a real relay."""
    if "#complete" not in entries and not re.fullmatch(r"[\w!$%&'*+./=?^`{|}~-]{1,64}", local_part, re.A):
        return True
    name = local_part.strip('"').casefold()
    stated = [each.partition("=")[2] for each in entries if each.startswith("#delimiters=")]
    ends = [end for end, c in enumerate(name) if (c in stated[0] if stated else not re.match("[a-z0-9]", c))]
    return "*" in entries or any(name[:end] in entries for end in (*ends, len(name)))


def assert_list_admits_exactly(mta, domain, known, unknown):
    """Both the server and its list accept the local parts in `known`, and neither accepts the others."""
    local_parts = *known, *unknown
    accepted = recipient_configs.accepted([f"{each}@{domain}" for each in local_parts], **FROM_INTERNET)
    entries = mta.recipient_lists(domain)[domain]
    assert accepted == {f"{each}@{domain}" for each in known}
    assert [each for each in local_parts if is_listed(each, entries)] == known, entries


def assert_lists_have_what_the_server_accepts(mta, configuration, *domains):
    lists = mta.recipient_lists(*domains)
    for domain in domains:
        addresses = [f"{each}@{domain}" for each in (*configuration.local_parts, UNRELATED)]
        accepted = {each.partition("@")[0] for each in recipient_configs.accepted(addresses, **FROM_INTERNET)}
        entries = lists.get(domain, ["*"])
        assert accepted, configuration.script
        assert not [each for each in accepted if not is_listed(each, entries)], (domain, configuration.script)
        if configuration.is_listable:
            assert not is_listed(UNRELATED, entries), (domain, configuration.script)


class HomeSuite(RecipientFileSuite):
    @pytest.fixture(scope="class", autouse=True)
    def running(self, mta):
        mta.start()

    def test_setup_reports_server_and_changes_nothing(self, mta):
        before = files_outside_meshd()
        assert "port 25 on this machine" in mta.setup("home")
        assert files_outside_meshd() == before
        assert not os.path.exists("/etc/meshd/undo")

    def test_driver_lists_the_recipients(self, mta):
        write(f"{ETC}/recipients", "luz@mar.test\n")
        recipients = mta.recipients("rosa.test", "luz.test", "mar.test")
        assert list(recipients) == ["mar.test", "rosa.test"]
        assert "ana" in recipients["rosa.test"]

    def test_users_that_cannot_be_enumerated_give_no_list(self, mta):
        original = read("/etc/nsswitch.conf")
        write("/etc/nsswitch.conf", re.sub("(?m)^passwd:.*", "passwd: files sss", original))
        lists = mta.recipients("rosa.test")
        write("/etc/nsswitch.conf", original)
        assert lists == {}


@pytest.mark.sandbox(seconds=20)
class TestPostfix(HomeSuite):
    mta_class = servers.Postfix

    def test_driver_counts_mail_that_is_stuck_behind_a_content_filter(self, mta):
        mta.reconfigure(content_filter="smtp:[127.0.0.1]:10024")
        mta.sendmail("x@sender.example", "root@localhost")
        mta.sendmail("x@sender.example", "ana@localhost")

        def listing():
            return mta.driver("list-home-queue", "rosa.test")

        wait_until(
            "it is deferred",
            lambda: any("refused" in each.get("reason", "") for each in listing()["domains"]),
        )
        assert [each["domain"] for each in listing()["domains"]] == ["rosa.test"]
        wait_until("both are queued", lambda: listing()["domains"][0]["count"] == 2)
        assert len(wait_until("one counts as stuck", lambda: listing()["stuck"]["times_s"])) == 1
        assert listing()["lifetime_s"] > 0 and listing()["free_kib"] > 0

    def test_driver_counts_mail_that_is_not_reaching_an_exit(self, mta):
        def outbound():
            return mta.driver("list-home-queue", "rosa.test")["outbound"]

        mta.reconfigure(content_filter="smtp:[127.0.0.1]:10024")
        mta.sendmail("ana@rosa.test", "x@far.example")
        mta.sendmail("ana@rosa.test", "ana@localhost")
        mta.sendmail("x@sender.example", "x@far.example")
        wait_until("all are deferred", lambda: run("postqueue", "-j").stdout.count("delay_reason") >= 3)
        assert outbound() == []
        write(f"{ETC}/smarthost-password", "secret")
        assert [(each["domain"], each["count"]) for each in outbound()] == [("rosa.test", 2)]
        assert mta.driver("list-home-queue", "rosa.test")["lacks_smarthost"]
        write("/etc/postfix/senders", "@rosa.test [127.0.0.25]:925\n")
        mta.configure(sender_dependent_relayhost_maps="texthash:/etc/postfix/senders")
        assert "lacks_smarthost" not in mta.driver("list-home-queue", "rosa.test")
        write("/etc/postfix/senders", "/@rosa.test$/ [127.0.0.25]:925\n")
        mta.configure(sender_dependent_relayhost_maps="regexp:/etc/postfix/senders")
        assert "lacks_smarthost" not in mta.driver("list-home-queue", "rosa.test")
        run("rm", f"{ETC}/smarthost-password")

    def test_driver_finds_recipients_in_all_address_classes(self, mta):
        write("/etc/postfix/more", "luna.test\nmar.test # not other.test\n")
        write("/etc/postfix/mailboxes", "# old\nluz@sol.test sol/luz/\n\nAna@sol.test x\n@mar.test all\n")
        write("/etc/postfix/virtual", "info@sol.test luz\nana@dia.test x\ndia.test -\n")
        write("/etc/aliases", "postmaster: root\n")
        mta.configure(
            virtual_mailbox_domains="inline:{ {Sol.test=1}, {b.test=1} }, /etc/postfix/more",
            virtual_mailbox_maps="texthash:/etc/postfix/mailboxes",
            virtual_alias_maps="hash:/etc/postfix/virtual",
            alias_maps="hash:/etc/aliases",
        )
        run("postmap", "/etc/postfix/virtual")
        run("postalias", "/etc/aliases")
        domains = "other.test", "dia.test", "luna.test", "mar.test", "rosa.test", "sol.test"
        lists = mta.recipients(*domains)
        assert (lists["sol.test"], lists["mar.test"], lists["dia.test"]) == (
            ["ana", "info", "luz"],
            ["*"],
            ["ana"],
        )
        assert {"postmaster", "root"} <= set(lists["rosa.test"])
        assert "other.test" not in lists
        mta.configure(virtual_mailbox_maps="", local_recipient_maps="")
        assert ["*" in each for each in mta.recipients("sol.test", "rosa.test").values()] == [True, True]

    def test_domain_with_an_unreadable_table_has_no_recipient_list(self, mta):
        write("/etc/postfix/sympa", "lists.test error:x\nsympa@lists.test sympa:x\n")
        write("/etc/postfix/sympa_transport", "news@lists.test sympa:x\n", mode=0o600)
        mta.configure(
            virtual_mailbox_domains="texthash:/etc/postfix/sympa",
            virtual_mailbox_maps="texthash:/etc/postfix/sympa, texthash:/etc/postfix/sympa_transport",
        )
        assert mta.recipients("lists.test") == {}

    def test_canonical_table_that_cannot_be_listed_affects_only_its_addresses(self, mta):
        write("/etc/postfix/old", "/^(.*)@old\\.test$/ $1@sol.test\n")
        mta.configure(
            virtual_mailbox_domains="sol.test, old.test",
            virtual_mailbox_maps="inline:{luz@sol.test=x}",
            virtual_alias_maps="",
            canonical_maps="regexp:/etc/postfix/old",
        )
        for postsrsd in "tcp:localhost:10002", "socketmap:unix:srs:reverse":
            mta.configure(recipient_canonical_maps=postsrsd)
            lists = mta.recipients("sol.test", "old.test")
            assert lists["sol.test"] == ["luz", "srs0", "srs1"] and "*" in lists["old.test"]
            entries = mta.recipient_lists("sol.test")["sol.test"]
            assert all(is_listed(f"SRS0{separator}hash=tt=a.test=x", entries) for separator in "=+-")
            assert not is_listed("luz.typo", entries)
        mta.configure(recipient_canonical_maps="")

    @pytest.fixture
    def mailboxes(self, mta):
        """Returns a function that gives sol.test a table with these keys, and changes other settings."""

        def configure(kind, *keys, **settings):
            write("/etc/postfix/mailboxes", "".join(f"{key} a value\n" for key in keys))
            run("postmap", "/etc/postfix/mailboxes")
            mta.reconfigure(
                virtual_mailbox_domains="sol.test, mar.test",
                virtual_mailbox_maps=f"{kind}:/etc/postfix/mailboxes",
                virtual_alias_maps="",
                canonical_maps="",
                **{"recipient_delimiter": "+", **settings},
            )

        return configure

    @pytest.mark.parametrize("delimiters", ["", "+", "-.", "&/", "#"])
    def test_list_admits_extensions_only_after_the_servers_delimiters(self, mta, mailboxes, delimiters):
        """SPEC 8.10"""
        mailboxes("hash", "luz@sol.test", recipient_delimiter=delimiters)
        others = [] if delimiters == "#" else [c for c in "+-.&/#" if c not in delimiters]  # can't be stated
        known, unknown = ([f"luz{c}x" for c in each] for each in (delimiters, others))
        assert_list_admits_exactly(mta, "sol.test", ["luz", *known], ["ñ1x1", *unknown])

    def test_list_has_the_public_services_delimiter(self, mta, mailboxes):
        mta.postconf("-P", "smtp/inet/recipient_delimiter=-")
        try:
            mailboxes("hash", "luz@sol.test", recipient_delimiter="")
            assert_list_admits_exactly(mta, "sol.test", ["luz-x"], ["luz.x"])
        finally:
            mta.postconf("-PX", "smtp/inet/recipient_delimiter")

    @pytest.mark.parametrize("kind", ["hash", "texthash"])
    @pytest.mark.parametrize("name", ["josé", "gauß", '"a b"', "a#b", 65 * "x"])
    def test_name_that_no_list_can_hold_loosens_only_its_own_domain(self, mta, mailboxes, kind, name):
        """SPEC 8.10"""
        mailboxes(kind, "luz@sol.test", "luz@mar.test", f"{name}@sol.test")
        assert_list_admits_exactly(mta, "sol.test", ["luz", name], ["luz.typo"])
        assert_list_admits_exactly(mta, "mar.test", ["luz"], [name])

    def test_only_the_public_services_overrides_count(self, mta):
        mta.configure(local_recipient_maps="unix:passwd.byname")
        mta.postconf("-M", "10025/inet=10025 inet n - n - - smtpd -o local_recipient_maps=")
        assert "ana" in mta.recipients("rosa.test")["rosa.test"]
        mta.postconf("-MX", "10025/inet")
        mta.postconf("-P", "smtp/inet/local_recipient_maps=")
        assert mta.recipients("rosa.test") == {}
        mta.postconf("-PX", "smtp/inet/local_recipient_maps")

    @pytest.mark.parametrize("number", range(12))
    def test_lists_have_what_a_random_configuration_accepts(self, mta, number):
        """SPEC 8.10"""
        domains = "rosa.test", "sol.test", "mar.test"
        configuration = recipient_configs.postfix(number, domains)
        run("sh", "-ec", configuration.script)
        run("postfix", "reload")
        assert_lists_have_what_the_server_accepts(mta, configuration, *domains)


@pytest.mark.sandbox(seconds=5)
class TestExim(HomeSuite):
    mta_class = servers.Exim

    def test_failed_verification_is_not_an_empty_recipient_list(self, mta):
        """Exim fails like this if its configuration is being regenerated."""
        overlay("/usr/local/bin")
        write("/usr/local/bin/exim4", '#!/bin/sh\n[ "$1" != -bv ] && exec /usr/sbin/exim4 "$@"\n', 0o755)
        write(f"{ETC}/recipients", "luz@mar.test\n")
        result = mta.job("list-recipients", domains=["rosa.test", "mar.test"])
        os.remove("/usr/local/bin/exim4")
        assert result["problem"] == "driver" and "could not verify" in str(result["reason"])
        assert [each["domain"] for each in result["lists"]] == ["mar.test"]

    @pytest.mark.parametrize("number", range(4))
    def test_list_has_what_a_random_configuration_accepts(self, mta, number):
        """SPEC 8.10"""
        configuration = recipient_configs.exim(number)
        run("sh", "-ec", configuration.script)
        assert_lists_have_what_the_server_accepts(mta, configuration, "rosa.test")

    def test_list_admits_an_odd_name_only_if_an_alias_has_one(self, mta):
        """SPEC 8.10"""
        write("/etc/aliases", "\ninfo: root\n")
        assert_list_admits_exactly(mta, "rosa.test", ["info", '"info"'], ["info+x", "info.typo", "ñ1x1"])
        for key, name in ("josé", "josé"), ('"a b"', '"a b"'), (r'"jos\303\251"', "josé"):
            write("/etc/aliases", f"info: root\n{key}: root\n")
            assert_list_admits_exactly(mta, "rosa.test", ["info", name], ["info.typo"])

    def test_list_follows_the_routers_suffixes(self, mta):
        """SPEC 8.10"""
        path = "/var/lib/exim4/config.autogenerated"
        original = read(path)

        def allow(suffixes):
            options = f"local_part_suffix = {suffixes}\nlocal_part_suffix_optional\n"
            write(path, original.replace("\nlocal_user:\n", f"\nlocal_user:\n{options}"))

        try:
            allow("+* : -*")
            entries = mta.recipient_lists("rosa.test")["rosa.test"]
            for name, is_valid in ("ana+x", True), ("ana-x", True), ("ana.x", False):
                assert (run("exim4", "-bv", f"{name}@rosa.test", check=False).returncode == 0) == is_valid
                assert is_listed(name, entries) == is_valid
            allow("+* : shop")
            assert mta.recipients("rosa.test") == {}
        finally:
            write(path, original)

    @pytest.mark.parametrize("lookup", ["lsearch*{/etc/aliases}", "lsearch{/etc/exim4/aliases}"])
    def test_catch_all_or_another_alias_file_gives_no_list(self, mta, lookup):
        path = "/var/lib/exim4/config.autogenerated"
        original = read(path)
        write("/etc/aliases", "*: root\n")
        write("/etc/exim4/aliases", "info: root\n")
        write(path, original.replace("lsearch{/etc/aliases}", lookup))
        lists = mta.recipients("rosa.test")
        write(path, original)
        assert lists == {}

    def test_smarthost_settings_keep_verifying_other_servers(self, mta):
        script = f". {mta.share}/setup/smarthost-config.sh; print_exim_macro | sh -e; update-exim4.conf"
        run("sh", "-ec", script, cwd="/etc/exim4")
        options = run("exim4", "-bP", "transport", "remote_smtp_smarthost").stdout
        hosts = re.search("^tls_verify_hosts = (.*)", options, re.M)[1]
        for address, is_verified in ("127.0.0.25", "no"), (servers.SENDER_MX, "yes"):
            condition = "${if match_ip{%s}{%s}{yes}{no}}" % (address, hosts)
            assert run("exim4", "-be", condition).stdout.strip() == is_verified


@pytest.mark.sandbox(seconds=3)
class TestOther(RecipientFileSuite):
    mta_class = servers.Other

    def test_driver_returns_empty_results(self, mta):
        assert mta.driver("list-home-queue", "rosa.test") == {"domains": []}
        assert mta.recipients("rosa.test") == {}

    def test_setup_reports_missing_server(self, mta):
        assert "Nothing is listening on local port 25" in mta.setup("home")

    def test_setup_records_a_server_and_undo_removes_it(self, mta, original_configuration):
        mta.setup("home", "--dry-run", "mail.provider.test", "25", fails=True)
        assert read(CONF) == original_configuration
        mta.setup("home", "127.0.0.1", "10025", "proxy")
        setting = f"mail.provider.test 25 pin {UNKNOWN_PIN}"
        assert "delivered to mail.provider.test, port 25" in mta.setup("home", *setting.split())
        assert read(CONF) == f"{original_configuration}home {setting}\n"
        assert "No changes are needed" in mta.setup("home", *setting.split())
        mta.undo("home")
        assert read(CONF) == original_configuration

    @pytest.mark.parametrize(
        "arguments", [["x.test"], ["x.test", "25", "pin", "zz"], ["x.test", "25\nrelay no"]]
    )
    def test_setup_refuses_a_malformed_server(self, mta, build, original_configuration, arguments):
        environment = {**os.environ, "MESHD_SHARE": mta.share, "LANG": "C"}
        done = run(build.meshctl, "setup", "home", "--yes", *arguments, env=environment, check=False)
        assert done.returncode == 2 and done.stdout.startswith("meshctl: expected: HOST PORT")
        assert read(CONF) == original_configuration
