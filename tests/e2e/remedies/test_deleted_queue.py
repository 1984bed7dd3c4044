# SPDX-License-Identifier: GPL-3.0-or-later
"""A relay's queue is deleted while it has mail for a home that is away. The warnings stay for days."""

import re

import pytest

from tests.e2e.remedies.helpers import luz_is_away, queue_at
from tests.support.community import RELAY
from tests.support.world import EXTERNAL_SENDER, NET

pytestmark = [pytest.mark.sandbox(seconds=120), pytest.mark.ordered]

QUEUE = f"/var/spool/meshd-relay/{NET}"


def warning(community, name, code):
    return next((each for each in community.findings(name) if each["code"] == code), None)


def test_a_queue_that_is_copied_loses_nothing(community):
    with luz_is_away(community):
        queue_at(community, "ana")
        community["ana"].sh(
            f"systemctl stop {RELAY}; cd {QUEUE}/..; cp -a {NET} copy; rm -r {NET}; mv copy {NET}"
        )
        community["ana"].sh(f"systemctl start {RELAY}; meshctl check", check=False)
    assert not warning(community, "ana", "queue_deleted")


@pytest.mark.remedy("queue_deleted", "queued_mail_lost")
@pytest.mark.parametrize("relay, deleted", [("ana", QUEUE), ("rosa", f"{QUEUE}/deferred")])
def test_relay_and_home_say_what_is_lost(community, relay, deleted):
    """SPEC 6.2. meshd is not there to see it happen."""
    machine = community[relay]
    with luz_is_away(community):
        queue_at(community, relay, 7)
        machine.sh(f"systemctl stop meshd@{NET}; rm -r {deleted}; systemctl start meshd@{NET}")
        community.wait_for_finding(relay, "queue_deleted")
    community.wait_for_output("luz", "meshctl status", f"{relay} reports that the queue of its relay")

    at_relay, at_home = warning(community, relay, "queue_deleted"), warning(
        community, "luz", "queued_mail_lost"
    )
    assert at_relay["count"] >= 7 and at_home["count"] >= 7  # a canary may have been there too
    for finding in (at_relay, at_home):
        assert EXTERNAL_SENDER in machine.sh(re.search(r"meshctl \w+ \w+ \w+", finding["remedy"])[0])
    community.mail.deliver("marta@luz.example")
