# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a program interactively on a pseudo-terminal."""

import os
import pty
import select
import subprocess
import termios
import time
import tty

SECONDS = 240  # how long to wait for the program's exit, or for a text while it keeps printing


class Terminal:
    """A program on a pseudo-terminal."""

    def __init__(self, argv, **environment):
        self._leader, follower = pty.openpty()
        environment = {"PATH": os.environ["PATH"], "TERM": "xterm", **environment}
        streams = {"stdin": follower, "stdout": follower, "stderr": follower}
        launcher = ["setsid", "--ctty", "env", "--default-signal"]  # a background job ignores Ctrl-C
        self._process = subprocess.Popen([*launcher, *argv], env=environment, **streams)
        os.close(follower)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()
        os.close(self._leader)

    def wait(self):
        return self._process.wait(SECONDS)

    def type(self, keys):
        os.write(self._leader, keys.encode())

    def paste(self, text):
        """Sends text of any length with echo disabled, since the echo would fill the terminal's buffer."""
        settings = termios.tcgetattr(self._leader)
        settings[tty.LFLAG] &= ~termios.ECHO
        termios.tcsetattr(self._leader, termios.TCSANOW, settings)
        self.type(text)

    def read_until(self, end):
        output, deadline = b"", time.monotonic() + SECONDS
        while end.encode() not in output:
            assert time.monotonic() < deadline, output
            assert select.select([self._leader], [], [], 60)[0], output
            output += os.read(self._leader, 65536)
        return output.decode()
