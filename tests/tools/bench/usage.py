# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the kernel's accounting of CPU time and memory."""

import collections
import contextlib
import os
import re
import time
from pathlib import Path
from typing import NamedTuple

_TICKS_PER_SECOND = os.sysconf("SC_CLK_TCK")


class Process(NamedTuple):
    name: str
    parent: int
    cpu_seconds: float  # includes children that have exited


def own_cpu_seconds(pid):
    return time.clock_gettime(~pid << 3 | 2)  # the id of clock_getcpuclockid(3); finer than ticks


def _read_process(pid):
    # proc(5) numbers the fields from 1. The first two end with the name's closing parenthesis.
    head, _, rest = Path(f"/proc/{pid}/stat").read_text().rpartition(")")
    field = dict(enumerate(rest.split(), 3))
    child_seconds = (int(field[16]) + int(field[17])) / _TICKS_PER_SECOND
    return Process(head.partition("(")[2], int(field[4]), own_cpu_seconds(pid) + child_seconds)


def _pids():
    return {int(name) for name in os.listdir("/proc") if name.isdigit()}


def _processes():
    """Maps PIDs to processes. Retries if one exits meanwhile, since its time moves to its parent."""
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


def processes_of(machine):
    """Maps PIDs to a test machine's processes, excluding the one that holds its namespaces."""
    namespace, processes = os.readlink(f"/proc/{machine.pid}/ns/uts"), {}
    for pid in _pids() - {machine.pid}:
        with contextlib.suppress(OSError):  # the process exited
            if os.readlink(f"/proc/{pid}/ns/uts") == namespace:
                processes[pid] = _read_process(pid)
    return processes


def private_mib(pid):
    """Returns the memory that a process costs: its share of anonymous pages, and its page tables.

    Resident memory would count each library again in every process. The whole proportional share (PSS)
    would depend on how many test machines use the same libraries.
    """
    text = Path(f"/proc/{pid}/smaps_rollup").read_text() + Path(f"/proc/{pid}/status").read_text()
    return sum(map(int, re.findall(r"^(?:Pss_Anon|VmPTE):\s*(\d+)", text, re.M))) / 1024


def private_mib_by_program(machine):
    """Returns a Counter with the private memory of a machine's processes, by their names."""
    memory = collections.Counter()
    for pid, process in processes_of(machine).items():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            memory[process.name] += private_mib(pid)
    return memory


def wait_until_idle(limit_seconds=15):
    """Waits for half a second of mostly idle CPUs. Returns False on timeout."""

    def idle_seconds():
        return float(Path("/proc/uptime").read_text().split()[1])

    deadline = time.monotonic() + limit_seconds
    while time.monotonic() < deadline:
        before = idle_seconds()
        time.sleep(0.5)
        if idle_seconds() - before > 0.4 * os.cpu_count():
            return True
    return False
