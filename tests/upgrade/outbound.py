# SPDX-License-Identifier: GPL-3.0-or-later
"""Outbound mail for the upgrade test: set up with the old release, and checked at the external receiver."""

import re

from tests.support.community import RELAY_CONFIG, SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, mailbox_messages
from tests.upgrade.community import DOMAINS

# With one exit per home, the upgrade order rosa, luz, ana forces mail through both mixed pairs.
EXIT_OF = {"ana": "rosa", "luz": "ana"}
DAILY_LIMIT = 5000


def set_up_with_old_release(c, home):
    exit_name = EXIT_OF[home]
    c[exit_name].sh(f"meshctl setup exit {DAILY_LIMIT} --yes")
    wait_until(f"{home} sees the exit", lambda: c.member(home, exit_name)["offers_exit"], SECONDS, 1)
    setup = f"meshctl setup outbound {exit_name} --yes"
    (spf,) = re.findall(r'^ *(\S+ TXT "v=spf1 .*")$', c[home].sh(setup, check=False), re.M)
    c.set_zone(DOMAINS[home], f"{c.zones[DOMAINS[home]]}\n{spf}")
    c.registrar.sh("systemctl restart unbound")  # instead of waiting for the TTL
    output = c[home].sh(setup)
    commands = "".join(re.findall(r"run:\n((?:  .*\n)+)", output))
    assert "relayhost" in commands, output
    c[home].run("sh", "-ec", commands)


class OutboundMail:
    def __init__(self, community):
        self._c, self._sent = community, []  # (subject, address of the expected exit)

    def send(self):
        """Sends one message from each home."""
        for home, exit_name in EXIT_OF.items():
            sender, subject = f"marta@{DOMAINS[home]}", f"outbound {len(self._sent)}"
            text = f"From: {sender}\nTo: {EXTERNAL_SENDER}\nSubject: {subject}\n\nHello!\n"
            self._c[home].run("sendmail", "-f", sender, EXTERNAL_SENDER, input=text)
            self._sent.append((subject, self._c[exit_name].public))

    def _received(self):
        pattern = re.compile(r"^Received: from .*?\[([\d.]+)\].*^Subject: (outbound \d+)$", re.M | re.S)
        return {(match[2], match[1]) for match in map(pattern.search, self._c.mail.inbox()) if match}

    def wait(self):
        """Waits until every message sent so far has arrived from its home's exit. Fails on any bounce."""
        expected = set(self._sent)

        def have_arrived():
            for home, exit_name in EXIT_OF.items():  # Postfix would wait five minutes before retrying
                self._c[home].sh("postqueue -f")
                self._c[exit_name].sh(f"postqueue -c {RELAY_CONFIG} -f")
            missing = expected - self._received()
            assert not missing, missing
            return True

        wait_until("the outbound mail arrives", have_arrived, SECONDS, 3)
        for home in EXIT_OF:
            assert not [each for each in mailbox_messages(self._c[home]) if "Subject: outbound" in each.text]
