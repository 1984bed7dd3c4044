# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes `postqueue -j` miss mail or fail, as it otherwise does only by chance."""

import contextlib
import os

from tests.support import sandbox

MISS, FAIL = "exit 0", "exit 69"

# Counts for each caller, because meshd may be listing the queue too.
_WRAPPER = """#!/bin/sh
case "$*" in *-j)
    echo >>"$0.calls/$PPID"
    case $(wc -l <"$0.calls/$PPID") in {numbers}) {action} ;; esac
esac
exec /usr/sbin/postqueue "$@"
"""


@contextlib.contextmanager
def spoiled(action, *numbers, directory="/usr/local/bin"):
    """Replaces these of a caller's listings, counted from 1, with MISS or FAIL until the block ends."""
    path = f"{directory}/postqueue"
    sandbox.run("install", "-d", "-m", "1777", f"{path}.calls")
    sandbox.write(f"{path}.new", _WRAPPER.format(numbers="|".join(map(str, numbers)), action=action))
    os.chmod(f"{path}.new", 0o755)
    os.rename(f"{path}.new", path)
    try:
        yield
    finally:
        os.remove(path)
        sandbox.run("rm", "-rf", f"{path}.calls")
