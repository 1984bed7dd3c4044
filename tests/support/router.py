# SPDX-License-Identifier: GPL-3.0-or-later
"""A home router with NAT, between one machine and the World's Internet."""

import contextlib
import itertools
import subprocess

from tests.support import sandbox
from tests.support.world import add_address, attach

_GATEWAY, _INSIDE = "192.168.1.1", "192.168.1.2"
_RULES = f"""table ip router {{
    set forwarded {{ type inet_service; }}
    chain track {{ type filter hook prerouting priority raw; }}
    chain prerouting {{
        type nat hook prerouting priority dstnat;
        iifname wan fib daddr type local meta l4proto {{ tcp, udp }} th dport @forwarded dnat to {_INSIDE}
    }}
    chain postrouting {{ type nat hook postrouting priority srcnat; oifname wan masquerade; }}
    chain input {{ type filter hook input priority filter; iifname wan meta l4proto {{ tcp, udp }} drop; }}
}}
"""
_zones = itertools.count(1)


class Router:
    """Takes over the public address of `machine`, which gets a private one. No port is forwarded yet."""

    def __init__(self, machine):
        self.name, self._machine = f"{machine.name}-r", machine
        self.pid = subprocess.Popen(["unshare", "--net", "sleep", "infinity"], cwd="/").pid
        sandbox.wait_until(
            "the router has its namespace", lambda: sandbox.read(f"/proc/{self.pid}/comm") == "sleep\n"
        )
        machine.run("ip", "link", "delete", "wan")
        attach(self, "wan", machine.public)
        self.run("ip", "link", "add", "lan", "up", "type", "veth", "peer", "lan", "netns", str(machine.pid))
        add_address(self, "lan", _GATEWAY)
        add_address(machine, "lan", _INSIDE)
        machine.run("ip", "link", "set", "lan", "up")
        machine.run("ip", "route", "add", "default", "via", _GATEWAY)
        self.run("sysctl", "-q", "net.ipv4.ip_forward=1")
        self.run("nft", "-f", "-", input=_RULES)

    def run(self, *argv, input=None):
        return sandbox.run("nsenter", "--target", str(self.pid), "--net", *argv, input=input).stdout

    def forward(self, *ports):
        """Forwards these ports to the machine, for TCP and UDP."""
        self.run("nft", f"add element ip router forwarded {{ {', '.join(map(str, ports))} }}")

    @contextlib.contextmanager
    def passing_only(self, port):
        """Drops inbound UDP for any other local port, as a stateless filter does."""
        rules = f"""add table ip filter
            add chain ip filter forward {{ type filter hook forward priority filter; }}
            add rule ip filter forward udp sport 53 accept
            add rule ip filter forward iifname wan udp dport != {port} drop
        """
        self.run("nft", "-f", "-", input=rules)
        try:
            yield
        finally:
            self.run("nft", "delete table ip filter")

    def fail_over(self, address):
        """Switches to another uplink but keeps the NAT entries, whose packets are then lost."""
        old, self._machine.public = self._machine.public, address
        add_address(self, "wan", address)
        rules = f"""flush chain ip router postrouting
            add rule ip router postrouting oifname wan snat to {address}
            add chain ip router isp {{ type filter hook postrouting priority 200; }}
            add rule ip router isp ip saddr {old} drop
            add rule ip router track ip daddr {old} drop
        """
        self.run("nft", "-f", "-", input=rules)

    def change_address(self, address):
        """Changes the public address and drops all connection state, as an ISP would.

        Linux only drops outbound connections and would answer inbound ones from the old address. Switching to
        a new conntrack zone hides both kinds.
        """
        self.run("ip", "address", "flush", "dev", "wan")
        self.run("nft", f"flush chain ip router track; add rule ip router track ct zone set {next(_zones)}")
        add_address(self, "wan", address)
        self._machine.public = address
