# SPDX-License-Identifier: GPL-3.0-or-later
"""A backlog arrives over many connections, which take turns at the mail server (SPEC 9.4)."""

import collections
import contextlib
import json
import os
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.ingress import rig
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=40)

TURNS, CONNECTIONS = 7, 48
TEXT = b"Subject: x\r\n\r\nx\r\n"
MIB = 1 << 20
OTHER_CLIENT = "203.0.113.8"


class Load:
    """Counts the server's open connections, and holds back its replies to messages from rig.CLIENT."""

    def __init__(self, server):
        self.count = self.peak = 0
        self.verdicts = threading.Semaphore(0)
        self._lock, self._server, self._serve = threading.Lock(), server, server.finish_request
        server.finish_request = self._count

    def _count(self, *connection):
        with self._lock:
            self.count += 1
            self.peak = max(self.peak, self.count)
        try:
            self._serve(*connection)
        finally:
            with self._lock:
                self.count -= 1

    def hold_verdicts(self, reply="250 Queued"):
        self._server.replies_to[rig.CLIENT] = {".": lambda: self.verdicts.acquire() and reply}

    def wait_for_messages(self, count):
        sandbox.wait_until(f"{count} arrived", lambda: len(self._server.deliveries) >= count, interval=0.02)


@pytest.fixture
def load(home, server):
    home.wait_for_first_probes()
    return Load(server)


@pytest.fixture
def rosa(home):
    """A function that connects as a second relay."""
    admit({"ana": home.ana, "rosa": home.rosa})
    return lambda: rig.Relay(home.rosa)


def replace_and_wait_for_probes(path, text):
    """Each changed file starts a round of probes, whose connections a test would count as mail."""
    now_ms = int(time.time() * 1000)
    sandbox.replace(path, text)
    sandbox.wait_until("a new round has ended", lambda: rig.evidence()["probed_ms"] >= now_ms, interval=0.02)


def admit(certificates):
    """Makes these friends the home's relays."""
    friends = (f"{name} {rig.key_text(name)} 10.66.0.{i} allowed\n" for i, name in enumerate(certificates, 2))
    replace_and_wait_for_probes(rig.ETC / "friends", "".join(friends))
    roster = [
        {"key": rig.key_text(name), "pin": each.pin, "public4": rig.ANA_PUBLIC, "public6": None, "until_s": 0}
        for name, each in certificates.items()
    ]
    replace_and_wait_for_probes(rig.VAR / "ingress-relays.json", json.dumps({"relays": roster}))


def pipeline(relay, *users, **origin):
    """Sends the recipients and DATA together, as Postfix does, without reading the replies."""
    assert relay.mail(**origin).startswith("250")
    relay.socket.sendall("".join(f"RCPT TO:<{user}@luz.test>\r\n" for user in users).encode() + b"DATA\r\n")


def codes(relay, count):
    return [relay.read_reply()[:3] for _ in range(count)]


def begin(relay, *users, **origin):
    pipeline(relay, *users, **origin)
    assert codes(relay, len(users) + 1) == len(users) * ["250"] + ["354"]
    return relay


def submit(relay, *users, **origin):
    """Sends a whole message without reading its verdict."""
    begin(relay, *users, **origin).socket.sendall(TEXT + b".\r\n")
    return relay


def attempt(relay, *users, text=TEXT, **origin):
    """Makes one attempt. Returns each recipient's final reply, and whether the content was sent."""
    pipeline(relay, *users, **origin)
    replies = [relay.read_reply() for _ in users]
    if not relay.read_reply().startswith("354"):
        return replies, False
    verdict = relay.command(text + b".")
    return [verdict if reply.startswith("250") else reply for reply in replies], True


def hang_up(relay):
    relay.stream.close()
    relay.socket.close()


def catch_up(home):
    """Returns once the ingress has handled the little that was sent to it before."""
    assert home.connect().command("NOOP").startswith("250")


def recipients(server):
    commands = (command for seen in server.deliveries for command in seen.commands)
    return [command[9:].split("@")[0] for command in commands if command.startswith("RCPT")]


def fill_turns(home, load):
    load.hold_verdicts()
    holders = [submit(home.connect(), "first") for _ in range(TURNS)]
    load.wait_for_messages(TURNS)
    return holders


