# SPDX-License-Identifier: GPL-3.0-or-later
"""Just enough of tinc 1.0's meta protocol for a friend to lie about the network's edges."""

import hashlib
import os
import socket

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

from tests.support.community import SECONDS
from tests.support.world import NET

ID, METAKEY, CHALLENGE, CHAL_REPLY, ACK = range(5)
PING, PONG, ADD_EDGE, DEL_EDGE, PACKET = 8, 9, 12, 13, 17
AES_256_CFB, SHA_256 = 429, 672  # OpenSSL's numbers
PORT, KEY_BYTES = 655, 256


def node_name(machine):
    return machine.vpn.replace(":", "_")


class Link:
    """Answers the victim's next connection in place of the attacker's tincd, which must be stopped."""

    def __init__(self, attacker, victim):
        self._attacker = attacker
        with attacker.network(), socket.create_server(("", PORT)) as server:
            server.settimeout(SECONDS)
            while (client := server.accept())[1][0] != victim.public:
                client[0].close()
        self._socket, self._encrypt, self._decrypt = client[0], bytes, bytes
        self._socket.settimeout(SECONDS)
        self._send(ID, node_name(attacker), 17)
        self._exchange_keys(victim)
        self._send(CHALLENGE, os.urandom(KEY_BYTES).hex())
        self._send(CHAL_REPLY, hashlib.sha256(bytes.fromhex(self._receive(CHALLENGE))).hexdigest())
        self._send(ACK, PORT, 0, "c")

    def delete_edge(self, one, other):
        self._send(DEL_EDGE, os.urandom(4).hex(), one, other)

    def invent_neighbor(self, name, victim):
        own = node_name(self._attacker)
        for edge in (own, node_name(victim)), (own, name), (name, own):
            self._send(ADD_EDGE, os.urandom(4).hex(), *edge, self._attacker.public, PORT, 3, 1)

    def flush(self):
        """Returns once the victim has processed everything sent so far."""
        self._send(PING)
        self._receive(PONG)

    def close(self):
        self._socket.close()

    def _exchange_keys(self, victim):
        def read(name):
            return self._attacker.read(f"/etc/tinc/{NET}/{name}").encode()

        def cipher(secret):
            return Cipher(algorithms.AES(secret[-32:]), modes.CFB(secret[-48:-32]))

        public = serialization.load_pem_public_key(read(f"hosts/{node_name(victim)}")).public_numbers()
        private = serialization.load_pem_private_key(read("rsa_key.priv"), None).private_numbers()
        ours = os.urandom(KEY_BYTES - 1)
        sealed = pow(int.from_bytes(ours, "big"), public.e, public.n)
        self._send(METAKEY, AES_256_CFB, SHA_256, 4, 0, sealed.to_bytes(KEY_BYTES, "big").hex())
        theirs = pow(int(self._receive(METAKEY), 16), private.d, private.public_numbers.n)
        self._encrypt = cipher(ours).encryptor().update
        self._decrypt = cipher(theirs.to_bytes(KEY_BYTES, "big")).decryptor().update

    def _send(self, *words):
        self._socket.sendall(self._encrypt(" ".join(map(str, words)).encode() + b"\n"))

    def _receive(self, request):
        """Returns the last word of the next line that is this kind of request."""
        while True:
            words = self._read_line().split()
            kind = int(words[0])
            if kind == request:
                return words[-1]
            if kind == PACKET:  # followed by this many raw bytes, with no newline
                for _ in range(int(words[1])):
                    self._read_byte()

    def _read_line(self):
        return b"".join(iter(self._read_byte, b"\n")).decode()

    def _read_byte(self):
        byte = self._socket.recv(1)
        assert byte, "the victim closed the connection"
        return self._decrypt(byte)
