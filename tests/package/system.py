# SPDX-License-Identifier: GPL-3.0-or-later
"""A Machine running a full Debian system under systemd, on an in-memory overlay of a root directory."""

import contextlib
import glob
import os
import re
import shutil
import subprocess
import tempfile
import time
import uuid

from tests.support import sandbox
from tests.support.build import SOURCE, UNPACKED
from tests.support.machine import Machine
from tests.support.sandbox import wait_until
from tests.support.world import LAB_HINTS, RESOLVER, ROOT_HINTS

CGROUPS = f"{sandbox.SCRATCH}/cgroup"
ENVIRONMENT = (
    "LC_ALL=C.UTF-8",
    "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "HOME=/root",
    "TERM=xterm",
    "DEBIAN_FRONTEND=noninteractive",
)
_HOST_CONFIG = (
    "etc/systemd/system/*",
    "etc/rc?.d/*",
    "etc/fstab",
    "etc/resolv.conf",
    "etc/tinc/*",
    "etc/meshd*",
    "var/lib/meshd*",
    "var/log/journal/*",
    "var/spool/meshd*",
)
_EARLY_UNIT = """[Unit]
DefaultDependencies=no
Before=sysinit.target
[Install]
WantedBy=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
"""


def clear_host_config(root):
    """Removes the host's configuration and enabled services from `root`, keeping its packages."""
    for path in (path for pattern in _HOST_CONFIG for path in glob.glob(f"{root}/{pattern}")):
        (shutil.rmtree if os.path.isdir(path) and not os.path.islink(path) else os.unlink)(path)
    sandbox.write(f"{root}/etc/machine-id", f"{uuid.uuid4().hex}\n")  # a first boot enables all units
    sandbox.write(f"{root}/etc/resolv.conf", f"nameserver {RESOLVER}\n")
    sandbox.write(f"{root}{ROOT_HINTS}", LAB_HINTS)
    os.makedirs(f"{root}/var/home", exist_ok=True)


def add_unpacked(root, package):
    """Adds the files of a package from dev/packages.beside. Its maintainer scripts do not run."""
    for directory in (UNPACKED / package).iterdir():  # one by one: /lib and /sbin are links
        sandbox.run("cp", "-a", f"{directory}/.", f"{root}/{directory.name}/")


def allow_network_sysctls(root, *commands):
    """Makes /proc/sys/net writable early in each boot, then runs the commands."""
    mounts = ("mount --bind /proc/sys/net /proc/sys/net", "mount -o remount,bind,rw /proc/sys/net")
    starts = "".join(f"ExecStart={command}\n" for command in (*mounts, *commands))
    sandbox.write(f"{root}/etc/systemd/system/network-sysctls.service", _EARLY_UNIT + starts)
    sandbox.run("systemctl", f"--root={root}", "enable", "network-sysctls")


def add_resolved(root):
    """Adds systemd-resolved as Debian ships it, with the World's resolver as if from DHCP."""
    add_unpacked(root, "systemd-resolved")
    sandbox.write(f"{root}/etc/systemd/resolved.conf.d/dhcp.conf", f"[Resolve]\nDNS={RESOLVER}\n")
    sandbox.run("ln", "-sf", "/run/systemd/resolve/stub-resolv.conf", f"{root}/etc/resolv.conf")
    sandbox.run("systemd-sysusers", f"--root={root}")
    sandbox.run("systemctl", f"--root={root}", "enable", "systemd-resolved")


