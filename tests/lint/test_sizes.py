# SPDX-License-Identifier: GPL-3.0-or-later
"""The documents' tables of code sizes name real paths, and are right to within a tenth."""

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


def test_the_architecture_page_counts_each_line_in_one_part():
    """A file belongs to the row with its innermost folder, or else to the row without folders."""
    rows = rows_of("doc/dev/architecture.md")
    row_of = {path: index for index, (paths, _) in enumerate(rows) for path in paths or [""]}
    counts = [0] * len(rows)
    for file, lines in LINES.items():
        counts[row_of[max(filter(file.startswith, row_of), key=len)]] += lines
    assert [size for _, size in rows] == pytest.approx(counts, rel=0.1)


def test_the_security_page_gives_the_size_of_what_needs_auditing():
    rows = rows_of("SECURITY.md")
    counts = [
        sum(lines for file, lines in LINES.items() if file.startswith(tuple(paths))) for paths, _ in rows
    ]
    assert [size for _, size in rows] == pytest.approx(counts, rel=0.1)
