# SPDX-License-Identifier: GPL-3.0-or-later
"""Each test gets a new scripted server, and an ingress that has just started."""

import pytest

from tests.ingress import rig


@pytest.fixture(scope="module")
def installed(build):
    return rig.Home(build)


@pytest.fixture
def server():
    server = rig.Server()
    yield server
    server.stop()


@pytest.fixture
def home(installed, server):
    installed.reset()
    return installed
