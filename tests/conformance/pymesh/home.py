# SPDX-License-Identifier: GPL-3.0-or-later
"""A member with mailboxes: it selects relays, tests them, and lists the good ones (SPEC 9.8, 11.5, 11.6)."""

import logging
import os
import time

from . import canary, lookup, messages, names
from .agent import Role
from .ingress import Ingress
from .peers import serve, spawn

INGRESS_PORT, RELAYS_MAX = 2525, 8
ADMITTED_SECONDS = 16 * 86400  # how long a former relay stays admitted (the limit for former friends)
REPEAT_SECONDS, MX_SECONDS = 600, 120
CANARY_SECONDS, RETRY_SECONDS = 240, 6
FAILING_SECONDS, NO_SESSION_SECONDS = 30, 50

log = logging.getLogger("home")


class CanaryScore:
    """Canary results for one relay. Times are monotonic."""

    def __init__(self):
        self.due = time.monotonic()
        self.arrivals = 0
        self.tokens = []  # canaries sent since the last arrival
        self.failing_since = None  # even an accepted canary counts as failed until it arrives

    def arrived(self):
        self.arrivals, self.due = self.arrivals + 1, time.monotonic() + CANARY_SECONDS
        self.tokens, self.failing_since = [], None

    def fails(self):
        return bool(self.failing_since) and time.monotonic() - self.failing_since > FAILING_SECONDS


class Home(Role):
    """`settings`: see __main__.py."""

    def __init__(self, agent, settings, tls_key):
        self._agent, self.tls_key = agent, tls_key
        self.host_name, self.domains = settings.host_name, frozenset(settings.domain)
        self.users, self.pools = {"postmaster", *settings.user}, agent.pools
        self.mailboxes, self.quarantine = settings.mailboxes, settings.directory / "quarantine"
        self._selected, self._admitted_until = set(), {}  # these and the next three use relay keys
        self._scores, self._unrouted, self._next_recipients = {}, {}, {}
        self._session_seen = {}  # selected relay -> when it was last connected
        self._mx_hosts = {}  # domain -> MX host, if it points to us
        self.handlers = {
            messages.AcceptStatus: self._on_accept_status,
            messages.Queue: lambda peer, queue: log.info("%s: %s", agent.name_of(peer.key), queue),
        }
        serve(agent.own.address, INGRESS_PORT, lambda connection: Ingress(connection, self).run())
        spawn(self._watch_mx, lookup.Lookup(settings.test_network))

    def card_values(self):
        return {
            "domains": self.domains,
            "home_port": INGRESS_PORT,
            "selected": frozenset(map(names.key16, self._selected)),
            "left_out": frozenset(map(names.key16, self._left_out())),
        }

    def _fails(self, key, score):
        beacon = self._agent.beacon_of(key)
        return score.fails() or (beacon and (beacon.draining or not beacon.mail_up))

    def _left_out(self):
        """SPEC 11.6."""
        oldest = time.monotonic() - NO_SESSION_SECONDS
        no_session = {key for key, seen in self._session_seen.items() if seen < oldest}
        failing = no_session | {key for key, score in self._scores.items() if self._fails(key, score)}
        untested = {key for key, score in self._scores.items() if self._mx_hosts and not score.arrivals}
        not_serving = self._selected - self._scores.keys() - no_session
        for candidates in (failing | untested, failing):
            if 2 * len(candidates) <= len(self._selected - not_serving):
                return not_serving | candidates
        return not_serving

    def opened(self, peer):
        self._next_recipients.pop(peer.key, None)
        self._test_now(peer.key)

    def tick(self):
        offers = [card for card in self._agent.mutual_friends() if card.relays and card.public4]
        relays = sorted(offers, key=lambda card: card.key not in self._selected)[:RELAYS_MAX]
        self._selected = {card.key for card in relays}
        self._admitted_until.update(dict.fromkeys(self._selected, time.monotonic() + ADMITTED_SECONDS))
        down = {key: seen for key, seen in self._session_seen.items() if key not in self._agent.peers.up}
        self._session_seen = {key: down.get(key, time.monotonic()) for key in self._selected}
        serving = [card.key for card in relays if names.key16(self._agent.own.key) in card.serves]
        self._scores = {key: self._scores.get(key) or CanaryScore() for key in serving}
        for key, score in self._scores.items():
            self._list_recipients(key)
            if time.monotonic() >= score.due and self._mx_hosts:
                self._test(key, score)

    def admitted_relay(self, pin, address):
        """Returns the key of the relay that has this TLS key, or None (SPEC 9.1)."""
        with self._agent.lock:
            admitted = [key for key, until in self._admitted_until.items() if time.monotonic() < until]
            cards = [self._agent.card_of(key) for key in admitted if key in self._agent.friends]
            keys = [card.key for card in cards if card and pin in card.home_pins[:1]]
            if len(keys) > 1:
                keys = [key for key in keys if self._agent.friends[key].address == address]
            return keys[0] if keys else None

    # --- messages to relays ---

    def _list_recipients(self, key):
        """SPEC 8.10."""
        if time.monotonic() >= self._next_recipients.get(key, 0):
            self._next_recipients[key] = time.monotonic() + REPEAT_SECONDS
            local_parts = "".join(f"{user}\n" for user in sorted(self.users))
            for domain in self.domains:
                self._agent.peers.send(key, messages.Recipients(domain, local_parts))

    def _watch_mx(self, dns):
        """SPEC 8.4."""
        known = {}
        while True:
            answers = {domain: records for domain in self.domains if (records := dns.mx(domain)) is not None}
            if any(known.get(domain, records) != records for domain, records in answers.items()):
                with self._agent.lock:
                    for key in self._selected:
                        self._agent.peers.send(key, messages.Refresh())
            known.update(answers)
            own = {names.pool_name(self._agent.own.key, pool) for pool in self.pools}
            self._mx_hosts = {
                domain: host for domain, records in known.items() for _, host in records if host in own
            }
            time.sleep(MX_SECONDS)

    # --- canaries ---

    def _on_accept_status(self, peer, status):
        unrouted = {entry.domain for entry in status.domains}
        if peer.key in self._selected and unrouted != self._unrouted.get(peer.key):
            self._unrouted[peer.key] = unrouted
            self._next_recipients.pop(peer.key, None)  # relays ignore lists for unrouted domains
            self._test_now(peer.key)

    def _test_now(self, key):
        if key in self._scores:
            self._scores[key].due = time.monotonic()

    def _test(self, key, score):
        """Live and queued canaries take turns (SPEC 11.5)."""
        domain, token = min(self._mx_hosts), os.urandom(canary.TOKEN_BYTES)
        recipient = f"{canary.LOCAL_PARTS[score.arrivals % 2]}@{domain}"
        score.due = time.monotonic() + (CANARY_SECONDS / 4 if score.fails() else RETRY_SECONDS)
        score.tokens = [*score.tokens[-100:], token]
        score.failing_since = score.failing_since or time.monotonic()
        addresses = self._agent.friends[key].address, self._agent.own.address
        tls = self._agent.card_of(key).mx_pins, self._mx_hosts[domain]
        name = self._agent.name_of(key)
        spawn(
            lambda: log.info("canary through %s: %s", name, canary.send(*addresses, *tls, recipient, token))
        )

    def canary_arrived(self, relay, token):
        """A canary only counts if it arrives from the relay that it was sent to (SPEC 11.4)."""
        with self._agent.lock:
            score = self._scores.get(relay)
            if score and token in score.tokens:
                log.info("canary arrived by %s", self._agent.name_of(relay))
                score.arrived()
