# SPDX-License-Identifier: GPL-3.0-or-later
"""Which domains a relay accepts, and for how long (SPEC 8.2, 8.3, 8.5, 8.6). The caller supplies the time."""

import base64
import dataclasses
import enum

from . import names

LEASE_SECONDS, UNCLAIMED_SECONDS, HOLD_SECONDS = 48 * 3600, 30 * 86400, 4 * 3600


class Status(enum.IntEnum):
    """Why a domain's mail is not accepted (SPEC 6.2)."""

    MX_UNKNOWN = 2
    MX_ELSEWHERE = 3
    MX_OTHER_MEMBER = 4
    OVER_QUOTA = 6
    ON_HOLD = 8


def named_member(records, pools, known_keys):
    """Returns the KEY16 of the member that these (preference, host) MX records point to, or None."""
    labels = ((preference, names.member_label(host, pools, known_keys)) for preference, host in records)
    named = [(preference, base64.b32decode(label.upper())) for preference, label in labels if label]
    known = set(map(names.key16, known_keys))
    return min(named, key=lambda each: (each[0], each[1] not in known, each[1]))[1] if named else None


@dataclasses.dataclass
class Route:
    owner: bytes
    claimed_at: float
    lease_until: float


class Routes:
    def __init__(self):
        self._named = {}  # domain: the result of named_member() for its latest MX
        self._routes, self._held_until = {}, {}  # by domain

    def domains_of(self, key):
        return {domain for domain, route in self._routes.items() if route.owner == key}

    def set_mx(self, domain, named):
        self._named[domain] = named

    def update(self, served_cards, queued_domains, now):
        """Updates the routes from the served members' cards and the latest MX records."""
        for domain, route in list(self._routes.items()):
            if self._named[domain] not in (None, names.key16(route.owner)):
                del self._routes[domain]
                if domain in queued_domains:  # A short attack on DNS must not give away days of mail.
                    self._held_until[domain] = now + HOLD_SECONDS
            elif self._named[domain] and now < route.claimed_at + UNCLAIMED_SECONDS:
                if any(card.key == route.owner for card in served_cards):
                    route.lease_until = now + LEASE_SECONDS
        for card in served_cards:
            for domain in card.domains:
                if self._named.get(domain) == names.key16(card.key):
                    self._routes[domain] = Route(card.key, now, now + LEASE_SECONDS)

    def expire(self, friendship_ended, now):
        """Ends the leases of former friends (SPEC 7.6)."""
        for route in self._routes.values():
            if friendship_ended(route.owner):
                route.lease_until = now

    def owner(self, domain, now):
        """Returns the key of the member who gets the domain's queued mail, or None."""
        route = self._routes.get(domain)
        return route.owner if route and now >= self._held_until.get(domain, now) else None

    def accepting_owner(self, domain, now):
        """Like owner(), but for new mail."""
        owner = self.owner(domain, now)
        return owner if owner and now < self._routes[domain].lease_until else None

    def status(self, domain, key, now):
        """Returns the Status of a domain that a member claims, or None if its mail is accepted."""
        if self.accepting_owner(domain, now) == key:
            return None
        if domain not in self._named:
            return Status.MX_UNKNOWN
        if self._named[domain] == names.key16(key):
            return Status.ON_HOLD
        return Status.MX_OTHER_MEMBER if self._named[domain] else Status.MX_ELSEWHERE
