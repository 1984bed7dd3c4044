# SPDX-License-Identifier: GPL-3.0-or-later
"""meshd on the wire: which documents it stores, which it prefers, and how it passes them on."""

import re
import time

import pytest

from tests.conformance.pymesh import documents, messages, names, wire
from tests.conformance.pymesh.documents import NO_VERSION, Beacon, Card
from tests.conformance.pymesh.messages import CardVersion
from tests.conformance.rig import ANA, EVA, LUZ, MAL, PAZ, POOLS, PORT, ROSA, TEO, packed_values, vectors
from tests.support.sandbox import read, wait_until

pytestmark = pytest.mark.sandbox(seconds=30)


def offer(*cards):
    return messages.Have([CardVersion(card.body.key, *card.version) for card in cards])


def twins(make):
    """Returns two documents with the same `seq`, lower hash first. `make` is Member.card or Member.beacon."""
    seq, flag = documents.now_ms() + 1000, "dynamic" if make.__name__ == "card" else "full"
    return sorted((make(seq=seq, **{flag: value}) for value in (False, True)), key=lambda each: each.version)


def test_offers_card_and_sends_beacon_at_session_start(ana):
    """SPEC 4.1, 4.2, 6.3, 7.1, 7.4."""
    luz = ana.open(LUZ)
    (entry,) = luz.expect(messages.Have).cards
    beacon, _ = luz.expect_beacon(ANA)
    card = documents.verify(Card, luz.ask(ANA))
    assert entry.key == ANA.key and entry.version <= card.version
    assert (
        documents.sign(ANA.identity, card.body) == card
        and documents.sign(ANA.identity, beacon.body) == beacon
    )
    assert (card.body.name, card.body.vpn_address, card.body.port) == ("ana", ANA.address, PORT)
    assert (card.body.friends, card.body.pools) == ({LUZ.key, PAZ.key, ROSA.key}, POOLS)
    assert card.body.software == luz.hello.software


def test_answers_each_want_entry_with_card_then_beacon(ana):
    """SPEC 6.3."""
    luz, card, beacon = ana.open(LUZ), LUZ.card(), LUZ.beacon()
    luz.send_beacon(beacon)  # also accepted before its card
    luz.send_card(card)
    assert luz.errors() == []
    paz = ana.open(PAZ)
    paz.take(messages.Beacon)
    versions = (NO_VERSION, card.version, (card.version.seq + 1, bytes(8)), (card.version.seq, bytes(8)))
    paz.send(messages.Want([CardVersion(LUZ.key, *version) for version in versions]))
    assert [answer.data for answer in paz.take(messages.Card) if answer.key == LUZ.key] == [
        card.data,
        b"",
        b"",
        card.data,
    ]
    assert beacon.data in [message.data for message in paz.take(messages.Beacon)]


def test_requests_only_newer_cards_of_members(ana):
    """SPEC 6.3, 7.3."""
    luz, old, current, of_paz = ana.open(LUZ), LUZ.card(), LUZ.card(), PAZ.card()
    luz.send_card(current)
    luz.send(offer(old, current, EVA.card(), MAL.card(), of_paz))
    assert luz.expect(messages.Want).cards == ((PAZ.key, *NO_VERSION),)
    luz.send_card(of_paz)
    luz.send(offer(LUZ.card()))
    assert luz.expect(messages.Want).cards == ((LUZ.key, *current.version),)


def test_requests_at_most_32_cards_at_a_time(ana):
    """SPEC 6.3."""
    luz, keys = ana.open(LUZ), {names.Identity(bytes([number]) * 32).key for number in range(40)}
    luz.send_card(LUZ.card(friends=frozenset({ANA.key, *keys})))
    luz.send(messages.Have([CardVersion(key, 1, bytes(8)) for key in keys]))
    first, *others = luz.expect(messages.Want).cards
    for entry in others:
        luz.send(messages.Card(entry.key, b""))
    time.sleep(1)
    assert luz.take(messages.Want) == []
    luz.send(messages.Card(first.key, b""))
    assert {entry.key for entry in (first, *others, *luz.expect(messages.Want).cards)} == keys


