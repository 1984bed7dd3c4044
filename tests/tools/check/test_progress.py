# SPDX-License-Identifier: GPL-3.0-or-later
"""dev/check reads its progress from the lines that its stages write."""

import pytest

from tests.tools.check.progress import describe

NINJA = "ninja: Entering directory `build'\n[1/690] Compiling C object a.o\n[12/690] Linking target b\n"
MESON = """\
  1/150 correomesh:unit / address   OK              0.01s   5 subtests passed
 10/150 correomesh:unit / alerts    FAIL            0.02s   3/4 subtests passed
"""
PYTEST = """\
tests/cli/test_init.py::test_a[FAILED] PASSED                            [  7%]
tests/cli/test_init.py::test_b FAILED                                    [ 41%]
tests/cli/test_init.py::test_c """


@pytest.mark.parametrize(
    "log, text",
    [
        ("", "a"),
        (NINJA, "a 12/690"),
        (MESON, "a 10/150 (1 failed)"),
        (PYTEST, "a 41 % (1 failed)"),
        ("installing jq\n..\n...", "a step 5"),
        ("..\n=== Keys ===\nluz joins.\n=== Mail ===\n", 'a "Mail"'),
    ],
    ids=["nothing yet", "ninja", "meson", "pytest", "apt", "demo"],
)
def test_shows_last_counter_and_failure_count(log, text):
    assert describe("a", log) == text
