# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that the patches for `dev/soak --mutants` still apply, since that command is slow to run."""

import re

import pytest

from tests.support.build import SOURCE

PATCHES = sorted((SOURCE / "tests/soak/mutants").glob("*.patch"))


@pytest.mark.parametrize("patch", PATCHES, ids=lambda patch: patch.stem)
def test_the_patch_applies(patch):
    for diff in re.split(r"^--- a/", patch.read_text(), flags=re.M)[1:]:
        header, *hunks = re.split(r"^@@.*\n", diff, flags=re.M)
        source = (SOURCE / header.splitlines()[0]).read_text()
        for hunk in hunks:
            assert "".join(line[1:] for line in hunk.splitlines(True) if line[0] != "+") in source
