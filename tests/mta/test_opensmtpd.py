# SPDX-License-Identifier: GPL-3.0-or-later
"""OpenSMTPD as a home. The version in Debian 12 has no working TLS, so only the refusal is tested there."""

import pytest

from tests.mta import servers
from tests.mta.servers import FROM_INTERNET, VPN
from tests.support import smtp
from tests.support.sandbox import run

FROM_RELAY = {"to": VPN, "source": "10.66.0.31", "port": 2525}


@pytest.mark.sandbox(seconds=5)
class TestOpenSmtpd:
    mta_class = servers.OpenSmtpd

    @pytest.fixture(scope="class")
    def home(self, mta):
        if not mta.has_working_tls():
            pytest.skip("needs OpenSMTPD 7")
        mta.start()
        mta.setup("home", "--check", fails=True)
        assert mta.settings() == {"smtpd.conf": mta.CONF}
        mta.setup("home")
        return mta

    def test_setup_refuses_a_version_without_tls(self, mta):
        if mta.has_working_tls():
            pytest.skip("needs OpenSMTPD 6")
        assert "too old" in mta.setup("home", fails=True)
        assert mta.settings() == {"smtpd.conf": mta.CONF}

    def test_reports_the_claimed_domains_as_local(self, mta):
        assert mta.driver("local-domains", "rosa.test", "luz.test") == ["rosa.test"]

    def test_setup_changes_nothing_the_second_time(self, home):
        assert home.setup("home") == "Nothing is missing.\n"

    def test_delivers_a_message_from_a_relay(self, home):
        smtp.send("ana@rosa.test", **FROM_RELAY)
        servers.wait_until("ana has it", lambda: run("ls", "/home/ana/Maildir/new").stdout)

    def test_rejects_an_unknown_recipient_in_words_that_relays_know(self, home):
        assert smtp.rcpt("nobody-has-this@rosa.test", **FROM_RELAY).startswith("550 Invalid recipient")

    def test_does_not_relay_for_the_vpn_although_smtpd_conf_would(self, home):
        assert smtp.rcpt("x@example.com", **FROM_RELAY).startswith("454 4.7.1 Relay access denied")

    def test_disconnects_the_internet_at_the_ingress_port(self, home):
        assert smtp.converse(port=2525, **FROM_INTERNET)[0].startswith("421")

    def test_undo_restores_the_settings(self, home):
        home.undo()
        assert home.settings() == {"smtpd.conf": home.CONF}
        assert smtp.rcpt("ana@rosa.test", **FROM_INTERNET).startswith("250")
        home.setup("home")