class System(Machine):
    """Starts booting `root` up to `target`. Call wait_until_booted() next, and shut_down() at the end.

    `prepare` is called with the path of the overlay, before the first boot. The changed files are kept in
    memory, or below the directory `parent`.
    """

    def __init__(self, name, host, root, target="multi-user.target", prepare=lambda root: None, parent=None):
        self.name, self.host, self._target = name, host, target
        self.directory = tempfile.mkdtemp(prefix=f"{name}-", dir=parent or sandbox.SCRATCH)
        if not os.path.exists(CGROUPS):
            os.mkdir(CGROUPS)
            sandbox.run("mount", "-t", "cgroup2", "cgroup", CGROUPS)
        merged, upper, work = (f"{self.directory}/{part}" for part in ("root", "upper", "work"))
        for directory in (merged, upper, work):
            os.makedirs(directory)
        options = f"lowerdir={os.path.abspath(root)},upperdir={upper},workdir={work}"
        sandbox.run("mount", "-t", "overlay", "overlay", "-o", options, merged)
        with contextlib.suppress(FileNotFoundError):
            os.unlink(f"{merged}/etc/machine-id")
        prepare(merged)
        self._boot()

    def _boot(self):
        self.pid, self._cgroup = None, f"{CGROUPS}/meshd-{self.name}-{time.time_ns()}"
        os.mkdir(self._cgroup)
        unshare = ("unshare", "--pid", "--mount", "--net", "--uts", "--ipc", "--fork", "--kill-child")
        boot = (
            SOURCE / "tests/package/boot.sh",
            f"{self.directory}/root",
            self.host,
            self._target,
            self._cgroup,
        )
        self._holder = subprocess.Popen([*unshare, *boot], stdin=subprocess.DEVNULL)
        wait_until(f"{self.name} runs systemd", self._find_systemd)

    def _find_systemd(self):
        holder = self._holder.pid
        for pid in sandbox.read(f"/proc/{holder}/task/{holder}/children").split():
            if sandbox.read(f"/proc/{pid}/comm") == "systemd\n":
                self.pid = int(pid)
        return self.pid and os.path.exists(self.path("/run/systemd/private"))

    def _prefix(self):
        namespaces = ("--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup")
        return [
            "nsenter",
            "--target",
            str(self.pid),
            *namespaces,
            "--root",
            "--wd",
            "env",
            "-i",
            *ENVIRONMENT,
        ]

    def wait_until_booted(self):
        def has_booted():
            state = self.sh("systemctl is-system-running", check=False).strip()
            assert state in ("running", "degraded"), self.sh("systemctl list-jobs", check=False)
            return True

        wait_until(f"{self.name} has booted", has_booted, 300)

    def install(self, build):
        """Installs a Build from source."""
        sandbox.run(
            "meson", "install", "--no-rebuild", "-C", build.directory, "--destdir", f"{self.directory}/root"
        )
        self.sh("systemd-sysusers && systemctl daemon-reload")

    def reboot(self):
        """Shuts down cleanly and starts booting again in a new, empty network namespace."""
        self.sh("systemctl start --no-block reboot.target", check=False)  # may be killed by the reboot
        self._holder.wait(sandbox.COMMAND_SECONDS)
        self.shut_down()
        self._boot()

    def configure_postfix(self, mail_name):
        """Configures Postfix as Debian's installer does for an "Internet Site"."""
        answers = (
            "postfix postfix/main_mailer_type select Internet Site\n"
            f"postfix postfix/mailname string {mail_name}\n"
        )
        self.run("debconf-set-selections", input=answers)
        self.sh("rm -f /etc/postfix/main.cf /usr/sbin/policy-rc.d; dpkg-reconfigure postfix")

    def restart_postfix(self):
        """Debian 12 runs it as postfix@-, which Debian 13 refuses to start."""
        self.sh("systemctl restart postfix; postfix status || systemctl start postfix@-")

    def run_postfix_change(self, output):
        """Runs the commands that meshctl printed for the operator's Postfix."""
        lines = re.findall(r"^  ((?:postconf|systemctl) .*)$", output, re.M)
        assert lines, output
        for line in lines:
            self.sh(line)

    def shut_down(self):
        """Kills the system, and deletes its control groups, which would outlive the sandbox."""
        self._holder.kill()
        self._holder.wait()
        delete = ("find", self._cgroup, "-depth", "-type", "d", "-delete")
        if os.path.exists(self._cgroup):
            wait_until(f"{self.name}'s control groups are deleted", lambda: sandbox.run(*delete))
