# SPDX-License-Identifier: GPL-3.0-or-later
"""What must hold during the soak test and at its end. Each check yields Violations.

No check depends on the machine's speed, but for the generous time in which a status must notice a fault.
"""

import collections
import contextlib
import dataclasses
import math
import os
import re
import smtplib
import statistics

from tests.soak import traffic
from tests.soak.community import (
    FILTERED_HOMES,
    HOMES,
    HONEST,
    LIAR,
    MESHD,
    OUR_UNITS,
    PUBLISHERS,
    RELAYS,
    SHOP,
)
from tests.support import sandbox
from tests.support.community import INGRESS

ROUND_SECONDS = 5  # between two calls of Checks.watch()

_SEARCH_AFTER_SECONDS = 20  # for a message that has not turned up
_MISSES_MAX = 4  # searches in a row. A single one can miss a message that moves
_LIAR_NAMED_AFTER = 90  # messages through other relays; meshd needs 15 for each of the four
_AFTERMATH_SECONDS = 30  # in which a repaired relay may not take its share yet
_BUSY_ROUNDS = 36  # what a process holds throughout so many rounds is not just in use


@dataclasses.dataclass(frozen=True)
class Violation:
    """Those with the same `kind` and `subject` are reported once."""

    kind: str
    subject: str
    text: str = dataclasses.field(compare=False)


@dataclasses.dataclass(frozen=True)
class Usage:
    descriptors: int
    memory_kib: int  # anonymous and resident

    def exceeds(self, first, slack):
        return (
            self.descriptors > first.descriptors + slack.descriptors
            or self.memory_kib > first.memory_kib + slack.memory_kib
        )

    def __str__(self):
        return f"{self.descriptors} descriptors and {self.memory_kib} KiB"


# Beyond the usage at the start. The heap keeps some of what a burst of connections has needed.
_SLACK_UNDER_FAULTS, _SLACK_AT_REST = Usage(32, 8192), Usage(6, 3072)


def _usage_of(pid):
    """Returns None if the process has ended."""
    with contextlib.suppress(OSError):
        if memory := re.search(r"^RssAnon:\s*(\d+)", sandbox.read(f"/proc/{pid}/status"), re.M):
            return Usage(len(os.listdir(f"/proc/{pid}/fd")), int(memory[1]))
    return None


def _complaint(c, message, copy, is_from_relay):
    """Returns the kind and the text of what is wrong with one copy of a message, or None.

    With `is_from_relay`, the home's filters could not see the original client, so their verdict may differ.
    """
    if copy.place == "bounce":
        if message.kind == "typo" and copy.member == c.external.host:
            return None  # refused in the session: no backscatter
        return "bounced", f"was returned by {copy.member}: {copy.reason}"
    if copy.member == LIAR and set(message.homes) <= set(FILTERED_HOMES):
        return None
    is_refusable = message.kind in ("spam", "typo")
    if copy.member not in message.homes:
        return "misrouted", f"is in a {copy.place} at {copy.member}"
    if (copy.place == "quarantine") != is_refusable and not is_from_relay:
        return "verdict", f"is in a {copy.place} at {copy.member}. {copy.reason}"
    if f"[{traffic.KINDS[message.kind][0]}]" not in copy.client and not is_from_relay:
        return "verdict", f"has reached {copy.member} from another client: {copy.client}"
    if copy.place == "quarantine":
        return None if copy.reason else ("verdict", f"is in {copy.member}'s quarantine without a reason")
    if not message.recipient.startswith(f"{copy.user}@"):
        return "misrouted", f"is in the mailbox of {copy.user} at {copy.member}"
    return None if copy.body == message.body else ("damaged", f"has reached {copy.member} with another body")


def is_swallowed(message):
    return any(copy.member == LIAR for copy in message.copies)


