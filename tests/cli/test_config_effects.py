# SPDX-License-Identifier: GPL-3.0-or-later
"""What `meshctl config` says about a change that has no effect on this server, or a drastic one."""

import pytest

RELAY = "public_address 9.9.9.9\nrelay yes\n"
EXIT = RELAY + "outbound_limit 9\n"
POOL = "pool mx.libre.example\n"


def config(server, line):
    return " ".join(server.ok("config", *line.split()).split())


@pytest.mark.parametrize(
    "line",
    [
        "certificate none",
        "drain yes",
        "outbound_bounces yes",
        pytest.param("queue_lifetime 100", marks=pytest.mark.namespaces(seconds=1)),  # requires root
        "queue_quota 10 10",
        "relay_log disk",
    ],
)
def test_a_home_names_the_server_that_a_setting_belongs_on(server, daemon, line):
    daemon.answer_to("reload", {})
    daemon.answer_to("status", {"relays": [{"name": "vps"}], "outbound": {"exits": [{"name": "vps"}]}})
    for _ in range(2):  # even if the line is already there
        output = config(server, f"set {line}")
        assert "has no effect here" in output and "run the same command on vps." in output
    assert "has no effect here" in server.ok("--json", "config", "set", *line.split())
    assert "no effect" not in config(server, f"unset {line}")  # and asks nothing


@pytest.mark.parametrize("line", ["certificate none", "outbound_bounces yes", "queue_quota 10 10"])
def test_an_exit_uses_those_settings(server, line):
    server.append("meshd.conf", EXIT)
    assert "no effect" not in config(server, f"set {line}")


@pytest.mark.parametrize(
    "line",
    ["dns_command /bin/x", "exit ana", "home localhost 26", "ingress_port 26", "mta exim", "quarantine 9 9"],
)
def test_settings_of_a_home_need_a_domain(server, line):
    assert "belongs on the server that has the mailboxes" in config(server, f"set {line}")
    server.append("domains", "luz.example\n")
    assert "no effect" not in config(server, f"set {line}")


def test_next_step_follows_only_a_change_that_has_an_effect(server):
    assert "meshctl dns" not in config(server, "set dns_command /bin/x")
    server.append("domains", "luz.example\n")
    assert "meshctl dns" in config(server, "set dns_command /bin/y")
    assert config(server, "set dns_command /bin/y") == "Nothing to change."


def test_home_needs_a_restart_even_before_the_first_domain(server):
    server.append("meshd.conf", RELAY)
    assert "meshctl config set home localhost 26" in server.refuses("domain", "add", "luz.example")
    assert "meshctl service restart ingress" in config(server, "set home localhost 26")


@pytest.mark.parametrize(
    "settings, change, harmless, text",
    [
        (EXIT, "set outbound_limit no", "set outbound_limit 5", "defers new outbound mail"),
        (EXIT, "set drain yes", "set drain no", "defers new outbound mail"),
        (RELAY, "unset relay", "set relay yes", "no longer offers to relay"),
        (RELAY, "set observe yes", "set observe no", "no longer offers to relay"),
        (RELAY + POOL + "publish yes\n", "set publish no", "set drain no", "no longer updates the pool"),
        (POOL, "unset pool mx.libre.example", "add pool mx.otra.example", "still points into mx.libre"),
        ("exit ana\nexit eva\n", "unset exit", "unset exit eva", "no exit left"),
        ("", "set alert_to none", "set alert_to a@far.example", "no longer alert you"),
        ("", "set port 10700", "set port 10655", "new key line"),
        ("", "set vpn_address 10.66.0.99", "set log_level debug", "new key line"),
        (RELAY + "relay_log disk\n", "unset relay_log", "set relay_log disk", "deleted from the disk"),
    ],
)
def test_a_drastic_change_says_what_stops(server, key_line_of, settings, change, harmless, text):
    server.ok("friend", "add", key_line_of("ana"))
    server.append("meshd.conf", settings + "home localhost 26\n")
    server.append("domains", "luz.example\n")
    assert text not in config(server, harmless)
    assert text in config(server, change)