def test_remembers_offer_until_author_is_introduced(ana):
    """SPEC 6.3."""
    luz, card = ana.open(LUZ), LUZ.card(ANA, EVA)
    luz.send(offer(EVA.card(LUZ), card))
    assert [entry.key for entry in luz.expect(messages.Want).cards] == [LUZ.key]
    luz.send_card(card)
    assert [entry.key for entry in luz.expect(messages.Want).cards] == [EVA.key]


def test_small_card_is_pushed_and_a_large_one_is_offered(ana):
    """SPEC 5.4, 6.3."""
    luz, paz = ana.open(LUZ), ana.open(PAZ)
    small, large = LUZ.card(), LUZ.card(domains={f"domain{number}.example" for number in range(10_000)})
    luz.send_card(small)
    paz.expect(messages.Card, lambda message: message.data == small.data)
    luz.send_card(large)
    paz.expect(messages.Have, lambda have: (LUZ.key, *large.version) in have.cards)
    assert all(message.key != LUZ.key for message in paz.take(messages.Card) + luz.take(messages.Card))
    assert paz.ask(LUZ) == large.data


@pytest.mark.parametrize("kind", [Card, Beacon])
def test_enforces_document_size_limit(ana, kind):
    """SPEC 4.1, 7.2."""

    def padded(size):
        values = packed_values((LUZ.card() if kind is Card else LUZ.beacon()).body)
        excess = len(LUZ.sign_packed(kind, [*values, wire.pack(bytes(size))])) - size
        data = LUZ.sign_packed(kind, [*values, wire.pack(bytes(size - excess))])
        assert len(data) == size
        return messages.Card(LUZ.key, data) if kind is Card else messages.Beacon(data, 0)

    luz, largest = ana.open(LUZ), padded(kind.BYTES_MAX)
    luz.send(largest)
    assert luz.errors() == []
    luz.send(padded(kind.BYTES_MAX + 1))
    luz.expect(messages.Error)
    paz = ana.open(PAZ)
    assert (paz.ask(LUZ) if kind is Card else paz.expect_beacon(LUZ)[0].data) == largest.data


def test_stores_valid_card_vectors(ana):
    """SPEC 4.2, 4.3: from the oldest to the newest."""
    cards = (
        documents.verify(Card, data) for verdict, data in vectors("cards").values() if verdict == "valid"
    )
    luz = ana.open(LUZ)
    for card in sorted(cards, key=lambda card: card.version):
        if documents.is_seq_plausible(card.body.seq) and documents.share_community(card.body.pools, POOLS):
            luz.send_card(card)
            luz.expect_card(LUZ, lambda held, card=card: held == card)
    assert luz.errors() == []


# --- seq ---


def test_higher_seq_wins_regardless_of_clock(ana):
    """SPEC 4.3."""
    luz = ana.open(LUZ)
    for seq in (1, 2**62, 2**62 + documents.now_ms() - 1000):
        luz.send_card(card := LUZ.card(seq=seq))
        luz.send_card(LUZ.card(seq=seq - 1))
        assert luz.ask(LUZ) == card.data


def test_cards_with_equal_seq_converge_on_higher_hash(ana):
    """SPEC 4.3, 6.3."""
    luz, paz, (lower, higher) = ana.open(LUZ), ana.open(PAZ), twins(LUZ.card)
    luz.send_card(lower)
    assert luz.errors() == []
    paz.send(offer(higher))
    assert paz.expect(messages.Want).cards == ((LUZ.key, *lower.version),)
    paz.send_card(higher)
    luz.expect(messages.Have, lambda have: (LUZ.key, *higher.version) in have.cards)
    luz.send_card(lower)
    assert luz.ask(LUZ, lower.version) == higher.data


