# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl quarantine` with a running ingress."""

import base64
import email
import json
import os
import time

import pytest

from tests.ingress import rig
from tests.support import schema

pytestmark = pytest.mark.namespaces(seconds=15)

MIB = 2**20
FULL = "452 4.3.1 Not accepted by the recipient's server, whose quarantine is full"
ROOM, SIZE_LIMIT, DISK_LIMIT = 0, 1, 3  # enum quarantine_limit


def body_of(size):
    return b"Subject: large\r\n\r\n" + (b"x" * 1023 + b"\r\n") * (size // 1024)


@pytest.fixture
def refused(home, server):
    """The id of a quarantined message."""
    server.replies = {"MAIL FROM:<x@": "554 5.7.1 Listed\x1b[2J"}
    home.connect().send(b"Subject: wanted\r\n\r\n..x")
    return home.quarantine()[0]["id"]


def test_list_and_show(quarantine, refused):
    listing = quarantine("list").stdout
    assert f"from {rig.CLIENT} via ana\n  <x@out.test> -> <luz@luz.test>\n" in listing
    assert "  Subject: wanted\n  554 5.7.1 Listed?" in listing
    assert [entry["id"] for entry in schema.check("quarantine list", quarantine("--json").stdout)] == [
        refused
    ]
    message = schema.check("quarantine show", quarantine("--json", "show", refused).stdout)["message_base64"]
    assert base64.b64decode(message).endswith(b"Subject: wanted\n\n.x\n")
    assert quarantine("show", refused).stdout.endswith("Subject: wanted\n\n.x\n")


def test_subject_is_decoded_and_cleaned(home, server, quarantine):
    subjects = {
        b"=?UTF-8?B?UmV1bmnD?=\r\n =?utf-8?b?s24=?= del =?iso-8859-1?Q?s=E1bado_3?=": "Reunión del sábado 3",
        b"=?utf-8?q?a=0A=1B[2J=C2=9B=E2=80=AE=FF=?=": "a??[2J???=",
        b"=?koi8-r?q?a=F1?= =?utf-8?b?*?= =?": "aЯ =?utf-8?b?*?= =?",
        "ñ".encode() * 400: "ñ" * 79,
    }
    server.replies = {".": "554 5.7.1 No"}
    for subject in subjects:
        home.connect().send(b"X-Subject: no\r\nsubject: " + subject + b"\r\n\r\nx")
    home.connect().send(b"To: x\r\n\r\nSubject: in the body")
    home.wait_for(quarantine_count=len(subjects) + 1)
    for_the_notice = (rig.STATE / "quarantine-summary.json").read_text()
    for listing in (quarantine("--json").stdout, for_the_notice):
        assert {entry["subject"] for entry in json.loads(listing)} == {*subjects.values(), ""}


def test_accepts_unambiguous_partial_id(home, quarantine, refused):
    home.connect().send()
    assert "several messages" in quarantine("delete", refused[:4]).stdout
    assert "too short" in quarantine("delete", refused[-3:]).stdout
    assert quarantine("delete", refused[-6:]).stdout == f"Deleted {refused}.\n"
    assert len(home.quarantine()) == 1


def test_release_keeps_message_if_rejected_again(home, server, quarantine, refused):
    server.replies = {"MAIL": "554 5.7.1 Listed"}
    failure = quarantine("release", refused)
    assert failure.returncode == 1 and "is still in quarantine: 554 5.7.1 Listed" in failure.stdout
    error = quarantine("--json", "release", refused).stdout.splitlines()[-1]  # after the text on stderr
    assert schema.check("quarantine release", error) == {"error": {"code": "failed"}}
    server.replies = {}
    assert schema.check("quarantine release", quarantine("--json", "release", refused).stdout) == {}
    [seen] = server.deliveries
    assert seen.client == "127.0.0.1" and seen.messages[0].endswith(b"Subject: wanted\r\n\r\n..x\r\n")
    assert not home.quarantine()


def test_release_cannot_route_to_external_domain(home, server, quarantine):
    home.connect().send(to="<victim%far.test@luz.test>")
    assert quarantine("release", home.quarantine()[0]["id"]).returncode == 1
    assert not server.deliveries


def test_release_does_not_use_the_original_sender(server, quarantine, refused):
    """That sender would fail SPF, and could get a bounce if the server accepts anything from loopback."""
    assert quarantine("release", refused).returncode == 0
    assert "MAIL FROM:<postmaster@luz.test> BODY=8BITMIME" in server.deliveries[0].commands


def test_release_sends_as_attachment_after_content_rejection(home, server, quarantine, refused):
    def check_content():
        return "550 5.7.1 No" if b"wanted" in server.deliveries[-1].messages[-1] else "250 Ok"

    server.replies = {"MAIL FROM:<postmaster": "550 5.7.23 SPF", ".": check_content}
    original = home.quarantine()[0]["content"]
    assert "as an attachment" in quarantine("release", refused).stdout
    cover = email.message_from_bytes(server.deliveries[-1].messages[0])
    assert cover["To"] == "<luz@luz.test>" and refused in cover["Subject"] and "+0000" in cover["Date"]
    assert not cover.defects and "MAIL FROM:<> BODY=8BITMIME" in server.deliveries[-1].commands
    _, attachment = cover.get_payload()
    assert attachment.get_payload(decode=True) == original
    assert not home.quarantine()


def test_release_gives_up_on_unknown_user(server, quarantine, refused):
    server.replies = {"RCPT TO:<luz@": "550 5.1.1 Unknown"}
    assert "550 5.1.1 Unknown" in quarantine("release", refused).stdout
    assert sum("RCPT TO:<luz@luz.test>" in seen.commands for seen in server.dialogues) == 1


def test_release_keeps_message_for_failed_recipients(home, server, quarantine, build):
    server.replies = {".": "554 5.7.1 Spam"}
    home.connect().send_to(["a", "gone", "b"])
    [entry] = home.quarantine()
    server.replies = {"RCPT TO:<gone@": "550 5.1.1 Unknown"}
    server.dialogues.clear()
    partly = quarantine("release", entry["id"])
    assert partly.returncode == 1 and "for some of its recipients" in partly.stdout
    assert len(server.deliveries) == 2 and home.quarantine()[0]["recipients"] == ["gone@luz.test"]
    assert "for some" not in quarantine("release", entry["id"]).stdout
    server.replies = {}
    assert quarantine("release", entry["id"]).returncode == 0
    assert len(server.deliveries) == 3 and not home.quarantine()


def test_delete(home, quarantine, refused):
    home.wait_for(quarantine_count=1)
    assert "no quarantined message" in quarantine("delete", "../status.json").stdout
    assert schema.check("quarantine delete", quarantine("--json", "delete", refused).stdout) == {}
    assert quarantine().stdout == "The quarantine is empty.\n"
    home.wait_for(quarantine_count=0)


def test_release_by_recipient_keeps_the_other_copies(home, server, quarantine):
    server.replies = {".": "554 5.7.1 Spam"}
    for users in (["a", "b"], ["a"], ["b"]):
        home.connect().send_to(users)
    server.replies = {}
    server.dialogues.clear()
    released = quarantine("release", "--to", "a@luz.test")
    assert released.returncode == 0 and "2 of 2" in released.stdout
    assert ["RCPT TO:<a@luz.test>" in seen.commands for seen in server.deliveries] == [True, True]
    assert [entry["recipients"] for entry in home.quarantine()] == [["b@luz.test"]] * 2
    assert quarantine("release", "--all").returncode == 0
    assert len(server.deliveries) == 4 and not home.quarantine()


def test_bulk_release_stops_only_if_the_server_is_down(home, server, quarantine):
    server.replies = {"RCPT TO:<user": "550 5.1.1 Unknown"}
    for number in range(3):
        home.connect().send_to([f"user{number}"])
    server.replies = {"greeting": rig.HANG_UP}
    failure = quarantine("release", "--all")
    assert failure.returncode == 1 and failure.stdout.count("still in quarantine") == 1
    first = home.quarantine()[0]["recipient"]
    server.replies = {f"RCPT TO:<{first}": "550 5.1.1 Unknown"}
    assert "2 of 3" in quarantine("release", "--all").stdout
    assert [entry["recipient"] for entry in home.quarantine()] == [first]


@pytest.fixture
def full(home, server):
    """Fills the quarantine with one message for a missing mailbox."""
    home.configure("quarantine forever 1")
    server.replies = {"RCPT TO:<gone@": "550 5.1.1 Unknown"}
    assert home.connect().send(body_of(MIB), to="<gone@luz.test>").startswith("250")
    home.wait_for(quarantine_limit=SIZE_LIMIT)


def test_full_quarantine_defers_mail_and_deletes_none(home, server, quarantine, full):
    """SPEC 9.7"""
    before = home.quarantine()
    assert home.connect().send(to="<gone@luz.test>") == FULL
    assert home.connect().send(to="<a%b@luz.test>") == FULL
    server.replies = {".": "554 5.7.1 Spam"}
    assert home.connect().send() == FULL
    assert home.quarantine() == before and len(before[0]["content"]) > MIB
    assert [outcome for _, outcome in home.outcomes()] == ["quarantined"] + ["deferred"] * 3

    quarantine("delete", "--all", "--yes")
    home.wait_for(quarantine_limit=ROOM)
    assert home.connect().send(b"Subject: retry").startswith("250")
    assert home.quarantine()[0]["content"].endswith(b"Subject: retry\n")


def test_full_quarantine_logs_each_message_once(home, server, full):
    def attempt(size):
        session = home.connect()
        session.mail(sender=f"<x@out.test> SIZE={size}")
        assert {session.command(f"RCPT TO:<gone+{number}@luz.test>") for number in range(20)} == {FULL}

    server.replies = {"RCPT TO:<gone": "550 5.1.1 Unknown"}
    for size in (100, 100, 200, 100, 200):
        attempt(size)
    assert home.outcomes()[1:] == [("gone+0", "deferred")] * 2


@pytest.mark.parametrize("is_live", [False, True])
def test_accepted_mail_passes_a_full_quarantine(home, server, full, is_live):
    """SPEC 9.7"""
    session = home.connect()
    session.mail(live=is_live)
    replies = [session.command(f"RCPT TO:<{user}@luz.test>")[:3] for user in ("a", "gone", "b")]
    assert replies == ["250", "550" if is_live else "452", "250"]
    assert session.finish().startswith("250")
    assert len(server.deliveries) == len(home.quarantine()) == 1
    assert home.outcomes()[-2:] == [("a", "delivered"), ("b", "delivered")]


def test_quarantine_that_fills_during_a_transaction_causes_no_loss_or_duplicate(home, server):
    home.configure("quarantine forever 1")
    server.replies = {"RCPT TO:<gone": "550 5.1.1 Unknown"}
    rejected, mixed = home.connect(), home.connect()
    rejected.begin_for(["gone1"])
    mixed.mail()
    for user in ("gone2", "a"):
        mixed.command(f"RCPT TO:<{user}@luz.test>")
    home.connect().send(body_of(MIB), to="<gone3@luz.test>")
    assert mixed.command("RCPT TO:<gone4@luz.test>") == FULL
    assert rejected.command("Subject: x\r\n\r\nx\r\n.") == FULL
    assert mixed.finish().startswith("250") and len(server.deliveries) == 1
    assert sorted(entry["recipients"] for entry in home.quarantine()) == [
        ["gone2@luz.test"],
        ["gone3@luz.test"],
    ]


def test_quarantine_leaves_disk_space_for_mailboxes(home, server):
    """The disk has 200 MiB, so 50 are reserved."""
    server.replies = {"MAIL FROM:<spam@": "554 5.7.1 Spam"}
    mailboxes = rig.STATE / "mailboxes"
    with mailboxes.open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, 147 * MIB)
    replies = [home.connect().send(body_of(2 * MIB), sender="<spam@out.test>") for _ in range(2)]
    assert replies == ["250 2.0.0 Ok", FULL]
    home.wait_for(quarantine_limit=DISK_LIMIT, quarantine_count=1)
    assert home.connect().send(body_of(2 * MIB)).startswith("250")
    home.stop()
    home.start(keeps_status=True)
    rig.probe_again(home)
    assert rig.evidence()["quarantine_limit"] == DISK_LIMIT

    mailboxes.unlink()
    home.wait_for(quarantine_limit=ROOM)
    assert home.connect().send(body_of(2 * MIB), sender="<spam@out.test>").startswith("250")


