# SPDX-License-Identifier: GPL-3.0-or-later
"""A file is linted from the day that it is added. Only the files in exempt.txt are skipped."""

import hashlib
import json
import shutil

import pytest

from tests.lint import linters, sources
from tests.support import sandbox
from tests.support.build import SOURCE

EXEMPT_DIGEST = "39a51e8c75f0d216d449fd2ce26bf8ca"  # never update this
SETTINGS = (".clang-tidy", ".flake8", ".shellcheckrc", "pyproject.toml", sources.EXEMPT_LIST)

GOOD_C = "int twice(int x)\n{\n\treturn x + x;\n}\n"
BAD_C = GOOD_C.replace("x + x", "x - x")
GOOD_PYTHON = "#!/usr/bin/python3 -B\ndef twice(x: int) -> int:\n    return x + x\n"
UNTYPED_PYTHON = GOOD_PYTHON.replace("(x: int) -> int", "(x)")
MISTYPED_PYTHON = GOOD_PYTHON.replace("-> int", "-> str")
GOOD_SHELL = '#!/usr/bin/env sh\nls "$1"\n'
BAD_SHELL = GOOD_SHELL.replace('"', "")


@pytest.fixture
def tree(tmp_path, monkeypatch):
    """Points the linters at a source tree that has only our settings, and no git history."""
    for name in SETTINGS:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(SOURCE / name, tmp_path / name)
    monkeypatch.setattr(sources, "SOURCE", tmp_path)
    return tmp_path


def clang_tidy(chosen):
    commands = [
        {"directory": str(sources.SOURCE), "file": file, "arguments": ["cc", "-I.", "-c", file]}
        for file in sources.c_files()
    ]
    (sources.SOURCE / "compile_commands.json").write_text(json.dumps(commands))
    linters.clang_tidy(chosen, sources.SOURCE)


def test_no_file_has_been_added_to_the_exempt_list():
    names = "\n".join(line.removeprefix("- ") for line in sources.exempt_lines())
    assert hashlib.sha256(names.encode()).hexdigest().startswith(EXEMPT_DIGEST), "see the top of exempt.txt"


def test_every_exempt_file_exists():
    """Otherwise a new file with the same name would go unchecked."""
    names = [line for line in sources.exempt_lines() if not line.startswith("- ")]
    assert [name for name in names if not (SOURCE / name).is_file()] == [], 'put "- " before each of these'


CASES = [
    (clang_tidy, "tests/unit/new_test.c", GOOD_C, BAD_C, "misc-redundant-expression"),
    (linters.mypy, "dev/new-tool", GOOD_PYTHON, UNTYPED_PYTHON, "no-untyped-def"),
    (linters.mypy, "doc/examples/new.py", GOOD_PYTHON, MISTYPED_PYTHON, "return-value"),
    (linters.shellcheck, "doc/examples/hooks/new", GOOD_SHELL, BAD_SHELL, "SC2086"),
    (linters.flake8, "tests/new/test_new.py", GOOD_PYTHON, "import os\n", "F401"),
    (linters.flake8, "new.py", GOOD_PYTHON, "import os\n", "F401"),
    (linters.black, "tests/new/test_new.py", GOOD_PYTHON, "x = 'a'\n", "x = 'a'"),
    (linters.black, "new/new.py", GOOD_PYTHON, "x = 'a'\n", "x = 'a'"),
]


@pytest.mark.slow
@pytest.mark.parametrize(
    "linter, name, good, bad, complaint", CASES, ids=[f"{case[0].__name__}-{case[1]}" for case in CASES]
)
def test_a_new_file_passes_only_if_it_is_clean(tree, linter, name, good, bad, complaint):
    sandbox.write(tree / name, good)
    linter(list)
    sandbox.write(tree / name, bad)
    with pytest.raises(AssertionError, match=complaint):
        linter(list)


@pytest.mark.slow
@pytest.mark.parametrize(
    "linter, name, bad",
    [
        (clang_tidy, "tests/old.c", BAD_C),
        (clang_tidy, "tests/old.h", BAD_C),
        (linters.mypy, "dev/old", UNTYPED_PYTHON),
        (linters.shellcheck, "doc/examples/old.sh", BAD_SHELL),
    ],
    ids=["c", "header", "python", "shell"],
)
def test_an_old_file_is_skipped_until_it_leaves_the_list(tree, linter, name, bad):
    sandbox.write(tree / name, bad)
    if name.endswith(".h"):
        sandbox.write(tree / "tests/new.c", f'#include "{name}"\n')
    sandbox.write(tree / sources.EXEMPT_LIST, f"{name}\n")
    linter(list)
    sandbox.write(tree / sources.EXEMPT_LIST, f"- {name}\n")
    with pytest.raises(AssertionError, match=name):
        linter(list)
