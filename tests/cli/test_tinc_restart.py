# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl service restart vpn` with a real tincd and its peer, which ignores requests that it has seen."""

import subprocess

import pytest

from tests.cli.server import NET
from tests.support.sandbox import read, run, wait_until, write

pytestmark = pytest.mark.sandbox(seconds=10)

# Unlike the lab's systemctl, this is fast enough to start tincd twice in one second.
SYSTEMCTL = """#!/bin/sh
[ "$1" = restart ] || exit 0
[ ! -e {0}/pid ] || kill "$(cat {0}/pid)"
while [ -e {0}/pid ]; do sleep 0.01; done
tincd -D -c {0} --pidfile={0}/pid >/dev/null 2>&1 &
"""


def test_tincd_is_reachable_after_each_quick_restart(server, tmp_path, monkeypatch):
    luz, ana = server.prefix / "etc/tinc" / NET, tmp_path / "ana"
    write(luz / "tinc.conf", "Name = luz\nDeviceType = dummy\nPort = 0\nConnectTo = ana\n")
    write(luz / "hosts/luz", "Subnet = 10.66.0.21\n")
    write(ana / "tinc.conf", "Name = ana\nDeviceType = dummy\n")
    write(luz / "hosts/ana", "Address = 127.0.0.1\n")
    (ana / "hosts").symlink_to(luz / "hosts")
    write(ana / "subnet-up", f"#!/bin/sh\nprintf x >>{ana}/links\n", 0o755)
    write(ana / "links", "")
    for directory in (luz, ana):
        run("tincd", "-c", directory, "-K1024", input="")
    write(tmp_path / "systemctl", SYSTEMCTL.format(luz), 0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    subprocess.Popen(("tincd", "-D", "-c", ana, f"--pidfile={ana}/pid"))  # ends with the sandbox
    wait_until("ana listens", lambda: run("ss", "-Hlnt", "sport = :655").stdout)

    for count in range(1, 6):
        server.ok("service", "restart", "vpn")
        wait_until("ana has a route to luz", lambda: len(read(ana / "links")) >= count, interval=0.01)
