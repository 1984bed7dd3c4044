#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""dev/simulate --wrong [SEEDS [WORD]]: makes the rules in wrong.txt wrong, one at a time, and says which test notices: a unit test, or
the judge with so many seeds, 40 as in dev/check. WORD: only rules that have it in their title or file. Fails if nobody notices one."""

import os
import shutil
import subprocess
import sys

PLACE, JUDGE = "build/wrong", "tests/simulation/simulator"


def run(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)


def rules():
    """(file, what is wrong, right text, wrong text) of each."""
    with open("tests/simulation/wrong.txt", encoding="utf-8") as file:
        for part in file.read().split("\n\n")[1:]:
            title, *lines = part.strip("\n").split("\n")
            right, wrong = ("\n".join(line[1:] for line in lines if line[0] == sign) for sign in "-+")
            yield *title.split(": ", 1), right, wrong


def notices(seeds):
    """Who does."""
    tests = [f"tests/unit/{name[:-2]}" for name in os.listdir("tests/unit") if name.endswith("_test.c")]
    built = run("ninja", "-C", f"{PLACE}/build", JUDGE, *tests)
    if built.returncode:
        sys.exit(built.stdout[-2000:])
    for test in tests:
        if run(f"{PLACE}/build/{test}").returncode:
            return os.path.basename(test)
    for seed in range(1, int(seeds) + 1):
        judged = run(f"{PLACE}/build/{JUDGE}", "--seed", str(seed), "--days", "1")
        if judged.returncode:
            return "the judge: " + judged.stdout.split("\n")[0]
    return None


def main(seeds="40", word=""):
    missed = 0
    shutil.rmtree(PLACE, ignore_errors=True)
    for path in run("git", "ls-files").stdout.split():
        os.makedirs(os.path.dirname(f"{PLACE}/{path}"), exist_ok=True)
        shutil.copy(path, f"{PLACE}/{path}")
    run("meson", "setup", "-Doptimization=1", f"{PLACE}/build", PLACE)
    for path, title, right, wrong in rules():
        if word not in f"{path}: {title}":
            continue
        with open(path, encoding="utf-8") as file:
            text = file.read()
        if text.count(right) != 1:
            sys.exit(f"{path} has this {text.count(right)} times:\n{right}")
        with open(f"{PLACE}/{path}", "w", encoding="utf-8") as file:
            file.write(text.replace(right, wrong))
        who = notices(seeds)
        missed += not who
        print(f"{title}: {who or 'NOBODY NOTICES'}", flush=True)
        shutil.copy(path, f"{PLACE}/{path}")
    return missed > 0


sys.exit(main(*sys.argv[1:]))
