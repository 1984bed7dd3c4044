# SPDX-License-Identifier: GPL-3.0-or-later
"""Multi-signer DNSSEC: removing a publisher, and aging zone copies. See publishers.py."""

import time

import pytest

from tests.e2e.publishers import (
    FAKETIME,
    MESHD,
    UNITS,
    query_apex,
    assert_all_validate,
    assert_any_mix_validates,
    create_community,
    finding,
    follow_doctor,
    key_count,
    publish,
    restart_meshd,
    serial,
    set_clock,
)
from tests.support import dnssec
from tests.support.community import SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import POOL

pytestmark = [pytest.mark.sandbox(seconds=350), pytest.mark.ordered]

WARM_UP_SECONDS = 70  # after a minute a publisher replaces its copy in any case (SPEC 10.6)
CUT_OFF_MESHD = """table inet offline {
    chain output { type filter hook output priority 0; meta skuid meshd oifname != lo reject; }
}
"""


@pytest.fixture(scope="module")
def c(build):
    return create_community(build)


def test_three_publishers_turn_dnssec_on(c):
    publish(c, *UNITS)
    assert_all_validate(c)


def test_a_publisher_is_removed(c):
    """Its DS has to stay for a while."""
    dnssec.wait_for_step(c, "ana", "none")
    dnssec.delete_records(c, *c.delegation["rosa"])
    assert not dnssec.printed_ds(c.wait_for_output("ana", "meshctl dnssec", "keep its DS"))
    assert_all_validate(c)


@pytest.mark.remedy("ds_not_validated")
def test_keys_survive_restart_and_bogus_ds_set(c):
    """paz's trust anchor is wrong, which has the same effect as a forged answer."""
    paz = c["paz"]
    paz.write("/etc/root.key", f". DS 12345 13 2 {'ab' * 32}\n")
    restart_meshd(c, "paz")
    assert key_count(c, "paz") == 3
    assert not dnssec.printed_ds(paz.sh("meshctl dnssec"))
    finding(c, "paz", "ds_not_validated")
    paz.write("/etc/root.key", c.signer.ds("."))  # as a new dns-root-data would
    wait_until("paz validates again", lambda: dnssec.pool_state(c, "paz")["step"] != "lookup-failed")


def test_offline_start_with_wrong_clock_keeps_signatures(c):
    """SPEC 10.8. Only meshd is cut off, so the name server can still be queried."""
    ana = c["ana"]
    ana.sh(f"systemctl stop {MESHD}")
    before = serial(c, "ana")
    ana.run("nft", "-f", "-", input=CUT_OFF_MESHD)
    set_clock(ana, "-90d")
    ana.sh(f"{FAKETIME} systemctl start {MESHD}")
    warm_up_end = time.monotonic() + WARM_UP_SECONDS
    c.wait_for_finding("ana", "ds_not_validated")
    time.sleep(max(0, warm_up_end - time.monotonic()))  # nothing should happen, so we cannot poll
    assert serial(c, "ana") == before
    set_clock(ana, "+0")
    ana.run("nft", "delete table inet offline")
    ana.sh("meshctl check", check=False)
    wait_until("ana signs again", lambda: serial(c, "ana") != before, SECONDS)
    assert_all_validate(c)


@pytest.mark.remedy("ds_wrong/unused")
def test_the_ds_of_the_removed_publisher_is_deleted(c):
    dnssec.wait_for_step(c, "ana", "remove-ds")
    assert finding(c, "ana", "ds_wrong/unused")["member"]["name"] == "rosa"
    dnssec.delete_records(c, *dnssec.wait_for_ds(c, "ana", 1))
    c["rosa"].sh(f"systemctl stop knot {MESHD}")
    assert_all_validate(c)
    dnssec.wait_for_keys(c, ("ana", "paz"), 2)
    assert_all_validate(c)


def test_resolvers_validate_diverged_27_day_old_zones(c):
    """Sets the signers' clocks back, because not all resolvers' clocks can be advanced."""
    for name in ("paz", "ana"):
        set_clock(c[name], "-27d")
        restart_meshd(c, name, FAKETIME)
    c["paz"].sh(f"systemctl stop {MESHD}")
    host = f"ana-{c.names[0][:8]}.{POOL}"
    c.configure("ana", "name", "other")
    other = host.replace("ana", "other", 1)
    wait_until("ana's copy has a new name", lambda: c.dig(other, "A", c["ana"].public) == [c["ana"].public])
    c.names.append(other)
    c["ana"].sh(f"systemctl stop {MESHD}; systemctl restart nsd")
    c["paz"].sh("systemctl restart pdns")
    for name in ("ana", "paz"):
        wait_until(f"{name} serves its saved copy", lambda: c.dig(POOL, "SOA", c[name].public))
    assert query_apex(c, "paz", "SOA")[0][0].expire == 28 * dnssec.DAY
    c.resolvers.restart()
    assert_all_validate(c)
    assert_any_mix_validates(c, "ana", "paz")


@pytest.mark.remedy("ns_faulty/expiring")
def test_warns_about_expiring_signatures(c):
    c["rosa"].sh(f"systemctl start {MESHD}")
    assert finding(c, "rosa", "ns_faulty/expiring")["count"] == 2
    for name in ("ana", "paz"):
        follow_doctor(c, name)

    def are_renewed():
        servers = dnssec.pool_state(c, "ana")["servers"]
        return [server.get("days_left", 0) >= 29 for server in servers] == [True, True]

    wait_until("both zones are re-signed", are_renewed, SECONDS, interval=2)
