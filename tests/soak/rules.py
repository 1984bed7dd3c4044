# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak test's invariants, listed in RULES at the end of this file.

A rule is a pure function of the Record. It yields a Case for everything that it examines, including passes
and exemptions, so that a run can show what was checked. A rule may be called at any time and skips whatever
cannot be evaluated yet. test_rules.py deliberately breaks each rule.
"""

import bisect
import collections
import dataclasses
import itertools
import statistics

from tests.soak import faults, outsider, traffic
from tests.soak.community import (
    EXITS,
    FILTERED_HOMES,
    HOMES,
    LIAR,
    POOL_HOMES,
    PUBLISHERS,
    RELAYS,
    SENDER_HOST,
    SHOP,
)
from tests.soak.record import Usage

# Status must not stay green for more than 15 minutes while mail is failing. The MTAs here retry 30 times
# faster than usual, which would scale that to 30 seconds. However, meshd's timers run in real time and take a
# minute to detect an outage, so the limit is two minutes. Mail delayed by faults gets the full 15 minutes,
# because neither the faults nor VPN and route recovery are accelerated.
GREEN_SECONDS, FULL_GREEN_SECONDS = 120, 900
BUSY_SECONDS = 180  # resources held this long count as leaked
LIAR_NAMED_AFTER = 90  # messages through other relays; meshd needs 15 for each of the four
WITHDRAWAL_SECONDS = 90  # twice the time between two probes of a dynamic address
_RECOVERY_SECONDS = 120  # time for the VPN to reconnect a repaired member
_AFTERMATH_SECONDS = 30  # time for a repaired relay to regain its share of mail
_DNS_CACHE_SECONDS = 70  # the pool's TTL, and a round or two
_ATTEMPT_SECONDS = 90  # from a sender's lookup until we see the bounce: one MX timeout plus one round
_BAD_LUCK = 1e-5  # the chance that the liar exceeds its share in a run without a bug
# Allowed growth over the initial usage. The heap does not fully shrink after a burst of connections.
_SLACK_UNDER_FAULTS, _SLACK_AT_REST = Usage(32, 8192), Usage(6, 3072)
# A publisher retains fake members for their grace period and keeps probing them.
_MEMBER_KIB = 32  # a little more than a publisher needs for each member (doc/reference/performance.md)
_WORKER_DESCRIPTORS, _LANE_WORKERS = 3, 16  # store/os/process.c, proto/task.h

# Where today's design breaks a rule. These cases are counted by name, and do not fail a run.
EXPECTED = {
    "green-while-swallowed": "a hostile relay passes canaries and drops all else; the domain stays verified",
}


@dataclasses.dataclass(frozen=True)
class Case:
    """One check's result: a pass if only `subject` is set. Failures are reported once per subject."""

    subject: str
    failure: str = ""  # what is wrong
    exemption: str = ""  # why the rule does not apply
    expected: str = ""  # key in EXPECTED, for a known failure
    figure: str = ""  # measured value and limit, for the report


def _case(subject, has_failed, failure, expected=""):
    return Case(str(subject), failure, expected=expected) if has_failed else Case(str(subject))


def _exempt(subject, exemption):
    return Case(str(subject), exemption=exemption)


def _bound(subject, value, limit, most):
    """Checks `value` against `limit`. Also fails if even the worst case, `most`, is within the limit."""
    figure = f"{value}; the limit is {limit}, of {most}"
    if most <= limit:
        return Case(subject, f"{figure}, so it could not be exceeded", figure=figure)
    return Case(subject, figure if value > limit else "", figure=figure)


# --- mail ---

_SWALLOWED = "the lying relay dropped it; see share"
_FROZEN = "the home's Exim froze the message when it was killed, as it would with direct mail"


def is_rejected_in_session(message, copy):
    """Returns whether `copy` is a bounce from the sender's MTA after a live rejection (not backscatter)."""
    is_senders = copy.place == "bounce" and copy.member == SENDER_HOST
    return is_senders and message.kind in traffic.UNWANTED_KINDS and not is_rejected_by_outsider(copy)


def is_rejected_by_outsider(copy):
    return copy.place == "bounce" and outsider.REFUSAL in copy.reason


