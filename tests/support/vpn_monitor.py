# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes the VPN monitor of an installed system, on the real clock."""

import time

from tests.support.sandbox import wait_until

QUIET_SECONDS = 13  # more than one round


def count_script_runs(sh, share):
    """Makes vpn.sh log its runs, and returns a function that counts them. `sh` runs a command line."""
    sh(f"sed -i '/^follow)/a mkdir -p $run; echo >>$run/runs' {share}/vpn.sh; grep -q /runs {share}/vpn.sh")
    return lambda: len(sh("cat /run/meshd-vpn/*/runs 2>/dev/null || :"))


def assert_repairs_after_going_quiet(sh, share, net):
    def is_quiet():
        now = time.monotonic()
        return now - first_seen.setdefault(count(), now) > QUIET_SECONDS

    count, first_seen = count_script_runs(sh, share), {}
    for fault, query in (
        (f"nft delete table inet meshd_{net}", f"nft list table inet meshd_{net}"),
        (f"ip address flush dev {net} scope global", f"ip address show dev {net} scope global"),
    ):
        wait_until("the VPN monitor is quiet", is_quiet, interval=2)
        sh(fault)
        wait_until(f"`{fault}` is undone", lambda: sh(query), interval=2)
