# SPDX-License-Identifier: GPL-3.0-or-later
"""A miniature Internet and VPN for a test community.

    registrar  NSD, serving the root zone, .example and the members' domains; Unbound, the shared resolver
    external   a Postfix that routes only by DNS and retries within seconds. As a receiver, it requires a
               valid PTR, HELO name and sender domain, plus an SPF pass after require_spf()
    members    machines with a public address, a VPN address and Postfix

Every public address ending in 10 or higher has matching PTR and forward records, as at a VPS provider.

All addresses and names are reserved for documentation. The test_networks setting makes meshd treat them as
public.
"""

import contextlib
import glob
import ipaddress
import os
import re
from types import SimpleNamespace

from tests.support import sandbox
from tests.support.machine import Machine
from tests.support.sandbox import wait_until

NET = "libre"
POOL_PARENT, POOL = "libre.example", "mx.libre.example"
PUBLIC_NETWORK, PUBLIC_NETWORK6 = "203.0.113.0/24", "2001:db8::/64"
REGISTRAR, RESOLVER, EXTERNAL = "203.0.113.2", "203.0.113.3", "203.0.113.4"
REGISTRAR6, RESOLVER6 = "2001:db8::2", "2001:db8::3"
EXTERNAL_SENDER = "nico@outside.example"
ROOT_HINTS = "/usr/share/dns/root.hints"
LAB_HINTS = f". 3600 NS ns.example.\nns.example. 3600 A {REGISTRAR}\n"
USERS = ("marta", "pepe", "postmaster")
PROVIDER_DOMAIN = "hoster.example"
_HOSTED_NUMBERS = range(10, 255)
_STRICT_RECEIVER = (
    "permit_mynetworks, reject_unknown_client_hostname, reject_non_fqdn_helo_hostname, "
    "reject_unknown_helo_hostname, reject_unknown_sender_domain"
)

_NSD_CONF = f"""include: /etc/nsd/nsd.conf.d/sizes.conf
server:
    ip-address: {REGISTRAR}
    ip-address: 127.0.0.1
    rrl-ratelimit: 0
    zonesdir: /etc/nsd
remote-control:
    control-enable: yes
    control-interface: /run/nsd/control.sock
zone:
    name: arpa
    zonefile: arpa.zone
zone:
    name: {PROVIDER_DOMAIN}
    zonefile: {PROVIDER_DOMAIN}.zone
"""
_UNBOUND_CONF = f"""server:
    interface: {RESOLVER}
    access-control: 0.0.0.0/0 allow
    chroot: ""
    use-syslog: no
    module-config: "iterator"
    root-hints: /etc/unbound/root.hints
    # Shuffling the full port range adds 0.1 s to each start.
    outgoing-port-avoid: 1024-60000
    infra-host-ttl: 5
    cache-max-negative-ttl: 5
    local-zone: 113.0.203.in-addr.arpa. nodefault
    local-zone: 8.b.d.0.1.0.0.2.ip6.arpa. nodefault
remote-control:
    control-enable: no
"""
_TINC_CONF = """Name = {name}
Interface = {net}
Mode = router
PingInterval = 5
PingTimeout = 3
MaxTimeout = 10
"""
_TINC_UP = """#!/bin/sh
ip link set dev "$INTERFACE" up
ip address add {address}/24 dev "$INTERFACE"
"""


def add_address(machine, interface, address):
    """Adds an IPv4 address in a /24, or an IPv6 address in a /64."""
    length, options = (64, ["nodad"]) if ":" in address else (24, [])
    machine.run("ip", "address", "add", f"{address}/{length}", "dev", interface, *options)


def attach(machine, network, *addresses):
    """Connects a machine to the bridge `network` through an interface of the same name."""
    if sandbox.run("ip", "link", "show", network, check=False).returncode != 0:
        sandbox.run("ip", "link", "add", "name", network, "up", "type", "bridge")
    port, peer = f"{network}-{machine.name}", ("peer", "name", network, "netns", str(machine.pid))
    sandbox.run("ip", "link", "add", "name", port, "type", "veth", *peer)
    sandbox.run("ip", "link", "set", "dev", port, "master", network, "up")
    for address in addresses:
        add_address(machine, network, address)
    machine.run("ip", "link", "set", "dev", network, "up")


def provider_hostname(address):
    """Returns the name in the PTR record of a member's public IPv4 address."""
    return f"vps{address.rpartition('.')[2]}.{PROVIDER_DOMAIN}"


