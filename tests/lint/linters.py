# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs each linter on the files that it covers. `chosen` filters a list of files.

Each function raises an AssertionError with the linter's output if it finds a problem.
"""

import re
from concurrent.futures import ThreadPoolExecutor

from tests.lint import sources
from tests.support import sandbox
from tests.support.build import CORES


def _lint_together(*argv, files):
    if files:
        sources.lint(*argv, *files)


def _lint_each(*argv, files):
    def run(file):
        # No time limit: it has the lowest priority, so on a busy machine it can wait for minutes.
        done = sandbox.run(*argv, file, cwd=sources.SOURCE, check=False, timeout=None)
        return f"{file}:\n{done.stdout}" if done.returncode != 0 else ""

    with ThreadPoolExecutor(CORES) as threads:
        warnings = "".join(threads.map(run, files))
    if warnings:
        raise AssertionError(warnings)


def clang_format(chosen):
    _lint_together("clang-format-22", "--dry-run", "--Werror", files=chosen(sources.c_files()))


def black(chosen):
    _lint_together("black", "--check", "--diff", "--quiet", files=chosen(sources.python_files()))


def flake8(chosen):
    _lint_together("flake8", files=chosen(sources.python_files()))


def mypy(chosen):
    """Checks one file at a time, since two scripts may have the same module name."""
    files = [file for file in sources.without_exempt(sources.python_files()) if not file.startswith("tests/")]
    _lint_each("mypy", files=chosen(files))


def shellcheck(chosen):
    _lint_together("shellcheck", "--format=gcc", files=chosen(sources.shell_files()))


def clang_tidy(chosen, build_directory):
    """Checks a header as part of the files that include it."""
    tests = sources.without_exempt(sources.c_files(("tests",)))
    headers = re.findall("(?m)^HeaderFilterRegex: '(.*)'", sandbox.read(sources.SOURCE / ".clang-tidy"))
    headers += [f"(^|/){re.escape(file)}$" for file in tests if file.endswith(".h")]
    files = [file for file in chosen(sources.c_files(sources.PRODUCT) + tests) if file.endswith(".c")]
    options = ("--quiet", f"--header-filter={'|'.join(headers)}", "-p", build_directory)
    _lint_each("clang-tidy-22", *options, files=files)
