# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for relays that are missing or misconfigured. After the first test rosa is the only relay."""

import pytest

from tests.e2e.remedies.helpers import leave
from tests.e2e.scenario import LUZ
from tests.support.world import EXTERNAL, NET, PUBLIC_NETWORK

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


@pytest.mark.remedy("mx_key_not_shown")
def test_the_relay_offers_no_starttls(community, operator):
    community["rosa"].sh("postconf -e smtpd_tls_security_level=none; systemctl reload postfix")
    community["rosa"].sh("meshctl check", check=False)
    community.wait_for_finding("rosa", "mx_key_not_shown")
    operator.repair("rosa")


@pytest.mark.remedy("domain_local_at_relay")
def test_the_relay_has_an_old_alias_domain(community, operator):
    rosa = community["rosa"]

    def remove_alias(finding):
        assert "main.cf" in rosa.sh(finding.command, check=False)
        rosa.sh("postconf -X virtual_alias_domains; systemctl reload postfix")

    rosa.sh(f"postconf -e 'virtual_alias_domains = {LUZ}'; systemctl reload postfix")
    operator.by_hand("why", remove_alias)
    operator.repair("luz")


@pytest.mark.remedy("relay_not_connected")
def test_the_vpn_is_down_at_all_friends(community, operator):
    for name in ("ana", "rosa"):
        community[name].sh(f"systemctl stop tinc@{NET}")
    operator.repair("luz")


@pytest.mark.remedy("open_relay_reported")
def test_the_mta_is_an_open_relay(community, operator):
    luz = community["luz"]

    def trust(networks):
        luz.sh(f"postconf -e 'mynetworks = {networks}'; systemctl reload postfix")

    original = luz.sh("postconf -h mynetworks").strip()
    trust(f"{original}, {PUBLIC_NETWORK}")
    community.type("luz", "meshctl setup relay --yes")
    operator.by_hand("open_relay_reported", lambda _: trust(original))
    operator.repair("luz")


@pytest.mark.remedy("friend_left")
def test_a_friend_has_left(community, operator):
    community.setup_relay("ana")
    leave(community, "rosa")
    community.type("rosa", f"meshctl undo && systemctl disable --now meshd@{NET}")
    operator.repair("luz")
