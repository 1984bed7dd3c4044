# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies a patch to a copy of the tree, and builds it."""

import shutil
import subprocess
from pathlib import Path

SOURCE, BUILD = Path("build/mutation/source"), Path("build/mutation/build")


class BrokenMutant(Exception):
    """The patch does not apply, or the result does not compile."""


def run(*argv, **options):
    return subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)


def copy_tree():
    """Copies the tracked files as they are now. Unchanged files keep their times, so ninja skips them."""
    for name in run("git", "ls-files", check=True).stdout.splitlines():
        original, copy = Path(name), SOURCE / name
        if original.is_file() and not (copy.exists() and copy.read_bytes() == original.read_bytes()):
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(original, copy)
    if not (BUILD / "build.ninja").exists():
        run("meson", "setup", "-Doptimization=2", "-Ddebug=false", BUILD, SOURCE, check=True)
    run("ninja", "-C", BUILD, "build.ninja", check=True)


def apply(patch, *options):
    applied = run("git", "apply", f"--directory={SOURCE}", *options, patch)
    if applied.returncode != 0:
        raise BrokenMutant(f"DOES NOT APPLY\n{applied.stdout}")
    return applied.stdout


def build(*targets):
    built = run("ninja", "-C", BUILD, *targets)
    if built.returncode != 0:
        raise BrokenMutant(f"DOES NOT COMPILE\n{built.stdout[-2000:]}")
