# SPDX-License-Identifier: GPL-3.0-or-later
"""One of luz's two relays refuses mail. Unless it is withdrawn, half her mail bounces or is delayed."""

import pytest

from tests.e2e.operator import DETECTION_SECONDS
from tests.e2e.remedies.relay_faults import edit_relay, expect_withdrawal, relay_path, wait_for_state
from tests.e2e.scenario import LUZ
from tests.support.community import RELAY, SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import RESOLVER

pytestmark = [pytest.mark.sandbox(seconds=340), pytest.mark.ordered, pytest.mark.usefixtures("fast_clock")]

REFUSE_ALL = "check_client_access static:{550 5.7.1 Go away}"


@pytest.mark.remedy("relay_withdrawn")
def test_relay_passes_probe_but_rejects_mail(community, operator):
    def send_past_rosa():
        community.wait_for_relays("luz", ["ana"], RESOLVER)
        community.mail.deliver(*[f"marta@{LUZ}"] * 6)

    edit_relay(community, f"smtpd_recipient_restrictions = {REFUSE_ALL}")
    expect_withdrawal(community, operator, "refused", "Go away", send_past_rosa)


def test_never_publishes_new_relay_that_rejects_mail(community):
    """SPEC 11.6"""
    seen = set()

    def has_failed():
        seen.update(community.published_relays("luz"))
        return relay_path(community, "rosa")["standing"] == "canaries_fail"

    edit_relay(community, f"smtpd_recipient_restrictions = {REFUSE_ALL}")
    community.run("luz", "meshctl friend deny rosa")
    community.wait_for_relays("luz", ["ana"])
    community.run("luz", "meshctl friend allow rosa")
    wait_until("the canaries through rosa have failed", has_failed, SECONDS, interval=1)
    assert seen == {"ana"}
    community["rosa"].sh(f"systemctl restart {RELAY}")
    community.wait_for_relays("luz", ["ana", "rosa"])


def test_withdraws_relay_with_stuck_queue(community):
    """SPEC 11.5: live mail gets through, but queued mail would never arrive."""

    def is_left_out():
        community["luz"].sh("meshctl check", check=False)
        return relay_path(community, "rosa")["is_left_out"]

    edit_relay(community, "smtpd_data_restrictions = check_client_access static:HOLD")
    wait_until("a queued canary does not arrive", is_left_out, 150, interval=5)
    community.wait_for_relays("luz", ["ana"])
    community["rosa"].sh(f"systemctl restart {RELAY}")
    wait_until("rosa is back", lambda: not is_left_out(), interval=5)


def test_withdraws_draining_relay(community):
    def is_draining():
        path = relay_path(community, "rosa")
        assert path["standing"] == "draining", path
        return True

    community.wait_for_relays("luz", ["ana", "rosa"])  # the previous test may have withdrawn rosa
    community.configure("rosa", "drain", "yes")
    community.wait_for_relays("luz", ["ana"])
    wait_until("luz knows that rosa is draining", is_draining)
    community.configure("rosa", "drain", None)
    community.wait_for_relays("luz", ["ana", "rosa"])


def test_a_relay_that_the_publisher_cannot_reach_is_not_in_dns(community):
    community.run("luz", "meshctl friend remove rosa")
    community.wait_for_relays("luz", ["ana"])
    community["rosa"].run(
        "nft", "add table ip shut; add chain ip shut in { type filter hook input priority 0; }"
    )
    others = "iifname wan ip saddr 203.0.113.0/24"  # looks like a ban, so `doctor` does not blame the rule
    community["rosa"].run("nft", f"add rule ip shut in {others} tcp dport 25 reject with tcp reset")
    community.run("luz", f"meshctl friend add --allow '{community.key_line('rosa')}'")
    wait_for_state(community, "rosa", "verified")  # canaries do not come from the Internet
    community["ana"].sh("meshctl check")  # replaces the earlier, successful probe of rosa
    community.wait_for_relays("luz", ["ana"])
    community.wait_until_mail_arrives("luz")
    assert not community.mail.bounces()


@pytest.mark.remedy("doctor:port25_unreachable")
def test_unreachable_relay_gets_firewall_advice(community, operator):
    def open_port_25(_):
        community["rosa"].run("nft", "delete table ip shut")

    community.wait_for_finding("rosa", "port25_unreachable", DETECTION_SECONDS)
    operator.add_manual_step("doctor:port25_unreachable", open_port_25)
    operator.repair("rosa")
