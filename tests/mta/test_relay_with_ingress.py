# SPDX-License-Identifier: GPL-3.0-or-later
"""The relay with the real meshd-ingress (SPEC 9): what the home's server sees, and that nothing bounces."""

import threading
from pathlib import Path

import pytest

from tests.mta import servers
from tests.mta.ingress import ADDRESS, DOMAIN, PORT, RELAY_PUBLIC, STATE, USER, Ingress
from tests.mta.servers import FROM_LOCALHOST, OWN_SERVER_PORT, PUBLIC, wait_until
from tests.support import sandbox, smtp

OUTSIDER = "198.51.100.10"
FROM_OUTSIDER = {"to": PUBLIC, "source": OUTSIDER}
AS_OUTSIDER = (OUTSIDER, smtp.HELO_NAME)
FROM_OWN_SERVER = {**FROM_LOCALHOST, "port": OWN_SERVER_PORT}


def send(*recipients, **connection):
    commands = [
        f"EHLO {smtp.HELO_NAME}",
        f"MAIL FROM:<{smtp.SENDER}>",
        *(f"RCPT TO:<{to}>" for to in recipients),
    ]
    replies = smtp.converse(*commands, "DATA", "Subject: x\r\n\r\nx\r\n.", **{**FROM_OUTSIDER, **connection})
    assert all(reply[0] in "23" for reply in replies), replies


def seen_client(server, number=1):
    message = server.wait_for_message(number)
    return message.client, message.helo


@pytest.fixture(scope="class")
def ingress(relay):
    home = Ingress(relay)
    yield home
    home.close()


@pytest.fixture
def server(relay, ingress):
    """The home's mail server, which has seen nothing yet."""
    ingress.route("active")
    ingress.server.replies, ingress.server.commands, ingress.server.messages = {}, [], []
    yield ingress.server
    relay.empty_queue()


@pytest.fixture
def full_quarantine(relay, ingress, server):
    with ingress.offline():
        smtp.send(f"nobody@{DOMAIN}", body=("x" * 98 + "\r\n") * 11000, **FROM_OUTSIDER)
    relay.driver("flush", DOMAIN)
    relay.wait_for_empty_queue()
    yield
    for path in Path(STATE).glob("quarantine/*/*"):
        path.unlink()


