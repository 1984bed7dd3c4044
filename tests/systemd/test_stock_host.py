# SPDX-License-Identifier: GPL-3.0-or-later
"""The sandboxed units on a host that runs systemd-resolved and disables IPv6 at boot.

ana's relay runs in front of her Postfix, so every message depends on her WireGuard address and on loopback.
"""

import pytest

from tests.package.system import System, add_resolved, allow_network_sysctls, clear_host_config
from tests.support import sandbox, vpn_monitor
from tests.support.community import Community
from tests.support.sandbox import wait_until
from tests.support.world import NET, attach

pytestmark = [pytest.mark.sandbox(seconds=150), pytest.mark.ordered]

DOMAIN, RECIPIENT = "ana.example", "marta@ana.example"
SWITCH_OFF = "sysctl -qw net.ipv6.conf.all.disable_ipv6=1"


def prepare(root):
    clear_host_config(root)
    add_resolved(root)
    allow_network_sysctls(root, SWITCH_OFF)


def connect(ana):
    ana.wait_until_booted()
    attach(ana, "wan", ana.public)


@pytest.fixture(scope="module")
def community(build):
    c = Community(build, vpn="none")
    ana = c.members["ana"] = System("ana", f"mail.{DOMAIN}", "/", prepare=prepare)
    try:
        ana.public = "203.0.113.11"
        connect(ana)
        sandbox.on_failure(lambda: ana.sh("systemctl --failed; ip address; journalctl -n 80", check=False))
        ana.configure_postfix(DOMAIN)
        ana.sh("systemctl enable postfix")
        c.host_domains("ana", DOMAIN, system_users=True)
        yield c
    finally:
        ana.shut_down()


def deliver(community):
    ana = community["ana"]
    community.mail.deliver(RECIPIENT)
    assert ana.sh("ip -6 -o address show dev wan; ip -o address show to ::1") == ""


def reboot(ana):
    sandbox.run("ip", "link", "delete", "wan-ana")
    ana.reboot()
    connect(ana)


def test_mail_arrives_without_a_remedy(community):
    ana = community["ana"]
    community.init("ana", f"--vpn wireguard --public-address {ana.public}")
    community.run("ana", f"meshctl domain add {DOMAIN}")
    community.setup_relay("ana")
    deliver(community)
    assert RECIPIENT in ana.read(f"/var/lib/meshd-ingress/{NET}/messages.log")


def test_nsd_coexists_with_resolved_stub(community):
    output = community.setup_publisher("ana", "nsd")
    assert "ip-address: 127.0.0.1" in output and "nsd is serving" in output
    assert "Cannot look up" not in output
    community["ana"].sh("systemctl enable nsd")


def test_the_web_page_is_served(community):
    ana = community["ana"]
    ana.sh(f"systemctl start meshd-web@{NET}")
    wait_until("the page lists the domain", lambda: DOMAIN in ana.sh("curl -s 127.0.0.1:10656"))


def test_wireguard_keeps_its_port_after_a_reload(community):
    assert community["ana"].sh(f"systemctl reload wg-quick@{NET} && ss -Hlnu 'sport = :655'")


def test_a_quiet_vpn_monitor_still_makes_repairs(community):
    vpn_monitor.assert_repairs_after_going_quiet(community["ana"].sh, "/usr/local/share/meshd", NET)


def test_vpn_address_is_restored_after_ipv6_is_disabled_again(community):
    community["ana"].sh(SWITCH_OFF)
    deliver(community)


def test_mail_arrives_after_a_reboot(community):
    ana = community["ana"]
    reboot(ana)
    deliver(community)
    states = f"systemctl is-active wg-quick@{NET} nsd"
    wait_until("WireGuard and NSD run", lambda: ana.sh(states, check=False).split() == ["active"] * 2)
