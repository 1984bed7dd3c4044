# SPDX-License-Identifier: GPL-3.0-or-later
"""Whole Debians under a real systemd, as machines of the lab. Each is a layer in memory over files that stay as they are."""

import os
import subprocess
import time

from tests.e2e.machine import LAB, Failed, Machine, wait_until

HERE = os.path.dirname(os.path.abspath(__file__))


class System(Machine):
    """root: the directory with its files. wait_until_booted() comes next, so that several can boot at once."""

    def __init__(self, name, host, root, target="multi-user.target"):
        self.name, self.host, self._pid = name, host, None
        self.directory = os.path.join(LAB, name)
        groups = f"{LAB}/cgroup"
        if not os.path.exists(groups):
            os.mkdir(groups)
            subprocess.run(["mount", "-t", "cgroup2", "cgroup", groups], check=True)
        self._group = f"{groups}/meshd-{name}-{time.time_ns()}"
        for place in (self._group, *(f"{self.directory}/{part}" for part in ("root", "layer", "work"))):
            os.makedirs(place)
        subprocess.run(["mount", "-t", "overlay", "overlay", "-o", f"lowerdir={root},upperdir={self.directory}/layer,"
                        f"workdir={self.directory}/work", f"{self.directory}/root"], check=True)
        self._holder = subprocess.Popen(["unshare", "--pid", "--mount", "--net", "--uts", "--ipc", "--fork", "--kill-child",
                                         f"{HERE}/system.sh", f"{self.directory}/root", host, target, self._group], stdin=subprocess.DEVNULL)
        wait_until(f"{name} has a systemd", 60, self._find)

    def _find(self):
        with open(f"/proc/{self._holder.pid}/task/{self._holder.pid}/children", encoding="ascii") as children:
            for pid in children.read().split():
                with open(f"/proc/{pid}/comm", encoding="ascii") as comm:
                    self._pid = int(pid) if comm.read() == "systemd\n" else None
        return self._pid and os.path.exists(self.path("/run/systemd/private"))

    def wait_until_booted(self):
        def has_booted():
            state = self.type("systemctl is-system-running", check=False).strip()
            if state not in ("running", "degraded"):
                raise Failed(state + self.type("systemctl list-jobs", check=False))
            return True
        wait_until(f"{self.name} has booted", 300, has_booted)

    @property
    def pid(self):
        return self._pid

    def _way(self):
        return ["nsenter", "--target", str(self.pid), "--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup", "--root", "--wd",
                "env", "-i", "LC_ALL=C.UTF-8", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "TERM=xterm", "DEBIAN_FRONTEND=noninteractive"]

    def end(self):
        """Its control groups would outlive it."""
        self._holder.kill()
        self._holder.wait()
        wait_until("its control groups are gone", 20, lambda: subprocess.run(
            ["find", self._group, "-depth", "-type", "d", "-delete"], stderr=subprocess.DEVNULL, check=False).returncode == 0)
