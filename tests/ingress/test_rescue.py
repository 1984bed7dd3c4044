# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl rescue` on the home, with the real ingress and a scripted relay (SPEC 9.12).

tests/e2e/test_rescue.py covers real relays and starting the VPN from a backup.
"""

import contextlib
import os
import shutil
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.ingress import rig
from tests.support import sandbox, schema

pytestmark = pytest.mark.namespaces(seconds=25)

DESK = Path("/var/lib/desk")
MAILDIR = DESK / "Maildir"
DEFERRAL = "451 4.3.2 Kept in the queue during meshctl rescue"
RECEIVED = b"Received: from a (b; c)\r\n\tby ana id 1;\r\n\tTue, 29 Dec 2026 09:30:00 -0300 (-03)\r\n"


class Rescue:
    """Runs meshctl as a non-root user in a user namespace, because root may be the sandbox's only user."""

    def __init__(self, build, *arguments):
        self._log = DESK / "output"
        command = ["unshare", "--map-user=7", "--map-group=7", build.meshctl, "--prefix=/.", "rescue"]
        path = f"{os.path.dirname(build.ingress)}:{os.environ['PATH']}"
        with open(self._log, "w") as log:
            self.process = subprocess.Popen(
                [*command, *arguments], cwd=DESK, stdout=log, stderr=log, env={"PATH": path, "TZ": "UTC"}
            )

    def output(self):
        return self._log.read_text()

    def wait_for(self, text):
        sandbox.wait_until(f"it prints {text!r}", lambda: text in self.output(), interval=0.02)

    def end(self, number=None, status=0):
        if number:
            self.process.send_signal(number)
        assert self.process.wait(60) == status, self.output()
        return self.output()


@pytest.fixture
def start(home, build):
    """Returns a function that starts `meshctl rescue` and, by default, waits until it is listening."""
    started = []

    def run(*arguments, waits=True):
        started.append(Rescue(build, *arguments))
        if waits:
            started[-1].wait_for("Ctrl-C")
        return started[-1]

    DESK.mkdir()
    sandbox.run("mount", "-t", "tmpfs", "-o", "size=1m", "desk", DESK)
    yield run
    for rescue in started:
        rescue.process.kill()
        rescue.process.wait()
    sandbox.run("umount", "--lazy", DESK)
    shutil.rmtree(DESK)


def offer(relay, queue_id, *users, body=b"Subject: x\r\n\r\nx"):
    """Offers a queued message like Postfix. Returns the replies to each RCPT and to the data, if sent."""
    relay.command("RSET")
    relay.command(f"XFORWARD ADDR={rig.CLIENT} IDENT={queue_id}")
    relay.command("MAIL FROM:<x@out.test>")
    replies = [relay.command(f"RCPT TO:<{user}@luz.test>") for user in users]
    if relay.command("DATA").startswith("354"):
        replies.append(relay.command(body + b"\r\n."))
    return [reply if reply.startswith("4") else "ok" for reply in replies]


def copies():
    return sorted(path.read_bytes() for path in MAILDIR.glob("[cn]??/*"))


def test_message_is_copied_and_deferred(home, server, start):
    """SPEC 9.12"""
    rescue = start("Maildir")
    body = RECEIVED + b"Subject: =?utf-8?q?a=1B[2Jb=0Ac?=\r\n\r\n..dot\r\n\xff"
    assert offer(home.connect(), "A1", "luz", "pepe", body=body) == ["ok", "ok", DEFERRAL]
    rescue.wait_for("2026-12-29 12:30  <x@out.test> -> <luz@luz.test> <pepe@luz.test>  a?[2Jb?c\n")
    envelope = b"Return-Path: <x@out.test>\nX-Original-To: luz@luz.test\nX-Original-To: pepe@luz.test\n"
    assert copies() == [envelope + body.replace(b"\r", b"").replace(b"..", b".") + b"\n"]
    output = rescue.end(signal.SIGINT)
    for text in (
        "all users on luz",
        "unfiltered",
        "that responded: ana.",
        "1 new message ",
        "mutt -f Maildir",
    ):
        assert text in output
    assert "rosa" not in output and not server.deliveries and not home.quarantine()
    assert not any(path.stat().st_mode & 0o077 for path in (MAILDIR, *MAILDIR.rglob("*")))


