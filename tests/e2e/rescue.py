# SPDX-License-Identifier: GPL-3.0-or-later
"""What an operator does to read queued mail during an outage."""

import subprocess
from pathlib import Path

from tests.support.community import SECONDS
from tests.support.sandbox import wait_until

READER = 4242  # the user who calls sudo
DESK = "/var/desk"


class Rescue:
    """A running `sudo meshctl rescue`, whose output goes to a file."""

    def __init__(self, machine, line, prefix=""):
        self._machine = machine
        machine.sh(f"install -d -o {READER} {DESK}; : >{DESK}/output")
        command = f"cd {DESK}; SUDO_UID={READER} SUDO_GID={READER} exec {prefix} {line} >output 2>&1"
        self.process = machine.start("sh", "-c", command)

    def output(self):
        return self._machine.read(f"{DESK}/output")

    def wait_for(self, *texts):
        def has_all():
            output = self.output()
            if self.process.poll() is not None:
                raise subprocess.SubprocessError(f"rescue exited: {self.output()}")
            assert all(text in output for text in texts), output
            return True

        wait_until(f"rescue prints {texts}", has_all, SECONDS)

    def wait_for_copies(self, numbers):
        self.wait_for(*(f"  message {number}\n" for number in numbers))

    def end(self, number=None):
        """Sends signal `number`, if given, waits for a successful exit, and returns the output."""
        if number:
            self.process.send_signal(number)
        assert self.process.wait(SECONDS) == 0, self.output()
        return self.output()


def copies(machine):
    return [path.read_text() for path in Path(machine.path(f"{DESK}/Maildir")).glob("[cn]??/*")]
