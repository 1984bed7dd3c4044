# SPDX-License-Identifier: GPL-3.0-or-later
"""The jobs for the pool's delegation, its serial and DNSSEC, against scripted name servers."""

import copy
import struct
import time

import dns.dnssec
import dns.name
import dns.rdatatype
import pytest

from tests.agent.dns_rig import (
    DOMAIN,
    ETC,
    MEMBER_NAME,
    MX,
    POOL,
    configure,
    failing,
    failure,
    host,
    name_servers,
    without_authority,
)
from tests.agent.scripted_dns import (
    CLOSED,
    ONE,
    LOCAL6,
    PUBLIC,
    REGISTRY,
    RESOLVER,
    THREE,
    TTL_S,
    TWO,
    Key,
    Zone,
)
from tests.support import sandbox

pytestmark = [pytest.mark.namespaces(seconds=5), pytest.mark.usefixtures("net")]

BEHIND_NAT = "198.51.100.99"  # a public address that is not on this machine


# --- The pool ---


@pytest.fixture
def delegation(job):
    return lambda **query: job("delegation", pools=[{"pool": POOL, **query}])["pools"][0]


def test_queries_each_pool_server_for_serial_and_member_name(net, delegation):
    """SPEC 10.1"""
    key, more = Key(), f"ns1.mx AAAA {LOCAL6}\nmx NS ns7.mx\nforged A {CLOSED}"
    servers = name_servers(POOL, ONE, TWO, THREE, CLOSED, LOCAL6, REGISTRY)
    net.register(name_servers("club.example", REGISTRY))
    net.zones[REGISTRY].append(Zone("club.example", servers + more))
    net.zones[ONE] = [Zone(POOL, f"{MEMBER_NAME}. A {TWO}\n{MEMBER_NAME}. AAAA {LOCAL6}", serial=7, key=key)]
    net.zones[TWO] = [Zone(POOL, f"{MEMBER_NAME}. AAAA {LOCAL6}", serial=8)]
    net.zones[THREE] = net.zones[LOCAL6] = [Zone(POOL, f"{MEMBER_NAME}. CNAME forged.club.example.")]
    pool = delegation(own_name=MEMBER_NAME)
    assert (pool["pool"], pool["status"], pool["reason"]) == (POOL, "delegated", "")
    assert [server["name"] for server in pool["servers"]] == [f"ns{n}.{POOL}" for n in range(1, 8)]
    fields = ("address", "is_authoritative", "reason", "serial", "key_tag", "lacks_own_name", "own_addresses")
    assert [tuple(map(server.get, fields)) for server in pool["servers"]] == [
        (ONE, True, "", 7, dns.dnssec.key_id(key.dnskey), False, [TWO, LOCAL6]),
        (TWO, True, "", 8, 0, True, [LOCAL6]),
        (THREE, True, "", 1, 0, False, [CLOSED]),
        (CLOSED, False, failure("connection-refused"), 0, 0, False, []),
        (LOCAL6, True, "", 1, 0, False, [CLOSED]),
        (REGISTRY, False, failure("not-authoritative"), 0, 0, False, []),
        (None, False, failure("no-address"), 0, 0, False, []),
    ]
    net.tamper[TWO] = failing("A")
    assert not delegation(own_name=MEMBER_NAME)["servers"][1]["lacks_own_name"]
    assert not any(server["lacks_own_name"] for server in delegation()["servers"])


def test_pool_is_undelegated_only_if_the_parent_says_so(net, delegation):
    host(net, {ONE: "", TWO: None}, "club.example")
    assert delegation()["status"] == "not-delegated"
    host(net, {ONE: "", TWO: name_servers(POOL, THREE)}, "club.example")
    assert delegation()["status"] == "delegated"
    host(net, {ONE: None}, "club.example")
    assert (delegation()["status"], delegation()["reason"]) == ("failed", "REFUSED")


