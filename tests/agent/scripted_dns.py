# SPDX-License-Identifier: GPL-3.0-or-later
"""In-process name servers and a resolver whose answers tests can tamper with. Does not need root.

The route to their network is in a separate table, so the program under test can reach their addresses but
cannot bind them or mistake them for local ones. See tests/dns for real servers.
"""

import contextlib
import socket
import threading
import time

import dns.dnssec
import dns.flags
import dns.message
import dns.name
import dns.query
import dns.rcode
import dns.rrset
import dns.zone
from cryptography.hazmat.primitives.asymmetric import ec
from dns.rdatatype import AXFR, CNAME, DS, NS, SOA, A, AAAA, to_text

from tests.support import sandbox

NETWORK, LOCAL, LOCAL6 = "198.51.100.0/24", "203.0.113.1", "2001:db8::1"
RESOLVER, REGISTRY, ONE, TWO, THREE, ROOT = (f"198.51.100.{number}" for number in range(1, 7))
CLOSED, PUBLIC = "203.0.113.2", "203.0.113.3"  # local, so connections are refused immediately
UNROUTED, DNSMASQ = "203.0.113.9", "127.0.0.9"
HINTS = f"; the root\n. 3600 NS A.ROOT.TEST.\nA.ROOT.TEST. 3600 A {ROOT}\n"
DAY_S, TTL_S = 86400, 300


def listen(address, port, kind=socket.SOCK_STREAM, interface=0):
    """Returns a server socket. Works even for addresses in NETWORK."""
    server = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind)
    server.setsockopt(socket.SOL_IP, socket.IP_TRANSPARENT, 1)
    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    server.bind((address, port, 0, interface) if interface else (address, port))
    if kind == socket.SOCK_STREAM:
        server.listen()
    return server


class Key:
    def __init__(self):
        self._secret = ec.generate_private_key(ec.SECP256R1())
        self.dnskey = dns.dnssec.make_dnskey(self._secret.public_key(), "ECDSAP256SHA256", flags=257)

    def ds(self, zone):
        return dns.dnssec.make_ds(dns.name.from_text(zone), self.dnskey, "SHA256")

    def sign(self, rrset, zone, validity):
        rrsig = dns.dnssec.sign(rrset, self._secret, zone, self.dnskey, *validity)
        return dns.rrset.from_rdata(rrset.name, rrset.ttl, rrsig)


class Zone:
    """`text` is a zone file without SOA. With a `key`, each answer is signed, as of `age_days` ago."""

    def __init__(self, name, text, serial=1, key=None, age_days=0):
        text = f"$TTL {TTL_S}\n@ SOA ns hostmaster {serial} 1 1 1 1\n{text}\n"
        text += f"@ DNSKEY {key.dnskey}\n" if key else ""
        self.name, self.key = dns.name.from_text(name), key
        self.data = dns.zone.from_text(text, self.name, relativize=False, check_origin=False)
        signed_s = int(time.time() - age_days * DAY_S)
        self.validity = (signed_s - DAY_S, signed_s + DAY_S)
        self.has_nsec3 = False  # like a pool; the record is signed but is not a valid proof
        self.exceptions = {}  # record type -> Zone whose key and validity period sign that type

    def _add(self, response, section, rrset):
        section.append(rrset)
        signer = self.exceptions.get(to_text(rrset.rdtype), self)
        if signer.key and response.wants_dnssec:
            section.append(signer.key.sign(rrset, self.name, signer.validity))

    def _add_glue(self, response, servers):
        found = (self.data.get_rrset(ns.target, kind) for ns in servers for kind in (A, AAAA))
        with contextlib.suppress(KeyError):  # a name outside the zone
            response.additional += filter(None, found)

    def _exists(self, name):
        return any(owner.is_subdomain(name) for owner in self.data)

    def _source_of(self, name):
        """Returns the owner whose records answer for `name`: itself, or a wildcard (RFC 4592 3.3.1)."""
        encloser = name
        while not self._exists(encloser):
            encloser = encloser.parent()
        wildcard = dns.name.from_text("*", encloser)
        return wildcard if encloser != name and self._exists(wildcard) else name

    def _deny(self, response, name):
        """Adds a negative answer. Signed zones return NODATA rather than NXDOMAIN (RFC 4470)."""
        self._add(response, response.authority, self.data.get_rrset(self.name, SOA))
        if not self.key:
            if not self._exists(self._source_of(name)):
                response.set_rcode(dns.rcode.NXDOMAIN)
        elif response.wants_dnssec:
            types = " ".join(to_text(each.rdtype) for each in self.data.get_node(name) or ())
            nsec = (name, 1, "IN", "NSEC", f"\\000.{name} RRSIG NSEC {types}".replace("..", "."))
            nsec3 = (f"{'0' * 32}.{self.name}", 1, "IN", "NSEC3", f"1 0 0 - {'0' * 32} SOA")
            self._add(response, response.authority, dns.rrset.from_text(*nsec3 if self.has_nsec3 else nsec))

    def answer(self, response, name, kind):
        if kind == AXFR:
            soa = self.data.get_rrset(self.name, SOA)
            rrsets = (
                self.data.get_rrset(owner, each.rdtype) for owner, each in self.data.iterate_rdatasets()
            )
            response.answer = [soa, *(rrset for rrset in rrsets if rrset.rdtype != SOA), soa]
            return
        for cut, servers in self.data.iterate_rdatasets(NS):
            if cut != self.name and name.is_subdomain(cut) and (name, kind) != (cut, DS):
                response.authority.append(self.data.get_rrset(cut, NS))
                self._add_glue(response, servers)
                return
        response.flags |= dns.flags.AA
        source = self._source_of(name)
        if not (rrset := self.data.get_rrset(source, kind) or self.data.get_rrset(source, CNAME)):
            self._deny(response, name)
            return
        rrset.name = name
        self._add(response, response.answer, rrset)
        if rrset.rdtype == NS:
            self._add_glue(response, rrset)


