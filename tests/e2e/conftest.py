# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the end-to-end tests."""

import pytest

from tests.e2e.one_fault import OneFault
from tests.e2e.operator import Operator


@pytest.fixture
def operator(request, community):
    """An Operator that expects the finding codes in the test's `remedy` marker."""
    return Operator(community, request.node.get_closest_marker("remedy").args)


@pytest.fixture
def one_fault(request, monkeypatch):
    """Applies the rule in one_fault.py, if the test has a `remedy` marker."""
    marker = request.node.get_closest_marker("remedy")
    if not marker:
        return None
    community = request.getfixturevalue("community")
    rule = OneFault(community, marker.args)
    monkeypatch.setattr(community, "on_findings", rule.on_findings)
    return rule
