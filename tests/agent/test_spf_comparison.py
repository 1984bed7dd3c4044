# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares our verdicts on random SPF records with those of pyspf, which many receivers use (SPEC 9.11).

We may abstain, but a listed exit must pass and a rejected one must fail, whatever the message.
"""

import collections
import random

import dns.rcode
import dns.resolver
import pytest
import spf

from tests.agent.dns_rig import DOMAIN, host
from tests.agent.scripted_dns import ONE, RESOLVER
from tests.support.seed import seed_of

pytestmark = pytest.mark.namespaces(seconds=15)

SEED = seed_of(*(f"agent/jobs/dns/spf{part}.c" for part in ("", "_evaluation", "_queries", "_record")))
DOMAINS, INCLUDED = 150, 40
EXITS = ["203.0.113.77", "203.0.113.78", "198.51.100.200", "2001:db8::77"]
LOCAL_PARTS = ["vps", "none"]  # as %{l}, only the first names a host
HOSTS = f"""vps A {EXITS[0]}
vps AAAA {EXITS[3]}
vps TXT "v=spf1 a -all"
far A {EXITS[1]}
six AAAA 2001:db8::78
alias CNAME vps
{EXITS[0]}.list A 127.0.0.2
vps MX 10 vps
far MX 10 far
far MX 20 none
six MX 10 six
alias-mx MX 10 alias
null MX 0 .
""" + "".join(
    f"many MX {number} far\n" for number in range(11)
)
NAMES = "vps vps far far six alias alias-mx null many none none broken %{l} %{i}.list".split()
LENGTHS = [""] * 6 + ["/24", "/31", "//64", "/30//120"]
MISTAKES = f"""
ipv6:{EXITS[3]} ip4:{EXITS[0]}/33 ip4:{EXITS[0]}/24//64 ip4={EXITS[0]} ip4:203.0.113.077 a/33 mx//129
a/024 mx, a:vps a:{EXITS[0]} include include=vps.{DOMAIN} include:vps.{DOMAIN}/24 include:%{{d}} all:x
all=x all/8 exists exists:%{{x}}.{DOMAIN} exists:%(i).{DOMAIN} exists:%{{i}}x ptr/24 exp=
exp=%{{c}}.{DOMAIN} x=% =x -redirect=vps.{DOMAIN} redirect:vps.{DOMAIN} redirect=vps --all v=spf1
""".split()


def random_record(rng):
    def name():
        return f"{rng.choice(NAMES)}.{DOMAIN}"

    def target():
        return f"i{rng.randrange(INCLUDED)}.{DOMAIN}" if rng.random() < 0.8 else name()

    def qualifier():
        return rng.choice([""] * 8 + list("+-~?"))

    weights = {
        lambda: f"{qualifier()}ip4:{rng.choice(EXITS[:3])}{rng.choice(['', '', '/32', '/30'])}": 25,
        lambda: f"{qualifier()}ip6:{EXITS[3]}{rng.choice(['', '/64'])}": 5,
        lambda: f"{qualifier()}{rng.choice(['a', 'mx', 'MX'])}{rng.choice(LENGTHS)}": 12,
        lambda: f"{qualifier()}{rng.choice(['a', 'a', 'mx'])}:{name()}{rng.choice(LENGTHS)}": 25,
        lambda: f"{qualifier()}include:{target()}": 12,
        lambda: f"{qualifier()}exists:{name()}": 3,
        lambda: f"{qualifier()}ptr": 1,
        lambda: f"redirect={target()}": 4,
        lambda: rng.choice([f"exp=why.{DOMAIN}", "ra=postmaster"]): 2,
        lambda: " ".join([f"a:far.{DOMAIN}"] * rng.randint(5, 10)): 3,
        lambda: rng.choice(MISTAKES): 3,
    }
    terms = [make() for make in rng.choices(list(weights), weights.values(), k=rng.randint(0, 6))]
    return " ".join(["v=spf1", *terms, rng.choice(["-all"] * 4 + ["~all", "all", ""])])


def random_zone(rng, labels):
    lines = [HOSTS]
    for label in labels:
        for _ in range(rng.choices([0, 1, 2], [1, 40, 1])[0]):
            record = random_record(rng)
            strings = (f'"{record[start:start + 200]}"' for start in range(0, len(record), 200))
            lines.append(f"{label} TXT {' '.join(strings)}")
        lines += [f"{label} MX 10 {each}" for each in rng.sample(["vps", "far", "six"], rng.randint(0, 2))]
        lines += [f"{label} A {each}" for each in rng.sample(EXITS[:3], rng.randint(0, 1))]
    return "\n".join(lines)


def fail_broken_name(response, is_tcp):
    if response.question[0].name.labels[0] == b"broken":
        response.set_rcode(dns.rcode.SERVFAIL)


def ask_resolver(name, kind, *_):
    """Replaces pyspf's transport, since the scripted resolver serves no reverse zones."""
    if kind == "PTR":
        return [((name, kind), f"vps.{DOMAIN}")]
    return spf.DNSLookup_dnspython(name, kind)


def receivers_results(domain, address):
    queries = (spf.query(i=address, s=f"{local}@{domain}", h=f"vps.{DOMAIN}") for local in LOCAL_PARTS)
    return {query.check()[0] for query in queries}


def test_never_contradicts_pyspf(net, job, monkeypatch):
    resolver = dns.resolver.Resolver(configure=False)
    resolver.nameservers, resolver.cache = [RESOLVER], dns.resolver.Cache()
    monkeypatch.setattr(dns.resolver, "default_resolver", resolver)
    monkeypatch.setattr(spf, "DNSLookup", ask_resolver)
    labels = [f"d{number}" for number in range(DOMAINS)]
    zone = random_zone(random.Random(SEED), labels + [f"i{number}" for number in range(INCLUDED)])
    host(net, {ONE: zone})
    net.tamper = dict.fromkeys((RESOLVER, ONE), fail_broken_name)
    counts = collections.Counter()
    for label in labels:
        domain = f"{label}.{DOMAIN}"
        found = job("spf-lookup", domain=domain, senders=[{"address": each} for each in EXITS])
        if isinstance(found, str):
            assert found == f"broken.{DOMAIN}: SERVFAIL\n"
            continue
        for sender in found["senders"]:
            results = receivers_results(domain, sender["address"])
            for verdict, result in (("is_listed", "pass"), ("is_rejected", "fail")):
                counts[result] += results == {result}
                if sender.get(verdict):
                    counts[verdict] += 1
                    assert results == {result}, f"seed {SEED}: {sender} at {domain}:{found['terms']}"
    assert counts["is_listed"] > counts["pass"] / 2 > 0, "abstains too often"
    assert counts["is_rejected"] > counts["fail"] / 2 > 0, "abstains too often"
