# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for DNS mistakes in a member's domain."""

import re

import pytest

from tests.e2e.remedies.helpers import CRITICAL, OK, WARNING, add_domain_to_mta, check, nsd_zone
from tests.e2e.scenario import LUZ, SHOP
from tests.support import dns_table
from tests.support.community import SECONDS
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import NET, POOL_PARENT, REGISTRAR, RESOLVER

pytestmark = [pytest.mark.sandbox(seconds=210), pytest.mark.usefixtures("fast_clock")]

OUTSIDE = "mail.outside.example"  # the external sender's machine


@pytest.mark.remedy("mx_wrong_name/alias")
def test_mx_points_to_cname(community, operator):
    others = re.sub(r"(?m)^@ MX .*\n", "", community.zones[LUZ])
    community.set_zone(LUZ, f"@ MX 10 alias\nalias CNAME {community.mx('luz')}.\n{others}")
    operator.repair("luz")


@pytest.mark.remedy("mx_absent")
def test_the_mx_is_missing(community, operator):
    community.set_mx(LUZ)
    operator.repair("luz")


@pytest.mark.remedy("mx_wrong_name/other_member")
def test_mx_points_to_another_member(community, operator):
    community.set_mx(LUZ, f"10 {community.mx('ana')}.")
    operator.repair("luz")


@pytest.mark.remedy("resolver_down")
def test_the_resolver_does_not_answer(community, operator):
    """meshd is restarted so that it has no cached answers."""
    luz = community["luz"]
    luz.sh(f"echo nameserver 203.0.113.99 >/etc/resolv.conf; systemctl restart meshd@{NET}")
    operator.add_manual_step(
        "resolver_down", lambda _: luz.sh(f"echo nameserver {RESOLVER} >/etc/resolv.conf")
    )
    operator.repair("luz")


@pytest.mark.remedy("domain_ns_faulty")
def test_the_name_servers_are_down(community, operator):
    restore = community.break_delegation(LUZ)
    operator.add_manual_step("domain_ns_faulty", lambda _: restore())
    operator.repair("luz")


@pytest.mark.remedy("domain_unregistered", "domain_unregistered/pool")
def test_the_domain_or_the_parent_of_the_pool_expires(community):
    for name, code in (LUZ, "domain_unregistered"), (POOL_PARENT, "domain_unregistered/pool"):
        records = community.zones.pop(name)
        community.set_zone("example", community.zones["example"])
        community.registrar.sh("systemctl restart nsd")
        assert check(community, "luz", CRITICAL, code)["host"] == name
        community.set_zone(name, records)
        community.check("luz")
        community.wait_until_mail_arrives("luz")


@pytest.fixture
def zone(community):
    """The correct records for luz.example. Restores the zone and its parent after the test."""
    records = f"@ MX 10 {community.mx('luz')}.\nmail A {community['luz'].public}\n"
    parent = community.zones["example"]
    community.set_zone(LUZ, records)
    yield records
    community.set_zone("example", parent)
    community.set_zone(LUZ, records)


def serve_copy(community, machine):
    """Starts another name server with a snapshot of the luz.example zone."""
    machine.write("/etc/nsd/nsd.conf.d/luz.conf", nsd_zone(LUZ, "/etc/nsd/luz"))
    machine.write("/etc/nsd/luz", community.registrar.read(f"/etc/nsd/{LUZ}.zone"))
    machine.sh("systemctl restart nsd")


def delete_mx(community, finding):
    assert fix_commands(finding["remedy"]) == ["meshctl dns"]
    dns_table.follow(community, community["luz"])
    assert finding["host"] not in community.zones[LUZ]


@pytest.mark.remedy("domain_ns_faulty/disagree", "domain_ns_faulty/one_down")
def test_second_name_server_stale_then_down(community, zone):
    """The second server runs on the external sender's machine. Relays keep using the correct MX."""
    secondary, ns = community.external, f"@ NS {OUTSIDE}.\n"
    community.set_zone(LUZ, f"@ MX 10 {OUTSIDE}.\n{ns}")
    serve_copy(community, secondary)
    community.set_zone(LUZ, zone + ns)
    finding = check(community, "luz", CRITICAL, "domain_ns_faulty/disagree")
    assert (finding["host"], finding["reason"]) == (OUTSIDE, f"MX 10 {OUTSIDE}")
    secondary.sh("systemctl stop nsd")
    assert check(community, "luz", WARNING, "domain_ns_faulty/one_down")["host"] == OUTSIDE
    serve_copy(community, secondary)
    check(community, "luz", OK)


@pytest.mark.remedy("mx_host_harmful")
def test_extra_mx_rejects_mail(community, zone):
    community.external.sh("postconf -e smtpd_relay_restrictions=reject_unauth_destination")
    community.external.sh("systemctl restart postfix")
    community.set_zone(LUZ, f"{zone}@ MX 10 {OUTSIDE}.\n")
    finding = check(community, "luz", CRITICAL, "mx_host_harmful")
    assert finding["reason"].startswith("554 5.7.1")
    delete_mx(community, finding)
    check(community, "luz", OK)


@pytest.mark.remedy("mx_host_untested/unknown")
def test_mistyped_mx_alongside_correct_mx(community, zone):
    """The mistyped key sorts first, so it would win the tie (SPEC 8.3)."""
    pool = community.mx("luz").partition(".")[2]
    community.set_zone(LUZ, f"{zone}@ MX 10 {'a' * 16}.{pool}.\n")
    delete_mx(community, check(community, "luz", WARNING, "mx_host_untested/unknown"))
    check(community, "luz", OK)


