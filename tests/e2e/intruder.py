# SPDX-License-Identifier: GPL-3.0-or-later
"""A friend who reconfigures her end of the managed VPN to get past the victim's."""

import contextlib
import re
import select
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from tests.support.sandbox import wait_until
from tests.support.world import NET, pings

OTHER_ADDRESS = "fd00:99::1"  # the victim's, outside the VPN
LAN_HOST = "fd00:99::2"
STOLEN_ADDRESS = "fd42:6d65:7368:1::bad"
SILENCE_SECONDS = 1  # how long to wait for a packet that must not come
_PAYLOAD, _ETH_P_ALL = b"sent by the intruder", 3


def vpn_address(machine):
    return machine.sh("meshctl key").split()[3]


@contextlib.contextmanager
def _lan_behind(victim):
    """Makes the victim a router, with OTHER_ADDRESS and a route to LAN_HOST on the interface "behind"."""
    victim.sh(
        "ip link add behind up arp off type veth peer far && ip link set far up && "
        f"ip address add {OTHER_ADDRESS}/64 dev behind nodad && sysctl -q net.ipv6.conf.all.forwarding=1"
    )
    yield
    victim.sh("ip link delete behind && sysctl -q net.ipv6.conf.all.forwarding=0")


class Intruder:
    """Claims STOLEN_ADDRESS, and routes the victim's LAN and the bystander's address through the victim.

    The bystander is the victim's friend, but not the intruder's. Use it within reconfigured().
    """

    def __init__(self, machine, victim, bystander):
        self._machine, self._victim, self._bystander = machine, victim, bystander
        self._own, self._target, self._beyond = map(vpn_address, (machine, victim, bystander))

    @contextlib.contextmanager
    def reconfigured(self, kind):
        """With tinc, the link drops briefly at the start and the end."""
        configure = getattr(self, f"_configure_{kind}")
        configure([self._own, STOLEN_ADDRESS], [self._target, OTHER_ADDRESS, LAN_HOST, self._beyond])
        self._machine.sh(f"ip address add {STOLEN_ADDRESS} dev lo preferred_lft 0")
        self._machine.sh(f"ip route replace {OTHER_ADDRESS}/64 dev {NET}")
        yield
        self._machine.sh(f"ip address delete {STOLEN_ADDRESS}/128 dev lo")
        configure([self._own], [self._target])

    def _configure_tinc(self, *address_lists):
        for addresses in address_lists:
            path = f"/etc/tinc/{NET}/hosts/{addresses[0].replace(':', '_')}"
            subnets = "".join(f"Subnet = {address}/128\n" for address in addresses)
            self._machine.write(path, re.sub(r"(Subnet = .*\n)+", subnets, self._machine.read(path)))
        self._machine.sh(f"systemctl restart tinc@{NET}")
        wait_until("the tunnel is back", lambda: self._own in self._machine.sh("ip address"))

    def _configure_wireguard(self, _, routed):
        key = self._victim.read(f"/etc/meshd/{NET}/wireguard.pub").strip()
        self._machine.sh(f"wg set {NET} peer {key} allowed-ips {','.join(routed)}")

    def _gets_answer(self, address, port, source="::"):
        """A refusal counts, since it shows that the firewall let the packet in."""
        with self._machine.network():
            try:
                socket.create_connection((address, port), SILENCE_SECONDS, (source, 0)).close()
            except OSError as error:
                return isinstance(error, ConnectionRefusedError)
        return True

    def _datagram_arrives(self, address, machine, interface=None):
        """Watches the interface, ahead of any firewall. Without one, listens like a UDP server."""
        with machine.network():
            receiver = socket.socket(socket.AF_PACKET if interface else socket.AF_INET6, socket.SOCK_DGRAM)
        with receiver, self._machine.network(), socket.socket(socket.AF_INET6, socket.SOCK_DGRAM) as sender:
            receiver.bind((interface, _ETH_P_ALL) if interface else ("::", 9))
            deadline = time.monotonic() + SILENCE_SECONDS
            while time.monotonic() < deadline:
                sender.sendto(_PAYLOAD, (address, 9))
                if select.select([receiver], [], [], 0.1)[0] and _PAYLOAD in receiver.recv(2048):
                    return True
        return False

    def open_ports(self, *ports):
        with ThreadPoolExecutor(len(ports)) as pool:
            answers = pool.map(lambda port: self._gets_answer(self._target, port), ports)
        return [port for port, has_answered in zip(ports, answers) if has_answered]

    def assert_reaches_only(self, host, *expected):
        """`host` runs the victim's VPN. `expected` has port numbers, and names from the table below."""
        attempts = {
            "ping": (pings, self._machine, self._target),
            "ping at another address": (pings, self._machine, OTHER_ADDRESS),
            "UDP": (self._datagram_arrives, self._target, host),
            "the LAN": (self._datagram_arrives, LAN_HOST, host, "behind"),
            "another friend": (self._datagram_arrives, self._beyond, self._bystander, NET),
            "from a stolen address": (self._gets_answer, self._target, 2525, STOLEN_ADDRESS),
        }
        for port in (22, 25, 26, 27, 28, 42, 53, 465, 587, 2525, 2527, 2587, 10655, 10656):
            attempts[port] = (self._gets_answer, self._target, port)
            attempts[f"{port} at another address"] = (self._gets_answer, OTHER_ADDRESS, port)
        for function, *arguments in map(attempts.get, expected):
            wait_until(f"{arguments} answers", lambda: function(*arguments))
        with _lan_behind(host), ThreadPoolExecutor(len(attempts)) as pool:
            results = {name: pool.submit(*each) for name, each in attempts.items() if name not in expected}
        reached = [name for name, each in results.items() if each.result()]
        assert not reached, reached
