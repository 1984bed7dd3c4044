# SPDX-License-Identifier: GPL-3.0-or-later
"""The tables at the end of a run. Each function yields lines."""

import collections

from tests.soak import rules

_NUMBERS_SHOWN = 8


def rules_table(results):
    """`results` comes from rules.evaluate()."""
    yield f"{'rule':20} checks failed  exempt"
    for name, cases in results.items():
        exemptions = collections.Counter(case.exemption for case in cases if case.exemption)
        expected = collections.Counter(case.expected for case in cases if case.expected)
        counts = f"{len(cases) - exemptions.total():6} {len(rules.failures(cases)):6} {exemptions.total():7}"
        yield f"{name:20} {counts}  {rules.RULES[name][1]}"
        for case in (each for each in cases if each.figure):
            yield f"{'':45}{case.subject} {case.figure}"
        for case_name, count in expected.most_common():
            yield f"{count:34}{'':11}expected, {case_name}: {rules.EXPECTED[case_name]}"
        for exemption, count in exemptions.most_common():
            yield f"{count:42}   {exemption}"


def _cause(message):
    """Returns why a message is not in its mailbox, or None if it is."""
    if any(copy.place == "mailbox" and copy.member in message.homes for copy in message.copies):
        return None
    if message.is_lost:
        return "lost"
    if not message.copies:
        return f"still {message.whereabouts}"
    copy = message.copies[0]
    if rules.is_rejected_in_session(message, copy):
        return f"rejected in the sender's session: {message.kind}"
    if rules.is_rejected_by_outsider(copy):
        return "rejected by the outsider at a relay's former address"
    return {
        "void": "dropped by the lying relay",
        "quarantine": f"quarantined: {message.kind}, {copy.reason.partition(':')[0]}",
        "bounce": f"bounced by {copy.member}",
        "mailbox": f"misrouted to {copy.member}",
    }[copy.place]


def missing_table(messages):
    """Lists the undelivered messages, grouped by cause."""
    numbers = collections.defaultdict(list)
    for message in messages:
        numbers[_cause(message)].append(message.number)
    arrived = numbers.pop(None, ())
    yield f"Of {len(messages)} messages, {len(arrived)} reached their mailbox. The others:"
    for cause, listed in sorted(numbers.items()):
        shown = " ".join(map(str, listed[:_NUMBERS_SHOWN])) + (" ..." if len(listed) > _NUMBERS_SHOWN else "")
        yield f"{len(listed):6}  {cause} ({shown})"
