# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the output of proto/peer/noise.c with dissononce, an independent implementation.

Set NOISE_VECTORS to a file of published vectors (cacophony, snow) to check those too.
"""

import json
import os
import subprocess

from dissononce.cipher.chachapoly import ChaChaPolyCipher
from dissononce.dh.private import PrivateKey
from dissononce.dh.x25519.x25519 import X25519DH
from dissononce.extras.dh.dangerous.dh_nogen import NoGenDH
from dissononce.hash.blake2b import Blake2bHash
from dissononce.processing.handshakepatterns.interactive.XX import XXHandshakePattern
from dissononce.processing.impl.cipherstate import CipherState
from dissononce.processing.impl.handshakestate import HandshakeState
from dissononce.processing.impl.symmetricstate import SymmetricState

PROTOCOL = "Noise_XX_25519_ChaChaPoly_BLAKE2b"
PROLOGUE = b"correomesh"
HANDSHAKE_MESSAGES = 3
INPUTS = ("init_prologue", "init_static", "init_ephemeral", "resp_static", "resp_ephemeral")


def start_handshake(is_initiator, static, ephemeral):
    symmetric = SymmetricState(CipherState(ChaChaPolyCipher()), Blake2bHash())
    state = HandshakeState(symmetric, NoGenDH(X25519DH(), PrivateKey(ephemeral)))
    keypair = X25519DH().generate_keypair(PrivateKey(static))
    state.initialize(XXHandshakePattern(), is_initiator, PROLOGUE, s=keypair)
    return state


def dissononce_vector():
    """Returns a vector with the handshake and three transport messages. The sides alternate."""
    keys = [bytes([number]) * 32 for number in (1, 2, 3, 4)]
    vector = {name: value.hex() for name, value in zip(INPUTS, [PROLOGUE, *keys])}
    sides = [start_handshake(True, *keys[:2]), start_handshake(False, *keys[2:])]
    vector["messages"] = []
    for number in range(2 * HANDSHAKE_MESSAGES):
        sender = number % 2
        payload, message = b"message %d" % number, bytearray()
        if number < HANDSHAKE_MESSAGES:
            ciphers = sides[sender].write_message(payload, message)
            sides[1 - sender].read_message(bytes(message), bytearray())
        else:
            message = ciphers[sender].encrypt_with_ad(b"", payload)
        vector["messages"].append({"payload": payload.hex(), "ciphertext": message.hex()})
    return vector


def published_vectors():
    if "NOISE_VECTORS" not in os.environ:
        return []
    with open(os.environ["NOISE_VECTORS"], encoding="utf-8") as file:
        vectors = [vector for vector in json.load(file)["vectors"] if vector.get("protocol_name") == PROTOCOL]
    assert vectors, f"NOISE_VECTORS has no vector for {PROTOCOL}"
    return vectors


def test_handshake_and_transport_match_the_vectors(build):
    for vector in [dissononce_vector(), *published_vectors()]:
        payloads = [message["payload"] for message in vector["messages"]]
        command = [build.path("tests/unit/noise_main"), *(vector[name] for name in INPUTS), *payloads]
        output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        *ciphertexts, handshake_hash = output.splitlines()
        assert ciphertexts == [message["ciphertext"] for message in vector["messages"]]
        assert handshake_hash == vector.get("handshake_hash", handshake_hash)
