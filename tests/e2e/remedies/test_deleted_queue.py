# SPDX-License-Identifier: GPL-3.0-or-later
"""Mail for a home that is down expires, or the relay's queue is deleted. The warnings stay for days."""

import re
import time
from pathlib import Path

import pytest

from tests.e2e.remedies.helpers import luz_offline, queue_at
from tests.support.community import RELAY, SECONDS
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET

pytestmark = [pytest.mark.sandbox(seconds=120), pytest.mark.ordered]

QUEUE = f"/var/spool/meshd-relay/{NET}"


def warning(community, name, code):
    return next((each for each in community.findings(name) if each["code"] == code), None)


def test_copied_queue_is_not_reported_lost(community):
    with luz_offline(community):
        queue_at(community, "ana")
        community["ana"].sh(
            f"systemctl stop {RELAY}; cd {QUEUE}/..; cp -a {NET} copy; rm -r {NET}; mv copy {NET}"
        )
        community["ana"].sh(f"systemctl start {RELAY}; meshctl check", check=False)
    assert not warning(community, "ana", "queue_deleted")


@pytest.mark.remedy("queue_deleted", "queued_mail_lost")
@pytest.mark.parametrize("relay, deleted", [("ana", QUEUE), ("rosa", f"{QUEUE}/deferred")])
def test_relay_and_home_report_deleted_queue(community, relay, deleted):
    """SPEC 6.2. The queue is deleted while meshd is stopped."""
    machine = community[relay]
    with luz_offline(community):
        queue_at(community, relay, 7)
        machine.sh(f"systemctl stop meshd@{NET}; rm -r {deleted}; systemctl start meshd@{NET}")
        community.wait_for_finding(relay, "queue_deleted")
    community.wait_for_output("luz", "meshctl status", f"{relay} reports that its relay queue")

    at_relay, at_home = warning(community, relay, "queue_deleted"), warning(
        community, "luz", "queued_mail_lost"
    )
    assert at_relay["count"] >= 7 and at_home["count"] >= 7  # the count may include a canary
    for finding in (at_relay, at_home):
        assert EXTERNAL_SENDER in machine.sh(re.search(r"meshctl \w+ \w+ \w+", finding["remedy"])[0])
    community.mail.deliver("marta@luz.example")


def backdate_queue(machine, days):
    """Puts luz's mail on hold and sets its age. tests/outage moves the clocks instead, which is slower."""
    arrival = b"%d" % (time.time() - days * 86400)
    machine.sh("meshctl queue hold luz")
    for path in Path(machine.path(f"{QUEUE}/hold")).iterdir():
        path.write_bytes(
            re.sub(rb"(T[\x0c-\x11]|create_time=)\d{10}", rb"\g<1>" + arrival, path.read_bytes())
        )


def wait_until_cleared(community, name, code):
    community.check(name)
    wait_until(f"{code} clears on {name}", lambda: not warning(community, name, code), SECONDS, interval=1)


@pytest.mark.remedy("mail_expiring", "absence_notice_failed")
def test_a_longer_lifetime_saves_mail_that_is_already_queued(community):
    """SPEC 8.11"""
    rosa = community["rosa"]
    community.run("luz", "meshctl config set alert_to unknown@outside.example")
    with luz_offline(community):
        queue_at(community, "rosa")
        backdate_queue(rosa, 29.5)
        assert "nothing was changed" in rosa.sh("! meshctl queue release luz </dev/null")
        rosa.sh("meshctl queue release --yes luz; meshctl check")
        assert "550" in community.wait_for_finding("rosa", "absence_notice_failed")["reason"]
        rosa.sh(fix_commands(community.wait_for_finding("rosa", "mail_expiring")["remedy"])[0])
        wait_until_cleared(community, "rosa", "mail_expiring")
        backdate_queue(rosa, 40)
        rosa.sh("meshctl queue release luz")
        community.wait_for_details("luz", "rosa 100d")
    wait_until("rosa's queue is empty", lambda: "marta@" not in community.queue("rosa"), SECONDS, interval=1)
    wait_until_cleared(community, "rosa", "absence_notice_failed")
    assert rosa.read(f"{QUEUE}/expired") == ""


@pytest.mark.remedy("mail_expired", "friend_mail_expired")
def test_both_sides_count_mail_that_expired_while_meshd_was_down(community):
    """SPEC 6.2"""
    ana = community["ana"]
    with luz_offline(community):
        queue_at(community, "ana", 3)
        backdate_queue(ana, 31)
        ana.sh(f"systemctl stop meshd@{NET}; meshctl queue release --yes luz.example")
        wait_until("the mail bounces", lambda: ana.read(f"{QUEUE}/expired").count("\n") == 3, SECONDS)
        ana.sh(f"systemctl start meshd@{NET}")
    assert community.wait_for_finding("ana", "friend_mail_expired")["count"] == 3
    finding = community.wait_for_finding("luz", "mail_expired")
    assert finding["count"] == 3
    ana.sh(re.search(r"meshctl .*", finding["remedy"])[0])


def test_the_home_remembers_an_expiry_without_the_relay(community):
    community["ana"].sh(f"systemctl stop meshd@{NET}")
    community["luz"].sh(f"systemctl restart meshd@{NET}")
    assert community.wait_for_finding("luz", "mail_expired")["count"] == 3
