# SPDX-License-Identifier: GPL-3.0-or-later
"""The host that traits modify, in a World with one friend.

luz  the host under test, with a mail server for luz.example
ana  a clean install with a relay in front of Postfix; she invites luz
"""

import itertools
import socket

from tests.hosts import docker, servers
from tests.support import smtp
from tests.support.community import Community
from tests.support.sandbox import wait_until
from tests.support.world import (
    EXTERNAL,
    EXTERNAL_SENDER,
    NET,
    PUBLIC_NETWORK,
    PUBLIC_NETWORK6,
    REGISTRAR,
    add_address,
)

DOMAIN, FRIENDS_DOMAIN = "luz.example", "ana.example"
EXTERNAL6, PUBLIC6 = "2001:db8::4", "2001:db8::12"
CONNECT_SECONDS = 2
SERVER_PORTS = (25, 26)
INIT = f"meshctl --net {NET} init --yes --test-networks '{PUBLIC_NETWORK} {PUBLIC_NETWORK6}'"


class Host:
    """luz's machine: a clean install with no mail server until traits are applied."""

    def __init__(self, build, has_dockerd):
        self.world = world = Community(build, vpn="none")
        self._docker_class = docker.RealDocker if has_dockerd else docker.FakeDocker
        self.friend = world.add_machine("ana", 11, "none")
        self.machine = world.add_machine("luz", 12, "none")
        self.machine.sh(f"ip route add default via {REGISTRAR}")  # a gateway that does not forward
        self.server = self.router = None
        self.addresses = [self.machine.public]  # all public addresses
        self.is_reachable = True  # on port 25, from the Internet
        self.shell_profile = ""  # runs before each of the operator's commands
        self.manual_steps = {}  # regex matching printed advice: function that carries it out
        self.records = [
            (DOMAIN, "MX", f"10 mail.{DOMAIN}."),
            (f"mail.{DOMAIN}", "A", self.machine.public),
            (DOMAIN, "TXT", f'"v=spf1 ip4:{self.machine.public} -all"'),
        ]
        self.dns_provider = lambda records: records  # maps the records entered to the records served
        self._clients, self._listed = itertools.count(128), itertools.count(192)
        world.zones[
            "outside.example"
        ] += f'@ TXT "v=spf1 ip4:{EXTERNAL} ip4:203.0.113.128/26 ip6:{EXTERNAL6} -all"\n'

    # --- for traits ---

    def sh(self, line, check=True):
        return self.machine.sh(line, check)

    def run_postfix(self):
        self.server = servers.Postfix(self.machine, DOMAIN)

    def run_program(self, program, address, change):
        self.server = servers.OtherProgram(self.machine, DOMAIN, program, address, change)

    def run_container(self, image, *mappings, **daemon_settings):
        engine = self._docker_class(self.machine, image, **daemon_settings)
        self.server = servers.Container(self.machine, DOMAIN, engine, list(mappings))

    def add_ipv6(self):
        """Adds a public IPv6 address with no AAAA record."""
        if PUBLIC6 not in self.addresses:
            add_address(self.machine, "wan", PUBLIC6)
            add_address(self.world.external, "wan", EXTERNAL6)
            self.addresses.append(PUBLIC6)

    def publish_zone(self):
        lines = (f"{owner}. {kind} {value}\n" for owner, kind, value in self.dns_provider(self.records))
        self.world.set_zone(DOMAIN, "".join(lines))

    def new_client_address(self, is_listed=False):
        """Adds and returns an unused address on the external machine, so no server has banned it."""
        address = f"203.0.113.{next(self._listed if is_listed else self._clients)}"
        add_address(self.world.external, "wan", address)
        return address

    def is_open(self, address, port, machine=None):
        """Returns whether `machine` (default: the external one) can connect to this port."""
        try:
            with (machine or self.world.external).network():
                socket.create_connection((address, port), CONNECT_SECONDS).close()
        except OSError:
            return False
        return True

    def offer(self, relay, recipient, source=None, subject="x", body="x", port=25):
        """Submits a message from outside to the address `relay`. Returns the decisive reply."""
        try:
            with smtp.Session(relay, source, port, self.world.external) as session:
                if not session.greeting.startswith("2"):
                    return session.greeting or "421 no greeting"
                if "STARTTLS" in session.command("EHLO mail.outside.example"):
                    session.start_tls()
                    session.command("EHLO mail.outside.example")
                return session.submit(recipient, body, EXTERNAL_SENDER, subject) or "421 no reply"
        except OSError as error:
            return f"421 {error}"

    def open_relays(self):
        """Returns the machine's addresses that act as an open relay."""

        def relays(address, port):
            source = None if ":" in address else self.new_client_address()
            return self.offer(address, EXTERNAL_SENDER, source, port=port).startswith("2")

        ports = itertools.product(self.addresses, SERVER_PORTS)
        return {address for address, port in ports if self.is_open(address, port) and relays(address, port)}

    def wait_until_red(self, name="luz"):
        def is_red():
            return self.world.check(name)["state"] == "failing"

        wait_until(f"{name}'s status is red", is_red, 240, interval=8)

    # --- for the oracle ---

    def start(self):
        """Starts both mail servers and sets up ana, ready to invite luz."""
        world, ana = self.world, self.friend
        self.server.start()
        self.publish_zone()
        self.machine.install(world.build)
        ana.install(world.build)
        ana.sh("mount -t proc -o hidepid=2 proc /proc")  # all machines share one PID namespace
        world.host_domains("ana", FRIENDS_DOMAIN)
        ana.sh(f"{INIT} --name ana --vpn tinc --public-address {ana.public}")
        ana.sh(f"meshctl domain add {FRIENDS_DOMAIN}")
        world.setup_relay("ana")
        self.set_friends_relays(ana)

    def set_friends_relays(self, *machines):
        """Makes these the only MX of ana's domain."""
        label = self.world.status("ana")["mx_label"]
        records = "".join(f"{label} A {machine.public}\n" for machine in machines)
        self.world.set_zone(FRIENDS_DOMAIN, f"@ MX 50 {label}\nmail A {self.friend.public}\n{records}")