def spool_sizes(home):
    descriptors = f"/proc/{home.process.pid}/fd"
    sizes = []
    for name in os.listdir(descriptors):
        with contextlib.suppress(FileNotFoundError):
            if "/quarantine/tmp/" in os.readlink(f"{descriptors}/{name}"):
                sizes.append(os.stat(f"{descriptors}/{name}").st_size)
    return sizes


# --- Sharing the server ---


def test_eight_relays_share_seven_turns(home, server, load):
    """SPEC 9.4"""
    certificates = {f"r{number}": rig.Certificate(f"r{number}") for number in range(8)}
    admit(certificates)
    # The first verdicts are held apart, or a later message could take a permit that was meant for them.
    first_verdicts = threading.Barrier(TURNS + 1, action=load.hold_verdicts)
    server.replies_to[rig.CLIENT] = {".": lambda: first_verdicts.wait() >= 0 and "250 Queued"}
    relays = [
        submit(rig.Relay(certificate), name)
        for name, certificate in certificates.items()
        for _ in range(CONNECTIONS)
    ]
    load.wait_for_messages(TURNS)
    assert recipients(server) == TURNS * ["r0"]
    first_verdicts.wait()
    load.wait_for_messages(2 * TURNS)
    assert len(set(recipients(server)[TURNS:])) == TURNS

    load.verdicts.release(len(relays))
    assert {relay.read_reply()[:3] for relay in relays} == {"250"}
    assert collections.Counter(recipients(server)) == dict.fromkeys(certificates, CONNECTIONS)
    assert load.peak == TURNS and rig.evidence()["occupant"]["connections"] == 0


@pytest.mark.parametrize("step", ["RCPT TO:<luz@", "."])
def test_probes_after_rejections_stay_within_the_turns(home, server, load, step):
    server.replies_to[rig.CLIENT] = {step: lambda: load.verdicts.acquire() and "554 5.7.1 Spam"}
    relays = [submit(home.connect(), "luz") for _ in range(CONNECTIONS)]
    load.verdicts.release(CONNECTIONS)
    assert {relay.read_reply()[:3] for relay in relays} == {"250"}
    assert len(home.quarantine()) == CONNECTIONS and load.peak <= TURNS + 1


def test_probe_between_two_recipients_stays_within_the_turn(home, server, load):
    """SPEC 9.4"""
    probes, may_answer = [], threading.Event()
    server.replies = {
        "RCPT TO:<nobody@": "550 5.1.1 Unknown",
        "RCPT TO:<postmaster@": lambda: probes.append(1) or (may_answer.wait() and "250 Ok"),
    }
    relays = [home.connect() for _ in range(CONNECTIONS)]
    for relay in relays:
        pipeline(relay, "a", "nobody", "b")
        relay.socket.sendall(TEXT + b".\r\n")
    sandbox.wait_until("seven probes are running", lambda: len(probes) >= TURNS, interval=0.02)
    may_answer.set()
    assert all(codes(relay, 5) == ["250", "250", "250", "354", "250"] for relay in relays)
    assert load.peak <= TURNS + 1 and len(home.quarantine()) == CONNECTIONS
    assert {(seen.client, *seen.commands[1:4]) for seen in server.deliveries} == {
        (rig.CLIENT, "MAIL FROM:<x@out.test>", "RCPT TO:<a@luz.test>", "RCPT TO:<b@luz.test>")
    }
    assert len(server.deliveries) == CONNECTIONS


def test_live_mail_and_canaries_take_no_turn(home, server, load):
    fill_turns(home, load)
    waiting = submit(home.connect(), "second")
    assert home.connect().send(client=OTHER_CLIENT, live=True).startswith("250")
    assert attempt(home.connect(), "mesh-canary")[0] == ["250 2.0.0 Ok"]
    assert "second" not in recipients(server)
    load.verdicts.release(TURNS + 1)
    assert waiting.read_reply().startswith("250")


def test_message_for_one_recipient_takes_no_turn_in_transit(home, server, rosa):
    stalled = [begin(home.connect(), "stalled") for _ in range(CONNECTIONS)]
    assert not any(seen.client == rig.CLIENT for seen in server.dialogues)
    assert submit(rosa(), "luz").read_reply().startswith("250")
    assert stalled[0].command(TEXT + b".").startswith("250")


