# SPDX-License-Identifier: GPL-3.0-or-later
"""The conformance suite: what every MTA does as a relay (SPEC 8), after `meshctl setup relay`."""

import email
import socket

import pytest

from tests.mta import fake_smtp, servers
from tests.mta.servers import FROM_INTERNET, FROM_LOCALHOST, KEY, PROBE_HOST, UNKNOWN_PIN, VPN, wait_until
from tests.support import smtp
from tests.support.sandbox import read, run

SPAM = "BUY-PILLS"
NO_SUCH_USER = fake_smtp.NO_SUCH_RECIPIENT
REFUSED = "554 5.7.1 Refused by the recipient's server"
FORGED_REJECTION = f"host x said: {NO_SUCH_USER} (in reply to RCPT TO command)"

# What a host that has taken over the home's VPN address can reply. It has a TLS key, but not the pinned one.
HIJACKS = {
    "greeting": {"greeting": NO_SUCH_USER},
    "helo": {"EHLO in TLS": NO_SUCH_USER, "HELO": f"550-{FORGED_REJECTION}\n550 : {NO_SUCH_USER}"},
    "helo_size": {"EHLO in TLS": "502 no", "HELO": "552 message size 9 exceeds size limit 1"},
    "no_extensions": {"EHLO in TLS": "250-x\n250 SIZE 1"},
    "rcpt": {"RCPT": NO_SUCH_USER},
}


def rcpt(recipient):
    return smtp.rcpt(recipient, **FROM_INTERNET)


def transaction(*recipients, text="Subject: x\r\n\r\nx", mail_parameters="", rcpt_parameters=""):
    """Sends a message from the Internet. Returns the replies to RCPT, and then the final reply."""
    replies = smtp.converse(
        f"EHLO {smtp.HELO_NAME}",
        f"MAIL FROM:<{smtp.SENDER}> {mail_parameters}".strip(),
        *(f"RCPT TO:<{recipient}> {rcpt_parameters}".strip() for recipient in recipients),
        "DATA",
        f"{text}\r\n.",
        **FROM_INTERNET,
    )
    return [*replies[3:-2], replies[-1]]


def send(*recipients, **options):
    replies = transaction(*recipients, **options)
    assert all(reply.startswith("250") for reply in replies), replies


def connection_count(*condition):
    return run("ss", "-Hnt", "state", "established", *condition).stdout.count("\n")


def offers(extension):
    return extension in smtp.converse(f"EHLO {smtp.HELO_NAME}", **FROM_INTERNET)[-1]


def send_spam(recipient, notify="FAILURE"):
    """Sends a message that has the sender's text in every place that a notification could return."""
    options = {}
    if offers("DSN"):
        options["mail_parameters"] = f"RET=FULL ENVID={SPAM}"
        options["rcpt_parameters"] = f"NOTIFY={notify} ORCPT=rfc822;{SPAM}@x.example"
    text = f"Subject: {SPAM}\r\nMessage-ID: <{SPAM}@x.example>\r\nFrom: {SPAM} <x@x.example>\r\n\r\n{SPAM}"
    send(recipient, text=text, **options)


def assert_is_minimal_bounce(message, recipient):
    assert message.sender == ""
    assert SPAM.lower() not in message.text.lower()
    report = email.message_from_string(message.text)
    assert [part.get_content_type() for part in report.get_payload()] == [
        "text/plain",
        "message/delivery-status",
    ]
    assert f"Final-Recipient: rfc822; {recipient}" in message.text


