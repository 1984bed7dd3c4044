# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests every remedy that meshctl prints.

Each test injects a fault, which the Operator fixes by following meshctl's output. Every module gets a
separate community so that modules can run in parallel.
"""

import pytest

from tests.e2e import scenario
from tests.e2e.one_fault import OneFault
from tests.e2e.scenario import LUZ
from tests.support.community import Community


@pytest.fixture(scope="module")
def community(build):
    """Three friends: ana relays and publishes, rosa relays, and luz has the mailboxes of luz.example."""
    community = Community(build)
    scenario.ana_founds_the_community(community)
    community.add_relay("rosa", 12, "ana")
    community.join("luz", 21, "--public-address 203.0.113.21 --relay no --publish no")
    community.host_domains("luz", LUZ)
    community.befriend("luz", "ana", "rosa")
    community.run("luz", f"meshctl domain add {LUZ}")
    community.run("luz", "meshctl setup home --yes")
    community.set_mx(LUZ, f"10 {community.mx('luz')}.")
    community.run("luz", "meshctl check")
    community.wait_until_mail_arrives("luz")
    return community


@pytest.fixture(autouse=True)
def one_fault(request, monkeypatch):
    """Applies the rule in one_fault.py, if the test has a `remedy` marker."""
    marker = request.node.get_closest_marker("remedy")
    if not marker:
        return None
    community = request.getfixturevalue("community")
    rule = OneFault(community, marker.args)
    monkeypatch.setattr(community, "on_findings", rule.on_findings)
    return rule