@pytest.mark.remedy("mx_host_untested/other_server", "mx_host_untested")
def test_unverifiable_third_party_mx_hosts(community, zone):
    """One host accepts mail and later blocklists luz. The other refuses connections."""
    community.external.sh(f"postconf -e relay_domains={LUZ}; systemctl restart postfix")
    community.set_zone(LUZ, f"{zone}@ MX 10 {OUTSIDE}.\n@ MX 20 ns.example.\n")
    assert "delete" not in check(community, "luz", WARNING, "mx_host_untested/other_server")["remedy"]
    community.external.sh("postconf -e smtpd_client_restrictions=reject; systemctl restart postfix")
    assert check(community, "luz", WARNING, "mx_host_untested")["reason"].startswith("554 5.7.1")
    community.external.sh("postconf -X smtpd_client_restrictions")
    community.set_zone(LUZ, f"{zone}@ MX 10 ns.example.\n")
    community.external.sh("postconf -X relay_domains; systemctl restart postfix")
    finding = check(community, "luz", WARNING, "mx_host_untested")
    assert finding["failure"] == "connection-refused" and "public_address" not in finding["remedy"]

    # The router of a home behind NAT looks the same.
    address = community["luz"].sh("meshctl config get public_address 2>/dev/null").strip()
    community.configure("luz", "public_address", None)
    wait_until("meshd knows no address", lambda: "public_address" not in community.status("luz"))
    finding = check(community, "luz", WARNING, "mx_host_untested")
    community.run("luz", re.search(r"run:\n  (.*)", finding["remedy"])[1])
    community["luz"].sh("meshctl check", check=False)
    codes = [each["code"] for each in community.findings("luz")]
    community.configure("luz", "public_address", address or None)
    assert "mx_host_untested" not in codes


@pytest.mark.remedy("domain_bogus/expired", "domain_bogus")
def test_domain_signatures_expired(community, zone):
    registrar = community.registrar
    key = registrar.sh(f"cd /tmp && ldns-keygen -k -a ECDSAP256SHA256 {LUZ}").strip()

    def sign(options=""):
        signed = registrar.sh(f"ldns-signzone {options} -f - /etc/nsd/{LUZ}.zone /tmp/{key}")
        added = re.findall(r"^.*\sIN\s(?:DNSKEY|RRSIG\s(?:DNSKEY|MX))\s.*\n", signed, re.M)
        community.set_zone(LUZ, zone + "".join(added))

    community.add_records("example", registrar.read(f"/tmp/{key}.ds"))
    check(community, "luz", CRITICAL, "domain_bogus")
    sign("-i 20200101000000 -e 20200201000000")
    assert check(community, "luz", CRITICAL, "domain_bogus/expired")["expired"] == 1580515200
    community.set_zone(LUZ, zone)
    sign()
    check(community, "luz", OK)


@pytest.mark.remedy("dns_only_by_resolver")
def test_split_horizon_dns_is_not_an_outage(community, zone):
    """luz's LAN resolver serves an internal view of the domain. Later, direct DNS queries are blocked."""
    luz = community["luz"]
    records = ("NS dns.lan.", "MX 10 mail.lan.", "A 192.168.1.2")
    luz.write(
        "/etc/unbound/unbound.conf",
        'server:\ninterface: 127.0.0.1\nchroot: ""\nuse-syslog: no\nmodule-config: iterator\n'
        + "".join(f'local-data: "{LUZ}. {record}"\n' for record in records)
        + f"forward-zone:\nname: .\nforward-addr: {RESOLVER}\n",
    )
    luz.sh("systemctl start unbound; echo nameserver 127.0.0.1 >/etc/resolv.conf")
    assert "mail.lan" in luz.sh(f"dig {LUZ} MX")
    check(community, "luz", OK)
    luz.run("nft", "add table ip lan; add chain ip lan out { type filter hook output priority 0; }")
    luz.run("nft", f"add rule ip lan out ip daddr {REGISTRAR} th dport 53 reject")
    check(community, "luz", WARNING, "dns_only_by_resolver")
    luz.sh(f"nft delete table ip lan; systemctl stop unbound; echo nameserver {RESOLVER} >/etc/resolv.conf")


@pytest.mark.remedy("relay_not_accepting")
def test_relays_fail_to_resolve_new_domain(community, operator):
    relays = community["ana"], community["rosa"]

    def end_outage(finding):
        for relay in relays:
            relay.sh("nft delete table ip outage")
        community.run("luz", fix_commands(finding.remedy)[0])

    for relay in relays:
        relay.run(
            "nft", "add table ip outage; add chain ip outage out { type filter hook output priority 0; }"
        )
        relay.run("nft", f"add rule ip outage out ip daddr {REGISTRAR} th dport 53 reject")
    community.set_zone(SHOP, f"@ MX 10 {community.mx('luz')}.")
    add_domain_to_mta(community, SHOP)
    community.run("luz", f"meshctl domain add {SHOP}")
    community.wait_for_finding("luz", "relay_not_accepting")
    operator.add_manual_step("relay_not_accepting", end_outage)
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
    operator.add_manual_step("dns_self_hosted_only", add_secondary)
    operator.repair("luz")
