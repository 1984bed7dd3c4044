# SPDX-License-Identifier: GPL-3.0-or-later
"""A bare meshd, and scripted members that connect to it using pymesh sessions.

ana is the meshd under test. Without an MTA or name server it starts quickly, so each test gets a new one. Its
friends are luz, paz and rosa. It blocks mal and does not know eva or teo.
"""

import contextlib
import ipaddress
import json
import os
import shutil
import socket
import subprocess
from typing import NamedTuple

import msgpack

from tests.conformance.pymesh import documents, messages, names, session, wire
from tests.conformance.pymesh.documents import NO_VERSION, Beacon, Card
from tests.conformance.pymesh.messages import CardVersion, Reason
from tests.support import sandbox
from tests.support.build import SOURCE

POOL, PORT = "mx.libre.example", 10655
POOLS = frozenset([POOL])
SECONDS = 90  # limit for any answer; it only matters when a test fails
CLOSED = (session.Closed, ConnectionResetError, BrokenPipeError)
HELLO = messages.Hello(1, 1, messages.features(messages.TYPES.values()), "scripted 1.0", POOLS)

# luz and ana use the test vector keys (SPEC 14). The keys sort as luz < ana < paz.
_NAMES = ("luz", "ana", "eva", "rosa", "mal", "paz", "teo")

# One value of each msgpack format, most of them in an encoding that is not the shortest.
LATER_VALUES = {
    "nil": b"\xc0",
    "false": b"\xc2",
    "true": b"\xc3",
    "negative-fixint": b"\xff",
    **{f"uint{8 << n}": bytes([0xCC + n]) + bytes(1 << n) for n in range(4)},
    **{f"int{8 << n}": bytes([0xD0 + n]) + b"\xff" * (1 << n) for n in range(4)},
    "float32": b"\xca\x7f\xc0\0\0",
    "float64": msgpack.packb(0.5),
    "fixstr-not-utf8": b"\xa2\xff\0",
    **{f"str{8 << n}": bytes([0xD9 + n]) + (1).to_bytes(1 << n, "big") + b"x" for n in range(3)},
    **{f"bin{8 << n}": bytes([0xC4 + n]) + (1).to_bytes(1 << n, "big") + b"x" for n in range(3)},
    **{f"ext{8 << n}": bytes([0xC7 + n]) + (1).to_bytes(1 << n, "big") + b"\7x" for n in range(3)},
    **{f"fixext{1 << n}": bytes([0xD4 + n, 7]) + bytes(1 << n) for n in range(5)},
    "array16": b"\xdc\0\1\xc0",
    "array32": b"\xdd\0\0\0\1\xc0",
    "fixmap-with-equal-keys": b"\x82\x90\1\x90\2",
    "map16": b"\xde\0\1\xc0\xc0",
    "map32": b"\xdf\0\0\0\1\xc0\xc0",
    "deep": b"\x91" * 2000 + b"\xc0",
}


def array(*packed):
    """Returns the msgpack array of values that are packed already."""
    return msgpack.Packer().pack_array_header(len(packed)) + b"".join(packed)


def packed_values(record):
    return [wire.pack(value) for value in wire.write_record(record)]


class Member:
    """A scripted member, which sends nothing unless the test tells it to."""

    def __init__(self, name):
        number = _NAMES.index(name)
        self.name, self.seed, self.address = (
            name,
            bytes(range(32 * number, 32 * number + 32)),
            f"10.66.0.{number + 1}",
        )
        self.identity = names.Identity(self.seed)
        self.key = self.identity.key
        self.credentials = session.Credentials(self.identity, os.urandom(32), HELLO)
        self._seq = documents.now_ms()

    def _next_seq(self):
        self._seq += 1
        return self._seq

    def card(self, *friends, **values):
        """Returns a new Signed card that lists these friends (by default, ana)."""
        keys = frozenset(friend.key for friend in friends or [ANA])
        card = Card(self.key, self._next_seq(), self.name, self.address, PORT, friends=keys, pools=POOLS)
        return documents.sign(self.identity, card._replace(**values))

    def beacon(self, **values):
        return documents.sign(self.identity, Beacon(self.key, self._next_seq())._replace(**values))

    def sign_packed(self, kind, values):
        """Returns a signed document containing these packed values, which need not be valid."""
        pairs = (wire.pack(number) + value for number, value in enumerate(values))
        body = msgpack.Packer().pack_map_header(len(values)) + b"".join(pairs)
        return body + self.identity.sign(kind.CONTEXT, body)


LUZ, ANA, EVA, ROSA, MAL, PAZ, TEO = map(Member, _NAMES)


class RawCredentials(NamedTuple):
    """Credentials that send an arbitrary handshake payload."""

    static: bytes
    payload: bytes

    def proof(self):
        return self.payload

    @classmethod
    def with_hello(cls, member, packed_hello):
        signed = member.credentials.proof()[: names.KEY_BYTES + names.SIGNATURE_BYTES]
        return cls(member.credentials.static, signed + packed_hello)


