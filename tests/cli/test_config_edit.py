# SPDX-License-Identifier: GPL-3.0-or-later
"""Behavior common to all commands that edit the configuration."""

import fcntl
import os
import re
import select
import subprocess

import pytest

NOBODY = 65534
needs_root = pytest.mark.sandbox(seconds=1)  # the `namespaces` marker provides only one user


def test_reports_that_it_waits_for_another_command(server):
    assert "Waiting" not in server.ok("domain", "add", "luz.example")
    command = [server.meshctl, "--prefix", server.prefix, "domain", "remove", "luz.example"]
    with open(server.etc / ".edit.lock", "rb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        waiting = subprocess.Popen(command, stderr=subprocess.PIPE, env={})
        assert select.select([waiting.stderr], [], [], 60)[0]
        assert server.read("domains") == "luz.example\n"
    assert b"Waiting for another" in waiting.communicate()[1]
    assert server.read("domains") == ""


def test_preserves_comments_and_blank_lines(server):
    text = "# mine\nluz.example   # the house\n\n"
    server.append("domains", text)
    server.ok("domain", "add", "tienda.example")
    assert (server.etc / "domains").read_text().endswith(text + "tienda.example\n")


def test_comment_needs_no_leading_space(server):
    server.append("domains", "luz.example# the house\n")
    server.ok("domain", "remove", "luz.example")
    assert server.read("domains") == ""


def test_invalid_file_is_reported_and_left_alone(server):
    server.append("meshd.conf", "realy yes\n")
    before = server.snapshot()
    output = server.fails("domain", "add", "luz.example")
    assert re.search(r'meshd.conf, line \d+: unknown setting "realy". Did you mean relay\?', output)
    assert server.snapshot() == before


def test_missing_file_is_an_error(server):
    (server.etc / "blocked").unlink()
    assert f"touch {server.etc}/blocked" in server.fails("domain", "add", "luz.example")


def test_no_symbolic_link_is_followed(server, key_line_of):
    target = server.prefix / "target"
    target.write_text("precious\n")

    (server.etc / ".domains.new").symlink_to(target)
    server.ok("domain", "add", "luz.example")

    (server.etc / "friends").unlink()
    (server.etc / "friends").symlink_to(target)
    assert "symbolic link" in server.fails("friend", "add", key_line_of("ana"))

    server.etc.symlink_to(server.etc.rename(server.prefix / "moved"))
    assert "symbolic link" in server.fails("domain", "add", "tienda.example")
    assert target.read_text() == "precious\n"


def test_directory_that_others_can_write_to_is_refused(server):
    server.etc.chmod(0o775)
    assert "chmod 755" in server.fails("domain", "add", "luz.example")


@needs_root
def test_preserves_group_and_mode(server):
    path = server.etc / "domains"
    path.chmod(0o640)
    os.chown(path, 0, 42)
    server.ok("domain", "add", "luz.example")
    assert (path.stat().st_mode & 0o777, path.stat().st_gid) == (0o640, 42)


@needs_root
def test_init_requires_root(blank):
    blank.prefix = ""
    assert "Run this command as root" in blank.fails("--net=x", "init", uid=NOBODY)


@needs_root
def test_restore_requires_root(blank):
    missing, blank.prefix = blank.prefix / "missing.tar", ""
    assert "only root can write to /etc" in blank.fails("restore", missing, uid=NOBODY)


@needs_root
@pytest.mark.parametrize("command", ["domain add luz.example", "key", "drain", "backup x"])
def test_requires_root(server, command):
    server.append("meshd.conf", "public_address 203.0.113.21\nrelay yes\nhome localhost 26\n")
    server.prefix.chmod(0o755)
    before = server.snapshot()
    assert "Run this command as root" in server.fails(*command.split(), uid=NOBODY)
    assert server.snapshot() == before
