# SPDX-License-Identifier: GPL-3.0-or-later
"""The hello of a session (SPEC 5.3), and the messages that follow it (SPEC 6)."""

import enum
from typing import NamedTuple

from . import documents, wire
from .wire import Address, Array, Bytes, Flag, Number, Record, Text

LIST_MAX, WANT_MAX = 512, 32


class Reason(enum.IntEnum):
    """REFUSE reason codes."""

    NOT_A_FRIEND = 1
    BLOCKED = 2
    DUPLICATE = 3
    STOPPING = 4
    PROTOCOL_ERROR = 5
    NO_COMMON_VERSION = 6
    OTHER_COMMUNITY = 7


def _list_of(record, entries_max=LIST_MAX):
    return Array(Record(record), entries_max)


def _plain_text(bytes_max):
    return Text(bytes_max, lambda text: "\0" not in text)


_CODE = Number(2**64 - 1, lowest=1)  # a reason or status (SPEC 6.1)


class Hello(NamedTuple):
    lowest_version: Number()
    highest_version: Number()
    features: wire.ANY_NUMBER
    software: _plain_text(31)
    pools: wire.POOLS


# --- entries of lists ---


class CardVersion(NamedTuple):
    key: wire.KEY
    seq: wire.SEQ
    hash: Bytes(8)

    @property
    def version(self):
        return documents.Version(self.seq, self.hash)


class QueuedDomain(NamedTuple):
    domain: wire.DOMAIN
    messages: Number()
    kib: Number()
    oldest: Number()
    reason: Text()
    deferral: Number(255)
    reply_code: Number(599)


class DomainStatus(NamedTuple):
    domain: wire.DOMAIN
    status: _CODE


class Envelope(NamedTuple):
    id: _plain_text(32)
    arrival: Number()
    sender: _plain_text(255)
    recipient: _plain_text(255)
    deferral: Number(255)
    reason: _plain_text(199)


# --- messages ---


class Have(NamedTuple):
    cards: _list_of(CardVersion)


class Want(NamedTuple):
    cards: _list_of(CardVersion, WANT_MAX)


class Card(NamedTuple):
    key: wire.KEY
    data: Bytes(bytes_max=documents.Card.BYTES_MAX)


class Beacon(NamedTuple):
    data: Bytes(bytes_max=documents.Beacon.BYTES_MAX)
    age_ms: Number()


class Ping(NamedTuple):
    pass


class Refuse(NamedTuple):
    reason: _CODE


class Queue(NamedTuple):
    lifetime_s: Number()
    quota_messages: Number()
    quota_mib: Number()
    home_failing: Flag()
    domains: _list_of(QueuedDomain)


class AcceptStatus(NamedTuple):
    domains: _list_of(DomainStatus)


class Refresh(NamedTuple):
    pass


class Recipients(NamedTuple):
    domain: wire.DOMAIN
    local_parts: Text(200 * 1024)


class SeenAt(NamedTuple):
    address: Address(0, 4, 16)


class AlertAddress(NamedTuple):
    address: Text(318)


class ListQueue(NamedTuple):
    id: Number()
    address: Text(255)


class QueueList(NamedTuple):
    id: Number()
    has_failed: Flag()
    total: Number()
    envelopes: _list_of(Envelope)


class Error(NamedTuple):
    text: Text()


class QueueLoss(NamedTuple):
    time: Number()
    messages: Number()


class Farewell(NamedTuple):
    pass


class ExitStatus(NamedTuple):
    port: Number(255)
    names: Number(255)
    source: Address(0, 4, 16)
    helo: _plain_text(253)
    ptr: _plain_text(253)
    carries_bounces: Flag()
    limit: Number()
    used: Number()
    stuck: Number()
    oldest: Number()
    reason: _plain_text(199)


class ExpiryCounter(NamedTuple):
    domain: _plain_text(253)
    messages: Number()
    first: Number()
    last: Number()


class Expired(NamedTuple):
    counters: _list_of(ExpiryCounter)


TYPES = {
    1: Have,
    2: Want,
    3: Card,
    4: Beacon,
    5: Ping,
    6: Refuse,
    7: Queue,
    8: AcceptStatus,
    9: Refresh,
    10: Recipients,
    13: SeenAt,
    17: AlertAddress,
    18: ListQueue,
    19: QueueList,
    20: Error,
    21: QueueLoss,
    22: Farewell,
    23: ExitStatus,
    24: Expired,
}
NUMBERS = {kind: number for number, kind in TYPES.items()}
MANDATORY = (Have, Want, Card, Beacon, Ping, Refuse)


def features(kinds):
    """Returns the features of a member that handles these kinds of message (SPEC 5.3)."""
    return sum(1 << NUMBERS[kind] for kind in set(kinds))


def encode(message):
    return wire.pack([NUMBERS[type(message)], *wire.write_record(message)])


def decode(data):
    """Returns a message, or None if its type is unknown (SPEC 13.2). Raises wire.Malformed."""
    reader = wire.Reader(data)
    count = reader.array()
    wire.require(count > 0, "a message without a type")
    if not (kind := TYPES.get(wire.ANY_NUMBER.read(reader))):
        return None
    message = wire.read_record(kind, reader, count - 1)
    reader.end()
    return message


def encode_hello(hello):
    return wire.pack(wire.write_record(hello))


def decode_hello(data):
    reader = wire.Reader(data)
    hello = Record(Hello).read(reader)
    reader.end()
    wire.require(hello.lowest_version <= hello.highest_version, "an empty range of versions")
    return hello
