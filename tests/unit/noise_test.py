# SPDX-License-Identifier: GPL-3.0-or-later
"""noise_test.py PROGRAM: our handshake has the same bytes as that of dissononce, another program. And the same as the published vectors,
if the variable NOISE_VECTORS names their file, as cacophony and snow have it."""

import json
import os
import subprocess
import sys

from dissononce.cipher.chachapoly import ChaChaPolyCipher
from dissononce.dh.private import PrivateKey
from dissononce.dh.x25519.x25519 import X25519DH
from dissononce.extras.dh.dangerous.dh_nogen import NoGenDH
from dissononce.hash.blake2b import Blake2bHash
from dissononce.processing.handshakepatterns.interactive.XX import XXHandshakePattern
from dissononce.processing.impl.cipherstate import CipherState
from dissononce.processing.impl.handshakestate import HandshakeState
from dissononce.processing.impl.symmetricstate import SymmetricState

OURS = "Noise_XX_25519_ChaChaPoly_BLAKE2b"


def of_dissononce():
    """A vector: the handshake, and then three messages. The two sides speak in turn."""
    vector, sides = {"init_prologue": b"correomesh".hex(), "messages": []}, []
    for number, side in enumerate(("init", "resp")):
        static, ephemeral = bytes([number + 1]) * 32, bytes([number + 3]) * 32
        vector.update({f"{side}_static": static.hex(), f"{side}_ephemeral": ephemeral.hex()})
        sides.append(HandshakeState(SymmetricState(CipherState(ChaChaPolyCipher()), Blake2bHash()), NoGenDH(X25519DH(), PrivateKey(ephemeral))))
        sides[-1].initialize(XXHandshakePattern(), number == 0, b"correomesh", s=X25519DH().generate_keypair(PrivateKey(static)))
    for number in range(6):
        payload, message = b"message %d" % number, bytearray()
        if number < 3:
            ciphers = sides[number % 2].write_message(payload, message)
            sides[1 - number % 2].read_message(bytes(message), bytearray())
        else:
            message = ciphers[number % 2].encrypt_with_ad(b"", payload)
        vector["messages"].append({"payload": payload.hex(), "ciphertext": message.hex()})
    return vector


vectors = [of_dissononce()]
if "NOISE_VECTORS" in os.environ:
    with open(os.environ["NOISE_VECTORS"], encoding="utf-8") as file:
        vectors += [vector for vector in json.load(file)["vectors"] if vector.get("protocol_name") == OURS]
print(f"1..{len(vectors)}")
for number, vector in enumerate(vectors, 1):
    words = [vector[name] for name in ("init_prologue", "init_static", "init_ephemeral", "resp_static", "resp_ephemeral")]
    said = subprocess.run([sys.argv[1], *words, *(message["payload"] for message in vector["messages"])],
                          capture_output=True, text=True, check=False).stdout.split("\n")[:-1]
    wanted = [message["ciphertext"] for message in vector["messages"]]
    good = said[:-1] == wanted and said[-1] == vector.get("handshake_hash", said[-1])
    print("ok" if good else "not ok", number, "-", f"{len(wanted)} messages")
sys.exit("NOISE_VECTORS" in os.environ and len(vectors) == 1)
