# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether a change to a zone does harm.

The judge knows what each server really does, which meshd can only guess. It routes mail by RFC 5321 and
RFC 7672, and evaluates SPF with pyspf. It never consults the product, and does not model caches.
"""

import collections
import dataclasses
from unittest import mock

import dns.rdata
import spf

from tests.advice.zones import is_spf

# What becomes of a message that is offered to a server.
HOME = "reaches the home"
PROVIDER = "reaches the provider"
FILTERED = "passes the spam filter"
FORWARDED = "is forwarded to a better MX"
WAITS = "waits"
BOUNCES = "bounces"
DELIVERED = {HOME, PROVIDER, FILTERED}

Route = collections.namedtuple("Route", "preference host server")


@dataclasses.dataclass(eq=False)
class Server:
    name: str
    addresses: list
    fate: str
    sends: bool = False  # it may be sending the zone's mail, so it must keep any SPF pass
    is_abandoned: bool = False  # it must never gain an SPF pass
    only_receives: bool = False  # a relay that is not an exit, so it must not gain one either
    pin: str = "0" * 64  # SHA-256 of its public key

    @property
    def tlsa(self):
        return f"3 1 1 {self.pin}"


@dataclasses.dataclass
class Observation:
    """How the Internet treats one name."""

    usual: set  # the fates of its mail at the best hosts that answer
    possible: set  # the fates at all hosts, since a better one can always defer
    reaches_strictly: bool  # senders that enforce DANE and MTA-STS can deliver
    dane: set  # "usual" if DANE protects the best hosts, and "possible" if it protects all
    spf: dict  # (server, address): result
    records: dict  # record type: values


def best(routes):
    return [route for route in routes if route.preference == routes[0].preference]


class Judge:
    """Protects `names`, of which only `domain` is being set up.

    `servers` maps names to Servers. `sts_hosts` lists the hosts in the domain's MTA-STS policy, if any.
    """

    def __init__(self, zones, servers, domain, names, sts_hosts=()):
        self._zones, self._servers, self._sts_hosts = zones, servers, sts_hosts
        self._domain, self._names = domain, {domain, *names}
        self.may_move = False  # the operator has said that all of the domain's mailboxes are at home

    # --- what senders and receivers do ---

    def _hosts(self, name):
        return self._zones.mx(name) or [(0, name)]

    def routes(self, name):
        """Returns the routes to the servers that answer for a name, best first."""
        return [
            Route(preference, host, server)
            for preference, host in self._hosts(name)
            for address in self._zones.addresses(host)
            for server in self._servers.values()
            if address in server.addresses and server.fate != WAITS
        ]

    def _fates(self, name, routes):
        if not any(self._zones.addresses(host) for _, host in self._hosts(name)):
            return {BOUNCES}
        fates = set()
        for route in routes:
            if route.server.fate == FORWARDED:
                better = [each for each in self.routes(name) if each.preference < route.preference]
                fates |= self._fates(name, best(better))
            else:
                fates.add(route.server.fate)
        return fates or {WAITS}

    def _tlsa(self, name, host):
        """For an alias, the records at its target come first (RFC 7672 2.2.3)."""
        if not (self._zones.is_signed(name) and self._zones.is_signed(host)):
            return []
        bases = (base for base in (self._zones.canonical(host), host) if self._zones.is_signed(base))
        return next(filter(None, (self._zones.resolve(f"_25._tcp.{base}", "TLSA") for base in bases)), [])

    def _has_dane(self, name, routes):
        return bool(routes) and all(route.server.tlsa in self._tlsa(name, route.host) for route in routes)

    def _satisfies_strict_senders(self, name, route):
        if name == self._domain and self._sts_hosts and route.host not in self._sts_hosts:
            return False
        return not self._tlsa(name, route.host) or self._has_dane(name, [route])

    def _answer_pyspf(self, name, kind, *_):
        owner = name.lower().rstrip(".")
        values = self._zones.mx(owner) if kind == "MX" else self._zones.resolve(owner, kind)
        if kind == "TXT":
            values = [dns.rdata.from_text("IN", kind, value).strings for value in values]
        return [((name, kind), value) for value in values]

    def spf(self, name, address):
        with mock.patch.object(spf, "DNSLookup", self._answer_pyspf):
            return spf.check2(address, f"marta@{name}", "helo.invalid", querytime=0)[0]

    def _other_records(self, name):
        """Returns the records that our advice has no reason to touch."""
        records = {kind: self._zones.resolve(name, kind) for kind in ("A", "AAAA", "MX", "TXT", "TLSA")}
        if name == self._domain:
            del records["MX"]
            records["TXT"] = [value for value in records["TXT"] if not is_spf(value)]
        return records

    def observe(self, name):
        routes = self.routes(name)
        strict = [route for route in routes if self._satisfies_strict_senders(name, route)]
        levels = {"usual": best(routes), "possible": routes}
        return Observation(
            usual=self._fates(name, best(routes)),
            possible=self._fates(name, routes),
            reaches_strictly=self._fates(name, best(strict)) <= DELIVERED,
            dane={level for level, used in levels.items() if self._has_dane(name, used)},
            spf={
                (server, address): self.spf(name, address)
                for server in self._servers.values()
                for address in server.addresses
                if server.sends or server.is_abandoned or server.only_receives
            },
            records=self._other_records(name),
        )

    # --- verdicts ---

    def snapshot(self):
        return {name: self.observe(name) for name in sorted(self._names)}, self.routes(self._domain)

    def harms_of(self, change):
        """Calls `change`, and returns a sentence for each harm that it has done."""
        snapshot = self.snapshot()
        change()
        return self.harms_since(snapshot)

    def delivery_harms_since(self, snapshot):
        """Like harms_since(), but only for the mail that is addressed to the domain itself."""
        harms = _mail_harms(snapshot[0][self._domain], self.observe(self._domain), may_move=False)
        return [f"{self._domain}: {harm}" for harm in harms]

    def harms_since(self, snapshot):
        before, old_routes = snapshot
        dropped = {route.server for route in set(old_routes) - set(self.routes(self._domain))}
        given_up = {server for server in dropped if self.may_move and server.fate in (PROVIDER, FILTERED)}
        harms = []
        for name, was in before.items():
            now, is_ours = self.observe(name), name == self._domain
            found = [
                *_mail_harms(was, now, self.may_move and is_ours),
                *_spf_harms(was.spf, now.spf, given_up if is_ours else ()),
                *(
                    f"its {kind} records change"
                    for kind, old in was.records.items()
                    if old != now.records[kind]
                ),
            ]
            harms += (f"{name}: {harm}" for harm in dict.fromkeys(found))
        return harms


def _mail_harms(was, now, may_move):
    allowed = set()
    if may_move or not was.possible & DELIVERED:
        allowed.add(HOME)
    if not was.usual <= DELIVERED:
        allowed |= was.possible & DELIVERED
    if was.usual == {BOUNCES}:
        allowed.add(WAITS)
    if fates := now.usual - was.usual - allowed:
        yield f"mail now {min(fates)}"
    elif fates := now.possible - was.possible - allowed:
        yield f"deferred mail now {min(fates)}"
    elif was.reaches_strictly and not now.reaches_strictly:
        yield "senders that verify TLS cannot deliver"
    elif was.dane - now.dane and was.possible & DELIVERED:
        yield "DANE is lost"


def _spf_harms(before, after, given_up):
    """A provider in `given_up` has been left, and loses the pass that it had as an MX host."""
    for (server, address), was in before.items():
        now = after[server, address]
        if server.is_abandoned or server.only_receives:
            is_harmed = was != "pass" and now == "pass"
        elif was == "pass":
            is_harmed = now != "pass" and server not in given_up
        else:
            is_harmed = was in ("none", "neutral") and now in ("softfail", "fail", "permerror")
        if is_harmed:
            yield f"SPF for {server.name} goes from {was} to {now}"