# --- Relays that stall or hang up ---


@pytest.mark.parametrize("trickle", [b"", b"x\r\n"], ids=["silent", "trickling"])
def test_stalled_relay_yields_to_another_and_loses_nothing(home, server, rosa, load, trickle):
    stalled = [begin(home.connect(), "a", "b") for _ in range(TURNS)]
    in_line = [home.connect() for _ in range(CONNECTIONS - TURNS)]
    for relay in in_line:
        pipeline(relay, "c", "d")
    other = submit(rosa(), "luz")

    def has_arrived():
        for relay in stalled:
            relay.socket.sendall(trickle)
        return server.deliveries

    sandbox.wait_until("the other relay's message arrives", has_arrived, interval=0.05)
    assert other.read_reply().startswith("250")
    assert sum("RCPT TO:<c@luz.test>" in seen.commands for seen in server.dialogues) < len(in_line)
    for relay in in_line:
        hang_up(relay)
    assert [relay.command(TEXT + b".")[:3] for relay in stalled] == TURNS * ["250"]
    assert collections.Counter(recipients(server)) == {"luz": 1, "a": TURNS, "b": TURNS}
    assert load.peak == TURNS


def test_relay_that_keeps_the_server_busy_yields_to_another(home, server, rosa, build):
    clock, load = rig.Clock(home, build), Load(server)
    server.replies = {"RCPT TO:<slow@": lambda: load.verdicts.acquire() and "250 Ok"}
    for relay in (busy := [home.connect() for _ in range(TURNS)]):
        pipeline(relay, *10 * ["slow"])
    sandbox.wait_until("all are at RCPT", lambda: load.count == TURNS)
    other = submit(rosa(), "luz")
    clock.jump(seconds=30)
    catch_up(home)
    load.verdicts.release(1)
    assert other.read_reply().startswith("250")
    load.verdicts.release(1000)
    assert all(codes(relay, 11) == 10 * ["250"] + ["354"] for relay in busy)


def test_idle_live_transaction_gives_its_connection_to_a_backlog(home, server, load):
    idle = home.connect()
    assert idle.begin(client=OTHER_CLIENT, live=True).startswith("354")
    fill_turns(home, load)
    waiting = submit(home.connect(), "second")
    sandbox.wait_until("only the turns are left", lambda: load.count == TURNS)
    assert idle.command(TEXT + b".").startswith("250")
    load.verdicts.release(TURNS + 1)
    assert waiting.read_reply().startswith("250")


def test_live_transaction_keeps_its_connection_through_short_pauses(home, server, build):
    """SPEC 9.4"""
    clock, load = rig.Clock(home, build), Load(server)
    fill_turns(home, load)
    waiting, live = submit(home.connect(), "second"), home.connect()
    live.mail(client=OTHER_CLIENT, live=True)
    for number in range(10):
        assert live.command(f"RCPT TO:<{number}@luz.test>").startswith("250")
        clock.jump(seconds=1)
        catch_up(home)
    assert live.finish().startswith("250")
    load.verdicts.release(TURNS + 1)
    assert waiting.read_reply().startswith("250")
    assert sum(seen.client == OTHER_CLIENT for seen in server.dialogues) == 1


def test_hanging_up_passes_the_turn_on(home, server, load):
    for _ in range(3):
        for relay in [begin(home.connect(), "a", "b") for _ in range(TURNS)]:
            hang_up(relay)
    for relay in fill_turns(home, load):
        hang_up(relay)
    load.verdicts.release(TURNS)
    relays = [submit(home.connect(), "second") for _ in range(TURNS)]
    load.wait_for_messages(2 * TURNS)
    load.verdicts.release(TURNS)
    assert {relay.read_reply()[:3] for relay in relays} == {"250"}


def test_message_is_not_delivered_for_a_relay_that_hung_up_while_waiting(home, server, load):
    """The relay still has the message, so it would arrive twice."""
    fill_turns(home, load)
    gone = [submit(home.connect(), "gone") for _ in range(2 * TURNS)]
    last = submit(home.connect(), "last")
    catch_up(home)
    for relay in gone:
        hang_up(relay)
    load.verdicts.release(CONNECTIONS)
    assert last.read_reply().startswith("250")
    assert recipients(server) == TURNS * ["first"] + ["last"]


