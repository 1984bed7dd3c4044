# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies that involve other people: newcomers, friends, and the operators of secondary name servers."""

import re

import pytest

from tests.e2e.remedies.helpers import add_domain_to_mta, delete_record, dump_pool, nsd_zone, queue_at
from tests.e2e.scenario import LUZ, SHOP
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, NET, POOL, POOL_PARENT, REGISTRAR

pytestmark = [pytest.mark.sandbox(seconds=500), pytest.mark.ordered]

SECONDARY_CONF, SECONDARY_ZONE = "/etc/nsd/nsd.conf.d/pool.conf", "/var/lib/nsd/pool"


@pytest.mark.remedy("relay_mta_down")
def test_the_mta_of_a_relay_has_stopped(community, operator):
    community["rosa"].sh("systemctl stop postfix")
    operator.repair("rosa")


@pytest.mark.remedy("ns_stale")
def test_a_secondary_no_longer_transfers_the_zone(community, operator):
    """It runs on the external sender's machine, behind ana's NSD. This is reported after three minutes."""
    ana, secondary = community["ana"], community.external

    def allow_transfers(_):
        ana.sh(f"echo '\tprovide-xfr: {EXTERNAL} NOKEY' >>/etc/nsd/nsd.conf.d/meshd.conf")
        ana.sh("systemctl restart nsd")
        secondary.write(
            SECONDARY_CONF, nsd_zone(POOL, SECONDARY_ZONE, f"request-xfr: AXFR {ana.public} NOKEY")
        )
        secondary.sh("systemctl restart nsd")

    secondary.write(SECONDARY_ZONE, dump_pool(ana))
    secondary.write(SECONDARY_CONF, nsd_zone(POOL, SECONDARY_ZONE))
    secondary.sh("systemctl restart nsd")
    community.add_records(POOL_PARENT, f"{POOL}. NS mail.outside.example.")
    operator.by_hand("ns_stale", allow_transfers)
    operator.repair("luz")


@pytest.mark.remedy("pool_foreign_address")
def test_a_secondary_gives_a_foreign_address(community, operator):
    secondary, mx = community.external, community.mx("luz")
    zone = re.sub(rf"^({mx}\.\s.*\sA\s+).*", r"\g<1>203.0.113.66", dump_pool(community["ana"]), flags=re.M)
    secondary.write("/etc/nsd/forged", zone)
    secondary.write(SECONDARY_CONF, nsd_zone(POOL, "/etc/nsd/forged"))
    secondary.sh("systemctl restart nsd")
    operator.by_hand("pool_foreign_address", lambda finding: delete_record(community, finding))
    operator.repair("luz")


@pytest.mark.remedy("relay_not_accepting")
def test_the_relays_could_not_look_up_a_new_domain(community, operator):
    relays = community["ana"], community["rosa"]

    def end_outage(finding):
        for relay in relays:
            relay.sh("nft delete table ip outage")
        community.type("luz", finding.remedy.splitlines()[0])

    for relay in relays:
        relay.run(
            "nft", "add table ip outage; add chain ip outage out { type filter hook output priority 0; }"
        )
        relay.run("nft", f"add rule ip outage out ip daddr {REGISTRAR} th dport 53 reject")
    community.set_zone(SHOP, f"@ MX 10 {community.mx('luz')}.")
    add_domain_to_mta(community, SHOP)
    community.type("luz", f"meshctl claim {SHOP}")
    community.wait_for_finding("luz", "relay_not_accepting")
    operator.by_hand("relay_not_accepting", end_outage)
    operator.repair("luz")


@pytest.mark.remedy("denied_mail_on_hold")
def test_mail_is_queued_for_a_denied_member(community, operator):
    community["luz"].sh("systemctl stop postfix")
    queue_at(community, "ana")
    community.type("ana", "meshctl deny luz")
    community["luz"].sh("systemctl start postfix")
    operator.repair("ana")
    community.befriend("luz", "ana")


@pytest.mark.remedy("unknown_peer")
def test_a_newcomer_has_anas_key_line_but_not_the_reverse(community, operator):
    community.join("eva", 22, "--public-address 203.0.113.22 --relay no --publish no")
    community.type("eva", f"meshctl friend '{community.key_line('ana')}'")
    line = community.key_line("eva") + "\n"
    operator.by_hand(
        "unknown_peer", lambda finding: community["ana"].run("sh", "-c", finding.command, input=line)
    )
    operator.repair("ana")


@pytest.mark.remedy("friend_request")
def test_a_friends_friend_asks_for_friendship(community, operator):
    wait_until("eva has rosa's card", lambda: community.member("eva", "rosa")["has_card"])
    community.type("eva", "meshctl friend rosa")
    finding = community.wait_for_finding("rosa", "friend_request")
    assert community.key_line("eva").split()[2] in finding["text"]
    operator.repair("rosa")
    wait_until("eva has a session with rosa", lambda: community.member("eva", "rosa")["connected"])


@pytest.mark.remedy("no_domains", "mx_elsewhere")
def test_a_newcomer_begins_as_a_relay(community, operator):
    community.join("paz", 13, "--public-address 203.0.113.13 --relay yes --publish no")
    community.host_domains("paz", "paz.example")
    community.type("paz", "meshctl setup relay | sh")
    operator.repair("paz")


@pytest.mark.remedy("single_path_to_publishers")
def test_a_member_reaches_the_publishers_through_one_friend(community, operator):
    def befriend_the_publisher(finding):
        community.type("teo", finding.command.replace("NAME", "ana"))
        community.type("ana", "meshctl friend teo")

    community.join("teo", 14, "--public-address 203.0.113.14 --relay yes --publish no")
    community.setup_relay("teo")
    community.befriend("teo", "rosa")
    wait_until("ana has teo's card", lambda: community.member("ana", "teo")["has_card"])
    operator.by_hand("single_path_to_publishers", befriend_the_publisher)
    operator.repair("teo")


@pytest.mark.remedy("friend_address_changed")
def test_a_friend_has_a_new_vpn_address(community, operator):
    teo, address = community["teo"], "10.66.0.44"
    teo.sh(f"cd /etc/tinc/{NET}; sed -i 's/{teo.vpn}/{address}/' tinc-up hosts/teo")
    community.configure("teo", "vpn_address", address)
    teo.sh(f"systemctl restart tinc@{NET} meshd@{NET}")
    operator.repair("rosa")
    assert address in community["rosa"].read(f"/etc/meshd/{NET}/friends")


@pytest.mark.remedy("mx_old_server")
def test_the_server_was_stolen(community, operator):
    """luz starts again with a new key, as the README says. ana has denied the old one, rosa not yet."""
    members = community.members
    community.join("new", 32, "--relay no --publish no --name luz")
    members["thief"], members["luz"] = members["luz"], members.pop("new")
    community.add_mailboxes("luz", LUZ)
    community.type("ana", "meshctl deny luz")
    community.befriend("luz", "ana")
    community.type("luz", f"meshctl claim {LUZ}; meshctl setup home | sh")
    community["thief"].sh("systemctl stop postfix")
    operator.repair("luz")
