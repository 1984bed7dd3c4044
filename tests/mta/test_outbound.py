# SPDX-License-Identifier: GPL-3.0-or-later
"""Both ends of the outbound relay (SPEC 8.15): a member that sends through friends, and such a friend."""

import re
import smtplib
import ssl

import pytest

from tests.mta import fake_smtp, servers
from tests.mta.servers import FRIEND, OUTBOUND_PORT, UNKNOWN_PIN, VPN
from tests.support import smtp
from tests.support.control import ControlSocket
from tests.support.sandbox import run, write


class SenderSuite:
    """After `meshctl setup out`."""

    @pytest.fixture(scope="class")
    def sender(self, mta, certificate):
        mta.stub_meshctl("outbound-pins", f"{UNKNOWN_PIN}\n{certificate.pin}")
        mta.start()
        assert f"include:_spf.{servers.KEY}.pool.test" in mta.setup("out")
        return mta

    @pytest.fixture
    def friend(self, sender, certificate):
        with fake_smtp.Server(FRIEND, OUTBOUND_PORT, certificate) as server:
            yield server
        sender.empty_queue()

    def test_setup_changes_nothing_the_second_time(self, sender):
        assert sender.setup("out", "--dry-run") == "Nothing is missing.\n"

    def test_sends_its_own_domains_mail_through_a_friend(self, sender, friend):
        sender.sendmail("ana@rosa.test", "x@example.com")
        assert friend.wait_for_message().is_encrypted

    @pytest.mark.parametrize("address", ["<>", "x@foreign.example"])
    def test_sends_all_other_mail_directly(self, sender, friend, sender_mx, address):
        sender.sendmail(address, smtp.SENDER)
        sender_mx.wait_for_message()

    @pytest.mark.parametrize(
        "replies",
        [{"greeting": "550 no"}, {"EHLO": "550 no", "HELO": "550 no"}, {"MAIL": "550 no"}],
        ids=["greeting", "helo", "mail"],
    )
    def test_nothing_said_without_the_pinned_key_is_final(self, sender, friend, certificate, replies):
        friend.certificate = fake_smtp.Certificate("impostor").append_malformed_certificate()
        friend.replies = replies
        recipient = f"{next(iter(replies)).lower()}@example.com"
        sender.sendmail("ana@rosa.test", recipient)
        sender.wait_for_logged_deferral(recipient)
        friend.certificate, friend.replies = certificate, {}
        sender.force_queue_run()
        friend.wait_for_message()


@pytest.mark.sandbox(seconds=10)
class TestPostfixAsSender(SenderSuite):
    mta_class = servers.Postfix

    def test_setup_refuses_a_wildcard_transport(self, sender):
        sender.configure(transport_maps="inline:{ {* = relay:[smarthost.test]:587} }")
        output = sender.setup("out", fails=True)
        sender.configure(transport_maps="")
        assert "send all mail to relay:[smarthost.test]:587" in output


@pytest.mark.sandbox(seconds=10)
class TestEximAsSender(SenderSuite):
    mta_class = servers.Exim

    def test_the_driver_counts_mail_that_has_waited_until_it_is_removed(self, sender):
        def counts():
            return [
                each["count"] for each in sender.driver("list-home-queue", "rosa.test").get("outbound", [])
            ]

        sender.sendmail("ana@Rosa.test", "stuck@example.com")
        sender.wait_for_logged_deferral("stuck@example.com")
        assert counts() == []
        run("sh", "-c", "touch -h -d '6 minutes ago' /var/spool/meshd-exim/*")
        sender.force_queue_run()
        assert counts() == [1]
        sender.empty_queue()
        assert counts() == []


