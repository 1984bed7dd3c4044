# SPDX-License-Identifier: GPL-3.0-or-later
"""One of luz's two relays accepts mail and loses it, which canaries do not always detect."""

import pytest

from tests.e2e.remedies.relay_faults import edit_relay, expect_withdrawal, relay_path, wait_for_state
from tests.support.community import RELAY
from tests.support.world import RESOLVER

pytestmark = [pytest.mark.sandbox(seconds=170), pytest.mark.ordered, pytest.mark.usefixtures("fast_clock")]


@pytest.mark.remedy("relay_withdrawn")
def test_relay_passes_probe_but_discards_mail(community, operator):
    edit_relay(community, "smtpd_data_restrictions = check_client_access static:DISCARD")
    expect_withdrawal(community, operator, "accepted", "250")


def end_friendship(community, command):
    """Runs `command` on luz. rosa then removes luz, as the output instructs."""
    community.run("luz", command)
    community.wait_for_relays("luz", ["ana"])
    community.run("rosa", "meshctl friend remove luz")


def block_outbound_port_25(machine):
    machine.run("nft", "add table ip shut; add chain ip shut out { type filter hook output priority 0; }")
    machine.run("nft", "add rule ip shut out oifname wan tcp dport 25 reject with tcp reset")


def test_tests_relays_over_vpn_when_port_25_is_blocked(community):
    end_friendship(community, "meshctl friend remove rosa")
    block_outbound_port_25(community["luz"])
    community.run("luz", "meshctl check")
    community.befriend("luz", "rosa")
    wait_for_state(community, "rosa", "verified")
    community.wait_for_relays("luz", ["ana", "rosa"])


@pytest.mark.remedy("relay_fails")
def test_keeps_relays_in_dns_when_all_reject(community, operator):
    def remove_rosa(finding):
        assert "550 5.7.1" in finding.text
        assert not any(relay_path(community, relay)["is_left_out"] for relay in ("ana", "rosa"))
        community["ana"].sh(f"systemctl restart {RELAY}")
        end_friendship(community, "meshctl friend remove rosa")
        community["luz"].run("nft", "delete table ip shut")
        community.wait_for_relays("luz", ["ana"], RESOLVER)

    for relay in ("ana", "rosa"):
        edit_relay(community, "smtpd_sender_restrictions = check_client_access static:{550 5.7.1 No}", relay)
    community["luz"].sh("meshctl check", check=False)
    for relay in ("ana", "rosa"):
        wait_for_state(community, relay, "broken")
    community["ana"].sh("meshctl check", check=False)  # her probe of rosa can come at any time
    community.wait_for_finding("ana", "publisher_reaches_nobody")
    operator.add_manual_step("relay_fails", remove_rosa)
    operator.repair("luz")