@pytest.mark.parametrize("server, asked_at", [(ONE, ONE), (BEHIND_NAT, "127.0.0.1")])
def test_transfers_parent_zone_from_server_that_also_hosts_pool(net, delegation, server, asked_at):
    def in_parts(response, is_tcp):
        if dns.rdatatype.to_text(response.question[0].rdtype) != "AXFR":
            return None
        parts = [copy.copy(response) for _ in response.answer]
        for part, rrset in zip(parts, response.answer):
            part.sections = [response.question if part is parts[0] else [], [rrset], [], []]
        return parts[:length]

    configure(f"public_address {BEHIND_NAT}")
    host(net, {server: name_servers(POOL, TWO)}, "club.example")
    net.zones[asked_at] = [*net.zones[server], Zone(POOL, f"@ NS own\nown A {THREE}")]
    net.tamper[asked_at] = in_parts
    for length, shared_parent, address in ((None, None, TWO), (-1, server, THREE)):
        pool = delegation()
        assert (pool["shared_parent"], [each["address"] for each in pool["servers"]]) == (
            shared_parent,
            [address],
        )


@pytest.mark.parametrize("public, is_behind_nat", [(PUBLIC, False), (BEHIND_NAT, True)])
def test_own_name_server_is_tested_on_loopback_only_behind_nat(net, delegation, public, is_behind_nat):
    """SPEC 10.7: a server that is still bound to an old address answers on loopback, but not to senders."""
    configure(f"public_address {public}")
    net.register(name_servers("club.example", REGISTRY))
    net.zones[REGISTRY].append(Zone("club.example", name_servers(POOL, public)))
    net.zones["127.0.0.1"] = [Zone(POOL, "")]
    assert [server["is_authoritative"] for server in delegation()["servers"]] == [is_behind_nat]


@pytest.mark.parametrize("at_loopback, at_public", [(7, 9), (9, 7)])
def test_uses_higher_serial_from_secondarys_two_addresses(net, job, at_loopback, at_public):
    configure(f"public_address {ONE}")
    assert job("soa-serial", zone=POOL) == {"soa_serial": 0}
    net.zones["127.0.0.1"], net.zones[ONE] = ([Zone(POOL, "", serial)] for serial in (at_loopback, at_public))
    assert job("soa-serial", zone=POOL) == {"soa_serial": 9}


def test_new_serial_is_current_time_or_exceeds_known_serials(net, job):
    """SPEC 10.6"""
    owner, target = (dns.name.from_text(name).to_wire() for name in (POOL, "ns.example"))
    records = (owner + struct.pack(">HHIH", dns.rdatatype.NS, 1, TTL_S, len(target)) + target).hex()

    def sign(serial):
        return job(
            "sign-zone", zone=POOL, unsigned_zone={"serial": serial, "expires_s": 0, "records": records}
        )

    assert sign(1) == "cannot read the key file\n"
    sandbox.write(f"{ETC}/key", "01" * 32 + "\n")
    began_s = int(time.time())
    assert began_s <= sign(1)["serial"] <= time.time()
    net.zones["127.0.0.1"] = [Zone(POOL, "", serial=began_s + 5000)]
    assert [sign(serial)["serial"] - began_s for serial in (1, began_s + 6000)] == [5001, 6001]


# --- Changing a relay's key ---

PIN, NEXT_PIN = "ab" * 32, "cd" * 32
LABEL = MEMBER_NAME.partition(".")[0]


@pytest.fixture
def rollover(job):
    """Returns a function that returns the step that the new key is at."""

    def run(**changes):
        request = {"routes": [{"domain": DOMAIN, "label": LABEL}], "pool_hosts": []}
        request |= {"pin": PIN, "next_pin": NEXT_PIN, "key_age_s": 3600, "published_s": TTL_S}
        return job("mx-key-check", **request | changes)["rollover"]["step"]

    return run


def pinned_mx(name, *pins):
    return f"@ MX 10 {name}\n" + "".join(f"_25._tcp.{name} TLSA 3 1 1 {pin}\n" for pin in pins)


@pytest.mark.parametrize("name", [LABEL, "mail"])
def test_key_waits_for_every_name_server_and_for_caches(net, rollover, name):
    """SPEC 8.7, 9.10"""
    old, both = pinned_mx(name, PIN), pinned_mx(name, PIN, NEXT_PIN)
    for third in (old, f"{old}_25._tcp.{name} TLSA 3 1 2 {NEXT_PIN}", None):
        host(net, {ONE: both, TWO: both, THREE: third})
        assert rollover() == "domain_lacks"
    host(net, {ONE: both, TWO: both}, parent="luz NS lost.luz")
    assert rollover() == "domain_lacks"
    host(net, {ONE: both, TWO: both})
    assert rollover(key_age_s=3599, published_s=0) == "too_new"
    assert rollover(published_s=TTL_S - 1) == "cached"
    assert rollover() == "ready"


