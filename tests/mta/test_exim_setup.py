# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl setup` and `meshctl undo` with an Exim that its operator has configured."""

import os

import pytest

from tests.mta import servers
from tests.mta.servers import FROM_INTERNET, PUBLIC, UNKNOWN_PIN, VPN
from tests.support import smtp
from tests.support.sandbox import write

DISCARD_GAMES = "  discard\n    local_parts = games\n"


@pytest.mark.sandbox(seconds=10)
class TestRelay:
    """Starts from Debian's default: one large template, and an Exim that listens at loopback only."""

    mta_class = servers.Exim

    @pytest.fixture(scope="class")
    def original_settings(self, mta):
        write("/etc/exim4/exim4.conf.localmacros", "CHECK_RCPT_LOCAL_ACL_FILE = /etc/exim4/rcpt\n")
        write("/etc/exim4/rcpt", DISCARD_GAMES)
        mta.configure(dc_local_interfaces="127.0.0.1 ; ::1")
        return mta.settings()

    @pytest.fixture(scope="class")
    def relay(self, mta, original_settings):
        mta.setup("relay", "--dry-run", fails=True)
        assert mta.settings() == original_settings
        self.set_up(mta)
        return mta

    @staticmethod
    def set_up(mta):
        mta.setup("relay")
        assert "dc_local_interfaces=''" in mta.settings()[mta.debconf]
        mta.configure(dc_local_interfaces=f"127.0.0.1 ; {VPN} ; {PUBLIC}")  # the homes need port 25 too
        mta.start()

    def test_setup_changes_nothing_the_second_time(self, relay):
        settings = relay.settings()
        assert relay.setup("relay").splitlines()[-1] == "Nothing is missing."
        assert relay.settings() == settings

    def test_the_operators_acl_stays_in_force(self, relay, home):
        home.route("active")
        home.replies = {"RCPT": "550 5.1.1 User unknown"}
        assert smtp.rcpt("games@rosa.test", **FROM_INTERNET).startswith("250")
        assert smtp.rcpt(f"games@{home.domain}", **FROM_INTERNET).startswith("250")
        assert smtp.rcpt("nobody-has-this@rosa.test", **FROM_INTERNET).startswith("550")

    def test_reports_a_domain_in_hubbed_hosts_as_local(self, relay):
        write("/etc/exim4/hubbed_hosts", "sol.test: old.example\n")
        local = relay.driver("local-domains", "rosa.test", "luz.test", "sol.test", "old.test")
        os.remove("/etc/exim4/hubbed_hosts")
        assert local == ["rosa.test", "sol.test"]

    def test_undo_waits_for_the_queue_and_then_restores_the_settings(self, relay, home, original_settings):
        home.route("unverified", UNKNOWN_PIN)
        relay.undo("relay", relay="yes", fails=True)
        smtp.send(home.user, **FROM_INTERNET)
        relay.wait_for_deferral(home.domain)
        assert home.domain in relay.undo(fails=True)
        relay.empty_queue()
        home.close()  # Exim will listen at all addresses
        relay.configure(dc_local_interfaces="")
        relay.undo("shared", fails=True)
        relay.undo()
        assert relay.settings() == original_settings
        assert os.listdir("/etc/meshd/undo") == []
        self.set_up(relay)


@pytest.mark.sandbox(seconds=10)
class TestUnusualConfigurations:
    mta_class = servers.Exim

    @pytest.fixture(autouse=True)
    def split_configuration(self, mta):
        mta.configure(dc_use_split_config="true", dc_local_interfaces=f"127.0.0.1 ; {VPN} ; {PUBLIC}")

    @pytest.mark.parametrize("interfaces", [f"127.0.0.1 ; {VPN}1", "127.0.0.1.25 ; 127.0.0.1.587"])
    def test_setup_refuses_to_replace_interfaces_that_the_operator_chose(self, mta, interfaces):
        mta.configure(dc_local_interfaces=interfaces)
        assert mta.setup("relay", fails=True).startswith(f"Friends have to reach Exim at {VPN}, port 25.")

    def test_setup_keeps_interfaces_that_include_the_vpn(self, mta):
        mta.configure(dc_local_interfaces="0.0.0.0.25 ; 0.0.0.0.587")
        assert "dc_local_interfaces" not in mta.setup("relay", "--dry-run", fails=True)

    def test_setup_restores_the_configuration_if_exim_rejects_it(self, mta):
        write("/etc/exim4/conf.d/main/95_local", "smtp_accept_queue_per_connection = 100\n")
        settings = mta.settings()
        assert "the old one was restored" in mta.setup("relay", fails=True)
        assert mta.settings() == settings
        os.remove("/etc/exim4/conf.d/main/95_local")

    def test_the_operators_acls_stay_in_force(self, mta):
        macros = "CHECK_RCPT_LOCAL_ACL_FILE = /etc/exim4/rcpt\nCHECK_DATA_LOCAL_ACL_FILE = /etc/exim4/data\n"
        write("/etc/exim4/conf.d/main/00_local", macros)
        write("/etc/exim4/rcpt", DISCARD_GAMES)
        write("/etc/exim4/data", "  discard\n    condition = ${if eq{$h_subject:}{x}}\n")
        mta.setup("relay")
        assert smtp.rcpt("games@rosa.test", **FROM_INTERNET).startswith("250")
        smtp.send("ana@rosa.test", to=VPN, source=VPN)
        smtp.send("ana@rosa.test", **FROM_INTERNET)
        mta.undo()
