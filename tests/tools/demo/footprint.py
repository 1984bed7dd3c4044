# SPDX-License-Identifier: GPL-3.0-or-later
"""What the loopback demo adds to the machine: a directory, a few symbolic links and a user.

A relay ignores --prefix, so its fixed paths become links into DIRECTORY, which is also the user's home. That
is how this module and dev/require-spare-machine tell the remains of a killed demo from a real installation.
"""

import contextlib
import ctypes
import fcntl
import os
import pwd
import shutil
from pathlib import Path

from tests.support import sandbox

DIRECTORY = Path("/var/lib/correomesh-demo")
RELAY_DIRECTORIES = ("etc/meshd-relay", "var/lib/meshd", "var/lib/meshd-relay", "var/spool/meshd-relay")
_MILTER_USER, _MILTER_KEY = "meshd-milter", "etc/postfix/tls.pem"
_PR_CAPBSET_DROP, _CAP_NET_ADMIN = 24, 12
_LINKS = {Path("/", path): DIRECTORY / path for path in (*RELAY_DIRECTORIES, _MILTER_KEY)}


def _create():
    for path in (*RELAY_DIRECTORIES, os.path.dirname(_MILTER_KEY)):
        (DIRECTORY / path).mkdir(parents=True)
    # A real relay's unit mounts its configuration on /etc/postfix. Here it is the working directory.
    (DIRECTORY / _MILTER_KEY).symlink_to("/proc/self/cwd/tls.pem")
    for link, target in _LINKS.items():
        link.symlink_to(target)
    sandbox.run("/usr/sbin/useradd", "--system", "--user-group", "--home-dir", DIRECTORY, _MILTER_USER)


def _remove():
    if any((user.pw_name, user.pw_dir) == (_MILTER_USER, str(DIRECTORY)) for user in pwd.getpwall()):
        sandbox.run("/usr/sbin/userdel", "--force", _MILTER_USER)  # it may still own zombies
    for link, target in _LINKS.items():
        if link.is_symlink() and link.readlink() == target:
            link.unlink()
    for member in DIRECTORY.glob("*"):  # `meshctl relay-config` can leave these files
        for suffix in "pending", "failed":
            Path(f"/run/meshd-relay-config.{member.name}.{suffix}").unlink(missing_ok=True)

    def is_deleted():  # a killed demo's last jobs may still be writing
        shutil.rmtree(DIRECTORY, ignore_errors=True)
        return not DIRECTORY.exists()

    sandbox.wait_until(f"{DIRECTORY} is deleted", is_deleted)


def _lock():
    """Locks out other demos until this process exits."""
    descriptor = os.open(DIRECTORY.parent, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        print("Waiting for another demo on this machine to finish...")
        fcntl.flock(descriptor, fcntl.LOCK_EX)


@contextlib.contextmanager
def installed():
    """Yields a fresh DIRECTORY. Fails rather than replace anything that the demo did not create."""
    # The relays appear to be behind NAT, and must not add their rules to this machine's firewall.
    ctypes.CDLL(None).prctl(_PR_CAPBSET_DROP, ctypes.c_ulong(_CAP_NET_ADMIN))
    _lock()
    try:
        _remove()
        _create()
        yield DIRECTORY
    finally:
        _remove()