@pytest.mark.sandbox(seconds=15)
class TestRelayWithIngress:
    mta_class = servers.Relay

    def test_server_sees_the_original_client(self, server):
        send(USER)
        assert seen_client(server) == AS_OUTSIDER

    def test_server_sees_original_client_for_queued_mail(self, relay, ingress, server):
        with ingress.offline():
            send(USER)
        relay.driver("flush", DOMAIN)
        assert seen_client(server) == AS_OUTSIDER
        assert "Received:" not in server.messages[0].text

    def test_uses_relay_address_for_mail_from_local_server(self, server):
        own_name = smtp.converse(**FROM_OUTSIDER)[0].split()[1]
        send(USER, **FROM_OWN_SERVER)
        assert seen_client(server) == (RELAY_PUBLIC, own_name)

    def test_server_gets_one_message_for_all_recipients(self, server):
        recipients = [f"user{number}@{DOMAIN}" for number in range(3)]
        send(*recipients)
        assert [message.recipients for message in server.messages] == [recipients]

    @pytest.mark.parametrize(
        "sender",
        ['"a@b"@x.example', "a@x.example ", "josé@x.example", "Shop <a@x.example>", '"a[bot]"@x.example'],
    )
    def test_passes_sloppy_sender_to_server_unchanged(self, server, sender):
        """SPEC 9.5"""
        smtp.send(USER, sender=sender, **FROM_OUTSIDER)
        assert server.wait_for_message().sender == sender

    @pytest.mark.parametrize("recipient", [f"{USER} ", f" {USER}", f"{USER}.", f"Luz <{USER}>"])
    def test_sloppy_recipient_gets_its_mail(self, server, recipient):
        """SPEC 9.5"""
        send(recipient)
        assert server.wait_for_message().recipients == [USER]

    def test_unknown_recipient_is_rejected_in_the_session(self, server):
        assert smtp.rcpt(f"nobody@{DOMAIN}", **FROM_OUTSIDER).startswith("550 5.1.1")

    def test_defers_while_server_also_rejects_postmaster(self, server):
        server.replies = {"RCPT": "550 5.1.1 User unknown"}
        assert smtp.rcpt(f"restored-later@{DOMAIN}", **FROM_OUTSIDER).startswith("451")

    @pytest.mark.parametrize("connection", [FROM_OUTSIDER, FROM_OWN_SERVER], ids=["outsider", "own_server"])
    def test_rejection_reaches_client(self, server, connection):
        """SPEC 9.6"""
        server.replies = {"end of DATA": "554 5.7.1 This is spam"}
        with smtp.Session(**connection) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            assert session.submit(USER) == "554 5.7.1 This is spam"

    def test_message_too_large_for_the_home_is_not_queued(self, relay, ingress, server):
        """SPEC 8.9"""
        relay.set_routes(f"{DOMAIN} active {ADDRESS} {PORT + 1} {ingress.certificate.pin} 100000")
        relay.set_routes(f"{DOMAIN} active - 0 -")  # as from a meshd that has lost its state
        with smtp.Session(**FROM_OUTSIDER) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            assert session.submit(USER, body=("x" * 98 + "\r\n") * 1000).startswith("452 4.3.4")
            assert session.submit(USER, body=("x" * 98 + "\r\n") * 900).startswith("250")
            session.command("MAIL FROM:<> SIZE=100000")
            assert session.command(f"RCPT TO:<{USER}>").startswith("452 4.3.4")

    def test_rejected_queued_message_does_not_bounce(self, relay, ingress, server, sender_mx):
        """SPEC 9.6"""
        recipient = f"queued@{DOMAIN}"
        server.replies = {"end of DATA": "554 5.7.1 This is spam"}
        with ingress.offline():
            send(recipient)
        relay.driver("flush", DOMAIN)
        assert wait_until("it has a verdict", lambda: ingress.outcomes(recipient)) == ["quarantined"]
        relay.wait_for_empty_queue()
        assert not sender_mx.messages

    def test_backlog_waits_at_the_ingress_for_seven_turns(self, relay, ingress, server, monkeypatch):
        """SPEC 9.4. Each of the first five deliveries earns the relay another connection."""
        verdicts, count = threading.Semaphore(0), 30

        def connections():
            return sandbox.run("ss", "-Htn", "state", "established", f"sport = :{PORT}").stdout.count("\n")

        with ingress.offline(), smtp.Session(**FROM_OUTSIDER) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            assert all(session.submit(USER).startswith("250") for _ in range(count))
        wait_until("all are deferred", lambda: relay.postfix("postqueue", "-j").count('"deferred"') == count)
        monkeypatch.setattr(server, "before_verdict", verdicts.acquire)
        relay.driver("flush", DOMAIN)
        try:
            for delivered in range(5):
                wait_until("seven are there", lambda due=delivered + 7: server.commands.count("DATA") >= due)
                verdicts.release()
            wait_until("more wait", lambda: connections() > 9 and server.commands.count("DATA") >= 5 + 7)
            assert server.commands.count("DATA") == 5 + 7
        finally:
            verdicts.release(count)
        relay.wait_for_empty_queue()
        assert len(server.messages) == count

    @pytest.mark.usefixtures("full_quarantine")
    def test_accepted_mail_passes_a_backlog_that_waits_for_the_quarantine(self, relay, ingress, server):
        """SPEC 9.7. Postfix must not give up on the home."""
        missing, count = f"nobody-yet@{DOMAIN}", 100
        with ingress.offline(), smtp.Session(**FROM_OUTSIDER) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            for recipient in [missing] * count + [USER]:
                assert session.submit(recipient).startswith("250")
        relay.driver("flush", DOMAIN)
        assert server.wait_for_message().recipients == [USER]
        stats = relay.wait_for_deferral(DOMAIN)
        assert stats.messages == count and "quarantine is full" in stats.reason
