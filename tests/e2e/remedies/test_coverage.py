# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks that the `remedy` markers and host traits cover exactly the remedies in meshctl."""

import importlib
import json

import pytest

from tests.hosts.traits import TRAITS
from tests.support import sandbox
from tests.support.build import SOURCE


def find_tests(holder):
    """Yields the test functions of a module or a class, and those of its classes."""
    for name in dir(holder):
        if name.startswith("test_"):
            yield getattr(holder, name)
        elif name.startswith("Test"):
            yield from find_tests(getattr(holder, name))


@pytest.fixture(scope="module")
def tested():
    codes = {code.partition("/")[0] for each in TRAITS.values() for code in each.finding.split()}
    suites = ("adversarial", "e2e", "systemd")
    for path in [path for suite in suites for path in SOURCE.glob(f"tests/{suite}/**/test_*.py")]:
        module = importlib.import_module(".".join(path.relative_to(SOURCE).with_suffix("").parts))
        for test in find_tests(module):
            for marker in getattr(test, "pytestmark", ()):
                codes.update(name.partition("/")[0] for name in marker.args if marker.name == "remedy")
    return codes


def test_every_remedy_has_a_test(build, tested):
    codes = json.loads(sandbox.run(build.meshctl, "codes").stdout)
    with_remedy = {each["code"] for each in codes if each["has_remedy"]}
    assert with_remedy == {code.removeprefix("doctor:") for code in tested}