class RelaySuite:
    # --- accepting mail ---

    def test_accepts_a_domain_as_soon_as_it_has_a_route(self, home):
        for _ in range(6):  # so that several server processes have seen the domain
            assert rcpt(home.user).startswith("454 4.7.1")
        home.route("active")
        for _ in range(6):
            assert rcpt(home.user).startswith("250")

    def test_delivers_a_message_unchanged_and_with_tls(self, home):
        long_line = "Folding this line would break a DKIM signature.".ljust(2000, "x")
        home.route("active")
        smtp.send(home.user, long_line, **FROM_INTERNET)
        message = home.wait_for_message()
        assert message.is_encrypted
        assert long_line in message.text

    def test_defers_all_other_domains(self, home):
        """SPEC 8.13"""
        home.route("active")
        assert rcpt(f"x@sub.{home.domain}").startswith("454 4.7.1")
        assert rcpt("x@example.com").startswith("454 4.7.1")
        assert smtp.rcpt("x@example.com", to=VPN, source=VPN).startswith("454 4.7.1")

    def test_answers_the_reachability_probe_with_its_key(self, relay):
        """SPEC 11.2"""
        relay.set_routes()
        reply = rcpt(f"mesh-probe@{PROBE_HOST}")
        assert reply.startswith("550 5.1.1")
        assert f"carried by {KEY}" in reply

    def test_shows_the_mx_key_for_the_pool_and_the_operators_key_for_other_names(self, relay):
        """SPEC 8.18"""
        mx_pin = relay.pin_of(f"{servers.ETC}/mx.pem")
        assert relay.shown_pin(None) == mx_pin  # the operator has no certificate yet
        own = fake_smtp.Certificate("mail.rosa.test")
        relay.use_certificate(own)
        wait_until("the operator's key is shown", lambda: relay.shown_pin(None) == own.pin)
        for name in (PROBE_HOST, f"{KEY}.pool.test".upper()):
            assert relay.shown_pin(name) == mx_pin
        for name in ("rosa.test", "notpool.test", "x.pool.test.example"):
            assert relay.shown_pin(name) == own.pin
        assert f"pool-key {mx_pin}\ndefault-key {own.pin}\n" in relay.job("mta-probe", "")

    def test_verifies_a_recipient_with_a_probe(self, home):
        home.route("active")
        assert rcpt(f"nobody@{home.domain}").startswith("550")
        assert home.commands[0] == "EHLO probe.invalid"

    @pytest.mark.parametrize("stage", ["MAIL", "RCPT"])
    def test_defers_a_recipient_that_the_home_rejects_for_another_reason(self, home, stage):
        """SPEC 8.9"""
        home.route("active")
        home.replies = {stage: "550 5.1.1 Client host blocked"}
        reply = rcpt(home.user)
        assert reply.startswith("450")
        assert "Client host blocked" in reply

    def test_accepts_only_listed_recipients_while_the_home_is_down(self, relay, home):
        """SPEC 8.9"""
        home.close()
        home.route("unverified")
        assert rcpt(f"anybody@{home.domain}").startswith("250")
        relay.driver("set-recipients", f"@{home.domain}", "luz")
        assert rcpt(home.user).startswith("250")
        assert rcpt(f"other@{home.domain}").startswith("450")
        assert smtp.rcpt(f"other@{home.domain}", **FROM_LOCALHOST).startswith("250")

    def test_says_that_the_quota_is_used_up(self, relay, home):
        relay.driver("set-recipients", f"@{home.domain}", "luz")
        home.route("active")
        assert rcpt(home.user).startswith("250")
        home.route("over-quota")
        for recipient in (home.user, f'"a@b c"@{home.domain.upper()}'):
            reply = rcpt(recipient)
            assert reply.startswith("452 4.2.2")
            assert "queue quota for this domain is used up at this relay" in reply

    # --- the queue ---

    @pytest.mark.parametrize("state", ["over-quota", "expired"])
    def test_defers_new_mail_but_delivers_what_is_queued(self, relay, home, state):
        home.replies = {"RCPT": "451 4.3.0 Try later"}
        home.route("unverified")
        send(home.user)
        stats = relay.wait_for_deferral(home.domain)
        assert (stats.messages, stats.cause, stats.reason) == (1, "reply", "451 4.3.0 Try later")
        home.route(state)
        assert rcpt(f"new@{home.domain}").startswith("45")
        home.replies = {}
        relay.driver("flush", home.domain)
        home.wait_for_message()

    def test_keeps_mail_while_its_route_is_on_hold(self, relay, home):
        home.route("unverified", UNKNOWN_PIN)
        send(home.user)
        assert relay.wait_for_deferral(home.domain).cause == "connection"
        home.route("on-hold")
        assert rcpt(f"new@{home.domain}").startswith("454 4.7.1")
        relay.retry_now(home.domain)
        wait_until(
            "the hold is the reason", lambda: "route on hold" in relay.wait_for_deferral(home.domain).reason
        )
        home.route("active")
        relay.retry_now(home.domain)
        home.wait_for_message()

    def test_holds_and_releases_mail_for_the_operator(self, relay, home):
        home.close()
        home.route("unverified")
        send(home.user)
        relay.wait_for_deferral(home.domain)
        relay.driver("hold", home.domain, as_root=True)
        assert relay.queue(home.domain).cause == "held"
        relay.driver("release", home.domain, as_root=True)
        assert relay.queue(home.domain).cause == "connection"

    def test_counts_every_message_that_it_has_accepted(self, relay, home):
        home.close()
        home.route("unverified")
        domain = home.domain
        recipients = [f'"a+b c"@{domain}', f'"a\\"b"@{domain}', f"A@{domain.upper()}", f"a@{domain}."]
        recipients += [f"a%{domain}@rosa.test", f'"a@{domain}"@rosa.test', f"{domain}!a@rosa.test"]
        recipients += ["a@" + domain.replace("s", "\u017f")]  # the long s folds to "s"
        replies = [transaction(recipient, mail_parameters="SMTPUTF8") for recipient in recipients[:3]]
        for recipient in recipients[3:]:
            if smtp.converse(
                "EHLO x.example", "MAIL FROM:<> SMTPUTF8", f"RCPT TO:<{recipient}>", **FROM_INTERNET
            )[-1].startswith("250"):
                replies.append(transaction(recipient, mail_parameters="SMTPUTF8"))
        assert all(reply[-1].startswith("250") for reply in replies)
        relay.wait_for_deferral(domain)
        wait_until(f"{len(replies)} are counted", lambda: relay.queue(domain).messages == len(replies))

    def test_queues_its_users_mail_to_a_friend_that_has_no_route_yet(self, relay, home):
        """The MX of newcomer.test already leads to this server."""
        relay.sendmail("ana@rosa.test", "eva@newcomer.test")
        wait_until("the message is queued", lambda: relay.queue("newcomer.test"))
        relay.wait_for_deferral("newcomer.test")
        many = (f"{number}.many.test" for number in range(20000))
        assert relay.driver("list-queue", "newcomer.test", *many)[0].startswith("newcomer.test 1 ")
        relay.set_routes(f"newcomer.test active {home.address} 25 {home.pin}")
        relay.retry_now("newcomer.test")
        home.wait_for_message()

    def test_homes_that_stall_do_not_hold_up_other_mail(self, relay, home):
        """24 friends accept connections and never greet. Mail for them is queued and flushed."""
        tarpits = {f"tarpit{n}.test": socket.create_server((home.address, 3000 + n)) for n in range(24)}
        relay.set_routes(
            *(
                f"{domain} unverified {home.address} {tarpit.getsockname()[1]} {UNKNOWN_PIN}"
                for domain, tarpit in tarpits.items()
            )
        )
        home.route("unverified")
        home.replies = {"RCPT": "451 4.3.0 Try later"}
        send(home.user)
        relay.wait_for_deferral(home.domain)
        home.replies = {}
        home.route("active")
        with smtp.Session(**FROM_INTERNET) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            for domain in 2 * list(tarpits):
                assert session.submit(f"x@{domain}").startswith("250")
        wait_until("the relay is stuck there", lambda: connection_count("dport >= 3000") >= 7)

        relay.driver("flush", "tarpit0.test", home.domain)
        home.wait_for_message(1)
        send(home.user)
        home.wait_for_message(2)
        for tarpit in tarpits.values():
            tarpit.close()

    # --- hijack: somebody else answers at the home's address ---

    def assert_hijack_only_defers(self, relay, home):
        """Checks that mail is queued and that senders get 4xx, and then lets the real home come back."""
        home.route("unverified")
        send(
            home.user,
            text="Subject: mañana\r\n\r\nx",
            mail_parameters="SMTPUTF8",
        )
        assert relay.wait_for_deferral(home.domain).cause == "connection"
        home.route("active")
        assert rcpt(f"new@{home.domain}").startswith("450")
        assert not any(command.startswith("MAIL") for command in home.commands)

    @pytest.mark.parametrize("hijack", HIJACKS)
    def test_nothing_said_without_the_pinned_key_is_final(self, relay, home, certificate, hijack):
        home.certificate, home.replies = fake_smtp.Certificate("impostor"), HIJACKS[hijack]
        self.assert_hijack_only_defers(relay, home)
        home.certificate, home.replies = certificate, {}
        relay.driver("flush", home.domain)
        home.wait_for_message()

    def test_a_malformed_certificate_chain_does_not_skip_the_pin_check(self, relay, home):
        home.certificate = fake_smtp.Certificate("impostor").append_malformed_certificate()
        self.assert_hijack_only_defers(relay, home)

    def test_nothing_said_without_tls_is_final(self, relay, home):
        home.certificate, home.replies = None, {"greeting": NO_SUCH_USER}
        self.assert_hijack_only_defers(relay, home)

    def test_a_hijacked_home_does_not_reject_a_second_recipient(self, relay, new_home):
        honest, hijacked = new_home(), new_home()
        honest.route("active")
        hijacked.route("unverified")
        hijacked.replies = {"greeting": NO_SUCH_USER}
        send(honest.user, hijacked.user)
        honest.wait_for_message()
        assert relay.wait_for_deferral(hijacked.domain).messages == 1

    # --- backscatter: the sender may be forged ---

    @pytest.mark.parametrize("reply", [NO_SUCH_USER, REFUSED], ids=["unknown_recipient", "refused"])
    def test_a_bounce_has_no_text_of_the_sender(self, home, sender_mx, reply):
        """The real ingress would quarantine this message (SPEC 8.11)."""
        home.replies = {"end of DATA": reply}
        home.route("unverified")
        send_spam(f"luz+{SPAM}@{home.domain}")
        assert_is_minimal_bounce(sender_mx.wait_for_message(), home.user)

    def test_a_bounce_has_no_text_from_a_long_quoted_recipient(self, home, sender_mx):
        home.replies = {"RCPT": NO_SUCH_USER}
        home.route("unverified")
        send(f'"{f"{SPAM}, now " * 14}"@{home.domain}', text=f"Subject: {SPAM}\r\n\r\nx")
        assert_is_minimal_bounce(sender_mx.wait_for_message(), f"unknown@{home.domain}")

    def test_expired_mail_bounces_without_its_text(self, relay, home, sender_mx):
        home.replies = {"greeting": f"421 {SPAM}"}
        home.route("unverified")
        send_spam(home.user)
        relay.wait_for_deferral(home.domain)
        relay.age_queue(home.domain)
        assert_is_minimal_bounce(sender_mx.wait_for_message(), home.user)

    def test_mail_of_a_deleted_route_bounces_without_its_text(self, relay, home, sender_mx):
        """It then follows the domain's MX, and the domain has none."""
        home.close()
        home.route("unverified")
        send_spam(home.user)
        relay.wait_for_deferral(home.domain)
        home.route("deleted")
        relay.retry_now(home.domain)
        assert_is_minimal_bounce(sender_mx.wait_for_message(), home.user)

    @pytest.mark.parametrize("extensions", [("DSN",), ()], ids=["home_with_dsn", "home_without_dsn"])
    def test_nobody_notifies_the_sender_of_success(self, relay, home, sender_mx, extensions):
        home.extensions = extensions
        home.route("unverified")
        send_spam(home.user, notify="SUCCESS")
        home.wait_for_message()
        assert not any("NOTIFY" in command for command in home.commands)
        relay.wait_for_empty_queue(home.domain)
        relay.wait_for_empty_queue("sender.example")
        assert not sender_mx.messages

    def test_rejects_in_the_session_what_has_too_many_hops_for_a_home(self, home):
        home.route("unverified")
        assert transaction(home.user, text=48 * "Received: by x\r\n" + "\r\nx")[-1].startswith("554")
        send(home.user, text=40 * "Received: by x\r\n" + "\r\nx")
        home.wait_for_message()

    def test_other_bounces_still_contain_the_message(self, relay, sender_mx):
        relay.sendmail(smtp.SENDER, "x@no-such-domain.example", "Subject: my subject\n\nmy text\n")
        assert "my text" in sender_mx.wait_for_message().text


