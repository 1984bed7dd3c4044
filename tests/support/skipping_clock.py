# SPDX-License-Identifier: GPL-3.0-or-later
"""A clock that skips most of the time that a test would spend waiting for a server's timers.

A clock that always ran fast would also shorten every timeout, and tests would fail on a busy machine. This
one skips ahead only between the polls of wait_until(), and only if the whole sandbox is idle. Commands,
meshd's jobs and processes that are waiting for a CPU therefore get as much time as on a real clock.

It does not affect kernel timers, file timestamps or Go programs.
"""

import contextlib
import os
import time

from tests.tools.bench.fast_clock import SharedClock

SPEED = 4  # while the sandbox is idle
STEP_SECONDS = 1  # the most that the clock advances before the servers can react


def _is_working(pid):
    """A job counts even while it sleeps, because it is waiting for another program or for its timeout."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        with open(f"/proc/{pid}/stat", "rb", buffering=0) as stat:
            state = stat.read().rpartition(b") ")[2][:1]
        with open(f"/proc/{pid}/cmdline", "rb", buffering=0) as arguments:
            return state in (b"R", b"D") or b"\0--job\0" in arguments.read()
    return True  # it has just exited, which wakes its parent


def _is_sandbox_idle():
    pids = {int(name) for name in os.listdir("/proc") if name.isdigit()} - {os.getpid()}
    return not any(map(_is_working, sorted(pids, reverse=True)))  # the newest are most likely to be working


class SkippingClock(SharedClock):
    """Provides monotonic() and sleep() like the `time` module. See the `fast_clock` fixture."""

    def __init__(self, build):
        super().__init__(build)
        self.setting.top_speed = SPEED

    def monotonic(self):
        return time.monotonic() + self.setting.skipped_ns / 1e9

    def sleep(self, seconds):
        end = self.monotonic() + seconds
        step = min(seconds, STEP_SECONDS)
        while self.monotonic() < end:
            time.sleep(step / SPEED)
            if _is_sandbox_idle():
                self.setting.skipped_ns += round((step - step / SPEED) * 1e9)
