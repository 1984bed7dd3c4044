# SPDX-License-Identifier: GPL-3.0-or-later
"""Remembers which tests have passed on this source tree, for dev/check --all --resume.

Each stage has a file with one line per passed test. Lines are appended during the run, so they survive if it
is killed. The tree is identified by its contents, without git.
"""

import hashlib
import json
import os
import re
import shutil

# Paths from the source root: build products, a saved copy of our own output, and editors' files.
_NOT_SOURCE = re.compile(r"\.git|\.cache|build(-.*)?|[^/]*\.(log|out)|.*(__pycache__|~|\.swp)")


def read(path):
    """Returns the tests in a stage's file."""
    return path.read_text().splitlines() if path.exists() else []


def append(path, tests):
    with open(path, "a", encoding="utf-8") as file:
        file.write("".join(f"{test}\n" for test in tests))


def _fingerprints(root, directory):
    """Yields the name of each source file, and a text that changes with its contents or mode."""
    for path in directory.iterdir():
        name = str(path.relative_to(root))
        if _NOT_SOURCE.fullmatch(name):
            continue
        if path.is_symlink():
            yield name, os.readlink(path)
        elif path.is_dir():
            yield from _fingerprints(root, path)
        elif path.is_file():
            yield name, f"{path.stat().st_mode:o} {hashlib.sha256(path.read_bytes()).hexdigest()}"


class Journal:
    """The results for the tree at `source`, stored in `directory`."""

    def __init__(self, directory, source):
        self._directory, self._source = directory, source
        self._tree_path = directory / "tree.json"

    def _tree(self):
        return dict(_fingerprints(self._source, self._source))

    def path(self, stage):
        return self._directory / f"{stage}.txt"

    def reset(self):
        """Forgets all results, and records the tree as it is now."""
        if self._directory.exists():
            shutil.rmtree(self._directory)
        self._directory.mkdir(parents=True)
        self._tree_path.write_text(json.dumps(self._tree()))

    def why_invalid(self):
        """Returns why the results do not apply to the tree as it is now, or None if they do."""
        try:
            recorded = json.loads(self._tree_path.read_text())
        except (FileNotFoundError, json.JSONDecodeError):
            return "there is no earlier run"
        changed = [name for name, _ in recorded.items() ^ self._tree().items()]
        return f"{min(changed)} has changed" if changed else None
