# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl config."""

import pytest


def test_set_shows_what_it_replaces_and_keeps_the_comment(server):
    server.append("meshd.conf", "alert_to old@other.example  # my phone\n")
    output = server.ok("config", "set", "alert_to", "new@other.example")
    assert output.startswith(
        "- alert_to old@other.example\n+ alert_to new@other.example\nmeshd is sending a test"
    )
    assert server.read("meshd.conf").endswith("alert_to new@other.example  # my phone\n")
    assert server.ok("config", "get", "alert_to") == "new@other.example\n"
    server.ok("config", "unset", "alert_to")
    assert "is not set" in server.ok("config", "get", "alert_to")


def test_dns_command_needs_a_path_and_names_the_next_step(server):
    server.append("domains", "luz.example\n")
    assert "  meshctl dns\n" in server.ok("config", "set", "dns_command", "/bin/update ns1.example")
    assert "without shell syntax" in server.refuses("config", "set", "dns_command", "update")
    assert "dns_command /bin/update ns1.example\n" in server.read("meshd.conf")


@pytest.mark.parametrize(
    "line", ["alert_to Me@{}", "helo_name {}", "home {} 26", "pool {}", "public_address {}"]
)
def test_stores_unicode_domains_in_ascii(server, line):
    server.ok("config", "set", *line.format("Ñandú.example").split())
    assert line.format("xn--and-6ma2c.example") in server.read("meshd.conf")
    server.ok("config", "unset", *line.format("ñandú.example").split())
    assert "xn--" not in server.read("meshd.conf")


def test_alert_address_may_have_upper_case_or_be_none(server):
    assert "test alert to Me@Other.EXAMPLE" in server.ok("config", "set", "alert_to", "Me@Other.EXAMPLE")
    assert "+ alert_to none\nThis server will no longer" in server.ok("config", "set", "alert_to", "none")
    assert "postmaster" not in server.ok("domain", "add", "first.example")
    assert "own domain first.example" in server.refuses("config", "set", "alert_to", "Me@FIRST.example")


def test_adding_the_first_domain_names_the_alert_address(server):
    assert "postmaster@z.example" in server.ok("domain", "add", "Z.example", "a.example")
    assert "postmaster" not in server.ok("domain", "add", "b.example")


def test_does_not_mistake_a_command_for_a_domain(server):
    server.ok("config", "set", "alert_command", "/bin/to@ñandú.example")
    assert "ñandú" in server.read("meshd.conf")


def test_friend_quota_preserves_default_quota(server, key_line_of):
    server.ok("friend", "add", key_line_of("ana"))
    for value in ("500 50", "100 10 ana", "200 20 ana"):
        server.ok("config", "set", "queue_quota", *value.split())
    assert server.ok("config", "get", "queue_quota") == "500 50\n200 20 ana\n"


@pytest.mark.parametrize("verb", ["set", "add"])
def test_default_quota_preserves_friend_quota(server, key_line_of, verb):
    server.ok("friend", "add", key_line_of("ana"))
    server.ok("config", "set", "queue_quota", "100", "10", "ana")
    server.ok("config", verb, "queue_quota", "100", "10")
    server.ok("config", "set", "queue_quota", "500", "50")
    assert server.ok("config", "get", "queue_quota") == "100 10 ana\n500 50\n"


def test_set_does_not_replace_several_lines(server):
    server.ok("config", "set", "pool", "mx.a.example")
    server.ok("config", "add", "pool", "mx.b.example")
    assert "config unset pool" in server.refuses("config", "set", "pool", "mx.c.example")
    server.ok("config", "unset", "pool", "mx.a.example")
    assert server.ok("config", "get", "pool") == "mx.b.example\n"


@pytest.mark.parametrize(
    "arguments, message",
    [
        (["set", "port", "70000"], "70000"),
        (["set", "port", "2525"], "must differ"),
        (["set", "port", "25"], "neither can be 25"),
        (["set", "ingress_port", "25"], "neither can be 25"),
        (["set", "port", "2587"], "2527 or 2587"),
        (["set", "ingress_port", "2527"], "2527 or 2587"),
        (["set", "quarantine", "0", "0"], "1 to 3650"),
        (["set", "quarantine", "30"], '"forever"'),
        (["set", "pol", "mx.a.example"], "Did you mean pool?"),
        (["set", "language", "es\nrelay yes"], "one short line"),
        (["set", "language", ""], "language"),
        (["set", "publish", "yes"], "pool"),
        (["set", "certificate", "key.pem"], "absolute paths"),
        (["set", "certificate", "/key.pem", "/$chain.pem"], "absolute paths"),
        (["set", "certificate", "none", "/chain.pem"], "absolute paths"),
        (["add", "name", "eva"], "name"),
        (["unset", "name"], "name"),
        (["unset", "pool", "mx.a.example"], "has no line"),
    ],
)
def test_invalid_change_is_refused(server, arguments, message):
    assert message in server.refuses("config", *arguments)


