# SPDX-License-Identifier: GPL-3.0-or-later
"""The current meshd starts from the configuration and state left by each release.

There are no peers or name servers here, so everything it reports comes from those files.
"""

import json
import os
import shutil
import subprocess
import tempfile

import pytest

from tests.support import sandbox
from tests.support.world import NET
from tests.upgrade.community import DOMAINS, NUMBERS, RELAYS, STATE_DB
from tests.upgrade.release import RELEASES

pytestmark = pytest.mark.namespaces(seconds=5)

# The fields of `status` that depend neither on the time nor on a peer.
OWN_FIELDS = "name net vpn vpn_address public_address ingress_port pool mx friend_count member_count".split()


@pytest.fixture(params=RELEASES, ids=lambda release: release.name)
def release(request):
    return request.param


@pytest.fixture
def log():
    """The path of meshd's log."""
    path = f"{sandbox.SCRATCH}/meshd.log"
    sandbox.show_logs_on_failure(path)
    return path


@pytest.fixture
def query(build, release, name, log):
    """Starts meshd from the fixture for `name`. Yields a function that returns a command's JSON."""
    prefix = tempfile.mkdtemp(dir=sandbox.SCRATCH)
    sandbox.run("tar", "-xf", release / name / "backup.tar", "--no-same-owner", "-C", prefix)
    for directory in (os.path.dirname(STATE_DB), "/run/meshd"):
        os.makedirs(prefix + directory)
    shutil.copy(release / name / "state.db", prefix + STATE_DB)
    options = ("--prefix", prefix, "--net", NET)
    environment = {**os.environ, "MESHD_SHARE": build.share}

    def query(command):
        argv = (build.meshctl, *options, "--json", *command.split())
        return json.loads(sandbox.run(*argv, env=environment, check=False).stdout)

    with open(log, "w", encoding="utf-8") as file:
        meshd = subprocess.Popen((build.meshd, *options), stderr=file, env=environment)
    sandbox.wait_until("meshd has started", lambda: "notice: started" in sandbox.read(log), seconds=30)
    yield query
    meshd.terminate()
    assert meshd.wait(timeout=30) == 0


@pytest.mark.parametrize("name", NUMBERS)
def test_loads_the_state_of_the_release(release, name, query, log):
    kept, status = json.loads(sandbox.read(release / name / "status.json")), query("status")
    assert {field: status[field] for field in OWN_FIELDS} == {field: kept[field] for field in OWN_FIELDS}

    domains = {member["name"]: member["domains"] for member in query("members")}
    assert all(domains[home] == [domain] for home, domain in DOMAINS.items() if home != name), domains
    if name in RELAYS:
        assert {route["domain"] for route in query("route list")} == set(DOMAINS.values())
    assert "state DB" not in sandbox.read(log) and "configuration rejected" not in sandbox.read(log)
