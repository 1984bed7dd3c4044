# SPDX-License-Identifier: GPL-3.0-or-later
"""The Internet around a community, and the community's VPN.

    world    the registrars' name server (NSD, with root, .example and the owners' domains), and a resolver (unbound)
    outside  a stranger: his Postfix finds its way by DNS alone, and tries again soon
    others   friends, who have a public address, a VPN address, a mail server, and what they install

Addresses and names are those of documentation. Friends' meshd.conf says that they count as the Internet's.
"""

import os
import re
import subprocess
import time

from tests.e2e.machine import Failed, Machine, wait_until

NET = "libre"
POOL_PARENT, POOL = "libre.example", "mx.libre.example"
REGISTRAR, RESOLVER, OUTSIDE = "203.0.113.2", "203.0.113.3", "203.0.113.4"
STRANGER = "nico@outside.example"
USERS = ("marta", "pepe", "postmaster")

_NSD = f"""server:
	ip-address: {REGISTRAR}
	ip-address: 127.0.0.1
	rrl-ratelimit: 0
	zonesdir: /etc/nsd
remote-control:
	control-enable: yes
	control-interface: /run/nsd/control.sock
"""
_UNBOUND = f"""server:
	interface: {RESOLVER}
	access-control: 0.0.0.0/0 allow
	chroot: ""
	use-syslog: no
	module-config: "iterator"
	root-hints: /etc/unbound/root.hints
	infra-host-ttl: 5
	cache-max-negative-ttl: 5
remote-control:
	control-enable: no
"""
_TINC = """Name = {name}
Interface = {net}
Mode = router
PingInterval = 5
PingTimeout = 3
MaxTimeout = 10
{connect}"""


def _ip(*arguments):
    subprocess.run(["ip", *arguments], check=True)


def attach(machine, network, *addresses):
    """A cable from the machine to a switch, an interface with the switch's name."""
    if subprocess.run(["ip", "link", "show", network], capture_output=True, check=False).returncode:
        _ip("link", "add", "name", network, "type", "bridge")
        _ip("link", "set", "dev", network, "up")
    cable = f"{network}-{machine.name}"
    _ip("link", "add", "name", cable, "type", "veth", "peer", "name", network, "netns", str(machine.pid))
    _ip("link", "set", "dev", cable, "master", network, "up")
    for address in addresses:
        machine.run("ip", "address", "add", f"{address}/24", "dev", network)
    machine.run("ip", "link", "set", "dev", network, "up")


