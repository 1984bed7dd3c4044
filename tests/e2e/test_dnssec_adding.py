# SPDX-License-Identifier: GPL-3.0-or-later
"""Multi-signer DNSSEC: adding a publisher, and publisher failures. See publishers.py."""

import re
import time

import pytest

from tests.e2e.publishers import (
    FAKETIME,
    UNITS,
    query_apex,
    assert_all_validate,
    assert_any_mix_validates,
    create_community,
    finding,
    follow_doctor,
    key_count,
    printed_delegation,
    publish,
    restart_meshd,
    set_clock,
    set_up,
)
from tests.support import dnssec
from tests.support.community import SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import NET, POOL, POOL_PARENT

pytestmark = [pytest.mark.sandbox(seconds=270), pytest.mark.ordered]


@pytest.fixture(scope="module")
def c(build):
    return create_community(build)


def test_two_publishers_turn_dnssec_on(c):
    publish(c, "ana", "rosa")
    assert_all_validate(c)
    assert_any_mix_validates(c, "ana", "rosa")


def test_publisher_without_ds_is_excluded_from_dnskey_set(c):
    """paz's card now has a DNSKEY. Setup prints her DS record but no NS record yet (SPEC 10.1)."""
    output = set_up(c, "paz")
    assert len(dnssec.printed_ds(output)) == 1 and not printed_delegation(output)
    restart_meshd(c, "ana")
    assert key_count(c, "ana") == key_count(c, "rosa") == 2


def test_a_publisher_is_added(c):
    c.add_records(POOL_PARENT, *dnssec.wait_for_ds(c, "paz", 1))
    dnssec.wait_for_step(c, "paz", "wait-to-add-ns")
    assert not printed_delegation(c.setup_publisher("paz", UNITS["paz"]))
    assert_all_validate(c)
    dnssec.wait_for_keys(c, UNITS, 3)
    dnssec.pool_state(c, "paz")
    assert_all_validate(c)


def test_resolvers_validate_while_publisher_is_down(c):
    """Runs while paz is waiting to add her NS record, to save time."""
    c["rosa"].sh("systemctl stop knot")
    c.resolvers.restart()
    assert_all_validate(c)
    c["rosa"].sh("systemctl start knot")


def test_new_publisher_joins_delegation(c):
    dnssec.wait_for_step(c, "paz", "add-ns")
    c.delegation["paz"] = printed_delegation(set_up(c, "paz"))
    c.add_records(POOL_PARENT, *c.delegation["paz"])
    assert_all_validate(c)
    c.resolvers.restart()
    assert_all_validate(c)
    assert_any_mix_validates(c, *UNITS)


def test_ldns_accepts_each_copy(c):
    for name in UNITS:
        c[name].sh(f"dig +noall +answer -p 42 @127.0.0.1 {POOL} AXFR | ldns-verify-zone")


@pytest.mark.remedy("ns_faulty")
def test_a_name_server_without_signatures_is_a_warning(c):
    ana = c["ana"]
    records = ana.sh(f"dig +noall +answer +onesoa -p 42 @127.0.0.1 {POOL} AXFR | grep -v 'RRSIG\\|NSEC3'")
    ana.write("/etc/nsd/unsigned", re.sub(r"(hostmaster\S+) \d+", r"\1 1", records))
    ana.write("/etc/nsd/nsd.conf.d/meshd.conf", f"zone:\n name: {POOL}\n zonefile: /etc/nsd/unsigned\n")
    ana.sh("systemctl restart nsd")
    assert finding(c, "paz", "ns_faulty")["detail"] == "unsigned"
    assert not dnssec.printed_ds(c["paz"].sh("meshctl dnssec"))
    follow_doctor(c, "ana")
    dnssec.wait_for_step(c, "paz", "none")


def test_broken_signer_stops_serving_zone_until_fixed(c):
    """Days pass, and nothing in the zone changes."""
    ana = c["ana"]
    set_clock(ana, "+0")
    restart_meshd(c, "ana", FAKETIME)
    ana.sh(f"chmod g-r /etc/meshd/{NET}/key")
    set_clock(ana, "+3d")
    c.wait_for_finding("ana", "zone_update_failed")
    # The finding may be from an update that failed before meshd saw the clock change.
    c.wait_for_output("ana", f"dig -p 42 @127.0.0.1 {POOL} SOA", "REFUSED")
    assert_all_validate(c)
    ana.sh(f"chmod g+r /etc/meshd/{NET}/key")

    def is_renewed():
        return query_apex(c, "ana", "SOA")[1][0].expiration > time.time() + 32 * dnssec.DAY

    wait_until("ana serves new signatures", is_renewed, SECONDS)
    assert_any_mix_validates(c, "ana", "paz")
