# SPDX-License-Identifier: GPL-3.0-or-later
"""DNS zones in memory, and the control panel that edits them. Names have no final dot, except in values."""

import collections

import dns.name
import dns.rdata

Record = collections.namedtuple("Record", "name type value")


class Rejected(Exception):
    """The panel cannot make a change."""


def is_within(name, zone):
    return name == zone or name.endswith(f".{zone}")


def is_spf(value):
    return value.lower().startswith('"v=spf1')


class Zone:
    """`lines` have the form "NAME TYPE VALUE". Like most panels, it appends its name to every NAME but @."""

    def __init__(self, name, lines, is_signed=False):
        self.name, self.is_signed = name, is_signed
        self.records = {self._parse(*line.split(None, 2)) for line in lines}

    def _parse(self, name, kind, value):
        data = dns.rdata.from_text("IN", kind, value, dns.name.from_text(self.name), relativize=False)
        owner = self.name if name == "@" else f"{name.rstrip('.')}.{self.name}"
        return Record(owner, kind, data.to_text(chunksize=0))

    def enter(self, state, name, kind, value):
        """Carries out a "missing", "change" or "remove" row of the table. Raises Rejected if it cannot."""
        record = self._parse(name, kind, value)
        if state == "remove":
            self.records.discard(record)
            return
        if self._at(record.name, "CNAME"):
            raise Rejected("the name is an alias")
        if state == "change":
            self.records -= self._replaced_by(record)
        self.records.add(record)

    def _replaced_by(self, new):
        old = self._at(new.name, new.type)
        if new.type == "TXT":
            old = {each for each in old if is_spf(each.value)}
        elif new.type == "MX":
            preference, host = new.value.split()
            same_host = {each for each in old if each.value.endswith(f" {host}")}
            old = same_host or {each for each in old if each.value.startswith(f"{preference} ")}
            if len(old) > 1:
                raise Rejected("it is unclear which record to change")
        if not old:
            raise Rejected("there is no record to change")
        return old

    def _at(self, name, kind):
        return {each for each in self.records if (each.name, each.type) == (name, kind)}

    def exists(self, name):
        return name == self.name or any(is_within(each.name, name) for each in self.records)

    def answer(self, name, kind):
        """Returns the sorted values for a name, using the closest wildcard if it is absent (RFC 4592)."""
        encloser = name
        while not self.exists(encloser):
            encloser = encloser.partition(".")[2]
        return sorted(each.value for each in self._at(name if encloser == name else f"*.{encloser}", kind))

    def text(self):
        return "".join(f"{name}. {kind} {value}\n" for name, kind, value in sorted(self.records))


class Zones(dict):
    """Maps names to zones, and resolves across them."""

    def add(self, zone):
        self[zone.name] = zone
        return zone

    def _zone_of(self, name):
        while name and name not in self:
            name = name.partition(".")[2]
        return self.get(name)

    def is_signed(self, name):
        zone = self._zone_of(name)
        return zone is not None and zone.is_signed

    def canonical(self, name):
        zone = self._zone_of(name)
        alias = zone.answer(name, "CNAME") if zone else []
        return self.canonical(alias[0].rstrip(".")) if alias else name

    def resolve(self, name, kind):
        name = self.canonical(name)
        zone = self._zone_of(name)
        return zone.answer(name, kind) if zone else []

    def addresses(self, name):
        return self.resolve(name, "A") + self.resolve(name, "AAAA")

    def mx(self, name):
        """Returns (preference, host) for each MX record, best first. The host of a null MX is ""."""
        pairs = map(str.split, self.resolve(name, "MX"))
        return sorted((int(preference), host.rstrip(".")) for preference, host in pairs)
