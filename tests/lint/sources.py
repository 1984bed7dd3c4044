# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the project's source files by language, and runs a linter on them. Works without git."""

import re

from tests.support import sandbox
from tests.support.build import SOURCE

PRODUCT = ("proto", "store", "agent", "cli")
DIRECTORIES = (*PRODUCT, "tests", "dev", ".ci")
EXEMPT_LIST = "tests/lint/exempt.txt"
NOT_SOURCE = re.compile(r"build(-.*)?|\.(?!ci$|github$).*")  # at the top level


def _files(directories):
    for directory in directories:
        for path in [SOURCE / directory, *sorted((SOURCE / directory).rglob("*"))]:
            if path.is_file() and "__pycache__" not in path.parts:
                yield path


def _find(directories, suffixes, interpreters=()):
    """Returns the files with one of the suffixes, or whose #! line names one of the interpreters."""
    found = []
    for path in _files(directories):
        first_line = path.read_bytes().partition(b"\n")[0].decode(errors="replace")
        words = re.split(r"[/\s]", first_line) if first_line.startswith("#!") else []
        if path.suffix in suffixes or set(words) & set(interpreters):
            found.append(str(path.relative_to(SOURCE)))
    return found


def exempt_lines():
    """Returns the entries of exempt.txt. One that no longer applies begins with "- "."""
    return re.findall(r"(?m)^[^#\n].*", sandbox.read(SOURCE / EXEMPT_LIST))


def without_exempt(files):
    exempt = set(exempt_lines())
    return [file for file in files if file not in exempt]


def _top_level():
    return sorted(path.name for path in SOURCE.iterdir() if not NOT_SOURCE.fullmatch(path.name))


def c_files(directories=DIRECTORIES):
    return _find(directories, (".c", ".h"))


def python_files():
    return _find(_top_level(), (".py",), ("python3", "python"))


def shell_files():
    return without_exempt(_find(_top_level(), (".sh", ".bash"), ("sh", "dash", "bash")))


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
