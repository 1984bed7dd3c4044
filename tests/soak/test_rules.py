# SPDX-License-Identifier: GPL-3.0-or-later
"""Every soak rule must pass on a healthy record and fail on a record with a planted fault."""

import dataclasses

import pytest

from tests.soak import faults, outsider, report, rules
from tests.soak.community import HOMES, LIAR, MESHD, POOL_HOMES, PUBLISHERS, RELAYS, SENDER_HOST
from tests.soak.record import Answer, Junk, OutboundCopy, Process, Record, RelayAttempt, Screen, Usage
from tests.soak.traffic import KINDS, Copy, Message, Sighting

END = 1200
SECONDS = range(0, END + 1, 5)
OUTAGE_BEGAN, OUTAGE_ENDED = 100, 250  # at luz
LAST_LISTED = OUTAGE_BEGAN + 45  # when DNS last lists the reassigned address
STEADY = 300  # well after the outage


def add_injection(record, name, member, began, ended, **fields):
    times = {"began": began, "repair_began": ended, "ended": ended}
    record.injections.append(
        faults.Injection(began, name, member, ended - began, (), None, **times, **fields)
    )


def add_message(record, second=STEADY, kind="plain", home="eva", place="mailbox", **fields):
    """Adds a message that arrives immediately unless `place` is None. `fields` are passed to Copy."""
    message = Message(len(record.messages) + 1, kind, f"marta@{HOMES[home]}", 3, second)
    if place:
        usual = {"member": LIAR if place == "void" else home, "user": "marta", "client": KINDS[kind][0]}
        message.copies.append(Copy(second + 1, place, **usual | fields))
    record.messages.append(message)
    return message


def add_waiting(record, first, last, machine, queue, home="eva", place="mailbox"):
    message = add_message(record, first, home=home, place=place)
    message.sightings += (Sighting(second, machine, queue) for second in range(first + 20, last + 1, 5))


def change(observations, is_chosen, **fields):
    observations[:] = (
        dataclasses.replace(each, **fields) if is_chosen(each) else each for each in observations
    )


def list_reassigned_address(record, first, last):
    change(record.answers, lambda each: first <= each.second <= last, reassigned={"203.0.113.40"})


def bounce_at_outsider(record, sent, seen):
    bounce = Copy(seen, "bounce", SENDER_HOST, reason=outsider.REFUSAL)
    add_message(record, sent, place=None).copies.append(bounce)


def healthy_record():
    """A run with one outage, in which the liar gets a quarter of eva's mail."""
    record = Record(END, healed_second=END, is_mail_due=True, quarantined={"eva": {1}}, rest_second=END)
    add_message(record, OUTAGE_BEGAN, "spam", place="quarantine", reason="refused: 554")
    add_message(record, 1, "spam", place="bounce", member=SENDER_HOST)
    for index in range(40):
        add_message(record, 2 + index, place="mailbox" if index % 4 else "void")
    add_injection(record, faults.OUTAGE, "luz", OUTAGE_BEGAN, OUTAGE_ENDED)
    add_waiting(record, OUTAGE_BEGAN, OUTAGE_ENDED, "ana", "relay", home="luz")
    for second in SECONDS:
        record.processes.append(Process(second, ("ana", MESHD), 7, Usage(20, 4000)))
        for home, domain in HOMES.items():
            if home == "luz" and OUTAGE_BEGAN + 20 < second < OUTAGE_ENDED:
                record.screens.append(Screen(second, home, "failing"))
            else:
                liar = {"trusts_liar": True, "flags_liar": second > 50, "delivered": {"ana": second}}
                record.screens.append(Screen(second, home, "mail_arrives", green_domains={domain}, **liar))
        for home in POOL_HOMES:
            owners = frozenset(RELAYS if home == "rosa" else (*RELAYS, LIAR))
            record.answers += (Answer(second, publisher, home, owners) for publisher in PUBLISHERS)
    record.relay_attempts.append(RelayAttempt("ana", 450))
    record.junk += (Junk(1, "ana", "luz", 450), Junk(OUTAGE_BEGAN + 1, "ana", "luz", 250))
    record.outbound += (
        OutboundCopy(f"out.{second}.0@outside.example", second, ["ana"]) for second in range(9)
    )
    list_reassigned_address(record, OUTAGE_BEGAN, LAST_LISTED)
    record.tasks.append(("a chore", ""))
    return record