def test_key_waits_only_for_names_that_may_pin_it(net, rollover):
    host(net, {ONE: pinned_mx(LABEL) + pinned_mx("provider", "ef" * 32) + pinned_mx("a.nowhere.")})
    assert rollover(published_s=0) == "ready"
    assert rollover(pool_hosts=[f"ana.{DOMAIN}"]) == rollover(pool_hosts=["a.nowhere"]) == "pool_lacks"
    for net.tamper[ONE] in (failing("TLSA"), failing("MX")):
        assert rollover() == "unchecked"


def test_key_waits_for_the_target_of_an_alias(net, rollover):
    alias = f"@ MX 10 mx\nmx CNAME vps\n_25._tcp.vps TLSA 3 1 1 {PIN}\n"
    host(net, {ONE: alias})
    assert rollover() == "domain_lacks"
    host(net, {ONE: f"{alias}_25._tcp.vps TLSA 3 1 1 {NEXT_PIN}"})
    assert rollover() == "ready"


def test_tools_reject_malformed_requests(job):
    assert job("mx-key-check", pin=PIN) == job("smtp-check", address="a b") == "malformed request\n"


# --- DNSSEC ---


@pytest.fixture
def pool_dnssec(job):
    def run(*servers, had_ds=False):
        return job("pool-dnssec", zone="mx.example", pool_dnssec={"servers": servers, "had_ds": had_ds})

    return run


def test_pools_ds_records_are_validated(net, pool_dnssec):
    """SPEC 10.8"""
    ds = Key().ds("mx.example")
    parent = net.register(f"mx 700 NS ns.example.\nmx 500 DS {ds}", is_signed=True)
    digest = {"digest_type": 2, "digest_length": 32, "digest": ds.digest.hex()}
    found = pool_dnssec()
    found["ds"][0]["digest"] = found["ds"][0]["digest"][:64]
    assert found == {
        **{"status": "validated", "reason": "", "ds": [{"key_tag": ds.key_tag, "algorithm": 13, **digest}]},
        **{"ds_ttl_s": 500, "ns_ttl_s": 700, "copies": []},
        **dict(zip(("inception_s", "expiration_s"), parent.validity)),
    }
    parent.exceptions["DS"] = Zone("example", "", key=Key())
    found = pool_dnssec()
    assert (found["status"], len(found["ds"])) == ("not-validated", 1) and "validation" in found["reason"]


def test_missing_ds_requires_signed_denial(net, pool_dnssec):
    assert pool_dnssec()["status"] == pool_dnssec(had_ds=True)["status"] == "parent-unsigned"
    parent = net.register("mx NS ns.example.", is_signed=True)
    assert [pool_dnssec()[field] for field in ("status", "ds")] == ["validated", []]
    parent.exceptions = dict.fromkeys(("SOA", "NSEC"), Zone("example", ""))
    assert [pool_dnssec(had_ds=had_ds)["status"] for had_ds in (False, True)] == [
        "parent-unsigned",
        "not-validated",
    ]
    net.tamper[REGISTRY] = failing("DS")
    assert [pool_dnssec()[field] for field in ("status", "reason")] == ["unknown", "SERVFAIL"]


def test_pool_copy_is_valid_only_if_one_key_signs_keys_and_denials(net, pool_dnssec):
    """SPEC 10.9"""
    key, other = Key(), Key()
    zone = Zone("mx.example", f"@ DNSKEY {other.dnskey}", key=key)
    zone.has_nsec3, net.zones[ONE] = True, [zone]
    zone.exceptions["SOA"] = sooner = Zone("mx.example", "", key=key, age_days=0.5)
    valid, silent = pool_dnssec(ONE, CLOSED)["copies"]
    assert (valid["status"], valid["signer"]) == ("valid", key.dnskey.key.hex())
    assert sorted(valid["keys"]) == sorted(each.dnskey.key.hex() for each in (key, other))
    assert (valid["expires_s"], silent["status"], silent["address"]) == (
        sooner.validity[1],
        "no-answer",
        CLOSED,
    )
    for kind, signer, status in [
        ("NSEC3", {}, "missing"),
        ("SOA", {"key": other}, "invalid"),
        ("DNSKEY", {"key": Key()}, "invalid"),
        ("SOA", {"key": key, "age_days": 2}, "expired"),
        ("NSEC3", {"key": key, "age_days": -2}, "not-yet-valid"),
    ]:
        zone.exceptions = {kind: Zone("mx.example", "", **signer)}
        [found] = pool_dnssec(ONE)["copies"]
        assert (found["status"], found["keys"], found["expires_s"]) == (status, [], 0)
    zone.exceptions = {}
    for net.tamper[ONE] in (without_authority, failing("A")):
        assert pool_dnssec(ONE)["copies"][0]["status"] == "no-answer"


