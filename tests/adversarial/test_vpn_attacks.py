# SPDX-License-Identifier: GPL-3.0-or-later
"""eva attacks her friend luz over the managed tinc VPN.

luz's relays are ana, who also publishes the pool, rosa and eva. Her Postfix trusts fc00::/7.
"""

import contextlib
import re
import socket

import pytest

from tests.adversarial.hostile_tinc import Link, node_name
from tests.e2e.clock import Clock
from tests.e2e.intruder import Intruder
from tests.e2e.scenario import wait_for_pool
from tests.support import smtp
from tests.support.community import SECONDS, UNITS, Community
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, pings

pytestmark = [pytest.mark.sandbox(seconds=240), pytest.mark.ordered]

HONEST = ["ana", "rosa"]
RELAYS = ["ana", "eva", "rosa"]


def start_trusting_server(community):
    community["luz"].sh("postconf -e 'mynetworks = 127.0.0.0/8 [fc00::]/7'")
    community.add_mailboxes("luz", "luz.example", system_users=True)


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="none")
    for number, name in enumerate([*RELAYS, "luz"], 11):
        machine = community.add_machine(name, number, "none")
        if name in RELAYS:
            machine.unconfigure_postfix()
        community.init(name, f"--vpn tinc --public-address '{machine.public if name in RELAYS else ''}'")
        machine.vpn = community.key_line(name).split()[3]
    community.befriend("ana", "eva", "rosa")
    community.befriend("luz", *RELAYS)
    for name in RELAYS:
        community.setup_relay(name)
    community.setup_publisher("ana", "nsd")
    wait_for_pool(community, "ana")
    community.delegate("ana")
    start_trusting_server(community)
    community.set_zone("luz.example", f"@ MX 10 {community.mx('luz')}.\n")
    community.run("luz", "meshctl domain add luz.example")
    community.clock = Clock(community["luz"], units=UNITS)
    community.wait_for_relays("luz", RELAYS)
    community.wait_until_mail_arrives("luz")
    return community


def assert_eva_cannot_relay(community):
    eva, luz = community["eva"], community["luz"]
    wait_until("eva reaches luz", lambda: pings(eva, luz.vpn), SECONDS)
    assert smtp.rcpt(EXTERNAL_SENDER, to=luz.vpn, machine=luz).startswith("250")  # the server would relay
    with eva.network(), pytest.raises(TimeoutError):
        socket.create_connection((luz.vpn, 25), timeout=2)


def test_friend_cannot_relay_through_a_home(community):
    """SPEC 3.6"""
    assert_eva_cannot_relay(community)


def test_operator_can_open_port_25(community):
    eva, luz = community["eva"], community["luz"]
    set_rule = f"cd /etc/tinc/{NET}; echo '%s' >firewall-local.nft; nft -f firewall.nft"
    luz.sh(set_rule % "tcp dport { 22, 25 } accept")
    wait_until("the routing rule is gone", lambda: "sport 25 prohibit" not in luz.sh("ip -6 rule"))
    assert smtp.rcpt(EXTERNAL_SENDER, to=luz.vpn, machine=eva).startswith("250")
    luz.sh(set_rule % "tcp dport 2500 accept")
    luz.sh(f"systemctl restart meshd-vpn@{NET}")
    wait_until("the routing rule is back", lambda: "sport 25 prohibit" in luz.sh("ip -6 rule"))


def test_friend_cannot_relay_during_a_flush(community):
    community["luz"].sh(f"systemctl stop meshd-vpn@{NET}; nft delete table inet meshd_{NET}")
    assert_eva_cannot_relay(community)
    assert "from_vpn" not in community["luz"].sh("nft list ruleset")  # so the routing rule stopped her


def test_uninstalling_removes_the_routing_rules(community):
    script = "sh /usr/local/share/meshd/ingress-rules.sh"
    assert "prohibit" not in community["luz"].sh(f"{script} --remove; {script} {NET}; ip -6 rule")


def test_session_opened_without_any_rules_is_cut_off(community):
    eva, luz = community["eva"], community["luz"]
    with smtp.connect(luz.vpn, machine=eva) as session:
        assert session.recv(512).startswith(b"220")
        luz.sh(f"systemctl start meshd-vpn@{NET}")
        wait_until("the firewall is back", lambda: "from_vpn" in luz.sh("nft list ruleset"))
        session.settimeout(2)
        session.sendall(b"NOOP\r\n")
        with pytest.raises(TimeoutError):
            session.recv(512)


@pytest.fixture(scope="module")
def files_during_attack(community):
    """Cuts luz's honest links and invents a node. Returns the files that tinc's hook had then created."""
    eva, luz = community["eva"], community["luz"]
    luz.write("/usr/local/bin/notify", "#!/bin/sh\ncat >>/tmp/alerts\n", 0o755)
    community.configure("luz", "alert_command", "/usr/local/bin/notify")
    eva.sh(f"systemctl stop tinc@{NET}")
    with contextlib.closing(Link(eva, luz)) as link:
        for name in HONEST:
            link.delete_edge(node_name(community[name]), node_name(luz))
        link.invent_neighbor("invented", luz)
        link.flush()
        assert not pings(luz, eva.vpn)  # luz's traffic for eva now arrives between tinc's requests
        link.flush()
        files = luz.sh(f"ls /run/meshd-vpn/{NET}/seen").split()
    eva.sh(f"systemctl start tinc@{NET}")
    return files