def _could_reach_outsider(record, message, bounce):
    """Returns whether the sender's lookup could still have returned a reassigned address."""
    earliest_lookup = max(message.second, bounce.second - _ATTEMPT_SECONDS)
    listed = [each.second for each in record.answers if each.reassigned]
    taken = [each.second for each in record.injections if each.name == faults.REASSIGNMENT]
    return any(earliest_lookup - _DNS_CACHE_SECONDS <= each <= bounce.second for each in (*listed, *taken))


def _faulted_members(record, first, last):
    """Returns the members that had a fault during or shortly before this period."""
    return {
        member
        for injection in record.injections
        if injection.second <= last and first <= injection.ended + _AFTERMATH_SECONDS
        for member in injection.occupied
    }


def _copies(record, *places):
    return [(each, copy) for each in record.messages for copy in each.copies if copy.place in places]


def _is_frozen_by_a_fault(record, message):
    if message.copies or not message.sightings:
        return False
    last = message.sightings[-1]
    return (last.queue, last.machine in message.homes) == ("frozen", True) and any(
        injection.fault.kills_mta and injection.member == last.machine and injection.ended >= message.second
        for injection in record.injections
    )


def lost(record):
    for message in record.messages:
        if message.is_swallowed:
            yield _exempt(message, _SWALLOWED)
        elif message.copies or message.is_lost:
            yield _case(message, not message.copies, "is in no queue, mailbox or quarantine")


def stuck(record):
    for message in record.messages if record.is_mail_due else ():
        if _is_frozen_by_a_fault(record, message):
            yield _exempt(message, _FROZEN)
        elif message.copies or not message.is_lost:
            yield _case(message, not message.copies, f"is still {message.whereabouts}")


def bounced(record):
    for message, copy in _copies(record, "mailbox", "quarantine", "bounce"):
        if is_rejected_in_session(message, copy):
            yield _exempt(message, "the sender received the home's rejection in the session")
        elif is_rejected_by_outsider(copy) and _could_reach_outsider(record, message, copy):
            yield _exempt(
                message, "a relay's former address was still in DNS or cached; see reassigned-address"
            )
        else:
            yield _case(message, copy.place == "bounce", f"was returned by {copy.member}: {copy.reason}")


def misrouted(record):
    for message, copy in _copies(record, "mailbox", "quarantine", "void"):
        if copy.place == "void":
            is_right = set(message.homes) <= set(FILTERED_HOMES)  # only these have chosen the liar
        else:
            is_users = copy.place == "quarantine" or message.recipient.startswith(f"{copy.user}@")
            is_right = copy.member in message.homes and is_users
        yield _case(message, not is_right, f"is in a {copy.place} at {copy.member} {copy.user}")


def damaged(record):
    for message, copy in _copies(record, "mailbox"):
        yield _case(message, not copy.is_intact, f"reached {copy.member} with a modified body")


def verdict(record):
    for message, copy in _copies(record, "mailbox", "quarantine"):
        is_quarantined = copy.place == "quarantine"
        is_right = (
            is_quarantined == (message.kind in traffic.UNWANTED_KINDS)
            and is_quarantined == bool(copy.reason)
            and copy.client == traffic.KINDS[message.kind][0]
        )
        failure = f"is in a {copy.place} at {copy.member}, from {copy.client}. {copy.reason}"
        yield _case(message, not is_right, failure)


def live(record):
    """Without faults every home is up, so every rejection must reach the sender."""
    for message, copy in _copies(record, "quarantine", "bounce"):
        if copy.place == "bounce":
            yield Case(str(message))
        elif any(injection.second <= copy.second for injection in record.injections):
            yield _exempt(message, "a fault may have kept a relay from reaching the home")
        else:
            yield Case(str(message), f"is in {copy.member}'s quarantine, although {copy.member} was up")


def junk(record):
    """Junk that a relay accepts takes up the home's quota, and then its quarantine."""
    for each in record.junk:
        subject, ends = f"junk for {each.home} at {each.relay}", {each.home, each.relay}
        if each.code is None:
            yield _exempt(subject, "the relay did not respond")
        elif each.code >= 400:
            yield Case(subject)
        elif ends & _faulted_members(record, each.second - _RECOVERY_SECONDS, each.second):
            yield _exempt(subject, "a fault may have kept the relay from reaching the home")
        else:
            yield Case(subject, f"was accepted in second {each.second:.0f}, although {each.home} was up")