def test_beacons_with_equal_seq_converge_on_higher_hash(ana):
    """SPEC 4.3."""
    luz, (lower, higher) = ana.open(LUZ), twins(LUZ.beacon)
    for beacon in (lower, higher, lower):
        luz.send_beacon(beacon)
    assert luz.errors() == []
    assert ana.open(PAZ).expect_beacon(LUZ)[0] == higher


@pytest.mark.parametrize("ahead_ms", [86_400_000, 2**62 - 1000], ids=["a-day-ahead", "at-the-limit"])
def test_supersedes_newer_document_signed_with_its_key(ana, ahead_ms):
    """SPEC 4.3. The new `seq` must be acceptable to other members."""
    luz, seq = ana.open(LUZ), documents.now_ms() + ahead_ms
    luz.send_card(ANA.card(LUZ, seq=seq, name="clone"))
    card = luz.expect_card(ANA, lambda card: card.body.seq > seq)
    assert card.body.name == "ana" and documents.is_seq_plausible(card.body.seq)
    luz.send_beacon(ANA.beacon(seq=seq + 500, draining=True))
    beacon, _ = luz.expect_beacon(ANA, lambda beacon: beacon.body.seq > seq + 500)
    assert not beacon.body.draining and documents.is_seq_plausible(beacon.body.seq)


def test_fetches_and_supersedes_newer_copy_of_its_card(ana):
    """SPEC 4.3, 12.1. This is how a member recovers its last `seq` after losing its state."""
    luz, lost = ana.open(LUZ), ANA.card(LUZ, seq=documents.now_ms() + 86_400_000)
    luz.supply(lost)
    luz.expect_card(ANA, lambda card: card.version > lost.version)


def test_eventually_accepts_newest_document_in_flood(ana):
    """SPEC 7.3."""
    luz, paz = ana.open(LUZ), ana.open(PAZ)
    for _ in range(50):
        luz.send_card(card := LUZ.card())
        luz.send_beacon(beacon := LUZ.beacon())
    paz.expect_beacon(LUZ, lambda held: held == beacon)
    paz.expect_card(LUZ, lambda held: held == card)


# --- members ---


def test_member_is_admitted_only_if_both_cards_agree(ana):
    """SPEC 7.1, 7.3: eva starts as a candidate, so she cannot introduce teo."""
    luz, one_sided, of_teo = ana.open(LUZ), EVA.card(TEO), TEO.card(EVA)
    luz.send_card(LUZ.card(ANA, EVA))
    luz.supply(one_sided)
    time.sleep(1)  # let meshd process the card
    luz.send_card(of_teo)
    assert (luz.ask(EVA), luz.ask(TEO)) == (one_sided.data, b"")
    assert not {"eva", "teo"} & ana.members().keys()
    luz.supply(EVA.card(LUZ, TEO))
    luz.supply(of_teo)
    assert [ana.wait_for_member(name)["distance"] for name in ("luz", "eva", "teo")] == [1, 2, 3]


def test_does_not_forward_candidate_documents_until_admitted(ana):
    """SPEC 7.3."""
    luz, paz, beacon = ana.open(LUZ), ana.open(PAZ), EVA.beacon()
    luz.send_card(LUZ.card(ANA, EVA))
    luz.supply(EVA.card())
    luz.send_card(EVA.card(TEO))
    luz.send_beacon(beacon)
    time.sleep(1)
    assert not [each for each in paz.take(messages.Beacon) if each.data == beacon.data]
    assert not [each for each in paz.take(messages.Card) if each.key == EVA.key]
    assert not [each for have in paz.take(messages.Have) for each in have.cards if each.key == EVA.key]
    luz.send_card(EVA.card(LUZ))
    paz.expect(messages.Have, lambda have: EVA.key in [each.key for each in have.cards])
    assert paz.ask(EVA)
    paz.expect_beacon(EVA)


