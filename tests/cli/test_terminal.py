# SPDX-License-Identifier: GPL-3.0-or-later
"""What only a terminal shows: colour, and completion in real shells."""

import json
import os
import pty
import select
import subprocess

import pytest

from tests.cli.test_screens import load
from tests.support.build import SOURCE


class Terminal:
    """A program on a pseudo-terminal."""

    def __init__(self, argv, **environment):
        self._leader, follower = pty.openpty()
        environment = {"PATH": os.environ["PATH"], "TERM": "xterm", **environment}
        streams = {"stdin": follower, "stdout": follower, "stderr": follower}
        self._process = subprocess.Popen(["setsid", "--ctty", *argv], env=environment, **streams)
        os.close(follower)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()
        os.close(self._leader)

    def type(self, keys):
        os.write(self._leader, keys.encode())

    def read_until(self, end):
        output = b""
        while end.encode() not in output:
            assert select.select([self._leader], [], [], 60)[0], output
            output += os.read(self._leader, 65536)
        return output.decode()


@pytest.mark.parametrize(
    "environment, has_colour", [({}, True), ({"NO_COLOR": "1"}, False), ({"TERM": "dumb"}, False)]
)
def test_colour(server, daemon, environment, has_colour):
    daemon.reply = json.dumps({"result": load("status")}).encode()
    with Terminal([server.meshctl, "--prefix", server.prefix, "status"], **environment) as terminal:
        output = terminal.read_until("nothing")
    assert ("\x1b[1;32mMAIL ARRIVES\x1b[0m" in output) == ("\x1b" in output) == has_colour


SHELLS = {
    "bash": (["bash", "--norc", "--noprofile", "-i"], f". {SOURCE}/cli/completion.bash"),
    "zsh": (["zsh", "-f", "-i"], "fpath=(~ $fpath); autoload compinit; compinit -u -D"),
}


@pytest.mark.parametrize("shell", SHELLS)
def test_tab_completes(server, key_line_of, shell):
    server.ok("friend", "add", key_line_of("ana"))
    server.ok("domain", "add", "luz.example")
    home = server.prefix
    (home / "_meshctl").symlink_to(SOURCE / "cli/completion.zsh")
    (home / "saved.tar").touch()
    # It completes for our server, and echoes every other command line.
    (home / "meshctl").write_text(
        f'#!/bin/sh\n[ "$1" != complete ] || exec {server.meshctl} --prefix {home} "$@"\n'
        'echo "<$*>" | tr "<>" "{}"\n'
    )
    (home / "meshctl").chmod(0o755)
    argv, load_completion = SHELLS[shell]
    with Terminal(argv, HOME=str(home), PATH=f"{home}:{os.environ['PATH']}", TERM="dumb") as terminal:
        terminal.type(f"cd; {load_completion}; meshctl ready\n")
        terminal.read_until("{ready}")
        for keys, line in (
            ("fr\trem\t\t", "friend remove ana"),
            ("--net l\twhy \t", "--net libre why luz.example"),
            ("set\trel\t--dr\t", "setup relay --dry-run"),
            ("config set alert_t\t", "config set alert_to"),
            ("rest\tsav\t", "restore saved.tar"),
        ):
            terminal.type(f"meshctl {keys}\n")
            assert f"{{{line}}}" in terminal.read_until("}")


def test_completion_offers_every_command(blank):
    offered = blank.ok("complete", "--", "").split()
    assert sorted(offered) == sorted({name.split()[0] for name in blank.commands()})
