# SPDX-License-Identifier: GPL-3.0-or-later
"""What every MTA does as a home (SPEC 9), after `meshctl setup home`: with its own mailboxes, and as a
forwarder to the server that `home` names in meshd.conf."""

import pytest

from tests.mta import fake_smtp, servers
from tests.mta.servers import ETC, FROM_INTERNET, UNKNOWN_PIN, VPN, wait_until
from tests.support import smtp
from tests.support.sandbox import read, run, write

PROVIDER, PROVIDER_ADDRESS, PROVIDER_PORT = "mail.provider.test", "198.51.100.30", 2626


@pytest.fixture
def from_relay(mta):
    return {"to": VPN, "source": VPN, "port": mta.ingress_port}


class MailboxSuite:
    @pytest.fixture(scope="class", autouse=True)
    def original_settings(self, mta):
        mta.start()
        settings = mta.settings()
        mta.setup("home", "--check", fails=True)
        assert mta.settings() == settings
        mta.setup("home")
        return settings

    def test_setup_changes_nothing_the_second_time(self, mta):
        settings = mta.settings()
        assert mta.setup("home") == "Nothing is missing.\n"
        assert mta.settings() == settings

    def test_accepts_postmaster_and_its_users_from_a_relay(self, from_relay):
        assert smtp.rcpt("postmaster@rosa.test", **from_relay).startswith("250")
        assert smtp.rcpt("ana@rosa.test", **from_relay).startswith("250")

    def test_rejects_an_unknown_recipient_at_once(self, from_relay):
        assert smtp.rcpt("nobody-has-this@rosa.test", **from_relay).startswith("550")

    def test_does_not_relay_for_the_vpn(self, from_relay):
        assert smtp.rcpt("x@example.com", **from_relay).startswith("454 4.7.1")

    def test_delivers_a_message_with_as_many_hops_as_a_relay_accepts(self, from_relay):
        text = 44 * "Received: by x\r\n" + "Subject: many hops\r\n\r\nx\r\n."
        commands = "EHLO x.example", "MAIL FROM:<>", "RCPT TO:<ana@rosa.test>", "DATA", text
        assert smtp.converse(*commands, **from_relay)[-1].startswith("250")
        wait_until("ana has it", lambda: "many hops" in run("cat", "/var/mail/ana").stdout)

    def test_counts_the_messages_from_each_relay(self, mta, from_relay):
        with smtp.Session(**{**from_relay, "source": "10.66.0.77"}) as session:
            session.command("EHLO [10.66.0.99]")
            for sender in (smtp.SENDER, '"a H=x [10.66.0.99]"@x.example'):
                assert session.submit("ana@rosa.test", sender=sender).startswith("250")
        wait_until("both are logged", lambda: "10.66.0.77 2" in mta.driver("count-deliveries", as_root=True))

    def test_reports_its_own_domains_and_recipients(self, mta):
        assert mta.driver("local-domains", "rosa.test", "luz.test", "x}y") == ["rosa.test"]
        recipients = mta.driver("list-recipients", "rosa.test", "luz.test")
        assert recipients[0] == "@rosa.test"
        assert "ana" in recipients
        assert "@luz.test" not in recipients

    def test_undo_restores_the_settings(self, mta, original_settings):
        mta.undo()
        assert mta.settings() == original_settings
        mta.setup("home")


