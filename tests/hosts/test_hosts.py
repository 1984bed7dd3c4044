# SPDX-License-Identifier: GPL-3.0-or-later
"""Each trait once, several to a machine. dev/hosts names other machines, by --host."""

import pytest

from tests.hosts.oracle import try_host
from tests.hosts.traits import fit_together, traits_named

MACHINES = ("debian_postfix",)


def pytest_generate_tests(metafunc):
    if "names" in metafunc.fixturenames:
        metafunc.parametrize("names", metafunc.config.getoption("--host") or MACHINES)


@pytest.mark.sandbox(seconds=300)
def test_the_first_steps(build, pytestconfig, names):
    try_host(build, traits_named(names.split(",")), pytestconfig.getoption("--dockerd"))


def test_the_machines_are_possible():
    assert all(fit_together(traits_named(names.split(","))) for names in MACHINES)
