# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the project's source files by language, and runs a linter on them. Works without git."""

import re

from tests.support import sandbox
from tests.support.build import SOURCE

PRODUCT = ("proto", "store", "agent", "cli")
DIRECTORIES = (*PRODUCT, "tests", "dev", ".ci")


def _files(directories):
    for directory in directories:
        for path in sorted((SOURCE / directory).rglob("*")):
            if path.is_file() and "__pycache__" not in path.parts:
                yield path


def _find(directories, suffixes, interpreters=()):
    """Returns the files with one of the suffixes, or whose #! line ends in one of the interpreters."""
    found = []
    for path in _files(directories):
        first_line = path.read_bytes().partition(b"\n")[0].decode(errors="replace")
        if path.suffix in suffixes or (first_line.startswith("#!") and first_line.endswith(interpreters)):
            found.append(str(path.relative_to(SOURCE)))
    return found


def c_files(directories=DIRECTORIES):
    return _find(directories, (".c", ".h"))


def python_files():
    return _find(DIRECTORIES, (".py",), ("python3",))


def shell_files():
    maintainer_scripts = [f"debian/meshd.{name}" for name in ("postinst", "prerm", "postrm")]
    return _find((*DIRECTORIES, "debian/image"), (".sh", ".bash"), ("/sh", "bash")) + maintainer_scripts


def other_code_files():
    return _find(DIRECTORIES, (".awk", ".jq", ".build")) + ["meson.build"]


def c_includes():
    """Returns {C file: project headers it includes directly}. Paths are relative to the source root."""
    pattern = re.compile(r'^\s*#\s*include "(.*\.h)"', re.M)
    return {file: set(pattern.findall(sandbox.read(SOURCE / file))) for file in c_files()}


def reachable(graph, start):
    """Returns the transitive dependencies of `start` in {name: direct dependencies}."""
    found, pending = set(), [start]
    while pending:
        new = set(graph.get(pending.pop(), ())) - found
        found |= new
        pending += new
    return found


def lint(*argv):
    """Runs a linter in the source directory. On failure, raises an AssertionError with its output."""
    done = sandbox.run(*argv, cwd=SOURCE, check=False, timeout=None)
    if done.returncode != 0:
        raise AssertionError(done.stdout)
