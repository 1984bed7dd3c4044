# SPDX-License-Identifier: GPL-3.0-or-later
"""Drains the same backlog over the same slow link, from our relay and from Postfix.

It is a suite of its own because other work on the machine distorts the ratios. Each entry in ROWS yields
figures.
"""

from tests.support import sandbox
from tests.support.community import INGRESS, RELAY_CONFIG
from tests.tools.bench import peers
from tests.tools.bench.lab import ROUND_TRIP_MS, Lab
from tests.tools.bench.names import OURS, POSTFIX, REUSING
from tests.tools.bench.report import RATIO, Figure, against_best_postfix, isolated, number, ratio

MESSAGES, LARGE_BACKLOG = 300, 5000
QUICK_MESSAGES = 100
DRAIN_SECONDS_MAX = 300


def start_peer(lab, name, address_number, start, connections=None):
    """Without `connections`, the peer has Postfix's defaults: five at first, and soon 20."""
    peer = lab.add_machine(name, address_number, "bridge")
    if connections:
        peer.sh(f"postconf -e relay_initial_destination_concurrency={connections}")
        peer.sh(f"postconf -e relay_destination_concurrency_limit={connections}")
    start(peer, "luz.example", lab["luz"].vpn)
    lab.assert_congestion_control()


def fill_queue(lab, relay, count, config):
    def count_deferred():
        return lab.count_queued(relay, "luz", "deferred", config)

    lab.inject(relay, "luz", count)
    sandbox.wait_until("all mail is deferred", lambda: count_deferred() == count, interval=1)


def drain(lab, machine, command, count):
    """Runs the command that releases the backlog. Returns the seconds from the first arrival to the last."""
    with lab.distant("luz"):
        lab[machine].sh(command)
        sandbox.wait_until("all mail has arrived", lambda: lab.count_mail("luz") >= count, DRAIN_SECONDS_MAX)
    assert lab.count_distinct_mail("luz") == lab.count_mail("luz") == count
    first, last = lab.first_arrival("luz"), lab.take_mail("luz", count)
    return last - first


def drain_ours(lab, count):
    lab["luz"].sh(f"systemctl stop {INGRESS}")
    fill_queue(lab, "ana", count, RELAY_CONFIG)
    return drain(lab, "luz", f"systemctl start {INGRESS}", count)


def drain_peer(lab, name, count):
    def defer(transports):
        lab[name].sh(f"postconf -e defer_transports={transports}; touch -d -9sec /etc/postfix/main.cf")
        lab[name].sh("systemctl restart postfix")

    defer("relay")
    fill_queue(lab, name, count, "/etc/postfix")
    defer("")
    return drain(lab, name, "postqueue -f", count)


def equal_connections(lab):
    """Limits Postfix to as many connections as our relay opens."""
    count = QUICK_MESSAGES if lab.is_quick else MESSAGES
    limit = lab["ana"].sh(f"postconf -c {RELAY_CONFIG} -h mesh_destination_concurrency_limit 2>/dev/null")
    connections = int(limit)
    start_peer(lab, "limited", 61, peers.start_reusing_postfix, connections)

    ours = (count - 1) / drain_ours(lab, count)
    theirs = (count - 1) / drain_peer(lab, "limited", count)
    reused = peers.reused_share(lab["limited"])
    assert reused > 0.5, reused
    yield Figure(
        f"Draining over {connections} connections, {ROUND_TRIP_MS} ms round trip, vs. {REUSING}",
        ratio(ours, theirs),
        RATIO,
        at_least=0.75,
        note=f"{number(ours)} vs. {number(theirs)} per second",
        is_timed=True,
    )


def large_backlog(lab):
    """Each contender opens as many connections as it does by default."""
    count = QUICK_MESSAGES if lab.is_quick else LARGE_BACKLOG
    start_peer(lab, "plain", 62, peers.start_postfix)
    start_peer(lab, "reuse", 63, peers.start_reusing_postfix)
    seconds = {
        OURS: drain_ours(lab, count),
        POSTFIX: drain_peer(lab, "plain", count),
        REUSING: drain_peer(lab, "reuse", count),
    }
    peers.assert_only_one_reuses(lab["reuse"], lab["plain"])
    yield against_best_postfix(f"A backlog of {count:,} messages", seconds, "backlog")


ROWS = {"connections": equal_connections, "backlog": large_backlog}


def run(options):
    lab = Lab(options.build, {"luz": ["ana"]}, is_quick=options.quick)
    lab["luz"].sh("postconf -e in_flow_delay=0; systemctl reload postfix")
    for name, row in ROWS.items():
        if name in options.only or not options.only:
            lab.take_mail("luz", 0)  # discard leftovers from a failed row
            yield from isolated(name, row(lab))
