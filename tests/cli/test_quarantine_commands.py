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
EVICTED = {**record(0xAAAA2, 1, "quarantined"), "client": None}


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
    assert server.ok("quarantine", "release", "aaa1") == f"The mail server accepted {WHOLE['id']}.\n"
    output = server.fails("quarantine", "release", "aaa2", "aaa1")
    assert "only the envelope of" in output and "server accepted" in output
    ingress("echo attached")
    assert "as an attachment" in server.ok("quarantine", "release", "aaa1")
    ingress("echo 451 Later >&2; exit 1")
    assert "is still in quarantine: 451 Later" in server.fails("quarantine", "release", "aaa1")
