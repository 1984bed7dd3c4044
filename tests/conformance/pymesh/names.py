# SPDX-License-Identifier: GPL-3.0-or-later
"""Domains, keys, and names derived from keys (SPEC 3). Keys are represented as 32 raw bytes."""

import base64
import hashlib
import ipaddress
import re
from typing import NamedTuple

import nacl.exceptions
import nacl.signing

KEY_BYTES, KEY16_BYTES, SIGNATURE_BYTES = 32, 10, 64

_LABEL = re.compile(r"(?!-)(?!(?!xn)..--)[a-z0-9-]{1,63}(?<!-)")
_NUMBER = re.compile(r"[0-9]+|0x[0-9a-f]*")


def blake2b_256(data):
    return hashlib.blake2b(data, digest_size=32).digest()


def is_domain(text):
    """SPEC 3.1."""
    labels = text.split(".")
    has_labels = len(labels) >= 2 and all(map(_LABEL.fullmatch, labels))
    return has_labels and len(text) <= 253 and not _NUMBER.fullmatch(labels[-1])


def is_member_name(text):
    """SPEC 3.1."""
    return bool(re.fullmatch(r"[A-Za-z0-9_]{1,32}", text))


def is_private(text):
    """SPEC 3.2."""
    documentation = "192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "2001:db8::/32", "3fff::/20"
    others = map(ipaddress.ip_network, (*documentation, "2002::/16", "2001::/32"))
    return not ipaddress.ip_address(text).is_loopback and not is_public(text, others)


def is_public(text, test_networks):
    """Returns whether an IP address is public (SPEC 3.2) or in one of `test_networks`."""
    address = ipaddress.ip_address(text)
    return address.is_global or any(address in network for network in test_networks)


def key_text(key):
    """Returns KEY (SPEC 3.3)."""
    checksum = blake2b_256(b"correomesh key line" + key)[:4]
    return base64.b32encode(key + checksum).decode().rstrip("=").lower()


def parse_key(text):
    """Decodes a KEY. Raises ValueError if it was mistyped."""
    key = base64.b32decode(text.upper() + "======")[:KEY_BYTES]
    if key_text(key) != text:
        raise ValueError(f"{text} has a wrong checksum")
    return key


def key16(key):
    """Returns KEY16 in the binary form used in documents (SPEC 3.3)."""
    return key[:KEY16_BYTES]


def reached_entry(key, address):
    """Returns what a beacon lists for a relay that is reached at this address (SPEC 4.5)."""
    return key16(key) + blake2b_256(ipaddress.ip_address(address).packed)[:4]


def pool_name(key, pool):
    """Returns KEY16.POOL, which the member's domains have as their MX (SPEC 3.4)."""
    return f"{key_text(key)[:16]}.{pool}"


def member_label(host, pools, known_keys):
    """Returns the KEY16 label if `host` is a member's MX name (SPEC 8.3), otherwise None."""
    label, _, zone = host.partition(".")
    is_known = any(key_text(key)[:16] == label for key in known_keys)
    return label if (zone in pools or is_known) and re.fullmatch("[a-z2-7]{16}", label) else None


def host_name(name, key, pool):
    """Returns NAME-KEY8.POOL, the host name of a relay (SPEC 3.4)."""
    label = re.sub("_+", "-", f"{name.lower()}_{key_text(key)[:8]}").lstrip("-")
    return f"{label}.{pool}"


class KeyLine(NamedTuple):
    """The line that two operators exchange to become friends (SPEC 3.5)."""

    name: str
    key: bytes
    address: str
    port: int

    @classmethod
    def parse(cls, line):
        tag, name, key, address, port, _pool, *_managed_vpn = line.split()
        if tag != "correomesh1" or not is_member_name(name):
            raise ValueError(f"not a key line: {line}")
        return cls(name, parse_key(key), address, int(port))

    def __str__(self):
        return f"correomesh1 {self.name} {key_text(self.key)} {self.address} {self.port} -"


class Identity:
    """A member's Ed25519 key pair. Signatures include a context string for domain separation."""

    def __init__(self, seed):
        self._secret = nacl.signing.SigningKey(seed)
        self.key = bytes(self._secret.verify_key)

    def sign(self, context, data):
        return self._secret.sign(context + b"\0" + data).signature


def is_signed(key, context, data, signature):
    """Verifies a signature made by Identity.sign()."""
    try:
        nacl.signing.VerifyKey(key).verify(context + b"\0" + data, signature)
    except (nacl.exceptions.CryptoError, ValueError):
        return False
    return True
