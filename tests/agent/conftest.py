# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the tests of `meshd --job`."""

import json

import pytest

from tests.agent import scripted_dns
from tests.agent.dns_rig import configure
from tests.support import sandbox


@pytest.fixture(scope="module")
def started():
    sandbox.minimal_etc()
    return scripted_dns.Internet()


@pytest.fixture
def net(started):
    """The scripted name servers, and the default configuration."""
    configure()
    started.reset()
    return started


@pytest.fixture
def job(build):
    """Returns a function that runs a job and returns its JSON result, or else its raw output."""

    def run(name, /, **request):
        argv = (build.meshd, "--prefix", sandbox.SCRATCH, "--net", "test", "--job", name)
        done = sandbox.run(*argv, input=json.dumps(request), check=False)
        result = json.loads(done.stdout) if done.stdout.startswith("{") else done.stdout
        assert done.returncode == (isinstance(result, str) or "failure" in result)
        return result

    return run
