# SPDX-License-Identifier: GPL-3.0-or-later
"""undo.sh with journals written by hand, and with stubs for the MTA's programs."""

import re
import subprocess

import pytest

from tests.support.build import SOURCE


class Undo:
    """A directory with a journal, the stubs, and the files that they use."""

    def __init__(self, share, directory):
        self.share, self.directory = share, directory
        (directory / "undo").mkdir()
        (directory / "bin").mkdir()
        self.stub("id", "echo 0")

    def stub(self, program, code):
        path = self.directory / "bin" / program
        path.write_text(f"#!/bin/sh\n{code}\n")
        path.chmod(0o755)

    def run(self, part, *entries):
        """Writes the journal of `part`, and undoes it. Returns the completed process."""
        (self.directory / "undo" / part).write_text("".join("\t".join(entry) + "\n" for entry in entries))
        environment = {"PATH": f"{self.directory}/bin:/usr/bin:/bin", "etc": f"{self.directory}/libre"}
        command = ["sh", f"{self.share}/undo.sh", part]
        return subprocess.run(command, cwd=self.directory, env=environment, capture_output=True, text=True)


@pytest.fixture
def undo(build, tmp_path):
    return Undo(build.share, tmp_path)


def test_works_after_package_removal(undo, tmp_path):
    (arguments,) = re.findall("cp (.*) /etc/meshd", (SOURCE / "debian/meshd.prerm").read_text())
    subprocess.run(["cp", *arguments.split(), tmp_path], cwd=undo.share, check=True)
    undo.share = tmp_path
    done = undo.run("dns")
    assert done.returncode == 0, done.stderr


def test_undo_publisher_replays_the_journal_named_dns(undo, tmp_path):
    (tmp_path / "zone").touch()
    (tmp_path / "undo/dns").write_text("file\tzone\n")
    assert "publisher" in undo.run("publisher").stdout
    assert not (tmp_path / "zone").exists() and not (tmp_path / "undo/dns").exists()


def test_reverts_lines_and_preserves_later_edits(undo, tmp_path):
    edited, created = tmp_path / "edited", tmp_path / "created"
    edited.write_text("first\nnew \\1 $x\nadded\nthe operator's\n\n")
    created.write_text("only\n")
    done = undo.run(
        "home",
        ["change", str(edited), "old & *", "new \\1 $x"],
        ["line", str(edited), "added"],
        ["line", str(edited), "deleted meanwhile"],
        ["line", str(created), "only"],
    )
    assert done.returncode == 0, done.stderr
    assert edited.read_text() == "first\nold & *\nthe operator's\n\n"
    assert not created.exists()
    assert not (tmp_path / "undo/home").exists()


def test_keeps_a_name_servers_file_that_was_empty(undo, tmp_path):
    (tmp_path / "named.conf.local").write_text("include\n")
    assert undo.run("dns", ["line", str(tmp_path / "named.conf.local"), "include"]).returncode == 0
    assert (tmp_path / "named.conf.local").read_text() == ""
