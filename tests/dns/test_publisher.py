# SPDX-License-Identifier: GPL-3.0-or-later
"""Attacks on a publisher: a local user floods its hidden primary, and a thief seizes its name server."""

import os
import re
import resource
import socket

import pytest

from tests.support.community import SECONDS, Community
from tests.support.jobs import run_job
from tests.support.sandbox import wait_until
from tests.support.world import NET, POOL

pytestmark = [pytest.mark.sandbox(seconds=220), pytest.mark.ordered]

XFR_PORT = 42
THIEF, THIEF6 = "203.0.113.66", "2001:db8::66"


@pytest.fixture(scope="module")
def c(build):
    return Community(build, "bridge")


def transfer(machine):
    """Returns the records that the machine's meshd serves, without the closing SOA."""
    dig = f"dig +noall +answer +time=20 +tries=1 -p {XFR_PORT} @127.0.0.1 {POOL} AXFR"
    return [line for line in machine.sh(dig, check=False).splitlines() if not line.startswith(";")][:-1]


def test_ana_publishes_and_relays_for_luz(c):
    c.add_relay("ana", 11)
    c.join("luz", 12, "--relay no --publish no")
    c.befriend("ana", "luz")
    c.setup_publisher("ana", "nsd")
    c.delegate("ana")
    c.host_domains("luz", "luz.example")
    c.run("luz", "meshctl domain add luz.example; meshctl setup home --yes")
    c.set_mx("luz.example", f"10 {c.mx('luz')}.")
    c.wait_for_relays("luz", ["ana"])


def test_idle_connections_neither_use_up_descriptors_nor_shut_out_the_secondary(c):
    ana = c["ana"]
    pid = ana.read(f"/run/meshd@{NET}.pid").strip()
    resource.setrlimit(resource.RLIMIT_NOFILE, (2048, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    with ana.network():
        held = [socket.create_connection(("127.0.0.1", XFR_PORT), timeout=30) for _ in range(1100)]
    try:
        assert transfer(ana)
        assert len(os.listdir(f"/proc/{pid}/fd")) < 200
    finally:
        for connection in held:
            connection.close()


def test_delegation_job_detects_compromised_name_server(c):
    """The thief changes only the addresses of luz's name. The serial and all other records stay."""
    ana, name = c["ana"], c.mx("luz")
    records = [record for record in transfer(ana) if not re.match(rf"{name}\.\s.*\sA\s", record)]
    records += [f"{name}. 60 IN A {THIEF}", f"{name}. 60 IN AAAA {THIEF6}"]
    ana.write("/etc/nsd/thief.zone", "\n".join(records) + "\n")
    ana.write("/etc/nsd/nsd.conf.d/meshd.conf", f"zone:\n name: {POOL}\n zonefile: /etc/nsd/thief.zone\n")
    ana.sh("systemctl restart nsd")
    assert c.dig(name, "A", ana.public) == [THIEF]
    [pool] = run_job(c["luz"], "delegation", pools=[{"pool": POOL, "own_name": name}])["pools"]
    assert pool["servers"][-1]["own_addresses"] == [THIEF, THIEF6]


def test_status_reports_compromised_name_server(c):
    def is_diagnosed():
        diagnosis = c.query("luz", "check")["domains"][0].get("diagnosis") or {}
        assert diagnosis.get("code") == "ns_misleads", diagnosis
        return True

    wait_until("luz sees the thief's address", is_diagnosed, SECONDS, interval=15)
    assert THIEF in c["luz"].sh("meshctl status")
