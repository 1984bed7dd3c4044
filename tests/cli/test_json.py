# SPDX-License-Identifier: GPL-3.0-or-later
"""--json output for errors and for commands that work without meshd. See also tests/e2e/test_log.py."""

import json

import jsonschema
import pytest

from tests.cli.server import Server
from tests.cli.test_screens import load
from tests.support import schema


def test_schema_is_valid_and_has_every_command(blank):
    jsonschema.Draft202012Validator.check_schema(schema.SCHEMA)
    assert schema.COMMANDS == {"--version", *blank.commands()}


def test_schema_has_the_fields_of_every_finding():
    findings = [{"needs_action": True, "age_s": 0, **each} for each in load("findings")]
    schema.validate(findings, {"type": "array", "items": {"$ref": "#/$defs/finding"}})


def test_each_result_has_its_shape(blank, key_line_of, build):
    ana, archive = key_line_of("ana"), blank.prefix / "backup.tar"
    assert blank.json("init --name luz --vpn-address 10.66.0.21 --public-address=")["name"] == "luz"
    for line in (
        "--version",
        "key",
        f"friend add {ana}",
        "domain add luz.example",
        "domain list",
        "route add lan.example ana",
        "route remove lan.example",
        "friend list",
        "friend allow ana",
        "friend deny ana",
        "friend remove ana",
        f"block {ana.split()[2]}",
        "friend list",
        f"unblock {ana.split()[2]}",
        "config set pool mx.libre.example",
        "config add pool mx.otra.example",
        "config get",
        "config unset pool",
        "setup home --print",
        "drain off",
        "leave",
        "domain remove luz.example",
        f"backup {archive}",
    ):
        assert "error" not in blank.json(line), line
    (blank.prefix / "new").mkdir()
    assert Server(build, blank.prefix / "new").json(f"restore {archive}") == {}


@pytest.mark.parametrize(
    "line, code",
    [
        ("conquer", "usage"),
        ("domain add luz", "invalid_value"),
        ("friend remove ana", "not_found"),
        ("backup /", "conflict"),
        ("status", "no_daemon"),
    ],
)
def test_error_is_a_code(server, line, code):
    assert server.json(line) == {"error": {"code": code}}
    assert server.json(f"{line} --explain")["error"]["text"]


def test_what_a_script_prints_stays_out_of_the_json(server):
    server.stub_script("undo.sh", "echo Done.\n")
    assert server.json("undo") == {}
    server.stub_script("undo.sh", "echo Failed.; exit 1\n")
    assert server.json("undo") == {"error": {"code": "failed"}}


def test_json_cannot_control_the_terminal(server, daemon):
    daemon.reply = rb'{"result": [{"reason": "\u001b \u009b"}]}'
    output = server.ok("--json", "log")
    assert output.isascii() and json.loads(output) == [{"reason": "? \x9b"}]
