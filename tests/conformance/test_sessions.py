# SPDX-License-Identifier: GPL-3.0-or-later
"""meshd on the wire: the handshake, refusals and duplicate sessions."""

import os
import select

import pytest

from tests.conformance.pymesh import documents, messages, noise
from tests.conformance.pymesh.messages import Reason
from tests.conformance.rig import (
    ANA,
    CLOSED,
    EVA,
    HELLO,
    LUZ,
    MAL,
    PAZ,
    POOL,
    POOLS,
    ROSA,
    RawCredentials,
    Peer,
    vectors,
)

pytestmark = pytest.mark.namespaces(seconds=15)

OTHER_POOLS = frozenset(["mx.other.example"])


def test_responder_proves_key_and_announces_features(ana):
    """SPEC 5.2, 5.3, 5.5."""
    peer = ana.open(LUZ)
    assert peer.key == ANA.key
    assert (peer.hello.lowest_version, peer.hello.highest_version, peer.hello.pools) == (1, 1, POOLS)
    assert peer.hello.features == messages.features(messages.TYPES.values())
    assert peer.hello.software.startswith("meshd ")


def test_static_key_is_shared_by_sessions_and_changes_on_restart(ana):
    """SPEC 5.2."""
    before = ana.open(LUZ).static
    assert ana.open(PAZ).static == before
    ana.stop()
    ana.start()
    assert ana.open(LUZ).static != before


def test_only_the_key_authenticates(ana):
    """SPEC 5.1: luz comes from eva's address, and eva from luz's."""
    assert ana.open(EVA, LUZ.credentials).errors() == []
    assert ana.call(LUZ, EVA.credentials).refusal() == Reason.NOT_A_FRIEND


def test_payload_of_message_1_is_ignored(ana):
    """SPEC 5.2."""
    peer, handshake = ana.connect(LUZ), noise.Handshake(True, LUZ.credentials.static, os.urandom(32))
    peer.send_frame(handshake.write(b"of a later version"))
    handshake.read(peer.receive_frame())
    peer.send_frame(handshake.write(LUZ.credentials.proof()))
    peer.sending, peer.receiving = handshake.split()
    assert type(peer.receive()) is messages.Ping


_PROOF, _STATIC = LUZ.credentials.proof(), LUZ.credentials.static
_HELLO = messages.encode_hello(HELLO)
BAD_PROOFS = {
    "replayed-with-another-static-key": RawCredentials(bytes([7]) * 32, _PROOF),
    "signed-by-another-key": RawCredentials(EVA.credentials.static, LUZ.key + EVA.credentials.proof()[32:]),
    "signed-as-a-card": RawCredentials(
        _STATIC, LUZ.key + LUZ.identity.sign(documents.Card.CONTEXT, noise.public_key(_STATIC)) + _HELLO
    ),
    "empty": RawCredentials(_STATIC, b""),
    "without-a-hello": RawCredentials.with_hello(LUZ, b""),
    "byte-after-the-hello": RawCredentials.with_hello(LUZ, _HELLO + b"\0"),
}


@pytest.mark.parametrize("name", BAD_PROOFS)
def test_bad_proof_closes_the_connection(ana, name):
    """SPEC 5.2, 5.8."""
    assert ana.call(LUZ, BAD_PROOFS[name]).read_until_closed() == []
    ana.wait_for_log("rejected", LUZ.address)


def test_bad_first_message_closes_the_connection(ana):
    """SPEC 5.8: it is too short, or has a key of low order."""
    for frame in (b"", bytes(range(31)), bytes(32)):
        peer = ana.connect(LUZ)
        peer.send_frame(frame)
        with pytest.raises(CLOSED):
            peer.receive_frame()


def test_hello_vectors_get_expected_verdicts(ana):
    """SPEC 5.3, 5.8, 13.1."""
    for name, (verdict, hello) in vectors("hellos").items():
        peer = ana.call(LUZ, RawCredentials.with_hello(LUZ, hello))
        if verdict == "valid":
            assert type(peer.receive()) in (messages.Ping, messages.Refuse), name
        else:
            assert peer.read_until_closed() == [], name


