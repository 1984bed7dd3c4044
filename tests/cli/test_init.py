# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl init, key, backup and restore."""

import os
import pty
import re
import shutil
import signal
import ssl
import stat
import subprocess
import tarfile

import pytest

from tests.cli.server import NET, Server
from tests.cli.test_scripts import fake_root
from tests.support.terminal import Terminal


def test_init_accepts_unicode_domains(blank):
    blank.init("--pool", "mx.ñandú.example", "--alert-to", "me@пример.рф")
    assert blank.ok("config", "get", "pool") == "mx.xn--and-6ma2c.example\n"
    assert blank.ok("config", "get", "alert_to") == "me@xn--e1afmkfd.xn--p1ai\n"


def test_init_creates_all_files_and_protects_the_key(blank):
    blank.init("--public-address", "203.0.113.21", "--pool=mx.libre.example", "--ingress-port", "26")
    settings = dict(line.split()[:2] for line in blank.read("meshd.conf").splitlines())
    assert settings["name"] == "luz"
    assert settings["public_address"] == "203.0.113.21"
    assert settings["pool"] == "mx.libre.example"
    assert settings["ingress_port"] == "26"
    assert "relay" not in settings
    assert re.fullmatch("[0-9a-f]{64}\n", blank.read("key"))
    assert stat.S_IMODE((blank.etc / "key").stat().st_mode) == 0o640
    assert [blank.read(name) for name in ("friends", "domains", "blocked")] == ["", "", ""]


@pytest.mark.parametrize("umask", [0o000, 0o077])
def test_file_modes_ignore_umask(blank, umask):
    usual = os.umask(umask)
    try:
        blank.init()
    finally:
        os.umask(usual)
    modes = [stat.S_IMODE((blank.etc / name).stat().st_mode) for name in (".", "meshd.conf", "key")]
    assert modes == [0o755, 0o644, 0o640]


@pytest.mark.parametrize(
    "setting, values",
    [("pool", ["mx.a.example", "mx.b.example"]), ("public_address", ["203.0.113.21", "2620:fe::9"])],
)
def test_init_keeps_each_value_of_a_repeatable_setting(blank, setting, values):
    blank.init(*(f"--{setting.replace('_', '-')}={value}" for value in values))
    assert blank.ok("config", "get", setting).split() == values


def test_invitation_sets_pool_and_first_friend(blank, key_line_of):
    *fields, _ = key_line_of("ana").split()
    output = blank.init("--allow", *fields, "mx.libre.example")
    assert "pool mx.libre.example" in " ".join(blank.read("meshd.conf").split())
    assert blank.read("friends").split()[:2] == fields[1:3]
    assert blank.read("friends").split()[-1] == "allowed"
    assert blank.key_line().endswith(" mx.libre.example") and blank.key_line() in output


@pytest.mark.parametrize("options", ["--deny", "--deny --allow", "--allow --deny"])
def test_denied_inviter_is_not_allowed(blank, key_line_of, options):
    blank.init(*options.split(), key_line_of("ana"))
    entry = blank.read("friends").split()
    assert entry[0] == "ana" and "allowed" not in entry


def test_invitation_without_a_pool_asks_only_about_this_server(blank, key_line_of):
    *fields, _ = key_line_of("ana").split()
    keyboard, terminal = pty.openpty()
    os.write(keyboard, b"10.66.0.21\ny\n")
    command = [blank.meshctl, "--prefix", blank.prefix, "--net", NET, "init", "--name=luz", *fields, "-"]
    done = subprocess.run(command, stdin=terminal, capture_output=True, text=True, env={}, timeout=60)
    os.close(keyboard)
    os.close(terminal)
    assert done.returncode == 0, done.stderr
    assert "pool" not in done.stdout.lower() and "pool" not in blank.read("meshd.conf")
    assert blank.read("friends").split()[-1] == "allowed"


