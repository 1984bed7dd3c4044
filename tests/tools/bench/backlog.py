# SPDX-License-Identifier: GPL-3.0-or-later
"""Drains the same backlog over the same slow link, from our relay and from Postfix with TLS reuse.

It is a suite of its own because other work on the machine distorts the ratio.
"""

import statistics

from tests.support import sandbox
from tests.support.community import INGRESS, RELAY_CONFIG
from tests.tools.bench import peers
from tests.tools.bench.lab import ROUND_TRIP_MS, Lab
from tests.tools.bench.plot import REUSING
from tests.tools.bench.report import RATIO, Figure, number, ratio

MESSAGES, ROUNDS = 300, 3
QUICK = 100, 1


def start_peer(lab, connections):
    peer = lab.add_machine("reuse", 61, "bridge")
    peer.sh(f"postconf -e relay_initial_destination_concurrency={connections}")
    peer.sh(f"postconf -e relay_destination_concurrency_limit={connections}")
    peers.start_reusing_postfix(peer, "luz.example", lab["luz"].vpn)


def fill_queue(lab, relay, count, config):
    def count_deferred():
        return lab.count_queued(relay, "luz", "deferred", config)

    lab.inject(relay, "luz", count)
    sandbox.wait_until("all mail is deferred", lambda: count_deferred() == count, interval=1)


def drain_rate(lab, machine, command, count):
    """Runs the command that releases the backlog. Returns messages per second, from the first arrival."""
    with lab.added_latency("luz", ROUND_TRIP_MS):
        lab[machine].sh(command)
        sandbox.wait_until("all mail has arrived", lambda: lab.count_mail("luz") >= count)
    first, last = lab.first_arrival("luz"), lab.take_mail("luz", count)
    return (count - 1) / (last - first)


def drain_ours(lab, count):
    lab["luz"].sh(f"systemctl stop {INGRESS}")
    fill_queue(lab, "ana", count, RELAY_CONFIG)
    return drain_rate(lab, "luz", f"systemctl start {INGRESS}", count)


def drain_peer(lab, count):
    def defer(transports):
        lab["reuse"].sh(f"postconf -e defer_transports={transports}; touch -d -9sec /etc/postfix/main.cf")
        lab["reuse"].sh("systemctl restart postfix")

    defer("relay")
    fill_queue(lab, "reuse", count, "/etc/postfix")
    defer("")
    return drain_rate(lab, "reuse", "postqueue -f", count)


def run(options):
    count, rounds = QUICK if options.quick else (MESSAGES, ROUNDS)
    lab = Lab(options.build, {"luz": ["ana"]})
    limit = lab["ana"].sh(f"postconf -c {RELAY_CONFIG} -h mesh_destination_concurrency_limit 2>/dev/null")
    connections = int(limit)
    start_peer(lab, connections)

    rates = [(drain_ours(lab, count), drain_peer(lab, count)) for _ in range(rounds)]
    reused = peers.reused_share(lab["reuse"])
    assert reused > 0.5, reused
    ours, theirs = map(statistics.median, zip(*rates))
    ratios = [our / their for our, their in rates]
    yield Figure(
        f"Draining over {connections} connections, {ROUND_TRIP_MS} ms round trip, vs. {REUSING}",
        ratio(ours, theirs),
        RATIO,
        at_least=0.75,
        note=f"{number(ours)} vs. {number(theirs)} per second; "
        f"rounds: {number(min(ratios))} to {number(max(ratios))}",
        is_timed=True,
    )
    yield Figure(f"{REUSING}: backlog delivered over a reused connection", 100 * reused, "%")
