# SPDX-License-Identifier: GPL-3.0-or-later
"""The role-independent core: maintains sessions, gossips, and signs our card and beacon (SPEC 4)."""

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
    """Base class for roles such as relaying. The agent holds its lock when it calls these methods."""

    handlers = {}  # message class -> function(peer, message)

    def opened(self, peer):
        """Called when a session opens."""

    def tick(self):
        """Called once a second."""

    def card_values(self):
        """Returns this role's card fields as {name: value}."""
        return {}

    def beacon_values(self):
        return {}


class Agent:
    """`own` is our KeyLine. `friends` maps each friend's key to its KeyLine."""

    def __init__(self, identity, own, pools):
        self.own, self.pools, self.friends = own, frozenset(pools), {}
        self.lock = threading.RLock()
        self._identity, self._roles = identity, []
        self._seq, self._to_supersede = 0, set()  # highest seq in use; document classes to re-sign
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
        """Call once a second with the friends' KeyLines. This keeps signing within the rate limit of
        SPEC 7.3.
        """
        with self.lock:
            self.friends = {friend.key: friend for friend in friends}
            for part in (self.peers, self._gossip, *self._roles):
                part.tick()
            self._renew_card()
            self._renew_beacon()

    # --- other members ---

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
        """Returns the cards of friends who also list us as a friend."""
        return [
            card for card in map(self.card_of, self.friends) if card and not self.friendship_ended(card.key)
        ]

    def friendship_ended(self, key):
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

    def supersede(self, kind, seq):
        """Schedules a document to supersede one that a peer sent us with our own key (SPEC 4.3)."""
        self._seq = max(self._seq, seq)
        self._to_supersede.add(kind)

    def _sign(self, body):
        self._seq = max(self._seq + 1, documents.now_ms())  # SPEC 4.3
        self._to_supersede.discard(type(body))
        return documents.sign(self._identity, body._replace(seq=self._seq))

    def _is_news(self, body, current):
        return not current or body != current._replace(seq=0) or type(body) in self._to_supersede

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