def init_at_a_terminal(server):
    return Terminal([server.meshctl, "--prefix", server.prefix, "--net", NET, "init", "--name=luz"], LANG="C")


def test_setup_relay_asks_for_a_public_address_until_it_is_valid(server):
    server.stub_script("setup/relay.sh", 'echo "at $public4"\n')
    fake_root(server)
    with Terminal(
        [server.meshctl, "--prefix", server.prefix, "setup", "relay"], MESHD_SHARE=server.share
    ) as terminal:
        terminal.read_until("Public IP address")
        terminal.type("192.168.1.5\n8.8.8.8\n")
        output = terminal.read_until("to do that later:")
        terminal.type("hello\n")
        assert "key line: not found" in terminal.read_until("to do that later:")
        terminal.type("\n")
        assert terminal.wait() == 0
    assert "192.168.1.5 is not a public address" in output and "at 8.8.8.8" in output


def test_setup_relay_behind_nat_recommends_an_option_that_works(blank):
    blank.stub_script("setup/relay.sh", 'require_public_address; echo "at $public4"\n')
    fake_root(blank)
    command = ("setup", "relay", "--yes", "--name=vps", "--vpn-address=10.66.0.22", "--public-address=")
    option, _ = blank.fails(*command).splitlines()[-1].split()
    assert "at 8.8.8.8" in blank.ok(*command, option, "8.8.8.8")


def test_setup_runs_init_only_after_the_plan_is_confirmed(blank):
    blank.stub_script("setup/exit.sh", 'plan_change "Be $name." || exit 10\n')
    fake_root(blank)
    command = ("setup", "exit", "--name", "vps", "--vpn-address=10.66.0.22")
    assert "Be vps." in blank.fails(*command, stdin="n\n")
    assert "Be vps." in blank.fails(*command, "--dry-run", stdin="y\n")
    assert not (blank.prefix / "etc").exists()
    output = blank.ok(*command, "--yes")
    assert output.count("Be vps.") == 1 and blank.key_line() in output
    blank.ok(*command, "--yes")
    assert "a different name" in blank.refuses("setup", "exit", "--name=other")
    assert "a different VPN" in blank.refuses("setup", "exit", "--vpn=tinc")


@pytest.mark.parametrize("rest", ["", "eva\n10.66.0.66\n\ny\n", "(\n" * 9000 + "eva\n", "eva"], ids=len)
def test_init_discards_text_pasted_after_key_line(blank, key_line_of, rest):
    """SPEC 12.2"""
    *fields, _ = key_line_of("ana").split()
    with init_at_a_terminal(blank) as terminal:
        terminal.read_until("if this is the first:")
        terminal.paste(f"'{' '.join(fields)} mx.libre.example' --allow\n{rest}")
        terminal.read_until("VPN address")
        terminal.type("10.66.0.21\nn\n")
        terminal.read_until("domain add DOMAIN")
    assert blank.ok("config", "get", "vpn_address") == "10.66.0.21\n"
    assert "mx.libre.example" in blank.read("meshd.conf")
    assert blank.read("friends").split() == fields[1:5]


def test_init_creates_nothing_after_a_damaged_key_line(blank):
    with init_at_a_terminal(blank) as terminal:
        terminal.read_until("if this is the first:")
        terminal.type("correomesh1 ana\n\n")
        terminal.read_until("the whole line")
    assert not blank.etc.exists()


def test_init_creates_tls_key_only_if_missing(server):
    key, pem = server.read("key"), server.etc / "tls.pem"
    ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(pem)
    assert stat.S_IMODE(pem.stat().st_mode) == 0o640
    pem.unlink()
    server.ok("--net", NET, "init")
    tls_key = server.read("tls.pem")
    (server.etc / "meshd.conf").unlink()
    server.init()
    assert (server.read("key"), server.read("tls.pem")) == (key, tls_key)


