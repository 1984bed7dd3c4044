# SPDX-License-Identifier: GPL-3.0-or-later
"""One of luz's two relays accepts mail that never arrives; and canaries cannot be sent, or do not tell."""

import pytest

from tests.e2e.remedies.helpers import send_through
from tests.e2e.remedies.relay_faults import edit_relay, expect_withdrawal, relay_path, wait_for_state
from tests.support.world import RESOLVER

pytestmark = [pytest.mark.sandbox(seconds=320), pytest.mark.ordered]


@pytest.mark.remedy("relay_withdrawn", "canaries_fail_here")
def test_a_relay_discards_all_after_the_probe(community, operator):
    edit_relay(community, "smtpd_data_restrictions = check_client_access static:DISCARD")
    expect_withdrawal(community, operator, "accepted", "250")


def part(community, command):
    """Has luz type `command`. rosa removes her too, as its output asks."""
    community.type("luz", command)
    community.wait_for_relays("luz", ["ana"])
    community.type("rosa", "meshctl friend remove luz")


@pytest.mark.remedy("relay_brings_no_mail")
def test_a_relay_passes_canaries_but_brings_no_mail(community, operator):
    def remove_rosa(finding):
        assert "brings no mail" in community["luz"].sh("meshctl members")
        part(community, finding.command)
        community.wait_for_relays("luz", ["ana"], RESOLVER)  # luz no longer takes what rosa accepts

    # luz reads her counters every 20 s. An earlier message by rosa would void those that are read with it.
    community.type("luz", "meshctl check")
    for _ in range(31):
        send_through(community, "ana")
    operator.by_hand("relay_brings_no_mail", remove_rosa)
    operator.repair("luz")
    community.wait_for_relays("luz", ["ana"])


def shut_port_25(machine):
    machine.run("nft", "add table ip shut; add chain ip shut out { type filter hook output priority 0; }")
    machine.run("nft", "add rule ip shut out oifname wan tcp dport 25 reject with tcp reset")


def test_friends_send_the_canaries_of_a_member_whose_port_25_is_shut(community):
    shut_port_25(community["luz"])
    community.type("luz", "meshctl check")
    community.befriend("luz", "rosa")
    wait_for_state(community, "rosa", "proven")
    community.wait_for_relays("luz", ["ana", "rosa"])


@pytest.mark.remedy("relay_fails")
def test_a_relay_says_550_and_one_witness_is_too_few_to_withdraw_it(community, operator):
    def remove_rosa(finding):
        assert "550 5.7.1" in finding.text and "ana sent to rosa" in finding.text
        assert community.status("luz")["state"] == "failing" and relay_path(community, "rosa")["in_dns"]
        part(community, finding.extract(r"^If .* type: (.*)"))
        community["luz"].run("nft", "delete table ip shut")
        community.wait_for_relays("luz", ["ana"], RESOLVER)

    edit_relay(community, "smtpd_sender_restrictions = check_client_access static:{550 5.7.1 No}")
    operator.by_hand("relay_fails", remove_rosa)
    operator.repair("luz")


@pytest.mark.remedy("canary_unsent")
def test_nobody_can_send_a_canary(community, operator):
    def open_port_25(_):
        path = relay_path(community, "ana")
        assert (path["in_dns"], path["state"]) == (True, "untested"), path
        community["luz"].run("nft", "delete table ip shut")

    shut_port_25(community["luz"])
    operator.by_hand("canary_unsent", open_port_25)
    operator.repair("luz")
