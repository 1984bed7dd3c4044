# SPDX-License-Identifier: GPL-3.0-or-later
"""One of luz's two relays turns mail away. Half of her mail would bounce or wait, so it must leave DNS."""

import pytest

from tests.e2e.remedies.relay_faults import edit_relay, expect_withdrawal, relay_path, wait_for_state
from tests.e2e.scenario import LUZ
from tests.support.community import RELAY
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK, RESOLVER

pytestmark = [pytest.mark.sandbox(seconds=560), pytest.mark.ordered]

REFUSE_THE_INTERNET = f"check_client_access cidr:{{{{{PUBLIC_NETWORK} 550 5.7.1 Go away}}}}"


@pytest.mark.remedy("relay_withdrawn", "canaries_fail_here")
def test_a_relay_refuses_all_after_the_probe(community, operator):
    def send_past_rosa():
        community.wait_for_relays("luz", ["ana"], RESOLVER)
        community.mail.deliver(*[f"marta@{LUZ}"] * 6)

    edit_relay(community, f"smtpd_recipient_restrictions = {REFUSE_THE_INTERNET}")
    expect_withdrawal(community, operator, "refused", "Go away", send_past_rosa)


@pytest.mark.remedy("port25_refuses")
def test_a_refusal_of_the_probes_is_not_blamed_on_the_router(community, operator):
    rosa = community["rosa"]

    def mend(finding):
        assert "Go away" in finding.text
        assert "port25_unreachable" not in [each["code"] for each in community.findings("rosa")]
        assert "router" not in rosa.sh("meshctl doctor", check=False)
        rosa.sh(f"systemctl restart {RELAY}")
        community.type("ana", "meshctl check")

    edit_relay(community, f"smtpd_client_restrictions = {REFUSE_THE_INTERNET}")
    community.type("ana", f"systemctl restart meshd@{NET}")  # or her last attestation lasts five minutes
    operator.by_hand("port25_refuses", mend)
    operator.repair("rosa")


def test_a_relay_that_says_it_is_draining_leaves_dns(community):
    def has_stepped_back():
        path = relay_path(community, "rosa")
        assert path.get("exclusion") == "stepped-back", path
        return True

    community.wait_for_relays("luz", ["ana", "rosa"])  # the last test may have had rosa withdrawn
    community.configure("rosa", "drain", "yes")
    community.wait_for_relays("luz", ["ana"])
    wait_until("luz knows that rosa has stepped back", has_stepped_back)
    community.configure("rosa", "drain", None)
    community.wait_for_relays("luz", ["ana", "rosa"])


def test_a_relay_that_was_never_reached_never_enters_dns(community):
    community.type("luz", "meshctl friend remove rosa")
    community.wait_for_relays("luz", ["ana"])
    community["rosa"].run(
        "nft", "add table ip shut; add chain ip shut in { type filter hook input priority 0; }"
    )
    community["rosa"].run("nft", "add rule ip shut in iifname wan tcp dport 25 reject with tcp reset")
    community.type("luz", f"meshctl friend add '{community.key_line('rosa')}'")
    assert not wait_for_state(community, "rosa", "untested")["in_dns"]
    assert wait_for_state(community, "rosa", "broken")["failure"]["outcome"] == "unreachable"
    assert wait_until("ana's name server answers", lambda: community.published_relays("luz")) == ["ana"]
    community.wait_until_mail_arrives("luz")
    assert not community.mail.bounces()


@pytest.mark.remedy("canaries_cannot_connect", "doctor:public_port_blocked")
def test_its_operator_is_sent_to_the_firewall_and_not_to_the_log(community, operator):
    def open_port_25(_):
        assert "canaries_fail_here" not in [each["code"] for each in community.findings("rosa")]
        community["rosa"].run("nft", "delete table ip shut")

    operator.by_hand("doctor:public_port_blocked", open_port_25)
    operator.repair("rosa")