@pytest.mark.parametrize("name", ["key", "tls.pem"])
def test_init_keeps_a_key_that_it_cannot_read(server, name):
    """The key is on a volume that is not mounted."""
    (server.etc / name).unlink()
    (server.etc / name).symlink_to(server.prefix / "volume" / name)
    server.fails("--net", NET, "init", "--yes", "--name", "luz", "--vpn-address", "10.66.0.21")
    assert (server.etc / name).is_symlink()


def test_init_never_replaces_a_key(server):
    key = server.read("key")
    assert "is already set up" in server.refuses("init", "--yes")
    (server.etc / "meshd.conf").unlink()
    server.init()
    assert server.read("key") == key


@pytest.mark.parametrize(
    "options, message",
    [
        (["--vpn-address", "10.66.0.300"], "is not a valid host IP address"),
        (["--vpn-address", "10.66.0.21", "--name="], "needs a name"),
        (["--name", "my vps"], 'invalid name "my vps"'),
        (["--name", "my", "vps"], 'invalid name "my vps"'),
        (["--colour", "red"], 'no option "--colour"'),
        (["--na", "luz"], 'no option "--na"'),
        (["-xy"], 'no option "-xy"'),
        (["--name=luz", "--", "luz"], "key line: not found"),
        (["--net", "--allow"], "invalid network name"),
        (["--name"], "needs a value"),
        (["--name", "luz\npublish yes"], "one short line"),
        (["luz"], "key line: not found"),
        (["--name=luz", "--vpn-address=10.66.0.21", "--port=25"], "neither can be 25"),
        (["--name=luz", "--vpn=tinc", "--public-address=10.0.0.1"], "10.0.0.1 is private"),
        (["--vpn-address=127.0.0.1"], "127.0.0.1 is a loopback"),
        (["--public-address=::1"], "::1 is a loopback"),
    ],
)
def test_init_writes_nothing_after_an_invalid_option(blank, options, message):
    assert message in blank.refuses("init", "--yes", *options)
    assert not (blank.prefix / "etc").exists()


@pytest.mark.parametrize("command", ["status", "key", "domain add luz.example", "setup publisher", "doctor"])
def test_other_commands_point_to_init(blank, command):
    assert "meshctl init" in blank.fails(*command.split(), status=3 if command in ("status", "doctor") else 1)


def test_multiple_networks_require_net_option(server):
    server.ok("--net", "otra", "init", "--yes", "--name", "luz", "--vpn-address", "10.67.0.21")
    assert "choose one of: libre otra" in server.refuses("key")
    assert "10.67.0.21" in server.ok("key", "--net=otra")


def test_damaged_or_missing_key_is_reported(server):
    (server.etc / "key").write_text("0123\n")
    assert "is not a valid key" in server.fails("key")
    (server.etc / "key").unlink()
    assert "key is missing" in server.fails("key")


def test_backup_restores_the_member(server, build):
    archive = server.prefix / "backup.tar"
    assert "secret key" in server.ok("backup", archive)
    assert stat.S_IMODE(archive.stat().st_mode) == 0o600
    assert "already exists" in server.refuses("backup", archive)

    restored = Server(build, server.prefix / "new")
    restored.prefix.mkdir()
    restored.ok("restore", archive)
    assert restored.key_line() == server.key_line()
    assert "is already set up" in restored.refuses("restore", archive)


def test_rejects_backup_truncated_between_files(server, build):
    archive, new = server.prefix / "backup.tar", Server(build, server.prefix / "new")
    new.prefix.mkdir()
    server.ok("backup", archive)
    with tarfile.open(archive) as files:
        last = files.getmembers()[-1].offset
    archive.write_bytes(archive.read_bytes()[:last])
    assert "not a complete backup" in new.refuses("restore", archive)