def test_dane_needs_a_signed_mx_set_and_a_signed_tlsa_record(net, job):
    key, tlsa = Key(), f"TLSA 3 1 1 {'ab' * 32}"
    records = f"@ MX 1 b\n@ MX 2 a\n@ MX 3 a\n@ MX 4 c.plain.example.\n@ MX 5 .\n_25._tcp.a {tlsa}"
    host(net, {ONE: records}, parent=f"luz DS {key.ds(DOMAIN)}\nplain NS ns", is_parent_signed=True, key=key)
    net.zones[TWO] = [Zone("plain.example", f"{MX}\n_25._tcp.c {tlsa}")]
    signed, plain = (job("domain-audit", zone=zone)["dane"] for zone in (DOMAIN, "plain.example"))
    assert (signed["status"], plain) == ("signed", {"status": "unsigned", "hosts": []})
    hosts = [(each["name"], each["has_tlsa"]) for each in signed["hosts"]]
    assert hosts == [(f"a.{DOMAIN}", True), (f"b.{DOMAIN}", False), ("c.plain.example", False)]
    for kind in ("TLSA", "MX"):
        net.zones[ONE][0].exceptions = {kind: Zone(DOMAIN, "")}
        assert job("domain-audit", zone=DOMAIN)["dane"] == {"status": "unknown", "hosts": []}


@pytest.mark.parametrize(
    "records, name, local",
    [("", DOMAIN, None), (MX, f"mail.{DOMAIN}", "@ MX 5 @")],
    ids=["domain-without-mx", "resolver-with-its-own-unsigned-copy"],
)
def test_dane_is_seen_as_senders_see_it(net, job, records, name, local):
    key, records = Key(), f"{records}\n_25._tcp.{name}. TLSA 3 1 1 {'ab' * 32}"
    host(net, {ONE: records}, parent=f"luz DS {key.ds(DOMAIN)}", is_parent_signed=True, key=key)
    net.cache = [Zone(DOMAIN, local)] if local else []
    assert job("domain-audit", zone=DOMAIN)["dane"]["hosts"] == [{"name": name, "has_tlsa": True}]


@pytest.mark.parametrize(
    "mx, failures, status, has_tlsa",
    [
        ("mail.plain.example.", ["TLSA"], "signed", [False]),
        ("alias.plain.example.", ["TLSA"], "signed", [False]),
        ("alias", ["TLSA"], "signed", [True]),
        ("mail.plain.example.", ["A", "TLSA"], "unknown", []),
    ],
    ids=["unsigned-host", "unsigned-alias", "signed-alias", "not-provably-unsigned"],
)
def test_unsigned_provider_gets_no_tlsa_query(net, job, mx, failures, status, has_tlsa):
    key, alias = Key(), "alias CNAME mail.plain.example."
    records = f"@ MX 1 {mx}\n{alias}\n_25._tcp.alias TLSA 3 1 1 {'ab' * 32}"
    parent = f"luz DS {key.ds(DOMAIN)}\nplain NS ns.plain\nns.plain A {TWO}"
    host(net, {ONE: records}, parent=parent, is_parent_signed=True, key=key)
    net.zones[TWO] = [Zone("plain.example", f"mail A {TWO}\n{alias}")]
    net.tamper[TWO] = fail = failing(*failures)

    def fail_in_unsigned_zone(reply, is_tcp):
        return fail(reply, is_tcp) if "plain" in str(reply.question) else None

    net.tamper[RESOLVER] = fail_in_unsigned_zone
    audit = job("domain-audit", zone=DOMAIN)
    answer = audit["dane"]
    assert (answer["status"], [each["has_tlsa"] for each in answer["hosts"]]) == (status, has_tlsa)
    if has_tlsa == [False]:
        assert [each["dane"] for each in audit["tls"]["hosts"]] == ["absent"]
        assert "_25._tcp" not in str(net.queries)


def test_lame_server_does_not_make_the_parent_unsigned(net, pool_dnssec):
    net.tamper[REGISTRY] = without_authority
    assert pool_dnssec()["status"] == "unknown"
