# SPDX-License-Identifier: GPL-3.0-or-later
"""The command line, and its agreement with the manual."""

import re

import pytest

from tests.cli.server import EXIT_USAGE
from tests.support.build import SOURCE


def test_help_lists_only_commands_that_exist(server):
    names = re.findall(r"^  ([a-z]+)", server.ok("--help"), re.MULTILINE)
    assert {"status", "init", "leave"} <= set(names)
    for name in names:
        assert "unknown command" not in server.run(name, *["--surplus"] * 61)[1]


@pytest.mark.parametrize("manual", ["doc/meshctl.1", "doc/es/meshctl.1"])
def test_the_manual_describes_every_command(blank, manual):
    listed = re.findall(r"^  ([a-z]+(?: [a-z]+)?)  ", blank.ok("--help"), re.MULTILINE)
    described = re.findall(
        r"^\.It Cm ([a-z]+(?: [a-z]+)?)", (SOURCE / manual).read_text("utf-8"), re.MULTILINE
    )
    assert set(listed) <= set(described)


def test_a_misspelt_command_gets_a_suggestion(blank):
    assert "meshctl status" in blank.fails("stauts", status=EXIT_USAGE)
    assert "meshctl --help" in blank.fails("conquer", status=EXIT_USAGE)


@pytest.mark.parametrize(
    "command",
    [
        "why",
        "members x",
        "domain add",
        "setup everything",
        "queue hold",
        "queue eat ana",
        "drain on",
        "status x",
    ],
)
def test_wrong_arguments_print_the_synopsis(server, command):
    name = command.split()[0]
    status = 3 if name == "status" else EXIT_USAGE
    assert f"usage: meshctl {name}" in server.fails(*command.split(), status=status)


@pytest.mark.parametrize("command", ["key --net", "-x key", "--net ../x key", "--json=1 key"])
def test_an_invalid_global_option_is_a_usage_error(server, command):
    server.fails(*command.split(), status=EXIT_USAGE)


def test_version(blank):
    assert re.fullmatch(r"meshctl \d+\.\d+.*\n", blank.ok("--version"))


@pytest.mark.parametrize("manual", ["doc/meshd.conf.5", "doc/es/meshd.conf.5"])
def test_every_setting_in_the_manual_exists(blank, manual):
    settings = re.findall(r"^\.It Cm ([a-z_]+)", (SOURCE / manual).read_text("utf-8"), re.MULTILINE)
    assert "vpn_address" in settings
    for setting in settings:
        assert "needs a value" in blank.refuses("init", "--" + setting.replace("_", "-"))
