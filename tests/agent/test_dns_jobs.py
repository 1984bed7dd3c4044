# SPDX-License-Identifier: GPL-3.0-or-later
"""The DNS jobs against scripted name servers that disagree, lie and fail. tests/dns has real ones."""

import contextlib
import copy
import json
import socket
import struct
import threading
import time

import dns.dnssec
import dns.flags
import dns.message
import dns.name
import dns.rcode
import dns.rdatatype
import dns.rrset
import pytest

from tests.agent import scripted_dns
from tests.agent.scripted_dns import (
    NOBODY,
    ONE,
    OWN,
    OWN6,
    PUBLIC,
    REGISTRY,
    RESOLVER,
    THREE,
    TTL_S,
    TWO,
    UNROUTED,
    Key,
    Zone,
)
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=15)

ETC = f"{sandbox.SCRATCH}/etc/meshd/test"
DOMAIN, POOL = "luz.example", "mx.club.example"
MEMBER_NAME = f"aoqqpp7tzyil4hlq.{POOL}"
SETTINGS = f"""name ana
vpn_address 10.66.0.1
pool {POOL}
test_networks {scripted_dns.NETWORK} 203.0.113.0/24 2001:db8::/32
"""
MX, MX_RECORDS = "@ MX 10 mail", [(10, f"mail.{DOMAIN}")]


def configure(lines="", domains="", resolvers=RESOLVER):
    settings = f"{SETTINGS}{lines}\n" + (f"resolvers {resolvers}\n" if resolvers else "")
    for name, text in {"meshd.conf": settings, "friends": "", "domains": domains, "blocked": ""}.items():
        sandbox.write(f"{ETC}/{name}", text)


@pytest.fixture(scope="module")
def started():
    sandbox.minimal_etc()
    return scripted_dns.Internet()


@pytest.fixture(autouse=True)
def net(started):
    configure()
    started.reset()
    return started


@pytest.fixture
def job(build):
    """Returns a function that runs a job. It returns the result, or else the output as text."""

    def run(name, /, **request):
        argv = (build.meshd, "--prefix", sandbox.SCRATCH, "--net", "test", "--job", name)
        done = sandbox.run(*argv, input=json.dumps(request), check=False)
        result = json.loads(done.stdout) if done.stdout.startswith("{") else done.stdout
        assert done.returncode == (isinstance(result, str) or "failure" in result)
        return result

    return run


def failure(name, subject=""):
    return {"failure": name, "subject": subject}


def name_servers(zone, *addresses):
    """Returns the NS records and the glue for ns1.ZONE, ns2.ZONE and so on."""
    return "".join(
        f"{zone}. NS ns{number}.{zone}.\nns{number}.{zone}. {'AAAA' if ':' in address else 'A'} {address}\n"
        for number, address in enumerate(addresses, 1)
    )


def host(net, copies, zone=DOMAIN, parent="", is_parent_signed=False, **options):
    """Delegates a zone. `copies` has the records that the server at each address serves; None: no zone."""
    servers = name_servers(zone, *copies)
    net.register(servers + parent, is_parent_signed)
    for address, records in copies.items():
        if address != REGISTRY:  # which is then a lame server
            net.zones[address] = [] if records is None else [Zone(zone, servers + records, **options)]


def records_of(answer):
    return [(record["preference"], record["host"]) for record in answer["records"]]


def without_authority(response, is_tcp):
    response.flags &= ~dns.flags.AA


def failing(*types):
    """Returns a function for `tamper` that answers SERVFAIL for these types."""

    def tamper(response, is_tcp):
        if dns.rdatatype.to_text(response.question[0].rdtype) in types:
            response.set_rcode(dns.rcode.SERVFAIL)

    return tamper


@pytest.fixture
def look_up(job):
    """Returns a function that returns a domain's MX records, or else the status and the reason."""

    def run(domain=DOMAIN):
        [answer] = job("mx-lookup", domains=[domain])["answers"]
        assert answer["domain"] == domain and (answer["status"] == "ok") == (answer["reason"] == "")
        return records_of(answer) if answer["status"] == "ok" else (answer["status"], answer["reason"])

    return run


# --- Whose mail it is ---


