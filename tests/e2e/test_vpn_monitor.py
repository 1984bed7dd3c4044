# SPDX-License-Identifier: GPL-3.0-or-later
"""luz's VPN monitor, one round at a time, with real tinc, WireGuard and nftables, and a scripted meshd.

Her friend ana does not know her address, so only luz can restore their link.
"""

import contextlib
import os
import shutil
import signal

import pytest

from tests.e2e.intruder import vpn_address
from tests.support.community import UNITS, Community
from tests.support.control import ControlSocket
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.vpn_monitor import count_script_runs
from tests.support.world import NET, add_address, pings

LIBRARY = "/run/single_step.so"
WG_WRAPPER = "/usr/local/sbin/wg"
IPV6_OFF = "/proc/sys/net/ipv6/conf/all/disable_ipv6"
NETWORK_STATE = f"nft list table inet meshd_{NET}; ip -6 rule; ip -brief address show {NET} scope global"
FLOOD = "(echo add table ip flood; seq -f 'add chain ip flood c%g' 9000) | nft -f -"
OUTAGE = "table ip outage { chain output { type filter hook output priority filter; udp sport 655 drop; }; }"
FAULTS = {
    "ruleset": "nft flush ruleset",
    "chain": f"nft flush chain inet meshd_{NET} from_vpn",
    "lost-notification": f"{FLOOD}; nft flush ruleset",
    "routing-rules": "ip -6 rule del sport 587 prohibit",
    "address": f"ip address flush dev {NET} scope global",
    "link": f"ip link set {NET} down; ip link set {NET} up",
    "sysctl": f"echo 1 >{IPV6_OFF}",
}


class Monitor:
    def __init__(self, machine, friend_address):
        self._machine, self._friend_address = machine, friend_address
        self._count = count_script_runs(machine.sh, "/usr/local/share/meshd")

    @contextlib.contextmanager
    def running(self, *wrapper):
        preload = ("env", f"LD_PRELOAD={LIBRARY}", "ASAN_OPTIONS=verify_asan_link_order=0")
        with self._machine.start(*wrapper, *preload, "meshctl", "vpn-monitor") as self._process:
            try:
                self._wait()
                yield self
            finally:
                self._process.kill()

    def _wait(self):
        assert os.WIFSTOPPED(os.waitpid(self._process.pid, os.WUNTRACED)[1])

    def wait_for_link(self):
        wait_until("the friend answers", lambda: pings(self._machine, self._friend_address))

    def step(self, rounds=1, traffic=True):
        """Returns how many of the rounds ran the script. `traffic` stands in for keepalives."""
        before = self._count()
        for _ in range(rounds):
            if traffic:
                self.wait_for_link()
            self._process.send_signal(signal.SIGCONT)
            self._wait()
        return self._count() - before

    def settle(self):
        """A repair is itself a change, so the script runs once more."""
        assert any(self.step() == 0 for _ in range(5))


