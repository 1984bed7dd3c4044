# SPDX-License-Identifier: GPL-3.0-or-later
"""A separately built copy of the working tree, so that the original is never mutated."""

import fcntl
import os
import shutil
import subprocess
import sys
from pathlib import Path

from tests.support import changes

DIRECTORY = Path("build/mutation")
SOURCE, BUILD = DIRECTORY / "source", DIRECTORY / "build"


class BrokenMutant(Exception):
    """The patch does not apply, or the result does not compile."""


def run(*argv, **options):
    return subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)


def lock():
    """Locks the copy against other runs until this process exits."""
    SOURCE.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(DIRECTORY, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(f"Another run is using {DIRECTORY}. Wait for it to finish.")


def copy_tree():
    """Syncs the copy with the working tree. Unchanged files keep their mtimes, so ninja skips them."""
    lock()
    copies = {SOURCE / name: Path(name) for name in changes.all_files()}
    for path in SOURCE.rglob("*"):
        if path.is_file() and path not in copies:
            path.unlink()
    for copy, original in copies.items():
        if not (copy.exists() and copy.read_bytes() == original.read_bytes()):
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(original, copy)
    setup = run("dev/configure", BUILD, SOURCE, "-Doptimization=1", "-Ddebug=false")
    if setup.returncode != 0:
        sys.exit(setup.stdout[-2000:])
    build("build.ninja")


def apply(patch, *options):
    applied = run("git", "apply", f"--directory={SOURCE}", *options, patch)
    if applied.returncode != 0:
        raise BrokenMutant(f"DOES NOT APPLY\n{applied.stdout}")
    return applied.stdout


def build(*targets):
    built = run("ninja", "-C", BUILD, *targets)
    if built.returncode != 0:
        raise BrokenMutant(f"DOES NOT COMPILE\n{built.stdout[-2000:]}")