def test_two_servers_that_agree_decide_and_no_cache_is_believed(net, look_up):
    """SPEC 8.4"""
    records = "@ MX 20 a\n@ MX 10 C\n@ MX 10 b"
    host(net, {ONE: records, TWO: records, THREE: MX})
    net.cache = [Zone(DOMAIN, "@ MX 1 thief.example.")]
    assert look_up() == [(10, f"b.{DOMAIN}"), (10, f"c.{DOMAIN}"), (20, f"a.{DOMAIN}")]
    assert [query for query in net.queries if DOMAIN in query[2]] == [
        (REGISTRY, "tcp", f"{DOMAIN}. NS"),
        (ONE, "tcp", f"{DOMAIN}. MX"),
        (TWO, "tcp", f"{DOMAIN}. MX"),
    ]


@pytest.mark.parametrize("other", ["@ MX 10 thief", "@ MX 11 mail", f"{MX}\n@ MX 20 thief", ""])
def test_servers_that_disagree_need_a_third(net, look_up, other):
    host(net, {ONE: MX, TWO: other})
    assert look_up() == ("no-quorum", failure("servers-disagree"))
    host(net, {ONE: MX, TWO: other, THREE: MX})
    assert look_up() == MX_RECORDS


def test_one_server_decides_only_if_there_is_no_other(net, look_up):
    host(net, {ONE: MX})
    assert look_up() == MX_RECORDS
    host(net, {ONE: MX, NOBODY: None})
    assert look_up() == ("no-quorum", failure("connection-refused", f"ns2.{DOMAIN}"))
    host(net, {ONE: MX, TWO: MX, NOBODY: None}, parent=f"{DOMAIN}. NS a.{DOMAIN}.")
    assert look_up() == MX_RECORDS


def _with_other_id(response, is_tcp):
    response.id ^= 1


def _as_query(response, is_tcp):
    response.flags &= ~dns.flags.QR


def _truncated(response, is_tcp):
    response.flags |= dns.flags.TC


def _asking(*question, rcode=dns.rcode.NOERROR):
    def tamper(response, is_tcp):
        response.question = dns.message.make_query(*question).question if question else []
        response.set_rcode(rcode)

    return tamper


@pytest.mark.parametrize(
    "tamper, reason",
    [
        (without_authority, "not-authoritative"),
        (_with_other_id, "bad-response"),
        (_as_query, "bad-response"),
        (_truncated, "bad-response"),
        (_asking(DOMAIN, "A"), "bad-response"),
        (_asking("other.example", "MX"), "bad-response"),
        (_asking(), "bad-response"),
        (_asking(rcode=dns.rcode.NXDOMAIN), "bad-response"),
        (_asking(rcode=15), "bad-response"),
        (lambda *_: [b"junk"], "bad-response"),
        (_asking(rcode=dns.rcode.FORMERR), "FORMERR"),
        (failing("MX"), "SERVFAIL"),
    ],
)
def test_a_doubtful_response_is_no_answer(net, look_up, tamper, reason):
    host(net, {ONE: MX})
    net.tamper[ONE], server = tamper, f"ns1.{DOMAIN}"
    assert look_up() == ("no-answer", f"{server}: {reason}" if reason.isupper() else failure(reason, server))


def test_too_many_records_are_an_error_and_not_a_part(net, look_up):
    host(net, {ONE: "".join(f"@ MX {number} mail\n" for number in range(300))})
    assert look_up() == ("malformed", failure("bad-response", f"ns1.{DOMAIN}"))


def test_a_domain_inside_a_zone_may_be_an_alias_or_not_exist(net, look_up):
    host(net, {ONE: "a.b CNAME c\nc CNAME d\nd MX 5 mail"})
    assert look_up(f"a.b.{DOMAIN}") == [(5, f"mail.{DOMAIN}")]
    assert (REGISTRY, "tcp", f"a.b.{DOMAIN}. NS") not in net.queries
    assert look_up(f"none.{DOMAIN}") == []


def test_a_name_server_at_a_private_address_is_not_asked(net, look_up):
    host(net, {"127.0.0.1": MX})
    assert look_up() == ("no-answer", failure("private-address", f"ns1.{DOMAIN}"))