def test_blocked_key_is_not_admitted_and_cannot_introduce_members(ana):
    """SPEC 7.1. teo, who is listed in the same card, is admitted."""
    luz = ana.open(LUZ)
    luz.send_card(LUZ.card(ANA, MAL, TEO))
    luz.supply(TEO.card(LUZ))
    luz.send_card(MAL.card(LUZ, EVA))
    ana.wait_for_member("teo")
    luz.send_card(EVA.card(MAL))
    assert (luz.ask(MAL), luz.ask(EVA)) == (b"", b"")
    assert not {"mal", "eva"} & ana.members().keys()


def test_rejects_forwarded_card_from_another_community(ana):
    """SPEC 4.4. A card without a pool is accepted."""
    luz = ana.open(LUZ)
    luz.send_card(LUZ.card(ANA, EVA, TEO))
    luz.supply(EVA.card(LUZ, pools=frozenset(["mx.other.example"])))
    luz.supply(TEO.card(LUZ, pools=frozenset()))
    assert len(luz.errors()) == 1
    ana.wait_for_member("teo")
    assert luz.ask(EVA) == b"" and "eva" not in ana.members()


# --- ages ---


def test_forwards_beacon_with_increasing_age(ana):
    """SPEC 6.3, 7.4."""
    luz, paz, beacon = ana.open(LUZ), ana.open(PAZ), LUZ.beacon()
    began = time.monotonic()
    luz.send_beacon(beacon, age_ms=100_000)
    forwarded, age_ms = paz.expect_beacon(LUZ)
    assert forwarded == beacon and age_ms >= 100_000
    assert beacon.data not in [message.data for message in luz.take(messages.Beacon)]
    time.sleep(1.5)
    _, age_ms = ana.open(ROSA).expect_beacon(LUZ)
    assert 101_000 <= age_ms <= 101_000 + 1000 * (time.monotonic() - began)


def test_maximum_age_does_not_wrap(ana):
    """SPEC 7.4."""
    luz = ana.open(LUZ)
    luz.send_beacon(LUZ.beacon(), age_ms=2**32 - 1)
    assert luz.errors() == []
    time.sleep(0.1)
    assert ana.open(PAZ).expect_beacon(LUZ)[1] == 2**32 - 1


def test_uses_lowest_age_but_at_least_time_since_first_arrival(ana):
    """SPEC 7.4."""
    luz, paz, beacon = ana.open(LUZ), ana.open(PAZ), LUZ.beacon()
    luz.send_beacon(beacon, age_ms=1_000_000)
    assert paz.expect_beacon(LUZ)[1] >= 1_000_000
    luz.send_beacon(beacon, age_ms=2_000_000)
    time.sleep(1.5)
    luz.send_beacon(beacon, age_ms=0)
    assert 1000 <= paz.expect_beacon(LUZ)[1] < 300_000


def test_introduced_members_cannot_inflate_the_member_list(ana):
    def listed():
        found = {each["name"]: each for each in ana.query("members")}
        return {"eva", "teo"} <= found.keys() and found

    luz, domains = ana.open(LUZ), {f"d{number}.test" for number in range(5000)}
    luz.send_card(LUZ.card(ANA, EVA, TEO, domains=domains))
    luz.supply(EVA.card(LUZ, domains=domains))
    luz.supply(TEO.card(LUZ, domains=set(sorted(domains)[:100])))
    members = wait_until("all are admitted", listed)
    assert [len(members[name]["domains"]) for name in ("luz", "teo")] == [5000, 100]
    assert len(members["eva"]["domains"]) < 1000
    assert len(members["eva"]["domains"]) + members["eva"]["omitted_domains"] == 5000
    assert set(ana.query("find", "eva")[0]["domains"]) == domains


def set_log_level(meshd, level):
    meshd.write("meshd.conf", f"{meshd.settings}log_level {level}\n")
    meshd.query("reload")


def debug_lines(meshd):
    return re.findall(r"^debug: (.*)", read(meshd.LOG), re.M)


