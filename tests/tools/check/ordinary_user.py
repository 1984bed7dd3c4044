# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets root run a command as an ordinary user, even if only root can read the source tree.

The account, its copy of the tree and its /tmp exist only in a private mount namespace. The copy appears at
the tree's own path, because a build refers to its sources.
"""

import os
import shutil
import stat
import sys
from pathlib import Path

from tests.support import sandbox
from tests.support.build import SOURCE

NAME, ID = "check", 64999  # Debian reserves this ID, so no real account has it
HOME, STAGING = "/tmp/home", Path("/dev/shm")


def prefix(shared, *writable):
    """Returns the words to put before a command.

    The user sees the real directory `shared`, and is given the `writable` files and directories in it.
    """
    for path in writable:
        if not path.exists():
            path.touch()
        os.chown(path, ID, ID)
    return ("unshare", "--mount", sys.executable, "-B", "-m", __name__, shared)


def _add_account():
    entries = {"passwd": f"{NAME}:x:{ID}:{ID}::{HOME}:/bin/sh\n", "group": f"{NAME}:x:{ID}:\n"}
    for name, entry in entries.items():
        sandbox.write(STAGING / name, sandbox.read(f"/etc/{name}") + entry)
        sandbox.run("mount", "--bind", STAGING / name, f"/etc/{name}")
    sandbox.run("install", "-d", "-o", NAME, HOME)


def _copy_tree(copy, shared):
    shutil.copytree(SOURCE, copy, symlinks=True, ignore=lambda at, _: ["build"] if Path(at) == SOURCE else [])
    (copy / shared).mkdir(parents=True)
    if vectors := os.environ.get("NOISE_VECTORS"):
        shutil.copy(vectors, copy / "build/noise-vectors")
        os.environ["NOISE_VECTORS"] = str(SOURCE / "build/noise-vectors")
    sandbox.run("chown", "-Rh", f"{ID}:{ID}", copy)
    sandbox.run("mount", "--bind", shared, copy / shared)


def main(shared, *command):
    sandbox.run("mount", "-t", "tmpfs", NAME, STAGING)
    _copy_tree(STAGING / "tree", shared)
    closed = [path for path in SOURCE.parents if not path.stat().st_mode & stat.S_IXOTH]
    for path in (*closed[-1:], "/tmp"):
        sandbox.run("mount", "-t", "tmpfs", NAME, path)
    SOURCE.mkdir(parents=True, exist_ok=True)
    sandbox.run("mount", "--rbind", STAGING / "tree", SOURCE)
    os.chdir(SOURCE)
    _add_account()
    os.environ.update(HOME=HOME, USER=NAME, LOGNAME=NAME, TMPDIR="/tmp", PATH="/usr/local/bin:/usr/bin:/bin")
    os.execvp("setpriv", ["setpriv", f"--reuid={ID}", f"--regid={ID}", "--clear-groups", *command])


if __name__ == "__main__":
    main(*sys.argv[1:])
