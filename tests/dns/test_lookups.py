# SPDX-License-Identifier: GPL-3.0-or-later
"""The MX lookup (SPEC 8.4) against real name servers and a caching resolver, some of them an attacker's."""

import json
import re

import pytest

from tests.support.community import Community
from tests.support.jobs import run_job
from tests.support.sandbox import wait_until
from tests.support.world import NET, POOL, REGISTRAR

pytestmark = pytest.mark.sandbox(seconds=30)

DAY = 86400
TRUE_MX, FORGED_MX = "mail.true.example", "mail.thief.example"

# Reports a deferred domain the same way as the milter.
REPORT_DEFERRED = f"""
import socket, sys
milter = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
milter.sendto(sys.argv[1].encode(), "/var/lib/meshd/{NET}/tables/milter/deferred.sock")
"""


@pytest.fixture(scope="module")
def world(build):
    """ana performs the lookups. The machines `provider` and `thief` can each run NSD."""
    community = Community(build, "bridge")
    community.join("ana", 11)
    community.add_machine("provider", 20, "bridge")
    community.add_machine("thief", 66, "bridge")
    return community


def serve(machine, zone, records):
    """Makes the machine authoritative for this one zone, at all its addresses. The TTL is a day."""
    machine.write("/etc/nsd/zone", f"$ORIGIN {zone}.\n$TTL {DAY}\n@ SOA ns hostmaster 1 1 1 1 5\n{records}\n")
    machine.write("/etc/nsd/nsd.conf", f"zone:\n    name: {zone}\n    zonefile: /etc/nsd/zone\n")
    machine.sh("systemctl restart nsd")


def delegate(world, zone, **servers):
    """Delegates a zone under .example to NAME.ZONE for each NAME=ADDRESS, replacing all other delegations."""
    records = [f"ns.example. A {REGISTRAR}"]
    for name, address in servers.items():
        records += [f"{zone}. {DAY} NS {name}.{zone}.", f"{name}.{zone}. {DAY} A {address}"]
    world.set_zone("example", "\n".join(records))


def look_up(world, domain):
    """Returns a line for each record that ana's lookup finds, or one that says why it has failed."""
    [answer] = run_job(world["ana"], "mx-lookup", domains=[domain])["answers"]
    if answer["status"] != "ok":
        return [" ".join([answer["status"], *answer["reason"].values()]).strip()]
    return [f"mx {record['preference']} {record['host']}" for record in answer["records"]]


def test_hijacked_delegation_ends_when_the_parent_is_restored(world):
    provider, thief, domain = world["provider"], world["thief"], "hijacked.example"
    serve(provider, domain, f"@ NS ns\nns A {provider.public}\n@ MX 10 {TRUE_MX}.")
    serve(thief, domain, f"@ NS evil\nevil A {thief.public}\n@ MX 10 {FORGED_MX}.")
    delegate(world, domain, evil=thief.public)
    assert world.dig(domain, "NS") == [f"evil.{domain}."]
    assert look_up(world, domain) == [f"mx 10 {FORGED_MX}"]

    delegate(world, domain, ns=provider.public)
    assert world.dig(domain, "NS") == [f"evil.{domain}."], "the resolver should still be poisoned"
    assert look_up(world, domain) == [f"mx 10 {TRUE_MX}"]


def test_recovers_from_hijacked_name_server_address(world):
    """The name server is in a provider's zone, so the referral has no glue."""
    provider, thief, domain = world["provider"], world["thief"], "customer.example"
    serve(provider, domain, f"@ NS ns.provider.net.\n@ MX 10 {TRUE_MX}.")
    serve(thief, domain, f"@ NS ns.provider.net.\n@ MX 10 {FORGED_MX}.")
    world.set_zone("example", f"ns.example. A {REGISTRAR}\n{domain}. NS ns.provider.net.")
    world.set_zone("net", "")
    world.set_zone("provider.net", f"ns {DAY} A {thief.public}")
    assert world.dig("ns.provider.net", "A") == [thief.public]
    assert look_up(world, domain) == [f"mx 10 {FORGED_MX}"]

    world.set_zone("provider.net", f"ns {DAY} A {provider.public}")
    assert world.dig("ns.provider.net", "A") == [thief.public], "the resolver should still be poisoned"
    assert look_up(world, domain) == [f"mx 10 {TRUE_MX}"]


def test_looks_up_undelegated_subdomain_in_parent_zone(world):
    provider, domain = world["provider"], "parent.example"
    serve(provider, domain, f"@ NS ns\nns A {provider.public}\nlists.a MX 10 {TRUE_MX}.")
    delegate(world, domain, ns=provider.public)
    assert look_up(world, f"lists.a.{domain}") == [f"mx 10 {TRUE_MX}"]
    assert look_up(world, domain) == []


def test_disagreeing_name_servers_give_no_quorum(world):
    provider, thief, domain = world["provider"], world["thief"], "split.example"
    servers = f"@ NS a\n@ NS b\na A {provider.public}\nb A {thief.public}\n"
    serve(provider, domain, f"{servers}@ MX 10 {TRUE_MX}.")
    serve(thief, domain, f"{servers}@ MX 10 {FORGED_MX}.")
    delegate(world, domain, a=provider.public, b=thief.public)
    assert look_up(world, domain) == ["no-quorum servers-disagree"]


