# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for the pool's delegation and name servers. Halfway, rosa becomes the second publisher."""

import re

import pytest

from tests.e2e.remedies.helpers import delete_record, dump_pool, leave, nsd_zone, write_zone
from tests.e2e.remedies.relay_faults import wait_for_state
from tests.support import sandbox
from tests.support.world import NET, POOL, POOL_PARENT

pytestmark = [pytest.mark.sandbox(seconds=260), pytest.mark.ordered, pytest.mark.usefixtures("fast_clock")]

NSD_CONF = "/etc/nsd/nsd.conf.d/meshd.conf"


@pytest.mark.remedy("pool_not_delegated")
def test_the_delegation_is_lost(community, operator):
    community.set_zone(POOL_PARENT, "")
    operator.repair("luz")


@pytest.mark.remedy("pool_down")
def test_name_server_stopped(community, operator):
    community["ana"].sh("systemctl stop nsd")
    operator.repair("luz")


@pytest.mark.remedy("pool_down")
def test_the_name_server_stopped_before_meshd_started(community, operator):
    community["ana"].sh("systemctl stop nsd")
    community["luz"].sh(f"systemctl restart meshd@{NET}")
    operator.repair("luz")


@pytest.mark.remedy("own_ns_faulty/down")
def test_name_server_config_missing(community, operator):
    community["ana"].sh(f"rm {NSD_CONF}; systemctl restart nsd")
    operator.repair("ana")


@pytest.mark.remedy("ns_misleads/no_address")
def test_name_server_serves_handwritten_zone(community, operator):
    """The usual date-based serial is higher than meshd's, which is a Unix timestamp."""
    ana = community["ana"]
    zone = f"$ORIGIN {POOL}.\n$TTL 60\n@ SOA a b 2026122201 60 30 2419200 5\n@ NS a\na A {ana.public}\n"
    write_zone(ana, "/etc/nsd/by-hand", zone)
    ana.write(NSD_CONF, nsd_zone(POOL, "/etc/nsd/by-hand"))
    ana.sh("systemctl restart nsd")
    operator.repair("luz")


@pytest.mark.remedy("single_name_server")
def test_the_pool_has_one_name_server(operator):
    operator.repair("luz")


@pytest.mark.remedy("own_ns_faulty")
def test_publisher_missing_from_delegation(community, operator):
    community.set_zone(POOL_PARENT, re.sub(".*rosa-.*", "", community.zones[POOL_PARENT]))
    operator.repair("rosa")


@pytest.mark.remedy("ns_faulty/down")
def test_one_of_two_name_servers_stopped(community, operator):
    community["rosa"].sh("systemctl stop nsd")
    operator.repair("luz")


@pytest.mark.remedy("relay_not_connected")
def test_a_relay_and_publisher_is_unplugged(community, one_fault):
    rosa = community.members.pop("rosa")
    sandbox.run("ip", "link", "set", "wan-rosa", "nomaster")
    community.check("luz")
    wait_for_state(community, "rosa", "broken")
    one_fault.verify()  # now that her name server and canaries have both failed
    community.wait_for_status("luz", "is not responding either")
    finding = community.wait_for_finding("luz", "relay_not_connected")
    assert finding["remedy"].startswith("Check that rosa is running")
    host = re.search(r"delete the NS record that points to (rosa-\S+)\. ", finding["remedy"])[1]
    assert f"NS {host}." in community.zones[POOL_PARENT]

    sandbox.run("ip", "link", "set", "wan-rosa", "master", "wan")
    community.members["rosa"] = rosa
    rosa.sh(f"systemctl restart tinc@{NET} meshd@{NET}")  # as a reboot would
    community.check("luz")
    wait_for_state(community, "rosa", "verified")


@pytest.mark.remedy("own_ns_faulty/no_transfer")
def test_a_name_server_no_longer_transfers_the_zone(community, operator):
    rosa = community["rosa"]
    write_zone(rosa, "/etc/nsd/old", dump_pool(rosa))
    rosa.write(NSD_CONF, nsd_zone(POOL, "/etc/nsd/old"))
    rosa.sh(f"systemctl restart nsd meshd@{NET}")
    operator.repair("rosa")


@pytest.mark.remedy("ns_faulty/abandoned", "friend_left")
def test_former_publisher_still_in_delegation(community, operator):
    """rosa follows doc/how-to/pool.md but forgets to remove her NS record."""
    community.run("luz", "meshctl check")
    community.run("rosa", "systemctl stop nsd")  # NSD would keep serving a zone that lists her
    community.run("rosa", "meshctl config set publish no")  # until then she stays a relay
    leave(community, "rosa")
    community.run("rosa", f"systemctl stop meshd@{NET}")
    operator.gone.add("rosa")
    operator.add_manual_step("ns_faulty/abandoned", lambda finding: delete_record(community, finding))
    operator.repair("luz")
