# SPDX-License-Identifier: GPL-3.0-or-later
"""A member with mailboxes: it selects relays, tests them, and lists the good ones (SPEC 9.8, 11.7, 11.8)."""

import collections
import logging
import os
import time

from . import lookup, messages, names
from .agent import Role
from .ingress import Ingress
from .messages import Outcome
from .peers import serve, spawn

INGRESS_PORT, RELAYS_MAX = 2525, 8
ADMITTED_SECONDS = 16 * 86400  # a former relay's lease, and the lifetime of its queue
REPEAT_SECONDS, MX_SECONDS = 600, 120
CANARY_SECONDS, RETRY_SECONDS = 240, 6
BROKEN_SECONDS = collections.defaultdict(lambda: 60, {Outcome.REFUSED: 30, Outcome.DEFERRED: 480})
UNTESTED_SECONDS = 30

log = logging.getLogger("home")


class Trial:
    """What canaries have shown of one relay. Times are monotonic."""

    def __init__(self):
        self.began = self.due = time.monotonic()
        self.count = 0
        self.senders = {}  # of each canary since the last arrival, by its token
        self.has_arrived = False
        self.failing_since, self.failure, self.witnesses = None, None, set()

    def arrived(self):
        self.has_arrived, self.due = True, time.monotonic() + CANARY_SECONDS
        self.senders, self.failing_since, self.witnesses = {}, None, set()

    def reported(self, sender, outcome):
        """Until a canary arrives, even "accepted" is a failure."""
        self.failing_since, self.failure = self.failing_since or time.monotonic(), outcome
        self.witnesses.add(sender)

    def is_broken(self):
        return (
            bool(self.failing_since) and time.monotonic() - self.failing_since > BROKEN_SECONDS[self.failure]
        )

    def is_untested(self):
        return not self.failing_since and time.monotonic() - self.began > UNTESTED_SECONDS

    def is_withdrawn(self, own_key):
        """One friend's word is not enough: it could get all our mail by withholding canaries."""
        is_confirmed = own_key in self.witnesses or len(self.witnesses) >= 2
        return self.is_broken() and (is_confirmed or not self.has_arrived)


def published(trials, own_key):
    """Returns the keys of the relays to put in DNS, given {key: Trial} of all that serve us (SPEC 11.8)."""
    broken = [key for key, trial in trials.items() if trial.is_withdrawn(own_key)]
    waiting = [key for key, trial in trials.items() if not (trial.has_arrived or trial.is_untested())]
    listed = trials.keys() - broken - set(waiting)
    if len(broken) == len(trials):
        return set(trials)
    if 2 * len(listed) < len(trials):
        listed |= set(waiting) - set(broken)
    for key in sorted(broken, key=lambda key: trials[key].failure in (Outcome.REFUSED, Outcome.ACCEPTED)):
        if 2 * len(listed) < len(trials):
            listed.add(key)
    return listed


