# SPDX-License-Identifier: GPL-3.0-or-later
"""What the linters share."""

import pytest


@pytest.fixture
def chosen(pytestconfig):
    """A function that returns those of some files that --lint names; without that option, all."""
    names = pytestconfig.getoption("--lint")
    return lambda files: [file for file in files if names is None or file in names]
