# SPDX-License-Identifier: GPL-3.0-or-later
"""How status, trace and alerts report problems to operators.

The last tests advance meshd's clock on a relay to skip waits of minutes or days.
"""

import collections
import email
import email.policy
import re

import pytest

from tests.e2e.clock import Clock
from tests.e2e.remedies.helpers import luz_offline, queue_at, send_through
from tests.e2e.remedies.relay_faults import wait_for_state
from tests.e2e.scenario import LUZ
from tests.support import smtp
from tests.support.community import INGRESS, RELAY, SECONDS, UNITS
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET

pytestmark = pytest.mark.sandbox(seconds=190)

MARTA = f"marta@{LUZ}"


def trace(community, name="luz", address=MARTA):
    return community.query(name, f"trace {address}")["messages"]


def mail_with(community, subject):
    """Returns the messages in the external mailbox whose subject matches, strictly parsed."""
    messages = (
        email.message_from_string(text, policy=email.policy.strict) for text in community.mail.inbox()
    )
    return [message for message in messages if re.search(subject, message["Subject"])]


def test_a_message_is_traced_while_queued_after_delivery_and_in_quarantine(community):
    luz = community["luz"]
    luz.sh(f"systemctl stop {INGRESS}")
    queue_at(community, "ana")
    (queued,) = wait_until(
        "ana has tried", lambda: [each for each in trace(community) if each["reply"]], interval=2
    )
    assert (queued["state"], queued["relay"], queued["sender"]) == ("queued", "ana", EXTERNAL_SENDER)
    assert "Connection refused" in queued["reply"]
    assert trace(community, "ana", EXTERNAL_SENDER)[0]["id"] == queued["id"]
    assert not trace(community, address=f"pepe@{LUZ}")

    def lists_the_message(name):
        screen = community.run(name, "meshctl queue")
        assert (
            re.search(rf"\d+(s|min) +<{EXTERNAL_SENDER}> -> <{MARTA}>", screen) and "> connect to" in screen
        )
        return True

    for name in ("luz", "ana"):  # after a slow listing, ana may pause for longer than luz's meshctl waits
        wait_until(f"`meshctl queue` at {name} lists the message", lambda: lists_the_message(name))
    community.wait_for_output("rosa", "meshctl members ana", "Queue: at least 1")

    luz.sh(f"systemctl start {INGRESS}")
    community.wait_for_output("luz", f"meshctl trace {MARTA} --since 1h", "Delivered: relayed by ana")

    luz.sh("postconf -e smtpd_end_of_data_restrictions=reject; systemctl restart postfix")
    with luz_offline(community):
        queue_at(community, "rosa")
    output = community.wait_for_output(
        "luz", f"meshctl trace {EXTERNAL_SENDER}", "In quarantine: relayed by rosa"
    )
    luz.sh("postconf -X smtpd_end_of_data_restrictions; systemctl restart postfix")
    assert "> 554 5.7.1" in output
    assert "Subject: x" in community.run("luz", re.search(r"run:\n +(.*)", output)[1])
    wait_until("the message has left rosa's queue", lambda: MARTA not in community.queue("rosa"))
    community.run("luz", f"meshctl quarantine release {trace(community)[-1]['id']}")
    states = [message["state"] for message in trace(community) if message["state"] != "deferred"]
    assert states == ["delivered", "left_quarantine"]
    assert f"meshctl trace {MARTA}" in community.run("luz", f"meshctl why {MARTA}")


def test_queued_mail_keeps_its_route_when_the_state_directory_is_lost(community):
    """SPEC 12.1. meshd stays down, so it cannot learn the route again."""
    rosa = community["rosa"]

    def delivering_relays():
        return [each["relay"] for each in trace(community) if each["state"] == "delivered"]

    before = delivering_relays()
    rosa.sh("meshctl relay-config")  # as its timer does
    with luz_offline(community):
        queue_at(community, "rosa")
        rosa.sh(f"systemctl stop meshd@{NET} {RELAY}; rm -r /var/lib/meshd/{NET}")
    rosa.sh(f"systemctl start {RELAY}")

    def has_arrived():
        rosa.sh(f"postqueue -c /etc/meshd-relay/{NET} -f")
        return delivering_relays() != before

    wait_until("the message is delivered", has_arrived, SECONDS, interval=1)
    assert collections.Counter(delivering_relays()) - collections.Counter(before) == {"rosa": 1}
    rosa.sh(f"systemctl start meshd@{NET}")


