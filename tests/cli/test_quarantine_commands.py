# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl quarantine`, on saved messages. The ingress is a stub; tests/ingress has the real one."""

import base64
import json
import os
import re

import pytest

from tests.cli.server import NET
from tests.cli.test_trace import record
from tests.support.terminal import Terminal

MESSAGE = "Subject: =?utf-8?Q?a=C3=B1o?=\n\n" + "text ~\n" * 1000 + "\x1b[2J\x7f\tñ end\n"
WHOLE = {**record(0xAAAA1, 2, "quarantined"), "cause": "refused", "reply": "554 5.7.1 Spam"}
EVICTED = {**record(0xAAAA2, 1, "quarantined"), "client": None}  # by 2.7


@pytest.fixture
def quarantine(server):
    directory = server.prefix / "var/lib/meshd-ingress" / NET / "quarantine"
    for name in ("envelopes", "new"):
        (directory / name).mkdir(parents=True)
    for envelope in (WHOLE, EVICTED):
        (directory / "envelopes" / envelope["id"]).write_text(json.dumps(envelope))
    (directory / "new" / WHOLE["id"]).write_text(MESSAGE, encoding="utf-8")
    return directory


def test_reports_that_ingress_has_not_run(server):
    for words in (["list"], ["show", "aaaa1"]):
        assert server.fails("quarantine", *words).count("the ingress has not run yet") == 1


def test_list_shows_envelope_subject_and_reply(server, quarantine):
    screen = re.sub(r"h \d+min ago", "h ago", server.ok("quarantine", "list", lang="C.UTF-8"))
    assert screen.splitlines()[:-2] == [
        f"{WHOLE['id']}  2h ago, from 203.0.113.4 via ana",
        "  <nico@outside.example> -> <marta@luz.example>",
        "  Subject: año",
        "  554 5.7.1 Spam",
        f"{EVICTED['id']}  1h ago, from ? via ana",
        "  <nico@outside.example> -> <marta@luz.example>",
        "  250 Ok",
        "  Only the envelope was kept because the quarantine was full.",
    ]
    assert server.json("quarantine list") == [
        {**WHOLE, "recipients": [WHOLE["recipient"]], "subject": "año", "has_content": True},
        {**EVICTED, "recipients": [EVICTED["recipient"]], "subject": "", "has_content": False},
    ]


def test_message_for_several_recipients_is_one_entry(server, quarantine):
    second = {**WHOLE, "recipient": "pepe@luz.example", "reply": "550 Who?"}
    (quarantine / "envelopes" / WHOLE["id"]).write_text(f"{json.dumps(WHOLE)}\n{json.dumps(second)}\n")
    assert "Spam\n  Also for <pepe@luz.example>: 550 Who?\n" in server.ok("quarantine", "list")
    assert server.json("quarantine list")[0]["recipients"] == ["marta@luz.example", "pepe@luz.example"]


@pytest.mark.parametrize(
    "change",
    [{"time": -1}, {"time": 2**40}, {"size": -1}, {"id": EVICTED["id"]}, {"client": "x"}]
    + [{field: "x" * 2000} for field in ("relay", "relay_key", "sender", "recipient", "outcome", "cause")],
)
def test_skips_malformed_envelope(server, quarantine, change):
    (quarantine / "envelopes" / WHOLE["id"]).write_text(json.dumps({**WHOLE, **change}))
    assert [entry["id"] for entry in json.loads(server.ok("--json", "quarantine", "list"))] == [EVICTED["id"]]


def test_show_sanitizes_message_only_on_terminal(server, quarantine):
    assert server.ok("quarantine", "show", "aaa1") == MESSAGE
    shown = server.json("quarantine show aaa1")
    assert (shown["id"], base64.b64decode(shown["message_base64"]).decode()) == (WHOLE["id"], MESSAGE)
    with Terminal([server.meshctl, "--prefix", server.prefix, "quarantine", "show", "aaa1"]) as terminal:
        assert terminal.read_until("end\r\n").endswith("text ~\r\n?[2J?\t?? end\r\n")
    assert "only the envelope of" in server.fails("quarantine", "show", "aaa2")


