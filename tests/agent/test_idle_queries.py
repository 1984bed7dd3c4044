# SPDX-License-Identifier: GPL-3.0-or-later
"""The DNS queries of a healthy home's periodic jobs. `dev/bench idle` counts those of a whole machine."""

import pytest

from tests.agent.dns_rig import DOMAIN, MEMBER_NAME, POOL, configure, name_servers
from tests.agent.scripted_dns import ONE, PUBLIC, THREE, TWO, Key, Zone
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=5)

LABEL = MEMBER_NAME.partition(".")[0]


def steady_jobs(domain):
    """Returns (job, runs per day, request) for the steady intervals in proto/jobs.c."""
    return [
        ("mx-lookup", 24, {"domains": [domain]}),
        ("helo-lookup", 24, {"own_key": f"{LABEL}3umoos6atft6jvrqtosq2xy53sdgiesvgg4insunsq"}),
        ("spf-lookup", 48, {"domain": domain, "senders": [{"address": TWO}]}),
        ("domain-audit", 144, {"zone": domain, "own_label": LABEL}),
        ("pool-dnssec", 144, {"zone": POOL, "pool_dnssec": {"servers": [THREE], "had_ds": False}}),
        ("delegation", 288, {"pools": [{"pool": POOL, "own_name": MEMBER_NAME}]}),
    ]


@pytest.mark.parametrize(
    "domain, is_signed, limit",
    [(DOMAIN, False, 6750), (DOMAIN, True, 11790), (f"home.{DOMAIN}", False, 7020)],
    ids=["plain", "signed", "subdomain"],
)
def test_queries_per_day(net, job, domain, is_signed, limit):
    """Each limit is a quarter more than version 2.8 needs for that zone."""
    key = Key() if is_signed else None
    own, pool = name_servers(DOMAIN, ONE), name_servers(POOL, THREE)
    records = f'{domain}. MX 5 {MEMBER_NAME}.\n{domain}. MX 10 mail\n{domain}. TXT "v=spf1 ip4:{TWO} -all"'
    configure(f"public_address {PUBLIC}", domains=domain)
    sandbox.write(f"{sandbox.SCRATCH}/var/lib/meshd/test/helo-name", "")
    net.register(own + pool + (f"luz DS {key.ds(DOMAIN)}" if key else ""), is_signed)
    net.zones[ONE] = [Zone(DOMAIN, f"{own}{records}\nmail A {PUBLIC}", key=key)]
    net.zones[THREE] = [Zone(POOL, f"{pool}{LABEL} A {TWO}")]
    per_day = {}
    for name, runs, request in steady_jobs(domain):
        net.queries.clear()
        result = job(name, **request)
        assert isinstance(result, dict) and "failure" not in result, result
        per_day[name] = runs * len(net.queries)
    assert sum(per_day.values()) <= limit, per_day
