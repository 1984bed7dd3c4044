# SPDX-License-Identifier: GPL-3.0-or-later
"""Signs a pool zone with the publisher's own key (SPEC 10.8)."""

import base64
import collections

import dns.dnssec
import dns.name
import dns.rrset
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from . import tls
from .zone import Record

TTL, DAY = 60, 86400
ALGORITHM, FLAGS = 13, 257


def _generate():
    return ec.generate_private_key(ec.SECP256R1()).private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )


def _nsec3_chain(pool, records):
    """Yields an NSEC3 record for each name, including empty non-terminals (RFC 5155)."""
    types = collections.defaultdict(set)
    for name, kind, _ in records:
        types[name] |= {kind, "RRSIG"}
        while name != pool:
            name = name.partition(".")[2]
            types.setdefault(name, set())
    hashes = sorted((dns.dnssec.nsec3_hash(name, None, 0, "SHA1").lower(), name) for name in types)
    for (this, name), (following, _) in zip(hashes, hashes[1:] + hashes[:1]):
        yield Record(f"{this}.{pool}", "NSEC3", " ".join(("1 0 0 -", following, *sorted(types[name]))))


class Signer:
    """Keeps its key in the file `path`. `dnskey` is the public key, as in a card."""

    def __init__(self, path):
        self._key = serialization.load_pem_private_key(tls.load_or_create_secret(path, _generate), None)
        self._rdata = dns.dnssec.make_dnskey(self._key.public_key(), ALGORITHM, FLAGS)
        self.dnskey = self._rdata.key

    def zone_file(self, pool, records, serial):
        """Returns the text of the signed zone. The serial is also the time of signing."""
        primary = min(record.data for record in records if record.type == "NS")
        records = [
            Record(pool, "SOA", f"{primary} hostmaster.{pool}. {serial} 60 30 {28 * DAY} {TTL}"),
            Record(pool, "DNSKEY", f"{FLAGS} 3 {ALGORITHM} {base64.b64encode(self.dnskey).decode()}"),
            Record(pool, "NSEC3PARAM", "1 0 0 -"),
            *sorted(records),
        ]
        rrsets = collections.defaultdict(list)
        for name, kind, data in [*records, *_nsec3_chain(pool, records)]:
            rrsets[name, kind].append(data)
        return "".join(self._signed(pool, *key, texts, serial) for key, texts in rrsets.items())

    def _signed(self, pool, name, kind, texts, now):
        rrset = dns.rrset.from_text_list(f"{name}.", TTL, "IN", kind, texts)
        validity = {"inception": now - 30 * DAY, "expiration": now + 30 * DAY}
        rrsig = dns.dnssec.sign(rrset, self._key, dns.name.from_text(pool), self._rdata, **validity)
        return f"{rrset}\n{name}. {TTL} IN RRSIG {rrsig}\n"
