# SPDX-License-Identifier: GPL-3.0-or-later
"""Injects one bug at a time into a copy of the tree and checks that the soak test reports it. Needs root.

Each mutants/NAME.patch contains a description, an "Options:" line for dev/soak, a "Violation:" line with the
rule that must fail, and a diff. Each mutant takes a few minutes.
"""

import argparse
import re
import subprocess
import sys
from pathlib import Path

from tests.tools.mutation import tree as mutation

MUTANTS = Path("tests/soak/mutants")
TARGETS = (
    "agent/meshd",
    "agent/meshd-ingress",
    "agent/meshd-milter",
    "cli/meshctl",
    "share.stamp",
    "tests/adversarial/meshd-liar",
    "tests/adversarial/hostile-peer",
)


def try_mutant(patch):
    """Returns whether the soak test caught the bug, and the relevant output. Reverts the patch."""
    fields = dict(re.findall(r"^(Options|Violation): (.*)$", patch.read_text(), re.M))
    mutation.apply(patch)
    try:
        mutation.build(*TARGETS)
    finally:
        mutation.apply(patch, "--reverse")
    argv = ("dev/soak", f"--build={mutation.BUILD}", "--small", "--fail-fast", *fields["Options"].split())
    output = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout
    violation = re.search(rf"VIOLATION {fields['Violation']}: .*", output)
    return (True, violation[0]) if violation else (False, f"SURVIVED\n{output[-3000:]}")


def main():
    parser = argparse.ArgumentParser(prog="dev/soak --mutants", description=__doc__)
    parser.add_argument("word", nargs="?", default="", help="run only mutants whose name contains this")
    word = parser.parse_args().word
    patches = [patch for patch in sorted(MUTANTS.glob("*.patch")) if word in patch.stem]
    if not patches:
        sys.exit(f"No mutant has '{word}' in its name.")
    mutation.copy_tree()
    killed = 0
    for patch in patches:
        try:
            is_killed, verdict = try_mutant(patch)
        except mutation.BrokenMutant as error:
            is_killed, verdict = False, str(error)
        killed += is_killed
        print(f"{patch.stem}: {verdict}", flush=True)
    print(f"{killed} of {len(patches)} mutants killed")
    return 0 if killed == len(patches) else 1


if __name__ == "__main__":
    sys.exit(main())
