# SPDX-License-Identifier: GPL-3.0-or-later
"""A local resolver hides nothing from any job, and costs little time if it is silent (SPEC 8.4)."""

import json
import re
import shutil
import time
from pathlib import Path

import dns.name
import pytest

from tests.agent.dns_rig import (
    DOMAIN,
    MEMBER_NAME,
    POOL,
    configure,
    dnsmasq,
    host,
    mail_server,
    name_servers,
    refusing,
)
from tests.agent.scripted_dns import DNSMASQ, ONE, PUBLIC, RESOLVER, ROOT, THREE, TWO, Key, Zone
from tests.lint import sources
from tests.mta import fake_smtp
from tests.support import sandbox
from tests.support.build import SOURCE

pytestmark = [pytest.mark.sandbox(seconds=30), pytest.mark.usefixtures("net")]

LABEL, _, _ = MEMBER_NAME.partition(".")
PARENT, PIN = POOL.partition(".")[2], "ab" * 32
STATE = Path(f"{sandbox.SCRATCH}/var/lib/meshd/test")
RECORDS = f"""@ MX 10 mail
@ MX 20 vps
@ MX 30 pooled
@ TXT "v=spf1 a:vps.{DOMAIN} include:_spf.{DOMAIN} -all"
_spf TXT "v=spf1 ip4:{TWO} -all"
_mta-sts TXT "v=STSv1; id=1"
mail CNAME box
box A {TWO}
_25._tcp.box TLSA 3 1 1 {PIN}
vps A {PUBLIC}
pooled CNAME {MEMBER_NAME}.
pointer PTR vps
"""
SENDERS = [{"address": PUBLIC}, {"address": TWO}, {"address": THREE}]

# Each job gets every request that it accepts, so a new job that takes domains or a zone needs no entry.
REQUESTS = [
    {},
    {"domains": [DOMAIN]},
    {"domains": [f"vps.{DOMAIN}"]},
    {"zone": DOMAIN},
    {"zone": POOL, "pool_dnssec": {"servers": [THREE], "had_ds": True}},
    {"domain": DOMAIN, "senders": SENDERS},
    {"pools": [{"pool": POOL, "own_name": f"forged.{POOL}"}]},
    {"own_key": f"{LABEL}3umoos6atft6jvrqtosq2xy53sdgiesvgg4insunsq"},
    {"relays": [], "domains": [DOMAIN]},
    {"subjects": [DOMAIN], "kind": "firing"},
    {"subjects": [DOMAIN], "kind": "firing", "is_offline": True},
    {"kind": "away", "name": "eva", "address": f"eva@{DOMAIN}", "duration_s": 3700},
    {"address": TWO, "port": 25, "domains": [DOMAIN]},
    {
        **{"routes": [{"domain": DOMAIN, "label": LABEL}], "pool_hosts": []},
        **{"pin": PIN, "next_pin": "cd" * 32, "key_age_s": 3600, "published_s": 3600},
    },
]


def dns_jobs():
    """Returns the names of the jobs and script tools whose source files can reach the DNS client."""
    graph = sources.c_includes()
    for header in [file for file in graph if file.endswith(".h")]:
        graph[header] = {*graph[header], *{f"{header[:-2]}.c"} & graph.keys()}
    names = dict(re.findall(r'\[JOB_(\w+)\] = \{"([\w-]+)"', (SOURCE / "proto/jobs.c").read_text()))
    found = []
    for file in graph:
        if file.startswith("agent/jobs/") and "agent/dns/client.h" in sources.reachable(graph, file):
            text = (SOURCE / file).read_text()
            found += (
                names[name.upper()] for name in re.findall(r"(?m)^void job_(\w+)\(\s*const struct w", text)
            )
            found += re.findall(r'(?m)^\s*\{"([\w-]+)", \w+, \{', text)
    return sorted(found)


@pytest.fixture
def internet(net):
    """A signed domain, a signed pool, and reverse DNS that is delegated to the domain (RFC 2317)."""
    keys = {zone: Key() for zone in (DOMAIN, PARENT, POOL)}
    servers = {DOMAIN: ONE, PARENT: TWO, POOL: THREE, "arpa": TWO}
    ns = {zone: name_servers(zone, address) for zone, address in servers.items()}
    delegation = {zone: f"{ns[zone]}{zone}. DS {key.ds(zone)}\n" for zone, key in keys.items()}
    net.register(delegation[DOMAIN] + delegation[PARENT], is_signed=True, in_root=ns["arpa"])
    net.zones[ONE] = [Zone(DOMAIN, ns[DOMAIN] + RECORDS, key=keys[DOMAIN])]
    net.zones[TWO] = [
        Zone(PARENT, f"{ns[PARENT]}{delegation[POOL]}@ MX 10 box.{DOMAIN}.", key=keys[PARENT]),
        Zone("arpa", f"{ns['arpa']}3.113.0.203.in-addr CNAME pointer.{DOMAIN}."),
    ]
    pool = f"{ns[POOL]}{LABEL} A {PUBLIC}\nforged CNAME vps.{DOMAIN}."
    net.zones[THREE] = [Zone(POOL, pool, key=keys[POOL])]
    return net