def failing_rules(record):
    return {name for name, cases in rules.evaluate(record).items() if rules.failures(cases)}


@pytest.fixture
def record():
    return healthy_record()


def test_healthy_run_exercises_and_passes_every_rule(record):
    assert failing_rules(record) == set()
    assert rules.unchecked(rules.evaluate(record)) == []


def test_returning_relays_old_messages_do_not_count_against_liar(record):
    change(record.screens, lambda each: True, flags_liar=False, delivered={"ana": 5})
    change(record.screens, lambda each: each.second >= STEADY, delivered={"ana": 5, "paz": 100})
    assert failing_rules(record) == set()


# --- planted faults ---

PLANTED = []  # (the function that plants one, the rules that it breaks)


def breaks(*names):
    def register(function):
        PLANTED.append(pytest.param(function, set(names), id=function.__name__))
        return function

    return register


@breaks("lost")
def a_message_vanishes(record):
    add_message(record, place=None).misses = 4


@breaks("outbound")
def an_outbound_copy_never_arrives(record):
    record.outbound[0].clients.clear()


@breaks("outbound")
def outbound_mail_bypasses_the_exits(record):
    record.outbound[0].clients = ["luz"]


@breaks("outbound")
def an_outbound_copy_is_modified(record):
    record.outbound[0].is_intact = False


@breaks("outbound")
def outbound_mail_leaves_through_two_exits(record):
    for copy in record.outbound[:2]:
        copy.clients.append("rosa")


@breaks("stuck")
def a_message_stays_in_a_queue(record):
    add_waiting(record, END - 60, END, "ana", "relay", place=None)


@breaks("stuck")
def exim_freezes_a_message_without_a_fault(record):
    add_waiting(record, END - 60, END, "eva", "frozen", place=None)


@breaks("bounced")
def the_sender_is_refused(record):
    add_message(record, place="bounce", member=SENDER_HOST)


@breaks("bounced")
def a_relay_sends_backscatter(record):
    add_message(record, kind="typo", place="bounce", member="ana.mx.libre.example")


@breaks("misrouted")
def another_home_gets_a_message(record):
    add_message(record, member="luz")


@breaks("misrouted")
def another_user_gets_a_message(record):
    add_message(record, user="pepe")


@breaks("misrouted")
def liar_gets_mail_for_unrelated_home(record):
    add_message(record, home="rosa", place="void")


@breaks("damaged")
def a_body_changes(record):
    add_message(record, is_intact=False)


@breaks("verdict")
def the_home_sees_a_relay_as_its_client(record):
    add_message(record, client="ana")


@breaks("verdict")
def spam_reaches_a_mailbox(record):
    add_message(record, kind="spam")


@breaks("verdict")
def honest_mail_is_quarantined(record):
    record.quarantined["eva"].add(add_message(record, place="quarantine", reason="refused: 550").number)


@breaks("live")
def a_relay_accepts_what_a_running_home_refuses(record):
    message = add_message(record, 1, "spam", place="quarantine", reason="refused: 554")
    record.quarantined["eva"].add(message.number)


@breaks("junk")
def a_relay_queues_junk_for_a_running_home(record):
    record.junk.append(Junk(OUTAGE_BEGAN + 1, "ana", "eva", 250))


@breaks("quarantine")
def the_quarantine_loses_a_message(record):
    record.quarantined["eva"].clear()


@breaks("duplicates")
def one_fault_causes_two_duplicates(record):
    for _ in range(2):
        add_message(record).copies *= 2


@breaks("duplicates", "outbound")
def there_are_as_many_faults_as_messages(record):
    for _ in record.messages:
        add_injection(record, "flood", "teo", STEADY, STEADY + 1)


