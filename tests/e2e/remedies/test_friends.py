# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies that involve other people: newcomers, friends' friends and thieves."""

import re

import pytest

from tests.e2e.scenario import LUZ
from tests.support import dns_table
from tests.support.community import SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import NET

pytestmark = [pytest.mark.sandbox(seconds=130), pytest.mark.ordered]


def codes_at(community, name):
    return [each["code"] for each in community.findings(name)]


def test_one_sided_key_exchange_is_logged(community):
    eva = community.join("eva", 22, "--public-address 203.0.113.22 --relay no --publish no")
    community.run("eva", f"meshctl friend add --allow '{community.key_line('ana')}'")
    community.wait_for_output("ana", "meshctl log", f"address={eva.vpn} cause=not-a-friend")
    community.run("ana", f"meshctl friend add '{community.key_line('eva')}'")


@pytest.mark.remedy("friend_request")
def test_friend_request_from_friend_of_friend(community, operator):
    wait_until("eva has rosa's card", lambda: community.member("eva", "rosa")["has_card"])
    community.run("eva", "meshctl friend add --allow rosa")
    finding = community.wait_for_finding("rosa", "friend_request")
    assert community.key_line("eva").split()[2] in finding["text"]
    operator.repair("rosa")
    wait_until("eva has a session with rosa", lambda: community.member("eva", "rosa")["connected"])


@pytest.mark.remedy("no_friends", "mx_elsewhere")
def test_relay_only_member_adds_first_domain(community, operator):
    """Her Postfix has no external port yet. `domain add` explains how to add one."""

    def add_domain(_):
        add = "meshctl domain add paz.example"
        refusal = " ".join(paz.sh(f"! {add}").split())
        port, command = re.search(r"such as (\d+), then run: (.*?) usage:", refusal).groups()
        paz.sh(f"postconf -F smtp/inet/service={port}; postconf -e inet_interfaces=all")
        community.run("paz", f"systemctl restart postfix; {command} && {add}")

    paz = community.join("paz", 13, "--public-address 203.0.113.13")
    community.setup_relay("paz")
    community.host_domains("paz", "paz.example")
    operator.add_manual_step("no_friends", add_domain)
    operator.repair("paz")


@pytest.mark.remedy("no_path_to_publishers")
def test_the_publisher_removes_a_members_only_link(community):
    community.join("lia", 15, "--relay no --publish no")
    community.join("teo", 14, "--public-address 203.0.113.14 --relay no --publish no")
    community.host_domains("teo", "teo.example")
    community.run("teo", "meshctl domain add teo.example")
    community.befriend("lia", "teo", "ana")
    community.wait_for_finding("teo", "single_path_to_publishers")
    community.run("ana", "meshctl friend remove lia")
    assert "meshctl friend add" in community.wait_for_finding("teo", "no_path_to_publishers")["remedy"]
    assert community.status("teo")["state"] == "failing"
    community.befriend("teo", "rosa")
    community.wait_for_finding("teo", "single_path_to_publishers")
    assert "no_path_to_publishers" not in codes_at(community, "teo")
    community.run("lia", "meshctl friend remove ana; meshctl friend remove teo")
    community.run("teo", "meshctl friend remove lia")


@pytest.mark.remedy("single_path_to_publishers")
def test_a_member_reaches_the_publishers_through_one_friend(community, operator):
    def befriend_the_publisher(finding):
        community.run("teo", finding.command.replace("NAME", "ana"))
        community.run("ana", "meshctl friend add teo")

    wait_until("ana has teo's card", lambda: community.member("ana", "teo")["has_card"])
    operator.add_manual_step("single_path_to_publishers", befriend_the_publisher)
    operator.repair("teo")


@pytest.mark.remedy("friend_address_changed")
def test_a_friend_has_a_new_vpn_address(community, operator):
    teo, address = community["teo"], "10.66.0.44"
    teo.sh(f"cd /etc/tinc/{NET}; sed -i 's/{teo.vpn}/{address}/' tinc-up hosts/teo")
    community.configure("teo", "vpn_address", address)
    teo.sh(f"systemctl restart tinc@{NET} meshd@{NET}")
    assert "run this on rosa" in community.wait_for_finding("teo", "home_unreachable")["remedy"]
    operator.repair("rosa")
    wait_until("rosa delivers to teo", lambda: "home_unreachable" not in codes_at(community, "teo"), SECONDS)
    assert address in community["rosa"].read(f"/etc/meshd/{NET}/friends")


@pytest.mark.remedy("mx_wrong_name")
def test_the_server_was_stolen(community, operator):
    """luz starts again with a new key, as documented. ana has blocked the old one, rosa not yet."""

    def wait_for_old_mx_to_expire(finding):
        """Senders keep using the old server's relays until the TTL expires."""
        assert "your old server" in finding.text
        dns_table.follow(community, community["luz"])
        record = f"5 {community.mx('luz')}."
        wait_until("senders see the new MX", lambda: community.dig(LUZ, "MX") == [record], interval=1)

    members = community.members
    community.join("new", 32, "--relay no --publish no --name luz")
    members["thief"], members["luz"] = members["luz"], members.pop("new")
    community.add_mailboxes("luz", LUZ)
    community.run("ana", "meshctl block luz")
    community.befriend("luz", "ana")
    community.run("luz", f"meshctl domain add {LUZ}; meshctl setup home --yes")
    community["thief"].sh("systemctl stop postfix")
    operator.add_manual_step("mx_wrong_name", wait_for_old_mx_to_expire)
    operator.repair("luz")
