#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the SPEC 14 test vectors to this directory. Shares no code with meshd.

Each line contains a name, the expected verdict (valid, invalid or ignored), and the bytes in hex.
"""

import hashlib
import ipaddress
from pathlib import Path

import msgpack
from dissononce.cipher.chachapoly import ChaChaPolyCipher
from dissononce.dh.private import PrivateKey
from dissononce.dh.x25519.x25519 import X25519DH
from dissononce.extras.dh.dangerous.dh_nogen import NoGenDH
from dissononce.hash.blake2b import Blake2bHash
from dissononce.processing.handshakepatterns.interactive.XX import XXHandshakePattern
from dissononce.processing.impl.cipherstate import CipherState
from dissononce.processing.impl.handshakestate import HandshakeState
from dissononce.processing.impl.symmetricstate import SymmetricState
from nacl.signing import SigningKey

LUZ, ANA = SigningKey(bytes(range(32))), SigningKey(bytes(range(32, 64)))
SEQ = 1767225600000  # 2026-01-01

# What a later version may append: one value of each type.
LATER = [
    None,
    True,
    -1,
    -(2**40),
    0.5,
    msgpack.ExtType(7, b"abc"),
    "x",
    b"x",
    {"a": [[[[[[{}]]]]]]},
    *range(20),
]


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
    "friends": key(ANA),
    "selected": key16(LUZ) + key16(ANA),
    "serves": key16(ANA),
    "domains": "luz.example\ntienda.example\n",
    "home_port": 2525,
    "home_pins": [hashlib.sha256(b"the ingress key of luz").digest()],
    "vpn_key": b"",
    "ipv4_only": 0,
    "left_out": key16(ANA),
    "dnskey": b"",
    "mx_pins": [hashlib.sha256(b"the MX key of luz").digest()],
    "software": "meshd 1.0",
    "dynamic_address": 0,
    "pools": "mx.libre.example\n",
}

# ana is a publisher and has reached luz's relay.
BEACON = {
    "key": key(ANA),
    "seq": SEQ + 1,
    "mail_up": 1,
    "draining": 0,
    "reached": key16(LUZ) + blake2b(CARD["public4"])[:4],
    "queued": 0,
    "oldest": 0,
    "full": 0,
}


def card(*appended, **changes):
    return sign(LUZ, b"correomesh card", body_of({**CARD, **changes}, *appended))


def beacon(*appended, **changes):
    return sign(ANA, b"correomesh beacon", body_of({**BEACON, **changes}, *appended))


def cards():
    body = body_of(CARD)
    values = list(CARD.values())
    swapped = {number: values[number] for number in (0, 2, 1, *range(3, len(values)))}
    with_gap = {**dict(enumerate([*values, 0])), len(values) + 2: 0}
    yield "luz", "valid", card()
    yield "static-routes", "valid", card(1, "lan.ana.example\n")
    yield "next-mx-key", "valid", card(0, "", 1)
    yield "reserved-key", "valid", card(0, "", 0, 1)
    yield "exits", "valid", card(0, "", 0, 0, key16(ANA))
    yield "unsorted-exits", "invalid", card(0, "", 0, 0, key16(ANA) * 2)
    yield "later-values", "valid", card(0, "", 0, 0, b"", *LATER)
    yield "reserved-flag-bits", "valid", card(relays=2**40 + 1)
    yield "no-pool", "valid", card(pools="")
    yield "two-pools", "valid", card(pools="mx.libre.example\nmx.spare.example\n")
    yield "wireguard-and-ipv6", "valid", card(vpn_address=address("fd42::21"), vpn_key=bytes(32))
    yield "publisher", "valid", card(dnskey=bytes(64), public6=address("2001:db8::21"))
    yield "no-home", "valid", card(domains="", home_port=0, home_pins=[], selected=b"")
    yield "punycode-domain", "valid", card(domains="xn--espaa-rta.example\n")
    yield "static-routes-out-of-order", "invalid", card(1, "b.example\na.example\n")
    yield "signed-by-another-key", "invalid", sign(ANA, b"correomesh card", body)
    yield "signed-as-a-beacon", "invalid", sign(LUZ, b"correomesh beacon", body)
    yield "byte-after-the-map", "invalid", sign(LUZ, b"correomesh card", body + b"\0")
    yield "value-missing", "invalid", sign(LUZ, b"correomesh card", body_of(dict([*CARD.items()][:-1])))
    yield "long-encoding", "invalid", sign(LUZ, b"correomesh card", body.replace(b"\xa3luz", b"\xd9\x03luz"))
    yield "keys-out-of-order", "invalid", sign(LUZ, b"correomesh card", msgpack.packb(swapped))
    yield "gap-in-later-keys", "invalid", sign(LUZ, b"correomesh card", msgpack.packb(with_gap))
    yield "seq-too-large", "invalid", card(seq=2**63)
    yield "name-as-binary", "invalid", card(name=b"luz")
    yield "dot-in-name", "invalid", card(name="l.z")
    yield "port-0", "invalid", card(port=0)
    yield "loopback", "invalid", card(vpn_address=address("127.0.0.1"))
    yield "ipv4-mapped", "invalid", card(public6=address("::ffff:203.0.113.21"))
    yield "link-local", "invalid", card(vpn_address=address("fe80::21"))
    yield "wrong-family", "invalid", card(public4=address("2001:db8::21"))
    yield "short-vpn-key", "invalid", card(vpn_key=bytes(31))
    yield "flag-as-boolean", "invalid", card(relays=True)
    yield "set-out-of-order", "invalid", card(selected=key16(ANA) + key16(LUZ))
    yield "duplicate-in-set", "invalid", card(friends=key(ANA) * 2)
    yield "nine-relays", "invalid", card(selected=b"".join(bytes([n]) * 10 for n in range(9)))
    yield "domains-out-of-order", "invalid", card(domains="tienda.example\nluz.example\n")
    yield "upper-case-domain", "invalid", card(domains="Luz.example\n")
    yield "reserved-hyphens", "invalid", card(domains="ab--c.example\n")
    yield "numeric-last-label", "invalid", card(domains="luz.0x7f\n")
    yield "no-final-line-feed", "invalid", card(domains="luz.example")
    yield "four-pins", "invalid", card(mx_pins=[bytes(32)] * 4)
    yield "short-dnskey", "invalid", card(dnskey=bytes(32))
    yield "escape-in-software", "invalid", card(software="\x1b[2J")


def beacons():
    yield "ana", "valid", beacon()
    yield "later-values", "valid", beacon(*LATER)
    yield "later-step", "valid", beacon(queued=255)
    yield "step-too-large", "invalid", beacon(queued=256)
    yield "reached-out-of-order", "invalid", beacon(reached=b"b" * 14 + b"a" * 14)
    yield "signed-as-a-card", "invalid", sign(ANA, b"correomesh card", body_of(BEACON))
    yield "part-of-an-entry", "invalid", beacon(reached=key16(LUZ))
    yield "negative-seq", "invalid", beacon(seq=-1)


HELLO = [1, 1, 0b1111110, "example 1.0", "mx.libre.example\n"]  # handles the messages 1 to 6


def hellos():
    yield "plain", "valid", msgpack.packb(HELLO)
    yield "later-version", "valid", msgpack.packb([1, 9, 2**64 - 1, *HELLO[3:], *LATER])
    yield "no-pool", "valid", msgpack.packb([*HELLO[:4], ""])
    yield "long-software", "invalid", msgpack.packb([*HELLO[:3], "x" * 32, HELLO[4]])
    yield "no-final-line-feed", "invalid", msgpack.packb([*HELLO[:4], "mx.libre.example"])
    yield "empty-range", "invalid", msgpack.packb([2, 1, *HELLO[2:]])
    yield "value-missing", "invalid", msgpack.packb(HELLO[:-1])


def start_noise(is_initiator, static, ephemeral):
    """Returns one side of a handshake and its static public key. Each secret key is one repeated byte."""
    symmetric = SymmetricState(CipherState(ChaChaPolyCipher()), Blake2bHash())
    state = HandshakeState(symmetric, NoGenDH(X25519DH(), PrivateKey(bytes([ephemeral]) * 32)))
    keypair = X25519DH().generate_keypair(PrivateKey(bytes([static]) * 32))
    state.initialize(XXHandshakePattern(), is_initiator, b"correomesh", s=keypair)
    return state, keypair.public.data


def proof(member, static_key):
    return key(member) + member.sign(b"correomesh session\0" + static_key).signature


def frame(message):
    return len(message).to_bytes(2, "big") + bytes(message)


def introduce_ana(static_key):
    return proof(ANA, static_key) + msgpack.packb(HELLO)


def transcript(introduce=introduce_ana, plaintexts=(b"\0\x91\x05",)):
    """Returns the three handshake frames (luz initiates), followed by ana's frames for `plaintexts`.

    `introduce` builds ana's payload from her static key.
    """
    (luz, luz_static), (ana, ana_static) = start_noise(True, 1, 2), start_noise(False, 3, 4)
    payloads = b"", introduce(ana_static), proof(LUZ, luz_static) + msgpack.packb(HELLO)
    frames = []
    for sender, receiver, payload in zip((luz, ana, luz), (ana, luz, ana), payloads):
        message = bytearray()
        ciphers = sender.write_message(payload, message)
        receiver.read_message(bytes(message), bytearray())
        frames.append(frame(message))
    return [*frames, b"".join(frame(ciphers[1].encrypt_with_ad(b"", plain)) for plain in plaintexts)]


def modified(data):
    return data[:-1] + bytes([data[-1] ^ 1])


def handshake():
    first, second, third, ping = transcript()
    for name, data in zip(("first", "second", "third", "ping"), (first, second, third, ping)):
        yield name, "valid", data
    for name, introduce in (
        ("second-without-hello", lambda static: proof(ANA, static)),
        ("second-with-proof-of-another-key", lambda _: introduce_ana(bytes(32))),
        ("second-with-byte-after-the-hello", lambda static: introduce_ana(static) + b"\0"),
    ):
        yield name, "invalid", transcript(introduce)[1]
    yield "second-modified", "invalid", modified(second)
    yield "second-too-short", "invalid", frame(second[2:50])
    for name, outcome, plaintexts in (
        ("ping-in-two-frames", "valid", [b"\1\x91", b"\0\x05"]),
        ("ping-with-first-byte-2", "invalid", [b"\2\x91\x05"]),
        ("ping-after-an-empty-part", "invalid", [b"\1", b"\0\x91\x05"]),
    ):
        yield name, outcome, transcript(plaintexts=plaintexts)[3]
    yield "ping-modified", "invalid", modified(ping)


VERSION = [key(LUZ), SEQ, blake2b(card())[:8]]
DEFERRAL = "451 4.3.0 Try again later"
QUEUED = ["luz.example", 2, 14, SEQ // 1000, DEFERRAL, 2, 451]
ENVELOPE = ["4Xy1Zk0b", SEQ // 1000, "", "marta@luz.example", 2, DEFERRAL]

VALID_MESSAGES = {
    "have": [1, [VERSION]],
    "want": [2, [[key(LUZ), 0, bytes(8)]]],
    "card": [3, key(LUZ), card()],
    "no-newer-card": [3, key(LUZ), b""],
    "beacon": [4, beacon(), 1500],
    "ping": [5],
    "refuse": [6, 1],
    "queue": [7, 14 * 86400, 10000, 4096, 1, [QUEUED]],
    "accept-status": [8, [["luz.example", 3]]],
    "refresh": [9],
    "recipients": [10, "luz.example", "marta\npostmaster\n"],
    "seen-at": [13, CARD["public4"]],
    "seen-at-withdrawn": [13, b""],
    "alert-address": [17, "luz@elsewhere.example"],
    "list-queue": [18, 7, "@luz.example"],
    "queue-list": [19, 7, 0, 1, [ENVELOPE]],
    "error": [20, "card: malformed"],
    "queue-loss": [21, 1798000000, 7],
    "farewell": [22],
    "expired": [24, [["luz.example", 7, 1798000000, 1798086400]]],
    "exit-status": [23, 1, 3, CARD["public4"], "a.example", "b.example", 1, 200, 12, 2, 1798000000, "450 No"],
    "longest-list": [8, [["a.b", 2]] * 512],
    "longest-error": [20, "x" * 200],
    "later-values": [5, *LATER],
    "later-values-in-an-entry": [1, [[*VERSION, *LATER]]],
    "later-reason": [6, 99],
    "later-status": [8, [["luz.example", 99]]],
    "reserved-flag-bits": [19, 7, 2**40, 0, []],
}

INVALID_MESSAGES = {
    "empty": [],
    "no-array": 5,
    "type-as-text": ["ping"],
    "value-missing": [4, beacon()],
    "value-missing-in-an-entry": [1, [VERSION[:2]]],
    "seq-too-large": [2, [[key(LUZ), 2**63, bytes(8)]]],
    "short-key": [3, key16(LUZ), b""],
    "age-too-large": [4, beacon(), 2**32],
    "reason-0": [6, 0],
    "reply-code-too-large": [7, 0, 0, 0, 0, [[*QUEUED[:-1], 600]]],
    "status-0": [8, [["luz.example", 0]]],
    "wildcard-domain": [10, "*.example", ""],
    "flag-as-boolean": [19, 7, True, 0, []],
    "list-too-long": [8, [["a.b", 2]] * 513],
    "address-of-5-bytes": [13, bytes(5)],
    "text-as-binary": [17, b"luz@elsewhere.example"],
    "alert-address-too-long": [17, "x" * 319],
    "negative-id": [18, -1, ""],
    "zero-byte-in-queue-id": [19, 7, 0, 1, [["4X\0", *ENVELOPE[1:]]]],
    "error-too-long": [20, "x" * 201],
}


def messages():
    for outcome, table in (("valid", VALID_MESSAGES), ("invalid", INVALID_MESSAGES)):
        for name, values in table.items():
            yield name, outcome, msgpack.packb(values)
    yield "long-encoding", "invalid", b"\x91\xcc\x05"
    yield "byte-after-the-array", "invalid", b"\x91\x05\x00"
    yield "later-type", "ignored", msgpack.packb([63, *LATER, *LATER])
    yield "type-0", "ignored", msgpack.packb([0])


def files():
    """Returns the text of each file, by its name."""
    return {
        f"{vectors.__name__}.txt": "".join(
            f"{name} {outcome} {data.hex()}\n" for name, outcome, data in vectors()
        )
        for vectors in (cards, beacons, hellos, handshake, messages)
    }


if __name__ == "__main__":
    for name, text in files().items():
        (Path(__file__).parent / name).write_text(text)
