# SPDX-License-Identifier: GPL-3.0-or-later
"""meshd on the wire, with a peer running a future version (SPEC 13)."""

import pytest

from tests.conformance.pymesh import documents, messages, wire
from tests.conformance.pymesh.documents import NO_VERSION, Beacon, Card
from tests.conformance.pymesh.messages import CardVersion
from tests.conformance.rig import (
    EVA,
    HELLO,
    LATER_VALUES,
    LUZ,
    PAZ,
    RawCredentials,
    array,
    packed_values,
    vectors,
)

pytestmark = pytest.mark.namespaces(seconds=10)

LATER = list(LATER_VALUES.values())


def test_skips_future_hello_values_and_features(ana):
    """SPEC 5.3, 13.1."""
    hello = array(*packed_values(HELLO._replace(highest_version=9, features=2**64 - 1)), *LATER)
    assert messages.decode_hello(hello).highest_version == 9
    assert ana.open(LUZ, RawCredentials.with_hello(LUZ, hello)).errors() == []


def test_skips_future_values_of_any_type_in_messages_and_entries(ana):
    """SPEC 13.1: the entry after it is still read."""
    luz = ana.open(LUZ)
    first, second = (packed_values(CardVersion(member.key, *NO_VERSION)) for member in (EVA, PAZ))
    for name, value in LATER_VALUES.items():
        want = array(b"\2", array(array(*first, value), array(*second)), value)
        assert len(messages.decode(want).cards) == 2, name
        luz.send_bytes(want)
        assert [card.key for card in luz.take(messages.Card) if not card.data] == [EVA.key, PAZ.key], name


def test_skips_future_values_in_every_message(ana):
    """SPEC 13.1."""
    luz = ana.open(LUZ)
    for name, (verdict, data) in vectors("messages").items():
        if verdict == "valid" and type(message := messages.decode(data)) is not messages.Refuse:
            values = packed_values(message)
            if type(message) is messages.ExitStatus:
                values += 6 * [wire.pack(0)]  # the appended values 12 to 17, which pymesh does not know
            luz.send_bytes(array(wire.pack(messages.NUMBERS[type(message)]), *values, *LATER))
            assert luz.errors() == [], name


def test_documents_with_future_values_are_used_and_forwarded_unchanged(ana):
    """SPEC 13.1."""
    luz, paz = ana.open(LUZ), ana.open(PAZ)
    card = LUZ.sign_packed(Card, packed_values(LUZ.card(software="later 2.0").body) + LATER * 10)
    beacon = LUZ.sign_packed(Beacon, packed_values(LUZ.beacon().body) + LATER)
    luz.send(messages.Card(LUZ.key, card))
    luz.send(messages.Beacon(beacon, 0))
    assert luz.errors() == []
    assert ana.members()["luz"]["software"] == documents.verify(Card, card).body.software
    assert paz.expect_beacon(LUZ)[0].data == beacon
    assert paz.ask(LUZ) == card


def test_message_of_an_unknown_type_is_ignored_without_being_read(ana):
    """SPEC 13.2. A new kind of document in such a message is not forwarded."""
    luz, paz = ana.open(LUZ), ana.open(PAZ)
    document = LUZ.key + LUZ.identity.sign(b"correomesh later", LUZ.key)
    for number in (0, 62, 63, 64, 255, 2**32, 2**64 - 1):
        for values in ([], LATER, [wire.pack(document)], [b"\xc1"], [b"\xc0\xc0"]):
            data = array(wire.pack(number), *values)
            assert messages.decode(data) is None
            luz.send_bytes(data)
        assert luz.errors() == [], number
    paz.send(messages.Want([CardVersion(EVA.key, *NO_VERSION)]))
    while (data := paz.receive_bytes()) != messages.encode(messages.Card(EVA.key, b"")):
        assert messages.decode(data) is not None


def test_accepts_unknown_status_codes(ana):
    """SPEC 5.6, 13.2."""
    luz = ana.open(LUZ)
    for code in (99, 2**64 - 1):
        luz.send(messages.AcceptStatus([messages.DomainStatus("ana.example", code)]))
        assert luz.errors() == []


@pytest.mark.parametrize("flag", [2**64 - 2, 2**64 - 1], ids=["clear", "set"])
def test_only_the_lowest_bit_of_a_flag_counts(ana, flag):
    """SPEC 4.2."""
    luz = ana.open(LUZ)
    luz.send_card(LUZ.card(relays=flag, public4="203.0.113.21"))
    assert luz.errors() == []
    assert ana.members()["luz"]["offers_relay"] == bool(flag & 1)
