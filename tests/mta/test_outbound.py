# SPDX-License-Identifier: GPL-3.0-or-later
"""The relay of an exit (SPEC 8.15), which sends the mail of its friends."""

import re
import smtplib
import ssl

import pytest

from tests.mta import servers
from tests.mta.servers import FRIEND, OUTBOUND_PORT, UNKNOWN_PIN, VPN
from tests.support import smtp
from tests.support.control import ControlSocket
from tests.support.sandbox import write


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
