# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for what happens to a home over the years: new domains, addresses and machines."""

import pytest

from tests.e2e.scenario import EVA, LUZ
from tests.support.world import NET

pytestmark = [pytest.mark.sandbox(seconds=280), pytest.mark.ordered, pytest.mark.usefixtures("fast_clock")]


@pytest.fixture
def operator(community, operator):
    """The operator also knows how to change an address in DNS."""

    def change_address(finding):
        old, new = finding.extract(r"Replace (\S+) with (\S+) in DNS")
        for zone, records in list(community.zones.items()):
            if old in records:
                community.set_zone(zone, records.replace(old, new))

    operator.add_manual_step("public_address_changed", change_address)
    return operator


@pytest.mark.remedy("no_friends", "key_not_accepted", "relay_not_allowed", "mx_elsewhere")
def test_status_guides_from_init_to_working_mail(community, operator):
    community.join("eva", 22, "--relay no --publish no")
    community.host_domains("eva", EVA)
    community.run("eva", f"meshctl domain add {EVA}")
    operator.repair("eva")


@pytest.mark.remedy("vpn_down")
def test_the_vpn_is_down(community, operator):
    community["luz"].sh(f"systemctl stop tinc@{NET}")
    operator.repair("luz")


@pytest.mark.remedy("offline")
def test_the_internet_connection_is_down(community):
    luz = community["luz"]
    luz.sh("ip link set wan down")
    screen = community.wait_for_output("luz", "meshctl check", "offline")
    luz.sh("ip link set wan up")
    assert (
        "Problem:" not in screen
        and "your router" in screen
        and len(screen.partition("offline")[2].split()) < 60
    )
    community.wait_until_mail_arrives("luz")


@pytest.mark.remedy("public_address_changed")
def test_provider_changes_public_address(community, operator):
    community["luz"].sh("ip address del 203.0.113.21/24 dev wan; ip address add 203.0.113.31/24 dev wan")
    operator.repair("luz")


@pytest.mark.remedy("observe_mode")
def test_observe_mode_left_on(community, operator):
    community.configure("luz", "observe", "yes")
    operator.repair("luz")


@pytest.mark.remedy("identity_cloned")
def test_a_copy_of_the_server_is_running(community, operator):
    community.restore("twin", 29, community.backup("luz"))
    operator.repair("luz")


def test_the_server_is_restored_on_a_new_machine(community):
    community.replace("luz", community.backup("luz"), lambda: community.add_mailboxes("luz", LUZ))
    community["luz"].sh("meshctl check", check=False)
    community.wait_until_mail_arrives("luz")
    community.mail.deliver(f"marta@{LUZ}")
