# SPDX-License-Identifier: GPL-3.0-or-later
"""One blocking connection between two members: handshake and framing (SPEC 5).

Authorization and message handling are in peers.py.
"""

import os
from typing import NamedTuple

from . import messages, names, noise
from .wire import require

VERSION = 1
MESSAGE_BYTES_MAX = 263_168
FRAGMENT_BYTES_MAX = noise.MESSAGE_BYTES_MAX - noise.TAG_BYTES - 1
PING_SECONDS, SILENCE_SECONDS = 20, 40  # SPEC 5.5

LAST, MORE = b"\0", b"\1"  # the first byte of a fragment
_CONTEXT = b"correomesh session"


class Closed(ConnectionError):
    """The other side has closed the connection."""


class Credentials(NamedTuple):
    """One side's handshake inputs. `static` is regenerated on every start (SPEC 5.2)."""

    identity: names.Identity
    static: bytes
    hello: messages.Hello

    def proof(self):
        """Returns the payload that binds the static key to the member (SPEC 5.2)."""
        signature = self.identity.sign(_CONTEXT, noise.public_key(self.static))
        return self.identity.key + signature + messages.encode_hello(self.hello)


def check_proof(payload, static):
    """Returns the key and the Hello in the payload of handshake message 2 or 3. Raises Malformed."""
    key, rest = payload[: names.KEY_BYTES], payload[names.KEY_BYTES :]
    signature, hello = rest[: names.SIGNATURE_BYTES], rest[names.SIGNATURE_BYTES :]
    require(names.is_signed(key, _CONTEXT, static, signature), "the static key is not this member's")
    return key, messages.decode_hello(hello)


class Session:
    """shake_hands() sets `key`, `static` and `hello` to the peer's values.

    Methods raise OSError if the connection fails and wire.Malformed on a protocol error.
    """

    def __init__(self, connection, is_initiator):
        self.connection, self.is_initiator = connection, is_initiator
        self.key = self.static = self.hello = None
        self.sending = self.receiving = None  # noise.Cipher
        connection.settimeout(SILENCE_SECONDS)

    def shake_hands(self, credentials, dialed_key=None):
        handshake = noise.Handshake(self.is_initiator, credentials.static, os.urandom(32))
        if self.is_initiator:
            self.send_frame(handshake.write(b""))
            self._read_proof(handshake)
            require(self.key == dialed_key, "unexpected responder key")  # before it learns who we are
            self.send_frame(handshake.write(credentials.proof()))
        else:
            handshake.read(self.receive_frame())
            self.send_frame(handshake.write(credentials.proof()))
            self._read_proof(handshake)
        self.sending, self.receiving = handshake.split()

    def _read_proof(self, handshake):
        payload = handshake.read(self.receive_frame())
        self.static = handshake.remote_static
        self.key, self.hello = check_proof(payload, self.static)

    def handles(self, kind):
        """Returns whether the other side wants messages of this kind (SPEC 5.3)."""
        return kind in messages.MANDATORY or bool(self.hello.features & messages.features([kind]))

    # --- messages ---

    def send(self, message):
        self.send_bytes(messages.encode(message))

    def receive(self):
        """Returns the next message of a type that we know."""
        while (message := messages.decode(self.receive_bytes())) is None:
            pass
        return message

    # --- fragments and frames (SPEC 5.4) ---

    def send_bytes(self, data, fragment_bytes=FRAGMENT_BYTES_MAX):
        for start in range(0, len(data), fragment_bytes):
            end = start + fragment_bytes
            self.send_frame(self.sending.encrypt((MORE if end < len(data) else LAST) + data[start:end]))

    def receive_bytes(self):
        data, mark = b"", MORE
        while mark == MORE:
            fragment = self.receiving.decrypt(self.receive_frame())
            mark, data = fragment[:1], data + fragment[1:]
            require(mark in (LAST, MORE) and len(fragment) > 1, "a bad fragment")
            require(len(data) <= MESSAGE_BYTES_MAX, "a message is too long")
        return data

    def send_frame(self, frame):
        self.connection.sendall(len(frame).to_bytes(2, "big") + frame)

    def receive_frame(self):
        return self._read(int.from_bytes(self._read(2), "big"))

    def _read(self, size):
        data = b""
        while len(data) < size:
            if not (more := self.connection.recv(size - len(data))):
                raise Closed("closed by the other side")
            data += more
        return data
