# SPDX-License-Identifier: GPL-3.0-or-later
"""Each test gets a freshly started meshd with no state."""

import pytest

pytest.register_assert_rewrite("tests.conformance.rig")

from tests.conformance.rig import Meshd  # noqa: E402
from tests.support import sandbox  # noqa: E402


@pytest.fixture(scope="module")
def vpn():
    """Makes all addresses of the VPN local."""
    sandbox.add_addresses("10.66.0.1/16")
    sandbox.show_logs_on_failure(Meshd.LOG, lines=15)


@pytest.fixture
def stopped(vpn, build):
    """A meshd that the test starts itself."""
    meshd = Meshd(build)
    yield meshd
    meshd.close()


@pytest.fixture
def ana(stopped):
    stopped.start()
    return stopped