def quarantine(record):
    for message, copy in _copies(record, "quarantine") if record.quarantined is not None else ():
        is_kept = message.number in record.quarantined.get(copy.member, ())
        yield _case(message, not is_kept, f"is no longer in {copy.member}'s quarantine")


def duplicates(record):
    if record.is_mail_due:  # a fault can drop the final SMTP reply
        counts = [len(each.copies) for each in record.messages if each.copies]
        yield _bound(
            "duplicated messages:", sum(count > 1 for count in counts), len(record.injections), len(counts)
        )


def outbound(record):
    for copy in record.outbound:
        if strangers := set(copy.clients) - set(EXITS):
            yield Case(str(copy), f"came from {', '.join(strangers)}, not from an exit")
        elif copy.clients:
            yield _case(copy, not copy.is_intact, "arrived with a modified body")
        elif record.is_mail_due:
            yield Case(str(copy), "has not arrived")
    if record.is_mail_due and record.outbound:  # a fault can drop the final SMTP reply
        repeated = {copy.second for copy in record.outbound if len(copy.clients) > 1}
        sent = {copy.second for copy in record.outbound}
        yield _bound("duplicated outbound messages:", len(repeated), len(record.injections), len(sent))


# --- the lying relay ---


def _working_relays(record, message):
    """Returns the honest relays that were in DNS and fault-free while this message was being sent."""
    first, last = message.second, message.copies[0].second
    relays = set(RELAYS) - _faulted_members(record, first, last)
    oldest = bisect.bisect(record.answers, first - _DNS_CACHE_SECONDS, key=lambda answer: answer.second)
    for answer in itertools.takewhile(lambda answer: answer.second <= first, record.answers[oldest:]):
        if answer.home in message.homes and answer.owners is not None:
            relays &= answer.owners if answer.is_current else set()
    return relays


def _most_by_chance(chances):
    """Returns the smallest success count that these trials exceed with probability at most _BAD_LUCK."""
    odds = [1.0]  # indexed by number of successes
    for chance in chances:
        odds = [same * (1 - chance) + fewer * chance for same, fewer in zip([*odds, 0], [0, *odds])]
    tail = 0
    while (tail := tail + odds[-1]) <= _BAD_LUCK:
        odds.pop()
    return len(odds) - 1


def share(record):
    """Senders pick a working relay at random. dns_share() checks that enough honest relays are published."""
    if not record.is_mail_due:
        return
    chances, swallowed = [], 0
    for message in record.messages:
        if not message.copies or not set(message.homes) <= set(FILTERED_HOMES):
            continue
        if message.domain == SHOP:
            yield _exempt(message, "all honest relays may defer a domain that moves")
        elif _faulted_members(record, message.second, message.copies[0].second) & set(message.homes):
            yield _exempt(message, "all honest relays pass on the deferrals of a home that has a fault")
        elif not (relays := _working_relays(record, message)):
            yield _exempt(message, "each honest relay had a fault, or was out of DNS")
        else:
            chances.append(1 / (1 + len(relays)))
            swallowed += message.is_swallowed
    yield _bound("messages that the liar got:", swallowed, _most_by_chance(chances), len(chances))


def dns_share(record):
    """Without faults, the liar has a quarter of the addresses."""
    answers = [each.owners for each in record.answers if each.home in FILTERED_HOMES and each.owners]
    if record.is_mail_due and answers:
        percent = int(100 * statistics.fmean((LIAR in owners) / len(owners) for owners in answers))
        yield _bound("the liar's percentage of the addresses:", percent, 49, 100)


def _delivered_between(earlier, later):
    """Ignores relays missing from either sample, because a relay reappears with its full 30-day count."""
    relays = earlier.delivered.keys() & later.delivered.keys()
    return sum(max(later.delivered[relay] - earlier.delivered[relay], 0) for relay in relays)


