# SPDX-License-Identifier: GPL-3.0-or-later
"""Queued mail for a full mailbox. tests/e2e/remedies has the same with Postfix and Dovecot."""

import email.utils
import time

import pytest

from tests.ingress import rig

pytestmark = pytest.mark.namespaces(seconds=15)

DAY_S = 86400
MARTA, AT_RCPT = "<marta@luz.test>", "RCPT TO:<marta@"
OVER_QUOTA, WAITS = "552 5.2.2 Mailbox is full", "452 4.2.2"


def queued(days_ago):
    """Returns a message as it comes from the queue of a relay."""
    date = email.utils.formatdate(time.time() - days_ago * DAY_S, localtime=True)
    return f"Received: from x by ana; {date}\r\nSubject: {days_ago} days\r\n\r\nx".encode()


def retries(home, body, count=3):
    """Offers `body` until it is accepted, as a relay does. Returns the last reply's codes."""
    for _ in range(count):
        if (reply := home.connect().send(body, to=MARTA)).startswith("2"):
            break
    return reply[:9]


def named_mailboxes():
    return [entry["address"] for entry in rig.evidence()["full_mailboxes"]["entries"]]


@pytest.mark.parametrize("step", [AT_RCPT, "."])
@pytest.mark.parametrize("reply", [OVER_QUOTA, "452 4.2.2 Over quota"])
def test_waits_at_the_relay_until_there_is_room(home, server, step, reply):
    """SPEC 9.6"""
    server.replies = {step: reply}
    assert retries(home, queued(13)) == WAITS and not home.quarantine()
    rig.probe_again(home)
    assert named_mailboxes() == ["marta@luz.test"]
    streaks = rig.evidence()["streaks"]
    assert streaks["deferred"]["count"] == streaks["refused"]["count"] == 0

    server.replies = {}
    server.dialogues.clear()
    assert retries(home, queued(13), 1).startswith("250")
    assert b"Subject: 13 days" in server.deliveries[0].messages[0]
    rig.probe_again(home)
    assert not named_mailboxes()


@pytest.mark.parametrize("step", [AT_RCPT, "."])
def test_the_relays_date_ends_the_wait_after_a_long_outage_or_a_restart(home, server, step):
    """SPEC 9.6"""
    server.replies = {step: OVER_QUOTA}
    assert retries(home, queued(15), 2).startswith("250")
    [entry] = home.quarantine()
    assert entry["cause"] == "mailbox-full" and b"Subject: 15 days" in entry["content"]


@pytest.mark.parametrize("body, days_left", [(queued(10), 4), (b"Subject: undated\r\n\r\nx", 14)])
def test_is_quarantined_on_the_fourteenth_day(home, server, build, body, days_left):
    clock = rig.Clock(home, build)
    server.replies = {AT_RCPT: OVER_QUOTA, "RCPT TO:<postmaster@": OVER_QUOTA}  # an alias of marta
    assert retries(home, body) == WAITS
    clock.skip(minutes=days_left * 1440 - 120)
    session = home.connect()
    session.mail()
    assert session.command(f"RCPT TO:{MARTA}").startswith(WAITS)  # the content is not sent again
    clock.skip(minutes=180)
    assert retries(home, body, 1).startswith("250")
    assert home.quarantine()[0]["content"].endswith(b"\n\nx\n")


def test_messages_with_the_same_envelope_wait_separately(home, server):
    """Daily reports can have the same sender, client and size. SPEC 9.6"""
    server.replies = {AT_RCPT: OVER_QUOTA}
    for _ in range(2):
        replies = [home.connect().send(queued(days), to=MARTA, queue_id=f"Q{days}") for days in (1, 2, 25)]
    assert [reply[:3] for reply in replies] == ["452", "452", "250"]
    [entry] = home.quarantine()
    assert b"Subject: 25 days" in entry["content"]


def test_other_recipients_get_the_message_at_once(home, server):
    server.replies = {AT_RCPT: OVER_QUOTA}
    session = home.connect()
    session.mail()
    replies = [session.command(f"RCPT TO:<{user}@luz.test>")[:3] for user in ("marta", "pepe")]
    assert replies == ["452", "250"] and session.finish().startswith("250")
    assert home.outcomes() == [("marta", "deferred"), ("pepe", "delivered")]


def test_live_sender_gets_the_servers_reply(home, server):
    """SPEC 9.6"""
    server.replies = {AT_RCPT: OVER_QUOTA}
    assert home.connect().send(to=MARTA, live=True) == OVER_QUOTA
    rig.probe_again(home)
    assert not home.quarantine() and not named_mailboxes()


def test_disabled_mailbox_is_quarantined_at_once(home, server):
    server.replies = {AT_RCPT: "550 5.2.1 Disabled"}
    assert retries(home, queued(1), 1).startswith("250")
    assert home.quarantine()[0]["cause"] == "refused"
