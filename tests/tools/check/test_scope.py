# SPDX-License-Identifier: GPL-3.0-or-later
"""What dev/check runs, and where, depending on the host."""

import os
import sys
import types

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE
from tests.tools.check import run

DEBIAN_12 = 'ID=debian\nVERSION_ID="12"\n'
MTA = """\
Package: {}
Status: {}
Version: 1
Architecture: all
Maintainer: nobody
Description: MTA
Provides: default-mta, mail-transport-agent
"""


@pytest.mark.namespaces(seconds=1)
@pytest.mark.parametrize(
    "os_release, packages, reason",
    [
        (DEBIAN_12, MTA.format("postfix", "install ok installed"), None),
        (DEBIAN_12, MTA.format("nullmailer", "install ok installed"), "nullmailer"),
        (DEBIAN_12, MTA.format("nullmailer", "deinstall ok config-files"), None),
        ("ID=debian\n", "", None),
        ('ID=ubuntu\nVERSION_ID="24.04"\nPRETTY_NAME="Ubuntu 24.04"\n', "", "Ubuntu 24.04"),
    ],
    ids=["Postfix", "another MTA", "a removed MTA", "Debian testing", "a derivative"],
)
def test_uses_a_throwaway_system_only_where_needed(os_release, packages, reason):
    sandbox.minimal_etc()
    sandbox.write("/etc/os-release", os_release)
    sandbox.write("/etc/dpkg/status", packages)
    done = sandbox.run(
        SOURCE / "dev/needs-throwaway", env={**os.environ, "DPKG_ADMINDIR": "/etc/dpkg"}, check=False
    )
    if reason:
        assert done.returncode == 0 and reason in done.stdout
    else:
        assert (done.returncode, done.stdout) == (1, "")


@pytest.mark.namespaces(seconds=1)
def test_the_full_check_fails_without_tun():
    if os.path.isdir("/dev/net"):
        sandbox.tmpfs("/dev/net")
    done = sandbox.run(SOURCE / "dev/check", "--all", check=False)
    assert done.returncode == 1 and "dev/check --all needs" in done.stdout


def test_the_short_check_keeps_short_sandboxes_and_the_walkthrough():
    kept = ("tests/mta/test_tables.py", "tests/systemd/test_home_and_vps.py")
    collect = (sys.executable, "-B", "-m", "pytest", "--short", "--collect-only", "-q")
    lines = sandbox.run(*collect, *kept, "tests/e2e/test_scenario.py", cwd=SOURCE).stdout.splitlines()
    assert {line.partition("::")[0] for line in lines if "::" in line} == set(kept)


def test_missing_namespaces_are_not_shown_as_an_error(monkeypatch):
    monkeypatch.setattr(run, "ENTER_SANDBOX", "raise OSError(1, 'cannot create namespaces')")
    check = types.SimpleNamespace(left_out=[])
    assert "not namespaces" in run.quick_markers(check)
    assert check.left_out[0].endswith("(cannot create namespaces)")
