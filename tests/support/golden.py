# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares output with a golden file. UPDATE_SCREENS=1 rewrites the file; review the diff afterward."""

import difflib
import os


def assert_golden(path, screens):
    """`screens` are pairs of a title and an output."""
    actual = "\n".join(f"=== {title}\n{output}" for title, output in screens)
    if os.environ.get("UPDATE_SCREENS"):
        path.write_text(actual, encoding="utf-8")
    assert actual == path.read_text(encoding="utf-8")


def changed_lines(before, after):
    """Returns the removed and added lines, prefixed with "-" and "+"."""
    lines = list(difflib.unified_diff(before.splitlines(), after.splitlines(), n=0))[2:]
    return "".join(f"{line}\n" for line in lines if not line.startswith("@@"))
