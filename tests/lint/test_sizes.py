# SPDX-License-Identifier: GPL-3.0-or-later
"""SECURITY.md's table of code sizes names real paths, and is right to within a tenth."""

import re

import pytest

from tests.lint import sources
from tests.support.build import SOURCE

LINES = {
    str(path.relative_to(SOURCE)): path.read_bytes().count(b"\n")
    for layer in sources.PRODUCT
    for path in (SOURCE / layer).rglob("*")
    if path.is_file()
}


def rows_of(document):
    """Returns (paths, lines) for each row that ends in a number such as 12,000."""
    rows = re.findall(r"(?m)^\|.*\|(.*)\| (\d+,\d00) \|$", (SOURCE / document).read_text("utf-8"))
    assert rows
    rows = [(re.findall("`(.*?)`", paths), int(size.replace(",", ""))) for paths, size in rows]
    assert all((SOURCE / path).exists() for paths, _ in rows for path in paths)
    return rows


def test_the_security_page_gives_the_size_of_what_needs_auditing():
    rows = rows_of("SECURITY.md")
    counts = [
        sum(lines for file, lines in LINES.items() if file.startswith(tuple(paths))) for paths, _ in rows
    ]
    assert [size for _, size in rows] == pytest.approx(counts, rel=0.1)
