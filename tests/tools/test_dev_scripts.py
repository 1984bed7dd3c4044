# SPDX-License-Identifier: GPL-3.0-or-later
"""What all scripts in dev/ have in common."""

import os
import re
import shutil
import sys

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE
from tests.tools.bench import backlog, mail, relay, workloads

SCRIPTS = sorted(
    path.name for path in (SOURCE / "dev").iterdir() if path.is_file() and os.access(path, os.X_OK)
)


@pytest.mark.parametrize("name", SCRIPTS)
def test_help_works_on_a_bare_machine(name, tmp_path):
    """A Python script gets only the standard library, and a shell script no Python at all."""
    for program in ("bash", "cat", "dirname", "sed"):
        (tmp_path / program).symlink_to(shutil.which(program))
    script = SOURCE / "dev" / name
    if script.read_text().startswith("#!/usr/bin/python3"):
        command = [sys.executable, "-BS", script]
    else:  # a lone copy, so that a script that ignores the option can do no harm
        (tmp_path / "dev").mkdir()
        command = [shutil.copy(script, tmp_path / "dev")]
    output = sandbox.run(*command, "--help", env={"PATH": tmp_path}, cwd=tmp_path).stdout
    assert "dev/" in output and "not found" not in output, output


def test_the_benchmarks_help_lists_every_row():
    listed = sandbox.run(SOURCE / "dev/bench", "--help").stdout.partition("ROW is")[2]
    assert set(re.findall(r"\w+", listed)) - {"or"} == {
        *relay.ROWS,
        *workloads.ROWS,
        *mail.ROWS,
        *backlog.ROWS,
    }


@pytest.mark.namespaces(seconds=1)
def test_a_private_run_shows_the_hosts_directories_and_discards_new_ones():
    sandbox.tmpfs("/run")
    sandbox.write("/run/resolver/resolv.conf", "")
    before = os.listdir("/run")
    sandbox.run(SOURCE / "dev/with-private-run", "sh", "-ec", "cat /run/resolver/*; mkdir /run/libpod")
    assert os.listdir("/run") == before
