# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates the OOM killer by killing a shell script's child processes, one per run."""

import os
import shutil
from pathlib import Path

from tests.support import sandbox

PROGRAMS = """awk cat cksum cmp cut find fold getent grep head ip jq mv openssl paste perl postconf sed
setpriv sort ss stat tac tail touch tr xargs""".split()
WRAPPER = """#!/bin/sh
printf '%s\\0' "{name} $*" >>{log}
[ "{name} $*" != "$VICTIM" ] || kill -KILL $$
exec {path} "$@"
"""


def environments(directory):
    """Yields an environment for a clean run, then one for each command that the clean run executed.

    VICTIM is the command to kill, or "" for the clean run.
    """
    log = Path(directory, "commands")
    sandbox.write(str(log), "", 0o666)
    for name in PROGRAMS:
        if path := shutil.which(name):
            sandbox.write(f"{directory}/{name}", WRAPPER.format(name=name, log=log, path=path), 0o755)
    path = f"{directory}:{os.environ['PATH']}"
    yield {"PATH": path, "VICTIM": ""}
    commands = sorted(set(log.read_text().split("\0")) - {""})
    assert commands
    for command in commands:
        yield {"PATH": path, "VICTIM": command}