def test_deletes_nothing_unless_every_id_matches_one_message(server, quarantine):
    for word, complaint in (
        ("aa2", "too short"),
        ("aaaa", "several messages"),
        ("bbbb", "no quarantined message"),
    ):
        assert complaint in server.refuses("quarantine", "delete", "aaa1", word, "aaa2")
    assert server.ok("quarantine", "delete", "aaa1", "aaa2").count("Deleted") == 2
    assert server.ok("quarantine", "list") == "The quarantine is empty.\n"
    assert not list(quarantine.glob("*/*"))


def test_release_reports_ingress_result(server, quarantine, monkeypatch):
    def ingress(code):
        (server.prefix / "meshd-ingress").write_text(f"#!/bin/sh\n{code}\n")
        (server.prefix / "meshd-ingress").chmod(0o755)

    monkeypatch.setenv("PATH", f"{server.prefix}:{os.environ['PATH']}")
    ingress(f'[ "$*" = "--net {NET} --prefix {server.prefix} --release {WHOLE["id"]}" ]')
    accepted, note = server.ok("quarantine", "release", "aaa1").split("\n", 1)
    assert accepted == f"The mail server accepted {WHOLE['id']}." and "kept for seven days" in note
    output = server.fails("quarantine", "release", "aaa2", "aaa1")
    assert "only the envelope of" in output and "server accepted" in output
    ingress("echo attached")
    assert "as an attachment" in server.ok("quarantine", "release", "aaa1")
    ingress("echo 451 Later >&2; exit 1")
    assert "is still in quarantine: 451 Later" in server.fails("quarantine", "release", "aaa1")


def store(quarantine, number, hours_ago, sender, *recipients):
    records = [{**record(number, hours_ago, "quarantined", each), "sender": sender} for each in recipients]
    (quarantine / "envelopes" / records[0]["id"]).write_text("\n".join(map(json.dumps, records)))
    (quarantine / "new" / records[0]["id"]).write_text(MESSAGE, encoding="utf-8")


def stored(server, options=""):
    """Returns the last digit of each listed message's ID."""
    listing = json.loads(server.ok("--json", "quarantine", "list", *options.split()))
    return "".join(entry["id"][-1] for entry in listing)


@pytest.fixture
def varied(quarantine):
    for path in quarantine.glob("*/*"):
        path.unlink()
    store(quarantine, 1, 1000, "Nico@Outside.example", "marta@luz.example")
    store(quarantine, 2, 50, "", "marta+shop@luz.example")
    store(quarantine, 3, 2, "bank@bank.example", "pepe@luz.example", "marta@luz.example")
    store(quarantine, 4, 0, "nico@outside.example", "pepe@xn--ao-zja.example")
    store(quarantine, 5, 0, "nico@notoutside.example", "amarta@año.example")
    return quarantine


def test_release_keeps_recipients_out_of_the_arguments(server, varied, monkeypatch):
    ingress = server.prefix / "meshd-ingress"
    ingress.write_text('#!/bin/sh\necho "arguments: $*; input: $(cat)" >&2; exit 1\n')
    ingress.chmod(0o755)
    monkeypatch.setenv("PATH", f"{server.prefix}:{os.environ['PATH']}")
    output = " ".join(server.fails("quarantine", "release", "--to", "pepe@luz.example").split())
    arguments, recipients = output.split("arguments: ")[1].split("; input: ")
    assert "@" not in arguments and arguments.endswith(" -")
    assert recipients.startswith("pepe@luz.example") and "marta" not in recipients


@pytest.mark.parametrize(
    "options, expected",
    [
        ("--all", "12345"),
        ("--to marta+shop@luz.example", "2"),
        ("--to LUZ.example", "123"),
        ("--from Bank@bank.example.", "3"),
        ("--to xn--ao-zja.example", "45"),
        ("--to marta@xn--ao-zja.example", ""),
        ("--from outside.example", "14"),
        ("--from <>", "2"),
        ("--older-than 2d", "12"),
        ("--older-than 1970-01-01", ""),
        ("--since 3h", "345"),
        ("--all --since 3d --older-than 1h --to luz.example", "23"),
    ],
)
def test_list_and_delete_select_the_same_messages(server, varied, options, expected):
    assert stored(server, options) == expected
    output = server.ok("quarantine", "delete", "--yes", *options.split())
    assert (f"Deleted {len(expected)} message" if expected else "No quarantined message matches") in output
    kept = [digit for digit in "12345" if digit not in expected]
    assert list(stored(server)) == sorted(path.name[-1] for path in varied.glob("new/*")) == kept


