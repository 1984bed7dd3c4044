# SPDX-License-Identifier: GPL-3.0-or-later
"""A World with many zones, third-party mail servers, and the truth about them for the judge."""

import re

from tests.advice import judge
from tests.advice.judge import Server
from tests.advice.zones import Zone, Zones
from tests.mta import fake_smtp
from tests.support import dnssec
from tests.support.community import SECONDS, Community
from tests.support.machine import Machine
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.world import NET, POOL, PUBLIC_NETWORK, PUBLIC_NETWORK6, REGISTRAR, add_address, attach

TTL_SECONDS = 2
# Rejects rather than drops, or every probe would have to time out.
_BLOCK_PORT_25 = """add chain ip router isp { type filter hook forward priority filter; }
add rule ip router isp tcp dport 25 reject with tcp reset"""


def _addresses(number):
    return [f"203.0.113.{number}", f"2001:db8::{number}"]


def _third_parties():
    return [
        Server("provider", _addresses(230), judge.PROVIDER, sends=True),
        Server("alt", _addresses(231), judge.PROVIDER),  # the provider's second MX
        Server("picky", _addresses(232), judge.PROVIDER, sends=True),  # has mailboxes, but no postmaster
        Server("gateway", _addresses(233), judge.FILTERED, sends=True),
        Server("backup", _addresses(234), judge.FORWARDED),
        Server("parked", _addresses(235), judge.BOUNCES, is_abandoned=True),
        Server("dead", _addresses(236), judge.WAITS, is_abandoned=True),
        Server("web", _addresses(237), judge.WAITS, sends=True),
    ]