def _answer(zones, response, name, kind):
    """Answers from the closest enclosing zone and follows CNAMEs. DS records come from the parent zone."""
    zones_above = [zone for zone in zones if name.is_subdomain(zone.name) and (name, kind) != (zone.name, DS)]
    if not zones_above:
        response.set_rcode(dns.rcode.NOERROR if response.answer else dns.rcode.REFUSED)
        return
    count = len(response.answer)
    max(zones_above, key=lambda zone: len(zone.name)).answer(response, name, kind)
    if count < min(len(response.answer), 8) and response.answer[count].rdtype == CNAME != kind:
        _answer(zones, response, response.answer[count][0].target, kind)


class Internet:
    """`zones` maps each address to the zones served there. The resolver serves all of them, but prefers
    `cache`.

    `tamper` maps an address to a function(response, is_tcp) that either modifies the response or returns a
    list of messages to send instead. `queries` logs (address, transport, question).
    """

    def __init__(self):
        sandbox.add_addresses(LOCAL, LOCAL6, CLOSED, PUBLIC, DNSMASQ)
        sandbox.run("ip", "route", "add", "local", NETWORK, "dev", "lo", "src", LOCAL, "table", "7")
        sandbox.run("ip", "rule", "add", "lookup", "7")
        sandbox.tmpfs("/usr/share/dns")
        self._root_key, self._registry_key = Key(), Key()
        sandbox.write("/usr/share/dns/root.key", f". DS {self._root_key.ds('.')}\n")
        sandbox.write("/usr/share/dns/root.hints", HINTS)
        self.reset()
        for address in (RESOLVER, ROOT, REGISTRY, ONE, TWO, THREE, LOCAL6, "127.0.0.1"):
            self.serve(address)

    def serve(self, address, interface=0):
        """Starts a server. A link-local address needs the index of its interface."""
        for serve, kind in ((self._serve_udp, socket.SOCK_DGRAM), (self._serve_tcp, socket.SOCK_STREAM)):
            server = listen(address, 53, kind, interface)
            threading.Thread(target=serve, args=[address, server], daemon=True).start()

    def reset(self):
        self.zones, self.cache, self.tamper, self.queries = {}, [], {}, []
        self.register("")

    def register(self, records, is_signed=False, in_root=""):
        """Sets the records of the top-level domain `example`, and returns its zone.

        `in_root` are further records of the root zone.
        """
        key, servers = (
            self._registry_key if is_signed else None,
            f"@ NS ns.example.\nns.example. A {REGISTRY}",
        )
        ds = f"example. DS {key.ds('example')}" if key else ""
        root_servers = f"@ NS a.root.test.\na.root.test. A {ROOT}\nns.example. A {REGISTRY}\n{in_root}"
        self._root = Zone(".", f"{root_servers}\nexample. NS ns.example.\n{ds}", key=self._root_key)
        self.zones[REGISTRY] = [Zone("example", f"{servers}\n{records}", key=key)]
        self.zones[ROOT] = [self._root]
        return self.zones[REGISTRY][0]

    def _respond(self, address, query, is_tcp):
        response, question = dns.message.make_response(query), query.question[0]
        response.wants_dnssec = bool(query.ednsflags & dns.flags.DO)
        self.queries.append(
            (address, "tcp" if is_tcp else "udp", f"{question.name} {to_text(question.rdtype)}")
        )
        zones = self.zones.get(address, [])
        if address == RESOLVER and query.flags & dns.flags.RD:
            zones = [*self.cache, self._root, *(zone for each in self.zones.values() for zone in each)]
        if address == RESOLVER or not query.flags & dns.flags.RD:
            _answer(zones, response, question.name, question.rdtype)
        if address == RESOLVER:
            response.flags = response.flags & ~dns.flags.AA | dns.flags.RA
        replacement = self.tamper.get(address, lambda *_: None)(response, is_tcp)
        messages = [response] if replacement is None else replacement
        return [each if isinstance(each, bytes) else each.to_wire(max_size=65535) for each in messages]

    def _serve_udp(self, address, server):
        while True:
            query, client = server.recvfrom(2000)
            for wire in self._respond(address, dns.message.from_wire(query), False):
                server.sendto(wire, client)

    def _serve_tcp(self, address, server):
        while True:
            with contextlib.suppress(OSError, EOFError), server.accept()[0] as connection:
                for wire in self._respond(address, dns.query.receive_tcp(connection)[0], True):
                    dns.query.send_tcp(connection, wire)
