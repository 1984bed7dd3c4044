# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for a third-party secondary name server for the pool."""

import re

import pytest

from tests.e2e.remedies.helpers import delete_record, dump_pool, nsd_zone, write_zone
from tests.support.world import EXTERNAL, POOL, POOL_PARENT

pytestmark = [pytest.mark.sandbox(seconds=200), pytest.mark.ordered, pytest.mark.usefixtures("fast_clock")]

SECONDARY_CONF, SECONDARY_ZONE = "/etc/nsd/nsd.conf.d/pool.conf", "/var/lib/nsd/pool"


@pytest.mark.remedy("ns_faulty/stale")
def test_a_secondary_no_longer_transfers_the_zone(community, operator):
    """The secondary transfers from ana's NSD. A stale zone is reported after three minutes."""
    ana, secondary = community["ana"], community.external

    def allow_transfers(_):
        ana.sh(f"echo '\tprovide-xfr: {EXTERNAL} NOKEY' >>/etc/nsd/nsd.conf.d/meshd.conf")
        ana.sh("systemctl restart nsd")
        secondary.write(
            SECONDARY_CONF, nsd_zone(POOL, SECONDARY_ZONE, f"request-xfr: AXFR {ana.public} NOKEY")
        )
        secondary.sh("systemctl restart nsd")

    write_zone(secondary, SECONDARY_ZONE, dump_pool(ana))
    secondary.write(SECONDARY_CONF, nsd_zone(POOL, SECONDARY_ZONE))
    secondary.sh("systemctl restart nsd")
    community.add_records(POOL_PARENT, f"{POOL}. NS mail.outside.example.")
    operator.add_manual_step("ns_faulty/stale", allow_transfers)
    operator.repair("luz")


@pytest.mark.remedy("ns_misleads")
def test_secondary_returns_unknown_address(community, operator):
    secondary, mx = community.external, community.mx("luz")
    address_record = rf"^({mx}\.\s+\d+\s+IN\s+A\s+).*"
    zone = re.sub(address_record, r"\g<1>203.0.113.66", dump_pool(community["ana"]), flags=re.M)
    write_zone(secondary, "/etc/nsd/forged", zone)
    secondary.write(SECONDARY_CONF, nsd_zone(POOL, "/etc/nsd/forged"))
    secondary.sh("systemctl restart nsd")
    operator.add_manual_step("ns_misleads", lambda finding: delete_record(community, finding))
    operator.repair("luz")
