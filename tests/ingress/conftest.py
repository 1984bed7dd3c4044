# SPDX-License-Identifier: GPL-3.0-or-later
"""Each test gets a new scripted server, and an ingress that has just started."""

import os

import pytest

from tests.ingress import rig
from tests.support import sandbox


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


@pytest.fixture
def quarantine(build):
    """A function that runs `meshctl quarantine`."""

    def run(*arguments):
        environment = {"PATH": os.path.dirname(build.meshd), "LC_ALL": "C"}
        return sandbox.run(build.meshctl, "quarantine", *arguments, check=False, env=environment)

    return run