def vectors(name):
    """Returns {name: (verdict, bytes)} of a file of tests/vectors (SPEC 14)."""
    lines = map(str.split, sandbox.read(SOURCE / f"tests/vectors/{name}.txt").splitlines())
    return {name: (verdict, bytes.fromhex(data)) for name, verdict, data in lines}


class Peer(session.Session):
    """A scripted member's end of a session. `received` holds the messages that the test has not consumed."""

    def __init__(self, connection, is_initiator):
        super().__init__(connection, is_initiator)
        connection.settimeout(SECONDS)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.received = []
        self._owed = []  # unanswered keys from our last WANT (SPEC 6.3)

    def send_bytes(self, data, **options):
        with contextlib.suppress(wire.Malformed):
            if type(message := messages.decode(data)) is messages.Want:
                self._owed = [entry.key for entry in message.cards]
        super().send_bytes(data, **options)

    def receive(self):
        message = super().receive()
        if type(message) is messages.Card and message.key in self._owed:
            self._owed.remove(message.key)
        return message

    def expect(self, kind, is_wanted=lambda message: True):
        """Waits for and consumes the first message of this kind that satisfies `is_wanted`."""
        position = 0
        while True:
            if position == len(self.received):
                self.received.append(self.receive())
            message = self.received[position]
            if type(message) is kind and is_wanted(message):
                return self.received.pop(position)
            assert type(message) is not messages.Refuse, f"expected {kind.__name__}, got {self.received}"
            position += 1

    def survives(self):
        """Returns whether the session is still up after meshd has processed everything we sent.

        Synchronizes by sending a WANT for a random key and waiting for the answer.
        """
        answer = messages.Card(os.urandom(names.KEY_BYTES), b"")
        with contextlib.suppress(*CLOSED):
            while self._owed:
                self.received.append(self.receive())
            self.send(messages.Want([CardVersion(answer.key, *NO_VERSION)]))
        with contextlib.suppress(*CLOSED):
            while (message := self.receive()) != answer:
                self.received.append(message)
            return True
        return False

    def take(self, kind):
        """Synchronizes with meshd, then consumes all received messages of this kind."""
        assert self.survives(), self.received[-2:]
        taken = [message for message in self.received if type(message) is kind]
        self.received = [message for message in self.received if type(message) is not kind]
        return taken

    def errors(self):
        return self.take(messages.Error)

    def send_card(self, card):
        self.send(messages.Card(card.body.key, card.data))

    def supply(self, card):
        """Offers a card and sends it when meshd requests it, which ensures that meshd knows its author."""
        self.send(messages.Have([CardVersion(card.body.key, *card.version)]))
        self.expect(messages.Want, lambda want: want.cards[0].key == card.body.key)
        self.send_card(card)

    def send_beacon(self, beacon, age_ms=0):
        self.send(messages.Beacon(beacon.data, age_ms))

    def ask(self, member, version=NO_VERSION):
        """Requests one card with WANT. Returns its bytes, or b"" if meshd has no newer version."""
        self.take(messages.Card)
        self.send(messages.Want([CardVersion(member.key, *version)]))
        return [card.data for card in self.take(messages.Card) if card.key == member.key][-1]

    def expect_card(self, member, is_wanted):
        """Polls until meshd's card for this member satisfies `is_wanted`. Returns the Signed card."""

        def current():
            card = (data := self.ask(member)) and documents.verify(Card, data)
            return card and is_wanted(card) and card

        return sandbox.wait_until(f"ana has the expected card for {member.name}", current, SECONDS, 0.1)

    def expect_beacon(self, member, is_wanted=lambda beacon: True):
        """Waits for a beacon from this member that satisfies `is_wanted`. Returns the Signed beacon and its
        age.
        """

        def matches(message):
            beacon = documents.verify(Beacon, message.data)
            return beacon.body.key == member.key and is_wanted(beacon)

        message = self.expect(messages.Beacon, matches)
        return documents.verify(Beacon, message.data), message.age_ms

    def read_until_closed(self):
        """Waits until meshd closes the connection. Returns the unconsumed messages."""
        with contextlib.suppress(*CLOSED):
            while True:
                self.received.append(self.receive())
        return self.received

    def refusal(self):
        """Waits until meshd closes the connection. Returns the reason from its final REFUSE."""
        words = self.read_until_closed()
        assert words and type(words[-1]) is messages.Refuse, words
        return Reason(words[-1].reason)


