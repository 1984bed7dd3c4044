# SPDX-License-Identifier: GPL-3.0-or-later
"""The relay role (SPEC 8). mx.py accepts friends' mail, and this module delivers the queue."""

import bisect
import collections
import logging
import re
import threading
import time

from . import lookup, messages, names, routes, smtp
from .agent import Role
from .mx import MxSession
from .next_hop import NextHop
from .peers import serve, spawn
from .routes import Routes, Status
from .spool import Spool

QUOTA_MESSAGES, QUOTA_MIB, LIFETIME_SECONDS = 10_000, 4096, 30 * 86400
RETRY_SECONDS, FAILING_SECONDS, MX_SECONDS = 15, 15, 120
REPEAT_SECONDS, RECIPIENTS_SECONDS = 600, 1800
QUEUED_STEPS = (1, 10, 100, 1000, 10_000)  # SPEC 4.5
OLDEST_STEPS = (3600, 6 * 3600, 86400, 4 * 86400, 10 * 86400)

_RECIPIENTS = re.compile(r"([a-z0-9!$%&'*+./=?^_`{|}~-]{1,64}\n)*")

log = logging.getLogger("relay")


class Friend:
    """State for a friend that we serve or used to serve. Each has its own delivery thread."""

    def __init__(self, key):
        self.key, self.next_hop, self.domains = key, None, frozenset()
        self.recipients = {}  # domain -> (local parts, expiry time)
        self.failing_since, self.deferral = None, ("", 0, 0)  # as in QUEUE: reason, deferral, reply code
        self.reports, self.next_report, self.next_lookup = (), 0, 0
        self.alarm = threading.Event()

    def refresh(self):
        self.next_lookup = 0
        self.alarm.set()

    def lists(self, recipient):
        """Returns whether mail for a recipient is accepted while the home is down (SPEC 8.10)."""
        local_part, domain = smtp.split_address(recipient)
        listed, until = self.recipients.get(domain, (frozenset(), 0))
        entries = {"*", local_part, smtp.mailbox_of(local_part)}
        return time.monotonic() > until or bool(listed & entries)


