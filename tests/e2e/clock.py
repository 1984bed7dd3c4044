# SPDX-License-Identifier: GPL-3.0-or-later
"""Skips waits of minutes or days with libfaketime."""

import json
import time

from tests.support.community import SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import NET


class Clock:
    """Restarts a member's meshd with a clock that the test can set forward."""

    def __init__(self, machine, only_wall_clock=False, units=f"meshd@{NET}"):
        self._units = units
        self._machine, self._ahead_minutes = machine, 0
        self._variables = (
            "LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1' FAKETIME_TIMESTAMP_FILE=/etc/clock "
            f"FAKETIME_CACHE_DURATION=1 FAKETIME_DONT_FAKE_MONOTONIC={int(only_wall_clock)} "
            "ASAN_OPTIONS=verify_asan_link_order=0"
        )
        self.skip(0)
        self.restart_meshd()

    def restart_meshd(self):
        self._machine.sh(f"{self._variables} systemctl restart {self._units}")

    def skip(self, minutes):
        self._ahead_minutes += minutes
        self._machine.sh(f"echo +{self._ahead_minutes}m >/etc/clock.new; mv /etc/clock.new /etc/clock")

    def skip_with_ingress(self, minutes):
        """Like skip(), if the ingress shares this clock. Pauses meshd until the ingress has written a status
        with the new time. Otherwise the ingress briefly appears to be down, which postpones alerts."""
        machine, meshd = self._machine, f"$(cat /run/meshd@{NET}.pid)"

        def pause_between_reads():
            workers = machine.sh(f"kill -STOP {meshd}; ps -o args= --ppid {meshd}", check=False)
            if "ingress-status" not in workers and "defunct" not in workers:
                return True
            machine.sh(f"kill -CONT {meshd}")
            return False

        def status_time():
            return json.loads(machine.read(f"/run/meshd-ingress/{NET}/status.json"))["time_s"]

        wait_until("meshd is paused", pause_between_reads)
        before = status_time()
        self.skip(minutes)
        time.sleep(2)  # libfaketime caches the old offset in meshd
        wait_until("the ingress has seen the new time", lambda: status_time() >= before + 60 * minutes)
        machine.sh(f"kill -CONT {meshd}")

    def skip_until(self, what, predicate):
        """Advances the clock in six-minute steps, letting meshd catch up after each one."""
        return wait_until(what, lambda: predicate() or self.skip(6), SECONDS, interval=6)