def test_delete_by_recipient_keeps_the_other_recipients_copies(server, varied):
    server.ok("quarantine", "delete", "--yes", "--to", "marta@luz.example")
    assert stored(server) == "345"
    assert server.json("quarantine list")[0]["recipients"] == ["pepe@luz.example"]
    assert server.ok("quarantine", "show", "00003") == MESSAGE


def test_bulk_delete_shows_the_count_and_asks(server, varied):
    for answer in ("", "n\n"):
        assert "5 quarantined messages" in server.run("quarantine", "delete", "--all", stdin=answer)[1]
    assert server.json("quarantine delete --all") == {"error": {"code": "declined"}}
    assert stored(server) == "12345"
    with Terminal([server.meshctl, "--prefix", server.prefix, "quarantine", "delete", "--all"]) as terminal:
        terminal.read_until("notifying anyone?")
        store(varied, 6, 0, "late@outside.example", "marta@luz.example")
        terminal.type("y\n")
        assert "Deleted 5 messages" in terminal.read_until("messages.")
    assert stored(server) == "6"


@pytest.mark.parametrize("verb", ["delete", "release"])
@pytest.mark.parametrize(
    "words",
    ["", "--all 00001", "--to=", "--to marta", "--from=", "--older-than 30", "--older-than 6m"],
)
def test_unclear_selection_changes_nothing(server, varied, verb, words):
    server.refuses("quarantine", verb, *words.split(), stdin="y\n")
    assert stored(server) == "12345"


def test_deletes_many_ids_and_damaged_envelopes(server, varied):
    (varied / "envelopes/20261226-100000-ffffffff").write_text("{")
    for number in range(0x1000, 0x1000 + 500):
        store(varied, number, 1, "", "marta@luz.example")
    ids = [f"-{number:08x}" for number in range(0x1000, 0x1000 + 500)]
    assert server.ok("quarantine", "delete", "--", *ids).count("Deleted") == 500
    assert len(list(varied.glob("new/*"))) == 5
    server.ok("quarantine", "delete", "--all", "--yes")
    assert not list(varied.glob("*/*"))


def test_shortening_the_retention_period_asks_first(server, varied):
    assert "more than 30 days old" in server.fails("config", "set", "quarantine", "30", "100")
    assert "quarantine" not in server.read("meshd.conf")
    server.ok("config", "set", "--yes", "quarantine", "30", "100")
    for harmless in ("30 50", "60 50", "forever 50"):
        server.ok("config", "set", "quarantine", *harmless.split())
    server.ok("quarantine", "delete", "--all", "--yes")
    server.ok("config", "set", "quarantine", "1", "50")


def test_backup_counts_the_messages_that_it_leaves_out(server, varied):
    assert "leaves out 5 quarantined messages" in server.ok("backup", server.prefix / "first.tar")
    assert server.json(f"backup {server.prefix}/second.tar") == {}
    server.ok("quarantine", "delete", "--all", "--yes")
    assert "quarantine" not in server.ok("backup", server.prefix / "third.tar").replace(
        str(server.prefix), ""
    )


def test_leave_keeps_the_images_volume_until_the_quarantine_is_empty(server, varied):
    advice = "remove this container and its volume"
    output = server.ok("leave", MESHD_IN_IMAGE="yes")
    assert "Release or delete the 5 messages" in output and advice not in output
    server.ok("quarantine", "delete", "--all", "--yes")
    assert advice in server.ok("leave", MESHD_IN_IMAGE="yes")
    server.ok("domain", "add", "luz.example")  # more mail may be quarantined
    assert advice not in server.ok("leave", MESHD_IN_IMAGE="yes")


@pytest.fixture(params=["", "envelopes", f"envelopes/{WHOLE['id']}", "new"])
def unreadable(request, server, quarantine):
    """Makes one part of the quarantine unreadable for the ingress's user, as a copy made by root does."""
    path, is_root = quarantine / request.param, os.geteuid() == 0
    if is_root:
        server.prefix.chmod(0o755)
        for each in {quarantine.parent, *quarantine.parent.rglob("*")} - {path}:
            os.chown(each, 65534, 65534)
    path.chmod(0o700 if is_root else 0)
    yield request.param
    path.chmod(0o700)