class Relay(Role):
    """`settings`: see __main__.py."""

    def __init__(self, agent, settings, tls_key, mx_key):
        self._agent, self._tls_key, self.mx_key = agent, tls_key, mx_key
        self.host_name, self._public4 = settings.host_name, settings.relay
        self.key = agent.own.key
        self.pool_hosts = {names.host_name(agent.own.name, self.key, pool) for pool in agent.pools}
        self._dns, self._routes = lookup.Lookup(settings.test_network), Routes()
        self._spool = Spool(settings.directory / "queue")
        self._served, self._friends = {}, {}  # key: Card; key: Friend
        self.handlers = {
            messages.Refresh: self._on_refresh,
            messages.Recipients: self._on_recipients,
        }
        serve("0.0.0.0", 25, lambda connection: MxSession(connection, self).run())

    def card_values(self):
        return {
            "relays": True,
            "public4": self._public4,
            "mx_pins": (self.mx_key.pin,),
            "serves": frozenset(map(names.key16, self._served)),
        }

    def beacon_values(self):
        queued = self._spool.envelopes().values()
        return {
            "mail_up": True,
            "queued": bisect.bisect(QUEUED_STEPS, len(queued)),
            "oldest": bisect.bisect(OLDEST_STEPS, max((time.time() - e.arrival for e in queued), default=0)),
            "full": any(map(self.is_over_quota, self._served)),
        }

    def opened(self, peer):
        if friend := self._friends.get(peer.key):
            friend.next_report = 0
            friend.refresh()

    def tick(self):
        self._served = {card.key: card for card in self._agent.mutual_friends() if self._is_served(card)}
        self._update_routes()
        for card in self._served.values():
            if card.key not in self._friends:
                self._friends[card.key] = Friend(card.key)
                spawn(self._delivery_loop, self._friends[card.key])
            self._follow(self._friends[card.key], card)
            self._report(self._friends[card.key], card)

    def _is_served(self, card):
        """SPEC 8.1."""
        return names.key16(self.key) in card.selected and card.home_port and card.home_pins

    def _update_routes(self):
        queued = {envelope.domain for envelope in self._spool.envelopes().values()}
        self._routes.update(self._served.values(), queued, time.monotonic())
        self._routes.expire(self._agent.friendship_ended, time.monotonic())

    def _follow(self, friend, card):
        address = self._agent.friends[card.key].address
        next_hop = NextHop(address, card.home_port, card.home_pins, self._agent.own.address, self._tls_key)
        if (next_hop, card.domains) != (friend.next_hop, friend.domains):
            friend.next_hop, friend.domains = next_hop, card.domains
            friend.refresh()

    # --- messages ---

    def _on_refresh(self, peer, _):
        if friend := self._friends.get(peer.key):
            friend.refresh()

    def _on_recipients(self, peer, message):
        """Invalid lines are left out (SPEC 8.10)."""
        friend = self._friends.get(peer.key)
        if friend and message.domain in friend.domains:
            until = time.monotonic() + RECIPIENTS_SECONDS
            lines = message.local_parts.splitlines(keepends=True)
            valid = frozenset(line[:-1] for line in lines if _RECIPIENTS.fullmatch(line))
            friend.recipients[message.domain] = valid, until

    def _report(self, friend, card):
        """Sends ACCEPT_STATUS and QUEUE on every change and every ten minutes."""
        now, by_domain = time.monotonic(), collections.defaultdict(list)
        quota = Status.OVER_QUOTA if self.is_over_quota(card.key) else None
        statuses = {domain: self._routes.status(domain, card.key, now) or quota for domain in card.domains}
        for envelope in self._queued_for(card.key).values():
            by_domain[envelope.domain].append(envelope)
        refused = [messages.DomainStatus(*entry) for entry in sorted(statuses.items()) if entry[1]]
        queued = [
            messages.QueuedDomain(
                domain, len(mail), sum(each.size for each in mail) // 1024, mail[0].arrival, *friend.deferral
            )
            for domain, mail in by_domain.items()
            if friend.failing_since and domain in card.domains
        ]
        is_failing = bool(friend.failing_since) and now >= friend.failing_since + FAILING_SECONDS
        reports = (
            messages.AcceptStatus(refused[: messages.LIST_MAX]),
            messages.Queue(
                LIFETIME_SECONDS, QUOTA_MESSAGES, QUOTA_MIB, is_failing, queued[: messages.LIST_MAX]
            ),
        )
        if reports != friend.reports or now >= friend.next_report:
            friend.reports, friend.next_report = reports, now + REPEAT_SECONDS
            for report in reports:
                self._agent.peers.send(card.key, report)

    # --- for port 25 ---

    def friend_for(self, domain):
        """Returns the Friend that owns this domain if we accept new mail for it, otherwise None."""
        with self._agent.lock:
            return self._friends.get(self._routes.accepting_owner(domain, time.monotonic()))

    def _queued_for(self, key):
        with self._agent.lock:
            now, queued = time.monotonic(), self._spool.envelopes().items()
            return {p: e for p, e in queued if key == self._routes.owner(e.domain, now)}

    def is_over_quota(self, key):
        """SPEC 8.12."""
        queued = self._queued_for(key).values()
        return len(queued) >= QUOTA_MESSAGES or sum(each.size for each in queued) >= QUOTA_MIB * 2**20

    def enqueue(self, friend, envelope, content):
        self._spool.add(envelope, content)
        friend.alarm.set()

    # --- a friend's thread ---

    def _delivery_loop(self, friend):
        while True:
            friend.alarm.wait(RETRY_SECONDS)
            friend.alarm.clear()
            if time.monotonic() >= friend.next_lookup:
                friend.next_lookup = time.monotonic() + MX_SECONDS
                self._look_up(friend)
            try:
                reply = self._deliver_or_probe(friend)
                deferral = reply and not reply.is_positive and (ascii(str(reply))[1:-1][:200], 2, reply.code)
            except OSError as error:
                deferral = ascii(str(error))[1:-1][:200], 3, 0
            with self._agent.lock:
                friend.failing_since = (friend.failing_since or time.monotonic()) if deferral else None
                friend.deferral = deferral or friend.deferral

    def _look_up(self, friend):
        with self._agent.lock:
            domains = friend.domains | self._routes.domains_of(friend.key)
        for domain in domains:
            if (records := self._dns.mx(domain)) is not None:  # a failed lookup changes nothing
                with self._agent.lock:
                    known = {*self._agent.friends, *self._agent.keys_with_cards()}
                    self._routes.set_mx(domain, routes.named_member(records, self._agent.pools, known))
                    self._update_routes()

    def _deliver_or_probe(self, friend):
        """Delivers what is queued, or else tests the path. Returns the last reply, if there was any."""
        reply = None
        for path, envelope in self._queued_for(friend.key).items():
            reply = friend.next_hop.deliver(self.host_name, envelope, self._spool.content(path))
            log.info("message for %r: %s", envelope.recipient, reply)
            if reply.code // 100 == 2:
                self._spool.remove(path)
        with self._agent.lock:
            routed = self._routes.domains_of(friend.key) & friend.domains
        return friend.next_hop.probe(self.host_name) if routed and not reply else reply
