# SPDX-License-Identifier: GPL-3.0-or-later
"""Drains the same backlog over the same slow link, from our relay and from Postfix.

It is a suite of its own because other work on the machine distorts the ratios. Each entry in ROWS yields
figures.
"""

from typing import NamedTuple

from tests.support import sandbox
from tests.support.community import INGRESS, RELAY_CONFIG
from tests.tools.bench import peers
from tests.tools.bench.lab import FAR_ROUND_TRIP_MS, MESSAGE_BYTES, ROUND_TRIP_MS, Lab
from tests.tools.bench.names import OURS, POSTFIX, REUSING
from tests.tools.bench.report import against_best_postfix, isolated

QUICK_MESSAGES = 40
DRAIN_SECONDS_MAX = 300
FILTER_SECONDS = 0.5

# A policy service that takes its time over each message, and then accepts it.
SLOW_FILTER = f"""#!/bin/sh
while read -r line; do
    [ -n "$line" ] || {{ sleep {FILTER_SECONDS}; printf 'action=dunno\\n\\n'; }}
done
"""


class Backlog(NamedTuple):
    count: int
    size_bytes: int = MESSAGE_BYTES
    round_trip_ms: int = ROUND_TRIP_MS


def fill_queue(lab, relay, backlog, config):
    def count_deferred():
        return lab.count_queued(relay, "luz", "deferred", config)

    lab.inject(relay, "luz", backlog.count, size_bytes=backlog.size_bytes)
    sandbox.wait_until("all mail is deferred", lambda: count_deferred() == backlog.count, interval=1)


def drain(lab, machine, command, backlog):
    """Runs the command that releases the backlog. Returns the seconds from the first arrival to the last."""
    count = backlog.count
    with lab.distant("luz", round_trip_ms=backlog.round_trip_ms):
        lab[machine].sh(command)
        sandbox.wait_until("all mail has arrived", lambda: lab.count_mail("luz") >= count, DRAIN_SECONDS_MAX)
    assert lab.count_distinct_mail("luz") == lab.count_mail("luz") == count
    first, last = lab.first_arrival("luz"), lab.take_mail("luz", count)
    return last - first


def drain_ours(lab, backlog):
    lab["luz"].sh(f"systemctl stop {INGRESS}")
    fill_queue(lab, "ana", backlog, RELAY_CONFIG)
    return drain(lab, "luz", f"systemctl start {INGRESS}", backlog)


def drain_peer(lab, name, backlog):
    def defer(transports):
        lab[name].sh(f"postconf -e defer_transports={transports}; touch -d -9sec /etc/postfix/main.cf")
        lab[name].sh("systemctl restart postfix")

    defer("relay")
    fill_queue(lab, name, backlog, "/etc/postfix")
    defer("")
    return drain(lab, name, "postqueue -f", backlog)


def compare(lab, backlog, details, key, at_most):
    """Each contender opens as many connections as it does by default."""
    if lab.is_quick:
        backlog = backlog._replace(count=QUICK_MESSAGES)
    seconds = {
        OURS: drain_ours(lab, backlog),
        POSTFIX: drain_peer(lab, "plain", backlog),
        REUSING: drain_peer(lab, "reuse", backlog),
    }
    if not lab.is_quick:
        peers.assert_only_one_reuses(lab["reuse"], lab["plain"])
    return against_best_postfix(f"A backlog of {backlog.count:,} messages{details}", seconds, key, at_most)


def large_backlog(lab):
    yield compare(lab, Backlog(5000), "", "backlog", 0.5)


def other_sizes(lab):
    yield compare(lab, Backlog(150, 2000), " of 2 kB", "backlog_small", 1)
    yield compare(lab, Backlog(200, 300_000), " of 300 kB", "backlog_large", 1)


def far_home(lab):
    backlog = Backlog(300, round_trip_ms=FAR_ROUND_TRIP_MS)
    yield compare(lab, backlog, f", {FAR_ROUND_TRIP_MS} ms round trip", "backlog_far", 1)


def slow_filter(lab):
    """There is no target, because we give the server fewer messages at a time than Postfix does."""

    def set_restriction(restriction):
        lab["luz"].run("postconf", "-e", f"smtpd_end_of_data_restrictions = {restriction}")
        lab["luz"].sh("touch -d -9sec /etc/postfix/main.cf; systemctl reload postfix")

    lab["luz"].write("/etc/postfix/slow-filter", SLOW_FILTER)
    service = "slow unix - n n - 0 spawn user=nobody argv=/bin/sh /etc/postfix/slow-filter"
    lab["luz"].run("postconf", "-M", f"slow/unix = {service}")
    set_restriction("check_policy_service unix:private/slow")
    try:
        yield compare(lab, Backlog(200), f", filtered for {FILTER_SECONDS} s each", "backlog_filter", None)
    finally:
        set_restriction("")


ROWS = {"backlog": large_backlog, "backlog_size": other_sizes, "backlog_far": far_home, "filter": slow_filter}


def run(options):
    lab = Lab(options.build, {"luz": ["ana"]}, is_quick=options.quick)
    lab["luz"].sh("postconf -e in_flow_delay=0; systemctl reload postfix")
    peers.start_postfix(lab.add_machine("plain", 62, "bridge"), "luz.example", lab["luz"].vpn)
    peers.start_reusing_postfix(lab.add_machine("reuse", 63, "bridge"), "luz.example", lab["luz"].vpn)
    lab.assert_congestion_control()
    for name, row in ROWS.items():
        if name in options.only or not options.only:
            lab.take_mail("luz", 0)  # discard leftovers from a failed row
            yield from isolated(name, row(lab))
