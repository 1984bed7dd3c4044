# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates the OOM killer by killing a shell script's child processes, one per run."""

import os
import shlex
import shutil
from pathlib import Path

from tests.support import sandbox

PROGRAMS = """awk cat cksum cmp cut find fold getent grep head ip jq mv openssl paste perl postconf sed
setpriv sort ss stat tac tail touch tr xargs""".split()
WRAPPER = """#!/bin/sh
printf '%s\\0' "{name} $*" >>{log}
[ -n "${{VICTIM+set}}" ] || . {log}.victim # helpers get none of our variables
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

    def environment(victim):
        sandbox.write(f"{log}.victim", f"VICTIM={shlex.quote(victim)}\n", 0o644)
        return {"PATH": path, "VICTIM": victim}

    yield environment("")
    commands = sorted(set(log.read_text().split("\0")) - {""})
    assert commands
    for command in commands:
        yield environment(command)
