# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the linters."""

import pytest


@pytest.fixture
def chosen(pytestconfig):
    """A function that filters a list of files by --lint, if that option is given."""
    names = pytestconfig.getoption("--lint")
    return lambda files: [file for file in files if names is None or file in names]
