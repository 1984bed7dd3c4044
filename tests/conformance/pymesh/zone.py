# SPDX-License-Identifier: GPL-3.0-or-later
"""The records of the pool, as one publisher computes them (SPEC 10.2 to 10.5). Pure."""

import collections
import dataclasses
from typing import NamedTuple

from . import names
from .probe import Reach

NS_MAX, SRV_MAX, DISCOVERY_A_MAX, TXT_STRING_MAX = 16, 32, 8, 255
LISTED = {"reached", "kept", "last_resort"}


class Record(NamedTuple):
    """The name has no final dot. The data is as in a zone file."""

    name: str
    type: str
    data: str


def decide(relays):
    """Maps {relay: (reach, is_left_out, is_dynamic)} to {relay: status} (SPEC 10.4)."""
    wanted = [reach for reach, is_left_out, _ in relays.values() if not is_left_out]
    reached = wanted.count(Reach.REACHED)

    def status(reach, is_left_out, is_dynamic):
        if reach in (Reach.UNPROBED, Reach.WRONG_HOST):
            return reach.name.lower()
        if is_left_out:
            return "last_resort" if reach is Reach.REACHED and not reached else "left_out"
        if reach is Reach.REACHED:
            return "reached"
        return "silent" if is_dynamic or 2 * reached >= len(wanted) else "kept"

    return {relay: status(*facts) for relay, facts in relays.items()}


def _address(name, address):
    return Record(name, "AAAA" if ":" in address else "A", address)


def _tlsa(name, cards):
    return [Record(name, "TLSA", f"3 1 1 {pin.hex()}") for card in cards for pin in card.mx_pins]


def _spf(name, exits):
    terms = [f"ip{family}:{a}" for card in exits for family, a in ((4, card.public4), (6, card.public6)) if a]
    text = " ".join(("v=spf1", *terms, "-all"))
    strings = (text[start : start + TXT_STRING_MAX] for start in range(0, len(text), TXT_STRING_MAX))
    return Record(name, "TXT", " ".join(f'"{string}"' for string in strings))


@dataclasses.dataclass
class Zone:
    """The inputs that determine a zone. The cards must contain only public addresses."""

    pool: str
    own: object  # the publisher's Card
    members: list  # all Cards, including `own`, by descending share
    in_grace_period: set  # member keys
    reach: dict  # (key, address): Reach
    delegation: dict  # name server -> glue, from the parent zone

    def __post_init__(self):
        by_descending_key = sorted(self.members, key=lambda card: card.key, reverse=True)
        self._by_key16 = {names.key16(card.key): card for card in by_descending_key}  # the lower key wins

    def records(self):
        """Returns all records except the SOA and DNSSEC records."""
        records = [*self._apex(), *self._hosts()]
        for card in self._by_key16.values():
            records += [*self._inbound(card), *self._outbound(card)]
        return {record for record in records if len(record.name) <= 253}

    def _reach(self, card, address):
        if address and card.key == self.own.key:
            return Reach.REACHED
        return self.reach.get((card.key, address), Reach.UNPROBED)

    def _reaches(self, card, address):
        return self._reach(card, address) is Reach.REACHED

    def _host_name(self, card):
        return names.host_name(card.name, card.key, self.pool)

    def _apex(self):
        """SPEC 10.2."""
        for server in sorted(self.delegation)[:NS_MAX] or [self._host_name(self.own)]:
            yield Record(self.pool, "NS", f"{server}.")
            if server.endswith(f".{self.pool}"):
                yield from (_address(server, glue) for glue in self.delegation.get(server, ()))
        yield _address(f"*.{self.pool}", self.own.public4)
        yield from _tlsa(f"*.{self.pool}", [self.own])

    def _relays_of(self, member):
        """SPEC 10.3."""
        return [card for card in map(self._by_key16.get, sorted(member.selected)) if card and card.public4]

    def _inbound(self, member):
        name, relays = names.pool_name(member.key, self.pool), self._relays_of(member)
        statuses = decide(
            {
                card: (
                    self._reach(card, card.public4),
                    names.key16(card.key) in member.left_out,
                    card.dynamic,
                )
                for card in relays
            }
        )
        listed = [card for card in relays if statuses[card] in LISTED]
        yield from (_address(name, card.public4) for card in listed or [self.own])
        if not member.ipv4_only and all(self._reaches(card, card.public6) for card in listed):
            yield from (_address(name, card.public6) for card in listed)
        if not relays or any(card.mx_pins for card in relays):
            yield from _tlsa(f"_25._tcp.{name}", [*relays, self.own])

    def _is_exit(self, card):
        is_settled = not card.dynamic and card.key not in self.in_grace_period
        is_offered = card.public4 and card.relays and card.outbound
        return is_offered and (is_settled or self._reaches(card, card.public4))

    def _outbound(self, member):
        name = names.pool_name(member.key, self.pool)
        others = [card for card in self._relays_of(member) if card is not member and self._is_exit(card)]
        exits = [card for card in others if card.key in member.friends and member.key in card.friends]
        yield _spf(f"_spf.{name}", exits)

    def _is_listable(self, card):
        reach = self._reach(card, card.public4)
        return reach is Reach.REACHED or (reach is Reach.SILENT and not card.dynamic)

    def _hosts(self):
        relays = [card for card in self.members if card.relays and card.public4]
        hosts = [card for card in relays if card.key not in self.in_grace_period]
        claims, reached = collections.Counter(map(self._host_name, hosts)), []
        for card in filter(self._is_listable, hosts):
            host = self._host_name(card)
            if claims[host] > 1 and card.key != self.own.key:
                continue
            if not self.delegation.get(host):
                yield _address(host, card.public4)
                if self._reaches(card, card.public6):
                    yield _address(host, card.public6)
            yield from _tlsa(f"_25._tcp.{host}", [card])
            if self._reaches(card, card.public4):
                reached.append(card)
        name = f"_relays._smtp._tcp.{self.pool}"
        yield from (Record(name, "SRV", f"0 1 25 {self._host_name(card)}.") for card in reached[:SRV_MAX])
        yield from (_address(name, card.public4) for card in reached[:DISCOVERY_A_MAX])
