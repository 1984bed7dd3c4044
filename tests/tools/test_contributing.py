# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the recipe for two agents in CONTRIBUTING.md."""

import os
import re
from pathlib import Path

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE


@pytest.mark.namespaces(seconds=5)
def test_two_agents_connect_when_started_as_init_suggests(build):
    recipe = re.search(r"```sh\n(build=.*?)```", sandbox.read(SOURCE / "CONTRIBUTING.md"), re.S)[1]
    recipe = recipe.replace("$PWD/build/dev", str(build.directory))
    log = f"{sandbox.SCRATCH}/output"  # the agents would keep a pipe open
    sandbox.show_logs_on_failure(log)
    unprivileged = ("setpriv", "--bounding-set=-all", "--no-new-privs")  # less than a default container has
    environment = {**os.environ, "TMPDIR": sandbox.SCRATCH}
    sandbox.run(*unprivileged, "bash", "-ec", f"exec &>{log}\n{recipe}", env=environment)

    (prefix,) = Path(sandbox.SCRATCH).glob("tmp.*/1")
    suggested = re.search(r"^  (meshd .*)", sandbox.read(log), re.M)[1]
    assert f"{suggested} 2>" in recipe.replace("$lab/$n", str(prefix))
    members = (build.meshctl, "--prefix", prefix, "members")
    sandbox.wait_until("they connect", lambda: re.search("node2 +connected", sandbox.run(*members).stdout))