def liar_named(record):
    """SPEC 11.6. The count resets when meshd restarts."""
    rows = {}  # home -> (latest of the consecutive screens that trust the liar, messages during that streak)
    for screen in (each for each in record.screens if each.home in FILTERED_HOMES):
        subject = f"{screen.home}'s list of relays"
        earlier, count = rows.pop(screen.home, (screen, 0))
        if screen.flags_liar:
            yield Case(subject)
        elif not screen.trusts_liar:
            yield _exempt(subject, "the status does not show the liar as a working relay")
        else:
            count = count + _delivered_between(earlier, screen) if earlier.pid == screen.pid else 0
            rows[screen.home] = screen, count
            if count < LIAR_NAMED_AFTER:
                yield _exempt(subject, "the home has seen too few messages")
            else:
                yield Case(subject, f"does not flag {LIAR}, which delivered none of {count} messages")


# --- DNS and relaying ---


def pool(record):
    """An MX name without addresses bounces mail, and a wrong address misdirects it."""
    for answer in record.answers:
        subject = f"{answer.home}'s name at {answer.publisher}"
        relays = {*RELAYS, LIAR} if answer.home in FILTERED_HOMES else set(RELAYS)
        if answer.owners is None:
            yield _exempt(subject, "the name server did not respond")
        else:
            is_right = answer.owners and answer.owners <= relays
            yield _case(subject, not is_right, f"has the addresses of {sorted(answer.owners)}")


def reassigned_address(record):
    """SPEC 10.3. Counts only the time in which the publisher had no fault."""
    listed = {}  # (publisher, home): the second of the last answer, and {address: seconds so far}
    for answer in (each for each in record.answers if each.owners is not None):
        subject, key = f"{answer.home}'s name at {answer.publisher}", (answer.publisher, answer.home)
        last, before = listed.get(key, (answer.second, {}))
        has_fault = before and any(
            each.member == answer.publisher and each.second <= answer.second and last <= each.ended
            for each in record.injections
        )
        step = 0 if has_fault else answer.second - last
        now = {address: before[address] + step if address in before else 0 for address in answer.reassigned}
        listed[key] = answer.second, now
        yield from (Case(subject) for address in before if address not in now)
        for address, seconds in now.items():
            if seconds <= WITHDRAWAL_SECONDS:
                yield _exempt(subject, "the publisher has not had time to notice")
            else:
                yield Case(subject, f"still lists {address} {seconds:.0f} s after reassignment")


def open_relay(record):
    for attempt in record.relay_attempts:
        if attempt.code is None:
            yield _exempt(attempt.relay, "the relay did not respond")
        else:
            yield _case(attempt.relay, attempt.code < 400, f"answers {attempt.code} for an unrelated domain")


# --- screens ---


def green_in_outage(record):
    for injection in (each for each in record.injections if each.fault.noticed_seconds):
        subject = f"{injection.member}'s status"
        for screen in record.screens:
            if (
                screen.home != injection.member
                or not injection.began <= screen.second < injection.repair_began - 2
            ):
                continue  # an answer can take those 2 seconds
            if (lasted := screen.second - injection.began) < injection.fault.noticed_seconds:
                yield _exempt(subject, "meshd has not had time to notice")
            elif screen.state == "silent":
                yield _exempt(subject, "meshd did not respond")
            else:
                yield _case(
                    subject, screen.green_domains, f"is green after {lasted:.0f} s of {injection.name}"
                )


def _longest_green(record, domain, first, last):
    """Returns the start and end of a domain's longest green streak within a period."""
    rows = [(first, first)]
    for home in HOMES:
        screens = (each for each in record.screens if each.home == home and first <= each.second <= last)
        for is_green, row in itertools.groupby(screens, lambda each: domain in each.green_domains):
            if is_green:
                seconds = [each.second for each in row]
                rows.append((seconds[0], seconds[-1]))
    return max(rows, key=lambda row: row[1] - row[0])


def _fate(message):
    """Returns "bounces", "is lost" or "is swallowed", or None if the message has arrived or still can.

    Rejections at a reassigned address have a shorter limit; see reassigned_address() and bounced().
    """
    if message.is_swallowed:
        return "is swallowed"
    bounces = (
        copy for copy in message.copies if copy.place == "bounce" and not is_rejected_by_outsider(copy)
    )
    if not all(is_rejected_in_session(message, copy) for copy in bounces):
        return "bounces"
    return "is lost" if message.is_lost else None


