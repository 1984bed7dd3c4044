#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mutation testing: plants one bug at a time in a copy of the tree, and reports which test kills it.

Each NAME.patch in this directory is one mutant: a sentence that says what is wrong, then a diff. To add
one, plant the bug, append `git diff -U1` to such a sentence, and undo the bug. The C unit tests run first,
beginning with those of the changed module; then the simulator. The exit status is 1 if a mutant survives,
no longer applies or does not compile.
"""

import argparse
import json
import shutil
import subprocess
import sys
from pathlib import Path

MUTANTS = Path("tests/mutation")
SOURCE, BUILD = Path("build/mutation/source"), Path("build/mutation/build")
SIMULATOR = "tests/simulation/simulator"
TEST_TIMEOUT_S = 60  # a mutant may make a test loop for ever


class BrokenMutant(Exception):
    """The patch does not apply, or the result does not compile."""


def run(*argv, **options):
    return subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)


def copy_tree():
    """Copies the tracked files as they are now. Unchanged files keep their times, so ninja skips them."""
    for name in run("git", "ls-files", check=True).stdout.splitlines():
        original, copy = Path(name), SOURCE / name
        if original.is_file() and not (copy.exists() and copy.read_bytes() == original.read_bytes()):
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(original, copy)
    if not (BUILD / "build.ninja").exists():
        run("meson", "setup", "-Doptimization=2", "-Ddebug=false", BUILD, SOURCE, check=True)
    run("ninja", "-C", BUILD, "build.ninja", check=True)


def find_unit_tests():
    """Returns the ninja targets of the C unit tests."""
    tests = json.loads(run("meson", "introspect", "--tests", BUILD, check=True).stdout)
    directory = BUILD.resolve() / "tests/unit"
    programs = {Path(test["cmd"][0]) for test in tests}
    return sorted(f"tests/unit/{program.name}" for program in programs if program.parent == directory)


def apply(patch, *options):
    applied = run("git", "apply", f"--directory={SOURCE}", *options, patch)
    if applied.returncode != 0:
        raise BrokenMutant(f"DOES NOT APPLY\n{applied.stdout}")
    return applied.stdout


def build(*targets):
    built = run("ninja", "-C", BUILD, *targets)
    if built.returncode != 0:
        raise BrokenMutant(f"DOES NOT COMPILE\n{built.stdout[-2000:]}")


def passes(test):
    build(test)
    try:
        return run(BUILD / test, timeout=TEST_TIMEOUT_S, errors="replace").returncode == 0
    except subprocess.TimeoutExpired:
        return False


def simulate(seeds):
    """Returns the first complaint of the simulator, or None."""
    build(SIMULATOR)
    options = ("--seeds", str(seeds), "--days", "0.5", "--fail-fast")
    simulated = run(BUILD / SIMULATOR, *options, errors="replace")
    if simulated.returncode == 0:
        return None
    return next(line for line in simulated.stdout.splitlines() if ": note: " not in line)


def find_killer(tests, seeds):
    """Returns the first test that fails on the tree as it is now, or None."""
    for test in tests:
        if not passes(test):
            return Path(test).name
    complaint = simulate(seeds) if seeds > 0 else None
    return f"the simulator ({complaint})" if complaint else None


def try_mutant(patch, tests, seeds):
    """Returns the test that kills the mutant, or None. Leaves the copy as it was."""
    changed = [line.split("\t")[2] for line in apply(patch, "--numstat").splitlines()]
    own_tests = {f"tests/unit/{Path(name).stem}_test" for name in changed}
    apply(patch)
    try:
        return find_killer(sorted(tests, key=lambda test: test not in own_tests), seeds)
    finally:
        for name in changed:
            shutil.copy(Path(name).relative_to(SOURCE), name)


def parse_arguments():
    parser = argparse.ArgumentParser(prog="dev/simulate --mutants", description=__doc__)
    parser.add_argument("word", nargs="?", default="", help="only mutants that have it in their name")
    parser.add_argument("--seeds", type=int, default=40, help="for the simulator; 0: unit tests only")
    parser.add_argument("--simulator-only", action="store_true", help="skip the unit tests")
    return parser.parse_args()


def main():
    arguments = parse_arguments()
    patches = [patch for patch in sorted(MUTANTS.glob("*.patch")) if arguments.word in patch.stem]
    if not patches:
        sys.exit(f"No mutant has '{arguments.word}' in its name.")
    copy_tree()
    tests = [] if arguments.simulator_only else find_unit_tests()
    failing = find_killer(tests, arguments.seeds)
    if failing:
        sys.exit(f"Without any mutant, {failing} fails already.")

    killed = 0
    for patch in patches:
        try:
            killer = try_mutant(patch, tests, arguments.seeds)
            killed += killer is not None
            verdict = f"killed by {killer}" if killer else "SURVIVED"
        except BrokenMutant as error:
            verdict = str(error)
        print(f"{patch.stem}: {verdict}", flush=True)
    print(f"{killed} of {len(patches)} mutants killed")
    return 0 if killed == len(patches) else 1


if __name__ == "__main__":
    sys.exit(main())
