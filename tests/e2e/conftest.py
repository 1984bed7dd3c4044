# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the end-to-end tests."""

import pytest

from tests.e2e.operator import Operator


@pytest.fixture
def operator(request, community):
    """An Operator that expects the finding codes in the test's `remedy` marker."""
    return Operator(community, request.node.get_closest_marker("remedy").args)
