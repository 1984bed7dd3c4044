# SPDX-License-Identifier: GPL-3.0-or-later
"""A home that sends through one exit adds another, while receivers cache its SPF record (SPEC 9.11)."""

import time

import pytest

from tests.e2e import outbound_setup
from tests.e2e.scenario import LUZ
from tests.support.community import CONF, SECONDS, Community
from tests.support.sandbox import wait_until

pytestmark = pytest.mark.sandbox(seconds=105)

TTL_SECONDS = 20  # of all records in the lab


@pytest.fixture(scope="module")
def community(build):
    community = Community(build)
    community.join("luz", 21, "--public-address 203.0.113.21 --relay no --publish no")
    community.host_domains("luz", LUZ)
    host = f"{community.status('luz')['mx_label']}.{LUZ}"
    records = [f"@ MX 10 {host}.", '@ TXT "v=spf1 -all"']
    for number, name in enumerate(("ana", "rosa"), start=11):
        community.add_relay(name, number, "luz")
        community.run(name, "meshctl setup exit --yes")
        records.append(f"{host}. A {community[name].public}")
    community.set_zone(LUZ, "\n".join(records))
    community.run("luz", f"meshctl domain add {LUZ}")
    return community


def test_second_exit_is_added_only_once_the_old_spf_record_has_expired(community):
    luz = community["luz"]

    def set_up(exits):
        return luz.sh(f"{outbound_setup.SETUP} {exits}", check=False)

    def has_added_rosa():
        output = set_up("ana rosa")
        assert ("exit rosa" in luz.read(CONF)) != ("Nothing was changed" in output), output
        return "exit rosa" in luz.read(CONF)

    outbound_setup.publish_spf(community, set_up("ana"))
    assert "relayhost" in set_up("ana")
    output = set_up("ana rosa")
    started = time.monotonic()
    outbound_setup.publish_spf(community, output)
    wait_until("a rerun succeeds", has_added_rosa, SECONDS, interval=2)
    assert time.monotonic() - started > TTL_SECONDS - 1  # meshd counts whole seconds
