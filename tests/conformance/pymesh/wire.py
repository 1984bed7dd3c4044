# SPDX-License-Identifier: GPL-3.0-or-later
"""Wire types and records.

A record is a NamedTuple annotated with this module's types, so that it reads like its table in SPEC.md. Each
type has two methods:

    read(reader)   returns a validated Python value, or raises Malformed
    write(value)   returns input for pack(), without validation so that tests can send invalid data

Known values must use the shortest encoding (SPEC 4.2), which is checked by repacking them. Values added by
future versions are skipped without being unpacked (SPEC 13.1).
"""

import contextlib
import ipaddress

import msgpack

from . import names

_ARRAYS, _MAPS = {*range(0x90, 0xA0), 0xDC, 0xDD}, {*range(0x80, 0x90), 0xDE, 0xDF}  # their first bytes
_UNUSABLE = "0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3", "::/96", "fe80::/10", "ff00::/8"


class Malformed(Exception):
    """Bytes that the specification does not allow."""


def require(condition, complaint):
    if not condition:
        raise Malformed(complaint)


def pack(value):
    return msgpack.packb(value, unicode_errors="surrogateescape")


class Reader:
    """A cursor over untrusted bytes. Allocations are bounded by the input length."""

    def __init__(self, data):
        self._data = data
        self._unpacker = msgpack.Unpacker(unicode_errors="surrogateescape", max_buffer_size=len(data) + 1)
        self._unpacker.feed(data)

    @contextlib.contextmanager
    def _parsing(self):
        try:
            yield
        except (msgpack.UnpackException, ValueError, TypeError) as error:
            raise Malformed(f"not msgpack: {error!r}") from None

    def _canonical(self, unpack, pack_again):
        start = self._unpacker.tell()
        with self._parsing():
            value = unpack()
            is_shortest = self._data[start : self._unpacker.tell()] == pack_again(value)
        require(is_shortest, "not the shortest encoding")
        return value

    def value(self, kind):
        """Returns the next value, which must be exactly of the Python type `kind`."""
        value = self._canonical(self._unpacker.unpack, pack)
        require(type(value) is kind, f"{type(value).__name__} instead of {kind.__name__}")
        return value

    def array(self):
        """Enters an array. Returns the number of its values."""
        return self._canonical(self._unpacker.read_array_header, msgpack.Packer().pack_array_header)

    def map(self):
        """Enters a map. Returns the number of its pairs."""
        return self._canonical(self._unpacker.read_map_header, msgpack.Packer().pack_map_header)

    def skip(self, count):
        """Skips values in any encoding. The library's skip() fails on deeply nested values."""
        with self._parsing():
            while count:
                start = self._unpacker.tell()
                first = self._data[start] if start < len(self._data) else None
                if first in _ARRAYS:
                    count += self._unpacker.read_array_header()
                elif first in _MAPS:
                    count += 2 * self._unpacker.read_map_header()
                else:
                    self._unpacker.skip()
                count -= 1

    def end(self):
        require(self._unpacker.tell() == len(self._data), "bytes after the end")


# --- types ---


class Type:
    def read(self, reader):
        raise NotImplementedError

    def write(self, value):
        return value


class Number(Type):
    def __init__(self, highest=2**32 - 1, lowest=0):
        self._lowest, self._highest = lowest, highest

    def read(self, reader):
        number = reader.value(int)
        require(self._lowest <= number <= self._highest, f"{number} is out of bounds")
        return number


class Flag(Type):
    """A bool. All bits but the lowest are reserved (SPEC 4.2)."""

    def read(self, reader):
        return bool(ANY_NUMBER.read(reader) & 1)

    def write(self, value):
        return int(value)


class Bytes(Type):
    """A byte string with one of the given `sizes` or, if none are given, any size up to `bytes_max`."""

    def __init__(self, *sizes, bytes_max=2**32):
        self._sizes, self._bytes_max = sizes, bytes_max

    def read(self, reader):
        data = reader.value(bytes)
        require(not self._sizes or len(data) in self._sizes, f"{len(data)} bytes instead of {self._sizes}")
        require(len(data) <= self._bytes_max, f"{len(data)} bytes are too many")
        return data


class Text(Type):
    def __init__(self, bytes_max=200, is_valid=lambda text: True):
        self._bytes_max, self._is_valid = bytes_max, is_valid

    def read(self, reader):
        text = reader.value(str)
        require(len(text.encode(errors="surrogateescape")) <= self._bytes_max, "a text is too long")
        require(self._is_valid(text), f"{text[:40]!r} is not allowed here")
        return text


class Domains(Text):
    """A frozenset of domains. On the wire each is followed by a line feed, in ascending order."""

    def read(self, reader):
        text = super().read(reader)
        domains = frozenset(text.split("\n")[:-1])
        require(all(map(names.is_domain, domains)) and self.write(domains) == text, "a bad list of domains")
        return domains

    def write(self, value):
        return "".join(f"{domain}\n" for domain in sorted(value))


class Address(Bytes):
    """An IP address as a string, or "" if the size 0 is allowed (SPEC 3.2)."""

    def read(self, reader):
        if not (data := super().read(reader)):
            return ""
        address = ipaddress.ip_address(data)
        require(not getattr(address, "ipv4_mapped", None), "an IPv4-mapped address")
        return str(address)

    def write(self, value):
        return ipaddress.ip_address(value).packed if value else b""


class UsableAddress(Address):
    def read(self, reader):
        if address := super().read(reader):
            is_usable = all(ipaddress.ip_address(address) not in ipaddress.ip_network(n) for n in _UNUSABLE)
            require(is_usable, f"{address} is not usable")
        return address


class Set(Type):
    """A frozenset of entries of one size. On the wire they are concatenated in order (SPEC 4.2)."""

    def __init__(self, entry_bytes, entries_max):
        self._entry_bytes, self._entries_max = entry_bytes, entries_max

    def read(self, reader):
        data, size = reader.value(bytes), self._entry_bytes
        entries = frozenset(data[start : start + size] for start in range(0, len(data), size))
        require(len(data) % size == 0 and self.write(entries) == data, "a bad set")
        require(len(entries) <= self._entries_max, "a set is too large")
        return entries

    def write(self, value):
        return b"".join(sorted(value))


class Array(Type):
    """A tuple of values of one type."""

    def __init__(self, entry, entries_max):
        self._entry, self._entries_max = entry, entries_max

    def read(self, reader):
        count = reader.array()
        require(count <= self._entries_max, "an array is too long")
        return tuple(self._entry.read(reader) for _ in range(count))

    def write(self, value):
        return [self._entry.write(entry) for entry in value]


class Record(Type):
    """A record as an array of its values."""

    def __init__(self, record):
        self._record = record

    def read(self, reader):
        return read_record(self._record, reader, reader.array())

    def write(self, value):
        return write_record(value)


ANY_NUMBER = Number(2**64 - 1)
KEY = Bytes(names.KEY_BYTES)
SEQ = Number(2**63 - 1)
DOMAIN = Text(253, names.is_domain)
POOLS = Domains(508)


# --- records ---


def read_record(record, reader, count):
    """Reads the next `count` values of an array as a `record`."""
    types = record.__annotations__.values()
    require(count >= len(types), f"{record.__name__} lacks a value")
    values = [kind.read(reader) for kind in types]
    reader.skip(count - len(types))
    return record(*values)


def write_record(record):
    """Returns the list of a record's values, ready for pack()."""
    return [kind.write(value) for kind, value in zip(type(record).__annotations__.values(), record)]
