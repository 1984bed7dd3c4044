# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for mistakes in the DNS of a member's own domain."""

import pytest

from tests.e2e.remedies.helpers import add_domain_to_mta, nsd_zone
from tests.e2e.scenario import LUZ, SHOP
from tests.support.community import SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import NET, REGISTRAR, RESOLVER

pytestmark = pytest.mark.sandbox(seconds=200)


@pytest.mark.remedy("mx_missing_dot")
def test_the_mx_lacks_its_final_dot(community, operator):
    community.set_mx(LUZ, f"10 {community.mx('luz')}")
    operator.repair("luz")


@pytest.mark.remedy("mx_backup_missing_dot")
def test_the_backup_mx_lacks_its_final_dot(community, operator):
    community.set_mx(LUZ, "10 mail", f"50 {community.mx('luz')}")
    operator.repair("luz")


@pytest.mark.remedy("mx_absent")
def test_the_mx_is_missing(community, operator):
    community.set_mx(LUZ)
    operator.repair("luz")


@pytest.mark.remedy("mx_other_member")
def test_the_mx_names_another_member(community, operator):
    community.set_mx(LUZ, f"10 {community.mx('ana')}.")
    operator.repair("luz")


@pytest.mark.remedy("mx_unknown_member")
def test_the_mx_names_nobody(community, operator):
    community.set_mx(LUZ, f"10 {community.mx('luz')[1:]}.")
    operator.repair("luz")


@pytest.mark.remedy("resolver_down", "doctor:resolver_down")
def test_the_resolver_does_not_answer(community, operator):
    """meshd restarts, so it has never had an answer."""
    luz = community["luz"]
    luz.sh(f"echo nameserver 203.0.113.99 >/etc/resolv.conf; systemctl restart meshd@{NET}")
    operator.by_hand(
        "doctor:resolver_down", lambda _: luz.sh(f"echo nameserver {RESOLVER} >/etc/resolv.conf")
    )
    operator.repair("luz")


@pytest.mark.remedy("dns_no_answer")
def test_the_name_servers_are_down(community, operator):
    restore = community.break_delegation(LUZ)
    operator.by_hand("dns_no_answer", lambda _: restore())
    operator.repair("luz")


@pytest.mark.remedy("dns_no_quorum")
def test_one_of_two_name_servers_has_the_old_mx(community, operator):
    """The second one runs on the external sender's machine."""
    secondary = community.external

    def transfer_zone(_=None):
        secondary.write("/etc/nsd/luz", community.registrar.read(f"/etc/nsd/{LUZ}.zone"))
        secondary.sh("systemctl restart nsd")

    original = community.zones[LUZ]
    others = f"mail A {community['luz'].public}\n@ NS mail.outside.example."
    secondary.write("/etc/nsd/nsd.conf.d/luz.conf", nsd_zone(LUZ, "/etc/nsd/luz"))
    community.set_zone(LUZ, f"@ MX 10 mail\n{others}")
    transfer_zone()
    community.registrar.sh("systemctl restart unbound")
    community.type("luz", "meshctl check")
    community.set_zone(LUZ, f"@ MX 10 {community.mx('luz')}.\n{others}")
    operator.by_hand("dns_no_quorum", transfer_zone)
    operator.repair("luz")
    community.set_zone(LUZ, original)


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
    community.type("luz", f"meshctl domain add {SHOP}")
    community.wait_for_finding("luz", "relay_not_accepting")
    operator.by_hand("relay_not_accepting", end_outage)
    operator.repair("luz")


@pytest.mark.remedy("dns_self_hosted_only")
def test_the_home_is_the_only_name_server(community, operator):
    ana, luz = community["ana"], community["luz"]
    conf = "/etc/nsd/nsd.conf.d/luz.conf"

    def add_secondary(_):
        ana.write(conf, nsd_zone(LUZ, "/var/lib/nsd/luz", f"request-xfr: AXFR {luz.public} NOKEY"))
        luz.sh(f"sed -i 's/ b 1 / b 2 /; $ a@ NS ns2\\nns2 A {ana.public}' /etc/nsd/luz")
        luz.sh("systemctl restart nsd")
        ana.sh("systemctl restart nsd")
        community.add_records("example", f"{LUZ}. NS ns2.{LUZ}.", f"ns2.{LUZ}. A {ana.public}")
        wait_until("the resolver knows both", lambda: f"ns2.{LUZ}." in community.dig(LUZ, "NS"), SECONDS)

    head = f"$ORIGIN {LUZ}.\n$TTL 20\n@ SOA a b 1 60 30 2419200 5\n@ NS ns\nns A {luz.public}\n"
    luz.write("/etc/nsd/luz", head + community.zones.pop(LUZ))
    luz.write(conf, nsd_zone(LUZ, "/etc/nsd/luz", f"provide-xfr: {ana.public} NOKEY"))
    luz.sh("systemctl start nsd")
    community.add_records("example", f"{LUZ}. NS ns.{LUZ}.", f"ns.{LUZ}. A {luz.public}")
    community.registrar.sh("systemctl restart nsd")
    operator.by_hand("dns_self_hosted_only", add_secondary)
    operator.repair("luz")