class ForwarderSuite:
    """The mailboxes of luz.test are at a provider."""

    @pytest.fixture(scope="class", autouse=True)
    def original_settings(self, mta, certificate):
        write(f"{ETC}/domains", "luz.test\n")
        home = f"home {PROVIDER} {PROVIDER_PORT} {UNKNOWN_PIN} {certificate.pin}\n"
        write(f"{ETC}/meshd.conf", read(f"{ETC}/meshd.conf") + home)
        mta.start()
        settings = mta.settings()
        with fake_smtp.Server(PROVIDER_ADDRESS, PROVIDER_PORT, certificate):
            mta.setup("home")
        return settings

    @pytest.fixture
    def provider(self, certificate):
        with fake_smtp.Server(PROVIDER_ADDRESS, PROVIDER_PORT, certificate) as server:
            yield server

    def test_setup_changes_nothing_the_second_time(self, mta, provider):
        assert mta.setup("home") == "Nothing is missing.\n"

    def test_reports_the_domain_as_local_without_a_recipient_list(self, mta):
        assert mta.driver("local-domains", "luz.test", "sol.test") == ["luz.test"]
        assert mta.driver("list-recipients", "luz.test") == []

    def test_forwards_a_message_with_tls(self, provider, from_relay):
        smtp.send("luz@luz.test", **from_relay)
        message = provider.wait_for_message()
        assert (message.sender, message.recipients, message.is_encrypted) == (
            smtp.SENDER,
            ["luz@luz.test"],
            True,
        )

    def test_rejects_an_unknown_recipient_at_once(self, provider, from_relay):
        assert smtp.rcpt("nobody@luz.test", **from_relay).startswith("550 5.1.1")
        assert smtp.rcpt("nobody-else@luz.test", **FROM_INTERNET).startswith("550 5.1.1")

    def test_does_not_accept_subdomains(self, from_relay):
        assert smtp.rcpt("luz@sub.luz.test", **from_relay).startswith("454 4.7.1")

    def test_a_bounce_does_not_contain_the_message(self, mta, provider, sender_mx):
        mta.sendmail(smtp.SENDER, "nobody@luz.test", "Subject: secret\n\nsecret\n")
        assert "secret" not in sender_mx.wait_for_message().text

    @pytest.mark.parametrize("stage", ["greeting", "RCPT"])
    def test_nothing_said_without_the_pinned_key_is_final(
        self, mta, provider, certificate, from_relay, stage
    ):
        provider.certificate = fake_smtp.Certificate("impostor")
        provider.replies = {stage: "550 5.1.1 User unknown"}
        mta.sendmail(smtp.SENDER, f"queued-{stage.lower()}@luz.test")
        mta.wait_for_logged_deferral(f"queued-{stage.lower()}@luz.test")
        assert smtp.rcpt(f"{stage}@luz.test", **from_relay).startswith("450")
        provider.certificate, provider.replies = certificate, {}
        mta.force_queue_run()
        provider.wait_for_message()

    def test_undo_restores_the_settings(self, mta, provider, original_settings):
        mta.undo()
        assert mta.settings() == original_settings
        mta.setup("home")


@pytest.mark.sandbox(seconds=10)
class TestPostfixWithMailboxes(MailboxSuite):
    mta_class = servers.Postfix

    def test_defers_the_internet_at_the_ingress_port(self):
        assert smtp.rcpt("postmaster@rosa.test", port=2525, **FROM_INTERNET).startswith("450 4.3.2")


@pytest.mark.sandbox(seconds=10)
class TestEximWithMailboxes(MailboxSuite):
    mta_class = servers.Exim

    def test_treats_the_internet_as_before(self):
        assert smtp.rcpt("ana@rosa.test", **FROM_INTERNET).startswith("250")
        assert smtp.rcpt("nobody-has-this@rosa.test", **FROM_INTERNET).startswith("550")
        assert smtp.rcpt("x@example.com", **FROM_INTERNET).startswith("454 4.7.1")


@pytest.mark.sandbox(seconds=20)
class TestPostfixAsForwarder(ForwarderSuite):
    mta_class = servers.Postfix

    def test_setup_refuses_a_domain_that_has_mailboxes_here(self, mta):
        assert "Remove the domain from mydestination" in mta.setup("home", fails=True, domains="rosa.test")


@pytest.mark.sandbox(seconds=15)
class TestEximAsForwarder(ForwarderSuite):
    mta_class = servers.Exim
