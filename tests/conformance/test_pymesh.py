# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks pymesh against the independently generated test vectors."""

import socket

import pytest

from tests.conformance.pymesh import documents, messages, names, noise, session, wire
from tests.conformance.rig import ANA, LUZ, vectors

DECODERS = {
    "cards": lambda data: documents.verify(documents.Card, data),
    "beacons": lambda data: documents.verify(documents.Beacon, data),
    "hellos": messages.decode_hello,
    "messages": messages.decode,
}
FRAMES = {name: data[2:] for name, (_, data) in vectors("handshake").items()}


def verdict_of(decode, data):
    try:
        return "ignored" if decode(data) is None else "valid"
    except (wire.Malformed, documents.Forged):
        return "invalid"


def test_key_encoding_matches_spec():
    """SPEC 3.3, 14."""
    assert names.key_text(LUZ.key) == "aoqqpp7tzyil4hlq3umoos6atft6jvrqtosq2xy53sdgiesvgg4insunsq"
    assert names.parse_key("fgwlvykbxtfpbmrodkkngtily43b4utnbp7bfsexss6jgiuwnxlse5pxdq") == ANA.key


@pytest.mark.parametrize("file", DECODERS)
def test_each_vector_gets_its_verdict(file):
    """SPEC 4.1, 4.2, 5.3, 6.1, 13.1, 13.2."""
    found = {name: verdict_of(DECODERS[file], data) for name, (_, data) in vectors(file).items()}
    assert found == {name: verdict for name, (verdict, _) in vectors(file).items()}


def test_encoding_round_trips():
    """SPEC 4.2."""
    for file, name, author in (("cards", "luz", LUZ), ("beacons", "ana", ANA)):
        _, data = vectors(file)[name]
        assert documents.sign(author.identity, DECODERS[file](data).body).data == data
    for name, (verdict, data) in vectors("messages").items():
        if verdict == "valid" and "later" not in name and "reserved" not in name:
            assert messages.encode(messages.decode(data)) == data, name


def side(member, static, ephemeral):
    """Returns a side's Handshake, and its proof."""
    hello = messages.decode_hello(vectors("hellos")["plain"][1])
    credentials = session.Credentials(member.identity, bytes([static]) * 32, hello)
    return noise.Handshake(member is LUZ, credentials.static, bytes([ephemeral]) * 32), credentials.proof()


def test_handshake_matches_vectors():
    """SPEC 5.2, 5.4, 5.5."""
    (luz, luz_proof), (ana, ana_proof) = side(LUZ, 1, 2), side(ANA, 3, 4)
    turns = (("first", luz, ana, b""), ("second", ana, luz, ana_proof), ("third", luz, ana, luz_proof))
    for name, sender, receiver, payload in turns:
        assert sender.write(payload) == FRAMES[name]
        assert receiver.read(FRAMES[name]) == payload
    assert ana.split()[0].encrypt(session.LAST + messages.encode(messages.Ping())) == FRAMES["ping"]


@pytest.mark.parametrize("name", [name for name in FRAMES if name.startswith("second-")])
def test_invalid_handshake_fails(name):
    """SPEC 5.2."""
    luz, _ = side(LUZ, 1, 2)
    luz.write(b"")
    with pytest.raises(wire.Malformed):
        session.check_proof(luz.read(FRAMES[name]), luz.remote_static)


@pytest.mark.parametrize("name", [name for name in FRAMES if name.startswith("ping")])
def test_frames_after_the_handshake_get_their_verdict(name):
    """SPEC 5.4."""
    (luz, luz_proof), (ana, ana_proof) = side(LUZ, 1, 2), side(ANA, 3, 4)
    for sender, receiver, payload in ((luz, ana, b""), (ana, luz, ana_proof), (luz, ana, luz_proof)):
        receiver.read(sender.write(payload))
    verdict, frames = vectors("handshake")[name]
    near, far = socket.socketpair()
    with near, far:
        link = session.Session(near, is_initiator=True)
        _, link.receiving = luz.split()
        far.sendall(frames)
        assert verdict_of(lambda _: link.receive(), frames) == verdict