def _zone_head(origin, serial):
    return (
        f"$ORIGIN {origin}.\n$TTL 20\n"
        f"@ SOA ns.example. hostmaster.example. {serial} 3600 600 2419200 5\n@ NS ns.example.\n"
    )


def pings(machine, address):
    return " 0% packet loss" in machine.run("ping", "-c1", "-W1", address, check=False)


class World:
    def __init__(self):
        self.members = {}  # name: Machine, with the addresses .public and .vpn
        self.zones = {  # name: records other than SOA and NS
            ".": f"ns.example. A {REGISTRAR}\narpa. NS ns.example.\n",
            "example": f"ns.example. A {REGISTRAR}\n{PROVIDER_DOMAIN}. NS ns.example.\n",
            POOL_PARENT: "",
            "outside.example": f"@ MX 10 mail\nmail A {EXTERNAL}\n",
        }
        self._serial, self._nsd_conf = 0, _NSD_CONF
        self.signer = None  # see dnssec.sign_world()
        self.registrar = Machine("registrar", "ns.example")
        self.external = Machine("external", "mail.outside.example")
        self.mail = Mail(self)
        self._start_registrar()
        self._start_external()

    def _start_registrar(self):
        attach(self.registrar, "wan", REGISTRAR, RESOLVER)
        self._write_provider_zones()
        self._write_zones()
        self.registrar.write("/etc/unbound/root.hints", LAB_HINTS)
        self.registrar.write("/etc/unbound/unbound.conf", _UNBOUND_CONF)
        self.registrar.sh("systemctl start nsd unbound")

    def enable_ipv6(self):
        """Gives the registrar and its resolver IPv6, too."""
        for address in (REGISTRAR6, RESOLVER6):
            add_address(self.registrar, "wan", address)
        self._nsd_conf = _NSD_CONF.replace("server:", f"server:\n    ip-address: {REGISTRAR6}")
        self.add_records("example", f"ns.example. AAAA {REGISTRAR6}")
        conf = f"{_UNBOUND_CONF}server:\n    interface: {RESOLVER6}\n    access-control: ::/0 allow\n"
        self.registrar.write("/etc/unbound/unbound.conf", conf)
        self.registrar.sh("systemctl restart nsd unbound")

    def _start_external(self):
        attach(self.external, "wan", EXTERNAL)
        self.external.write("/etc/resolv.conf", f"nameserver {RESOLVER}\n")
        # A message that is being delivered during a reload returns to the incoming queue, which Postfix
        # normally scans only every five minutes.
        self.external.sh("postconf -F qmgr/unix/wakeup=3")
        self.external.sh(
            "postconf -e 'mydestination = outside.example, localhost' home_mailbox=Maildir/ "
            "queue_run_delay=3s minimal_backoff_time=3s maximal_backoff_time=6s "
            "smtp_connection_cache_on_demand=no smtp_connect_timeout=5s "
            f"'smtpd_client_restrictions = {_STRICT_RECEIVER}' && "
            "useradd -m -d /var/home/nico nico && systemctl start postfix"
        )

    def require_spf(self):
        """Makes the external server require an SPF pass; see spf_policy.py."""
        program = "/etc/postfix/spf_policy.py"
        self.external.write(program, sandbox.read(f"{os.path.dirname(__file__)}/spf_policy.py"), 0o644)
        self.external.sh(
            "postconf -M 'spf/unix=spf unix - n n - 0 spawn "
            f"user=nobody argv=/usr/bin/python3 {program}' && "
            "postconf -e 'smtpd_recipient_restrictions = permit_mynetworks, "
            "check_policy_service unix:private/spf' && systemctl reload postfix"
        )

    # --- DNS ---

    def _write_provider_zones(self):
        """These never change, and are never signed."""
        forward, reverse = [_zone_head(PROVIDER_DOMAIN, 1)], [_zone_head("arpa", 1)]
        for number in _HOSTED_NUMBERS:
            for kind, address in ("A", f"203.0.113.{number}"), ("AAAA", f"2001:db8::{number}"):
                forward.append(f"vps{number} {kind} {address}")
                reverse.append(
                    f"{ipaddress.ip_address(address).reverse_pointer}. PTR vps{number}.{PROVIDER_DOMAIN}."
                )
        self.registrar.write(f"/etc/nsd/{PROVIDER_DOMAIN}.zone", "\n".join(forward) + "\n")
        self.registrar.write("/etc/nsd/arpa.zone", "\n".join(reverse) + "\n")

    def _write_zones(self):
        """Replaces each zone file atomically so that NSD never reads one before it is signed."""
        self._serial += 1
        conf = self._nsd_conf
        for zone, records in self.zones.items():
            origin = zone.strip(".")
            children = [other for other in self.zones if other != zone and other.partition(".")[2] == origin]
            file = f"{origin or 'root'}.zone"
            self.registrar.write(
                f"/etc/nsd/{file}.new",
                _zone_head(origin, self._serial)
                + "".join(f"{child}. NS ns.example.\n" for child in children)
                + records,
            )
            if self.signer:
                self.signer.sign(zone, f"/etc/nsd/{file}.new", children)
            path = self.registrar.path(f"/etc/nsd/{file}")
            os.rename(f"{path}.new", path)
            conf += f'zone:\n    name: "{zone}"\n    zonefile: "{file}"\n'
        self.registrar.write("/etc/nsd/nsd.conf", conf)

    def set_zone(self, zone, records):
        """Creates or replaces a zone and waits until the registrar serves it."""
        is_new = zone not in self.zones
        self.zones[zone] = records + "\n"
        self._write_zones()
        self.registrar.sh("systemctl restart nsd" if is_new else f"nsd-control reload {zone}")
        wait_until(
            f"the registrar serves the new {zone}",
            lambda: f" {self._serial} 3600 " in " ".join(self.dig(zone, "SOA", REGISTRAR)),
            interval=0.1,
        )

    def add_records(self, zone, *records):
        self.set_zone(zone, self.zones[zone] + "\n".join(records))

    def break_delegation(self, zone):
        """Makes the delegation of a zone under .example lame. Returns a function that undoes this."""
        parent, records = self.zones["example"], self.zones.pop(zone)
        self.add_records("example", f"{zone}. NS ns.{zone}.", f"ns.{zone}. A {EXTERNAL}")
        self.registrar.sh("systemctl restart nsd unbound")

        def restore():
            self.set_zone("example", parent)
            self.set_zone(zone, records)
            self.registrar.sh("systemctl restart unbound")

        return restore

    def set_mx(self, domain, *records):
        """Replaces the MX records of a domain. Each is "PREFERENCE HOST"."""
        address = re.search(r"^mail A .*$", self.zones[domain], re.M)[0]
        self.set_zone(domain, "".join(f"@ MX {record}\n" for record in records) + address)

    def set_ptr_at_provider(self, address, name):
        """Changes the PTR record for a member's public IPv4 address on the name server."""
        path = "/etc/nsd/arpa.zone"
        record = f"{ipaddress.ip_address(address).reverse_pointer}. PTR "
        zone = self.registrar.read(path).replace(f"{record}{provider_hostname(address)}.", f"{record}{name}.")
        self.registrar.write(path, zone)
        self.registrar.sh("systemctl restart nsd unbound")

    def set_reverse_names(self, names):
        """Overrides PTR records with {address: host name}, in the resolver only."""
        records = "".join(f'    local-data-ptr: "{address} {name}"\n' for address, name in names.items())
        self.registrar.write("/etc/unbound/unbound.conf", f"{_UNBOUND_CONF}server:\n{records}")
        self.registrar.sh("systemctl restart unbound")

    @contextlib.contextmanager
    def resolver_avoids(self, server):
        """Flushes the resolver's cache and stops it from querying `server` for the duration of the block."""
        conf = "/etc/unbound/unbound.conf"
        usual = self.registrar.read(conf)
        self.registrar.write(conf, f"{usual}server:\n    do-not-query-address: {server}\n")
        self.registrar.sh("systemctl restart unbound")
        try:
            yield
        finally:
            self.registrar.write(conf, usual)
            self.registrar.sh("systemctl restart unbound")

    def dig(self, name, kind, server=RESOLVER):
        """Returns the sorted values in a name server's answer, or [] if it does not respond."""
        output = self.external.run(
            "dig", "+short", "+time=8", "+tries=1", f"@{server}", name, kind, check=False
        )
        return sorted(line for line in output.splitlines() if not line.startswith(";"))

    # --- members' machines ---

    def add_machine(self, name, number, vpn="tinc"):
        """Returns a new machine whose addresses end in `number`. Its Postfix is not started.

        vpn: "tinc" joins a manually configured tinc VPN, "bridge" is a faster substitute, and "none" leaves
        the VPN to `meshctl init`.
        """
        machine = Machine(name, f"mail.{name}.example")
        machine.public, machine.vpn = f"203.0.113.{number}", f"10.66.0.{number}"
        attach(machine, "wan", machine.public)
        machine.write("/etc/resolv.conf", f"nameserver {RESOLVER}\n")
        machine.write("/etc/root.hints", LAB_HINTS)
        machine.run("mount", "--bind", "/etc/root.hints", ROOT_HINTS)
        if self.signer:
            self.signer.install_anchor(machine)
        if vpn == "bridge":
            attach(machine, NET, machine.vpn)
        elif vpn == "tinc":
            self._join_tinc(machine)
        self.members[name] = machine
        return machine

    def _join_tinc(self, machine):
        """Exchanges host files with the first member, through which tinc learns of the others."""
        directory = f"/etc/tinc/{NET}"
        first = next(iter(self.members.values()), None)
        conf = _TINC_CONF.format(name=machine.name, net=NET)
        machine.write(f"{directory}/tinc.conf", conf + (f"ConnectTo = {first.name}\n" if first else ""))
        machine.write(
            f"{directory}/hosts/{machine.name}",
            f"Address = {machine.public}\nSubnet = {machine.vpn}/32\nTCPOnly = yes\n",
        )
        machine.write(f"{directory}/tinc-up", _TINC_UP.format(address=machine.vpn), 0o755)
        machine.run("tincd", "-n", NET, "-K1024")  # a longer key takes a second to generate
        for one, other in ((machine, first), (first, machine)) if first else ():
            other.write(f"{directory}/hosts/{one.name}", one.read(f"{directory}/hosts/{one.name}"))
        machine.sh(f"systemctl start tinc@{NET}")
        if first:
            wait_until(f"{machine.name} reaches {first.name} in the VPN", lambda: pings(machine, first.vpn))