def test_a_server_without_glue_is_found_from_its_own_parent(net, look_up):
    net.register(f"luz NS ns.hoster\nluz NS bad_name.hoster\n{name_servers('hoster.example', NOBODY, ONE)}")
    net.zones = {
        **net.zones,
        ONE: [Zone("hoster.example", f"ns CNAME real\nreal A {NOBODY}\nreal AAAA {OWN6}")],
        OWN6: [Zone(DOMAIN, MX)],
    }
    net.cache = [Zone("hoster.example", f"ns A {THREE}")]
    assert look_up() == MX_RECORDS


def test_glue_for_a_name_outside_the_parent_is_ignored(net, look_up):
    def add_glue(response, is_tcp):
        response.additional.append(dns.rrset.from_text("ns.other.example.", 1, "IN", "A", TWO))

    host(net, {ONE: "sub NS ns.other.example."})
    net.zones[TWO], net.tamper[ONE] = [Zone(f"sub.{DOMAIN}", MX)], add_glue
    assert look_up(f"sub.{DOMAIN}") == ("no-answer", failure("no-address", "ns.other.example"))


def test_servers_that_refer_to_each_other_end_the_lookup(net, look_up):
    net.register("luz NS ns.two\ntwo NS ns.luz")
    assert look_up() == ("no-answer", failure("no-address", "ns.two.example"))
    assert len(net.queries) < 30


def test_a_zone_cannot_make_us_send_queries_without_end(net, look_up):
    net.register(
        "".join(f"{a} NS n{i}.{b}\n" for a, b in (("luz", "two"), ("two", "luz")) for i in range(13))
    )
    assert look_up()[0] == "no-answer"
    assert len(net.queries) < 220  # a slow machine repeats some datagrams


def test_a_lame_parent_is_named(net, look_up):
    net.tamper[REGISTRY] = without_authority
    assert look_up() == ("no-answer", failure("bad-referral", "example"))
    assert look_up("luz.nowhere") == ("no-answer", failure("no-name-servers", "nowhere"))


def test_a_parent_that_answers_from_a_cache_is_not_believed(net, look_up):
    def add_answer(response, is_tcp):
        response.answer = response.authority

    host(net, {ONE: MX})
    net.tamper[REGISTRY] = add_answer
    assert look_up() == ("no-answer", failure("bad-referral", "example"))


@pytest.mark.parametrize(
    "text, sts", [('"v=STSv1"', "present"), ('"v=STSv2; id=1"', "absent"), ('"v=STS"', "absent")]
)
def test_mta_sts_is_looked_up_for_our_own_domains(net, job, text, sts):
    configure(domains=DOMAIN)
    host(net, {ONE: f"{MX}\n_mta-sts TXT {text}\n_mta-sts.sub TXT v=STSv1"})
    answers = job("mx-lookup", domains=[DOMAIN, f"sub.{DOMAIN}"])["answers"]
    assert [answer["sts"] for answer in answers] == [sts, "absent"]
    net.tamper[RESOLVER] = failing("TXT")
    assert job("mx-lookup", domains=[DOMAIN])["answers"][0]["sts"] == "unknown"


@pytest.mark.parametrize(
    "addresses, more, domains, is_only_here",
    [
        ([PUBLIC, OWN6], "", DOMAIN, True),
        ([PUBLIC, ONE], "", DOMAIN, False),
        ([PUBLIC, OWN6], "luz NS ns3.luz", DOMAIN, False),
        ([PUBLIC, OWN6], "", "", False),
    ],
)
def test_our_own_name_server_is_asked_at_loopback(net, job, addresses, more, domains, is_only_here):
    configure(f"public_address {PUBLIC} {OWN6}", domains)
    host(net, dict.fromkeys(addresses, MX), parent=more)
    net.zones["127.0.0.1"] = net.zones[PUBLIC]
    [answer] = job("mx-lookup", domains=[DOMAIN])["answers"]
    assert (records_of(answer), answer["is_served_only_here"]) == (MX_RECORDS, is_only_here)


def test_without_a_route_to_a_server_only_a_home_asks_the_resolver(net, look_up):
    """SPEC 8.4"""
    host(net, {UNROUTED: MX})
    assert look_up() == MX_RECORDS
    configure(f"relay yes\npublic_address {PUBLIC}")
    assert look_up() == ("no-answer", failure("no-route", f"ns1.{DOMAIN}"))
    configure()
    net.register(f"{name_servers(DOMAIN, UNROUTED)}ns1.luz AAAA {OWN6}")
    net.zones[OWN6] = [Zone(DOMAIN, "@ MX 6 six")]
    assert look_up() == [(6, f"six.{DOMAIN}")]