def test_debug_log_follows_a_card_and_quotes_no_peer(ana):
    luz, paz, card = ana.open(LUZ), ana.open(PAZ), LUZ.card()
    assert luz.survives() and debug_lines(ana) == []
    set_log_level(ana, "debug")
    luz.send_card(card)
    luz.send(messages.AlertAddress("private@luz.example"))
    luz.send(messages.Error("private\ndebug: private"))
    luz.send_bytes(b"\x91\x3f")  # a message of type 63
    assert luz.survives() and paz.ask(LUZ) == card.data
    for hop in ("received peer=luz", "sent peer=paz"):
        ana.wait_for_log(hop, "type=CARD author=luz", f"version={card.body.seq}")
    for kind in ("ALERT_ADDRESS", "ERROR", "unknown"):
        ana.wait_for_log("received peer=luz", f"type={kind}")
    set_log_level(ana, "info")
    lines = debug_lines(ana)
    assert luz.survives() and debug_lines(ana) == lines
    assert not any("private" in line for line in lines)
    assert not {event["line"] for event in ana.query("log")} & set(lines)


def test_debug_log_names_what_changed(ana):
    def wait_for_change(document, text):
        line = ana.wait_for_log("accepted author=luz", f"version={document.body.seq} ")
        assert line.rstrip().endswith(f"version={document.body.seq} {text}")

    luz, many = ana.open(LUZ), {f"{name}.example" for name in "bcdef"}
    set_log_level(ana, "debug")
    for fields, text in (
        ({"domains": {"a.example"}}, "changed=all added=a.example"),
        ({"domains": {"b.example"}}, "changed=domains added=b.example removed=a.example"),
        ({"domains": {"b.example"}, "name": "private", "software": "private"}, "changed=name,software"),
        (
            {"domains": many},
            "changed=name,domains,software added=c.example added=d.example added=e.example more=1",
        ),
    ):
        luz.send_card(card := LUZ.card(**fields))
        wait_for_change(card, text)
    for fields, text in (({}, "changed=all"), ({}, "changed=none"), ({"draining": True}, "changed=draining")):
        luz.send_beacon(beacon := LUZ.beacon(**fields))
        wait_for_change(beacon, text)
    assert not any("private" in line for line in debug_lines(ana))


def test_members_gives_every_field_of_the_card_and_the_beacon(ana):
    luz, key16 = ana.open(LUZ), ana.query("find", "ana")[0]["key"][:16]
    card = LUZ.card(
        domains={"a.example", "b.example"}, selected={ANA.key[:10]}, left_out={ANA.key[:10]}, relays=True
    )
    luz.send_card(card)
    luz.send_beacon(LUZ.beacon(draining=True, mail_up=True))
    assert luz.survives()
    (member,) = ana.query("find", "luz")
    shown = member["gossip"]
    assert member["is_draining"] and not member["is_mta_down"] and shown["beacon"]["draining"]
    assert (len(shown["card"]), len(shown["beacon"])) == (len(Card._fields), len(Beacon._fields))
    assert (shown["card"]["key"], shown["card"]["seq"]) == (member["key"], card.body.seq)
    assert (shown["card"]["domains"], shown["card"]["left_out"]) == (["a.example", "b.example"], [key16])

    luz.connection.close()
    ana.wait_for_log("peer down member=luz")
    (member,) = ana.query("find", "luz")
    assert member["gossip"]["beacon"] is None and "is_draining" not in member


def test_debug_log_counts_what_it_drops_and_crowds_out_no_event(ana):
    flood, luz = 3000, ana.open(LUZ)
    set_log_level(ana, "debug")
    for _ in range(flood):
        luz.send(messages.Ping())
    assert luz.survives()
    ana.open(PAZ)
    ana.wait_for_log("peer up member=paz")
    ana.wait_for_log("debug lines dropped")
    ana.stop()
    shown = sum("received peer=luz" in line and "type=PING" in line for line in debug_lines(ana))
    dropped = sum(map(int, re.findall(r"debug lines dropped count=(\d+)", read(ana.LOG))))
    assert 900 < shown < flood <= shown + dropped < flood + 200
