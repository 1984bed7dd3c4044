# SPDX-License-Identifier: GPL-3.0-or-later
"""Comments in meshd.conf, and a key that has been through an editor."""

import pytest

COMMAND = "/usr/bin/notify https://chat.example/#/room \\#ops"


@pytest.mark.parametrize("comment", ["", " # mine", "\t#mine", "# mine"])
def test_a_command_is_read_and_replaced_whole(server, comment):
    server.append("meshd.conf", f"alert_command {COMMAND}{comment}\n")
    assert server.ok("config", "get", "alert_command") == f"{COMMAND}\n"
    server.ok("config", "set", "alert_command", "/opt/c#/notify")
    assert server.ok("config", "get", "alert_command") == "/opt/c#/notify\n"
    text = (server.etc / "meshd.conf").read_text()
    assert "room" not in text and text.endswith(f"{comment}\n")


def test_a_comment_does_not_become_part_of_a_path(server):
    server.append("meshd.conf", "certificate none#yet\n")
    server.ok("config", "set", "certificate", "/etc/ssl/mail#2.pem")
    assert server.ok("config", "get", "certificate") == "/etc/ssl/mail#2.pem\n"


@pytest.mark.parametrize("command", ["/bin/notify room#", "/bin/notify room##", "/opt/c#"])
def test_a_final_number_sign_does_not_become_part_of_a_comment(server, command):
    server.append("meshd.conf", "alert_command /bin/true # mine\n")
    server.ok("config", "set", "alert_command", *command.split())
    assert server.ok("config", "get", "alert_command") == f"{command}\n"
    assert "# mine\n" in (server.etc / "meshd.conf").read_text()


def test_a_value_that_would_be_cut_is_refused(server):
    assert "write \\#" in server.refuses("config", "set", "dns_command", "/usr/bin/update", "#ops")


@pytest.mark.parametrize("form", ["{}\r\n", "\ufeff{}", " {} \t\n", "\n{}\n\n", "# luz\r{}\r"])
def test_the_key_survives_an_editor(server, form):
    key, before = server.etc / "key", server.key_line()
    key.write_bytes(form.format(key.read_text().strip().upper()).encode())
    assert server.key_line() == before


@pytest.mark.parametrize("form, encoding", [("{}0", "ascii"), ("{} 00", "ascii"), ("{}", "utf-16")])
def test_an_invalid_key_is_explained(server, form, encoding):
    key = server.etc / "key"
    key.write_text(form.format(key.read_text().strip()), encoding=encoding)
    assert "64 hexadecimal digits, in UTF-8" in server.fails("key")
