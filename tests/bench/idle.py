# SPDX-License-Identifier: GPL-3.0-or-later
"""What members pay while no mail comes: a home with four relays, and the relay that also publishes."""

import time

from tests.bench.lab import MESHD, Lab
from tests.bench.report import Figure, number
from tests.bench.usage import cpu_seconds, machine_cpu_seconds, memory_mib
from tests.support.community import INGRESS, RELAY

SETTLE_SECONDS = 60
MEASURED_SECONDS = 300  # the longest interval of the frequent jobs
HOUR_SECONDS = 3600
HOME_LIMIT_SECONDS = 0.0003 * HOUR_SECONDS  # 0.03 % of a processor

# Member: its role, and its units by their names in the table.
MEMBERS = {
    "paz": ("a home", {"meshd and its jobs": MESHD, "ingress": INGRESS}),
    "rosa": ("a relay", {"meshd and its jobs": MESHD, "ingress": INGRESS, "Postfix": RELAY}),
    "ana": ("a publisher", {"meshd and its jobs": MESHD, "ingress": INGRESS, "Postfix": RELAY}),
}


def used_seconds(lab, name):
    """Returns the CPU time so far of a member's whole machine, and then of each of its units."""
    units = MEMBERS[name][1].values()
    return [machine_cpu_seconds(lab[name]), *(cpu_seconds(lab.pid(name, unit)) for unit in units)]


def run(build):
    lab = Lab(build, {"paz", "rosa", "sol", "teo"})
    for name in lab.relays:  # the lab has no timers; this is meshd-relay-config@.timer
        lab[name].sh("while sleep 60; do meshctl relay-config; done >/dev/null 2>&1 &")
    time.sleep(SETTLE_SECONDS)
    began, before = time.monotonic(), {name: used_seconds(lab, name) for name in MEMBERS}
    time.sleep(MEASURED_SECONDS)
    hours = (time.monotonic() - began) / HOUR_SECONDS
    after = {name: used_seconds(lab, name) for name in MEMBERS}

    for name, (role, units) in MEMBERS.items():
        total, *parts = ((end - start) / hours for start, end in zip(before[name], after[name]))
        note = ", ".join(f"{unit} {number(part)}" for unit, part in zip(units, parts))
        limit = HOME_LIMIT_SECONDS if name == "paz" else None
        yield Figure(f"{role}: CPU time of the whole machine", total, "s an hour", at_most=limit, note=note)
    for name, (role, _) in MEMBERS.items():
        meshd_mib, ingress_mib = (memory_mib(lab.pid(name, unit)) for unit in (MESHD, INGRESS))
        note = f"meshd {number(meshd_mib)}, ingress {number(ingress_mib)}"
        yield Figure(f"{role}: resident memory of our daemons", meshd_mib + ingress_mib, "MiB", note=note)
