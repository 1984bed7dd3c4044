# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the quick tests on the copied tree, with at most one mutant enabled.

A mutant could delete the wrong file, signal the wrong process, or loop forever. Each test therefore runs
under bubblewrap, isolated from other processes and the network, with a private /tmp to write to.
"""

import dataclasses
import json
import os
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests.tools.mutation import tree

MUTANTS_MAX = 4096  # as in switch.h
OFF, REACHED, ON = range(3)  # likewise

QUICK = ("-m", "not (sandbox or slow or package)")
PYTEST = (sys.executable, "-B", "-m", "pytest", *QUICK, "--quiet", "--exitfirst")
UNMUTATED_LIMIT_S = 600
HANG_FACTOR, HANG_MIN_S = 5, 10  # timeout = HANG_MIN_S + HANG_FACTOR * the unmutated run time
MEMORY_MAX = 2 << 30  # bytes, for each process and for /tmp


@dataclasses.dataclass
class Test:
    """A C program, or a Python module."""

    name: str
    argv: list
    environment: dict
    seconds: float = 0  # without a mutant
    reached: frozenset = frozenset()  # the numbers of the mutants whose functions it calls


def _absolute_path(argument):
    """Resolves an argument that meson gives relative to the build directory."""
    path = tree.BUILD.resolve() / argument
    return str(path) if path.is_file() else argument


def _c_tests():
    for test in json.loads(tree.run("meson", "introspect", "--tests", tree.BUILD, check=True).stdout):
        if any(suite.endswith(":unit") for suite in test["suite"]):
            yield Test(test["name"], list(map(_absolute_path, test["cmd"])), test["env"])


def _python_tests():
    """Excludes the linters, which would reject the instrumented code."""
    collected = tree.run(*PYTEST, "--collect-only", "--ignore=tests/lint", cwd=tree.SOURCE)
    if collected.returncode != 0:
        sys.exit(f"pytest cannot list the tests:\n{collected.stdout[-2000:]}")
    for module in sorted({line.partition("::")[0] for line in collected.stdout.split("\n") if "::" in line}):
        yield Test(module, [*PYTEST, f"--build={tree.BUILD.resolve()}", module], {})


def quick_tests():
    return [*_python_tests(), *_c_tests()]


def _confine(switches):
    directory = tree.DIRECTORY.resolve()
    return (
        *("prlimit", f"--data={MEMORY_MAX}", "--core=0", "bwrap", "--die-with-parent", "--new-session"),
        *("--unshare-pid", "--unshare-net", "--unshare-ipc"),
        *("--ro-bind", "/", "/", "--dev", "/dev", "--proc", "/proc", "--tmpfs", "/run"),
        *("--size", str(MEMORY_MAX), "--perms", "1777", "--tmpfs", "/tmp", "--setenv", "TMPDIR", "/tmp"),
        *("--ro-bind", directory, directory, "--chdir", tree.SOURCE.resolve()),  # they may be below /tmp
        *("--bind", switches, "/dev/mutants"),  # not in /run, which some tests mount over
    )


def _run(test, switches, limit_s, output):
    """Returns "fails", "hangs" or None, and the final state of the switches."""
    with tempfile.NamedTemporaryFile(dir=tree.DIRECTORY.resolve(), buffering=0) as file:
        file.write(switches)
        options = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output, "timeout": limit_s}
        try:
            argv = (*_confine(file.name), *test.argv)
            status = subprocess.call(argv, env={**os.environ, **test.environment}, **options)
            problem = "fails" if status != 0 else None
        except subprocess.TimeoutExpired:
            problem = "hangs"
        return problem, Path(file.name).read_bytes()


def run_unmutated(test):
    """Runs a test with no mutant, recording its duration and coverage. Returns an error message or ""."""
    began = time.monotonic()
    with tempfile.TemporaryFile("w+", errors="replace") as output:
        problem, switches = _run(test, bytes(MUTANTS_MAX), UNMUTATED_LIMIT_S, output)
        output.seek(0)
        complaint = f"{output.read()[-2000:]}\n{test.name} {problem} without any mutant.\n" if problem else ""
    test.seconds = time.monotonic() - began
    test.reached = frozenset(number for number, state in enumerate(switches) if state == REACHED)
    return complaint


def tests_of(number, mutant, tests):
    """Returns the tests that reach a mutant: those named after its module, then the fastest first."""
    module = Path(mutant.file).stem
    reaching = [test for test in tests if number in test.reached]
    return sorted(reaching, key=lambda test: (module not in test.name, test.seconds))


def first_failure(number, tests):
    """Runs tests with one mutant enabled until one fails. Returns "NAME fails", "NAME hangs" or None."""
    switches = bytes(ON if other == number else OFF for other in range(MUTANTS_MAX))
    for test in tests:
        problem, _ = _run(test, switches, HANG_MIN_S + HANG_FACTOR * test.seconds, subprocess.DEVNULL)
        if problem:
            return f"{test.name} {problem}"
    return None
