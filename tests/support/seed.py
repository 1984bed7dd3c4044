# SPDX-License-Identifier: GPL-3.0-or-later
"""Seeds for randomized tests, derived from the code under test.

A fixed seed tests the same case forever, and a time-based seed makes failures hard to reproduce. These seeds
change with the code but are identical in every copy of the tree, with or without git.

From a shell: python3 -m tests.support.seed proto tests/simulation
"""

import hashlib
import sys

from tests.support.build import SOURCE

SEED_LIMIT = 10**9  # short enough to type
LEFTOVERS = ("~", ".orig", ".rej", ".pyc")  # created by editors, patch and Python


def _source_files(path):
    """Yields the files at or below `path`, in an order independent of locale and file system."""
    if not path.is_dir():
        yield path
        return
    for child in sorted(path.iterdir(), key=lambda each: each.name):
        if not child.name.startswith((".", "#")) and not child.name.endswith(LEFTOVERS):
            yield from _source_files(child)


def seed_of(*paths, root=SOURCE):
    """Hashes the names and contents of these files and directories to a number below SEED_LIMIT.

    Paths are relative to `root`. A missing path raises FileNotFoundError.
    """
    digest = hashlib.sha256()
    for path in paths:
        for file in _source_files(root / path):
            digest.update(bytes(file.relative_to(root)) + b"\0" + hashlib.sha256(file.read_bytes()).digest())
    return int.from_bytes(digest.digest(), "big") % SEED_LIMIT


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit("usage: python3 -m tests.support.seed PATH...")
    print(seed_of(*sys.argv[1:]))