def outcomes(job, name):
    """Returns the result, the mail recipients and the stored files for each request that the job accepts."""
    found = {}
    for request in REQUESTS:
        commands = []
        shutil.rmtree(STATE, ignore_errors=True)
        STATE.mkdir(parents=True)
        with mail_server(TWO, "250 Ok", commands, "SIZE"):
            result = job(name, **request)
        if result != "malformed request\n":
            recipients = sorted(each for each in commands if each.startswith("RCPT"))
            files = {path.name: path.read_bytes() for path in STATE.iterdir() if path.is_file()}
            found[json.dumps(request)] = result, recipients, files
    return found


def test_finds_the_jobs_that_use_dns():
    assert {"mx-lookup", "domain-audit", "absence-notice", "mx-key-check"} <= set(dns_jobs())
    assert "sign-zone" not in dns_jobs()


@pytest.mark.parametrize("name", dns_jobs())
def test_local_domain_changes_no_result(internet, job, name):
    settings = f"public_address {PUBLIC}\nhelo_name vps.{DOMAIN}\nalert_to ana@{PARENT}\nhome {TWO} 25"
    sandbox.write("/etc/resolv.conf", f"nameserver {DNSMASQ}\n")
    with dnsmasq("--cache-size=0", settings, DOMAIN):
        forwarded = outcomes(job, name)
    assert forwarded, "add a request for this job to REQUESTS"
    successes = [
        result for result, *_ in forwarded.values() if isinstance(result, dict) and "failure" not in result
    ]
    assert successes, forwarded
    with dnsmasq(f"--local=/{DOMAIN}/{PARENT}/in-addr.arpa/", settings, DOMAIN):
        assert outcomes(job, name) == forwarded


def test_hidden_policy_host_is_found(net, job, monkeypatch):
    certificate, policy = fake_smtp.Certificate(f"mta-sts.{DOMAIN}"), "version: STSv1\nmode: enforce"
    host(net, {ONE: f"@ MX 10 mail\nmta-sts A {PUBLIC}"})
    monkeypatch.setenv("no_proxy", "*")
    monkeypatch.setenv("CURL_CA_BUNDLE", certificate.chain)
    sandbox.write("/etc/resolv.conf", f"nameserver {DNSMASQ}\n")
    with fake_smtp.Server(PUBLIC, 443, certificate) as server, dnsmasq(f"--local=/{DOMAIN}/"):
        server.has_implicit_tls = True
        server.replies["greeting"] = f"HTTP/1.0 200 OK\nContent-Length: {len(policy) + 1}\n\n{policy}"
        found = job("domain-audit", zone=DOMAIN, tls={"sts_scope": "policy", "relays": []})
    assert (found["tls"]["sts_mode"], found["tls"]["sts_reason"]) == ("enforce", "")


# --- A silent resolver ---


def silent_below(zone):
    """Returns a function for `tamper` that drops the queries for names below `zone`."""

    def tamper(response, is_tcp):
        relation, *_ = response.question[0].name.fullcompare(dns.name.from_text(zone))
        return [] if relation == dns.name.NAMERELN_SUBDOMAIN else None

    return tamper


def questions_to(net, server):
    return {question for address, _, question in net.queries if address == server}


def test_resolver_that_answers_only_from_its_cache_is_waited_for_once(net, job):
    terms = " ".join(f"a:h{number}.{DOMAIN}" for number in range(8))
    hosts = "".join(f"h{number} A 203.0.113.{100 + number}\n" for number in range(8))
    host(net, {ONE: f'@ TXT "v=spf1 {terms} -all"\n{hosts}'})
    net.tamper[RESOLVER] = silent_below(".")
    began = time.monotonic()
    found = job("spf-lookup", domain=DOMAIN, senders=[{"address": "203.0.113.107"}])
    assert found["senders"][0]["is_listed"] and time.monotonic() - began < 12
    assert [each for each in questions_to(net, RESOLVER) if DOMAIN in each] == [f"h0.{DOMAIN}. A"]


def test_silent_first_resolver_is_waited_for_once(net, job):
    """This job does not test the resolvers beforehand."""
    configure(resolvers=f"{THREE} {RESOLVER}")
    host(net, {ONE: f"@ MX 10 mail\nmail A {TWO}"})
    net.tamper[THREE] = silent_below(".")
    with mail_server(TWO, "250 Ok", []):
        assert job("exit-port", relays=[], domains=[DOMAIN])["port"] == "open"
    assert questions_to(net, THREE) == {f"{DOMAIN}. MX"}


def test_one_dead_zone_does_not_condemn_the_resolver(net, job):
    """With port 53 intercepted, the resolver is the only source."""
    net.tamper = {ROOT: refusing, RESOLVER: silent_below(f"dead.{DOMAIN}")}
    commands = []
    host(net, {ONE: f"@ MX 10 mail.dead\n@ MX 20 box\nbox A {TWO}"})
    with mail_server(TWO, "250 Ok", commands):
        assert job("absence-notice", kind="away", name="eva", address=f"eva@{DOMAIN}", duration_s=3700) == {}
    assert "DATA" in commands
