# SPDX-License-Identifier: GPL-3.0-or-later
"""The copy that is kept of a released message, since the server's 250 is not yet delivery."""

import json
import os
import shutil

import pytest

from tests.ingress import rig
from tests.ingress.test_quarantine import DISK_LIMIT, FULL, MIB, ROOM, body_of
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=15)

SPAM = {".": "554 5.7.1 Spam"}


def copies():
    return sorted(path.name for path in rig.STATE.glob("quarantine/released/*"))


@pytest.fixture
def release_new(home, server, quarantine):
    """A function that has a message quarantined, releases it, and returns its ID."""

    def run(body=b"Subject: wanted\r\n\r\nx"):
        server.replies = SPAM
        home.connect().send(body)
        [entry] = home.quarantine()
        server.replies = {}
        server.dialogues.clear()
        assert quarantine("release", "--all").returncode == 0
        return entry["id"]

    return run


def test_release_by_id_sends_it_again(home, server, quarantine, release_new):
    """SPEC 9.7"""
    released = release_new()
    server.replies = {"RCPT TO:<luz@": "552 5.2.2 Full"}
    assert f"cannot send {released} again: 552 5.2.2" in quarantine("release", released).stdout
    server.replies = {}
    again = quarantine("release", released[-8:])
    assert again.returncode == 0 and f"{released} was already released" in again.stdout
    first, second = (dialogue.messages[0] for dialogue in server.deliveries)
    assert first == second and b"Subject: wanted" in second
    assert copies() == [released] and not home.quarantine()


def test_nothing_else_sees_it(home, server, quarantine, release_new):
    released = release_new()
    for words in (["list"], ["release", "--all"], ["release", "--to", "luz@luz.test"]):
        assert quarantine(*words).stdout == "The quarantine is empty.\n"
    assert quarantine("show", released).returncode != 0 and len(server.deliveries) == 1
    rig.probe_again(home)
    home.wait_for(quarantine_count=0, quarantine_bytes=0, quarantine_newest_s=0)
    summary = rig.STATE / "quarantine-summary.json"
    sandbox.wait_until("the notice lists nothing", lambda: json.loads(summary.read_text()) == [])


@pytest.mark.parametrize("selection", ["ID", "--all", "--to luz@luz.test"])
def test_delete_removes_it(home, quarantine, release_new, selection):
    released = release_new()
    quarantine("delete", "--yes", "--to", "other@luz.test")
    assert copies() == [released]
    assert quarantine("delete", "--yes", *selection.replace("ID", released).split()).returncode == 0
    assert not list(rig.STATE.glob("quarantine/*/*"))
    assert home.outcomes()[-1] == ("luz", "released")


def test_one_recipient_can_get_it_again_while_another_waits(home, server, quarantine):
    server.replies = SPAM
    home.connect().send_to(["a", "b", "waits"])
    [entry] = home.quarantine()
    server.replies = {}
    server.dialogues.clear()
    for user in "aba":
        assert quarantine("release", entry["id"], "--to", f"{user}@luz.test").returncode == 0
    assert "for typo@luz.test" in quarantine("release", entry["id"], "--to", "typo@luz.test").stdout
    recipients = [line for seen in server.deliveries for line in seen.commands if line.startswith("RCPT")]
    assert recipients == [f"RCPT TO:<{user}@luz.test>" for user in "aba"]
    assert home.quarantine()[0]["recipients"] == ["waits@luz.test"]


def test_message_stays_in_quarantine_if_no_copy_can_be_kept(home, server, quarantine):
    server.replies = SPAM
    home.connect().send()
    server.replies = {}
    (rig.STATE / "quarantine/released").symlink_to("missing")
    assert "a copy cannot be kept" in quarantine("release", "--all").stdout
    assert home.quarantine()[0]["content"].endswith(b"Subject: x\n\nx\n")


def test_is_deleted_seven_days_after_its_release(home, build, release_new):
    clock = rig.Clock(home, build)
    released = release_new()
    clock.skip(minutes=7 * 1440 - 120)
    assert copies() == [released]
    clock.skip(minutes=120)
    sandbox.wait_until("it is deleted", lambda: not list(rig.STATE.glob("quarantine/*/*")))


def test_makes_way_at_the_size_limit(home, server, release_new):
    """SPEC 9.7"""
    home.configure("quarantine forever 1")
    older = release_new(body_of(MIB // 2))
    envelope = rig.STATE / "quarantine/released-envelopes" / older
    record = json.loads(envelope.read_text())
    envelope.write_text(json.dumps({**record, "time": record["time"] - 60}))
    newer = release_new(body_of(MIB // 2))
    assert copies() == sorted([older, newer])
    server.replies = SPAM
    assert home.connect().send().startswith("250")
    assert copies() == [newer] and len(home.quarantine()) == 1


@pytest.mark.parametrize("missing_mib, is_enough", [(2, True), (20, False)])
def test_makes_way_on_a_full_disk_only_if_that_helps(home, server, release_new, missing_mib, is_enough):
    """The disk has 200 MiB, so 50 are reserved."""
    released = release_new(body_of(4 * MIB))
    with (rig.STATE / "mailboxes").open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(rig.STATE).free - (50 - missing_mib) * MIB)
    server.replies = SPAM
    assert home.connect().send() == ("250 2.0.0 Ok" if is_enough else FULL)
    assert copies() == ([] if is_enough else [released])
    home.wait_for(quarantine_limit=ROOM if is_enough else DISK_LIMIT)