class Scenario:
    @pytest.fixture(scope="class")
    def community(self, build):
        community = Community(build, vpn="none")
        community.add_machine("ana", 11, "none")
        community.add_machine("luz", 12, "none")
        community.init("ana", f"--vpn {self.kind} --public-address 203.0.113.11")
        community.init("luz", f"--vpn {self.kind} --public-address 203.0.113.99")
        community.befriend("luz", "ana")
        for machine in community.members.values():
            machine.sh(f"systemctl stop {UNITS}; rm -f /run/meshd/{NET}/control.sock")
        shutil.copy(build.path("tests/e2e/single_step.so"), community["luz"].path(LIBRARY))
        return community

    @pytest.fixture(scope="class")
    def luz(self, community):
        return community["luz"]

    @pytest.fixture(scope="class")
    def report_ana(self, community, luz):
        """A function that sets what luz's meshd reports about ana."""
        key = community.key_line("ana").split()[2]
        with ControlSocket(luz.path(f"/run/meshd/{NET}")) as meshd:
            yield lambda **fields: meshd.answer([{"key": key, **fields}])

    @pytest.fixture(scope="class")
    def stopped_monitor(self, community, luz):
        return Monitor(luz, vpn_address(community["ana"]))

    @pytest.fixture
    def monitor(self, stopped_monitor, report_ana):
        """A monitor that has gone quiet."""
        report_ana(connected=True)
        with stopped_monitor.running() as monitor:
            monitor.settle()
            yield monitor

    def test_runs_the_script_only_after_a_change(self, monitor):
        assert monitor.step(95) == 0  # over 15 minutes

    def test_ignores_other_tables_and_interfaces(self, luz, monitor):
        luz.sh("nft add table inet f2b && ip link add up type veth && ip address add fd00::1/64 dev wan")
        assert monitor.step() == 0

    def test_polls_if_it_cannot_subscribe(self, luz, stopped_monitor):
        """The script is a stub, because its failure would cause retries too."""
        luz.write("/run/stub/vpn.sh", f"echo >>/run/meshd-vpn/{NET}/runs\n")
        wrapper = ("setpriv", "--bounding-set=-net_admin", "env", "MESHD_SHARE=/run/stub")
        with stopped_monitor.running(*wrapper) as monitor:
            assert monitor.step(3) == 3

    @pytest.mark.parametrize("fault", FAULTS)
    def test_repairs_in_one_round(self, luz, monitor, fault):
        healthy = luz.sh(NETWORK_STATE)
        luz.sh(FAULTS[fault])
        assert luz.sh(NETWORK_STATE, check=False) != healthy
        monitor.step(traffic=False)
        assert luz.sh(NETWORK_STATE) == healthy
        monitor.settle()

    def test_restores_the_loopback_address_when_ipv6_is_enabled_again(self, luz, monitor):
        luz.sh(f"echo 0 >{IPV6_OFF}")
        monitor.step()
        assert luz.sh("ip address show to ::1")

    def test_retries_a_failed_repair(self, luz, monitor):
        luz.sh("nft flush ruleset; ln -s /bin/false /usr/local/sbin/nft")
        assert monitor.step(2) == 2
        luz.sh("rm /usr/local/sbin/nft")
        monitor.step()
        assert "from_vpn" in luz.sh("nft list ruleset")

    def test_follows_edited_files(self, luz, monitor):
        for edit in (
            f"echo ingress_port 2526 >>/etc/meshd/{NET}/meshd.conf",
            f"echo tcp dport 587 accept >>{self.directory}/firewall-local.nft",
            f"mkdir -p /etc/meshd/undo; printf 'instance\\t{NET}\\n' >/etc/meshd/undo/relay",
        ):
            before = luz.sh(f"{edit}; {NETWORK_STATE}")
            monitor.step()
            assert luz.sh(NETWORK_STATE) != before, edit
            monitor.settle()

    def test_finds_a_friend_at_a_new_address(self, community, luz, monitor, report_ana):
        ana, address = community["ana"], "203.0.113.111"
        ana.sh(f"systemctl stop {self.unit}; ip -4 address flush dev wan")
        add_address(ana, "wan", address)
        report_ana(connected=False)
        monitor.step(2, traffic=False)
        ana.sh(f"systemctl start {self.unit}")
        report_ana(connected=False, public4=address)
        for _ in range(2):  # WireGuard alternates between the old address and the new one
            if address not in luz.sh(self.list_endpoints):
                monitor.step(traffic=False)
        monitor.wait_for_link()


@pytest.mark.sandbox(seconds=40)
@pytest.mark.ordered
class TestTinc(Scenario):
    kind, unit, directory = "tinc", f"tinc@{NET}", f"/etc/tinc/{NET}"
    list_endpoints = f"cat {directory}/hosts/*"


