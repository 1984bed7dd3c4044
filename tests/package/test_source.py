# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the commands in doc/how-to/install-from-source.md under systemd.

--debian is a minimal system from dev/debian. The sandbox is offline, so dev/platforms has already run the
page's first command there.
"""

import pytest

from tests.package.member import step
from tests.package.system import System
from tests.support.sandbox import wait_until

pytestmark = [pytest.mark.package, pytest.mark.sandbox(seconds=400), pytest.mark.ordered]

BUILD_SECONDS = 1800
TRACES = "find /usr/local /etc/systemd/system -path '*mesh*' ! -type d; pgrep -l 'mesh|tinc'; ip rule"


def follow(debian, title):
    for _, line in step(title, "doc/how-to/install-from-source.md"):
        assert debian.start("sh", "-ec", f"cd /root/correomesh; {line}").wait(BUILD_SECONDS) == 0, line


@pytest.fixture(scope="module")
def debian(pytestconfig):
    if not pytestconfig.getoption("--debian"):
        pytest.skip("needs --debian; dev/platforms passes it")
    system = System("luz", "luz", *pytestconfig.getoption("--debian"))
    try:
        system.wait_until_booted()
        system.traces = system.sh(TRACES)
        yield system
    finally:
        system.shut_down()


def test_the_installed_services_run(debian):
    follow(debian, "## Build and install")
    debian.sh("meshctl init --yes --vpn tinc")
    for unit in ("meshd", "meshd-ingress", "meshd-vpn", "tinc"):
        wait_until(f"{unit} is running", lambda: debian.sh(f"systemctl is-active {unit}@mesh"))
    assert "luz" in debian.sh("meshctl members")


def test_an_upgrade_restarts_meshd(debian):
    show_pid = "systemctl show --value --property=MainPID meshd@mesh"
    old_pid = debian.sh(show_pid)
    follow(debian, "## Upgrade")
    assert debian.sh(show_pid) not in (old_pid, "0\n")


def test_uninstalling_leaves_no_program_or_service(debian):
    debian.sh("meshctl leave")
    follow(debian, "## Uninstall")
    assert debian.sh(TRACES) == debian.traces