def test_low_disk_space_alone_is_not_a_full_quarantine(home, server):
    with (rig.STATE / "mailboxes").open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, 170 * MIB)
    assert home.connect().send().startswith("250")
    rig.probe_again(home)
    assert rig.evidence()["quarantine_limit"] == ROOM


def test_mail_expires_only_after_a_configured_period_and_is_logged(home, refused):
    home.stop()
    envelope = rig.STATE / "quarantine/envelopes" / refused
    year_ago = int(time.time()) - 365 * 86400
    envelope.write_text(json.dumps({**json.loads(envelope.read_text()), "time": year_ago}))
    home.start()
    home.wait_for(quarantine_count=1)
    assert b"wanted" in home.quarantine()[0]["content"]
    home.configure("quarantine 364 100")
    home.wait_for(quarantine_count=0)
    assert not list(rig.STATE.glob("quarantine/*/*"))
    assert home.outcomes() == [("luz", "quarantined"), ("luz", "expired")]


@pytest.mark.sandbox(seconds=2)
def test_root_drops_to_directory_owner(quarantine, refused):
    os.chown(rig.STATE, 65534, 65534)  # its contents are still owned by root
    shown = quarantine("show", refused)
    os.chown(rig.STATE, 0, 0)
    assert shown.returncode == 1 and "wanted" not in shown.stdout