# --- Resolvers ---


@pytest.mark.parametrize(
    "name, request_",
    [(name, {"domains": [DOMAIN]}) for name in ("mx-lookup", "mx-here", "host-lookup", "dane-lookup")]
    + [
        ("delegation", {"pools": [{"pool": POOL}]}),
        ("domain-audit", {"zone": DOMAIN}),
        ("pool-dnssec", {"zone": POOL, "pool_dnssec": {"servers": [], "had_ds": False}}),
    ],
)
def test_without_a_resolver_the_job_fails_and_blames_no_domain(job, name, request_):
    configure(resolvers=NOBODY)
    assert job(name, **request_) == failure("no-configured-resolver")


def test_the_first_of_the_systems_resolvers_that_responds_is_used(net, job, look_up):
    configure(resolvers=None)
    host(net, {ONE: MX})
    sandbox.write("/etc/resolv.conf", f"nameserver {NOBODY}\nnameserver {RESOLVER}\n")
    assert look_up() == MX_RECORDS
    sandbox.write("/etc/resolv.conf", f"nameserver {NOBODY}\n" * 3 + f"nameserver {RESOLVER}\n")
    assert job("mx-lookup", domains=[DOMAIN]) == failure("no-system-resolver")
    sandbox.write("/etc/resolv.conf", "")
    job("txt-lookup", domain=DOMAIN)
    assert net.queries[-1] == ("127.0.0.1", "udp", f"{DOMAIN}. TXT")


def test_forged_datagrams_are_skipped_and_a_truncated_one_is_asked_again_over_tcp(net, job):
    def tamper(response, is_tcp):
        forged = dns.message.from_wire(response.to_wire())
        forged.id, forged.answer = response.id ^ 1, []
        if not is_tcp:
            response.answer, response.flags = [], response.flags | dns.flags.TC
        return [response] if is_tcp else [b"junk", forged, response]

    host(net, {ONE: 'a CNAME b\nb TXT "v=spf1 " "~all\\010"'})
    net.tamper[RESOLVER] = tamper
    assert job("txt-lookup", domain=f"a.{DOMAIN}") == {"records": ["v=spf1 ~all?"]}


def test_a_lost_datagram_is_sent_again(net, job):
    net.zones["127.0.0.1"] = [Zone(POOL, "", serial=7)]
    net.tamper["127.0.0.1"] = lambda *_: [] if len(net.queries) == 1 else None
    assert job("soa-serial", zone=POOL) == {"soa_serial": 7}


def test_only_the_mx_records_that_lead_here_are_found(net, job):
    configure(f"public_address {UNROUTED}")
    records = f"@ MX 1 far\n@ MX 2 near\n@ MX 3 {MEMBER_NAME}.\n@ MX 4 lan\n@ MX 5 six\n@ MX 6 near"
    host(net, {ONE: f"{records}\nfar A {TWO}\nnear A {UNROUTED}\nlan A 127.0.0.1\nsix AAAA {OWN6}"})
    answers = job("mx-here", domains=[DOMAIN, f"near.{DOMAIN}", f"none.{DOMAIN}"])["answers"]
    assert {answer["status"] for answer in answers} == {"ok"}
    assert list(map(records_of, answers)) == [
        [(2, f"near.{DOMAIN}"), (3, MEMBER_NAME), (5, f"six.{DOMAIN}")],
        [(0, f"near.{DOMAIN}")],
        [],
    ]
    net.tamper[RESOLVER] = failing("MX")
    assert job("mx-here", domains=[DOMAIN])["answers"][0]["status"] == "no-answer"


