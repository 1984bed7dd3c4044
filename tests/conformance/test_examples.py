# SPDX-License-Identifier: GPL-3.0-or-later
"""Extracts the examples from SPEC.md and checks them against pymesh."""

import re
import subprocess
import time
from fractions import Fraction

import dns.zone

from tests.conformance.pymesh import membership, messages, names, routes, signer, zone
from tests.conformance.pymesh.documents import Card
from tests.conformance.pymesh.probe import Reach, State
from tests.conformance.rig import ANA, LUZ
from tests.support.build import SOURCE

SPEC = (SOURCE / "SPEC.md").read_text()
POOL, PIN = "mx.libre.example", bytes(32)


def rule(number):
    return re.search(rf"^### {re.escape(number)} .*?(?=^##)", SPEC, re.M | re.S)[0]


def table_of(number):
    """Returns the cells of the only table in a SPEC section, without the header."""
    return [line.split("|")[1:-1] for line in rule(number).splitlines() if line.startswith("|")][2:]


def bytes_in(number):
    return [bytes.fromhex(text) for text in re.findall(r"`((?:[0-9a-f]{2} )+[0-9a-f]{2})`", rule(number))]


def test_names():
    """SPEC 3.4, 3.5."""
    assert f"`{names.pool_name(LUZ.key, POOL)}`" in rule("3.4")
    assert f"`{names.host_name('luz', LUZ.key, POOL)}`" in rule("3.4")
    assert f"`{names.host_name('_La__Luz', LUZ.key, POOL).partition('.')[0]}`" in rule("3.4")
    assert names.KeyLine.parse(re.search("correomesh1 luz .*", rule("3.5"))[0]).key == LUZ.key


def test_encodings():
    """SPEC 5.3, 5.4, 6.1."""
    features = messages.features(messages.MANDATORY)
    assert bytes_in("5.3") == [messages.encode_hello(messages.Hello(1, 1, features, "x", frozenset()))]
    assert bytes_in("5.4")[0] == messages.encode(messages.Ping())
    status = messages.AcceptStatus([messages.DomainStatus("a.b", 3)])
    assert bytes_in("6.1") == [messages.encode(messages.Refuse(4)), messages.encode(status)]


def test_shares():
    """SPEC 7.2: each of eva's invented members invents four more, so that not all are admitted."""
    invented = [f"eva {i}" for i in range(255)]
    friends = {"ana": {"luz", "eva"}, "luz": {"ana", "rosa"}, "rosa": {"luz"}, "eva": {"ana", *invented}}
    for key in invented:
        friends[key] = {"eva", *(f"{key} {i}" for i in range(4))}
        friends.update({f"{key} {i}": {key} for i in range(4)})
    shares = membership.shares(
        "ana", friends["ana"], lambda key: Card(key, 0, "", "", 1, friends=friends[key])
    )
    assert [shares[key] for key in ("ana", "luz", "rosa", "eva")] == [Fraction(1, n) for n in (3, 6, 6, 768)]
    assert len(shares) == 1024 and sum(shares.values()) <= 1


def test_member_selection_from_mx_records():
    """SPEC 8.3."""
    records = {(int(preference), host) for preference, host in re.findall(r"MX (\d+) (\S+)\.", rule("8.3"))}
    luz, ana = names.key16(LUZ.key), names.key16(ANA.key)
    assert routes.named_member(records, {POOL}, {ANA.key}) == luz
    tied = {(50, host) for _, host in records}
    assert routes.named_member(tied, {POOL}, {LUZ.key, ANA.key}) == luz
    assert routes.named_member(tied, {POOL}, {ANA.key}) == ana


def test_publishers_decision():
    """SPEC 10.4."""
    relays = ("ana", "eva", "paz", "rosa")
    found = {"R": Reach.REACHED, "s": Reach.SILENT, "x": Reach.WRONG_HOST}
    for probes, row in zip(("RRRR", "RRsR", "RssR", "sssR", "RsxR"), table_of("10.4"), strict=True):
        facts = {relay: (found[letter], relay == "rosa", False) for relay, letter in zip(relays, probes)}
        assert list(zone.decide(facts).values()) == row[1:5]


def test_address_state_transitions():
    """SPEC 11.3."""
    outcomes = (Reach.REACHED, Reach.WRONG_HOST, Reach.SILENT)
    for before, *cells in table_of("11.3"):
        state = State(Reach[before.strip("*").upper().replace(" ", "_")], silent_since=0)
        following = [state.after(outcome, False, 30).reach.name for outcome in outcomes]
        assert following == [cell.partition(",")[0].upper().replace(" ", "_") for cell in cells]
    assert State(Reach.REACHED, 0).after(Reach.SILENT, False, 29).reach is Reach.REACHED
    assert State(Reach.REACHED).after(Reach.SILENT, True, 0).reach is Reach.SILENT


def test_zone(tmp_path):
    """SPEC 10.2, 10.5, 10.8."""
    selected = frozenset([names.key16(ANA.key)])
    luz = Card(LUZ.key, 0, "luz", "10.66.0.21", 1, friends=frozenset([ANA.key]), selected=selected)
    ana = Card(ANA.key, 0, "ana", "10.66.0.11", 1, "203.0.113.11", relays=True, outbound=True, mx_pins=(PIN,))
    ana = ana._replace(friends=frozenset([LUZ.key]), selected=selected)
    records = zone.Zone(POOL, ana, [ana, luz], set(), {}, {}).records()

    lines = re.findall(r"^    (.*)", rule("10.5").partition("$ORIGIN")[2].replace("PIN", PIN.hex()), re.M)
    example = dns.zone.from_text("\n".join(["$TTL 60", *lines]), POOL, relativize=False, check_origin=False)
    assert records == {
        (name.to_text(True), data.rdtype.name, data.to_text()) for name, _, data in example.iterate_rdatas()
    }

    signed = signer.Signer(tmp_path / "key").zone_file(POOL, records, int(time.time()))
    subprocess.run(["ldns-verify-zone"], input=signed, text=True, check=True, capture_output=True)