@pytest.mark.parametrize(
    "member, hello, reason",
    [
        (MAL, {"lowest_version": 2, "highest_version": 2, "pools": OTHER_POOLS}, Reason.BLOCKED),
        (EVA, {"lowest_version": 2, "highest_version": 2, "pools": OTHER_POOLS}, Reason.NOT_A_FRIEND),
        (LUZ, {"lowest_version": 2, "highest_version": 2, "pools": OTHER_POOLS}, Reason.NO_COMMON_VERSION),
        (LUZ, {"lowest_version": 0, "highest_version": 0}, Reason.NO_COMMON_VERSION),
        (LUZ, {"pools": OTHER_POOLS}, Reason.OTHER_COMMUNITY),
    ],
    ids=["blocked", "no-friend", "later-version", "earlier-version", "other-community"],
)
def test_refusal_carries_only_first_applicable_reason(ana, member, hello, reason):
    """SPEC 5.5, 5.6, 13.3."""
    assert ana.call(member, **hello).read_until_closed() == [(reason,)]


def test_accepts_overlapping_versions_and_overlapping_or_empty_pools(ana):
    """SPEC 4.4, 5.3."""
    assert ana.open(LUZ, lowest_version=0, highest_version=2**32 - 1).errors() == []
    assert ana.open(PAZ, pools=OTHER_POOLS | {POOL}).errors() == []
    assert ana.open(ROSA, pools=frozenset()).errors() == []


def test_friends_friend_is_admitted_but_gets_no_session(ana):
    """SPEC 5.6, 7.1."""
    luz = ana.open(LUZ)
    luz.send_card(LUZ.card(ANA, EVA))
    luz.supply(EVA.card(LUZ))
    ana.wait_for_member("eva")
    assert ana.call(EVA).refusal() == Reason.NOT_A_FRIEND


@pytest.mark.parametrize("features", [messages.features(messages.MANDATORY), 0])
def test_sends_only_messages_that_peer_supports(ana, features):
    """SPEC 5.3: ERROR is omitted here. PING and REFUSE are sent regardless of the feature bits."""
    luz = ana.open(LUZ, features=features)
    luz.send_bytes(b"\x90")
    assert luz.refusal() == Reason.PROTOCOL_ERROR
    assert {type(message) for message in luz.received} <= set(messages.MANDATORY)


# --- established sessions ---


def test_session_ends_when_the_friendship_does(ana):
    """SPEC 5.5, 5.6."""
    luz, paz = ana.open(LUZ), ana.open(PAZ)
    ana.set_friends([ROSA], blocked=[PAZ])
    ana.query("reload")
    assert (luz.refusal(), paz.refusal()) == (Reason.NOT_A_FRIEND, Reason.BLOCKED)


def test_sends_stopping_on_shutdown(ana):
    """SPEC 5.5."""
    luz = ana.open(LUZ)
    ana.stop()
    assert luz.refusal() == Reason.STOPPING


def test_any_refusal_ends_the_session_and_gets_no_answer(ana):
    """SPEC 5.5, 5.6."""
    for reason in (*Reason, 99, 2**64 - 1):
        luz = ana.open(LUZ)
        luz.send(messages.Refuse(reason))
        assert not {type(message) for message in luz.read_until_closed()} & {messages.Refuse, messages.Error}


def test_message_can_come_in_fragments_of_one_byte(ana):
    """SPEC 5.4."""
    luz, card = ana.open(LUZ), LUZ.card()
    luz.send_bytes(messages.encode(messages.Card(LUZ.key, card.data)), fragment_bytes=1)
    assert luz.ask(LUZ) == card.data


# --- meshd as the initiator ---


