# SPDX-License-Identifier: GPL-3.0-or-later
"""An accelerated clock shared by several test machines. See fast_clock.c for what it affects."""

import contextlib
import os
import shutil
import signal
import struct
import time

from tests.bench.usage import processes_of
from tests.support import sandbox

_SETTING, _LIBRARY = f"{sandbox.SCRATCH}/fast-clock", f"{sandbox.SCRATCH}/fast_clock.so"
_FORMAT = "qq"  # struct setting


class FastClock:
    """Runs at the usual speed until speed_up()."""

    def __init__(self, build):
        self.speed, self._machines = 1, []
        shutil.copy(build.path("tests/bench/fast_clock.so"), _LIBRARY)
        with open(_SETTING, "wb") as file:
            file.write(struct.pack(_FORMAT, 0, 1))

    def install(self, machine):
        """Applies to the processes that start from now on."""
        os.symlink(_SETTING, machine.path("/etc/fast-clock"))
        machine.write("/etc/ld.so.preload", f"{_LIBRARY}\n")
        self._machines.append(machine)

    def speed_up(self, speed):
        """Call only once. Stopping the processes also interrupts any long waits in progress."""
        self.speed = speed
        self._signal_all(signal.SIGSTOP)
        with open(_SETTING, "r+b") as file:
            file.write(struct.pack(_FORMAT, time.monotonic_ns(), speed))
        self._signal_all(signal.SIGCONT)

    def _signal_all(self, number):
        for machine in self._machines:
            for pid in processes_of(machine):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, number)

    def now(self):
        """Returns the accelerated time in seconds. Only differences are meaningful."""
        return time.monotonic() * self.speed

    def sleep(self, seconds):
        time.sleep(seconds / self.speed)