def test_set_repairs_invalid_file(server):
    server.append("meshd.conf", "language klingon\n")
    assert "line" in server.fails("config", "set", "port", "10656")
    server.ok("config", "set", "language", "en")
    server.ok("key")


def test_enabling_relay_suggests_setup(server):
    server.ok("config", "set", "public_address", "203.0.113.21")
    assert "meshctl setup relay" in server.ok("config", "set", "relay", "yes")
    assert "setup" not in server.ok("config", "set", "relay", "no")


def test_relay_cannot_add_domain_until_mail_server_leaves_port_25(server):
    server.ok("config", "set", "public_address", "203.0.113.21")
    server.ok("config", "set", "relay", "yes")
    advice = server.refuses("domain", "add", "luz.example")
    assert "Run this command at home" in advice and "meshctl config set home localhost 26" in advice
    server.ok("config", "set", "home", "localhost", "26")
    server.ok("domain", "add", "luz.example")
    assert "port 2527" in server.refuses("config", "set", "home", "localhost", "2527")


def test_home_accepts_up_to_three_pins(server):
    home = ["home", "172.22.1.253", "25", *["pin", "ab" * 32] * 3]
    server.ok("config", "set", *home, "proxy", "container")
    server.refuses("config", "set", *home, "pin", "ab" * 32)
    server.stub_script("setup/home.sh", 'echo "$*"\n')
    assert server.ok("setup", "--dry-run", *home, "proxy", "container").endswith(" proxy container\n")


@pytest.mark.parametrize("separator", ["\npublic_address ", " "])
def test_public_address_replaces_same_family_and_host_name_replaces_both(server, separator):
    server.append("meshd.conf", f"public_address 203.0.113.21{separator}2620:fe::9\n")
    server.ok("config", "set", "public_address", "203.0.113.22")
    assert sorted(server.ok("config", "get", "public_address").split()) == ["203.0.113.22", "2620:fe::9"]
    server.ok("config", "set", "public_address", "203.0.113.23", "2620:fe::a")
    assert server.ok("config", "get", "public_address") == "203.0.113.23 2620:fe::a\n"
    server.ok("config", "set", "public_address", "luz.dyn.example")
    assert server.ok("config", "get", "public_address") == "luz.dyn.example\n"


def test_log_level_is_info_or_debug(server):
    assert "info, debug" in server.refuses("config", "set", "log_level", "verbose")
    server.ok("config", "set", "log_level", "debug")


@pytest.mark.parametrize("line_end", [b"\r\n", b"\r"])
def test_scripts_get_meshd_conf_with_line_feeds(server, line_end):
    conf = server.etc / "meshd.conf"
    clean = conf.read_bytes()
    server.stub_script("undo.sh", 'grep -x "exit ana" "$etc/meshd.conf"')
    server.stub_script("setup/web.sh", 'grep -x "exit ana" "$etc/meshd.conf"\n')
    server.stub_script("id", "#!/bin/sh\necho 0\n")
    for command in ("undo", "--yes"), ("setup", "web", "--yes"):
        conf.write_bytes((clean + b"exit ana\n").replace(b"\n", line_end))
        assert "exit ana\n" in server.run(*command, PATH=f"{server.share}:/usr/bin:/bin")[1]
        assert conf.read_bytes() == clean + b"exit ana\n"


def test_a_relay_has_room_for_one_exit_fewer(server):
    server.ok("config", "set", "public_address", "203.0.113.21")
    for number in range(8):
        server.ok("config", "add", "exit", f"f{number}")
    server.refuses("config", "add", "exit", "f8")
    assert "at most 7 exits" in server.refuses("config", "set", "relay", "yes")
    server.ok("config", "unset", "exit", "f7")
    server.ok("config", "set", "relay", "yes")
    assert "at most 7 exits" in server.refuses("config", "add", "exit", "f7")