@pytest.mark.sandbox(seconds=120)
class TestPostfix(RelaySuite):
    mta_class = servers.Postfix

    def test_keeps_a_message_that_the_home_rejects_for_another_reason(self, relay, home):
        """SPEC 8.11"""
        home.replies = {"end of DATA": "554 5.7.1 This is spam"}
        home.route("active")
        send(home.user)
        assert relay.wait_for_deferral(home.domain).reason == "554 5.7.1 This is spam"

    def test_a_home_that_stalls_cannot_occupy_all_processes(self, relay, new_home):
        """It is up, and has mail for many recipients. Postfix's concurrency limit applies to each of them."""
        stalling, honest = new_home(), new_home()
        stalling.close()
        with socket.create_server((stalling.address, 25), backlog=64):
            relay.driver("set-recipients", f"@{stalling.domain}", "*")
            stalling.route("active")
            honest.route("active")
            send(*(f"user{number}@{stalling.domain}" for number in range(30)))
            wait_until("the relay is stuck there", lambda: connection_count("dst", stalling.address) >= 7)
            send(honest.user)
            honest.wait_for_message()
            assert connection_count("dst", stalling.address) == 7

    def test_sends_several_messages_over_one_connection(self, relay, home):
        relay.driver("set-recipients", f"@{home.domain}", "*")
        home.route("active")
        send(*(f"user{number}@{home.domain}" for number in range(30)))
        home.wait_for_message(30)
        assert sum(command.startswith("EHLO") for command in home.commands) < 30

    def test_a_friends_route_does_not_affect_a_subdomain_of_the_operator(self, relay, home):
        relay.reconfigure(mydestination=f"rosa.test, localhost, own.{home.domain}")
        for state in ("expired", "over-quota", "active"):
            home.route(state)
            assert rcpt(f"ana@own.{home.domain}").startswith("250")

    def test_logs_no_warning_about_its_configuration(self, relay):
        assert relay.setup("relay") == "Nothing is missing.\n"
        assert "unused parameter" not in relay.postconf("-n") + read(relay.log)


@pytest.mark.sandbox(seconds=120)
class TestExim(RelaySuite):
    mta_class = servers.Exim

    def test_gives_old_mail_a_last_chance_after_it_was_released(self, relay, home):
        home.close()
        home.route("unverified")
        send(home.user)
        relay.wait_for_deferral(home.domain)
        relay.set_lifetime(0)
        run("exim4", "-R", f"@{home.domain}")
        relay.set_lifetime()
        assert relay.queue(home.domain).messages == 1

    def test_routes_to_an_ipv6_address_and_any_port(self, relay):
        relay.set_routes(f"six.test active fd42::21 2525 {UNKNOWN_PIN}")
        assert "host fd42::21 [fd42::21] port=2525" in " ".join(
            run("exim4", "-bt", "x@six.test").stdout.split()
        )
