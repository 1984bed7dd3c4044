# SPDX-License-Identifier: GPL-3.0-or-later
"""Which compiler builds the project, and what the build's options catch."""

import json
import os
import shlex

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE

pytestmark = pytest.mark.slow  # needs clang-22


def compiler_of_version(directory, major):
    """Creates a `cc` that claims to be this version of clang, and returns an environment that finds it."""
    claims = f"-U__clang_major__ -D__clang_major__={major} -Wno-builtin-macro-redefined"
    script = f'[ "$1" != --version ] || exec echo clang version {major}.0.0\nexec clang-22 {claims} "$@"'
    sandbox.write(directory / "cc", f"#!/bin/sh\n{script}\n", 0o755)
    return {"PATH": f"{directory}:{os.environ['PATH']}"}


@pytest.mark.parametrize("major, chosen", [(21, "clang-22"), (22, "cc"), (23, "cc")])
def test_the_default_compiler_is_used_if_it_is_new_enough(tmp_path, major, chosen):
    environment = compiler_of_version(tmp_path, major)
    assert sandbox.run(SOURCE / "dev/compiler", env=environment).stdout.strip() == chosen


def test_an_old_compiler_is_told_what_to_install(tmp_path):
    environment = {**compiler_of_version(tmp_path, 21), "CC": "cc"}
    done = sandbox.run("meson", "setup", tmp_path / "build", SOURCE, env=environment, check=False)
    (error,) = (line for line in done.stdout.splitlines() if "ERROR" in line)
    assert done.returncode != 0 and "Install GCC 16 or clang 22" in error


@pytest.mark.parametrize("call", ['file_replace_in("a", "b", "c", 0)', "buffer_take(0, 0, 0)"])
def test_an_ignored_failure_does_not_compile(build, tmp_path, call):
    commands = json.loads(sandbox.read(build.path("compile_commands.json")))
    command = next(entry["command"] for entry in commands if entry["file"].endswith("store/os/file.c"))
    compiler = shlex.split(command.partition(" -MD ")[0])

    def compiles(statement):
        source = tmp_path / "call.c"
        source.write_text(f'#include "store/os/file.h"\nint main(void) {{ {statement}; }}\n')
        argv = (*compiler, "-Werror", "-fsyntax-only", source)
        return sandbox.run(*argv, cwd=build.directory, check=False).returncode == 0

    assert compiles(f"(void){call}") and not compiles(call)


def test_the_programs_have_a_build_id(build):
    for program in (build.meshd, build.ingress, build.milter, build.meshctl):
        assert "Build ID" in sandbox.run("readelf", "--notes", program).stdout, program
