# SPDX-License-Identifier: GPL-3.0-or-later
"""Propagation of cards and beacons: HAVE, WANT, CARD and BEACON (SPEC 6.1, 6.3, 7.3, 7.4).

Cards can be large and rarely change, so they are offered and fetched on demand. Beacons are small enough to
flood.
"""

import dataclasses
import logging
import time
import weakref

from . import documents, membership, messages
from .documents import NO_VERSION, Beacon, Card
from .messages import CardVersion
from .wire import Malformed, require

PUSHED_BYTES_MAX = 4096
HAVE_SECONDS = 600
OFFERS_MAX = 4096  # per peer
YOUNGER_SECONDS, FRESH_SECONDS = 30, 300

log = logging.getLogger("gossip")


@dataclasses.dataclass
class HeldBeacon:
    """Times are monotonic."""

    signed: documents.Signed
    signed_at: float
    arrived_at: float

    @property
    def age_seconds(self):
        return time.monotonic() - self.signed_at

    def message(self):
        return messages.Beacon(self.signed.data, min(int(1000 * self.age_seconds), 2**32 - 1))


@dataclasses.dataclass
class Exchange:
    """What a peer has offered, as {key: Version}, and the keys for which it owes us a CARD."""

    offers: dict = dataclasses.field(default_factory=dict)
    owed: set = dataclasses.field(default_factory=set)


class Gossip:
    def __init__(self, agent):
        self._agent = agent
        self.cards, self.beacons = {}, {}  # key: Signed; key: HeldBeacon
        self._exchanges = weakref.WeakKeyDictionary()  # Peer: Exchange
        self._admitted = set()  # members whose documents we forward (SPEC 7.3)
        self._next_have = time.monotonic() + HAVE_SECONDS
        self.handlers = {
            messages.Have: self._on_have,
            messages.Want: self._on_want,
            messages.Card: self._on_card,
            messages.Beacon: self._on_beacon,
        }

    def opened(self, peer):
        self._exchanges[peer] = Exchange()
        self._offer(peer, list(self.cards))
        for key in self.beacons.keys() & self._admitted:
            peer.send(self.beacons[key].message())

    def tick(self):
        """Drops former members' documents and periodically repeats all offers."""
        self._follow_admissions()
        wanted = self._wanted()
        for held in (self.cards, self.beacons):
            for key in held.keys() - wanted:
                del held[key]
        if time.monotonic() >= self._next_have:
            self._next_have += HAVE_SECONDS
            for peer in self._agent.peers.up.values():
                self._offer(peer, list(self.cards))

    def _follow_admissions(self):
        """Offers each newly admitted member's card and forwards its stored beacon."""
        before = self._admitted
        self._admitted = set(membership.shares(self._agent.own.key, self._agent.friends, self._agent.card_of))
        new = self._admitted - before
        for peer in self._agent.peers.up.values():
            self._offer(peer, new & self.cards.keys())
            for key in new & self.beacons.keys():
                peer.send(self.beacons[key].message())

    def _wanted(self):
        return membership.stored(self._agent.own.key, self._agent.friends, self._agent.card_of)

    def _verify(self, peer, kind, data):
        """Returns a Signed if the document is valid, newer than our copy, and from another member (SPEC 5.8).

        Raises Forged.
        """
        if (key := documents.author_of(data)) not in self._wanted():
            return None
        try:
            signed = documents.verify(kind, data)
            require(documents.is_seq_plausible(signed.body.seq), "seq is too high")
            is_ours = kind is Beacon or documents.share_community(signed.body.pools, self._agent.pools)
            require(is_ours, "card from another community")
        except Malformed as error:
            log.warning("invalid document from %s: %s", self._agent.name_of(peer.key), error)
            peer.send(messages.Error(ascii(str(error))[:200]))
            return None
        if signed.version <= self._version(key, kind):
            return None
        if key == self._agent.own.key:
            self._agent.supersede(kind, signed.body.seq)
            return None
        return signed

    def _version(self, key, kind=Card):
        if kind is Card:
            return self.cards[key].version if key in self.cards else NO_VERSION
        return self.beacons[key].signed.version if key in self.beacons else NO_VERSION

    # --- cards ---

    def _offer(self, peer, keys):
        keys = [key for key in keys if key in self._admitted]
        for start in range(0, len(keys), messages.LIST_MAX):
            part = keys[start : start + messages.LIST_MAX]
            peer.send(messages.Have([CardVersion(key, *self._version(key)) for key in part]))

    def _on_have(self, peer, have):
        offers = self._exchanges[peer].offers
        for offer in have.cards:
            if offer.key in offers or len(offers) < OFFERS_MAX:
                offers[offer.key] = offer.version
        self._ask(peer)

    def _ask(self, peer):
        """Requests newer cards. Keeps offers for unknown keys, which the next card may introduce."""
        exchange = self._exchanges[peer]
        if exchange.owed:
            return  # SPEC 6.3
        wanted = self._wanted()
        newer = [key for key in wanted if exchange.offers.get(key, NO_VERSION) > self._version(key)]
        exchange.owed = set(newer[: messages.WANT_MAX])
        for key in exchange.owed:
            del exchange.offers[key]
        if exchange.owed:
            peer.send(messages.Want([CardVersion(key, *self._version(key)) for key in exchange.owed]))

    def _on_want(self, peer, want):
        for entry in want.cards:
            if self._version(entry.key) > entry.version:
                self._send_card(peer, entry.key)
            else:
                peer.send(messages.Card(entry.key, b""))

    def _send_card(self, peer, key):
        peer.send(messages.Card(key, self.cards[key].data))
        if key in self.beacons and key in self._admitted:
            peer.send(self.beacons[key].message())

    def _on_card(self, peer, message):
        owed = self._exchanges[peer].owed
        was_asked_for = message.key in owed
        owed.discard(message.key)
        if card := self._verify(peer, Card, message.data):
            self.add_card(card, peer, is_news=not was_asked_for)
        for each in self._agent.peers.up.values():
            self._ask(each)

    def add_card(self, card, source=None, is_news=True):
        self.cards[card.body.key] = card
        self._follow_admissions()
        for peer in self._agent.peers.up.values():
            if peer is source or card.body.key not in self._admitted:
                continue
            if is_news and len(card.data) <= PUSHED_BYTES_MAX:
                self._send_card(peer, card.body.key)
            self._offer(peer, [card.body.key])

    # --- beacons ---

    def _on_beacon(self, peer, message):
        held = self.beacons.get(documents.author_of(message.data))
        if held and held.signed.data == message.data:
            # Use the lowest reported age, but at least the time since it first arrived (SPEC 7.4).
            signed_at = min(time.monotonic() - message.age_ms / 1000, held.arrived_at)
            if signed_at >= held.signed_at + YOUNGER_SECONDS and time.monotonic() - signed_at < FRESH_SECONDS:
                held.signed_at = signed_at
                if held.signed.body.key in self._admitted:
                    self._agent.peers.broadcast(held.message(), but=peer)
        elif beacon := self._verify(peer, Beacon, message.data):
            self.add_beacon(beacon, peer, message.age_ms)

    def add_beacon(self, beacon, source=None, age_ms=0):
        now = time.monotonic()
        signed_at = now - age_ms / 1000
        if previous := self.beacons.get(beacon.body.key):
            signed_at = max(signed_at, previous.signed_at)
        held = self.beacons[beacon.body.key] = HeldBeacon(beacon, signed_at, now)
        if beacon.body.key in self._admitted:
            self._agent.peers.broadcast(held.message(), but=source)