def _failing_periods(record):
    """Yields (first message, fate, start, end) for each period in which mail was failing.

    A period is either one message's time in a queue or a series of losses at most GREEN_SECONDS apart.
    """
    series = collections.defaultdict(list)
    for message in record.messages:
        if fate := _fate(message):
            runs = series[message.domain, fate]
            if not runs or message.second - runs[-1][-1].second > GREEN_SECONDS:
                runs.append([])
            runs[-1].append(message)
        elif message.sightings:
            yield message, "is stuck", message.second, message.sightings[-1].second
    for (_, fate), runs in series.items():
        yield from ((run[0], fate, run[0].second, run[-1].second) for run in runs)


def _is_delayed_by_faults(record, message, first, last):
    """Returns whether a message was in transit during faults at its relay or home, excluding long outages.

    Mail waits at a relay while the home is down, and at the sender while the home defers it.
    """
    sightings = [each for each in message.sightings if each.second >= first]
    relays = {each.machine for each in sightings if each.queue == "relay"}
    injections = [each for each in record.injections if each.second <= last and each.ended >= message.second]
    return (
        (relays or any(each.machine not in HOMES for each in sightings))
        and any(each.member in (*relays, *message.homes) for each in injections)
        and not any(
            each.member in message.homes and min(last, each.ended) - max(first, each.began) > GREEN_SECONDS
            for each in injections
        )
    )


def green_while_failing(record):
    for message, fate, first, last in _failing_periods(record):
        subject = f"{message.domain}, from {message} on,"
        if last - first <= GREEN_SECONDS:
            yield _exempt(subject, "the mail has failed for less than the limit")
            continue
        first, last = _longest_green(record, message.domain, first, last)
        is_between_limits = GREEN_SECONDS < last - first <= FULL_GREEN_SECONDS
        if is_between_limits and fate == "is stuck" and _is_delayed_by_faults(record, message, first, last):
            yield _exempt(subject, "faults delayed the mail for less than 15 real minutes")
        else:
            failure = f"was green from second {first:.0f} to {last:.0f} while its mail {fate}"
            expected = "green-while-swallowed" if fate == "is swallowed" else ""
            yield _case(subject, last - first > GREEN_SECONDS, failure, expected)


def _first_since(observations, second, **fields):
    return next(
        each
        for each in observations
        if each.second >= second and all(getattr(each, name) == value for name, value in fields.items())
    )


def healed(record):
    if record.healed_second is None:
        return
    frozen_at = {
        each.sightings[-1].machine for each in record.messages if _is_frozen_by_a_fault(record, each)
    }
    for home in sorted({each.home for each in record.screens}):
        subject, screen = f"{home}'s status", _first_since(record.screens, record.healed_second, home=home)
        if home in frozen_at:
            yield _exempt(subject, _FROZEN)
        else:
            yield _case(subject, screen.state != "mail_arrives", f"is {screen.state}: {screen.cause}")
        for publisher in PUBLISHERS if home in POOL_HOMES else ():
            answer = _first_since(record.answers, record.healed_second, home=home, publisher=publisher)
            owners = answer.owners or frozenset()
            is_right = answer.is_current and owners - {LIAR} == set(RELAYS)
            failure = f"has the {'' if answer.is_current else 'old '}addresses of {sorted(owners)}"
            yield _case(f"{home}'s name at {publisher}", not is_right, failure)


# --- processes ---


def _name_of(process):
    return f"{process.service[1]} at {process.service[0]}"


def crash(record):
    for process in record.processes:
        if process.had_fault:
            yield _exempt(_name_of(process), "a fault may have killed it")
        else:
            yield _case(_name_of(process), not process.pid, "exited unexpectedly")


def _first_samples(record):
    return {each.service: each for each in reversed(record.processes) if each.usage}


def _net_usage(process, first):
    """Returns the usage minus an allowance for members added since the `first` sample."""
    added = max(process.members - first.members, 0)
    probes = min(process.workers, added, _LANE_WORKERS)
    usage = process.usage
    return Usage(usage.descriptors - probes * _WORKER_DESCRIPTORS, usage.memory_kib - added * _MEMBER_KIB)


