# SPDX-License-Identifier: GPL-3.0-or-later
"""What processes cost, as the kernel has counted it."""

import contextlib
import os
import time
from pathlib import Path
from typing import NamedTuple

_TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")


class Process(NamedTuple):
    parent: int
    cpu_seconds: float  # its own, and that of the children that have ended


def _read_process(pid):
    # proc(5) numbers the fields from 1. The first two end with the name's closing parenthesis.
    field = dict(enumerate(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split(), 3))
    own_seconds = time.clock_gettime(~pid << 3 | 2)  # the id of clock_getcpuclockid(3); finer than ticks
    return Process(int(field[4]), own_seconds + (int(field[16]) + int(field[17])) / _TICKS_PER_SECOND)


def _pids():
    return {int(name) for name in os.listdir("/proc") if name.isdigit()}


def _processes():
    """Returns all processes by id. Reads again if one ends meanwhile, since its time moves to its parent."""
    while True:
        pids = _pids()
        try:
            processes = {pid: _read_process(pid) for pid in pids}
        except OSError:  # ENOENT or ESRCH from /proc, EINVAL from the clock
            if pids <= _pids():
                raise
        if pids <= _pids():
            return processes


def cpu_seconds(*pids):
    """Returns the CPU time of these processes and of all their descendants, running or ended."""
    processes, total, generation = _processes(), 0, set(pids)
    while generation:
        total += sum(processes[pid].cpu_seconds for pid in generation)
        generation = {pid for pid, process in processes.items() if process.parent in generation}
    return total


def machine_cpu_seconds(*machines):
    """Returns the CPU time of all that runs on these test machines, with the children that have ended."""

    def host_namespace(pid):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            return os.readlink(f"/proc/{pid}/ns/uts")

    namespaces = {host_namespace(machine.pid) for machine in machines}
    return sum(
        process.cpu_seconds for pid, process in _processes().items() if host_namespace(pid) in namespaces
    )


def memory_mib(pid, field="VmRSS"):
    """Returns a field of /proc/PID/status. VmRSS is the resident memory, with the libraries."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{field}:")) / 1024


def wait_until_idle(limit_seconds=15):
    """Waits until the processors have had little to do for half a second. Returns whether they have."""

    def idle_seconds():
        return float(Path("/proc/uptime").read_text().split()[1])

    deadline = time.monotonic() + limit_seconds
    while time.monotonic() < deadline:
        before = idle_seconds()
        time.sleep(0.5)
        if idle_seconds() - before > 0.4 * os.cpu_count():
            return True
    return False
