# SPDX-License-Identifier: GPL-3.0-or-later
"""Each relay MTA with the real meshd-ingress (SPEC 9): what the home's server sees, and who gets a bounce."""

import pytest

from tests.mta import servers
from tests.mta.ingress import DOMAIN, RELAY_PUBLIC, USER, Ingress
from tests.mta.servers import FROM_LOCALHOST, PUBLIC, wait_until
from tests.support import smtp
from tests.support.sandbox import run, write

OUTSIDER, CUSTOMER = "198.51.100.10", "198.51.100.77"
FROM_OUTSIDER = {"to": PUBLIC, "source": OUTSIDER}
AS_OUTSIDER = (OUTSIDER, smtp.HELO_NAME)
REFUSAL = {"end of DATA": "554 5.7.1 This is spam"}


def send(*recipients, helo=smtp.HELO_NAME, **connection):
    commands = [f"EHLO {helo}", f"MAIL FROM:<{smtp.SENDER}>", *(f"RCPT TO:<{to}>" for to in recipients)]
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
def assert_counts_as_outsider(relay, ingress, server, sender_mx):
    """A function that has a message to `recipient` refused, and expects quarantine instead of a bounce."""

    def check(recipient, **connection):
        server.replies = REFUSAL
        send(recipient, **connection)
        assert wait_until("it has a verdict", lambda: ingress.outcomes(recipient)) == ["quarantined"]
        relay.wait_for_empty_queue(DOMAIN)
        assert not sender_mx.messages

    return check


class IngressSuite:
    def test_the_server_sees_the_original_client(self, server):
        send(USER)
        assert seen_client(server) == AS_OUTSIDER

    def test_it_still_does_after_a_deferral(self, relay, server):
        server.replies = {"end of DATA": "451 4.7.1 Greylisted"}
        send(USER)
        assert relay.wait_for_deferral(DOMAIN).reason == "451 4.3.0 Deferred by the recipient's server"
        server.replies = {}
        relay.driver("flush", DOMAIN)
        assert seen_client(server) == AS_OUTSIDER

    def test_the_relay_stands_in_for_its_own_users(self, relay, server):
        own_name = smtp.converse(**FROM_OUTSIDER)[0].split()[1]
        relay.sendmail("ana@rosa.test", USER)
        assert seen_client(server) == (RELAY_PUBLIC, own_name)

    def test_each_recipient_gets_the_message_at_the_first_attempt(self, server):
        recipients = [f"user{number}@{DOMAIN}" for number in range(3)]
        send(*recipients)
        server.wait_for_message(len(recipients))
        assert sorted(message.recipients for message in server.messages) == [[to] for to in recipients]

    def test_an_unknown_recipient_is_rejected_in_the_session(self, server):
        assert smtp.rcpt(f"nobody@{DOMAIN}", **FROM_OUTSIDER).startswith("550 5.1.1")

    def test_a_recipient_is_deferred_while_the_server_refuses_postmaster_too(self, server):
        server.replies = {"RCPT": "550 5.1.1 User unknown"}
        assert smtp.rcpt(f"restored-later@{DOMAIN}", **FROM_OUTSIDER).startswith("450")

    def test_an_outsider_gets_no_bounce(self, assert_counts_as_outsider):
        assert_counts_as_outsider(f"spammed@{DOMAIN}")

    def test_a_client_at_loopback_counts_as_an_outsider(self, assert_counts_as_outsider):
        """It may be a content filter."""
        assert_counts_as_outsider(f"filtered@{DOMAIN}", **FROM_LOCALHOST)

    def test_an_own_user_gets_a_bounce(self, relay, server, sender_mx):
        server.replies = REFUSAL
        relay.sendmail(smtp.SENDER, USER)
        assert f"Final-Recipient: rfc822; {USER}" in sender_mx.wait_for_message().text

    def test_so_does_a_client_that_may_relay(self, relay, server, sender_mx):
        relay.trust_client(CUSTOMER)
        server.replies = REFUSAL
        send(USER, source=CUSTOMER)
        sender_mx.wait_for_message()


@pytest.mark.sandbox(seconds=20)
class TestPostfix(IngressSuite):
    mta_class = servers.Postfix

    def test_rewriting_everybodys_headers_makes_nobody_an_own_user(self, relay, assert_counts_as_outsider):
        relay.configure(local_header_rewrite_clients="static:all")
        relay.setup("relay")
        assert_counts_as_outsider(f"rewritten@{DOMAIN}")

    def test_a_filter_that_uses_sendmail_makes_nobody_an_own_user(self, relay, assert_counts_as_outsider):
        """SPEC 9.3"""
        command = "pipe user=nobody argv=/usr/sbin/sendmail -oi -f ${sender} -- ${recipient}"
        relay.postconf("-M", f"spamc/unix=spamc unix - n n - - {command}")
        relay.postconf("-P", "smtp/inet/content_filter=spamc")
        assert "loses the address of the original client" in relay.setup("relay")
        assert_counts_as_outsider(f"piped@{DOMAIN}")


@pytest.mark.sandbox(seconds=15)
class TestPostfixWithAmavis:
    mta_class = servers.Postfix

    @pytest.fixture(scope="class")
    def relay(self, mta):
        mta.install_amavis()
        mta.setup("relay")
        mta.start()
        mta.start_amavis()
        return mta

    def test_the_server_sees_the_original_client(self, server):
        send(USER)
        assert seen_client(server) == AS_OUTSIDER
        assert "amavis" in server.messages[0].text

    def test_an_outsider_gets_no_bounce(self, assert_counts_as_outsider):
        assert_counts_as_outsider(f"spammed@{DOMAIN}")

    def test_a_message_with_a_program_is_not_discarded(self, server):
        text = "Content-Type: application/octet-stream; name=photos.exe\r\n\r\nx\r\n."
        commands = "EHLO x.example", f"MAIL FROM:<{smtp.SENDER}>", f"RCPT TO:<{USER}>", "DATA", text
        smtp.converse(*commands, **FROM_OUTSIDER)
        server.wait_for_message()

    def test_setup_changes_nothing_the_second_time(self, relay):
        assert relay.setup("relay") == "Nothing is missing.\n"


@pytest.mark.sandbox(seconds=15)
class TestExim(IngressSuite):
    mta_class = servers.Exim

    def test_a_helo_name_cannot_add_attributes(self, relay, server):
        path = "/etc/exim4/conf.d/main/95_local"
        write(path, "helo_accept_junk_hosts = *\n")
        relay.start()
        send(USER, helo="x/SOURCE=LOCAL/ADDR=203.0.113.9")
        assert seen_client(server) == (OUTSIDER, "x_SOURCE_LOCAL_ADDR_203.0.113.9")

    def test_a_filter_that_uses_bsmtp_makes_nobody_an_own_user(self, ingress, server):
        server.replies, recipient = REFUSAL, f"scanned@{DOMAIN}"
        batch = f"MAIL FROM:<{smtp.SENDER}>\nRCPT TO:<{recipient}>\nDATA\nSubject: x\n\nx\n.\n"
        run("exim4", "-oMr", "spam-scanned", "-bS", input=batch)
        assert wait_until("it has a verdict", lambda: ingress.outcomes(recipient)) == ["quarantined"]
