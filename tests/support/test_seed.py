# SPDX-License-Identifier: GPL-3.0-or-later
"""What a seed follows from, and what it does not."""

import shutil

from tests.support.seed import seed_of


def test_a_seed_follows_the_sources_and_nothing_else(tmp_path):
    here, there = tmp_path / "here", tmp_path / "there"
    (here / "code/deep").mkdir(parents=True)
    (here / "code/deep/a.c").write_text("int a;\n")
    shutil.copytree(here, there)
    for leftover in ("code/deep/a.c~", "code/.a.c.swp", "code/a.pyc", "other.c"):
        (there / leftover).write_text("x")
    assert seed_of("code", root=there) == seed_of("code", root=here)

    (there / "code/deep/a.c").write_text("int b;\n")
    assert seed_of("code", root=there) != seed_of("code", root=here)
