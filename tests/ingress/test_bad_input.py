# SPDX-License-Identifier: GPL-3.0-or-later
"""A lying relay, a flood, a full disk or a crash must not cause open relaying or lose mail."""

import os
import socket
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.ingress import rig
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=10)

MIB = 1024 * 1024


def recipients_seen(server):
    commands = {command for dialogue in server.dialogues for command in dialogue.commands}
    return {command for command in commands if command.startswith("RCPT")} - {"RCPT TO:<postmaster@luz.test>"}


def fill_disk():
    sandbox.run("dd", "if=/dev/zero", f"of={rig.STATE}/ballast", "bs=1M", check=False)


def test_recipient_cannot_route_to_external_domain(home, server):
    """SPEC 9.5"""
    for recipient in [
        "<victim@far.test>",
        "<victim%far.test@luz.test>",
        "<far.test!victim@luz.test>",
        '<"victim@far.test"@luz.test>',
        "<victim@far.test@luz.test>",
        "<victim@far.test(@luz.test>",
        "<@luz.test:victim@far.test>",
        "<victim@far.test> <luz@luz.test>",
        "<|mail@luz.test>",
        "</tmp/x@luz.test>",
        "<-oQ@luz.test>",
        '<"|mail"@luz.test>',
        '<"far::victim"@luz.test>',
        "<luz\r@luz.test>",
        "<luz@luz.test.far.test>",
        "<victim>",
    ]:
        home.connect().send(to=recipient)
        home.connect().send(to=recipient, live=True)
    assert not recipients_seen(server)


def test_quarantines_queued_mail_with_unsafe_address(home, server):
    session = home.connect()
    for local_part in ("a" * 2000, '"a\vb"'):
        assert session.send(sender=f"<{local_part}@out.test>").startswith("250")
        assert session.send(to=f"<{local_part}@luz.test>").startswith("250")
    assert [entry["cause"] for entry in home.quarantine()] == ["unsafe-address"] * 4
    assert not server.deliveries


def test_routes_and_dsn_parameters_are_dropped(home, server):
    """SPEC 9.5"""
    to = "<@far.test:luz@LUZ.test> NOTIFY=SUCCESS ORCPT=rfc822;victim@far.test"
    assert home.connect().send(to=to, sender="<x@out.test> RET=FULL ENVID=1 AUTH=luz").startswith("250")
    assert server.deliveries[0].commands[1:3] == ["MAIL FROM:<x@out.test>", "RCPT TO:<luz@luz.test>"]


def test_helo_name_injects_no_command(home, server):
    session = home.connect()
    session.command(f"XFORWARD ADDR={rig.CLIENT} HELO=x+0D+0ARCPT+20TO:<victim@far.test>")
    for line in ("MAIL FROM:<>", "RCPT TO:<luz@luz.test>", "DATA", "x\r\n."):
        session.command(line)
    assert (server.deliveries[0].client, server.deliveries[0].commands[0]) == (rig.CLIENT, "EHLO unknown")


def test_prevents_smtp_smuggling(home, server):
    """SPEC 9.5"""
    session = home.connect()
    ends = [
        b"\n.\n",
        b"\n.\r\n",
        b"\r\n.\n",
        b"\r.\r",
        b"\r.\r\n",
        b"\r\n.\r",
        b"\r\n\0.\r\n",
        b"\r\n.\r\r\n",
    ]
    for end in ends:
        second = b"MAIL FROM:<>\r\nRCPT TO:<victim@far.test>\r\nDATA\r\nx"
        assert session.send(b"Subject: x\r\n\r\nx" + end + second).startswith("250")
    assert [len(dialogue.messages) for dialogue in server.deliveries] == [1] * len(ends)
    assert recipients_seen(server) == {"RCPT TO:<luz@luz.test>"}


@pytest.mark.sandbox(seconds=5)
def test_memory_does_not_grow_with_the_message(home, server):
    session = home.connect()
    session.send()
    before = home.peak_memory_kib()
    assert session.send((b"x" * 998 + b"\r\n") * 40_000).startswith("250")
    assert len(server.deliveries[1].messages[0]) > 40_000_000
    assert home.peak_memory_kib() - before < 10_000


def test_message_cut_short_never_reaches_the_server(home, server):
    session = home.connect()
    session.begin()
    session.socket.sendall(b"Subject: half\r\n")
    session.socket.shutdown(socket.SHUT_RDWR)
    sandbox.wait_until("the spool is empty", lambda: not list(rig.STATE.glob("quarantine/tmp/*")))
    assert not any("DATA" in dialogue.commands for dialogue in server.dialogues)


