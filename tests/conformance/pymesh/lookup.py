# SPDX-License-Identifier: GPL-3.0-or-later
"""Authoritative lookups of a domain's MX records (SPEC 8.4) and a pool's delegation.

The MX determines who gets a domain's mail, so caches are not trusted. The resolver is only used to find the
TLD's servers, and each lookup follows referrals from there.
"""

import collections
import logging

import dns.exception
import dns.flags
import dns.message
import dns.name
import dns.query
import dns.rcode
import dns.resolver
from dns.rdatatype import AAAA, MX, NS, A

from . import names

RECORDS_MAX = 64
DEPTH_MAX = 3  # nested lookups for name servers without glue
QUERY_SECONDS = 5

log = logging.getLogger("lookup")


class Failed(dns.exception.DNSException):
    pass


def _records(section, name, *kinds):
    return [record for rrset in section if rrset.name == name and rrset.rdtype in kinds for record in rrset]


class Lookup:
    """Addresses in `test_networks` count as public."""

    def __init__(self, test_networks):
        self._test_networks = test_networks

    def mx(self, domain):
        """Returns the set of (preference, host), or None if the lookup has failed."""
        try:
            records = self._resolve(dns.name.from_text(domain), MX, DEPTH_MAX)
        except dns.exception.DNSException as error:
            log.warning("no answer for the MX of %s: %s", domain, error)
            return None
        return {(record.preference, record.exchange.to_text(True).lower()) for record in records}

    def delegation(self, pool):
        """Returns the parent zone's {name server: glue}, or None if the lookup has failed (SPEC 10.2)."""
        name = dns.name.from_text(pool)
        try:
            zone, servers = self._top_level_servers(name)
            while zone != name:
                if not (response := next(self._responses(servers, name, NS, DEPTH_MAX), None)):
                    raise Failed(f"no name server of {zone} answers")
                zone, servers = self._referral(response, name, zone) or (name, {})
        except dns.exception.DNSException as error:
            log.warning("no answer for the delegation of %s: %s", pool, error)
            return None
        return {host.to_text(True).lower(): glue for host, glue in servers.items()}

    @staticmethod
    def _top_level_servers(name):
        """Returns the top-level domain of `name`, and its servers as {host: addresses}."""
        _, zone = name.split(2)
        hosts = (record.target for record in dns.resolver.resolve(zone, NS))
        return zone, {host: [record.address for record in dns.resolver.resolve(host, A)] for host in hosts}

    def _resolve(self, name, kind, depth):
        zone, servers = self._top_level_servers(name)
        while True:
            votes = collections.Counter()
            for response in self._responses(servers, name, kind, depth):
                if response.flags & dns.flags.AA:
                    answer = frozenset(_records(response.answer, name, kind))
                    votes[answer] += 1
                    if votes[answer] == min(2, len(servers)) and len(answer) <= RECORDS_MAX:
                        return answer
                elif referral := self._referral(response, name, zone):
                    zone, servers = referral
                    break
            else:
                raise Failed(f"no two name servers of {zone} agree")

    @staticmethod
    def _referral(response, name, zone):
        """Returns the zone below `zone` that a response refers to, and its servers as {host: glue}."""
        for rrset in response.authority:
            is_below = rrset.name != zone and rrset.name.is_subdomain(zone)
            if rrset.rdtype == NS and is_below and name.is_subdomain(rrset.name):
                glue = [each for each in response.additional if each.name.is_subdomain(zone)]
                hosts = (record.target for record in rrset)
                return rrset.name, {h: [each.address for each in _records(glue, h, A, AAAA)] for h in hosts}
        return None

    def _responses(self, servers, name, kind, depth):
        """Yields one response from each server that answers."""
        query = dns.message.make_query(name, kind)
        query.flags &= ~dns.flags.RD
        for host, glue in servers.items():
            for address in filter(self._is_public, glue or self._addresses(host, depth)):
                try:
                    response = dns.query.tcp(query, address, QUERY_SECONDS)
                except (dns.exception.DNSException, OSError, EOFError):
                    continue
                if response.rcode() in (dns.rcode.NOERROR, dns.rcode.NXDOMAIN):
                    yield response
                    break

    def _addresses(self, host, depth):
        try:
            return [record.address for record in self._resolve(host, A, depth - 1)] if depth else []
        except dns.exception.DNSException:
            return []

    def _is_public(self, text):
        return names.is_public(text, self._test_networks)
