# SPDX-License-Identifier: GPL-3.0-or-later
"""meshd on the wire: every row of the error table (SPEC 5.8), and the limits that trigger the errors."""

import pytest

from tests.conformance.pymesh import documents, messages, session, wire
from tests.conformance.pymesh.documents import NO_VERSION, Beacon, Card
from tests.conformance.pymesh.messages import CardVersion, Reason
from tests.conformance.rig import ANA, EVA, LUZ, MAL, PAZ, array, packed_values, vectors

pytestmark = pytest.mark.namespaces(seconds=20)

PING = messages.encode(messages.Ping())
DOMAIN = "luz.example"


def assert_protocol_error(peer, what=None):
    """Asserts that meshd sent ERROR and REFUSE 5 and then closed the connection."""
    words = peer.read_until_closed()[-2:]
    assert [type(word) for word in words] == [messages.Error, messages.Refuse], what
    assert words[0].text and words[1].reason == Reason.PROTOCOL_ERROR, what


def unknown_message(size):
    """Returns a message of exactly this size, which is at least 65,543."""
    return wire.pack([99, bytes(size - 7)])


def send_fragment(plaintext):
    return lambda peer: peer.send_frame(peer.sending.encrypt(plaintext))


def send_twice(peer):
    frame = peer.sending.encrypt(session.LAST + PING)
    peer.send_frame(frame)
    peer.send_frame(frame)


BAD_FRAMES = {
    "noise": lambda peer: peer.send_frame(bytes(40)),
    "empty-frame": lambda peer: peer.send_frame(b""),
    "replayed-frame": send_twice,
    "no-plaintext": send_fragment(b""),
    "empty-last-fragment": send_fragment(session.LAST),
    "empty-first-fragment": send_fragment(session.MORE),
    "unknown-mark": send_fragment(b"\2" + PING),
    "too-long": lambda peer: peer.send_bytes(unknown_message(session.MESSAGE_BYTES_MAX + 1)),
}


@pytest.mark.parametrize("name", BAD_FRAMES)
def test_bad_frame_is_reported_and_logged(ana, name):
    """SPEC 5.4, 5.8."""
    luz = ana.open(LUZ)
    BAD_FRAMES[name](luz)
    assert_protocol_error(luz)
    ana.wait_for_log("warning", "luz")


def test_accepts_maximum_size_message(ana):
    """SPEC 5.4, 15."""
    luz = ana.open(LUZ)
    luz.send_bytes(unknown_message(session.MESSAGE_BYTES_MAX))
    assert luz.errors() == []


def test_malformed_message_is_reported_and_logged(ana):
    """SPEC 5.8."""
    luz = ana.open(LUZ)
    luz.send_bytes(PING + PING)
    assert_protocol_error(luz)
    ana.wait_for_log("warning", "luz")


def test_message_vectors_get_expected_verdicts(ana):
    """SPEC 4.2, 5.8, 6.1, 13.1, 13.2."""
    for name, (verdict, data) in vectors("messages").items():
        luz = ana.open(LUZ)
        luz.send_bytes(data)
        if verdict == "invalid":
            assert_protocol_error(luz, name)
        elif type(messages.decode(data)) is messages.Refuse:
            assert messages.Error not in map(type, luz.read_until_closed()), name
        else:
            assert luz.errors() == [], name


def _queue(**values):
    return messages.Queue(
        0, 0, 0, False, [messages.QueuedDomain(DOMAIN, 0, 0, 0, "", 0, 0)._replace(**values)]
    )


def _listing(**values):
    return messages.QueueList(0, False, 1, [messages.Envelope("", 0, "", "", 0, "")._replace(**values)])


