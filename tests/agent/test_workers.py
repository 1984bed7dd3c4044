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


def test_killed_worker_leaves_no_driver_behind(build):
    settings = "name ana\nvpn_address 10.66.0.1\nmta other\n"
    files = {"meshd.conf": settings, "friends": "", "domains": "ana.test\n", "blocked": "", "key": "01" * 32}
    for name, text in files.items():
        sandbox.write(f"{SCRATCH}/etc/meshd/test/{name}", text)
    sandbox.write(f"{SCRATCH}/share/other/driver", DRIVER, 0o755)
    sandbox.write(f"{SCRATCH}/started", "")
    os.makedirs(f"{SCRATCH}/run/meshd")
    subprocess.Popen(
        [build.meshd, "--prefix", SCRATCH, "--net", "test"], env={"MESHD_SHARE": f"{SCRATCH}/share"}
    )

    started = sandbox.wait_until("a driver runs", lambda: sandbox.read(f"{SCRATCH}/started"), 60, 0.02)
    worker, *descendants = started.split()[:3]
    os.kill(int(worker), signal.SIGKILL)
    sandbox.wait_until(
        "the driver and its child have ended",
        lambda: not any(os.path.exists(f"/proc/{pid}") for pid in descendants),
        seconds=10,
        interval=0.02,
    )
