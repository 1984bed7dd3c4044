# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs meshctl below a temporary --prefix, without meshd and without root."""

import os
import re
import subprocess
from pathlib import Path

from tests.support import schema

NET = "libre"
EXIT_FAILED, EXIT_USAGE, EXIT_NO_DAEMON = 1, 2, 3


class Server:
    """The files of one member."""

    def __init__(self, build, prefix):
        self.meshctl = build.meshctl
        self.share = Path(build.share)
        self.prefix = Path(prefix)
        self.etc = self.prefix / "etc/meshd" / NET

    def run(self, *arguments, stdin="", lang="C", uid=None, stderr=subprocess.STDOUT, **environment):
        """Returns the exit status, and the output; by default that includes stderr."""
        command = [self.meshctl, "--prefix", self.prefix, *arguments]
        if uid is not None:
            command = ["setpriv", f"--reuid={uid}", f"--regid={uid}", "--clear-groups", *command]
        done = subprocess.run(
            command,
            input=stdin,
            stdout=subprocess.PIPE,
            stderr=stderr,
            encoding="utf-8",
            errors="replace",
            env={"LANG": lang, "MESHD_SHARE": str(self.share), "PATH": os.environ["PATH"], **environment},
            timeout=60,
            check=False,
        )
        return done.returncode, done.stdout

    def ok(self, *arguments, **options):
        """Asserts that the command succeeds. Returns its output."""
        status, output = self.run(*arguments, **options)
        assert status == 0, output
        return output

    def fails(self, *arguments, status=EXIT_FAILED, **options):
        """Asserts that the command exits with `status`. Returns its output."""
        actual, output = self.run(*arguments, **options)
        assert actual == status, output
        return output

    def refuses(self, *arguments, **options):
        """Asserts that the command is rejected as bad input, and changes no file. Returns its output."""
        before = self.snapshot()
        output = self.fails(*arguments, status=EXIT_USAGE, **options)
        assert self.snapshot() == before
        return output

    def json(self, line):
        """Returns what `meshctl --json LINE` prints, after checking it against the schema."""
        return schema.check(line, self.run("--json", *line.split(), stderr=subprocess.DEVNULL)[1])

    def commands(self):
        """Returns the names that --help lists, such as "status" and "friend add"."""
        names = re.findall(r"^  ([a-z].{18})", self.ok("--help"), re.MULTILINE)
        return [name.strip() for name in names]

    def init(self, *options, name="luz", address="10.66.0.21"):
        identity = ["--name", name, "--vpn-address", address]
        defaults = ["--public-address", "", "--test-networks", "203.0.113.0/24", "--mta", "postfix"]
        return self.ok("--net", NET, "init", "--yes", *identity, *defaults, *options)

    def key_line(self):
        return self.ok("key").strip()

    def read(self, name):
        """Returns a file of /etc/meshd/NET without its comment lines."""
        lines = (self.etc / name).read_text(encoding="utf-8").splitlines(keepends=True)
        return "".join(line for line in lines if not line.startswith("#"))

    def append(self, name, text):
        with open(self.etc / name, "a", encoding="utf-8") as file:
            file.write(text)

    def snapshot(self):
        return {path.name: path.read_bytes() for path in self.etc.glob("*") if path.name != ".last-backup"}

    def stub_script(self, name, text):
        """Adds a stub script, first switching to a share directory with only the library and message
        catalogs.
        """
        stubs = self.prefix / "share"
        if self.share != stubs:
            stubs.mkdir()
            for shared in ("lib.d", "lib.sh", "name-server.sh", "paths.sh", "locale"):
                (stubs / shared).symlink_to(self.share / shared)
            self.share = stubs
        (stubs / name).parent.mkdir(exist_ok=True)
        (stubs / name).write_text(text, encoding="utf-8")
        (stubs / name).chmod(0o755)
