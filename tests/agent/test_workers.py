# SPDX-License-Identifier: GPL-3.0-or-later
"""meshd's workers, with a driver that hangs."""

import os
import signal
import subprocess

import pytest

from tests.support import sandbox
from tests.support.sandbox import SCRATCH

pytestmark = pytest.mark.namespaces(seconds=2)

DRIVER = f"""#!/bin/sh
sleep 600 &
echo $PPID $$ $! >>{SCRATCH}/started
wait
"""


@pytest.fixture
def meshd(build):
    settings = "name ana\nvpn_address 10.66.0.1\nmta other\n"
    files = {"meshd.conf": settings, "friends": "", "domains": "ana.test\n", "blocked": "", "key": "01" * 32}
    for name, text in files.items():
        sandbox.write(f"{SCRATCH}/etc/meshd/test/{name}", text)
    sandbox.write(f"{SCRATCH}/share/other/driver", DRIVER, 0o755)
    sandbox.write(f"{SCRATCH}/started", "")
    os.makedirs(f"{SCRATCH}/run/meshd", exist_ok=True)
    argv = [build.meshd, "--prefix", SCRATCH, "--net", "test"]
    with subprocess.Popen(argv, env={"MESHD_SHARE": f"{SCRATCH}/share"}) as process:
        yield process
        process.terminate()


def wait_for_job():
    """Returns the PIDs of a worker, its driver and the driver's child."""
    started = sandbox.wait_until("a driver runs", lambda: sandbox.read(f"{SCRATCH}/started"), 60, 0.02)
    return [int(pid) for pid in started.split()[:3]]


def exists(pid):
    return os.path.exists(f"/proc/{pid}")


def wait_for_driver_exit(pids):
    sandbox.wait_until("the driver and its child have ended", lambda: not any(map(exists, pids)), 10, 0.02)


def test_killed_worker_leaves_no_driver_behind(meshd):
    worker, *descendants = wait_for_job()
    os.kill(worker, signal.SIGKILL)
    wait_for_driver_exit(descendants)


def test_stopped_meshd_leaves_no_job_behind(meshd):
    """systemd would kill the job, but runit does not."""
    worker, *descendants = wait_for_job()
    meshd.terminate()
    assert meshd.wait(20) == 0
    assert not exists(worker)
    wait_for_driver_exit(descendants)
