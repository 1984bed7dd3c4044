# SPDX-License-Identifier: GPL-3.0-or-later
"""Machines of the lab: each has a network, a name, and an /etc, /var, /run and /usr/local of its own, as a Debian on
which the packages have just been installed. The rest of the system is the host's, and isn't written.

Everything lives in namespaces whose first process is ours. When it ends, however that happens, the kernel ends all other
processes, and with them go networks, mounts and files. Nothing has to be cleaned up.
"""

import ctypes
import os
import shutil
import signal
import subprocess
import sys
import time

LAB = "/dev/shm/lab"  # in a memory file system that only the lab sees
HERE = os.path.dirname(os.path.abspath(__file__))
SOURCE = os.path.dirname(os.path.dirname(HERE))
SET_PARENT_DEATH_SIGNAL = 1
SECONDS_FOR_A_COMMAND = 300


class Failed(Exception):
    """Something isn't as the lab expects it; the text is for whoever reads the output."""


def enter():
    """First of all: this program goes on in namespaces of its own. Who ends it ends all in there."""
    if os.getuid() != 0:
        sys.exit("the lab needs root, for network namespaces and port 25 in them. Type: sudo " + " ".join(sys.argv))
    if "MESHD_LAB" not in os.environ:
        os.environ["MESHD_LAB"] = str(os.getpid())
        os.execvp("unshare", ["unshare", "--pid", "--mount", "--net", "--", sys.executable, "-B", *sys.orig_argv[1:]])
    first = os.fork()
    if first:
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        _bury_until(first)
    ctypes.CDLL(None).prctl(SET_PARENT_DEATH_SIGNAL, signal.SIGKILL)
    with open("/proc/self/status", encoding="ascii") as status:
        if f"\nPPid:\t{os.environ['MESHD_LAB']}\n" not in status.read():
            os._exit(1)  # the parent had ended before
    child = os.fork()
    if child:
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        _bury_until(child)
    os.umask(0o022)
    subprocess.run(["mount", "-t", "proc", "proc", "/proc"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=1777", "lab", "/dev/shm"], check=True)
    os.mkdir(LAB)


def _bury_until(child):
    """A first process buries all that end. It ends as this child does."""
    while True:
        pid, status = os.wait()
        if pid == child:
            os._exit(os.waitstatus_to_exitcode(status) & 0xff)


def wait_until(what, seconds, predicate, pause=0.3):
    """Asks until the answer is true, and returns it. A predicate may raise Failed to say what it saw."""
    end = time.monotonic() + seconds
    while True:
        seen = ""
        try:
            answer = predicate()
            if answer:
                return answer
        except Failed as error:
            seen = f": {error}"
        if time.monotonic() > end:
            raise Failed(f"not within {seconds} s: {what}{seen}")
        time.sleep(pause)


class Machine:
    """`host`: its name in full."""

    def __init__(self, name, host):
        self.name, self.host = name, host
        self.directory = os.path.join(LAB, name)
        os.mkdir(self.directory)
        self._holder = subprocess.Popen(["unshare", "--net", "--mount", "--uts", "sleep", "infinity"], cwd="/")
        wait_until(f"{name} has namespaces", 10, lambda: os.readlink("/proc/self/ns/uts") !=
                   os.readlink(f"/proc/{self._holder.pid}/ns/uts"), 0.01)
        self.run(os.path.join(HERE, "machine.sh"), self.directory, host)
        with open(os.path.join(LAB, f"at-{name}"), "w", encoding="ascii") as script:
            script.write("#!/bin/sh\nexec " + " ".join(self._way()) + ' "${@:-sh}"\n')
            os.fchmod(script.fileno(), 0o755)

    @property
    def pid(self):
        """Of the process that holds the namespaces."""
        return self._holder.pid

    def path(self, path):
        """Where one of its files in /etc, /var or /usr/local is seen by all."""
        return f"/proc/{self.pid}/root{path}"

    def write(self, path, text, mode=0o644):
        full = self.path(path)
        os.makedirs(os.path.dirname(full), exist_ok=True)
        with open(full, "w", encoding="utf-8") as file:
            file.write(text)
        os.chmod(full, mode)

    def _way(self):
        """What leads to the machine, before a command."""
        return ["nsenter", "--target", str(self.pid), "--net", "--mount", "--uts", "env", "-i", "LC_ALL=C.UTF-8",
                "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/var/home", "TERM=xterm",
                "MESHD_SHARE=/usr/local/share/meshd"]

    def run(self, *argv, text=None, check=True):
        """Runs a program to its end; returns what it printed, errors too."""
        done = subprocess.run(
            [*self._way(), *argv],
            input=text, stdin=None if text else subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, errors="replace", timeout=SECONDS_FOR_A_COMMAND, cwd="/", check=False)
        if check and done.returncode != 0:
            raise Failed(f"{self.name}: {' '.join(argv)}: status {done.returncode}: {done.stdout.strip()}")
        return done.stdout

    def type(self, line, check=True):
        """What a person types as root; returns what the screen shows."""
        return self.run("sh", "-c", line, check=check)

    def install(self, build):
        """Our programs and root's shell files, where `meson install` puts them."""
        for source, target in ((f"{build}/agent/meshd", "sbin"), (f"{build}/cli/meshctl", "bin")):
            if not os.path.exists(source):
                raise Failed(f"{source} isn't there. Build it first")
            shutil.copy(source, self.path(f"/usr/local/{target}"))
        shutil.copytree(f"{build}/share", self.path("/usr/local/share/meshd"))
