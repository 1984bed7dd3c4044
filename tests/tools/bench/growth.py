# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures how a publisher, the busiest kind of member, scales with the community.

Memory and zone figures come from a real meshd and NSD, with the cards preloaded into the state DB. Beacons
are hours apart, so traffic and jobs are counted in the core, in virtual time (idle_bench.c). Only idle.py
measures the CPU cost of jobs.
"""

import itertools
import json
import re
import shutil
import statistics
import time

import dns.message
import dns.query

from tests.support import sandbox
from tests.support.community import Community
from tests.support.world import NET, POOL
from tests.tools.bench.lab import MESHD, seconds_until
from tests.tools.bench.report import RATIO, Figure, number
from tests.tools.bench.usage import private_mib

SIZES = (10, 100, 1000)
XFR_PORT, HOUR_SECONDS = 42, 3600
SIGNING = "Time to sign an urgent change, ms"


def idle_costs(build, size):
    hour = json.loads(sandbox.run(build.path("tests/tools/bench/idle_bench"), str(size)).stdout)
    return {
        "Idle traffic per friend, B/s": hour["received_bytes"] / HOUR_SECONDS,
        "Core CPU time excluding jobs, ms/hour": hour["cpu_ms"],
        "Jobs per hour": hour["jobs"],
    }


class Publisher:
    """The publisher ana. She needs one real friend, or she would wait a minute before publishing."""

    def __init__(self, build):
        self.build, self.community = build, Community(build, vpn="bridge")
        self.ana = self.community.join("ana", 11, "--public-address 203.0.113.11")
        self.community.join("luz", 21, "--public-address 203.0.113.21 --publish no")
        self.community.befriend("ana", "luz")
        for name in ("ana", "luz"):  # a member's only relay is never withdrawn
            self.community.setup_relay(name)
        self.community.setup_publisher("ana", "nsd")
        # Make probes of the simulated relays fail immediately.
        self.ana.sh("for host in $(seq 100 150); do ip route add unreachable 203.0.113.$host; done")
        self.friends, self.changes = self.ana.read(f"/etc/meshd/{NET}/friends"), itertools.count()

    def serial(self, server="127.0.0.1", port=XFR_PORT):
        with self.ana.network():
            answer = dns.query.udp(dns.message.make_query(POOL, "SOA"), server, 10, port).answer
        return answer[0][0].serial if answer else 0

    def count_records(self):
        transfer = self.ana.sh(f"dig +noall +answer @127.0.0.1 -p {XFR_PORT} {POOL} AXFR", check=False)
        return len(transfer.splitlines())

    def transfer_bytes(self):
        """Returns the size of the DNS messages in an AXFR, which is what NSD requests after each change."""
        summary = self.ana.sh(f"dig +noall +stats @127.0.0.1 -p {XFR_PORT} {POOL} AXFR")
        return int(re.search(r"XFR size: .* bytes (\d+)", summary)[1])

    def load(self, size):
        state_db = f"{sandbox.SCRATCH}/state-{size}.db"
        friends = sandbox.run(self.build.path("tests/dns/large-community"), state_db, str(size)).stdout
        self.ana.sh(f"systemctl stop {MESHD}")
        shutil.copyfile(state_db, self.ana.path(f"/var/lib/meshd/{NET}/state.db"))
        self.ana.write(f"/etc/meshd/{NET}/friends", self.friends + friends)
        self.ana.sh(f"systemctl start {MESHD}")
        sandbox.wait_until("the zone has all members", lambda: self.count_records() > 2 * size)

    def time_a_change(self):
        """Returns the ms until meshd has signed a new zone. Fails unless NSD then serves it."""
        time.sleep(1.5)  # meshd and NSD each process at most one change per second
        before, change = self.serial(), next(self.changes)
        self.community.configure("ana", "name", f"ana{change}")
        self.community.configure("ana", "drain", "no" if change % 2 else "yes")  # which makes it urgent
        self.ana.sh(f"systemctl reload {MESHD}")
        signed = seconds_until(lambda: self.serial() != before, 30, interval=0.005)
        sandbox.wait_until("NSD serves the zone", lambda: self.serial(self.ana.public, 53) > before, 30)
        return 1000 * signed

    def costs(self, size):
        self.load(size)
        signed_ms = statistics.median(self.time_a_change() for _ in range(3))
        return {
            "meshd memory, MiB": private_mib(int(self.ana.read(f"/run/{MESHD}.pid"))),
            "Records in the zone": self.count_records(),
            SIGNING: signed_ms,
            "Zone transfer, kB": self.transfer_bytes() / 1000,
        }


def run(options):
    """Each figure is the growth from 100 to 1,000 members. Its note has the values."""
    publisher = Publisher(options.build)
    costs = [{**publisher.costs(size), **idle_costs(options.build, size)} for size in SIZES]
    for name in costs[0]:
        values = [cost[name] for cost in costs]
        note, is_timed = " / ".join(map(number, values)), name == SIGNING
        yield Figure(name, values[2] / values[1], RATIO, at_most=10, note=note, is_timed=is_timed)
