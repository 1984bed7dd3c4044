# SPDX-License-Identifier: GPL-3.0-or-later
"""Listing the mail server's domains from files that other accounts may own (SPEC 12.2)."""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

pytestmark = pytest.mark.sandbox(seconds=10)  # only root can switch accounts

FILES = [("Postfix", ""), ("Postfix", "texthash:"), ("Postfix", "hash:"), ("Exim", ""), ("Exim", "lsearch;")]


@pytest.fixture
def directory():
    """Only root can write to it or to its parents, unlike tmp_path."""
    with tempfile.TemporaryDirectory(dir="/run") as path:
        os.chmod(path, 0o755)
        yield Path(path)


@pytest.fixture
def list_domains(build, directory):
    """Returns the domains, followed by "?" if there may be more. The server's account is nobody."""
    (directory / "main.cf").touch()
    os.utime(directory / "main.cf", (0, 0))  # Postfix's programs wait until it is 2 seconds old
    (directory / "postmap").write_text(f'#!/bin/sh\nexec /usr/sbin/postmap -c {directory} "$@"\n')
    (directory / "postmap").chmod(0o755)

    def run(server, setting):
        code = """set -eu; . "$share/lib.sh"; . "$share/setup/mail-server.sh"
            postconf() { case $2 in mail_owner) echo nobody ;; *) echo "$setting" ;; esac; }
            exim4() { case $2 in exim_user) echo "$2 = nobody" ;; *) echo "domainlist = $setting" ;; esac; }
            hosted_lists | domain_names; can_list_domains || echo '?'"""
        variables = {"PATH": f"{directory}:/usr/bin:/bin", "share": str(build.share), "etc": "/nonexistent"}
        variables |= {"server": server, "setting": setting}
        return subprocess.check_output(["sh", "-c", code], env=variables, text=True, timeout=60).split()

    return run


def write_table(directory, name, kind, mode):
    """Returns the file that the server opens."""
    path = directory / name
    path.write_text("# old.example\nclub.example x")
    path.chmod(mode)
    if kind != "hash:":
        return path
    subprocess.run([directory / "postmap", f"hash:{path}"], check=True)
    return path.with_suffix(".db")


@pytest.mark.parametrize("server, kind", FILES)
def test_reads_another_accounts_file_but_not_its_link_to_a_secret(list_domains, directory, server, kind):
    panel = directory / "panel"
    panel.mkdir()
    opened = write_table(directory, "panel/domains", kind, 0o644)
    shutil.chown(panel, "daemon")
    assert list_domains(server, f"{kind}{panel}/domains") == ["club.example"]

    opened.unlink()
    opened.symlink_to(write_table(directory, "secret", kind, 0o600))
    assert list_domains(server, f"{kind}{panel}/domains") == ["?"]
    assert list_domains(server, f"{kind}{directory}/secret") == ["club.example"]


def test_lists_no_secret_directory_through_another_accounts_link(list_domains, directory):
    (directory / "secret/club.example").mkdir(parents=True)
    (directory / "link").symlink_to("secret")
    os.lchown(directory / "link", 1, 1)
    assert list_domains("Exim", f"dsearch;{directory}/link") == ["club.example"]
    (directory / "secret").chmod(0o700)
    assert list_domains("Exim", f"dsearch;{directory}/link") == ["?"]


def test_gives_up_on_a_fifo(list_domains, directory):
    os.mkfifo(directory / "fifo")
    shutil.chown(directory / "fifo", "daemon")
    assert list_domains("Exim", f"{directory}/fifo : luz.example") == ["luz.example", "?"]


@pytest.mark.parametrize(
    "server, entry",
    [("Exim", each) for each in (": +virtual", ": *.example", ": cdb;/etc/domains", ": /nonexistent")]
    + [("Postfix", each) for each in ("regexp:/dev/null", "hash:/nonexistent", "inline:{ a.example = 1 }")],
)
def test_reports_entries_that_cannot_be_listed(list_domains, server, entry):
    found = list_domains(server, f"luz.example {entry}")
    assert "luz.example" in found and found[-1] == "?"
