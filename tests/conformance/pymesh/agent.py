# SPDX-License-Identifier: GPL-3.0-or-later
"""A member without a role: it keeps its sessions, gossips, and signs its own card and beacon (SPEC 4)."""

import logging
import os
import threading

from . import documents, messages, names, session
from .documents import Beacon, Card
from .gossip import FRESH_SECONDS, Gossip
from .peers import Peers

SOFTWARE = "pymesh 1.0"
BEACON_SECONDS = 120

log = logging.getLogger("agent")


class Role:
    """Something that a member does, such as relaying. The agent calls all of this under its lock."""

    handlers = {}  # kind of message: function of the Peer and the message

    def opened(self, peer):
        """A session has opened."""

    def tick(self):
        """A second has passed."""

    def card_values(self):
        """Returns {name: value} for what this role says in our card."""
        return {}

    def beacon_values(self):
        return {}


class Agent:
    """`own` is our KeyLine, and `friends` has that of each friend under its key."""

    def __init__(self, identity, own, pools):
        self.own, self.pools, self.friends = own, frozenset(pools), {}
        self.lock = threading.RLock()
        self._identity, self._roles = identity, []
        self._seq, self._outbid = 0, set()  # the highest in use; the kinds of document to sign anew
        self._gossip = Gossip(self)
        self._handlers = {messages.Error: self._on_error, **self._gossip.handlers}
        self.peers = None

    def start(self, roles):
        self._roles = roles
        for role in roles:
            self._handlers.update(role.handlers)
        features = messages.features([*messages.MANDATORY, *self._handlers])
        hello = messages.Hello(session.VERSION, session.VERSION, features, SOFTWARE, self.pools)
        with self.lock:
            self.peers = Peers(self, session.Credentials(self._identity, os.urandom(32), hello))

    def tick(self, friends):
        """Call this each second, with the friends' KeyLines. So we sign no faster than SPEC 7.3 allows."""
        with self.lock:
            self.friends = {friend.key: friend for friend in friends}
            for part in (self.peers, self._gossip, *self._roles):
                part.tick()
            self._renew_card()
            self._renew_beacon()

    # --- what is known of others ---

    def card_of(self, key):
        signed = self._gossip.cards.get(key)
        return signed and signed.body

    def keys_with_cards(self):
        return self._gossip.cards.keys()

    def beacon_of(self, key):
        held = self._gossip.beacons.get(key)
        return held and held.signed.body

    def name_of(self, key):
        return self.friends[key].name if key in self.friends else names.key_text(key)[:16]

    def mutual_friends(self):
        """Returns the cards of the friends who name us, too."""
        return [card for card in map(self.card_of, self.friends) if card and not self.has_parted(card.key)]

    def has_parted(self, key):
        """Returns whether either side has ended the friendship (SPEC 7.6)."""
        card = self.card_of(key)
        is_dropped = bool(card) and self.own.key not in card.friends
        return key not in self.friends or key in self.peers.refusing or is_dropped

    def is_alive(self, key):
        """Returns whether a member has shown signs of life (SPEC 7.4)."""
        held = self._gossip.beacons.get(key)
        return key in self.peers.up or bool(held and held.age_seconds < FRESH_SECONDS)

    # --- called by Peers ---

    def opened(self, peer):
        for part in (self._gossip, *self._roles):
            part.opened(peer)

    def dispatch(self, peer, message):
        if handler := self._handlers.get(type(message)):
            handler(peer, message)

    def _on_error(self, peer, error):
        log.warning("%s reports an error: %r", self.name_of(peer.key), error.text)

    # --- our own documents ---

    def outbid(self, kind, seq):
        """Has us sign a newer document than one with our own key that a peer has shown (SPEC 4.3)."""
        self._seq = max(self._seq, seq)
        self._outbid.add(kind)

    def _sign(self, body):
        self._seq = max(self._seq + 1, documents.now_ms())  # SPEC 4.3
        self._outbid.discard(type(body))
        return documents.sign(self._identity, body._replace(seq=self._seq))

    def _is_news(self, body, current):
        return not current or body != current._replace(seq=0) or type(body) in self._outbid

    def _renew_card(self):
        own = self.own
        card = Card(own.key, 0, own.name, own.address, own.port, software=SOFTWARE, pools=self.pools)
        card = card._replace(friends=frozenset(self.friends))
        for role in self._roles:
            card = card._replace(**role.card_values())
        if self._is_news(card, self.card_of(own.key)):
            self._gossip.add_card(self._sign(card))

    def _renew_beacon(self):
        key = self.own.key
        beacon = Beacon(key, 0)
        for role in self._roles:
            beacon = beacon._replace(**role.beacon_values())
        if (
            self._is_news(beacon, self.beacon_of(key))
            or self._gossip.beacons[key].age_seconds > BEACON_SECONDS
        ):
            self._gossip.add_beacon(self._sign(beacon))
