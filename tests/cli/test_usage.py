# SPDX-License-Identifier: GPL-3.0-or-later
"""Command-line parsing, and consistency with the man pages."""

import re

import pytest

from tests.cli.server import EXIT_USAGE
from tests.support.build import SOURCE
from tests.support.languages import translated


def test_help_points_to_init_and_lists_each_command_once(blank):
    assert "meshctl init" in blank.ok("--help").splitlines()[2]
    assert len(set(blank.commands())) == len(blank.commands())


def test_help_has_the_everyday_commands_first_and_the_pools_last(blank):
    commands = blank.commands()
    assert {"status", "doctor", "dns", "trace", "queue list"} <= set(commands[:10])
    assert commands[-2:] == ["dnssec", "zone"]


def test_each_command_has_help_with_examples(blank):
    assert {"status", "init", "friend add"} <= set(blank.commands())
    for name in blank.commands():
        output = blank.ok(*name.split(), "--help")
        assert output.startswith(f"usage: meshctl {name}")
        assert f"Examples:\n  meshctl {name.removesuffix(' list')}" in output


@pytest.mark.parametrize("lang", ["C", "es"])
def test_no_option_runs_into_its_description(blank, lang):
    for name in blank.commands():
        output = blank.ok(*name.split(), "--help", lang=lang)
        for option in re.findall(r"\[(--[a-z][^]]*)\]", output.splitlines()[0]):
            assert re.search(rf"\n  {re.escape(option)}\s", output)


def test_unknown_option_prints_one_line_error_and_usage(server):
    for name in set(server.commands()) - {"init"}:
        status = 3 if name in ("status", "check", "doctor") else EXIT_USAGE
        sentence, form = server.fails(*name.split(), "--surplus", status=status).splitlines()
        assert sentence == f'meshctl: {name} has no option "--surplus"'
        assert form.startswith(f"usage: meshctl {name}")


@pytest.mark.parametrize(
    "command",
    [
        "quarantine delete --yes --to ana@luz.example --to eva@luz.example",
        "quarantine list --from=a.example --from=b.example",
        "trace --since 1h --since=2h",
        "--net libre key --net otra",
        "--net otra init --yes --name luz --vpn-address 10.67.0.1 --name=sol",
        "--net otra init --yes --name luz --vpn tinc --vpn-address 10.67.0.1",
    ],
)
def test_refuses_two_values_for_one_option(server, command):
    assert "conflicts with an earlier option" in server.refuses(*command.split())


def test_accepts_the_same_value_twice(server):
    assert server.ok("--net", "libre", "key", "--net=libre") == server.ok("key")


def test_rejects_unknown_network(server):
    assert "has no network named otra" in server.refuses("--net", "otra", "key")


@pytest.mark.parametrize("manual", ["doc/meshctl.1", translated("doc/es/meshctl.1")])
def test_manual_describes_every_command(blank, manual):
    listed = blank.commands()
    described = re.findall(
        r"^\.It Cm ([a-z]+(?: [a-z]+)?)", (SOURCE / manual).read_text("utf-8"), re.MULTILINE
    )
    assert set(listed) <= set(described)


def test_misspelled_command_gets_suggestion(blank):
    assert "meshctl status" in blank.fails("stauts", status=EXIT_USAGE)
    assert "meshctl --help" in blank.fails("conquer", status=EXIT_USAGE)


@pytest.mark.parametrize(
    "command",
    [
        "trace x y",
        "members x y",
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
def test_invalid_global_option_is_a_usage_error(server, command):
    server.fails(*command.split(), status=EXIT_USAGE)


def test_version(blank):
    assert re.fullmatch(r"meshctl \d+\.\d+.*\n", blank.ok("--version"))


@pytest.mark.parametrize("manual", ["doc/meshd.conf.5", translated("doc/es/meshd.conf.5")])
def test_every_setting_in_the_manual_exists(blank, manual):
    settings = re.findall(r"^\.It Cm ([a-z_]+)", (SOURCE / manual).read_text("utf-8"), re.MULTILINE)
    assert "vpn_address" in settings
    for setting in settings:
        assert "needs a value" in blank.refuses("init", "--" + setting.replace("_", "-"))


@pytest.mark.parametrize("manual", ["doc/meshd.conf.5", translated("doc/es/meshd.conf.5")])
def test_example_in_the_manual_is_valid(server, key_line_of, manual):
    conf, domains = re.findall(r"\.Bd -literal\n(.*?)\.Ed", (SOURCE / manual).read_text("utf-8"), re.DOTALL)
    server.ok("friend", "add", key_line_of("ana"))
    (server.etc / "meshd.conf").write_text(conf + "test_networks 203.0.113.0/24\n", "utf-8")
    server.append("domains", domains)
    server.ok("key")
