# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for relays that are missing or misconfigured. After the first test only rosa serves luz."""

import pytest

from tests.e2e.remedies.helpers import leave, leave_only_rosa
from tests.support import smtp
from tests.support.community import SECONDS
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, NET

pytestmark = [pytest.mark.sandbox(seconds=260), pytest.mark.ordered, pytest.mark.usefixtures("fast_clock")]


@pytest.mark.remedy("no_relay_offered")
def test_no_friend_offers_relay(community, operator):
    leave_only_rosa(community)
    community.configure("rosa", "relay", "no")
    operator.repair("luz")


@pytest.mark.remedy("relay_wrong_host")
def test_relay_address_points_to_another_mta(community, operator):
    def correct_address(finding):
        community.run("rosa", finding.extract(r"^  (.* )ADDRESS") + community["rosa"].public)
        community.wait_for_relays("luz", ["rosa"])  # at the wrong address, a message would bounce

    refuse = "postconf -e smtpd_relay_restrictions=permit_mynetworks,reject_unauth_destination"
    community.external.sh(f"{refuse}; systemctl restart postfix")  # a 4xx counts as no response
    community.configure("rosa", "public_address", EXTERNAL)
    operator.add_manual_step("relay_wrong_host", correct_address)
    operator.repair("luz")


@pytest.mark.remedy("relay_not_connected")
def test_the_vpn_of_the_only_relay_is_down(community, operator):
    community["rosa"].sh(f"systemctl stop tinc@{NET}")
    operator.repair("luz")


@pytest.mark.remedy("leaving")
def test_leaving_relay_reports_state_and_defers_mail(community):
    def is_deferred():
        return (
            smtp.rcpt("marta@luz.example", to=community["rosa"].public, machine=community.external)[0] == "4"
        )

    community.befriend("luz", "ana")
    leave(community, "rosa")
    wait_until("rosa defers mail for luz", is_deferred, SECONDS, interval=1)
    community.wait_for_status("rosa", "this server is leaving")
    command = fix_commands(community.wait_for_finding("rosa", "leaving")["remedy"])[0]
    assert "meshctl undo" in community.run("rosa", command)


@pytest.mark.remedy("friend_left")
def test_a_friend_has_left(community, operator):
    wait_until("rosa's queue is empty", lambda: not community.queue("rosa"), SECONDS, interval=1)
    community.run("rosa", f"meshctl undo && systemctl disable --now meshd@{NET}")
    operator.repair("luz")