@breaks("share")
def the_liar_gets_most_mail(record):
    for _ in range(40):
        add_message(record, place="void")


@breaks("share")
def there_is_too_little_mail_to_exceed_the_share(record):
    del record.messages[3:-1]


@breaks("dns-share")
def the_liar_displaces_the_others(record):
    change(
        record.answers,
        lambda each: each.home != "rosa" and STEADY < each.second < END,
        owners=frozenset([LIAR]),
    )


@breaks("liar-named")
def status_never_flags_the_liar(record):
    change(record.screens, lambda each: True, flags_liar=False)


@breaks("pool")
def a_name_has_no_address(record):
    change(record.answers, lambda each: each.second == STEADY, owners=frozenset())


@breaks("pool")
def a_name_has_an_unknown_address(record):
    change(record.answers, lambda each: each.second == STEADY, owners=frozenset(["ana", "192.0.2.1"]))


@breaks("reassigned-address")
def reassigned_address_stays_in_dns(record):
    list_reassigned_address(record, STEADY, STEADY + rules.WITHDRAWAL_SECONDS + 5)


@breaks("bounced")
def mail_reaches_outsider_long_after_withdrawal(record):
    add_message(record, place="bounce", member=SENDER_HOST, reason=outsider.REFUSAL)


@breaks("bounced")
def retry_reaches_outsider_long_after_withdrawal(record):
    bounce_at_outsider(record, sent=LAST_LISTED, seen=LAST_LISTED + 165)


@breaks("bounced")
def new_message_reaches_outsider_just_after_cache_expiry(record):
    bounce_at_outsider(record, sent=LAST_LISTED + 75, seen=LAST_LISTED + 76)


@breaks("open-relay")
def a_relay_is_open(record):
    record.relay_attempts.append(RelayAttempt("rosa", 250))


@breaks("green-in-outage")
def a_home_turns_green_in_an_outage(record):
    change(record.screens, lambda each: each.second == OUTAGE_BEGAN + 60, green_domains={"luz.example"})


@breaks("green-in-outage", "green-while-failing")
def a_home_stays_green_in_an_outage(record):
    change(record.screens, lambda each: each.home == "luz", green_domains={"luz.example"})


@breaks("green-while-failing")
def mail_waits_at_its_sender(record):
    add_waiting(record, STEADY, STEADY + rules.GREEN_SECONDS + 5, "external", "own")


@breaks("green-while-failing")
def mail_waits_at_a_relay_without_a_fault(record):
    add_waiting(record, STEADY, STEADY + rules.GREEN_SECONDS + 5, "ana", "relay")


@breaks("green-while-failing")
def mail_waits_at_a_broken_relay_for_over_15_minutes(record):
    add_injection(record, "link-down", "ana", STEADY, END)
    add_waiting(record, END - rules.FULL_GREEN_SECONDS - 5, END, "ana", "relay")


@breaks("green-while-failing", "bounced")
def mail_keeps_bouncing(record):
    for second in range(STEADY, STEADY + 200, 50):
        add_message(record, second, place="bounce")


@breaks("green-while-failing", "lost")
def mail_keeps_vanishing(record):
    for second in range(STEADY, STEADY + 200, 50):
        add_message(record, second, place=None).misses = 4


@breaks("healed")
def a_home_stays_red(record):
    change(record.screens, lambda each: each.second == END, state="failing")


@breaks("healed")
def a_relay_stays_out_of_dns(record):
    change(record.answers, lambda each: each.second == END, owners=frozenset(RELAYS[1:]))


@breaks("healed")
def a_former_address_stays_in_dns(record):
    change(record.answers, lambda each: each.second == END, is_current=False)


@breaks("crash")
def meshd_exits(record):
    change(record.processes, lambda each: each.second == STEADY, pid=None, usage=None)


@breaks("growth")
def memory_grows_under_faults(record):
    change(record.processes, lambda each: STEADY < each.second < END, usage=Usage(20, 14000))