class World:
    def __init__(self):
        self.friends = {}
        self.machine = Machine("world", "ns.example")
        attach(self.machine, "wan", REGISTRAR, RESOLVER)
        self.zones = {".": f"ns.example. A {REGISTRAR}\n", "example": f"ns.example. A {REGISTRAR}\n"}
        for zone in (POOL_PARENT, "outside.example"):
            self.zones[zone] = ""
        self.zones["outside.example"] = f"@ MX 10 mail\nmail A {OUTSIDE}\n"
        self.machine.write("/etc/nsd/nsd.conf", _NSD)
        self._write_zones()
        self.machine.write("/etc/unbound/root.hints", f". 3600 NS ns.example.\nns.example. 3600 A {REGISTRAR}\n")
        self.machine.write("/etc/unbound/unbound.conf", _UNBOUND)
        self.machine.type("systemctl start nsd unbound")
        self.outside = Machine("outside", "mail.outside.example")
        attach(self.outside, "wan", OUTSIDE)
        self.outside.write("/etc/resolv.conf", f"nameserver {RESOLVER}\n")
        self.outside.type("postconf -e 'mydestination = outside.example, localhost' home_mailbox=Maildir/ "
                          "queue_run_delay=3s minimal_backoff_time=3s maximal_backoff_time=6s "
                          "smtp_connection_cache_on_demand=no smtp_connect_timeout=5s && "
                          "useradd -m -d /var/home/nico nico && systemctl start postfix")
        self.letters = Letters(self)

    # --- the registrar ---

    def _write_zones(self):
        conf = _NSD
        self._soa = f"@ SOA ns.example. hostmaster.example. {int(time.time() * 10) % 2**31} 3600 600 2419200 5"
        for zone, lines in self.zones.items():
            name = zone.strip(".") or "root"
            delegations = "".join(f"{other}. NS ns.example.\n" for other in self.zones
                                  if other != zone and other.partition(".")[2] == zone.strip("."))
            self.machine.write(f"/etc/nsd/{name}.zone",
                               f"$ORIGIN {zone.strip('.')}.\n$TTL 20\n{self._soa}\n@ NS ns.example.\n{delegations}{lines}")
            conf += f'zone:\n\tname: "{zone}"\n\tzonefile: "{name}.zone"\n'
        self.machine.write("/etc/nsd/nsd.conf", conf)

    def registrar(self, zone, lines):
        """The owner of this zone sets these records, instead of those that he had."""
        is_new = zone not in self.zones
        self.zones[zone] = lines + "\n"
        self._write_zones()
        self.machine.type("systemctl restart nsd" if is_new else f"nsd-control reload {zone}")
        serial = re.search(r" (\d+) ", self._soa)[1]
        wait_until(f"the registrar serves {zone}", 10, lambda: serial in " ".join(self.dig(zone, "SOA", REGISTRAR)), 0.1)

    def dig(self, name, kind, server=RESOLVER):
        """What this name server answers: a list of values, in order."""
        said = self.outside.run("dig", "+short", "+time=2", "+tries=1", f"@{server}", name, kind, check=False)
        return sorted(line for line in said.splitlines() if not line.startswith(";"))

    # --- friends ---

    def friend(self, name, number, vpn="tinc"):
        """A machine with Postfix, in the VPN. number: the last one of its addresses. vpn "none": `init` makes one."""
        friend = Machine(name, f"mail.{name}.example")
        friend.public, friend.vpn = f"203.0.113.{number}", f"10.66.0.{number}"
        attach(friend, "wan", friend.public)
        friend.write("/etc/resolv.conf", f"nameserver {RESOLVER}\n")
        if vpn == "bridge":
            attach(friend, NET, friend.vpn)
        elif vpn == "tinc":
            self._join_tinc(friend)
        self.friends[name] = friend
        return friend

    def _join_tinc(self, friend):
        """Who comes gives his host file to the first one; tinc tells the others."""
        place = f"/etc/tinc/{NET}"
        first = next(iter(self.friends.values()), None)
        friend.write(f"{place}/tinc.conf", _TINC.format(
            name=friend.name, net=NET, connect=f"ConnectTo = {first.name}\n" if first else ""))
        friend.write(f"{place}/hosts/{friend.name}",
                     f"Address = {friend.public}\nSubnet = {friend.vpn}/32\nTCPOnly = yes\n")
        friend.write(f"{place}/tinc-up", f'#!/bin/sh\nip link set dev "$INTERFACE" up\n'
                     f'ip address add {friend.vpn}/24 dev "$INTERFACE"\n', 0o755)
        friend.run("tincd", "-n", NET, "-K2048")
        if first:
            for one, other in ((friend, first), (first, friend)):
                with open(one.path(f"{place}/hosts/{one.name}"), encoding="ascii") as file:
                    other.write(f"{place}/hosts/{one.name}", file.read())
        friend.type(f"systemctl start tinc@{NET}")
        if first:
            wait_until(f"{friend.name} and {first.name} meet in the VPN", 30,
                       lambda: " 0% packet loss" in friend.run("ping", "-c1", "-W1", first.vpn, check=False))


class Letters:
    """All that the stranger has sent, and where it is now."""

    def __init__(self, world):
        self._world = world
        self.sent = {}  # number: recipient

    def send(self, *recipients):
        """A letter to each; returns their numbers."""
        numbers = []
        for recipient in recipients:
            number = str(len(self.sent) + 1)
            self.sent[number] = recipient
            self._world.outside.run("sendmail", "-f", STRANGER, recipient, text=f"From: {STRANGER}\nTo: {recipient}\n"
                                    f"Subject: letter {number}\n\nDear {recipient.partition('@')[0]}!\n")
            numbers.append(number)
        return numbers

    def found(self):
        """{number: [MACHINE/USER...]} of letters in mailboxes."""
        found = {}
        for name, friend in self._world.friends.items():
            base = friend.path("/var/home")
            for place, _, files in os.walk(base):
                for file in files if place.endswith("/new") else ():
                    with open(os.path.join(place, file), encoding="utf-8", errors="replace") as letter:
                        number = re.search(r"^Subject: letter (\d+)$", letter.read(), re.M)
                    if number:
                        user = os.path.relpath(place, base).split("/")[0]
                        found.setdefault(number[1], []).append(f"{name}/{user}")
        return found

    def returned(self):
        """Letters that came back to the stranger, each as text."""
        return [letter for letter in self.to_stranger() if letter.startswith("Return-Path: <>")]

    def to_stranger(self):
        """All letters in the stranger's mailbox."""
        place, letters = self._world.outside.path("/var/home/nico/Maildir/new"), []
        for file in os.listdir(place) if os.path.isdir(place) else ():
            with open(os.path.join(place, file), encoding="utf-8", errors="replace") as letter:
                letters.append(letter.read())
        return letters

    def wait(self, numbers, seconds):
        """Until all of them have arrived."""
        def have_arrived():
            found, returned = self.found(), self.returned()
            if returned:
                raise Bounced(returned[0])
            missing = [number for number in numbers if number not in found]
            if missing:
                raise Failed(f"letters {', '.join(missing)} are still on their way: "
                             + self._world.outside.run("mailq", check=False).strip()[-600:])
            return True
        wait_until("letters arrive", seconds, have_arrived, 0.5)


class Bounced(Exception):
    """A letter came back: nothing cures that."""