def test_relay_that_is_blocked_while_waiting_delivers_nothing(home, server, load):
    fill_turns(home, load)
    waiting = submit(home.connect(), "second")
    catch_up(home)
    sandbox.replace(rig.ETC / "friends", "")
    sandbox.replace(rig.ETC / "blocked", f"{rig.key_text('ana')} ana\n")
    sandbox.wait_until("it is refused", lambda: not home.connect().greeting)
    load.verdicts.release(TURNS + 1)
    assert waiting.read_reply().startswith("421") and "second" not in recipients(server)


# --- Slow servers and large messages ---


def test_waits_for_a_slow_filter_but_answers_before_postfix_gives_up(home, server, build):
    clock, load = rig.Clock(home, build), Load(server)
    holders = fill_turns(home, load)
    served, late, at_rcpt = submit(home.connect(), "served"), submit(home.connect(), "late"), home.connect()
    pipeline(at_rcpt, "a", "b")
    catch_up(home)
    clock.skip(minutes=3)
    load.verdicts.release(1)
    load.wait_for_messages(TURNS + 1)
    clock.skip(minutes=1)
    assert late.read_reply().startswith("451 4.3.2") and at_rcpt.read_reply().startswith("451 4.3.2")

    load.verdicts.release(CONNECTIONS)
    assert {relay.read_reply()[:3] for relay in (*holders, served)} == {"250"}
    assert codes(at_rcpt, 2) == ["250", "354"] and at_rcpt.command(TEXT + b".").startswith("250")
    assert recipients(server) == TURNS * ["first"] + ["served", "b"] and not home.quarantine()
    assert submit(late, "late").read_reply().startswith("250")


def test_large_messages_wait_instead_of_overflowing_the_spool(home, server, load):
    text = TEXT + (b"x" * 65534 + b"\r\n") * 96  # 6 MiB, so that all together exceed a relay's 256 MiB
    load.hold_verdicts()
    relays = [begin(home.connect(), "luz") for _ in range(CONNECTIONS)]
    with ThreadPoolExecutor(CONNECTIONS) as threads:
        replies = threads.map(lambda relay: relay.command(text + b".")[:3], relays)
        try:
            load.wait_for_messages(TURNS)
            sandbox.wait_until("all have begun", lambda: min(spool_sizes(home)) > MIB)
            assert sum(size > 2 * MIB for size in spool_sizes(home)) == TURNS
            assert home.connect().send(text, client=OTHER_CLIENT, live=True).startswith("250")
        finally:
            load.verdicts.release(CONNECTIONS)
        assert set(replies) == {"250"}
    assert sum(seen.messages[0].endswith(text) for seen in server.deliveries) == CONNECTIONS


def test_large_message_that_waits_cannot_keep_its_turn_from_the_uploads_ahead(home, server, load):
    start = TEXT + (b"x" * 65534 + b"\r\n") * 16
    ahead = [begin(home.connect(), "luz") for _ in range(TURNS)]
    for relay in ahead:
        relay.socket.sendall(start)
    sandbox.wait_until("they are large", lambda: min(spool_sizes(home)) > MIB)
    behind = [begin(home.connect(), "a", "b") for _ in range(TURNS)]
    for relay in behind:
        relay.socket.sendall(start + 4096 * b"x\r\n" + b".\r\n")
    assert {relay.command(".")[:3] for relay in ahead} == {"250"}
    assert {relay.read_reply()[:3] for relay in behind} == {"250"}