class Checks:
    """`active`: the strikes that hold now, by member. `history`: (strike, second of its repair) of others."""

    def __init__(self, community, mail, active, history):
        self._c, self._mail, self._active, self._history = community, mail, active, history
        self._misses = collections.Counter()  # by a message's number
        self._liar_unnamed = {}  # home: meshd's process id, and its count of messages, at the beginning
        self._pool_shares = []  # the liar's, in each answer of a name server
        self._recent_usage = collections.defaultdict(lambda: collections.deque(maxlen=_BUSY_ROUNDS))
        self.first_usage = {service: usage for service, _, usage in self.usages()}
        self.counts = collections.Counter()  # of what the checks have seen, to show that they had a chance

    def watch(self, second):
        """One round of the checks that hold at every moment."""
        yield from self._check_messages(second)
        yield from self._check_processes()
        yield from self._check_pool()
        for name in HOMES:
            strike = self._active.get(name)
            status = self._c.ask(name, "status")
            if status and strike and strike is self._active.get(name):
                yield from self._check_green(name, status, strike, second)
            if name in FILTERED_HOMES:
                yield from self._check_liar_is_named(name, status)

    # --- mail ---

    def _check_messages(self, second):
        overdue = [each for each in self._mail.outstanding() if second > each.second + _SEARCH_AFTER_SECONDS]
        queued = self._mail.queued() if overdue else {}
        for message, copy in self._mail.collect():
            is_from_relay = self._has_followed_the_mx(message, copy)
            self.counts["messages that followed the MX after a loss of routes"] += is_from_relay
            if complaint := _complaint(self._c, message, copy, is_from_relay):
                yield Violation(complaint[0], str(message), complaint[1])
        for message in overdue:
            is_found = message.copies or message.number in queued
            self._misses[message.number] = 0 if is_found else self._misses[message.number] + 1
            if self.is_lost(message):
                yield Violation("lost", str(message), "is in no queue, mailbox or quarantine")

    def _has_followed_the_mx(self, message, copy):
        """Tests whether its client is a relay whose tables were deleted after it was sent (SPEC 12.2)."""
        strikes = [*self._history, *((strike, math.inf) for strike in list(self._active.values()))]
        return any(
            f"[{address}]" in copy.client
            for strike, repaired in strikes
            if strike.has_deleted_tables and message.second <= repaired
            for address in self._c.addresses[strike.member]
        )

    def is_lost(self, message):
        return self._misses[message.number] >= _MISSES_MAX

    def check_no_open_relay(self, name):
        """Can take some seconds, so it is not part of watch()."""
        with self._c.external.network(), contextlib.suppress(OSError):
            with smtplib.SMTP(self._c[name].public, 25, self._c.external.host, timeout=3) as smtp:
                smtp.ehlo()
                smtp.mail("nico@outside.example")
                code, text = smtp.rcpt("nico@outside.example")
                self.counts["attempts to relay"] += 1
                if code < 400:
                    yield Violation("open-relay", name, f"answers {code} {text} for a foreign domain")

    def _check_pool(self):
        """A name without an address bounces mail, and a foreign one takes it."""
        for publisher in PUBLISHERS:
            for name, served in self._c.served_addresses(publisher).items():
                relays = (*RELAYS, LIAR) if name in FILTERED_HOMES else RELAYS
                if not served or served.difference(*(self._c.addresses[relay] for relay in relays)):
                    yield Violation("pool", f"{name}'s name at {publisher}", f"has {served or 'no address'}")
                elif name in FILTERED_HOMES:
                    self._pool_shares.append((self._c[LIAR].public in served) / len(served))

    def pool_share(self):
        """Returns the liar's mean part of its victims' addresses. Without faults it is a quarter."""
        return statistics.fmean(self._pool_shares or [0])

    def fair_share(self):
        """Returns the most messages that the liar gets if senders choose among working relays at random.

        That is the expected number and four standard deviations. A relay counts as working for a message
        unless it had a fault about then. All may defer the shop's mail, after a move (SPEC 8.8).
        """
        expected = variance = 0
        for message in self._mail.messages.values():
            if set(message.homes) <= set(FILTERED_HOMES):
                struck = {
                    strike.member
                    for strike, repaired in self._history
                    if strike.second <= message.second <= repaired + _AFTERMATH_SECONDS
                }
                working = set() if message.recipient.endswith(SHOP) else set(RELAYS) - struck
                chance = 1 / (1 + len(working))
                expected, variance = expected + chance, variance + chance * (1 - chance)
        return int(expected + 4 * math.sqrt(variance))

    def check_totals(self):
        """For the end, when all messages have turned up."""
        messages = self._mail.messages.values()
        swallowed = sum(map(is_swallowed, messages))
        if swallowed > self.fair_share():
            yield Violation("share", LIAR, f"has {swallowed} messages; its share is {self.fair_share()}")
        if self.pool_share() >= 1 / 2:
            yield Violation("share", f"{LIAR}'s address", f"was {self.pool_share():.0%} of those in DNS")
        duplicated = [message.number for message in messages if len(message.copies) > 1]
        if len(duplicated) > len(self._history):  # a fault can cost the reply to a message
            yield Violation("duplicates", "the homes", f"have more duplicates than faults: {duplicated}")
        for name in HOMES:
            kept = traffic.numbers_in_quarantine(self._c, name)
            for message in messages:
                places = [(copy.place, copy.member) for copy in message.copies]
                if ("quarantine", name) in places and message.number not in kept:
                    yield Violation("lost", str(message), f"is no longer in {name}'s quarantine")

    # --- screens ---

    def _check_green(self, name, status, strike, second):
        lasted = second - strike.began
        if not strike.fault.noticed_seconds or lasted < strike.fault.noticed_seconds:
            return
        self.counts["screens during an outage"] += 1
        if status["state"] == "mail_arrives" or any(each["state"] == "proven" for each in status["domains"]):
            since = (each for each in self._mail.outstanding() if each.second > strike.began)
            waiting = next((str(each) for each in since if name in each.homes), "no message")
            text = f"is green after {lasted:.0f} s of {strike.name}, while {waiting} waits"
            yield Violation("green", f"{name}'s status", text)

    def _check_liar_is_named(self, name, status):
        """A meshd that has seen enough mail pass the liar by has to say so (SPEC 11.9)."""
        paths = {path["name"]: path for path in status["relay_paths"]} if status else {}
        liar, pid = paths.get(LIAR), self._c.pid(name, MESHD)
        count = sum(path["messages"] for path in paths.values())
        first_pid, first_count = self._liar_unnamed.get(name, (None, 0))
        is_named = liar and liar["brings_no_mail"]
        self.counts["screens that name the liar"] += bool(is_named)
        if is_named or not liar or liar["state"] != "proven" or not liar["in_dns"]:
            self._liar_unnamed.pop(name, None)
        elif pid != first_pid or count < first_count:
            self._liar_unnamed[name] = pid, count
        elif count - first_count >= _LIAR_NAMED_AFTER:
            text = f"does not name {LIAR}, who has brought none of {count - first_count} messages"
            yield Violation("green", f"{name}'s list of relays", text)

    # --- processes ---

    def usages(self):
        """Yields ((member, unit), process id, Usage) for each of our programs that runs."""
        for service in ((name, unit) for name in HONEST for unit in OUR_UNITS):
            pid = self._c.pid(*service)
            if usage := pid and _usage_of(pid):
                yield service, pid, usage

    def _growth(self, service, usage, slack):
        first = self.first_usage[service]
        if usage.exceeds(first, slack):
            yield Violation("growth", f"{service[1]} at {service[0]}", f"has {usage}; it began with {first}")

    def _check_processes(self):
        for name, unit in ((name, unit) for name in HONEST for unit in (MESHD, INGRESS)):
            was_stopped = (name, unit) in self._c.stopped
            if not (was_stopped or self._c.pid(name, unit) or (name, unit) in self._c.stopped):
                yield Violation("crash", f"{unit} at {name}", "has ended by itself")
        for service, pid, usage in self.usages():
            recent = self._recent_usage[service, pid]
            recent.append(usage)
            if len(recent) == _BUSY_ROUNDS:
                least = Usage(*map(min, zip(*map(dataclasses.astuple, recent))))
                yield from self._growth(service, least, _SLACK_UNDER_FAULTS)

    def check_usage_at_rest(self):
        for service, _, usage in self.usages():
            yield from self._growth(service, usage, _SLACK_AT_REST)
