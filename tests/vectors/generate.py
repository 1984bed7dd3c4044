#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the test vectors of SPEC 14 into this directory. It shares no code with meshd.

A line of a file is: NAME, what a receiver does with it (valid, invalid or ignored), and its bytes in hex.
"""

import hashlib
import ipaddress
from pathlib import Path

import msgpack
from nacl.signing import SigningKey

LUZ, ANA = SigningKey(bytes(range(32))), SigningKey(bytes(range(32, 64)))
SEQ = 1767225600000  # 2026-01-01


def key(member):
    return bytes(member.verify_key)


def key16(member):
    return key(member)[:10]


def address(text):
    return ipaddress.ip_address(text).packed


def blake2b(data):
    return hashlib.blake2b(data, digest_size=32).digest()


def sign(member, context, body):
    return body + member.sign(context + b"\0" + body).signature


def body_of(values, *appended):
    return msgpack.packb(dict(enumerate([*values.values(), *appended])))


# luz has two domains. ana is her friend, and both relay for her.
CARD = {
    "key": key(LUZ),
    "seq": SEQ,
    "name": "luz",
    "vpn_address": address("10.66.0.21"),
    "port": 10655,
    "public4": address("203.0.113.21"),
    "public6": b"",
    "relays": 1,
    "outbound": 0,
    "banner": "mail.luz.example",
    "friends": key(ANA),
    "selected": key16(LUZ) + key16(ANA),
    "serves": key16(ANA),
    "domains": "luz.example\ntienda.example\n",
    "home_port": 2525,
    "home_pins": [hashlib.sha256(b"the ingress key of luz").digest()],
    "vpn_key": b"",
    "ipv4_only": 0,
    "published": key16(LUZ) + key16(ANA),
    "dnskey": b"",
    "mx_pins": [hashlib.sha256(b"the MX key of luz").digest()],
    "software": "meshd 1.0",
    "dynamic_address": 0,
}

# ana cannot reach the home of luz, but attests its relay.
BEACON = {
    "key": key(ANA),
    "seq": SEQ + 1,
    "mail_up": 1,
    "draining": 0,
    "unreachable": key16(LUZ),
    "attested": key16(LUZ) + blake2b(CARD["public4"])[:4],
    "queued": 0,
    "oldest": 0,
    "full": 0,
    "heard": key(LUZ)[:4],
}


def card(*appended, **changes):
    return sign(LUZ, b"correomesh card", body_of({**CARD, **changes}, *appended))


def beacon(*appended, **changes):
    return sign(ANA, b"correomesh beacon", body_of({**BEACON, **changes}, *appended))


def cards():
    yield "luz", "valid", card()


def beacons():
    yield "ana", "valid", beacon()


def files():
    """Returns the text of each file, by its name."""
    return {
        f"{vectors.__name__}.txt": "".join(
            f"{name} {outcome} {data.hex()}\n" for name, outcome, data in vectors()
        )
        for vectors in (cards, beacons)
    }


if __name__ == "__main__":
    for name, text in files().items():
        (Path(__file__).parent / name).write_text(text)