@pytest.mark.sandbox(seconds=70)
@pytest.mark.ordered
class TestWireGuard(Scenario):
    kind, unit, directory = "wireguard", f"wg-quick@{NET}", f"/etc/wireguard/{NET}.d"
    list_endpoints = f"wg show {NET} endpoints"
    show_port = f"wg show {NET} listen-port"
    show_source = f"cat /run/meshd-vpn/{NET}/seen/*"

    def test_runs_every_round_while_a_friend_is_disconnected(self, monitor, report_ana):
        report_ana(connected=False)
        assert monitor.step(3) == 3

    @pytest.mark.parametrize(
        "fields, runs",
        [({"has_dynamic_address": True}, 2), ({"has_dynamic_address": True, "offers_relay": True}, 12)],
    )
    def test_runs_wg_once_a_minute_unless_a_relay_may_move(self, luz, monitor, report_ana, fields, runs):
        report_ana(connected=True, **fields)
        monitor.step(6)
        luz.write(WG_WRAPPER, '#!/bin/sh\necho >>/run/wg-runs\nexec /usr/bin/wg "$@"\n')
        luz.sh(f"chmod +x {WG_WRAPPER}; : >/run/wg-runs")
        monitor.step(12)
        assert len(luz.sh(f"rm {WG_WRAPPER}; cat /run/wg-runs")) == runs

    def test_restores_a_lost_port_within_a_minute(self, luz, monitor):
        monitor.step(6)
        luz.sh(f"wg set {NET} listen-port 40000")
        monitor.step(6)
        assert luz.sh(self.show_port) == "655\n"

    def test_records_the_address_of_a_friend_who_roams(self, community, luz, monitor):
        ana = community["ana"]
        monitor.step(6)
        ana.sh("ip -4 address flush dev wan")
        add_address(ana, "wan", "203.0.113.112")
        wait_until("ana reaches luz", lambda: pings(ana, vpn_address(luz)))
        monitor.step(6)
        assert luz.sh(self.show_source) == "203.0.113.112\n"

    def test_notices_silence_three_rounds_after_a_disconnection(self, community, luz, monitor, report_ana):
        monitor.step(6)
        community["ana"].sh(f"systemctl stop {self.unit}")
        report_ana(connected=False, public4="203.0.113.112")
        monitor.step(3, traffic=False)
        assert luz.sh(self.show_source) == "\n"
        community["ana"].sh(f"systemctl start {self.unit}")
        monitor.step(traffic=False)
        luz.sh(f"wg set {NET} peer $(wg show {NET} peers) endpoint 203.0.113.112:655")

    def test_runs_every_round_while_a_friend_is_silent(self, community, luz, monitor):
        monitor.wait_for_link()
        community["ana"].sh(f"systemctl stop {self.unit}")
        assert [monitor.step(traffic=False) for _ in range(3)] == [0, 0, 1]
        assert luz.sh(self.show_source) == "\n"
        assert monitor.step(3, traffic=False) == 3

    def test_a_member_with_a_public_address_keeps_its_port(self, community, luz, stopped_monitor):
        """ana is still silent. meshd reports no dynamic address, which must not count as having none."""
        for address in ("auto", "203.0.113.99"):
            community.configure("luz", "public_address", address)
            with stopped_monitor.running() as monitor:
                monitor.step(6, traffic=False)
            assert luz.sh(self.show_port) == "655\n"

    def test_one_dead_friend_does_not_change_the_port(self, community, luz, stopped_monitor):
        community.add_machine("rosa", 13, "none")
        community.init("rosa", "--vpn wireguard --public-address 203.0.113.13")
        community.run("luz", f"meshctl friend add '{community.key_line('rosa')}'")  # she never adds luz
        community.configure("luz", "public_address", None)
        community["ana"].sh(f"systemctl start {self.unit}")
        luz.router = Router(luz)
        with stopped_monitor.running() as monitor:
            monitor.step(12)
        assert luz.sh(self.show_port) == "655\n"

    def test_returns_to_its_own_port_behind_a_filter(self, community, luz, stopped_monitor):
        ana = community["ana"]
        ana.run("nft", "-f", "-", input=OUTAGE)
        with luz.router.passing_only(655), stopped_monitor.running() as monitor:
            monitor.step(4, traffic=False)
            ana.sh("nft delete table ip outage")
            monitor.step(5, traffic=False)
            assert luz.sh(self.show_port) != "655\n" and not pings(luz, vpn_address(ana))
            monitor.step(traffic=False)
            assert luz.sh(self.show_port) == "655\n"
            monitor.step(7)
            assert luz.sh(self.show_port) == "655\n"

    def test_recovers_behind_a_stale_nat_entry(self, community, luz, stopped_monitor):
        luz.router.fail_over("203.0.113.113")
        with stopped_monitor.running() as monitor:
            monitor.step(3, traffic=False)
            assert not pings(luz, vpn_address(community["ana"]))
            monitor.step(traffic=False)
            monitor.wait_for_link()
            port = luz.sh(self.show_port)
            monitor.step(7)
            assert luz.sh(self.show_port) == port != "655\n"

            community.configure("luz", "public_address", luz.public)
            monitor.step()
            assert luz.sh(self.show_port) == "655\n"
