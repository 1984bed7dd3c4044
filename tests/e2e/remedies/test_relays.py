# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for relays that are missing or misconfigured. After the first test rosa is the only relay."""

import pytest

from tests.e2e.remedies.helpers import leave
from tests.support.world import EXTERNAL, NET

pytestmark = [pytest.mark.sandbox(seconds=550), pytest.mark.ordered]


@pytest.mark.remedy("no_relay_offered")
def test_no_friend_relays(community, operator):
    for name in ("ana", "rosa"):
        community.configure(name, "relay", "no")
    community["ana"].sh("systemctl stop postfix")
    community.wait_for_finding("luz", "no_relay_offered")
    # A member that only publishes needs no MTA.
    output = community["ana"].sh(
        "meshctl --json --explain check; meshctl --json --explain doctor", check=False
    )
    assert "mta_down" not in output
    operator.repair("luz")


@pytest.mark.remedy("relay_wrong_host")
def test_the_relay_has_the_public_address_of_another_mta(community, operator):
    def correct_address(finding):
        community.type(
            "rosa", finding.extract(r": (meshctl .*)").replace("ADDRESS", community["rosa"].public)
        )
        community.wait_for_relays("luz", ["rosa"])  # at the wrong address, a message would bounce

    community.configure("rosa", "public_address", EXTERNAL)
    operator.by_hand("relay_wrong_host", correct_address)
    operator.repair("luz")


@pytest.mark.remedy("relay_not_connected")
def test_the_vpn_is_down_at_all_friends(community, operator):
    for name in ("ana", "rosa"):
        community[name].sh(f"systemctl stop tinc@{NET}")
    operator.repair("luz")


@pytest.mark.remedy("friend_left")
def test_a_friend_has_left(community, operator):
    community.setup_relay("ana")
    leave(community, "rosa")
    community.type("rosa", f"meshctl undo && systemctl disable --now meshd@{NET}")
    operator.repair("luz")
