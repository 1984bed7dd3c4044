# SPDX-License-Identifier: GPL-3.0-or-later
"""What `meshctl members` shows during and after a partition, with four daemons and no mail servers.

The friendships form a chain, luz - ana - rosa - eva, which is cut in the middle.
"""

import os
import re
import subprocess

import pytest

from tests.cli.server import NET, Server
from tests.support import sandbox

pytestmark = [pytest.mark.sandbox(seconds=20), pytest.mark.ordered]

ADDRESSES = {"luz": "10.66.0.1", "ana": "10.66.0.2", "rosa": "10.66.0.3", "eva": "10.66.0.4"}
CLOCK = f"{sandbox.SCRATCH}/clock"
FAKE_TIME = {
    "LD_PRELOAD": "/usr/$LIB/faketime/libfaketimeMT.so.1",
    "FAKETIME_TIMESTAMP_FILE": CLOCK,
    "FAKETIME_NO_CACHE": "1",
    "ASAN_OPTIONS": "verify_asan_link_order=0",
}


def set_clock(minutes_ahead):
    sandbox.write(f"{CLOCK}.new", f"+{minutes_ahead}m\n")
    os.rename(f"{CLOCK}.new", CLOCK)


@pytest.fixture(scope="module")
def servers(build):
    servers = {name: Server(build, f"{sandbox.SCRATCH}/{name}") for name in ADDRESSES}
    sandbox.add_addresses(*ADDRESSES.values())
    set_clock(0)
    for name, server in servers.items():
        server.init(name=name, address=ADDRESSES[name])
        server.ok("config", "set", "mta", "other")
        server.append("meshd.conf", "resolvers 127.0.0.1\n")
    chain = list(servers.values())
    for one, other in [*zip(chain, chain[1:]), *zip(chain[1:], chain)]:
        one.ok("friend", "add", "--allow", other.key_line())
    for server in chain:
        environment = {**os.environ, **FAKE_TIME, "MESHD_SHARE": build.share}
        subprocess.Popen([build.meshd, "--prefix", server.prefix, "--net", NET], env=environment)
    return servers


def column(server, command, index):
    """Returns a column of a table, by the first word of each row."""
    rows = server.ok(*command.split()).partition("\n\n")[0].splitlines()[1:]
    return {row.split()[0]: re.split("  +", row)[index] for row in rows}


def wait_for_contacts(server, **expected):
    def matches():
        contacts = column(server, "members", 1)
        assert all(contacts.get(name, "").startswith(text) for name, text in expected.items()), contacts
        return True

    sandbox.wait_until(f"the contacts are {expected}", matches, 240, 0.5)


def wait_until_all_are_heard(servers):
    wait_for_contacts(servers["luz"], luz="you", ana="connected", rosa="heard", eva="heard")
    wait_for_contacts(servers["eva"], eva="you", rosa="connected", ana="heard", luz="heard")


def test_a_distant_member_is_shown_in_detail(servers):
    wait_until_all_are_heard(servers)
    details = servers["luz"].ok("members", "eva")
    assert "through ana, 3 links away" in details and re.search(r"Friends: +rosa \(via ana\)\n", details)
    assert [each["name"] for each in servers["luz"].json("members eva")] == ["eva"]
    assert "no member matches teo" in servers["luz"].refuses("members", "teo")


def test_each_side_shows_whom_it_no_longer_hears(servers):
    pair = "{ %(ana)s, %(rosa)s }" % ADDRESSES
    rule = f"ip saddr {pair} ip daddr {pair} reject with tcp reset"
    sandbox.run("nft", f"table ip cut {{ chain in {{ type filter hook input priority 0; {rule}; }}; }}")
    for name in ("luz", "eva"):
        servers[name].ok("domain", "add", "--force", f"{name}.example", "shop.example")
    set_clock(3)
    wait_for_contacts(servers["ana"], luz="connected", rosa="not connected")
    wait_for_contacts(servers["rosa"], eva="connected", ana="not connected")
    set_clock(9)  # a second step, in case a beacon was in transit during the first
    wait_for_contacts(servers["ana"], luz="connected", rosa="not connected", eva="no news for")
    wait_for_contacts(servers["rosa"], eva="connected", ana="not connected", luz="no news for")
    wait_for_contacts(servers["luz"], ana="connected", rosa="no news for", eva="no news for")
    wait_for_contacts(servers["eva"], rosa="connected", ana="no news for", luz="no news for")
    assert column(servers["luz"], "domain list --all", 1) == {"luz.example": "luz", "shop.example": "luz"}


def test_both_sides_agree_afterward(servers):
    sandbox.run("nft", "delete table ip cut")
    wait_until_all_are_heard(servers)
    domains = {"luz": "luz.example +1", "ana": "-", "rosa": "-", "eva": "eva.example +1"}
    for server in servers.values():
        sandbox.wait_until("all domains are listed", lambda: column(server, "members", 4) == domains)
        claims = server.json("domain list --all")
        assert sorted((each["domain"], each["member"]["name"], each["has_conflict"]) for each in claims) == [
            ("eva.example", "eva", False),
            ("luz.example", "luz", False),
            ("shop.example", "eva", True),
            ("shop.example", "luz", True),
        ]