@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGHUP])
def test_interrupted_restore_leaves_no_keys_behind(server, build, monkeypatch, ending):
    """The tar wrapper logs the private directory that it unpacks into, then signals meshctl."""
    archive, tar, new = (
        server.prefix / "backup.tar",
        server.prefix / "tar",
        Server(build, server.prefix / "new"),
    )
    new.prefix.mkdir()
    server.ok("backup", archive)
    tar.write_text(f'#!/bin/sh\necho "$2" >>$0.log\n{shutil.which("tar")} "$@"\nkill -{ending:d} $PPID\n')
    tar.chmod(0o755)
    monkeypatch.setenv("PATH", str(server.prefix), prepend=":")

    handler = signal.signal(ending, signal.SIG_DFL)  # background jobs inherit SIG_IGN
    status, _ = new.run("restore", archive)
    signal.signal(ending, handler)
    unpacked = (server.prefix / "tar.log").read_text().splitlines()[0]
    assert status == -ending and not os.path.exists(os.path.dirname(unpacked))


def test_backup_goes_through_a_pipe(server, build):
    new = Server(build, server.prefix / "new")
    new.prefix.mkdir()
    line = f'"$0" --prefix {server.prefix} backup - | "$0" --prefix {new.prefix} restore -'
    done = subprocess.run(["sh", "-c", line, build.meshctl], capture_output=True, text=True, check=True)
    assert "impersonate this" in done.stderr and "Backup restored" in done.stdout
    assert "meshctl setup web" in done.stdout
    assert new.key_line() == server.key_line()
    assert server.json("backup -") == {"error": {"code": "usage"}}
    assert "standard input is not a complete backup" in new.refuses("restore", "-", stdin="")


@pytest.mark.parametrize("command", ["backup -", "restore -", "rescue - Maildir"])
def test_dash_argument_rejects_terminal(server, command):
    with Terminal([server.meshctl, "--prefix", server.prefix, *command.split()]) as terminal:
        terminal.read_until("not a terminal")


def test_rescue_explains_unusable_backup(server, build):
    archive, laptop = server.prefix / "backup.tar", Server(build, server.prefix / "laptop")
    laptop.prefix.mkdir()
    server.ok("backup", archive)
    maildir = laptop.prefix / "Maildir"
    assert "is a backup of this server" in server.refuses("rescue", archive, maildir)
    assert "meshctl did not create it" in laptop.refuses("rescue", archive, maildir)
    assert "a backup of a different network (libre)" in laptop.refuses(
        "--net", "other", "rescue", archive, maildir
    )
    assert "To use a backup" in laptop.run("rescue", maildir)[1]
    assert "has no domains" in server.refuses("rescue", maildir)
    archive.write_bytes(archive.read_bytes()[:2000])
    assert "not a complete backup" in laptop.refuses("rescue", archive, maildir)
    assert not list(laptop.prefix.iterdir())


def test_restore_writes_nothing_from_invalid_archive(server, build):
    archive, empty = server.prefix / "backup.tar", Server(build, server.prefix / "new")
    empty.prefix.mkdir()
    (server.etc / "key").write_text("0123\n")
    subprocess.run(["tar", "-C", server.prefix, "-cf", archive, "etc"], check=True)
    for file in (archive, server.etc / "meshd.conf", server.prefix / "missing"):
        empty.refuses("restore", file)
    assert not list(empty.prefix.iterdir())


@pytest.mark.parametrize(
    "text",
    [
        "#Name = old\nName = luz\n",
        "# Name of this node\nname=luz\n",
        "Interface = Name\r\nNAME luz\r\n",
        "Name = luz\nName = other\n",
    ],
)
def test_reads_the_name_from_tinc_conf_as_tinc_does(blank, text):
    conf = blank.prefix / f"etc/tinc/{NET}/tinc.conf"
    conf.parent.mkdir(parents=True)
    conf.write_bytes(text.encode())
    blank.ok("init", "--yes", "--vpn-address", "10.66.0.21", "--public-address", "", "--mta", "other")
    assert blank.ok("config", "get", "name") == "luz\n"
