# SPDX-License-Identifier: GPL-3.0-or-later
"""`status`, `check` and `doctor` use monitoring plugin exit codes."""

import json

import subprocess

import pytest

OK, WARNING, CRITICAL, UNKNOWN = range(4)


def answer(**fields):
    return json.dumps({"result": fields}).encode()


@pytest.mark.parametrize("command", ["status", "--json status", "check", ""])
@pytest.mark.parametrize(
    "fields, expected",
    [
        ({"state": "mail_arrives"}, OK),
        ({"state": "relaying", "warnings": [{"code": "friend_request", "needs_action": False}]}, OK),
        ({"state": "mail_arrives", "warnings": [{"code": "ns_faulty/down", "needs_action": True}]}, WARNING),
        ({"state": "untested"}, WARNING),
        ({"state": "failing"}, CRITICAL),
        ({"state": "of_a_later_version"}, UNKNOWN),
        ({}, UNKNOWN),
    ],
)
def test_exit_status_reflects_state(server, daemon, command, fields, expected):
    daemon.reply = answer(**fields)
    assert server.run(*command.split())[0] == expected


@pytest.mark.parametrize("state, expected", [("verified", OK), ("untested", WARNING), ("broken", CRITICAL)])
def test_domain_check_exits_with_domain_state(server, daemon, state, expected):
    daemon.reply = answer(state="failing", own={"state": state})
    assert server.run("check", "luz.example")[0] == expected


@pytest.mark.parametrize("command", ["status --no", "status -x", "check a b", "check a..b", "doctor --no"])
def test_bad_argument_exits_unknown(server, daemon, command):
    daemon.reply = answer(state="mail_arrives")
    assert server.run(*command.split())[0] == UNKNOWN


def test_failed_doctor_script_exits_unknown(server):
    server.stub_script("doctor.sh", "exit 1")
    assert server.run("doctor")[0] == UNKNOWN


def test_output_that_cannot_be_written_is_a_failure(blank):
    with open("/dev/full", "wb") as full:
        done = subprocess.run([blank.meshctl, "codes"], stdout=full, stderr=subprocess.PIPE, env={})
    assert (done.returncode, done.stderr) == (1, b"meshctl: cannot write to standard output\n")
