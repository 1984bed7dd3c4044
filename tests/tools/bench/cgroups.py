# SPDX-License-Identifier: GPL-3.0-or-later
"""Control groups for CPU accounting and memory limits.

A cgroup also accounts for processes that are never waited for, which Exim creates. Groups belong to the host
and outlive the sandbox, so the parent process removes them.
"""

import collections
import contextlib
import itertools
import os
import re
import time
from pathlib import Path

from tests.tools.bench.usage import processes_of

_ROOT = Path("/sys/fs/cgroup")
_IS_HYBRID = not (_ROOT / "cgroup.controllers").exists()  # the memory controller is cgroup v1
_UNIFIED = _ROOT / "unified" if _IS_HYBRID else _ROOT
_PREFIX = f"meshd-bench-{os.getpid()}-"  # the PID of the parent, outside the sandboxes
_numbers = itertools.count()


def _memory_parent():
    """cgroup v2 allows no limits below a group that contains processes, so it uses the root."""
    own = re.search(r"^\d+:memory:/(.*)", Path("/proc/self/cgroup").read_text(), re.M)
    return _ROOT / "memory" / own[1] if _IS_HYBRID else _ROOT


def remove_all():
    """Removes our groups, retrying while the kernel is still killing the sandbox's processes."""
    for group in {*_UNIFIED.glob(f"{_PREFIX}*"), *_memory_parent().glob(f"{_PREFIX}*")}:
        for _ in range(100):
            with contextlib.suppress(OSError):
                group.rmdir()
                break
            time.sleep(0.1)


class Group:
    def __init__(self, parent=_UNIFIED):
        self.path = parent / f"{_PREFIX}{next(_numbers)}"
        self.path.mkdir()
        self.shell_entry = f"echo $$ >{self.path}/cgroup.procs"  # moves a shell into the group

    def adopt(self, pid):
        with contextlib.suppress(ProcessLookupError):
            (self.path / "cgroup.procs").write_text(str(pid))

    def pids(self):
        return [int(pid) for pid in (self.path / "cgroup.procs").read_text().split()]

    def read_count(self, file, name):
        return int(re.search(rf"^{name} (\d+)", (self.path / file).read_text(), re.M)[1])

    def cpu_seconds(self):
        return self.read_count("cpu.stat", "usage_usec") / 1e6


class MemoryLimit(Group):
    """A memory limit without swap. Memory allocated before a process joins is not counted."""

    def __init__(self, limit_bytes):
        super().__init__(_memory_parent())
        limit = self.path / ("memory.limit_in_bytes" if _IS_HYBRID else "memory.max")
        swap = self.path / ("memory.swappiness" if _IS_HYBRID else "memory.swap.max")
        limit.write_text(str(limit_bytes))
        if swap.exists():
            swap.write_text("0")

    def count_kills(self):
        return self.read_count("memory.oom_control" if _IS_HYBRID else "memory.events", "oom_kill")


# Maps a test machine's units to their labels in a profile.
_UNITS = {
    "meshd": "meshd",
    "meshd-ingress": "ingress",
    "meshd-relay": "relay Postfix",
    "meshd-relay-guard": "port guard",
    "postfix": "Postfix",
    "exim4": "Exim",
    "haproxy": "HAProxy",
    "nsd": "NSD",
}


class CpuMeter:
    """Measures a machine's CPU time, with one cgroup per unit and one for the milter."""

    def __init__(self, machine):
        self.groups = collections.defaultdict(Group)
        units = {
            int(file.read_text()): _UNITS.get(file.stem.partition("@")[0], "other")
            for file in Path(machine.path("/run")).glob("*.pid")
        }
        for _ in range(2):  # a process may have forked before it was moved
            processes = processes_of(machine)
            for pid, process in processes.items():
                main = pid
                while main in processes and main not in units:
                    main = processes[main].parent
                part = "milter" if process.name == "meshd-milter" else units.get(main, "other")
                self.groups[part].adopt(pid)

    def read(self):
        """Returns a Counter with the seconds that each part has used."""
        return collections.Counter({part: group.cpu_seconds() for part, group in self.groups.items()})
