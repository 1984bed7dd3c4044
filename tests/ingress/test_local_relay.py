# SPDX-License-Identifier: GPL-3.0-or-later
"""Mail from the local relay to a mail server that has moved to another port (SPEC 9.1, 9.4)."""

import socket

import pytest

from tests.ingress import rig
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=20)

RELAY = "relay yes\npublic_address 198.51.100.1\nhome localhost 26"
DUMMY = "192.0.0.8"


def start_as_relay(home):
    """Starts the ingress as if meshd had never run."""
    home.stop()
    home.configure(RELAY)
    (rig.VAR / "ingress-relays.json").unlink()
    home.add_rules()
    home.start()
    home.wait_for(server="ok")


@pytest.fixture
def moved(home):
    server = rig.Server(26)
    start_as_relay(home)
    yield server
    server.stop()


@pytest.fixture
def container(home):
    """A server in a network namespace of its own, whose port 25 is published as 26."""
    server = rig.server_in_a_container()
    start_as_relay(home)
    yield server
    rig.remove_container(server)


def clients_seen(home, server, *clients):
    session = home.connect_as_local_relay()
    for client in clients:
        assert session.send(client=client).startswith("250"), client
    return [seen.client for seen in server.deliveries]


def test_preserves_client_address_without_vpn_or_meshd(home, moved):
    sandbox.run("ip", "address", "del", f"{rig.HOME_VPN}/32", "dev", "lo")
    try:
        home.wait_for(accepts_ipv6=True)
        clients = [rig.CLIENT, rig.CLIENT6, "192.168.1.9", "127.0.0.1"]
        assert clients_seen(home, moved, *clients, "::1", "[UNAVAILABLE]") == [*clients, "127.0.0.1", DUMMY]
    finally:
        sandbox.add_addresses(rig.HOME_VPN)


@pytest.mark.sandbox(seconds=11)
def test_server_behind_a_published_port_gets_mail_from_any_client(home, container):
    """The container has no IPv6, and its replies to addresses on its own bridge never reach the ingress."""
    seen = clients_seen(home, container, rig.CLIENT, rig.CLIENT6, "127.0.0.1", "172.17.0.2")
    assert (seen[0], seen[1], seen[3]) == (rig.CLIENT, DUMMY, DUMMY)


def test_defers_live_ipv6_client_if_server_lacks_ipv6(home, container):
    """SPEC 9.4"""
    session = home.connect_as_local_relay()
    assert session.send(client=rig.CLIENT6, live=True).startswith("451 4.4.4")
    assert session.send(live=True).startswith("250")


def test_quarantine_records_local_relay(home, moved):
    moved.replies = {".": "554 5.7.1 Spam"}
    assert home.connect_as_local_relay().send().startswith("250")
    [entry] = home.quarantine()
    assert (entry["relay"], entry["client"]) == ("luz", rig.CLIENT)


def test_rejects_mail_server_name_pointing_to_relay(home):
    relay = rig.Server(2527)
    (rig.ETC.parents[1] / "hosts").write_text("127.0.0.1 mail.luz.test\n")
    home.stop()
    home.configure(RELAY.replace("localhost 26", "mail.luz.test 2527"))
    home.start()
    home.wait_for(server="down", server_reason={"failure": "own-relay", "subject": ""})
    relay.stop()
    assert relay.dialogues == []


def test_listens_on_loopback_only_if_network_has_relay(home):
    """Another network on this machine may need the port. After `relay no`, the queue still has to drain."""
    socket.create_server((rig.LOOPBACK, 2525)).close()
    sandbox.tmpfs("/var/spool")
    sandbox.run("mkdir", "-p", "/var/spool/meshd-relay/test")
    home.stop()
    home.start()
    assert home.connect_as_local_relay().send().startswith("250")
    assert rig.Relay(home.own).greeting == ""  # the local key is only accepted on loopback


def test_idle_local_connections_do_not_lock_out_local_relay(home, moved):
    with rig.idle_local_connections():
        assert home.connect_as_local_relay().greeting.startswith("220")
