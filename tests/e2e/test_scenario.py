# SPDX-License-Identifier: GPL-3.0-or-later
"""The demo's scenario, and the steps that are too slow for the demo, with Postfix, tinc, NSD and Knot."""

import pytest

from tests.e2e import scenario
from tests.support.community import Community

pytestmark = [pytest.mark.sandbox(seconds=600), pytest.mark.ordered]


@pytest.fixture(scope="module")
def community(build):
    return Community(build)


@pytest.mark.parametrize("step", scenario.ALL_STEPS)
def test_step(community, step):
    step(community)
