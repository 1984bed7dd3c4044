# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for seed.py."""

import shutil

from tests.support.seed import seed_of


def test_seed_depends_only_on_sources(tmp_path):
    here, there = tmp_path / "here", tmp_path / "there"
    (here / "code/deep").mkdir(parents=True)
    (here / "code/deep/a.c").write_text("int a;\n")
    shutil.copytree(here, there)
    for leftover in ("code/deep/a.c~", "code/.a.c.swp", "code/a.pyc", "other.c"):
        (there / leftover).write_text("x")
    assert seed_of("code", root=there) == seed_of("code", root=here)

    (there / "code/deep/a.c").write_text("int b;\n")
    assert seed_of("code", root=there) != seed_of("code", root=here)