def test_a_host_name_gives_its_lowest_public_addresses(net, job):
    host(net, {ONE: f"a A {THREE}\na A 10.0.0.1\na A {TWO}\na AAAA {OWN6}\nlan A 10.0.0.1\nb AAAA {OWN6}"})
    assert job("host-lookup", domains=[f"b.{DOMAIN}"]) == {"address4": None, "address6": OWN6}
    assert job("host-lookup", domains=[f"lan.{DOMAIN}"]) == failure("private-address")
    assert job("host-lookup", domains=[f"none.{DOMAIN}"]) == failure("no-address")
    assert job("host-lookup", domains=[]) == "expected one host name\n"
    net.cache = [Zone(DOMAIN, f"a A {ONE}")]
    assert job("host-lookup", domains=[f"a.{DOMAIN}"]) == {"address4": TWO, "address6": OWN6}
    net.tamper[ONE] = failing("AAAA")
    assert job("host-lookup", domains=[f"a.{DOMAIN}"]) == {"address4": TWO, "address6": None}
    net.tamper[ONE] = without_authority
    assert job("host-lookup", domains=[f"a.{DOMAIN}"]) == {"address4": ONE, "address6": None}


# --- The pool ---


@pytest.fixture
def delegation(job):
    return lambda **query: job("delegation", pools=[{"pool": POOL, **query}])["pools"][0]


def test_each_server_of_the_pool_is_asked_for_its_serial_and_our_name(net, delegation):
    """SPEC 10.1"""
    key, more = Key(), f"ns1.mx AAAA {OWN6}\nmx NS ns7.mx\nforged A {NOBODY}"
    servers = name_servers(POOL, ONE, TWO, THREE, NOBODY, OWN6, REGISTRY)
    net.register(name_servers("club.example", REGISTRY))
    net.zones[REGISTRY].append(Zone("club.example", servers + more))
    net.zones[ONE] = [Zone(POOL, f"{MEMBER_NAME}. A {TWO}\n{MEMBER_NAME}. AAAA {OWN6}", serial=7, key=key)]
    net.zones[TWO] = [Zone(POOL, f"{MEMBER_NAME}. AAAA {OWN6}", serial=8)]
    net.zones[THREE] = net.zones[OWN6] = [Zone(POOL, f"{MEMBER_NAME}. CNAME forged.club.example.")]
    pool = delegation(own_name=MEMBER_NAME)
    assert (pool["pool"], pool["status"], pool["reason"]) == (POOL, "delegated", "")
    assert [server["name"] for server in pool["servers"]] == [f"ns{n}.{POOL}" for n in range(1, 8)]
    fields = ("address", "is_authoritative", "reason", "serial", "key_tag", "lacks_own_name", "own_addresses")
    assert [tuple(map(server.get, fields)) for server in pool["servers"]] == [
        (ONE, True, "", 7, dns.dnssec.key_id(key.dnskey), False, [TWO, OWN6]),
        (TWO, True, "", 8, 0, True, [OWN6]),
        (THREE, True, "", 1, 0, False, [NOBODY]),
        (NOBODY, False, failure("connection-refused"), 0, 0, False, []),
        (OWN6, True, "", 1, 0, False, [NOBODY]),
        (REGISTRY, False, failure("not-authoritative"), 0, 0, False, []),
        (None, False, failure("no-ipv4-address"), 0, 0, False, []),
    ]
    net.tamper[TWO] = failing("A")
    assert not delegation(own_name=MEMBER_NAME)["servers"][1]["lacks_own_name"]
    assert not any(server["lacks_own_name"] for server in delegation()["servers"])


def test_a_pool_is_undelegated_only_if_the_parent_says_so(net, delegation):
    host(net, {ONE: "", TWO: None}, "club.example")
    assert delegation()["status"] == "not-delegated"
    host(net, {ONE: "", TWO: name_servers(POOL, THREE)}, "club.example")
    assert delegation()["status"] == "delegated"
    host(net, {ONE: None}, "club.example")
    assert (delegation()["status"], delegation()["reason"]) == ("failed", "REFUSED")


@pytest.mark.parametrize("server, asked_at", [(ONE, ONE), (PUBLIC, "127.0.0.1")])
def test_a_parent_that_holds_the_pool_too_is_read_by_a_transfer(net, delegation, server, asked_at):
    def in_parts(response, is_tcp):
        if dns.rdatatype.to_text(response.question[0].rdtype) != "AXFR":
            return None
        parts = [copy.copy(response) for _ in response.answer]
        for part, rrset in zip(parts, response.answer):
            part.sections = [response.question if part is parts[0] else [], [rrset], [], []]
        return parts[:length]

    configure(f"public_address {PUBLIC}")
    host(net, {server: name_servers(POOL, TWO)}, "club.example")
    net.zones[asked_at] = [*net.zones[server], Zone(POOL, f"@ NS own\nown A {THREE}")]
    net.tamper[asked_at] = in_parts
    for length, shared_parent, address in ((None, None, TWO), (-1, server, THREE)):
        pool = delegation()
        assert (pool["shared_parent"], [each["address"] for each in pool["servers"]]) == (
            shared_parent,
            [address],
        )


