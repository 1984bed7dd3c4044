# SPDX-License-Identifier: GPL-3.0-or-later
"""Three publishers without domains, whose zone is validated by Unbound, BIND and PowerDNS Recursor.

ana runs NSD, rosa runs Knot, and paz runs PowerDNS with Debian's default backend. For BIND and
database-backed PowerDNS, see tests/dns/test_secondaries.py.
"""

import itertools
import os
import re

import dns.dnssec
import dns.message
import dns.name
import dns.query

from tests.support import dnssec
from tests.support.community import SECONDS, Community
from tests.support.sandbox import wait_until
from tests.support.world import NET, POOL, POOL_PARENT

MESHD = f"meshd@{NET}"
UNITS = {"ana": "nsd", "rosa": "knot", "paz": "pdns"}
FAKETIME = (
    "LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1' FAKETIME_TIMESTAMP_FILE=/etc/clock "
    "FAKETIME_DONT_FAKE_MONOTONIC=1"
)
_numbers = itertools.count()


def create_community(build):
    """Returns the three members in a signed World, with `resolvers`. ana is a friend of the others."""
    community = Community(build, "bridge")
    dnssec.sign_world(community)
    community.resolvers = dnssec.Resolvers(community)
    community.delegation = {}  # name: the NS and glue records printed by `setup publisher`
    community.names = []  # KEY16.POOL of the members
    for number, name in enumerate(UNITS, 11):
        community.add_relay(name, number)
        community.names.append(community.mx(name))
    community.befriend("ana", "rosa", "paz")
    community["paz"].add_packages("pdns-backend-bind")
    community.signer.install_anchor(community["paz"])  # add_packages() hid the anchor
    return community


def printed_delegation(output):
    return re.findall(r"^ +(\S+\. (?:NS|A) \S+)$", output, re.M)


def set_up(c, name):
    """Runs `setup publisher` until it prints records, which it omits after a lookup times out."""

    def with_records():
        output = c.setup_publisher(name, UNITS[name])
        return output if printed_delegation(output) or dnssec.printed_ds(output) else None

    return with_records() or wait_until(f"{name}'s setup prints records", with_records, SECONDS, interval=2)


def publish(c, *names):
    """Sets up these publishers, delegates the pool to them, and turns DNSSEC on."""
    for name in names:
        c.delegation[name] = printed_delegation(set_up(c, name))
    c.add_records(POOL_PARENT, *(record for name in names for record in c.delegation[name]))
    dnssec.turn_on(c, *names)
    c.resolvers.restart()


def assert_all_validate(c):
    """Queries member names, the wildcard and nonexistent records. Resolvers may use any name server."""
    unknown = [f"nobody{next(_numbers)}.{POOL}" for _ in range(4)]
    questions = [(name, kind) for name in c.names + unknown for kind in ("A", "AAAA")]
    questions += [(f"_25._tcp.{name}", "TLSA") for name in c.names + unknown]
    assert c.resolvers.secure_answers(questions) == dict.fromkeys(c.resolvers.ADDRESSES, len(questions))


def query_apex(c, publisher, kind):
    """Returns an apex RRset and its signatures from one name server.

    Tries UDP first, like a resolver, because NSD resets open TCP connections when it reloads a zone.
    """
    query = dns.message.make_query(POOL, kind, want_dnssec=True)
    with c.external.network():
        response, _ = dns.query.udp_with_fallback(query, c[publisher].public, timeout=30)
    return sorted(response.answer, key=lambda rrset: rrset.rdtype == dns.rdatatype.RRSIG)


def assert_any_mix_validates(c, *publishers):
    """A resolver may validate one server's answer with another server's DNSKEY set."""
    for one, other in itertools.product(publishers, repeat=2):
        dns.dnssec.validate(
            *query_apex(c, other, "SOA"), {dns.name.from_text(POOL): query_apex(c, one, "DNSKEY")[0]}
        )


def key_count(c, publisher):
    return len(c.dig(POOL, "DNSKEY", c[publisher].public))


def serial(c, publisher):
    return int(query_apex(c, publisher, "SOA")[0][0].serial)


def set_clock(machine, offset):
    """Sets the FAKETIME offset atomically, since a running meshd reads the file."""
    machine.write("/etc/clock.new", offset)
    os.rename(machine.path("/etc/clock.new"), machine.path("/etc/clock"))


def restart_meshd(c, name, environment=""):
    """Restarts meshd and waits until the name server has transferred the zone from it."""
    c[name].sh(f"systemctl stop {MESHD}")
    before = serial(c, name)
    c[name].sh(f"{environment} systemctl start {MESHD}")

    def is_new():
        """A higher serial is not enough: it could come from a late transfer from the old process."""
        served = serial(c, name)
        return served > before and f" {served} " in c[name].sh(f"dig +short -p 42 @127.0.0.1 {POOL} SOA")

    wait_until(f"{name} serves a new copy", is_new, SECONDS)


def finding(c, name, code):
    dnssec.pool_state(c, name)
    return c.wait_for_finding(name, code)


def follow_doctor(c, name):
    """Runs the first command that `meshctl doctor` suggests, answering yes to any prompt."""
    remedy = re.search(r"^    (meshctl .*)$", c[name].sh("meshctl doctor", check=False), re.M)[1]
    c[name].run("sh", "-c", remedy, input="y\n")