def test_initiator_proves_its_key_and_waits_for_the_ping(stopped):
    """SPEC 5.1, 5.2, 5.5."""
    listener = stopped.listen(LUZ)
    stopped.start()
    luz = stopped.answer(listener, LUZ.credentials)
    assert (luz.key, luz.connection.getpeername()[0]) == (ANA.key, ANA.address)
    assert not select.select([luz.connection], [], [], 0.5)[0]
    luz.send(messages.Ping())
    luz.expect(messages.Have)


def test_initiator_requires_ping_first(stopped):
    """SPEC 5.5, 5.8."""
    listener = stopped.listen(LUZ)
    stopped.start()
    luz = stopped.answer(listener, LUZ.credentials)
    luz.send(messages.Have([]))
    assert luz.refusal() == Reason.PROTOCOL_ERROR


def test_initiator_hides_identity_from_unexpected_key(stopped):
    """SPEC 5.2: even if the key belongs to another friend."""
    listener = stopped.listen(LUZ)
    stopped.start()
    with listener.accept()[0] as connection, pytest.raises(CLOSED):
        Peer(connection, is_initiator=False).shake_hands(PAZ.credentials)


@pytest.mark.parametrize(
    "hello, reason",
    [
        ({"lowest_version": 2, "highest_version": 3}, Reason.NO_COMMON_VERSION),
        ({"pools": OTHER_POOLS}, Reason.OTHER_COMMUNITY),
    ],
    ids=["version", "community"],
)
def test_initiator_refuses_incompatible_peer(stopped, hello, reason):
    """SPEC 5.5, 5.6."""
    listener = stopped.listen(LUZ)
    stopped.start()
    luz = stopped.answer(listener, LUZ.credentials._replace(hello=HELLO._replace(**hello)))
    luz.send(messages.Ping())
    assert luz.read_until_closed() == [(reason,)]


def test_card_can_change_dialed_port_but_not_host(ana):
    """SPEC 5.1."""
    elsewhere, port = EVA.address, 10656
    decoy, listener = ana.listen(LUZ, elsewhere, port), ana.listen(LUZ, port=port)
    luz = ana.open(LUZ)
    luz.send_card(LUZ.card(vpn_address=elsewhere, port=port))
    luz.send(messages.Refuse(Reason.STOPPING))
    assert ana.answer(listener, LUZ.credentials).key == ANA.key
    assert not select.select([decoy], [], [], 0)[0]


# --- two sessions ---


def test_newer_session_from_same_initiator_wins(ana):
    """SPEC 5.7."""
    for member in (LUZ, PAZ):
        earlier, later = ana.open(member), ana.open(member)
        assert earlier.refusal() == Reason.DUPLICATE
        assert later.errors() == []


def dialed_by_meshd(stopped, member):
    """Returns a session initiated by meshd that is still waiting for the member's PING."""
    listener = stopped.listen(member)
    stopped.start()
    return stopped.answer(listener, member.credentials)


@pytest.mark.parametrize("is_meshds_first", [True, False], ids=["meshd-first", "friend-first"])
@pytest.mark.parametrize("member", [LUZ, PAZ], ids=["lower-key", "higher-key"])
def test_lower_key_wins_simultaneous_open(stopped, member, is_meshds_first):
    """SPEC 5.7."""
    assert LUZ.key < ANA.key < PAZ.key
    meshds = dialed_by_meshd(stopped, member)
    if is_meshds_first:
        meshds.send(messages.Ping())
        meshds.expect(messages.Have)
        friends = stopped.call(member)
    else:
        friends = stopped.open(member)
        meshds.send(messages.Ping())
    stays, goes = (friends, meshds) if member is LUZ else (meshds, friends)
    assert goes.refusal() == Reason.DUPLICATE
    assert stays.errors() == []


def test_friend_that_has_restarted_replaces_its_old_session(stopped):
    """SPEC 5.7: although its key is the higher one."""
    old = dialed_by_meshd(stopped, PAZ)
    old.send(messages.Ping())
    old.expect(messages.Have)
    new = stopped.open(PAZ, PAZ.credentials._replace(static=os.urandom(32)))
    assert old.refusal() == Reason.DUPLICATE
    assert new.errors() == []