def test_copies_large_messages_from_48_connections_at_once(home, start):
    """Together, they exceed what the rescue server keeps in memory for a relay."""
    sandbox.run("umount", DESK)  # an ordinary user's namespace refuses a remount
    sandbox.run("mount", "-t", "tmpfs", "-o", "size=400m", "desk", DESK)
    rescue = start("Maildir")
    relays, text = [home.connect() for _ in range(48)], (b"x" * 65534 + b"\r\n") * 96
    all_sent = threading.Barrier(len(relays))

    def send(number):
        relay = relays[number]
        assert relay.begin(queue_id=f"A{number}").startswith("354")
        relay.socket.sendall(f"Subject: {number}\r\n\r\n".encode() + text)
        with contextlib.suppress(threading.BrokenBarrierError):
            all_sent.wait(3)  # a rescue server that reads them all at once would now have them all
        return relay.command(".")

    with ThreadPoolExecutor(len(relays)) as threads:
        assert set(threads.map(send, range(len(relays)))) == {DEFERRAL}
    sandbox.wait_until("all are copied", lambda: len(list(MAILDIR.glob("new/*"))) == len(relays))
    assert "48 new messages" in rescue.end(signal.SIGINT)


def test_kept_link_does_not_bypass_rescue(home, start):
    """SPEC 9.1"""
    kept = home.connect()
    assert kept.send(live=True).startswith("250")
    start("Maildir")
    assert kept.mail(live=True) == ""

    relay = home.connect()
    relay.mail()
    assert relay.command("RCPT TO:<luz@luz.test>").startswith("250")
    assert relay.command("XDATA\r\nRSET\r\n.").startswith("451 4.5.1") and relay.read_reply() == ""


def test_second_run_skips_copied_messages_even_if_deleted(home, start):
    rescue = start("Maildir")
    offer(home.connect(), "A1", "luz")
    offer(home.connect(), "[UNAVAILABLE]", "luz", body=b"Subject: no id")
    rescue.wait_for("no id")
    rescue.end(signal.SIGTERM)
    for path in MAILDIR.glob("new/*"):
        path.unlink()

    rescue, relay = start("Maildir"), home.connect()
    for _ in range(25):  # exceeds the ingress's error limit
        assert offer(relay, "A1", "luz") == [DEFERRAL]
    assert offer(relay, "[UNAVAILABLE]", "luz", body=b"Subject: no id") == ["ok", DEFERRAL]
    assert offer(relay, "A1", "luz", "pepe", body=b"Subject: last") == [DEFERRAL, "ok", DEFERRAL]
    rescue.wait_for("-> <pepe@luz.test>  last")
    assert len(copies()) == 1


def test_filters_by_recipient(home, start):
    rescue = start("--json", "--to", "Luz@\N{FULLWIDTH LATIN SMALL LETTER L}uz.test", "Maildir", waits=False)
    home.wait_for(is_listening=False)
    sandbox.wait_until("the port is open", lambda: sandbox.run("ss", "-Hlnt", "sport = :2525").stdout)
    relay = home.connect()
    assert offer(relay, "A1", "luzia", "luz+shop", "lu") == [DEFERRAL, "ok", DEFERRAL, DEFERRAL]
    sandbox.wait_until("there is a copy", copies, interval=0.02)
    result = schema.check("rescue", rescue.end(signal.SIGINT))
    assert (result["end"], result["heard"], result["not_heard"]) == ("interrupted", ["ana"], [])
    assert [message["recipients"] for message in result["messages"]] == [["luz+shop@luz.test"]]


def test_admits_only_relays_and_reports_silent_ones(home, start):
    rescue = start("Maildir")
    assert rig.Relay(home.rosa, source=rig.ROSA_VPN).greeting == ""
    assert rig.Relay(home.rosa).greeting == ""
    assert "No response from: ana." in rescue.end(signal.SIGHUP)
    assert not MAILDIR.exists()


def test_local_relay_connects_despite_idle_connections(home, start):
    home.configure("relay yes\npublic_address 198.51.100.1\nhome localhost 26")
    rescue = start("Maildir")
    with rig.idle_local_connections() as idle:
        assert idle[0].recv(1) == b""
        assert offer(home.connect_as_local_relay(), "A1", "luz") == ["ok", DEFERRAL]
    rescue.wait_for("Relay luz connected")


def test_ingress_resumes_after_kill_and_partial_message_leaves_no_file(home, server, start):
    rescue, relay = start("Maildir"), home.connect()
    assert rig.evidence()["listen_reason"]["failure"] == "rescue-runs"
    assert "already running" in start("Second", waits=False).end(status=2)
    assert relay.begin().startswith("354")
    relay.socket.sendall(b"Subject: half\r\n")
    rescue.end(signal.SIGKILL, -signal.SIGKILL)
    home.wait_for(is_listening=True)
    assert home.connect().send().startswith("250") and server.deliveries
    assert not list(MAILDIR.glob("*/*"))


