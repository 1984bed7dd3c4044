# SPDX-License-Identifier: GPL-3.0-or-later
"""luz runs a relay in front of her mail server, so it also carries her inbound mail (SPEC 8.2)."""

import pytest

from tests.e2e.remedies.helpers import send_through
from tests.e2e.scenario import LUZ
from tests.support import smtp
from tests.support.community import INGRESS, RELAY, RELAY_LOG, SECONDS
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import NET

pytestmark = [pytest.mark.sandbox(seconds=90), pytest.mark.ordered]

MARTA = f"marta@{LUZ}"


def wait_for_route(community, state):
    def has_state():
        routes = community.query("luz", "route list")
        return [(route["domain"], route["member"]["name"], route["state"]) for route in routes] == [
            (LUZ, "luz", state)
        ]

    wait_until(f"luz's local route is {state}", has_state, SECONDS, interval=1)


def wait_for_delivery(community, count):
    def is_delivered():
        messages = community.query("luz", f"trace {MARTA}")["messages"]
        return sum((each["state"], each["relay"]) == ("delivered", "luz") for each in messages) == count

    wait_until("luz's local relay delivers the message", is_delivered, SECONDS, interval=1)


def test_local_domain_uses_local_route(community):
    community.setup_relay("luz")
    wait_for_route(community, "active")
    send_through(community, "luz")
    wait_for_delivery(community, 1)
    assert "On this relay: mail is accepted" in community.run("luz", f"meshctl why {LUZ}")


@pytest.mark.remedy("own_relay_stuck")
def test_firewall_blocks_relay_from_local_ingress(community):
    luz = community["luz"]
    chain = "type filter hook input priority 0; ip daddr 127.0.0.1 tcp dport 2525 reject with tcp reset;"
    luz.run("nft", f"table inet local {{ chain in {{ {chain} }}; }}")
    luz.sh(f"systemctl restart {RELAY}")  # it would reuse its open connection
    send_through(community, "luz")
    luz.sh("meshctl check", check=False)
    finding = community.wait_for_finding("luz", "own_relay_stuck")
    assert community.status("luz")["state"] == "failing"
    listing = community.run("luz", "meshctl queue")
    assert f"Queued here for {LUZ}: {1 + listing.count('mesh-canary')} message" in listing
    assert "service log relay" in finding["remedy"] and "Connection refused" in luz.read(RELAY_LOG)
    luz.sh("nft delete table inet local")
    wait_for_delivery(community, 2)


@pytest.mark.remedy("queue_listing_failed")
def test_no_mail_is_queued_while_the_queue_cannot_be_listed(community):
    """SPEC 8.12."""
    luz = community["luz"]

    def is_deferred():
        return smtp.rcpt(MARTA, to=luz.public, machine=community.external).startswith("452")

    luz.sh(f"rm /var/spool/meshd-relay/{NET}/public/showq; meshctl check", check=False)
    finding = community.wait_for_finding("luz", "queue_listing_failed")
    wait_for_route(community, "paused")
    luz.sh(f"systemctl stop {INGRESS}")
    wait_until("the relay defers mail instead of queuing it", is_deferred, SECONDS, interval=1)
    luz.sh(f"systemctl start {INGRESS}")
    assert smtp.rcpt(MARTA, to=luz.public, machine=community.external).startswith("250")
    community.run("luz", fix_commands(finding["remedy"])[0])
    wait_for_route(community, "active")
    send_through(community, "luz")