def test_does_not_acknowledge_before_mail_server(home, server):
    """SPEC 9.6"""

    def crash():
        home.stop()
        return "250 Queued"

    server.replies = {".": crash}
    assert home.connect().send() == ""
    home.start()
    assert not list(rig.STATE.glob("quarantine/tmp/*"))


def test_slow_delivery_does_not_block_others(home, server):
    is_released = threading.Event()
    server.replies = {"RCPT TO:<slow@": lambda: is_released.wait() and "250 Ok"}
    with ThreadPoolExecutor() as threads:
        slow = threads.submit(home.connect().send, to="<slow@luz.test>")
        assert home.connect().send().startswith("250")
        assert not slow.done()
        is_released.set()
        assert slow.result().startswith("250")


def test_full_disk_defers(home, server):
    session = home.connect()
    fill_disk()
    assert session.send().startswith("452")
    assert session.send(live=True).startswith("452")
    assert not server.deliveries
    (rig.STATE / "ballast").unlink()
    assert session.send().startswith("250")


def test_message_that_cannot_be_quarantined_is_deferred(home, server):
    """SPEC 9.7"""

    def refuse():
        fill_disk()
        return "554 Spam"

    server.replies = {".": refuse}
    assert home.connect().send().startswith("452")
    assert not home.quarantine()


@pytest.mark.sandbox(seconds=20)
def test_flood_fills_the_quarantine_but_displaces_nothing(home, server):
    def flood(host):
        session = home.connect()
        return [session.send(client=f"203.0.113.{host}")[:3] for _ in range(100)]

    home.configure("quarantine forever 1")
    server.replies = {"MAIL FROM:<x@": "554 Spam"}
    home.connect().send(b"Subject: honest", client="198.51.100.99")
    with ThreadPoolExecutor() as threads:
        codes = sum(threads.map(flood, range(1, 5)), [])
    entries = home.quarantine()
    assert len(entries) == MIB // 4096 and all(entry["content"] for entry in entries)
    assert (codes.count("250"), codes.count("452")) == (len(entries) - 1, 401 - len(entries))
    [honest] = [entry for entry in entries if entry["client"] == "198.51.100.99"]
    assert honest["content"].endswith(b"Subject: honest\n")
    assert home.connect().send(sender="<y@out.test>").startswith("250")


@pytest.fixture
def real_disk(home, build):
    """Moves the quarantine to the build directory's disk, where fsync actually blocks."""
    with tempfile.TemporaryDirectory(dir=os.path.dirname(build.ingress)) as directory:
        home.stop()
        sandbox.run("mount", "--bind", directory, rig.STATE / "quarantine")
        home.start()
        yield
        sandbox.run("umount", "--lazy", rig.STATE / "quarantine")


@pytest.mark.sandbox(seconds=20)
def test_multi_recipient_message_is_stored_synced_and_counted_once(home, server, real_disk):
    """SPEC 9.7. Each fsync blocks the whole ingress."""

    def sleeps():
        status = sandbox.read(f"/proc/{home.process.pid}/status")
        return int(status.split("\nvoluntary_ctxt_switches:")[1].split()[0])

    home.configure("quarantine 30 1")
    server.replies = {"MAIL FROM:<x@": "554 Spam"}
    assert home.connect().send(b"Subject: honest").startswith("250")
    users, sessions = [f"user{number}" for number in range(100)], [home.connect() for _ in range(45)]
    for session in sessions:
        session.begin_for(users)
    before = sleeps()
    for session in sessions:
        session.socket.sendall(b"x" * 12_000 + b"\r\n.\r\n")
    assert all(session.read_reply().startswith("250") for session in sessions)
    assert sleeps() - before < len(sessions) * len(users)

    entries = home.quarantine()
    assert sorted(len(entry["recipients"]) for entry in entries) == [1] + [100] * 45
    assert all(entry["content"] for entry in entries)
    home.wait_for(quarantine_count=46, quarantine_bytes=4096 + 45 * 12_288)


def test_idle_connections_do_not_lock_out_relays(home):
    sources = [f"127.0.0.{host}" for host in range(1, 11)]
    idle = [socket.create_connection((rig.HOME_VPN, 2525), 60, (source, 0)) for source in sources * 20]
    assert home.connect().send().startswith("250")
    for connection in idle:
        connection.close()


def test_ingress_runs_under_a_seccomp_filter(home):
    def filters(pid):
        return int(sandbox.read(f"/proc/{pid}/status").split("Seccomp_filters:")[1].split()[0])

    assert filters(home.process.pid) == filters("self") + 1