def test_stops_on_full_disk_and_copies_message_next_time(home, start):
    rescue, large = start("Maildir"), b"Subject: large\r\n" + b"x" * 70 * 1024
    offer(home.connect(), "A1", "luz")
    rescue.wait_for("  x\n")
    sandbox.run("fallocate", "-l", str(shutil.disk_usage(DESK).free - 16384), DESK / "ballast")
    assert offer(home.connect(), "A2", "luz", body=large) == ["ok", DEFERRAL]
    assert "No space left on device" in rescue.end(status=1)
    assert len(list(MAILDIR.glob("*/*"))) == 1
    (DESK / "ballast").unlink()
    rescue = start("Maildir")
    offer(home.connect(), "A2", "luz", body=large)
    rescue.wait_for("  large\n")


@pytest.mark.parametrize(
    "prepare, arguments, sentence",
    [
        ("touch Maildir", "Maildir", "Not a directory"),
        ("mkdir Maildir; touch Maildir/notes", "Maildir", "contains files that are not from"),
        (
            "mkdir -p Maildir/cur Maildir/new; touch Maildir/cur/1",
            "Maildir",
            "contains files that are not from",
        ),
        ("mkdir -m 1777 Maildir; touch Maildir/rescued", "Maildir", "writable by other users"),
        *(
            ("mkdir empty; mkdir -m 777 pepe; ln -s ../empty pepe/link", path, "contains a symbolic link")
            for path in ("pepe/link", "pepe/link/", "pepe/link/.", f"{DESK}/pepe/link/Maildir")
        ),
        (":", "--to luz Maildir", "is not an email address"),
        (":", "--to @luz.test Maildir", "is not an email address"),
        (":", "--to luz@ana.test Maildir", "ana.test is not one of luz's domains"),
        (":", "--minutes 0 Maildir", "from 1 to 60"),
        (":", "--minutes 61 Maildir", "from 1 to 60"),
        ("echo x >luz.tar", "luz.tar Maildir", "not a complete backup"),
    ],
)
def test_bad_input_prints_error_and_changes_nothing(start, prepare, arguments, sentence):
    sandbox.run("sh", "-c", f"touch output; {prepare}", cwd=DESK)
    before = {path: path.stat().st_mode for path in DESK.rglob("*")}
    assert sentence in start(*arguments.split(), waits=False).end(status=2).splitlines()[0]
    assert {path: path.stat().st_mode for path in DESK.rglob("*")} == before
    assert rig.evidence()["is_listening"]


def test_accepts_empty_maildir_and_makes_it_private(start):
    sandbox.run("mkdir", "-p", "My mail/cur", "My mail/new", "My mail/tmp", cwd=DESK)
    assert "mutt -f 'My mail'" in start("My mail").end(signal.SIGINT)
    assert (DESK / "My mail").stat().st_mode & 0o777 == 0o700


def test_links_inside_the_maildir_are_not_followed(home, start):
    prepare = "mkdir -p Maildir/tmp; touch victim Maildir/rescued; ln -s ../../victim Maildir/tmp/rescue"
    sandbox.run("sh", "-c", f"{prepare}; ln -s .. Maildir/new", cwd=DESK)
    assert "Not a directory" in start("Maildir", waits=False).end(status=1)
    (MAILDIR / "new").unlink()
    rescue = start("Maildir")
    offer(home.connect(), "A1", "luz")
    rescue.wait_for("  x\n")
    assert len(copies()) == 1 and (DESK / "victim").read_text() == ""


def test_users_own_link_is_followed(start):
    sandbox.run("sh", "-c", "mkdir own disk; ln -s ../disk own/link", cwd=DESK)
    start("own/link/Maildir/")
    assert (DESK / "disk/Maildir/new").is_dir()


def test_reports_skipped_domain_once(home, start):
    rescue, relay = start("Maildir"), home.connect()
    relay.command("MAIL FROM:<x@out.test>")
    for user in ("luz", "pepe"):
        assert relay.command(f"RCPT TO:<{user}@newer.test>").startswith("4")
    offer(relay, "A1", "luz")
    rescue.wait_for("<luz@luz.test>")
    output = rescue.end(signal.SIGINT)
    assert output.count("Skipping mail for newer.test at ana") == 1
    assert "Skipped domains: newer.test." in output