# name: (maximum allowed value, function that builds a message from a value)
BOUNDS = {
    "entries of a list": (512, lambda n: messages.Have([CardVersion(EVA.key, *NO_VERSION)] * n)),
    "entries of WANT": (32, lambda n: messages.Want([CardVersion(EVA.key, *NO_VERSION)] * n)),
    "seq": (2**63 - 1, lambda n: messages.Have([CardVersion(EVA.key, n, bytes(8))])),
    "age": (2**32 - 1, lambda n: messages.Beacon(LUZ.beacon().data, n)),
    "QUEUE lifetime": (2**32 - 1, lambda n: messages.Queue(n, 0, 0, False, [])),
    "QUEUE messages": (2**32 - 1, lambda n: _queue(messages=n)),
    "QUEUE KiB": (2**32 - 1, lambda n: _queue(kib=n)),
    "QUEUE arrival": (2**32 - 1, lambda n: _queue(oldest=n)),
    "QUEUE reason": (200, lambda n: _queue(reason="x" * n)),
    "QUEUE deferral": (255, lambda n: _queue(deferral=n)),
    "QUEUE reply code": (599, lambda n: _queue(reply_code=n)),
    "label": (63, lambda n: messages.Recipients("x" * n + ".example", "")),
    "domain": (253, lambda n: messages.Recipients("x" * (n - 240) + ".abcdefghi" * 24, "")),
    "RECIPIENTS": (204_800, lambda n: messages.Recipients(DOMAIN, "x" * n)),
    "ALERT_ADDRESS": (318, lambda n: messages.AlertAddress("x" * n)),
    "LIST_QUEUE id": (2**32 - 1, lambda n: messages.ListQueue(n, "")),
    "LIST_QUEUE address": (255, lambda n: messages.ListQueue(1, "x" * n)),
    "QUEUE_LIST queue id": (32, lambda n: _listing(id="x" * n)),
    "QUEUE_LIST arrival": (2**32 - 1, lambda n: _listing(arrival=n)),
    "QUEUE_LIST sender": (255, lambda n: _listing(sender="x" * n)),
    "QUEUE_LIST recipient": (255, lambda n: _listing(recipient="x" * n)),
    "QUEUE_LIST deferral": (255, lambda n: _listing(deferral=n)),
    "QUEUE_LIST reason": (199, lambda n: _listing(reason="x" * n)),
    "ERROR": (200, lambda n: messages.Error("x" * n)),
}


def is_accepted(ana, data):
    """Returns whether a session survives a message. If not, it must have ended in a protocol error."""
    luz = ana.open(LUZ)
    luz.send_bytes(data)
    if luz.survives():
        return True
    assert_protocol_error(luz, data[:60])
    return False


def is_well_formed(data):
    try:
        messages.decode(data)
    except wire.Malformed:
        return False
    return True


def test_message_limits_match_spec(ana):
    """SPEC 3.1, 5.8, 6.1, 6.3."""
    wrong = {}
    for name, (bound, make) in BOUNDS.items():
        at, beyond = messages.encode(make(bound)), messages.encode(make(bound + 1))
        assert is_well_formed(at) and not is_well_formed(beyond), name
        if (verdicts := (is_accepted(ana, at), is_accepted(ana, beyond))) != (True, False):
            wrong[name] = verdicts
    assert not wrong


def test_implementations_agree_on_domain_syntax(ana):
    """SPEC 3.1."""
    valid = ["a.b", "1.example", "xn--nxa.example", "a--b.example", "abc--d.example", "a.1b", "a.0xg"]
    invalid = ["example", "a.example.", ".a.example", "a..example", "A.example", "a_b.example", "ñ.example"]
    invalid += [
        "-a.example",
        "a-.example",
        "ab--c.example",
        "a.1",
        "a.0x1f",
        "a.0x",
        "a b.example",
        "a\0.b",
        "",
    ]
    packed = {domain: messages.encode(messages.Recipients(domain, "")) for domain in valid + invalid}
    assert [domain for domain, data in packed.items() if is_well_formed(data)] == valid
    assert [domain for domain, data in packed.items() if is_accepted(ana, data)] == valid


def test_rejects_wrong_value_type_in_every_message(ana):
    """SPEC 4.2, 5.8: nil in place of each value of each valid vector, and the last value left out."""
    accepted = []
    for name, (verdict, data) in vectors("messages").items():
        if verdict == "valid" and "later" not in name:
            message = messages.decode(data)
            values = [wire.pack(messages.NUMBERS[type(message)]), *packed_values(message)]
            variants = [[*values[:n], b"\xc0", *values[n + 1 :]] for n in range(len(values))] + [values[:-1]]
            accepted += [(name, n) for n, variant in enumerate(variants) if is_accepted(ana, array(*variant))]
    assert not accepted


def test_rejects_huge_length_prefix(ana):
    """SPEC 5.8."""
    for head in (b"\xdd", b"\xdf", b"\xc6", b"\xdb", b"\xc9"):
        assert not is_accepted(ana, array(b"\5", head + b"\xff" * 4))


# --- documents ---


def forged(signed):
    return signed._replace(data=signed.data[:-1] + bytes([signed.data[-1] ^ 1]))


def test_bad_signature_is_a_protocol_error(ana):
    """SPEC 4.1, 5.8."""
    card, beacon = forged(LUZ.card()), forged(LUZ.beacon())
    for message in (messages.Card(LUZ.key, card.data), messages.Beacon(beacon.data, 0)):
        assert not is_accepted(ana, messages.encode(message))
    assert ana.open(LUZ).ask(LUZ) == b""