@pytest.mark.sandbox(seconds=15)
class TestOutboundRelay:
    """A relay with outbound_limit. The operator's domain is rosa.test."""

    mta_class = servers.Relay

    @pytest.fixture(scope="class", autouse=True)
    def domains(self, relay):
        write(f"{servers.ETC}/domains", "rosa.test\n")
        relay.configure("home localhost 26")
        relay.reload()
        relay.set_routes(f"luz.rosa.test active {FRIEND} 2525 {UNKNOWN_PIN}")
        relay.set_routes(f"rosa.test active 127.0.0.1 2525 {UNKNOWN_PIN}")

    @pytest.fixture(scope="class")
    def meshd(self):
        with ControlSocket("/run/meshd/libre") as fake:
            yield fake

    @pytest.fixture
    def session(self, meshd, certificate):
        """A session of the friend luz, whose mail meshd permits."""
        meshd.answer({"verdict": "permit"})
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.load_cert_chain(certificate.chain, certificate.key)
        with smtplib.SMTP(VPN, OUTBOUND_PORT, local_hostname="secret.luz.test", timeout=20) as client:
            client.starttls(context=context)
            client.ehlo()
            yield client

    @staticmethod
    def submit(session, header):
        session.mail("luz@luz.test")
        session.rcpt(smtp.SENDER)
        return session.data(f"{header}\r\nSubject: x\r\n\r\nx\r\n")[0]

    @pytest.mark.parametrize("verdict, code", [("permit", 250), ("foreign_sender", 450), (None, 450)])
    def test_asks_meshd_with_the_clients_key(self, meshd, session, certificate, verdict, code):
        meshd.answer({"verdict": verdict})
        session.mail("luz@luz.test")
        assert session.rcpt(smtp.SENDER)[0] == code
        assert meshd.calls()[-1] == ["policy", certificate.pin, "luz@luz.test", smtp.SENDER]

    def test_passes_mail_for_postmaster_to_the_operator(self, relay, home):
        relay.set_routes(f"rosa.test active {home.address} {home.port} {home.pin}")
        smtp.send("Postmaster", **servers.FROM_INTERNET)
        assert home.wait_for_message().recipients == ["postmaster@rosa.test"]

    def test_tells_meshd_of_the_null_sender(self, meshd, session, certificate):
        meshd.answer({"verdict": "null_sender"})
        session.mail("")
        assert session.rcpt(smtp.SENDER)[0] == 450
        assert meshd.calls()[-1] == ["policy", certificate.pin, "", smtp.SENDER]

    @pytest.mark.parametrize(
        "header",
        [
            "From: Ana <ana@rosa.test>",
            "fRoM : ana@ROSA.TEST.",
            "From: Ana\r\n <ana@mail.rosa.test>",
            "From: ana@(x) rosa (y)\r\n . test",
            "From: luz@luz.rosa.test, ana@rosa.test",
            'From: "ana@rosa.test" <luz@luz.rosa.test>',
            "From: luz@luz.test\r\nFrom: ana@rosa.test",
            "From: luz@luz.test\r\nSender: ana@rosa.test",
            "From: luz@luz.test\0, ana@rosa.test",
            "From: ana",
        ],
        ids=ascii,
    )
    def test_rejects_the_operators_domain_as_the_author(self, session, header):
        assert self.submit(session, header) == 550

    @pytest.mark.parametrize(
        "author", ["luz@luz.test (Luz)", "Luz <luz@luz.rosa.test>", "x@prosa.test.example"]
    )
    def test_delivers_other_mail(self, session, sender_mx, author):
        assert self.submit(session, f"From: {author}") == 250
        sender_mx.wait_for_message()

    def test_anonymises_each_hop(self, session, sender_mx):
        earlier_hop = "Received: from laptop.luz.test ([192.0.2.7])\r\n\tby secret.luz.test id B2; Sun, 3 Jan"
        assert self.submit(session, f"{earlier_hop}\r\nFrom: luz@luz.test") == 250
        text = sender_mx.wait_for_message().text
        assert re.findall(r"^Received: (\w+ \w+)", text, re.M) == 2 * ["by friend"]
        assert not any(origin in text for origin in ("secret", "laptop", "192.0.2.7", VPN))

    def test_a_forwarding_loop_ends(self, session):
        """SPEC 8.15"""
        hops = 45 * "Received: by friend with SMTP; Sun, 3 Jan\r\n"
        assert self.submit(session, f"{hops}From: luz@luz.test") == 554

    def test_a_bounce_keeps_its_reason_and_the_message(self, session, home, sender_mx):
        home.route("active")
        sender_mx.replies = {"RCPT": "550 5.2.2 This mailbox is full"}
        session.sendmail(home.user, smtp.SENDER, f"From: {home.user}\r\nSubject: x\r\n\r\nmy text\r\n")
        bounce = home.wait_for_message()
        assert (bounce.sender, bounce.recipients) == ("", [home.user])
        assert "550 5.2.2 This mailbox is full" in bounce.text and "my text" in bounce.text