def test_meshd_recreates_lost_relay_state_directory(community):
    rosa = community["rosa"]
    rosa.sh(f"systemctl stop meshd@{NET}; rm -r /var/lib/meshd/{NET}; systemctl reload {RELAY}")

    def is_deferred():
        return smtp.rcpt(MARTA, to=rosa.public, machine=community.external).startswith("4")

    wait_until("the relay defers mail for lack of tables", is_deferred, interval=1)
    rosa.sh(f"systemctl start meshd@{NET}")
    send_through(community, "rosa")
    assert "No changes are needed" in rosa.sh("meshctl setup relay --dry-run")


@pytest.mark.remedy("alert_not_sent")
def test_a_new_alert_address_is_tested_and_a_failure_shows_in_status(community):
    def warnings():
        return [each["code"] for each in community.status("rosa")["warnings"]]

    community.run("rosa", "meshctl config set alert_to nobody@nowhere.example")
    community.wait_for_finding("rosa", "alert_not_sent")
    community.run("rosa", f"meshctl config set alert_to {EXTERNAL_SENDER}")
    wait_until("the test arrives", lambda: mail_with(community, r"^\[TEST\] Test alert$"), SECONDS)
    wait_until("the warning ends", lambda: "alert_not_sent" not in warnings(), SECONDS, interval=1)


def test_problem_at_startup_alerts_and_resolves_once(community):
    """rosa's relay is down, so the alert goes directly to the MX. The alert command fails on first use."""
    rosa = community["rosa"]
    community.configure("rosa", "alert_to", EXTERNAL_SENDER)
    rosa.sh(f"systemctl stop {RELAY}")
    clock = Clock(rosa)
    community.wait_for_finding("rosa", "relay_mta_down")
    clock.skip(11)  # only once: a further skip could time out the job after it has sent the alert
    (alert,) = wait_until(
        "the alert arrives",
        lambda: mail_with(community, r"^\[ALERT [^]]*relay_mta_down[^]]*\] CRITICAL: your relay is not"),
        SECONDS,
    )
    assert alert["Date"].datetime and alert["Message-ID"] and "meshctl doctor" in alert.get_content()
    community.wait_for_output("rosa", "meshctl log", 'alert raised reason="relay_mta_down"')

    script = '[ -e /tmp/alerts ] || { touch /tmp/alerts; exit 1; }\necho "$1 $MESHD_SUBJECT" >>/tmp/alerts\n'
    rosa.write("/usr/local/bin/notify", f"#!/bin/sh\n{script}", 0o755)
    community.configure("rosa", "alert_to", None)
    community.configure("rosa", "alert_command", "/usr/local/bin/notify topic")
    clock.restart_meshd()
    community.wait_for_finding("rosa", "relay_mta_down")
    rosa.sh(f"systemctl start {RELAY}; meshctl check")
    wait_for_state(community, "rosa", "verified")  # otherwise luz's failed canaries would raise an alert
    clock.skip_until(
        "the alert command gets RESOLVED", lambda: "RESOLVED" in rosa.sh("cat /tmp/alerts", check=False)
    )
    calls = rosa.read("/tmp/alerts")
    assert re.search(r"(?m)^topic \[RESOLVED ", calls) and not re.search(
        r"\[ALERT [^]]*relay_mta_down", calls
    )
    community.configure("rosa", "alert_command", None)
    rosa.sh(f"systemctl restart meshd@{NET}")


def test_one_relay_sends_outage_notice_and_expiry_warning(community):
    community.configure("luz", "alert_to", EXTERNAL_SENDER)
    for name in ("ana", "rosa"):
        community.wait_for_output(name, "meshctl log", "alert address changed member=luz")
    community["luz"].sh(f"systemctl stop {UNITS}")
    clocks = [Clock(community[name], only_wall_clock=True) for name in ("ana", "rosa")]
    queue_at(community, "ana")

    def after(minutes, subject):
        def has_arrived():
            arrived = mail_with(community, subject)
            for clock in () if arrived else clocks:
                clock.skip(minutes)
            return arrived

        return wait_until(f"{subject!r} arrives", has_arrived, SECONDS, interval=8)

    (notice,) = after(61, "^Mail server luz is down$")
    assert notice["Return-Path"] == "<>" and notice["Message-ID"]
    assert "meshctl status" in notice.get_content()
    after(12 * 24 * 60, "^Mail for luz will bounce soon$")