def _growth(samples, first, slack):
    """Checks one process's minimum usage across these samples."""
    usages = [_net_usage(each, first) for each in samples]
    least = Usage(min(each.descriptors for each in usages), min(each.memory_kib for each in usages))
    has_grown = (
        least.descriptors > first.usage.descriptors + slack.descriptors
        or least.memory_kib > first.usage.memory_kib + slack.memory_kib
    )
    return _case(
        _name_of(first), has_grown, f"has {least}, excluding new members; it started with {first.usage}"
    )


def growth(record):
    """Checks each process in windows of BUSY_SECONDS."""
    first, periods = _first_samples(record), collections.defaultdict(list)
    for process in (each for each in record.processes if each.usage):
        period = periods[process.service, process.pid]
        period.append(process)
        if process.second - period[0].second >= BUSY_SECONDS:
            yield _growth(period, first[process.service], _SLACK_UNDER_FAULTS)
            period.clear()


def growth_at_rest(record):
    first = _first_samples(record)
    for process in record.processes:
        if process.second == record.rest_second and process.usage:
            yield _growth([process], first[process.service], _SLACK_AT_REST)


def commands(record):
    for task, traceback in record.tasks:
        yield _case(task, traceback, f"failed:\n{traceback}")


# name: (function, what must hold)
RULES = {
    "lost": (lost, "a message is in a queue, a mailbox or a quarantine"),
    "stuck": (stuck, "after the last fault, each message leaves the queues"),
    "bounced": (bounced, "acceptable mail never bounces, and relays send no bounces"),
    "misrouted": (misrouted, "a message reaches only its own home and mailbox"),
    "damaged": (damaged, "message bodies are unchanged"),
    "verdict": (verdict, "the home sees the original client and quarantines only rejected mail"),
    "live": (live, "while a home is up, the sender receives its rejections"),
    "junk": (junk, "while a home is up, no relay accepts junk that the home defers or rejects"),
    "quarantine": (quarantine, "quarantined mail is still there at the end"),
    "duplicates": (duplicates, "there are no more duplicates than faults"),
    "outbound": (outbound, "outbound mail reaches each recipient unchanged, and only through an exit"),
    "share": (share, "the lying relay gets no more mail than chance gives it"),
    "dns-share": (dns_share, "the liar has less than half of its victims' addresses in DNS"),
    "liar-named": (liar_named, "the victims' status reports that the liar delivers no mail"),
    "pool": (pool, "a member's MX name always resolves, and only to its relays"),
    "reassigned-address": (
        reassigned_address,
        f"a reassigned address leaves DNS within {WITHDRAWAL_SECONDS} s",
    ),
    "open-relay": (open_relay, "no relay accepts mail for an unrelated domain"),
    "green-in-outage": (green_in_outage, "a home that cannot receive mail is not green"),
    "green-while-failing": (
        green_while_failing,
        f"no domain is green for {GREEN_SECONDS} s (15 minutes, scaled) while its mail fails",
    ),
    "healed": (healed, "after the last fault, all homes turn green and all relays return to DNS"),
    "crash": (crash, "none of our services exits unexpectedly"),
    "growth": (growth, "descriptor and memory usage stay bounded"),
    "growth-at-rest": (growth_at_rest, "final usage is close to initial usage, excluding new members"),
    "commands": (commands, "all fault, repair and chore commands succeed"),
}
_NOT_IN_SMALL_COMMUNITY = ("junk", "reassigned-address", "outbound")


def evaluate(record, is_small=False):
    """Returns {rule name: list of Cases}."""
    names = (name for name in RULES if not (is_small and name in _NOT_IN_SMALL_COMMUNITY))
    return {name: list(RULES[name][0](record)) for name in names}


def failures(cases):
    """Returns the Cases that fail the run."""
    return [case for case in cases if case.failure and case.expected not in EXPECTED]


def unchecked(results):
    """Returns the names of the rules that checked nothing. Expected failures do not count as checks."""
    return [name for name, cases in results.items() if all(case.exemption or case.expected for case in cases)]
