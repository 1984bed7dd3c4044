# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the changes between a git revision and the working tree, including untracked files."""

import re
import subprocess
import sys

from tests.support.build import SOURCE

SINCE_HELP = "default: HEAD, or HEAD~ if everything is committed"


def _git(*arguments):
    done = subprocess.run(("git", *arguments), cwd=SOURCE, stdout=subprocess.PIPE, text=True)
    if done.returncode != 0:
        sys.exit(f"git {' '.join(arguments)} failed.")
    return done.stdout


def _names(command, *arguments):
    return _git(command, "-z", *arguments).split("\0")[:-1]


def _untracked():
    return _names("ls-files", "--others", "--exclude-standard")


def all_files():
    """Returns the names of the files in the working tree that git does not ignore."""
    return sorted({name for name in _names("ls-files") + _untracked() if (SOURCE / name).is_file()})


def files(since):
    """Returns the names of the files that were added, changed or deleted."""
    return sorted(_names("diff", "--name-only", "--no-renames", since, "--") + _untracked())


def default_revision():
    """Returns HEAD if there are uncommitted changes, and HEAD~ otherwise."""
    return "HEAD" if files("HEAD") else "HEAD~"


def lines(since):
    """Returns {file: the numbers of its new or changed lines}."""
    found = {name: set(range(1, (SOURCE / name).read_bytes().count(b"\n") + 1)) for name in _untracked()}
    options = ("--no-color", "--no-ext-diff", "--no-prefix", "--find-renames", "--unified=0")
    for part in re.split(r"^diff --git ", _git("diff", *options, since, "--", "*.c"), flags=re.M):
        for first, count in re.findall(r"^@@ \S+ \+(\d+),?(\d*) @@", part, re.M):
            name = re.search(r"^\+\+\+ (.*)", part, re.M)[1]
            found.setdefault(name, set()).update(range(int(first), int(first) + int(count or 1)))
    return found
