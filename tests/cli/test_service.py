# SPDX-License-Identifier: GPL-3.0-or-later
"""Which units `meshctl service` acts on. tests/systemd/ runs it under systemd."""

import pytest

from tests.cli.server import NET
from tests.support.build import SOURCE


@pytest.fixture(autouse=True)
def tools_that_print_their_arguments(tmp_path, monkeypatch):
    for name in ("systemctl", "journalctl"):
        (tmp_path / name).write_text(f'#!/bin/sh\necho {name} "$@"\n')
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")


def test_restart_also_enables_service(server):
    assert server.ok("service", "restart", "meshd", "ingress").splitlines() == [
        f"systemctl enable --quiet meshd@{NET}",
        f"systemctl restart meshd@{NET}",
        f"systemctl restart meshd-ingress@{NET}",
    ]


def test_log_can_be_read_while_the_configuration_is_invalid(server):
    server.append("meshd.conf", "nonsense\n")
    assert server.ok("service", "log", "meshd").endswith(f" -u meshd@{NET}\n")


def test_only_the_relays_log_is_in_a_namespace(server):
    (server.prefix / "var/spool/meshd-relay" / NET).mkdir(parents=True)
    ingress, relay = server.ok("service", "log", "ingress", "relay").splitlines()
    assert "--namespace" not in ingress and " --namespace=+meshd-relay " in relay


@pytest.mark.parametrize("value, variable", [(None, "memory"), ("memory", "memory"), ("disk", "disk")])
def test_passes_relay_log_setting_to_scripts(server, value, variable):
    assert "memory, disk" in server.refuses("config", "set", "relay_log", "yes")
    if value:
        server.ok("config", "set", "relay_log", value)
    assert f"relay_log='{variable}'\n" in server.ok("setup", "web", "--print")


@pytest.mark.parametrize("missing", ["relay", "vpn", "sshd"])
def test_nothing_stops_if_a_service_does_not_exist(server, missing):
    assert "systemctl" not in server.refuses("service", "stop", "meshd", missing)


def test_screens_never_show_unit_instance_names():
    for screens in (SOURCE / "tests/cli/screens").glob("*.txt"):
        assert f"@{NET}" not in screens.read_text("utf-8"), screens.name
