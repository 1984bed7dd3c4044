# SPDX-License-Identifier: GPL-3.0-or-later
"""Noise_XX_25519_ChaChaPoly_BLAKE2b (SPEC 5.2). Names follow revision 34 of the Noise specification.

Performs no I/O. Secret keys are 32 raw bytes.
"""

import hashlib
import hmac

from nacl import bindings
from nacl.exceptions import CryptoError

from .wire import Malformed

PROTOCOL, PROLOGUE = b"Noise_XX_25519_ChaChaPoly_BLAKE2b", b"correomesh"
XX = (("e",), ("e", "ee", "s", "es"), ("s", "se"))
DH_BYTES, TAG_BYTES, MESSAGE_BYTES_MAX = 32, 16, 65535


def public_key(secret):
    return bindings.crypto_scalarmult_base(secret)


def _hkdf(chaining_key, material):
    key = hmac.digest(chaining_key, material, "blake2b")
    first = hmac.digest(key, b"\1", "blake2b")
    return first, hmac.digest(key, first + b"\2", "blake2b")


class Cipher:
    """A CipherState: one direction of a session."""

    def __init__(self, key):
        self._key, self._count = key[:32], 0

    def _next_nonce(self):
        self._count += 1
        return bytes(4) + (self._count - 1).to_bytes(8, "little")

    def encrypt(self, plaintext, ad=b""):
        return bindings.crypto_aead_chacha20poly1305_ietf_encrypt(
            plaintext, ad, self._next_nonce(), self._key
        )

    def decrypt(self, ciphertext, ad=b""):
        try:
            return bindings.crypto_aead_chacha20poly1305_ietf_decrypt(
                ciphertext, ad, self._next_nonce(), self._key
            )
        except (CryptoError, ValueError):
            raise Malformed("a frame does not decrypt") from None


class Handshake:
    """A HandshakeState. Call write() and read() in turn, three times in all, and then split()."""

    def __init__(self, is_initiator, static, ephemeral, prologue=PROLOGUE):
        self._is_initiator, self._patterns = is_initiator, iter(XX)
        self._own, self._remote = {"s": static, "e": ephemeral}, {}
        self._hash = self._chaining_key = PROTOCOL.ljust(64, b"\0")
        self._cipher = None
        self._mix_hash(prologue)

    @property
    def remote_static(self):
        return self._remote["s"]

    def write(self, payload):
        message = b""
        for token in next(self._patterns):
            if token in self._own:
                message += self._encrypt_and_hash(public_key(self._own[token]), is_secret=token == "s")
            else:
                self._mix_key(token)
        return message + self._encrypt_and_hash(payload)

    def read(self, message):
        """Returns the payload. Raises Malformed."""
        for token in next(self._patterns):
            if token in self._own:
                size = DH_BYTES + (TAG_BYTES if token == "s" else 0)
                if len(message) < size:
                    raise Malformed("a handshake message is too short")
                self._remote[token] = self._decrypt_and_hash(message[:size], is_secret=token == "s")
                message = message[size:]
            else:
                self._mix_key(token)
        return self._decrypt_and_hash(message)

    def split(self):
        """Returns the Ciphers for sending and for receiving."""
        ciphers = tuple(map(Cipher, _hkdf(self._chaining_key, b"")))
        return ciphers if self._is_initiator else ciphers[::-1]

    def _mix_hash(self, data):
        self._hash = hashlib.blake2b(self._hash + data).digest()

    def _mix_key(self, token):
        """`token` names the initiator's key, then the responder's."""
        own, remote = token if self._is_initiator else token[::-1]
        try:
            shared = bindings.crypto_scalarmult(self._own[own], self._remote[remote])
        except CryptoError:
            raise Malformed("a key of low order") from None
        self._chaining_key, key = _hkdf(self._chaining_key, shared)
        self._cipher = Cipher(key)

    def _encrypt_and_hash(self, plaintext, is_secret=True):
        data = self._cipher.encrypt(plaintext, self._hash) if self._cipher and is_secret else plaintext
        self._mix_hash(data)
        return data

    def _decrypt_and_hash(self, data, is_secret=True):
        plaintext = self._cipher.decrypt(data, self._hash) if self._cipher and is_secret else data
        self._mix_hash(data)
        return plaintext