class Meshd:
    """ana's meshd, and the scripted members' connections to it."""

    LOG = f"{sandbox.SCRATCH}/meshd.log"

    def __init__(self, build, prefix=sandbox.SCRATCH):
        self._build, self._process, self._sockets = build, None, contextlib.ExitStack()
        self._callers, self._spare_addresses = set(), ipaddress.ip_network("10.66.128.0/17").hosts()
        self._options = ["--net", "test", *(["--prefix", prefix] if prefix else [])]
        self._etc, self._run = f"{prefix}/etc/meshd/test", f"{prefix}/run/meshd/test"
        state = f"{prefix}/var/lib/meshd/test"
        shutil.rmtree(state, ignore_errors=True)
        for directory in (self._etc, self._run, state):
            os.makedirs(directory, exist_ok=True)
        settings = f"name ana\nvpn_address {ANA.address}\nmta other\npool {POOL}\nresolvers 127.0.0.1\n"
        self.settings = settings + "test_networks 203.0.113.0/24\n"
        self.write("meshd.conf", self.settings)
        self.write("key", ANA.seed.hex() + "\n")
        self.set_friends([LUZ, PAZ, ROSA], blocked=[MAL])
        self.write("domains", "")

    def write(self, name, text):
        """Replaces a configuration file."""
        sandbox.replace(f"{self._etc}/{name}", text)

    def set_friends(self, friends, blocked):
        """Writes `blocked` first, so that a reload in between does not treat a blocked friend as just
        unknown.
        """
        self.write("blocked", "".join(f"{names.key_text(m.key)} {m.name}\n" for m in blocked))
        self.write(
            "friends", "".join(f"{m.name} {names.key_text(m.key)} {m.address} allowed\n" for m in friends)
        )

    def start(self):
        environment = {**os.environ, "MESHD_SHARE": self._build.share}
        with open(self.LOG, "w", encoding="utf-8") as log:
            self._process = subprocess.Popen([self._build.meshd, *self._options], stderr=log, env=environment)
        listening = f"{socket.inet_aton(ANA.address)[::-1].hex().upper()}:{PORT:04X} 00000000:0000 0A"
        sandbox.wait_until("ana listens", lambda: listening in sandbox.read("/proc/net/tcp"), interval=0.02)

    def stop(self):
        """Sends SIGTERM and checks that meshd exits cleanly."""
        self._process.terminate()
        assert self._process.wait(SECONDS) == 0

    def close(self):
        self._sockets.close()
        if self._process and self._process.returncode is None:
            self.stop()

    # --- control socket and log ---

    def query(self, command, *arguments):
        """Runs a control command (agent/control/commands.h) and returns its result."""
        with socket.socket(socket.AF_UNIX) as control:
            control.connect(f"{self._run}/control.sock")
            control.sendall(json.dumps({"command": command, "arguments": arguments}).encode() + b"\n")
            with control.makefile(encoding="utf-8") as answer:
                return json.load(answer)["result"]

    def members(self):
        """Returns {name: entry} for the admitted members other than ana."""
        return {entry["name"]: entry for entry in self.query("members") if not entry["is_self"]}

    def wait_for_log(self, *words):
        """Waits for and returns a log line that contains all these words."""

        def line():
            lines = sandbox.read(self.LOG).splitlines()
            return next((line for line in lines if all(word in line for word in words)), None)

        return sandbox.wait_until(f"ana logs {words}", line, SECONDS, 0.05)

    def wait_for_member(self, name):
        return sandbox.wait_until(f"ana admits {name}", lambda: self.members().get(name), SECONDS, 0.1)

    # --- connections ---

    def connect(self, member):
        """Returns a Peer before its handshake.

        Only a member's first connection uses its own address, because meshd rate-limits each source address
        (SPEC 5.5). The source address is otherwise irrelevant (SPEC 5.1).
        """
        source = str(next(self._spare_addresses)) if member in self._callers else member.address
        self._callers.add(member)
        connection = socket.create_connection((ANA.address, PORT), SECONDS, (source, 0))
        return Peer(self._sockets.enter_context(connection), is_initiator=True)

    def call(self, member, credentials=None, **hello):
        """Returns a Peer after its handshake, before meshd has accepted or refused the session."""
        peer = self.connect(member)
        peer.shake_hands(credentials or member.credentials._replace(hello=HELLO._replace(**hello)), ANA.key)
        return peer

    def open(self, member, credentials=None, **hello):
        """Returns a Peer whose session meshd has accepted."""
        peer = self.call(member, credentials, **hello)
        first = peer.receive()
        if type(first) is messages.Farewell:  # after we have refused it (SPEC 7.6)
            first = peer.receive()
        assert type(first) is messages.Ping, first
        return peer

    def listen(self, member, address=None, port=PORT):
        """Returns a socket that listens for meshd's connections to this member."""
        listener = self._sockets.enter_context(socket.create_server((address or member.address, port)))
        listener.settimeout(SECONDS)
        return listener

    def answer(self, listener, credentials):
        """Completes the handshake on meshd's next connection. The caller must then send PING or REFUSE."""
        while True:
            peer = Peer(self._sockets.enter_context(listener.accept()[0]), is_initiator=False)
            with contextlib.suppress(*CLOSED):  # meshd already abandoned this connection
                peer.shake_hands(credentials)
                return peer
