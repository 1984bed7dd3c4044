# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for wrong DNS answers for luz's MX host, and for relays that the publisher cannot probe."""

import re

import pytest

from tests.e2e.remedies.helpers import delete_record, dump_pool, nsd_zone, write_zone
from tests.e2e.scenario import LUZ
from tests.support import smtp
from tests.support.world import EXTERNAL, NET, POOL, POOL_PARENT

pytestmark = [pytest.mark.sandbox(seconds=150), pytest.mark.ordered, pytest.mark.usefixtures("fast_clock")]


def block_outbound_port_25(machine):
    machine.run("nft", "add table ip shut; add chain ip shut out { type filter hook output priority 0; }")
    machine.run("nft", "add rule ip shut out oifname wan tcp dport 25 reject with tcp reset")


def unblock_outbound_port_25(community, name):
    community[name].run("nft", "delete table ip shut")
    community[name].sh("meshctl check", check=False)


def test_status_lists_trusted_parties(community):
    community.wait_for_details("luz", f"the registrars of your domains and of {POOL} the publishers: ana")


@pytest.mark.remedy("publisher_reaches_nobody")
def test_publisher_outbound_port_25_blocked(community, operator):
    """SPEC 10.3, 10.4"""

    def fix(_):
        community.wait_for_relays("luz", ["ana"])
        community.wait_for_output("ana", f"meshctl why {LUZ}", "rosa not listed: not responding")
        unblock_outbound_port_25(community, "ana")

    block_outbound_port_25(community["ana"])
    community["ana"].sh(f"systemctl restart meshd@{NET}")
    operator.add_manual_step("publisher_reaches_nobody", fix)
    operator.repair("ana")
    community.wait_for_relays("luz", ["ana", "rosa"])


@pytest.mark.remedy("relay_unreached")
def test_only_publisher_never_reached_externally(community, operator):
    """Clears the ingress's record of earlier mail through ana first."""

    def send_from_outside(finding):
        recipient = finding.extract(r"outside account to (\S+)\.")
        smtp.send(recipient, to=community["ana"].public, machine=community.external)

    luz = community["luz"]
    block_outbound_port_25(luz)
    luz.sh(f"systemctl stop meshd-ingress@{NET}")
    luz.sh(f"rm /run/meshd-ingress/{NET}/status.json /var/lib/meshd-ingress/{NET}/status.json")
    luz.sh(f"systemctl restart meshd@{NET} && systemctl start meshd-ingress@{NET}")
    operator.add_manual_step("relay_unreached", send_from_outside)
    operator.repair("luz")
    unblock_outbound_port_25(community, "luz")


@pytest.mark.remedy("pool_relays_missing")
def test_name_server_substitutes_its_address_for_relays(community, operator):
    """SPEC 10.7"""

    def fix(finding):
        community.wait_for_details("luz", "rosa OK 1 of 2 servers")
        delete_record(community, finding)

    secondary, mx = community.external, community.mx("luz")
    address_record = rf"^({mx}\.\s+\d+\s+IN\s+A\s+).*"
    zone = re.sub(address_record, rf"\g<1>{EXTERNAL}", dump_pool(community["ana"]), flags=re.M)
    write_zone(secondary, "/etc/nsd/forged", zone)
    secondary.write("/etc/nsd/nsd.conf.d/pool.conf", nsd_zone(POOL, "/etc/nsd/forged"))
    secondary.sh("systemctl restart nsd")
    community.add_records(POOL_PARENT, f"{POOL}. NS mail.outside.example.")
    operator.add_manual_step("pool_relays_missing", fix)
    operator.repair("luz")


@pytest.mark.remedy("own_ns_frozen")
def test_publish_no_stops_serving_zone(community, operator):
    """SPEC 10.6"""
    community.setup_publisher("rosa", "nsd")
    community.delegate("ana", "rosa")
    community.wait_for_relays("luz", ["ana", "rosa"], community["rosa"].public)
    query = f"dig +short -p 42 @127.0.0.1 {POOL} SOA"
    assert "hostmaster" in community["ana"].sh(query)
    community.run("ana", "meshctl config set publish no")
    assert "hostmaster" not in community["ana"].sh(query, check=False)
    operator.add_manual_step("own_ns_frozen", lambda finding: delete_record(community, finding))
    operator.repair("ana")
