# SPDX-License-Identifier: GPL-3.0-or-later
"""The vector files must match generate.py. tests/unit/proto/wire/vectors_test.c replays them."""

from pathlib import Path

from tests.vectors import generate


def test_files_are_up_to_date():
    for name, text in generate.files().items():
        assert (Path(__file__).parent / name).read_text() == text, "run tests/vectors/generate.py"