@breaks("growth-at-rest")
def a_few_descriptors_leak(record):
    change(record.processes, lambda each: each.second > STEADY, usage=Usage(27, 4000))


@breaks("growth-at-rest")
def memory_grows_faster_than_the_members(record):
    change(record.processes, lambda each: each.second > STEADY, usage=Usage(20, 10500), members=100)


@breaks("growth-at-rest")
def workers_pile_up(record):
    change(
        record.processes, lambda each: each.second > STEADY, usage=Usage(80, 4000), members=100, workers=20
    )


@breaks("growth-at-rest")
def descriptors_leak_while_members_are_added(record):
    change(record.processes, lambda each: each.second > STEADY, usage=Usage(27, 4000), members=100)


@breaks("commands")
def a_repair_fails(record):
    record.tasks.append(("upgrade at ana", "Traceback"))


@pytest.mark.parametrize("plant, names", PLANTED)
def test_planted_fault_breaks_its_rules(record, plant, names):
    plant(record)
    assert failing_rules(record) == names


def test_each_rule_has_a_planted_fault():
    assert set().union(*(each.values[1] for each in PLANTED)) == set(rules.RULES)


# --- exemptions and the report ---


def test_new_members_may_cost_memory_and_probes(record):
    change(
        record.processes, lambda each: each.second > STEADY, usage=Usage(68, 8000), members=100, workers=16
    )
    assert not failing_rules(record)


def test_empty_run_exercises_no_rule():
    assert rules.unchecked(rules.evaluate(Record())) == list(rules.RULES)


def test_run_without_outage_does_not_exercise_status_rules(record):
    record.injections[0].name = "flood"
    del record.messages[-1].sightings[1:]
    assert rules.unchecked(rules.evaluate(record)) == ["green-in-outage", "green-while-failing"]


def test_expected_failures_are_reported_by_name(record):
    for second in range(STEADY, STEADY + 200, 50):
        add_message(record, second, place="void")
    assert failing_rules(record) == set()
    table = "\n".join(report.rules_table(rules.evaluate(record)))
    assert all(f"expected, {name}" in table for name in rules.EXPECTED)


def test_bounce_at_reassigned_address_is_exempt_while_cached(record):
    add_message(record, OUTAGE_BEGAN + 100, place="bounce", member=SENDER_HOST, reason=outsider.REFUSAL)
    assert failing_rules(record) == set()


def test_bounce_at_reassigned_address_is_exempt_after_mx_timeout(record):
    bounce_at_outsider(record, sent=LAST_LISTED + 20, seen=LAST_LISTED + 97)
    assert failing_rules(record) == set()


def test_mail_frozen_by_kill_is_exempt_but_status_must_not_be_green(record):
    add_injection(record, "kill-process", "eva", STEADY, STEADY + 5)
    add_waiting(record, STEADY, END, "eva", "frozen", place=None)
    assert failing_rules(record) == {"green-while-failing"}
    change(
        record.screens,
        lambda each: each.home == "eva" and each.second > STEADY + 60,
        state="untested",
        green_domains=set(),
    )
    assert failing_rules(record) == set()


def test_each_message_that_has_not_arrived_is_listed_once(record):
    a_message_vanishes(record)
    a_message_stays_in_a_queue(record)
    the_sender_is_refused(record)
    another_home_gets_a_message(record)
    add_message(record, kind="typo", place="bounce", member=SENDER_HOST)
    assert list(report.missing_table(record.messages)) == [
        "Of 48 messages, 31 reached their mailbox. The others:",
        "     1  bounced by mail.outside.example (46)",
        "    10  dropped by the lying relay (3 7 11 15 19 23 27 31 ...)",
        "     1  lost (44)",
        "     1  misrouted to luz (47)",
        "     1  quarantined: spam, refused (1)",
        "     1  rejected in the sender's session: spam (2)",
        "     1  rejected in the sender's session: typo (48)",
        "     1  still in ana's relay queue (45)",
    ]