def test_wait_for_an_upload_counts_toward_the_deadline(home, server, build):
    """SPEC 9.4. The rest of a message fits into the sockets' buffers, so the relay's timer is running."""
    clock, load = rig.Clock(home, build), Load(server)
    start, rest = TEXT + (b"x" * 65534 + b"\r\n") * 16, 4096 * b"x\r\n"

    def upload(text):
        relay = begin(home.connect(), "large")
        relay.socket.sendall(text)
        sandbox.wait_until("it is large", lambda: min(spool_sizes(home)) > MIB, interval=0.02)
        return relay

    ahead = [upload(start) for _ in range(TURNS)]
    read_late, unread = upload(start + rest + b".\r\n"), upload(start + rest + b".\r\n")
    fill_turns(home, load)
    clock.skip(minutes=3)
    hang_up(ahead.pop(0))
    sandbox.wait_until("one more is read", lambda: max(spool_sizes(home)) > MIB + 8000, interval=0.02)
    clock.skip(minutes=1)
    load.verdicts.release(CONNECTIONS)
    assert read_late.read_reply().startswith("451 4.3.2") and unread.read_reply() == ""
    assert ahead[0].command(".").startswith("250") and recipients(server) == TURNS * ["first"] + ["large"]


# --- Verdicts ---


def history(home, server, replies, offer):
    """Offers a message three times, then once more to a server that accepts. Returns all that results."""
    home.reset()
    home.wait_for_first_probes()
    server.dialogues.clear()
    text = b"Received: from x by ana; Mon, 1 Jan 2024 00:00:00 +0000\r\n" + TEXT
    answers = []
    for server.replies in (replies, replies, replies, {}):
        answers.append(offer(home.connect(), text))
        if answers[-1].startswith("2"):
            break
    fields = "recipient", "outcome", "cause", "reply", "size"
    records = map(json.loads, (rig.STATE / "messages.log").read_text().splitlines())
    return (
        answers,
        [[record.get(field) for field in fields] for record in records],
        [entry["content"] for entry in home.quarantine()],
        [(seen.client, seen.commands[:4], seen.messages) for seen in server.deliveries],
    )


@pytest.mark.parametrize(
    "replies, last_outcome",
    [
        ({}, "delivered"),
        ({"RCPT TO:<luz@": "450 4.2.0 Greylisted"}, "delivered"),
        ({"RCPT TO:<luz@": "550 5.1.1 Unknown"}, "quarantined"),
        ({"RCPT TO:<luz@": "552 5.2.2 Mailbox is full"}, "quarantined"),
        ({"RCPT TO:<luz@": rig.HANG_UP}, "delivered"),
        ({"RCPT": "554 5.7.1 Nobody"}, "delivered"),
        ({"MAIL FROM:<x@": "550 5.7.1 Banned"}, "quarantined"),
        ({".": "451 4.7.1 Greylisted"}, "delivered"),
        ({".": "554 5.7.1 Spam"}, "quarantined"),
    ],
    ids=lambda value: None if isinstance(value, str) else "-".join(value),
)
def test_postponing_the_recipient_changes_no_outcome(home, server, replies, last_outcome):
    """SPEC 9.6"""
    stepwise = history(home, server, replies, lambda relay, text: relay.send(text[:-2]))
    server.replies = {}
    pipelined = history(home, server, replies, lambda relay, text: attempt(relay, "luz", text=text)[0][0])
    assert pipelined == stepwise and pipelined[1][-1][1] == last_outcome


def test_each_of_several_recipients_keeps_its_own_verdict(home, server):
    server.replies = {"RCPT TO:<grey@": "450 Later", "RCPT TO:<nobody@": "550 5.1.1 Unknown"}
    for users in ("grey", "luz", "nobody"), ("nobody", "luz", "grey"):
        replies, _ = attempt(home.connect(), *users)
        assert {user: reply[:3] for user, reply in zip(users, replies, strict=True)} == {
            "grey": "450",
            "luz": "250",
            "nobody": "250",
        }
    assert [entry["recipients"] for entry in home.quarantine()] == 2 * [["nobody@luz.test"]]
    assert len(server.deliveries) == 2


def test_content_is_not_sent_for_a_likely_deferral(home, server, load):
    server.replies = {"RCPT TO:<grey@": "450 Later"}
    relay = home.connect()
    assert attempt(relay, "grey", queue_id="A") == (["450 Later"], True)
    assert attempt(relay, "grey", queue_id="B") == (["450 Later"], False)
    assert attempt(relay, "luz", queue_id="C") == (["250 2.0.0 Ok"], True)
    assert attempt(relay, "grey", queue_id="A") == (["450 Later"], False)
