# SPDX-License-Identifier: GPL-3.0-or-later
"""A copy of the working tree with a build of its own, so that bugs are never planted in the original."""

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
    """Keeps other runs away from the copy, until this process ends."""
    SOURCE.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(DIRECTORY, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(f"Another run is using {DIRECTORY}. Wait for its end.")


def copy_tree():
    """Copies the files as they are now. Unchanged files keep their times, so ninja skips them."""
    lock()
    copies = {SOURCE / name: Path(name) for name in changes.all_files()}
    for path in SOURCE.rglob("*"):
        if path.is_file() and path not in copies:
            path.unlink()
    for copy, original in copies.items():
        if not (copy.exists() and copy.read_bytes() == original.read_bytes()):
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(original, copy)
    if not (BUILD / "build.ninja").exists():
        setup = run("meson", "setup", "-Doptimization=1", "-Ddebug=false", BUILD, SOURCE)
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
