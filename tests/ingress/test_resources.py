# SPDX-License-Identifier: GPL-3.0-or-later
"""The ingress frees the resources of dead connections. Slow, because it waits for real timeouts."""

import os
import threading

import pytest

from tests.support import sandbox

pytestmark = pytest.mark.sandbox(seconds=140)

BURST = 200


def memory_kib(home):
    return int(sandbox.read(f"/proc/{home.process.pid}/status").split("RssAnon:")[1].split()[0])


def descriptor_count(home):
    return len(os.listdir(f"/proc/{home.process.pid}/fd"))


def connection_count():
    return len(sandbox.run("ss", "-Htn", "state", "established", "sport = :2525").stdout.splitlines())


def cut_off(relays):
    """Drops all packets on these connections, simulating a power failure at the relay."""
    ports = ", ".join(str(relay.socket.getsockname()[1]) for relay in relays)
    rules = f"tcp sport {{ {ports} }} drop; tcp dport {{ {ports} }} drop"
    sandbox.run("nft", f"table ip cut {{ chain in {{ type filter hook input priority 0; {rules}; }}; }}")


def test_frees_dead_connections_but_keeps_slow_one(home, server):
    slow = home.connect()
    assert slow.begin().startswith("354")
    home.wait_for_first_probes()
    descriptors_before, memory_before = descriptor_count(home), memory_kib(home)

    silent, unanswered = [home.connect() for _ in range(BURST)], home.connect()
    assert all(relay.mail().startswith("250") for relay in silent)
    assert unanswered.mail(live=True).startswith("250")
    is_asked, is_cut_off = threading.Event(), threading.Event()

    def answer_after_the_cut():
        is_asked.set()
        is_cut_off.wait()
        return "550 5.1.1 Unknown"

    server.replies["RCPT TO:<nobody@"] = answer_after_the_cut
    unanswered.socket.sendall(b"RCPT TO:<nobody@luz.test>\r\n")
    assert is_asked.wait(sandbox.WAIT_SECONDS)
    burst_kib = memory_kib(home) - memory_before
    cut_off([*silent, unanswered])
    is_cut_off.set()  # the kernel sends no keepalive probes while it retransmits this reply

    sandbox.wait_until(
        "only one relay is connected", lambda: connection_count() == 1, seconds=180, interval=1
    )
    sandbox.wait_until("the descriptors are closed", lambda: descriptor_count(home) <= descriptors_before)
    home.admit(until=0)  # trigger the next round instead of waiting up to a minute
    # About a third stays allocated because of the TLS session cache.
    sandbox.wait_until("the memory is returned", lambda: memory_kib(home) - memory_before < burst_kib / 2)
    assert slow.command("Subject: x\r\n\r\nx\r\n.").startswith("250")