def test_signature_is_checked_before_seq(ana):
    """SPEC 4.1, 5.8."""
    luz, old = ana.open(LUZ), LUZ.card()
    luz.send_card(LUZ.card())
    luz.send_card(forged(old))
    assert_protocol_error(luz)


def test_cards_and_beacons_are_not_interchangeable(ana):
    """SPEC 4.1."""
    assert not is_accepted(ana, messages.encode(messages.Card(LUZ.key, LUZ.beacon().data)))
    assert not is_accepted(ana, messages.encode(messages.Beacon(LUZ.card().data, 0)))


INVALID_CARDS = {
    "malformed": lambda: LUZ.card(name="l.z"),
    "seq-beyond-the-limit": lambda: LUZ.card(seq=2**62 + documents.now_ms() + 3_600_000),
    "highest-seq": lambda: LUZ.card(seq=2**63 - 1),
    "other-community": lambda: LUZ.card(pools=frozenset(["mx.other.example"])),
}


@pytest.mark.parametrize("name", INVALID_CARDS)
def test_signed_invalid_card_is_dropped_reported_and_logged(ana, name):
    """SPEC 4.3, 4.4, 5.8: the session continues, and a valid card is still accepted afterward."""
    luz, valid = ana.open(LUZ), LUZ.card()
    luz.send_card(INVALID_CARDS[name]())
    assert len(luz.errors()) == 1
    ana.wait_for_log("warning", "luz")
    assert luz.ask(LUZ) == b""
    luz.send_card(valid)
    assert luz.ask(LUZ) == valid.data


def test_signed_invalid_beacon_is_dropped_and_reported(ana):
    """SPEC 4.3, 5.8."""
    for values in ({"queued": 256}, {"seq": 2**63 - 1}, {"reached": {b"abc"}}):
        luz = ana.open(LUZ)
        luz.send_beacon(LUZ.beacon(**values))
        assert len(luz.errors()) == 1, values
    assert all(LUZ.key not in beacon.data for beacon in ana.open(PAZ).take(messages.Beacon))


def test_silently_drops_unwanted_documents(ana):
    """SPEC 5.8, 7.3: this includes forged documents from unknown or blocked authors."""
    luz, old, current = ana.open(LUZ), LUZ.card(), LUZ.card(ANA, MAL)
    luz.send_card(current)
    for card in (old, current, EVA.card(), MAL.card(LUZ)):
        luz.send_card(card)
        assert luz.errors() == [], card.body.name
    for card in (EVA.card(), MAL.card(LUZ)):
        luz.send_card(forged(card))
        assert luz.errors() == [], card.body.name
    for unreadable in (b"x", bytes(200)):
        luz.send(messages.Card(LUZ.key, unreadable))
        luz.send(messages.Beacon(unreadable, 0))
    assert luz.errors() == []
    assert [luz.ask(member) for member in (LUZ, EVA, MAL)] == [current.data, b"", b""]


@pytest.mark.parametrize(
    "file, kind, author", [("cards", Card, LUZ), ("beacons", Beacon, ANA)], ids=["cards", "beacons"]
)
def test_rejects_invalid_document_vectors(ana, file, kind, author):
    """SPEC 4.2, 5.8. The beacon vectors use ana's key and would be stale, so luz re-signs them."""
    for name, (verdict, data) in vectors(file).items():
        if verdict == "valid" or documents.author_of(data) != author.key:
            continue
        luz = ana.open(LUZ)
        if kind is Card:
            luz.send(messages.Card(LUZ.key, data))
        else:
            body, is_signed = data[:-64].replace(ANA.key, LUZ.key), author.identity.sign(
                kind.CONTEXT, data[:-64]
            )
            signature = LUZ.identity.sign(kind.CONTEXT, body) if data.endswith(is_signed) else data[-64:]
            luz.send(messages.Beacon(body + signature, 0))
        luz.expect(messages.Error)
    assert ana.open(LUZ).ask(LUZ) == b""


def test_error_is_logged_without_its_control_characters_and_not_answered(ana):
    """SPEC 5.8, 12.2."""
    luz = ana.open(LUZ)
    luz.send(messages.Error("a complaint\x1b[2J\nof two lines"))
    assert luz.errors() == []
    line = ana.wait_for_log("luz", "a complaint")
    assert "\x1b" not in line and "of two lines" in line


def test_ignores_queue_report_from_unselected_friend(ana):
    """SPEC 5.8, 6.1."""
    luz = ana.open(LUZ)
    luz.send_card(LUZ.card())
    luz.send(_queue(messages=5, reason="a false report"))
    assert luz.errors() == []
    assert "a false report" not in str([ana.query("status"), ana.query("queue")])
