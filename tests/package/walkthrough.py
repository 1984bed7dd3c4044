# SPDX-License-Identifier: GPL-3.0-or-later
"""A new user who enters only what the documents say, and must never see an alarm."""

import contextlib
import re

from tests.support import dns_table, dnssec, sandbox
from tests.support.world import World

_ALARM = re.compile(r"WARNING|CRITICAL|UNKNOWN|Problem:")


class Walkthrough(World):
    """Its members are tests.package.member.Member. The build is installed from source."""

    def __init__(self, build):
        super().__init__()
        self._build, self.executed = build, []
        dnssec.sign_world(self)

    def __getitem__(self, name):
        return self.members[name]

    @contextlib.contextmanager
    def running(self):
        """Logs in to every member, and shuts them down at the end."""
        sandbox.on_failure(lambda: "".join(member.diagnostics() for member in self.members.values()))
        try:
            for member in self.members.values():
                member.log_in()
            yield self
        finally:
            for member in self.members.values():
                print(f"=== {member.name}\n{member.transcript}")
                member.shut_down()

    def run(self, commands):
        """Runs documented commands and pastes the key lines. Returns what the last one prints."""
        for name, line in commands:
            self.executed.append((name, line))
            other = next(member for member in self.members.values() if member.name != name)
            self[name].answers |= dict.fromkeys(("Paste the other", "Paste your"), other.key_line or "")
            output = self[name].install(self._build) if "apt install" in line else self[name].type(line)
        return output

    def follow(self, commands):
        """Like run(), but checks every screen after each command."""
        for command in commands:
            output = self.run([command]) or ""
            self.assert_no_alarm(output)
        return output

    def assert_no_alarm(self, output=""):
        statuses = [each.sh("meshctl status", check=False) for each in self.members.values() if each.key_line]
        for screen in (output, *statuses):
            assert not _ALARM.search(screen), screen

    def publish(self, domain, screen):
        """Makes the changes in a table of DNS records."""
        assert dns_table.rows(screen, domain), screen
        self.set_zone(domain, dns_table.apply(self.zones[domain], screen, domain))
        self.registrar.sh("systemctl restart unbound")  # instead of waiting for the TTL

    def effort(self):
        """Counts the commands, the questions, and the words on the terminals, without Postfix's settings."""
        text = "".join(member.transcript for member in self.members.values())
        words = re.sub(r"(?m)^(host# |  (postconf|\[ -e|\(umask|systemctl)).*", "", text).split()
        return len(self.executed), sum(member.questions for member in self.members.values()), len(words)