@pytest.mark.parametrize("at_loopback, at_public", [(7, 9), (9, 7)])
def test_the_secondarys_serial_is_the_higher_of_its_two_addresses(net, job, at_loopback, at_public):
    configure(f"public_address {ONE}")
    assert job("soa-serial", zone=POOL) == {"soa_serial": 0}
    net.zones["127.0.0.1"], net.zones[ONE] = ([Zone(POOL, "", serial)] for serial in (at_loopback, at_public))
    assert job("soa-serial", zone=POOL) == {"soa_serial": 9}


def test_a_new_serial_is_the_clock_or_above_ours_and_the_secondarys(net, job):
    """SPEC 10.6"""
    owner, target = (dns.name.from_text(name).to_wire() for name in (POOL, "ns.example"))
    records = (owner + struct.pack(">HHIH", dns.rdatatype.NS, 1, TTL_S, len(target)) + target).hex()

    def sign(serial):
        return job(
            "sign-zone", zone=POOL, unsigned_zone={"serial": serial, "expires_s": 0, "records": records}
        )

    assert sign(1) == "the key file cannot be read\n"
    sandbox.write(f"{ETC}/key", "01" * 32 + "\n")
    began_s = int(time.time())
    assert began_s <= sign(1)["serial"] <= time.time()
    net.zones["127.0.0.1"] = [Zone(POOL, "", serial=began_s + 5000)]
    assert [sign(serial)["serial"] - began_s for serial in (1, began_s + 6000)] == [5001, 6001]


def test_scripts_learn_which_servers_lack_a_tlsa_pin(net, job):
    tlsa = "".join(
        f"_25._tcp.a TLSA {rest}\n" for rest in (f"3 1 1 {'ab' * 32}", f"3 1 2 {'cd' * 32}", "3 1 1 ef")
    )
    host(net, {ONE: f"a A {ONE}\n{tlsa}", TWO: f"a A {ONE}", NOBODY: None, OWN6: f"a A {ONE}"})
    assert job("tlsa-check", domain=f"a.{DOMAIN}", pin="ab" * 32) == {"lacking": [TWO, NOBODY]}
    assert job("tlsa-check", domain=f"a.{DOMAIN}", pin="cd" * 32) == {"lacking": [ONE, TWO, NOBODY]}
    assert job("tlsa-check", domain="a.nowhere", pin="ab" * 32) == "no-name-servers\n"
    assert job("tlsa-check", domain=DOMAIN) == job("txt-lookup", domain="a b") == "malformed request\n"


# --- DNSSEC ---


@pytest.fixture
def pool_dnssec(job):
    def run(*servers, had_ds=False):
        return job("pool-dnssec", zone="mx.example", pool_dnssec={"servers": servers, "had_ds": had_ds})

    return run


def test_the_pools_ds_records_are_validated(net, pool_dnssec):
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


def test_no_ds_record_is_believed_only_from_a_parent_that_proves_it(net, pool_dnssec):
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


