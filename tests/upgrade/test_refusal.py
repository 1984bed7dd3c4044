# SPDX-License-Identifier: GPL-3.0-or-later
"""The package's preinst refuses only what version 1.0 set up. test_upgrade.py runs it under dpkg."""

import os
import shutil

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE

pytestmark = pytest.mark.namespaces(seconds=1)

CONF, JOURNAL = "meshd/libre/meshd.conf", "meshd/undo/relay"
JOURNAL_OF_1_0 = f"line\t/etc/{CONF}\thome localhost 2526\ninstance\tlibre\n"
SET_UP_BY_1_1 = {
    CONF: "home localhost 2526\noutbound_bounces yes\n",
    JOURNAL: f"change\t/etc/{CONF}\thome localhost 2526\thome localhost 26\ninstance\tlibre\n",
    "meshd/libre/domains": "luz.example\n",
    "meshd/libre/key": "",
    "meshd/undo/smarthost": "smarthost\t/etc/meshd/libre\n",
    "group": "meshd-keys:x:0:\nmeshd:x:1:\n",
    "bin/postconf": "echo 'smtp:[127.0.0.1]:27'",
}


@pytest.fixture(scope="module", autouse=True)
def private_etc():
    sandbox.minimal_etc()


def preinst(files, *arguments):
    shutil.rmtree("/etc/meshd", ignore_errors=True)
    for path, text in files.items():
        sandbox.write(f"/etc/{path}", text, 0o755)
    environment = {"PATH": f"/etc/bin:{os.environ['PATH']}"}
    done = sandbox.run("sh", SOURCE / "debian/meshd.preinst", *arguments, env=environment, check=False)
    return done.returncode, done.stdout


def test_a_first_installation_passes():
    assert preinst({}, "install") == (0, "")


@pytest.mark.parametrize("files", [{}, {JOURNAL: JOURNAL_OF_1_0, CONF: "home localhost 26\n"}])
def test_setups_created_or_migrated_by_1_1_pass(files):
    assert preinst(SET_UP_BY_1_1 | files, "upgrade", "1.1") == (0, "")


@pytest.mark.parametrize("arguments", [("upgrade", "1.1"), ("install",)])
@pytest.mark.parametrize(
    "files, command",
    [
        ({"meshd/undo/out": "service\tmesh-outbound/unix\n"}, "meshctl undo out"),
        ({JOURNAL: JOURNAL_OF_1_0}, "meshctl setup relay"),
        ({"bin/postconf": "echo 'smtp:[127.0.0.1]:2527'"}, "meshctl setup relay"),
        ({"group": "meshd:x:0:\n"}, "chgrp meshd-keys /etc/meshd/libre/key"),
    ],
)
def test_a_leftover_is_refused_with_its_fix(files, command, arguments):
    status, output = preinst(SET_UP_BY_1_1 | files, *arguments)
    assert status == 1 and f"  {command}\n" in output


def test_version_1_0_has_to_upgrade_to_1_1_first():
    status, output = preinst({}, "upgrade", "1.0")
    assert status == 1 and "Install version 1.1 first" in output