class Lab(Community):
    """World.set_zone() signs every zone again, so the zones in `dns` are kept apart; see publish()."""

    def __init__(self, build):
        super().__init__(build, vpn="bridge")
        self.dns = Zones()
        self.servers = {server.name: server for server in _third_parties()}
        self._published, self._edition = {}, 0  # zone name: text; the latest serial
        self.enable_ipv6()
        dnssec.sign_world(self)
        self._start_third_parties()
        self._add_third_party_zones()

    def _start_third_parties(self):
        machine = Machine("others", "others.example")
        attach(machine, "wan", *(address for each in self.servers.values() for address in each.addresses))
        for server in self.servers.values():
            if server.fate == judge.WAITS:
                continue
            certificate = fake_smtp.Certificate(server.name)
            server.pin = certificate.pin
            for address in server.addresses:
                with machine.network():
                    listener = fake_smtp.Server(address, certificate=certificate)
                if server.name in ("picky", "parked"):
                    listener.replies["RCPT"] = fake_smtp.NO_SUCH_RECIPIENT

    def _add_third_party_zones(self):
        hosts, pins = [], []
        for name, server in self.servers.items():
            hosts += [f"{name} A {server.addresses[0]}", f"{name} AAAA {server.addresses[1]}"]
            pins.append(f"_25._tcp.{name} TLSA {server.tlsa}")
        policies = [f'_spf{number} TXT "v=spf1 ip4:192.0.2.{number} -all"' for number in range(9)]
        policies.append('_spf TXT "v=spf1 ip4:{} ip6:{} -all"'.format(*self.servers["provider"].addresses))
        self.dns.add(Zone("others.example", hosts + policies))
        self.dns.add(Zone("dane.example", hosts + pins, is_signed=True))

    def diagnostics(self):
        """Returns only the running members' logs, since dozens of zones can fail at once."""
        line = f"tail -n 15 /var/log/meshd@{NET}.log"
        names = [name for name in self.members if name in self.servers]
        return "".join(f"=== {name}# {line}\n{self[name].sh(line, check=False)}" for name in names)

    # --- DNS ---

    def publish(self):
        """Makes the registrar serve the current contents of `dns`."""
        zones = [zone for zone in self.dns.values() if zone.name != POOL]
        new = [zone for zone in zones if zone.name not in self._published]
        changed = [zone for zone in zones if self._published.get(zone.name) != zone.text()]
        if not changed:
            return
        self._edition += 1
        for zone in changed:
            self._write(zone)
        if new:
            self._delegate(new)
        self.registrar.sh("systemctl restart nsd unbound" if new else "nsd-control reload")
        questions = [word for zone in changed for word in (zone.name, "SOA")]

        def are_served():
            answers = self.external.run("dig", "+short", f"@{REGISTRAR}", *questions)
            return answers.count(f". {self._edition} ") == len(changed)

        wait_until("the registrar serves the changes", are_served)

    def _write(self, zone):
        path = f"/etc/nsd/{zone.name}.zone"
        soa = f"ns.example. hostmaster.example. {self._edition} 3600 600 2419200 {TTL_SECONDS}"
        head = f"$ORIGIN {zone.name}.\n$TTL {TTL_SECONDS}\n@ SOA {soa}\n@ 3600 NS ns.example.\n"
        self._published[zone.name] = zone.text()
        self.registrar.write(path, head + zone.text())
        if zone.is_signed:
            self.signer.sign(zone.name, path, children=())

    def _delegate(self, zones):
        records = [self.signer.ds(zone.name) for zone in zones if zone.is_signed]
        for zone in zones:
            self._nsd_conf += f"zone:\n    name: {zone.name}\n    zonefile: {zone.name}.zone\n"
            records.append(f"{zone.name}. NS ns.example.")
        self.add_records("example", *records)

    def start_pool(self, publisher, home):
        """Publishes the pool without a DS record, and copies its answers about `home` into `dns`."""
        self.setup_publisher(publisher, "nsd")
        self.delegate(publisher)
        label, lines = self.status(home)["mx_label"], []
        for name, kind in (label, "A"), (f"_25._tcp.{label}", "TLSA"):
            question = (f"{name}.{POOL}", kind, self[publisher].public)
            values = wait_until(f"the pool has {name}", lambda: self.dig(*question), SECONDS)
            lines += (f"{name} {kind} {value}" for value in values)
        self.dns.add(Zone(POOL, lines))

    def sign_pool(self, publisher):
        dnssec.turn_on(self, publisher)
        self.dns[POOL].is_signed = True

    # --- members ---

    def add_member(self, name, is_public=True, can_send=True, has_ipv6=False, has_pool=False):
        """Adds a member that has no mail server yet. Returns its Server.

        A member that is not public is behind NAT, and its ISP blocks outgoing port 25 unless it `can_send`.
        """
        number = 11 + len(self.members)
        machine = self.add_machine(name, number, "bridge")
        addresses = _addresses(number)[: 2 if has_ipv6 else 1]
        if has_ipv6:
            add_address(machine, "wan", addresses[1])
        if not is_public:
            router = Router(machine)
            if not can_send:
                router.run("nft", "-f", "-", input=_BLOCK_PORT_25)
        machine.install(self.build)
        machine.run(
            *("meshctl", "--net", NET, "init", "--yes", "--name", name, "--vpn-address", machine.vpn),
            *("--public-address", " ".join(addresses) if is_public else ""),
            *("--test-networks", f"{PUBLIC_NETWORK} {PUBLIC_NETWORK6}"),
            *(("--pool", POOL) if has_pool else ()),
        )
        self.servers[name] = Server(name, addresses, judge.HOME if is_public else judge.WAITS, can_send)
        return self.servers[name]

    def start_mail_server(self, name):
        certificate, path = fake_smtp.Certificate(name), "/etc/postfix/chain.pem"
        certificate.save(self[name].path(path))
        self[name].sh(f"postconf -e smtpd_tls_security_level=may smtpd_tls_chain_files={path}")
        self.add_mailboxes(name)
        self.servers[name].pin = certificate.pin

    def read_pin(self, name, server_name):
        """Records the key that a relay presents on port 25 to senders who ask for `server_name`."""
        line = (
            f"openssl s_client -starttls smtp -connect {self[name].public}:25 -servername {server_name} | "
            "openssl x509 -noout -pubkey >/tmp/key && openssl pkey -pubin -outform DER </tmp/key | sha256sum"
        )
        output = wait_until(f"{name} presents its key", lambda: self.external.sh(line), SECONDS)
        self.servers[name].pin = re.search(r"^(\w{64})  -$", output, re.M)[1]
