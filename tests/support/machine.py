# SPDX-License-Identifier: GPL-3.0-or-later
"""One of several hosts in a sandbox.

A machine resembles a fresh Debian install, with a private network, host name, /etc, /var, /run, /tmp and
/usr/local. Other directories are shared with the host and never written. The scripts in machine/ run inside.
"""

import contextlib
import ctypes
import glob
import os
import re
import shlex
import shutil
import subprocess
import tempfile

from tests.support import sandbox
from tests.support.build import SOURCE
from tests.support.terminal import Terminal

SCRIPTS = SOURCE / "tests/support/machine"
ENVIRONMENT = (
    "LC_CTYPE=C.UTF-8",  # with LC_ALL, most programs would load twelve files when they start
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME=/var/home",
    "TERM=xterm",
    "MESHD_SHARE=/usr/local/share/meshd",
)

# For these commands, exit status 1 or 2 reports a health problem rather than a failure to run.
_ENDS_WITH_REPORT = re.compile(r"meshctl( --json| --explain| --net \S+)* (status|check)( [\w.-]+)*'?$")


def _join_network(namespace):
    if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0) != 0:
        raise OSError(ctypes.get_errno(), "setns")


class Machine:
    """`name` is a short label for reports. `host` is the FQDN; its first label is the kernel host name."""

    boot_hooks = []  # called with each new machine in this sandbox, before it starts a service
    _network_pid = None  # see share_network()

    def __init__(self, name, host):
        self.name, self.host = name, host
        self.directory = tempfile.mkdtemp(prefix=f"{name}-", dir=sandbox.SCRATCH)
        os.chmod(self.directory, 0o755)
        argv = ["unshare", "--net", "--mount", "--uts", "sleep", "infinity"]
        holder = subprocess.Popen(argv, cwd="/", start_new_session=True)  # survives Ctrl-C in the demo
        self._holder, self.pid = holder, holder.pid  # keeps the namespaces alive
        sandbox.wait_until(f"{name} has its namespaces", self._has_namespaces, interval=0.01)
        self.run(f"{SCRIPTS}/boot.sh", self.directory, host)
        shell = f"[ $# -gt 0 ] || set -- 'PS1={name}# ' bash --norc"
        login = f'#!/bin/sh\n{shell}\nexec {shlex.join(self._prefix())} "$@"\n'
        sandbox.write(f"{sandbox.SCRATCH}/at-{name}", login, 0o755)
        for hook in self.boot_hooks:
            hook(self)

    def _has_namespaces(self):
        return sandbox.read(f"/proc/{self.pid}/comm") == "sleep\n"

    def _prefix(self):
        """Returns the argv prefix that runs a command on this machine."""
        namespaces = (f"--net={self._network_path()}", "--mount", "--uts")
        return ["nsenter", "--target", str(self.pid), *namespaces, "env", "-i", *ENVIRONMENT]

    def _network_path(self):
        return f"/proc/{self._network_pid or self.pid}/ns/net"

    def share_network(self, pid):
        """Runs all later programs in the network of `pid`, such as a container's. None restores our own."""
        self._network_pid = pid

    def path(self, path):
        """Translates a path on the machine into one that the test process can open."""
        return f"/proc/{self.pid}/root{path}"

    def read(self, path):
        return sandbox.read(self.path(path))

    def write(self, path, text, mode=0o644):
        sandbox.write(self.path(path), text, mode)

    def run(self, *argv, input=None, check=True):
        """Runs a program as root. Returns its stdout and stderr. With `check`, fails if the program does.

        If the program starts or reloads a service, also waits until that has taken effect.
        """
        try:
            return self._run(*argv, input=input, check=check)
        finally:
            if glob.glob(self.path("/run/unsettled/*")):
                self._run("systemctl", "settle")

    def _run(self, *argv, input=None, check=True):
        environment = {"PATH": os.environ["PATH"]}  # for the prefix, which needs no locale
        done = sandbox.run(*self._prefix(), *argv, input=input, check=False, cwd="/", env=environment)
        if check and done.returncode != 0:
            raise AssertionError(f"{self.name}: {' '.join(argv)}: status {done.returncode}: {done.stdout}")
        return done.stdout

    def sh(self, line, check=True):
        """Like run(), for a shell command line. An unhealthy `meshctl status` or `check` is not a failure."""
        if _ENDS_WITH_REPORT.search(line):
            line += "; [ $? -lt 3 ]"
        return self.run("sh", "-c", line, check=check)

    def start(self, *argv):
        """Starts a program as root, without input or output. Returns its Popen."""
        nothing = {"stdin": subprocess.DEVNULL, "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        return subprocess.Popen([*self._prefix(), *argv], cwd="/", **nothing)

    def terminal(self, *argv):
        """Starts a program as root, on a Terminal."""
        return Terminal([*self._prefix(), *argv])

    @contextlib.contextmanager
    def network(self):
        """Enters the machine's network namespace for the block. Sockets created there stay in it."""
        with open("/proc/thread-self/ns/net", "rb") as own, open(self._network_path(), "rb") as other:
            _join_network(other)
            try:
                yield
            finally:
                _join_network(own)

    def install(self, build):
        """Copies the programs and scripts of a Build to where `meson install` puts them."""
        shutil.copy(build.meshd, self.path("/usr/local/sbin"))
        shutil.copy(build.ingress, self.path("/usr/local/sbin"))
        shutil.copy(build.milter, self.path("/usr/local/sbin"))
        shutil.copy(build.meshctl, self.path("/usr/local/bin"))
        shutil.copytree(build.share, self.path("/usr/local/share/meshd"))

    def add_packages(self, *packages):
        """Adds the files of packages from dev/packages.beside. Their maintainer scripts do not run."""
        self.run(f"{SCRIPTS}/add-packages.sh", *packages)

    def unconfigure_postfix(self):
        """Leaves Postfix as `meshctl setup relay` installs it on a machine without a mail server."""
        os.remove(self.path("/etc/postfix/main.cf"))

    def install_exim(self, *domains):
        """Replaces Postfix with Exim, configured for these domains but not started."""
        self.run(f"{SCRIPTS}/install-exim.sh", *domains)