def test_a_copy_of_the_pool_is_valid_only_if_one_key_signs_keys_and_denials(net, pool_dnssec):
    """SPEC 10.9"""
    key, other = Key(), Key()
    zone = Zone("mx.example", f"@ DNSKEY {other.dnskey}", key=key)
    zone.has_nsec3, net.zones[ONE] = True, [zone]
    zone.exceptions["SOA"] = sooner = Zone("mx.example", "", key=key, age_days=0.5)
    valid, silent = pool_dnssec(ONE, NOBODY)["copies"]
    assert (valid["status"], valid["signer"]) == ("valid", key.dnskey.key.hex())
    assert sorted(valid["keys"]) == sorted(each.dnskey.key.hex() for each in (key, other))
    assert (valid["expires_s"], silent["status"], silent["address"]) == (
        sooner.validity[1],
        "no-answer",
        NOBODY,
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
    signed, plain = job("dane-lookup", domains=[DOMAIN, "plain.example"])["answers"]
    assert (signed["status"], plain) == (
        "signed",
        {"domain": "plain.example", "status": "unsigned", "hosts": []},
    )
    hosts = [(each["name"], each["has_tlsa"]) for each in signed["hosts"]]
    assert hosts == [(f"a.{DOMAIN}", True), (f"b.{DOMAIN}", False), ("c.plain.example", False)]
    for kind in ("TLSA", "MX"):
        net.zones[ONE][0].exceptions = {kind: Zone(DOMAIN, "")}
        assert job("dane-lookup", domains=[DOMAIN])["answers"] == [
            {"domain": DOMAIN, "status": "unknown", "hosts": []}
        ]


# --- The audit of an own domain ---


@pytest.fixture
def audit(job):
    return lambda domain=DOMAIN: job("domain-audit", zone=domain)


def test_the_audit_asks_every_server_that_the_parent_or_the_zone_names(net, audit):
    configure(f"public_address {PUBLIC}")
    records = f"@ MX 10 {MEMBER_NAME}.\n@ NS extra.example."
    host(
        net,
        {ONE: records, TWO: records, REGISTRY: None, PUBLIC: None},
        parent=f"extra A {THREE}\nluz NS ns5.luz",
    )
    net.zones[THREE], net.tamper[TWO] = [Zone(DOMAIN, "")], without_authority
    found = audit()
    assert [found[field] for field in ("security", "reason", "resolver_answers", "hosts")] == [
        "unsigned",
        "",
        False,
        [],
    ]
    assert [
        (each["name"], each["is_local"], each["has_answered"], each["reason"]) for each in found["servers"]
    ] == [
        (f"ns1.{DOMAIN}", False, True, ""),
        (f"ns2.{DOMAIN}", False, False, failure("not-authoritative")),
        (f"ns3.{DOMAIN}", False, False, failure("not-authoritative")),
        (f"ns4.{DOMAIN}", True, False, "REFUSED"),
        (f"ns5.{DOMAIN}", False, False, failure("no-address")),
        ("extra.example", False, True, ""),
    ]
    assert list(map(records_of, found["servers"])) == [[(10, MEMBER_NAME)], [], [], [], [], []]


def test_the_audit_tells_dead_servers_from_a_path_that_only_we_lack(net, audit):
    host(net, {NOBODY: MX})
    assert audit()["resolver_answers"]
    host(net, {NOBODY: ""})
    assert not audit()["resolver_answers"]
    net.tamper[REGISTRY] = failing("DS")
    assert [audit()[field] for field in ("security", "reason")] == ["unknown", "example: SERVFAIL"]
    net.tamper[REGISTRY] = failing("NS")
    assert [audit()[field] for field in ("servers", "reason")] == [[], "example: SERVFAIL"]


def test_the_audit_follows_the_signatures_from_the_ds_record_to_the_mx_set(net, audit):
    key, other, records = Key(), Key(), f"@ MX 10 {MEMBER_NAME}."
    host(net, {ONE: f"{records}\n@ DNSKEY {other.dnskey}"}, parent=f"luz DS {key.ds(DOMAIN)}", key=key)
    expired = Zone(DOMAIN, "", key=key, age_days=2)
    for exceptions, verdict in [
        ({"MX": Zone(DOMAIN, "", key=other)}, ("valid", 0)),
        ({"DNSKEY": Zone(DOMAIN, "", key=other)}, ("invalid", 0)),
        ({"MX": Zone(DOMAIN, "")}, ("missing", 0)),
        ({"MX": expired}, ("expired", expired.validity[1])),
    ]:
        net.zones[ONE][0].exceptions = exceptions
        found = audit()
        assert (found["security"], *map(found["servers"][0].get, ("signature", "expires_s"))) == (
            "signed",
            *verdict,
        )
    assert audit(f"no-mx.{DOMAIN}")["servers"][0]["signature"] == "valid"
    net.tamper[ONE] = failing("DNSKEY")
    assert audit()["servers"][0]["reason"] == "SERVFAIL"
    host(net, {ONE: records}, parent=f"luz DS 1 200 2 {'ab' * 32}")
    assert audit()["security"] == "unsigned"


@contextlib.contextmanager
def mail_server(address, verdict, heard):
    """Answers RCPT with `verdict`, offers STARTTLS and then refuses it. Adds each command to `heard`."""
    replies = {"EHLO": "250-mail\r\n250 STARTTLS", "STAR": "454 No", "RCPT": verdict, "DATA": "354 Go on"}

    def serve():
        while True:
            try:
                connection = listener.accept()[0]
            except OSError:
                return
            with contextlib.suppress(OSError), connection, connection.makefile() as lines:
                connection.sendall(b"220 mail\r\n")
                for line in lines:
                    heard.append(line.strip())
                    if heard[-2:-1] == ["DATA"]:
                        heard.extend(iter(lambda: lines.readline().strip(), "."))
                    connection.sendall(f"{replies.get(line[:4], '250 Ok')}\r\n".encode())

    with scripted_dns.listen(address, 25) as listener:
        threading.Thread(target=serve, daemon=True).start()
        yield
        listener.shutdown(socket.SHUT_RDWR)  # ends accept(), which would keep the port


def test_the_audit_offers_each_other_mx_host_a_message_for_the_postmaster(net, audit):
    def hosts():
        return [(each["preference"], each["status"], each["reason"]) for each in audit()["hosts"]]

    heard = []
    addresses = f"a A {UNROUTED}\na A {ONE}\nb A {TWO}\nc A {ONE}\nc A {THREE}\n"
    addresses += f"d A {UNROUTED}\ne A 10.0.0.1\nf A {OWN}"
    host(
        net,
        {
            ONE: f"{addresses}\n@ MX 1 a\n@ MX 9 b\n@ MX 10 c",
            TWO: f"{addresses}\n@ MX 2 b\n@ MX 3 c\n@ MX 4 a",
        },
    )
    with mail_server(ONE, "250 Yes", heard), mail_server(TWO, "450 Later", []), mail_server(
        THREE, "550 5.1.1 No", []
    ):
        assert hosts() == [
            (1, "accepts", "250 Yes"),
            (2, "defers", "450 Later"),
            (3, "refuses", "550 5.1.1 No"),
        ]
    assert heard[1:4] == ["STARTTLS", "MAIL FROM:<>", f"RCPT TO:<postmaster@{DOMAIN}>"]
    host(net, {ONE: f"{addresses}\n@ MX 1 d\n@ MX 2 e\n@ MX 3 f\n@ MX 4 none\n@ MX 5 ."})
    assert hosts() == [
        (1, "unreachable", failure("no-route")),
        (2, "unreachable", failure("private-address")),
        (3, "ours", ""),
        (4, "unreachable", failure("no-address")),
        (5, "refuses", failure("null-mx")),
    ]


# --- Notices, while our own mail server is down ---


def test_a_notice_goes_to_the_first_mx_host_that_accepts_it(net, job):
    def notify(domain):
        return job("absence-notice", kind="away", name="eva", address=f"eva@{domain}", duration_s=3700)

    first, second, third = [], [], []
    host(net, {ONE: f"@ MX 30 c\n@ MX 10 a\n@ MX 20 b\na A {ONE}\nb A {NOBODY}\nb AAAA {OWN6}\nc A {TWO}"})
    with mail_server(ONE, "450 Later", first), mail_server(OWN6, "250 Ok", second), mail_server(
        TWO, "250 Ok", third
    ):
        assert notify(DOMAIN) == {}
        assert ("DATA" in first, f"RCPT TO:<eva@{DOMAIN}>" in first, "DATA" in second, third) == (
            False,
            True,
            True,
            [],
        )
        assert notify(f"c.{DOMAIN}") == {} and "DATA" in third
        assert notify(f"a.{DOMAIN}") == f"{ONE}: 450 Later\n"
    assert notify(f"none.{DOMAIN}") == failure("connection-refused", "127.0.0.1")


@pytest.mark.parametrize("server", [TWO, f"c.{DOMAIN}"])
def test_the_quarantine_notice_goes_to_a_home_server_elsewhere(net, job, server):
    heard = []
    configure(f"home {server} 25")
    host(net, {ONE: f"c A {TWO}"})
    with mail_server(TWO, "250 Ok", heard):
        assert job("quarantine-notice", domains=[DOMAIN]) == {}
    assert f"RCPT TO:<postmaster@{DOMAIN}>" in heard