def test_unreadable_quarantine_is_not_empty(server, quarantine, unreadable):
    for words in ("list", "--json list", "list --to marta@luz.example", "delete --yes --to luz.example"):
        assert "chown -hR meshd-ingress" in server.fails("quarantine", *words.split()), words
    assert "Permission denied" in server.fails("quarantine", "release", "aaa1")
    assert "more than 30 days old" in server.fails("config", "set", "quarantine", "30", "100")
    can_count = unreadable not in ("", "envelopes")
    warning = "2 quarantined messages" if can_count else "cannot be read and may hold mail"
    assert warning in server.ok("backup", server.prefix / "backup.tar")
    steps = server.ok("leave", MESHD_IN_IMAGE="yes")
    assert "meshctl quarantine list" in steps and "and its volume" not in steps
    (quarantine / unreadable).chmod(0o700)
    assert (quarantine / "new" / WHOLE["id"]).read_text(encoding="utf-8") == MESSAGE


@pytest.mark.parametrize("folder", ["", "new", "envelopes", "released", "released-envelopes"])
def test_release_sends_nothing_that_it_cannot_record(server, quarantine, monkeypatch, folder):
    ingress = server.prefix / "meshd-ingress"
    ingress.write_text("#!/bin/sh\n")
    ingress.chmod(0o755)
    monkeypatch.setenv("PATH", f"{server.prefix}:{os.environ['PATH']}")
    (quarantine / folder).mkdir(exist_ok=True)
    if os.geteuid() == 0:
        server.prefix.chmod(0o755)
        for each in {quarantine.parent, *quarantine.parent.rglob("*")} - {quarantine / folder}:
            os.chown(each, 65534, 65534)
    (quarantine / folder).chmod(0o555)
    output = server.fails("quarantine", "release", "--all")
    (quarantine / folder).chmod(0o700)
    assert "chown -hR meshd-ingress" in output and "accepted" not in output


def test_missing_quarantine_is_empty(server):
    (server.prefix / "var/lib/meshd-ingress" / NET).mkdir(parents=True)
    assert server.ok("quarantine", "list") == "The quarantine is empty.\n"
    assert "leaves out" not in server.ok("backup", server.prefix / "backup.tar")


def test_damaged_envelope_is_not_an_empty_quarantine(server, quarantine):
    for path in quarantine.glob("envelopes/*"):
        path.write_text("{")
    assert server.ok("quarantine", "list").startswith("2 messages in")


def test_released_copies_count_only_where_they_would_be_deleted(server, quarantine):
    (quarantine / "envelopes").rename(quarantine / "released-envelopes")
    (quarantine / "new").rename(quarantine / "released")
    assert "leaves out" not in server.ok("backup", server.prefix / "backup.tar")
    assert "released" not in server.ok("leave")
    screen = server.ok("leave", MESHD_IN_IMAGE="yes")
    assert "copies of 2 released messages" in screen and "and its volume" not in screen
    assert "2 released messages are selected" in server.run("quarantine", "delete", "--all")[1]
    assert (quarantine / "released" / WHOLE["id"]).exists()
    assert "quarantine delete" not in screen  # by ID too, it would delete copies that were never released
    server.ok("quarantine", "delete", "--all", "--yes")
    assert "and its volume" in server.ok("leave", MESHD_IN_IMAGE="yes")
    (quarantine / "released-envelopes").rmdir()
    (quarantine / "released-envelopes").touch()  # so that it cannot be listed
    assert "and its volume" not in server.ok("leave", MESHD_IN_IMAGE="yes")


def test_logs_each_deleted_copy(server, quarantine):
    second = {**WHOLE, "recipient": "pepe@luz.example"}
    (quarantine / "envelopes" / WHOLE["id"]).write_text(f"{json.dumps(WHOLE)}\n{json.dumps(second)}\n")
    server.ok("quarantine", "delete", "--yes", "--to", "pepe@luz.example")
    server.ok("quarantine", "delete", "aaa1")
    records = map(json.loads, (quarantine.parent / "messages.log").read_text().splitlines())
    assert [(each["recipient"], each["outcome"]) for each in records] == [
        ("pepe@luz.example", "deleted"),
        ("marta@luz.example", "deleted"),
    ]
