# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl against a missing or fake meshd."""

import os
import signal
import subprocess

import pytest

from tests.cli.server import EXIT_NO_DAEMON
from tests.support.sandbox import read, wait_until


@pytest.mark.parametrize(
    "command", ["status", "why luz.example", "check", "members", "route", "queue", "log", "metrics"]
)
def test_query_without_meshd_suggests_restart(server, command):
    assert "service restart meshd" in server.fails(*command.split(), status=EXIT_NO_DAEMON)


def test_watch_keeps_running_without_meshd(server):
    command = [server.meshctl, "--prefix", server.prefix, "status", "--watch"]
    with pytest.raises(subprocess.TimeoutExpired):
        subprocess.run(command, capture_output=True, timeout=2.5, check=False)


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
