# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl quarantine` beside a running ingress."""

import base64
import os

import pytest

from tests.ingress import rig
from tests.support import sandbox, schema

pytestmark = pytest.mark.sandbox(seconds=5)


@pytest.fixture
def quarantine(build):
    def run(*arguments):
        environment = {"PATH": os.path.dirname(build.meshd), "LC_ALL": "C"}
        return sandbox.run(build.meshctl, "quarantine", *arguments, check=False, env=environment)

    return run


@pytest.fixture
def refused(home, server):
    """The id of a quarantined message."""
    server.replies = {"MAIL FROM:<x@": "554 5.7.1 Listed\x1b[2J"}
    home.connect().send(b"Subject: wanted\r\n\r\n..x")
    return home.quarantine()[0]["id"]


def test_list_and_show(quarantine, refused):
    listing = quarantine("list").stdout
    assert f"from {rig.CLIENT} through ana\n  <x@out.test> -> <luz@luz.test>\n  554 5.7.1 Listed?" in listing
    assert [entry["id"] for entry in schema.check("quarantine list", quarantine("--json").stdout)] == [
        refused
    ]
    message = schema.check("quarantine show", quarantine("--json", "show", refused).stdout)["message_base64"]
    assert base64.b64decode(message).endswith(b"Subject: wanted\n\n.x\n")
    assert quarantine("show", refused).stdout.endswith("Subject: wanted\n\n.x\n")


def test_release_keeps_what_the_server_refuses_again(home, server, quarantine, refused):
    failure = quarantine("release", refused)
    assert failure.returncode == 1 and "stays in the quarantine: 554 5.7.1 Listed" in failure.stdout
    error = quarantine("--json", "release", refused).stdout.splitlines()[-1]  # after the text on stderr
    assert schema.check("quarantine release", error) == {"error": {"code": "failed"}}
    server.replies = {}
    assert schema.check("quarantine release", quarantine("--json", "release", refused).stdout) == {}
    [seen] = server.deliveries
    assert seen.client == "127.0.0.1" and seen.messages[0].endswith(b"Subject: wanted\r\n\r\n..x\r\n")
    assert not home.quarantine()


def test_release_does_not_route_to_an_outsider(home, server, quarantine):
    home.connect().send(to="<victim%far.test@luz.test>")
    assert quarantine("release", home.quarantine()[0]["id"]).returncode == 1
    assert not server.deliveries


def test_release_keeps_what_exim_would_bounce(server, quarantine, refused):
    server.replies = {"greeting": "220 home.test ESMTP Exim 4.96"}
    server.replies_to = {"127.25.25.25": {"RCPT TO:<luz@": "550 Unrouteable address"}}
    assert "Unrouteable" in quarantine("release", refused).stdout
    assert not server.deliveries


def test_delete(home, quarantine, refused):
    home.wait_for(quarantine_count=1)
    assert "there is no message" in quarantine("delete", "../status.json").stdout
    assert schema.check("quarantine delete", quarantine("--json", "delete", refused).stdout) == {}
    assert quarantine().stdout == "The quarantine is empty.\n"
    home.wait_for(quarantine_count=0)


def test_root_has_only_the_rights_of_the_directorys_owner(quarantine, refused):
    os.chown(rig.STATE, 65534, 65534)  # its content stays root's
    shown = quarantine("show", refused)
    os.chown(rig.STATE, 0, 0)
    assert shown.returncode == 1 and "wanted" not in shown.stdout
