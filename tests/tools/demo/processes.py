# SPDX-License-Identifier: GPL-3.0-or-later
"""Daemons that never outlive the demo, without the help of a PID namespace or an init process."""

import contextlib
import ctypes
import os
import signal
import subprocess
from pathlib import Path

_PR_SET_CHILD_SUBREAPER = 36
# Kills the process group when standard input closes, as it does even if the demo gets SIGKILL. A parent-death
# signal would not do: the kernel clears it when a daemon changes its user ID.
_WATCHDOG = "exec 3<&0 </dev/null; (read -r _ <&3; kill -KILL 0) & exec 3<&-"


def _children():
    pids = []
    for path in Path("/proc").glob("[0-9]*/status"):
        with contextlib.suppress(OSError):
            if b"\nPPid:\t%d\n" % os.getpid() in path.read_bytes():
                pids.append(int(path.parent.name))
    return pids


class Daemons:
    """Each daemon is identified by the Path of its log. This process adopts their orphans."""

    def __init__(self):
        self._running = {}
        ctypes.CDLL(None).prctl(_PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1))

    def start(self, log, line, **options):
        """Starts a shell command in a new session. The options are for Popen."""
        with open(log, "ab") as output:
            streams = {"stdin": subprocess.PIPE, "stdout": output, "stderr": output}
            self._running[log] = subprocess.Popen(
                f"{_WATCHDOG}; exec {line}", shell=True, start_new_session=True, **streams, **options
            )

    def check(self):
        """Raises ChildProcessError if a daemon has exited on its own."""
        for log, process in self._running.items():
            if process.poll() is not None:
                raise ChildProcessError(f"{log.parent.name}'s {log.stem} exited ({process.returncode})")

    def forget_exited(self):
        """Cleans up after the daemons that have exited on their own, so that check() passes."""
        for log, process in list(self._running.items()):
            if process.poll() is not None:
                self.kill(log)

    def is_running(self, log):
        self.forget_exited()
        return log in self._running

    def kill(self, log):
        process = self._running.pop(log)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.communicate()
        with contextlib.suppress(ChildProcessError):
            while True:  # its children share its listening sockets
                os.waitpid(-process.pid, 0)

    def close(self):
        """Kills and reaps every descendant of this process, including meshd's jobs."""
        for log in list(self._running):
            self.kill(log)
        while pids := _children():
            for pid in pids:
                os.kill(pid, signal.SIGKILL)
                os.waitpid(pid, 0)
