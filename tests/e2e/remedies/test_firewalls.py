# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for the common firewalls."""

import pytest

from tests.e2e.remedies.helpers import leave_only_rosa, enable_firewall, wait_until_rosa_is_unreachable
from tests.support import sandbox
from tests.support.community import SECONDS
from tests.support.sandbox import wait_until

pytestmark = [pytest.mark.sandbox(seconds=290), pytest.mark.usefixtures("fast_clock")]


@pytest.fixture
def luz(community):
    """luz's machine, without a firewall before and after the test."""
    yield community["luz"]
    stop_firewalld = "start-stop-daemon --stop --retry 60 --pidfile /run/firewalld.pid"
    community["luz"].sh(f"ufw disable; {stop_firewalld}; nft flush ruleset", check=False)


@pytest.mark.remedy("home_unreachable", "doctor:firewall_blocks")
def test_iptables_rejects_by_default(luz, operator):
    for match in (
        "-i lo",
        "-m conntrack --ctstate ESTABLISHED",
        "-p tcp -m multiport --dports 655,10655",
        "-p udp --dport 655",
    ):
        luz.sh(f"iptables -A INPUT {match} -j ACCEPT")
    luz.sh("iptables -A INPUT -j REJECT")
    operator.repair("luz")


@pytest.mark.remedy("home_unreachable", "doctor:firewall_blocks")
def test_fail2ban_chain_precedes_firewall(luz, operator):
    luz.run("nft", "add table inet f2b-table")
    luz.run("nft", "add chain inet f2b-table f2b-chain { type filter hook input priority -1; }")
    enable_firewall(luz, "tcp dport { 655, 10655 }", "udp dport 655", table="ip own")
    operator.repair("luz")


@pytest.mark.remedy("home_unreachable")
def test_a_rule_with_an_unknown_condition_rejects_the_ingress_port(luz, operator):
    luz.run("nft", "add table inet own; add chain inet own in { type filter hook input priority 0; }")
    luz.run("nft", "add rule inet own in iif != lo meta length > 1 tcp dport 2525 reject")
    assert "2525/tcp that could not be evaluated" in luz.sh("meshctl --json doctor", check=False)
    operator.add_manual_step("home_unreachable", lambda _: luz.sh("nft flush ruleset"))
    operator.repair("luz")


@pytest.mark.remedy("home_unreachable", "doctor:firewall_blocks")
def test_ufw_blocks_the_ingress_port(luz, operator):
    luz.add_packages("ufw")
    luz.sh("cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw")
    luz.sh("ufw allow 655; ufw allow 10655/tcp; ufw --force enable")
    operator.repair("luz")


@pytest.mark.remedy("home_unreachable", "doctor:firewall_blocks")
def test_firewalld_blocks_the_ingress_port(luz, operator):
    luz.add_packages("firewalld", "python3-firewall")
    luz.sh("rm -f /usr/share/dbus-1/system-services/*; mkdir -p /run/dbus")
    luz.sh("dbus-uuidgen --ensure; dbus-daemon --system")
    luz.sh("setsid firewalld --nofork </dev/null >/var/log/firewalld.log 2>&1 &")
    wait_until("firewalld is running", lambda: luz.sh("firewall-cmd --state"), SECONDS, interval=2)
    luz.sh("firewall-cmd --permanent --add-port=655/tcp --add-port=655/udp --add-port=10655/tcp")
    luz.sh("firewall-cmd --reload")
    operator.repair("luz")


@pytest.mark.remedy("relay_unreachable")
def test_the_provider_blocks_port_25_of_the_only_relay(community, operator):
    """The filter is on the bridge, invisible to `meshctl doctor`. Nobody probes a second relay."""
    sandbox.run(
        "nft",
        "add table bridge provider; add chain bridge provider path { type filter hook forward priority 0; };"
        f"add rule bridge provider path ip daddr {community['rosa'].public} tcp dport 25 drop",
    )
    leave_only_rosa(community)
    wait_until_rosa_is_unreachable(community, "relay_unreached/no_witness")
    operator.add_manual_step("relay_unreachable", lambda _: sandbox.run("nft", "flush ruleset"))
    operator.repair("luz")
