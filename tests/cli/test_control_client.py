# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl against a missing or fake meshd."""

import os
import signal
import subprocess

import pytest

from tests.cli.server import EXIT_NO_DAEMON, NET
from tests.cli.test_screens import load
from tests.support.control import ControlSocket
from tests.support.sandbox import read, wait_until
from tests.support.terminal import Terminal

CLEAR_SCREEN = "\x1b[H\x1b[2J"


@pytest.mark.parametrize(
    "command", ["status", "why luz.example", "check", "members", "route", "queue", "log", "metrics"]
)
def test_query_without_meshd_suggests_restart(server, command):
    assert "service restart meshd" in server.fails(*command.split(), status=EXIT_NO_DAEMON)


def test_watch_redraws_the_status_as_meshd_starts_and_stops(server):
    with Terminal([server.meshctl, "--prefix", server.prefix, "status", "--watch"]) as terminal:
        output = terminal.read_until("service restart meshd")
        with ControlSocket(server.prefix / "run/meshd" / NET) as daemon:
            daemon.answer(load("status"))
            output += terminal.read_until("mail is arriving at luz")
        output += terminal.read_until("service restart meshd")
        terminal.type("\x03")
        assert terminal.wait() == -signal.SIGINT
    assert output.startswith(CLEAR_SCREEN) and output.count(CLEAR_SCREEN) >= 3


def test_empty_reply_counts_as_no_meshd(server, daemon):
    server.fails("status", status=EXIT_NO_DAEMON)


def test_an_interrupted_read_is_retried(server, daemon):
    daemon.shutdown()  # this test answers by hand
    with subprocess.Popen([server.meshctl, "--prefix", server.prefix, "log"]) as meshctl:
        with daemon.socket.accept()[0] as connection:
            connection.recv(4096)
            wait_until("it waits for the reply", lambda: ") S " in read(f"/proc/{meshctl.pid}/stat"))
            meshctl.send_signal(signal.SIGSTOP)
            os.waitpid(meshctl.pid, os.WUNTRACED)
            connection.sendall(b'{"result": []}\n')
            meshctl.send_signal(signal.SIGCONT)
    assert meshctl.returncode == 0


def test_request_is_one_line_of_json(server, daemon):
    daemon.reply = b'{"result": []}\n'
    server.ok("log", "a\tb\nc")
    assert daemon.requests == ['{"command":"log","arguments":["a\\tb\\nc"]}\n']


def test_reply_cannot_control_the_terminal(server, daemon):
    daemon.reply = rb'{"result": [{"line": "\u001b]0;x\u0007 \u009b31m \u007f\r"}]}'
    assert server.ok("log").endswith(" ?]0;x? ?31m ??\n")


def test_error_reply_fails_the_command(server, daemon):
    daemon.reply = b'{"error": {"code": "unknown_domain"}}\n'
    assert "no member has added the domain luz.example" in server.refuses("why", "luz.example")