class Home(Role):
    """`settings`: see __main__.py. `sender` is the canary.Sender."""

    def __init__(self, agent, settings, tls_key, sender):
        self._agent, self._sender, self.tls_key = agent, sender, tls_key
        self.host_name, self.domains = settings.host_name, frozenset(settings.domain)
        self.users, self.pools = {"postmaster", *settings.user}, agent.pools
        self.mailboxes, self.quarantine = settings.mailboxes, settings.directory / "quarantine"
        self._selected, self._admitted_until = set(), {}  # by the relay's key, as are the next ones
        self._trials, self._unrouted, self._next_recipients = {}, {}, {}
        self.handlers = {
            messages.AcceptStatus: self._on_accept_status,
            messages.CanaryReport: lambda peer, report: self._on_report(peer.key, report),
            messages.Queue: lambda peer, queue: log.info("%s: %s", agent.name_of(peer.key), queue),
        }
        serve(agent.own.address, INGRESS_PORT, lambda connection: Ingress(connection, self).run())
        spawn(self._watch_mx, lookup.Lookup(settings.test_network))

    def card_values(self):
        return {
            "domains": self.domains,
            "home_port": INGRESS_PORT,
            "selected": frozenset(map(names.key16, self._selected)),
            "published": frozenset(map(names.key16, published(self._trials, self._agent.own.key))),
        }

    def opened(self, peer):
        self._next_recipients.pop(peer.key, None)
        self._test_now(peer.key)

    def tick(self):
        offers = [card for card in self._agent.mutual_friends() if card.relays and card.public4]
        relays = sorted(offers, key=lambda card: card.key not in self._selected)[:RELAYS_MAX]
        self._selected = {card.key for card in relays}
        self._admitted_until.update(dict.fromkeys(self._selected, time.monotonic() + ADMITTED_SECONDS))
        serving = [card.key for card in relays if names.key16(self._agent.own.key) in card.serves]
        self._trials = {key: self._trials.get(key) or Trial() for key in serving}
        for key, trial in self._trials.items():
            self._list_recipients(key)
            if time.monotonic() >= trial.due and self._agent.peers.up:
                self._test(key, trial)

    def admitted_relay(self, pin, address):
        """Returns the key of the relay that has this TLS key, or None (SPEC 9.1)."""
        with self._agent.lock:
            admitted = [key for key, until in self._admitted_until.items() if time.monotonic() < until]
            cards = [self._agent.card_of(key) for key in admitted if key in self._agent.friends]
            keys = [card.key for card in cards if card and pin in card.home_pins[:1]]
            if len(keys) > 1:
                keys = [key for key in keys if self._agent.friends[key].address == address]
            return keys[0] if keys else None

    # --- what relays are told ---

    def _list_recipients(self, key):
        """SPEC 8.9."""
        if time.monotonic() >= self._next_recipients.get(key, 0):
            self._next_recipients[key] = time.monotonic() + REPEAT_SECONDS
            local_parts = "".join(f"{user}\n" for user in sorted(self.users))
            for domain in self.domains:
                self._agent.peers.send(key, messages.Recipients(domain, local_parts))

    def _watch_mx(self, dns):
        """SPEC 8.5."""
        known = {}
        while True:
            answers = {domain: records for domain in self.domains if (records := dns.mx(domain)) is not None}
            if any(known.get(domain, records) != records for domain, records in answers.items()):
                with self._agent.lock:
                    for key in self._selected:
                        self._agent.peers.send(key, messages.Refresh())
            known.update(answers)
            time.sleep(MX_SECONDS)

    # --- canaries ---

    def _on_accept_status(self, peer, status):
        unrouted = {entry.domain for entry in status.domains}
        if peer.key in self._selected and unrouted != self._unrouted.get(peer.key):
            self._unrouted[peer.key] = unrouted
            self._next_recipients.pop(peer.key, None)  # a relay ignores the list of a domain without a route
            self._test_now(peer.key)

    def _test_now(self, key):
        if key in self._trials:
            self._trials[key].due = time.monotonic()

    def _test(self, key, trial):
        """We and our other friends take turns as the sender (SPEC 11.6)."""
        own, peers = self._agent.own.key, self._agent.peers.up
        senders = [
            each for each in peers if each != key and peers[each].session.handles(messages.CanaryRequest)
        ]
        sender = [*senders, own][trial.count % (len(senders) + 1)]
        domains = self.domains - self._unrouted.get(key, self.domains) or self._agent.pool_names(own)
        request = messages.CanaryRequest(key, os.urandom(messages.TOKEN_BYTES), min(domains))
        pause = CANARY_SECONDS / 4 if trial.is_withdrawn(own) else RETRY_SECONDS
        trial.count, trial.due = trial.count + 1, time.monotonic() + pause
        trial.senders = {**dict(list(trial.senders.items())[-100:]), request.token: sender}
        if sender == own:
            self._sender.start(request, lambda report: self._on_report(own, report))
        else:
            peers[sender].send(request)

    def _on_report(self, sender, report):
        trial = self._trials.get(report.relay)
        was_sent = Outcome.NOT_SENT < report.outcome <= Outcome.ACCEPTED
        if trial and trial.senders.get(report.token) == sender and was_sent:
            log.info("canary through %s: %s", self._agent.name_of(report.relay), report.reply)
            trial.reported(sender, report.outcome)
            if trial.is_broken():
                self._agent.peers.send(
                    report.relay, messages.CanaryVerdict(sender, report.outcome, report.reply)
                )

    def canary_arrived(self, relay, token):
        """It counts only under the certificate of the relay for which it was made (SPEC 11.5)."""
        with self._agent.lock:
            trial = self._trials.get(relay)
            if sender := trial and trial.senders.get(token):
                log.info("canary from %s arrived by %s", *map(self._agent.name_of, (sender, relay)))
                trial.arrived()
                self._agent.peers.send(relay, messages.CanaryVerdict(sender, Outcome.ARRIVED, ""))