def test_invented_node_creates_no_file(community, files_during_attack):
    assert files_during_attack == [node_name(community["eva"])]


def wait_for_cut(community):
    """Each skip also drops eva's session, so other diagnoses come and go until she is fully back."""

    def is_reported():
        status = community.status("luz")
        diagnosis = status["domains"][0]["diagnosis"] or {}
        cause = [diagnosis.get(field) for field in ("code", "count", "detail")]
        assert cause == ["relays_not_connected", 2, "others_remain"], diagnosis
        assert not any(each["needs_action"] for each in status["warnings"]), status["warnings"]
        return status["state"] == "failing"

    wait_until("the cut is luz's only problem", is_reported, SECONDS, interval=1)


def test_cut_links_leave_honest_relays_in_dns_and_raise_an_alert(community, files_during_attack):
    """SPEC 9.8, 16.5. For three days, eva also withholds the honest relays' beacons."""
    eva, luz = community["eva"], community["luz"]
    others = f"oifname {NET} ip6 daddr != {luz.vpn} drop"
    eva.run("nft", f"table ip6 mute {{ chain out {{ type filter hook output priority 0; {others}; }}; }}")
    community.clock.skip(6)
    wait_for_cut(community)
    community.clock.skip(3 * 24 * 60)
    community.wait_for_output("luz", "cat /tmp/alerts", "could be cutting these links")
    wait_for_cut(community)

    eva.sh("nft delete table ip6 mute")
    community.configure("luz", "name", "luna")  # shows when the publisher has luz's latest card
    community.wait_for_output("ana", "meshctl --json members", "luna")
    community.configure("luz", "name", "luz")
    community.wait_for_relays("luz", RELAYS)
    assert not any(pings(luz, community[name].vpn) for name in HONEST)
    assert [each["is_left_out"] for each in community.status("luz")["relay_paths"]] == [False] * 3
    alerts = luz.read("/tmp/alerts")
    assert len(re.findall("CRITICAL|WARNING", alerts)) == 1, alerts
    assert "friend deny" not in alerts + luz.sh("meshctl status; meshctl why", check=False)


@pytest.mark.remedy("relays_not_connected")
def test_restarting_the_vpn_ends_the_cut(community):
    community.run("luz", fix_commands(community.wait_for_finding("luz", "relays_not_connected")["remedy"])[0])
    for name in HONEST:
        wait_until(f"luz reaches {name}", lambda: pings(community["luz"], community[name].vpn))
    community.check("luz")
    community.wait_until_mail_arrives("luz")


def test_setup_opens_port_25_without_waiting_for_the_monitor(community):
    luz = community["luz"]
    luz.sh(f"meshctl config set public_address {luz.public}; meshctl config set certificate none")
    luz.sh(f"systemctl stop meshd-vpn@{NET}")
    community.setup_relay("luz")
    assert smtp.rcpt(EXTERNAL_SENDER, to=luz.vpn, machine=community["eva"]).startswith("4")
    with community["eva"].network(), pytest.raises(TimeoutError):
        socket.create_connection((luz.vpn, 26), timeout=2)  # the server's new port
    community.relay_backup = community.backup("luz")


def test_friend_cannot_relay_after_undo(community):
    luz = community["luz"]
    luz.sh("nft list ruleset >/root/saved.nft")
    community.configure("luz", "relay", "no")
    output = wait_until("the queue is empty", lambda: community.run("luz", "meshctl undo relay"), interval=2)
    luz.sh("\n".join(re.findall(r"^  ((?:postconf|systemctl) .*)", output, re.M)))
    assert_eva_cannot_relay(community)


def test_monitor_replaces_outdated_rules(community):
    luz = community["luz"]
    luz.sh(f"nft flush ruleset; nft -f /root/saved.nft; systemctl start meshd-vpn@{NET}")
    wait_until("the relay's ports are closed", lambda: "2587" not in luz.sh("nft list ruleset"))


def test_friend_cannot_relay_after_restoring_a_relays_backup(community):
    def prepare():
        start_trusting_server(community)
        # Record the rules that the VPN starts with, before the monitor could correct them.
        wrapper = '#!/bin/sh\n[ ! -f "$2" ] || cat "$2" >>/run/loaded.nft\nexec /usr/sbin/nft "$@"\n'
        community["luz"].write("/usr/local/sbin/nft", wrapper, 0o755)

    address = community["luz"].vpn
    community.replace("luz", community.relay_backup, prepare)
    community["luz"].vpn = address
    assert_eva_cannot_relay(community)
    assert "25, 2587" not in community["luz"].read("/run/loaded.nft")


def test_a_relay_opens_only_two_more_ports(community):
    """SPEC 3.6"""
    intruder = Intruder(community["eva"], victim=community["ana"], bystander=community["rosa"])
    with intruder.reconfigured("tinc"):
        intruder.assert_reaches_only(community["ana"], "ping", 25, 2525, 2587, 10655)