class Bounced(Exception):
    """A message bounced. This is not an AssertionError, so it aborts wait_until()."""


def mailbox_messages(machine):
    """Yields each message in the machine's mailboxes, as .user and .text."""
    base = machine.path("/var/home/")
    for path in glob.glob(f"{base}*/Maildir/new/*"):
        yield SimpleNamespace(user=path.removeprefix(base).partition("/")[0], text=sandbox.read(path))


class Mail:
    """Sends numbered messages from the external sender, and finds them in the members' mailboxes."""

    def __init__(self, world):
        self._world = world
        self.sent = {}  # number: recipient

    def send(self, *recipients):
        """Sends one message to each recipient. Returns the messages' numbers."""
        numbers = []
        for recipient in recipients:
            number = len(self.sent) + 1
            self.sent[number] = recipient
            text = f"From: {EXTERNAL_SENDER}\nTo: {recipient}\nSubject: message {number}\n\nHello!\n"
            self._world.external.run("sendmail", "-f", EXTERNAL_SENDER, recipient, input=text)
            numbers.append(number)
        return numbers

    def delivered(self):
        """Returns {number: ["MEMBER/USER", ...]}, with one entry in the list for each copy."""
        mailboxes = {}
        for name, machine in self._world.members.items():
            for message in mailbox_messages(machine):
                if subject := re.search(r"^Subject: message (\d+)$", message.text, re.M):
                    mailboxes.setdefault(int(subject[1]), []).append(f"{name}/{message.user}")
        return mailboxes

    def inbox(self):
        """Returns the text of each message that the external sender has received."""
        return [message.text for message in mailbox_messages(self._world.external)]

    def bounces(self):
        return [text for text in self.inbox() if text.startswith("Return-Path: <>")]

    def wait(self, numbers, seconds=240):
        """Waits until these messages are in a mailbox. Raises Bounced if any message has bounced."""

        def have_arrived():
            if bounces := self.bounces():
                raise Bounced(bounces[0])
            missing = sorted(set(numbers) - set(self.delivered()))
            assert not missing, f"messages {missing} have not arrived"
            return True

        wait_until("the messages arrive", have_arrived, seconds, interval=0.5)

    def deliver(self, *recipients):
        """Sends one message to each recipient, and waits until all have arrived."""
        self.wait(self.send(*recipients))

    def wait_until_relayed(self):
        """Waits until the external sender has handed off all of its mail."""
        external = self._world.external
        wait_until("the external sender's queue is empty", lambda: not external.run("postqueue", "-j"), 240)
