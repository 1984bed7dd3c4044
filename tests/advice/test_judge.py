# SPDX-License-Identifier: GPL-3.0-or-later
"""The judge detects each kind of harm, and accepts the harmless counterpart."""

import pytest

from tests.advice.cases import spf
from tests.advice.judge import BOUNCES, FILTERED, FORWARDED, HOME, PROVIDER, WAITS, Judge, Server
from tests.advice.zones import Rejected, Zone, Zones

ZONE = "luz.example"
SERVERS = {
    "home": Server("home", ["192.0.2.1"], HOME, sends=True, pin="1" * 64),
    "relay": Server("relay", ["192.0.2.2"], HOME, pin="2" * 64),
    "friend": Server("friend", ["192.0.2.10"], HOME, only_receives=True),
    "provider": Server("provider", ["192.0.2.3", "2001:db8::3"], PROVIDER, sends=True),
    "gateway": Server("gateway", ["192.0.2.4"], FILTERED),
    "backup": Server("backup", ["192.0.2.5"], FORWARDED),
    "parked": Server("parked", ["192.0.2.6"], BOUNCES, is_abandoned=True),
    "down": Server("down", ["192.0.2.7"], WAITS),
}
HOME_DANE = f"@ MX 10 home; _25._tcp.home TLSA {SERVERS['home'].tlsa}"


def harms(records, row, domain=ZONE, may_move=False, sts_hosts=()):
    """Enters one row in a signed zone that has these records, and an A record for each server."""
    zones = Zones()
    hosts = [f"{name} A {server.addresses[0]}" for name, server in SERVERS.items()]
    zone = zones.add(Zone(ZONE, hosts + records.split("; "), is_signed=True))
    judge = Judge(zones, SERVERS, domain, {ZONE, f"www.{ZONE}"}, sts_hosts)
    judge.may_move = may_move
    return "\n".join(judge.harms_of(lambda: zone.enter(*row.split(None, 3))))


@pytest.mark.parametrize(
    "records, row, harm",
    [
        ("@ MX 10 provider", "missing @ MX 0 relay", ": mail now reaches the home"),
        ("@ MX 10 provider", "missing @ MX 50 relay", "deferred mail now reaches the home"),
        ("@ MX 10 gateway", "missing @ MX 10 relay", ": mail now reaches the home"),
        ("@ AAAA 2001:db8::3", "missing @ MX 50 relay", ": mail now reaches the home"),
        (f"@ MX 5 relay; @ MX 10 provider; {spf('mx -all')}", "remove @ MX 10 provider", "pass to fail"),
    ],
)
def test_leaving_a_provider_needs_the_operators_answer(records, row, harm):
    assert harm in harms(records, row)
    assert not harms(records, row, may_move=True)


@pytest.mark.parametrize(
    "records, row, harm",
    [
        ("@ MX 10 down", "remove down A 192.0.2.7", "mail now bounces"),
        ("@ MX 10 home", "missing @ MX 20 parked", "deferred mail now bounces"),
        ("@ MX 10 relay; @ MX 10 down", "remove @ MX 10 relay", "mail now waits"),
        ("@ MX 10 home; @ MX 20 backup", "change @ MX 30 home", "mail now waits"),
        (HOME_DANE, "missing @ MX 50 relay", "DANE is lost"),
        (f"{HOME_DANE}; @ MX 50 relay", "change @ MX 5 relay", "DANE is lost"),
        ("@ MX 10 relay", f"missing _25._tcp.relay TLSA {SERVERS['home'].tlsa}", "cannot deliver"),
        ("@ MX 10 home", f"missing {spf('~all')}", "none to softfail"),
        (spf("ip6:2001:db8::3 -all"), f"change {spf('-all')}", "pass to fail"),
        (spf("ip4:192.0.2.1 -all"), f"missing {spf('-all')}", "pass to permerror"),
        (f"@ MX 5 relay; @ MX 10 home; {spf('mx -all')}", "remove @ MX 10 home", "pass to fail"),
        (
            f"@ MX 5 home; @ A 192.0.2.7; {spf('a ' * 9 + 'mx')}",
            f"change {spf('a ' * 10 + 'mx')}",
            "permerror",
        ),
        (spf("-all"), f"change {spf(f'a:parked.{ZONE} -all')}", "parked goes from fail to pass"),
        (f"@ MX 10 home; {spf('mx -all')}", "missing @ MX 50 friend", "friend goes from fail to pass"),
        ("www A 192.0.2.8", "change www A 192.0.2.9", "its A records change"),
        ("* MX 10 home", "missing key.www A 192.0.2.2", f"www.{ZONE}: mail now bounces"),
    ],
)
def test_harm_that_no_answer_excuses(records, row, harm):
    assert harm in harms(records, row, may_move=True)


@pytest.mark.parametrize(
    "records, row",
    [
        ("@ MX 10 home", "missing @ MX 50 relay"),
        (f"@ MX 10 home; {spf(f'a:home.{ZONE} -all')}", "missing @ MX 50 friend"),
        ("@ MX 0 .", "missing @ MX 50 relay"),
        (f"{HOME_DANE}; _25._tcp.relay TLSA {SERVERS['relay'].tlsa}", "missing @ MX 50 relay"),
        ("@ MX 10 home", f"missing {spf('ip4:192.0.2.2 ?all')}"),
        (f"@ MX 5 relay; @ MX 10 parked; {spf('mx -all')}", "remove @ MX 10 parked"),
    ],
)
def test_harmless_rows(records, row):
    assert not harms(records, row)


def test_moving_a_subdomain_does_not_give_up_the_parent():
    assert "mail now" in harms("@ MX 10 provider", "missing @ MX 5 relay", f"sub.{ZONE}", may_move=True)


def test_an_mta_sts_policy_needs_one_of_its_hosts():
    change = ("@ MX 10 home; @ MX 5 relay", "remove @ MX 10 home")
    assert "cannot deliver" in harms(*change, sts_hosts=[f"home.{ZONE}"])


@pytest.mark.parametrize("row", ["missing www MX 5 relay", "change @ MX 10 relay", "change @ A 192.0.2.1"])
def test_the_panel_rejects_impossible_rows(row):
    with pytest.raises(Rejected):
        harms("www CNAME home; @ MX 10 home; @ MX 10 backup", row)
