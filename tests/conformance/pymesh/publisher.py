# SPDX-License-Identifier: GPL-3.0-or-later
"""A relay that publishes (SPEC 10, 11.3). It writes DIRECTORY/POOL.zone, which any name server can load."""

import time

from . import lookup, membership, names, probe, signer
from .agent import Role
from .peers import spawn
from .probe import Reach, State
from .zone import Zone

PROBE_SECONDS, RETRY_SECONDS, DELEGATION_SECONDS, WARM_UP_SECONDS = 100, 15, 60, 60
GRACE_SECONDS = 14 * 86400


class Publisher(Role):
    """`settings`: see __main__.py."""

    def __init__(self, agent, settings):
        self._agent, self._settings, self._started = agent, settings, time.monotonic()
        self._signer = signer.Signer(settings.directory / "dnssec.pem")
        self._members, self._admitted_at = {}, {}  # by key: its last Card; when it was last admitted
        self._states, self._next_probe = {}, {}  # by key and address
        self._delegations, self._written = {}, {}  # by pool: see Zone; its records and serial
        spawn(self._watch_delegations, lookup.Lookup(settings.test_network))

    def card_values(self):
        return {"dnskey": self._signer.dnskey}

    def beacon_values(self):
        reached = [target for target, state in self._states.items() if state.reach is Reach.REACHED]
        return {"reached": frozenset(names.reached_entry(*target) for target in reached)}

    def tick(self):
        admitted = self._follow_members()
        self._start_probes()
        if self._is_warmed_up():
            for pool in self._agent.pools:
                self._publish(pool, admitted)

    def _without_private_addresses(self, card):
        def if_public(address):
            return address if address and names.is_public(address, self._settings.test_network) else ""

        return card._replace(public4=if_public(card.public4), public6=if_public(card.public6))

    def _follow_members(self):
        """Returns the admitted keys. The others in `_members` are in their grace period (SPEC 7.5)."""
        agent, now = self._agent, time.monotonic()
        shares = membership.shares(agent.own.key, agent.friends, agent.card_of)
        current = {
            key: self._without_private_addresses(card) for key in shares if (card := agent.card_of(key))
        }
        self._admitted_at.update(dict.fromkeys(current, now))
        former = {
            key for key in self._members.keys() - current if now < self._admitted_at[key] + GRACE_SECONDS
        }
        self._members = current | {key: self._members[key] for key in former}
        return set(current)

    def _start_probes(self):
        relays = [card for card in self._members.values() if card.relays and card.key != self._agent.own.key]
        targets = {
            (card.key, address) for card in relays for address in (card.public4, card.public6) if address
        }
        self._states = {target: self._states.get(target, State()) for target in targets}
        self._next_probe = {target: self._next_probe.get(target, 0) for target in targets}
        for target in targets:
            if time.monotonic() >= self._next_probe[target]:
                self._next_probe[target] = float("inf")
                spawn(self._probe, self._members[target[0]], target[1])

    def _probe(self, card, address):
        outcome = probe.probe(address, card, min(self._agent.pools), self._settings.host_name)
        target, now = (card.key, address), time.monotonic()
        with self._agent.lock:
            if target in self._states:
                self._states[target] = self._states[target].after(outcome, card.dynamic, now)
                self._next_probe[target] = now + (
                    PROBE_SECONDS if outcome is Reach.REACHED else RETRY_SECONDS
                )

    def _watch_delegations(self, dns):
        while True:
            for pool in self._agent.pools:
                if (servers := dns.delegation(pool)) is not None:
                    with self._agent.lock:
                        self._delegations[pool] = servers
            time.sleep(DELEGATION_SECONDS if self._delegations else RETRY_SECONDS)

    def _is_warmed_up(self):
        """SPEC 10.6."""
        has_probed_all = all(state.reach is not Reach.UNPROBED for state in self._states.values())
        knows_enough = (
            self._agent.peers.up and len(self._members) > 1 and self._delegations and has_probed_all
        )
        has_waited = time.monotonic() > self._started + WARM_UP_SECONDS
        return self._agent.own.key in self._members and (self._written or knows_enough or has_waited)

    def _publish(self, pool, admitted):
        own, cards = self._members[self._agent.own.key], list(self._members.values())
        reach = {target: state.reach for target, state in self._states.items()}
        zone = Zone(pool, own, cards, self._members.keys() - admitted, reach, self._delegations.get(pool, {}))
        records, (written, serial) = zone.records(), self._written.get(pool, (None, 0))
        if records != written or time.time() > serial + signer.DAY:
            serial = max(int(time.time()), serial + 1)
            draft = self._settings.directory / "zone.new"
            draft.write_text(self._signer.zone_file(pool, records, serial))
            draft.rename(self._settings.directory / f"{pool}.zone")
            self._written[pool] = records, serial
