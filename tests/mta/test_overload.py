# SPDX-License-Identifier: GPL-3.0-or-later
"""A real relay and its guard, when a few clients hold every session or fill the disk (SPEC 8.7)."""

import contextlib
import os
import shutil
import smtplib

import pytest

from tests.mta import servers
from tests.mta.servers import FROM_INTERNET, PUBLIC
from tests.support import sandbox, smtp
from tests.support.sandbox import read, run, wait_until

GUARD = "meshd-relay-guard@libre"
SPOOL = os.path.dirname(servers.RELAY_QUEUE)
SESSIONS = 10
MIB = 2**20


class SmallRelay(servers.Relay):
    def _install(self):
        super()._install()
        os.makedirs(SPOOL, exist_ok=True)
        run("mount", "-t", "tmpfs", "-o", "size=200M,mode=755", "spool", SPOOL)

    def start(self):
        sandbox.add_addresses("192.0.2.1/24")
        run(
            "sed",
            "-i",
            f"s/^SESSIONS_MAX=[0-9]*/SESSIONS_MAX={SESSIONS}/",
            f"{self.share}/instance/memory.sh",
        )
        super().start()
        run("systemctl", "start", GUARD)


@pytest.fixture
def connect():
    """Returns a function that opens a session for the rest of the test."""
    with contextlib.ExitStack() as stack:

        def connect(source):
            client = smtplib.SMTP(PUBLIC, 25, smtp.HELO_NAME, 60, (source, 0))
            stack.callback(client.close)
            client.ehlo()
            return client

        yield connect


@pytest.mark.sandbox(seconds=50)
class TestOverload:
    mta_class = SmallRelay

    def test_unfinished_messages_cannot_keep_the_disk_full(self, home, connect):
        home.route("active")
        attackers = [connect("192.0.2.9") for _ in range(5)]
        for client in attackers:
            client.mail(smtp.SENDER)
            client.rcpt(home.user)
            assert client.docmd("DATA")[0] == 354
        for client in attackers:
            with contextlib.suppress(OSError):
                client.send(30 * 1024 * (1022 * b"x" + b"\r\n"))
        wait_until("the guard reacts", lambda: "disk-full" in read(f"/var/log/{GUARD}.log"))
        wait_until("one message remains", lambda: len(os.listdir(f"{servers.RELAY_QUEUE}/incoming")) == 1)
        assert shutil.disk_usage(SPOOL).free > 150 * MIB
        smtp.send(home.user, **FROM_INTERNET)
        assert len(home.messages) == 1

    def test_idle_clients_lose_their_sessions_but_bystanders_do_not(self, home, connect):
        home.route("active")
        bystanders = [connect(servers.CLIENT) for _ in range(2)]
        attackers = [f"192.0.2.{1 + number}" for number in range(2 * SESSIONS - len(bystanders))]
        smtp.idle_until_reset(smtp.connect(PUBLIC, source) for source in attackers)
        wait_until("the guard has finished", lambda: "sessions-exhausted" in read(f"/var/log/{GUARD}.log"))
        for client in bystanders:
            client.sendmail(smtp.SENDER, home.user, "Subject: x\r\n\r\nx")