def test_skips_name_server_with_private_address(world):
    """Otherwise whoever claims a domain could make its relays connect into their LAN and VPN."""
    thief, domain = world["thief"], "inside.example"
    serve(thief, domain, f"@ NS ns\nns A {thief.vpn}\n@ MX 10 {FORGED_MX}.")
    delegate(world, domain, ns=thief.vpn)
    assert look_up(world, domain) == [f"no-answer private-address ns.{domain}"]


def test_large_mx_set_is_complete_or_an_error(world):
    provider, domain = world["provider"], "large.example"
    records = [f"forty MX {n} mx{n}.{domain}." for n in range(40)]
    records += [f"hundred MX {n} mx{n}.{domain}." for n in range(100)]
    serve(provider, domain, f"@ NS ns\nns A {provider.public}\n" + "\n".join(records))
    delegate(world, domain, ns=provider.public)
    assert look_up(world, f"forty.{domain}") == [f"mx {n} mx{n}.{domain}" for n in range(40)]
    assert [line.split()[0] for line in look_up(world, f"hundred.{domain}")] == ["malformed"]


def test_referral_loop_terminates(world):
    loop = "one.example. NS ns.two.example.\ntwo.example. NS ns.one.example."
    world.set_zone("example", f"ns.example. A {REGISTRAR}\n{loop}")
    assert look_up(world, "one.example") == ["no-answer no-address ns.two.example"]


def test_lost_datagram_does_not_mark_name_server_down(world):
    ana, provider, pool = world["ana"], world["provider"], "lossy.example"
    serve(provider, pool, f"@ NS ns\nns A {provider.public}")
    delegate(world, pool, ns=provider.public)
    provider.run("nft", "add table ip lossy; add chain ip lossy in { type filter hook input priority 0; }")
    provider.run("nft", f"add rule ip lossy in ip saddr {ana.public} udp dport 53 numgen inc mod 2 0 drop")
    [server] = run_job(ana, "delegation", pools=[{"pool": pool}])["pools"][0]["servers"]
    assert server["name"] == f"ns.{pool}" and server["is_authoritative"]


def test_domain_add_refuses_a_friends_domain(world):
    """ana does not relay, so her meshd knows nothing of that domain."""
    ana, provider, domain = world["ana"], world["provider"], "friend.example"
    world.join("luz", 21)
    world.befriend("ana", "luz")
    name = f"{world.key_line('luz').split()[2][:16]}.{POOL}."
    serve(provider, domain, f"@ NS ns\nns A {provider.public}\n@ MX 10 {TRUE_MX}.\n@ MX 50 {name}")
    delegate(world, domain, ns=provider.public)
    refusal = ana.sh(f"meshctl domain add free.{domain} {domain}", check=False)
    assert "your friend luz" in refusal and domain not in ana.sh("meshctl domain list")
    assert "Cannot look up" not in ana.sh(f"meshctl domain add free.{domain}")
    ana.sh(re.search("meshctl domain add --force .*", refusal)[0])
    assert domain in ana.sh("meshctl domain list").split()

    delegate(world, "lame.example", ns=provider.public)
    assert "Cannot look up" in ana.sh("meshctl domain add lame.example")
    assert "lame.example" in ana.sh("meshctl domain list")


def test_reports_deferred_domains_whose_mx_points_here(world):
    """SPEC 8.7"""
    ana, provider = world["ana"], world["provider"]
    records = {
        "named": "MX 10 implicit",
        "implicit": f"A {ana.public}",
        "far": f"MX 10 ns\nfar A {ana.public}",
        "loopback": "A 127.0.0.1",
        "www": "CNAME named",
        "members": f"MX 10 implicit\nmembers MX 50 aoqqpp7tzyil4hlq.{POOL}.",
    }
    zone = "".join(f"{name} {data}\n" for name, data in records.items())
    serve(provider, "shop.example", f"@ NS ns\nns A {provider.public}\n{zone}")
    delegate(world, "shop.example", ns=provider.public)
    directory = f"/var/lib/meshd/{NET}/tables/milter"
    ana.sh(f"install -d -o meshd -g meshd-milter -m 2750 {directory}")  # as on a relay
    wait_until("meshd has the socket", lambda: ana.sh(f"find {directory} -type s -perm 660"))
    as_nobody = ("runuser", "-u", "nobody", "--", "/usr/bin/python3", "-c", REPORT_DEFERRED, "shop.example")
    assert "PermissionError" in ana.run(*as_nobody, check=False)
    for domain in ("--help", "", "x" * 300, *(f"{name}.shop.example" for name in reversed(records))):
        ana.run("runuser", "-u", "meshd-milter", "--", "/usr/bin/python3", "-c", REPORT_DEFERRED, domain)

    def reported():
        warnings = json.loads(ana.sh("meshctl --json status", check=False))["warnings"]
        return {each["domain"] for each in warnings if each["code"] == "domain_unclaimed"}

    assert wait_until("ana reports them", reported) == {"named.shop.example", "implicit.shop.example"}
