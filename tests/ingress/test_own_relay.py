# SPDX-License-Identifier: GPL-3.0-or-later
"""Mail that the member's own relay brings, for a server that has moved to another port (SPEC 9.1, 9.4)."""

import ctypes
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.ingress import rig
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=20)

RELAY = "relay yes\npublic_address 198.51.100.1\nhome localhost 26"
DUMMY = "192.0.0.8"
CLONE_NEWNET = 0x40000000
# What Docker sets up for `-p 26:25`, without its proxy.
CONTAINER = """
ip link add docker0 type veth peer name eth0 netns {thread}
ip address add 172.17.0.1/16 dev docker0
ip link set docker0 up
nsenter --net=/proc/{thread}/ns/net sh -ec '
    ip address add 172.17.0.2/16 dev eth0; ip link set eth0 up; ip route add default via 172.17.0.1'
nft 'table ip nat {{ chain output {{ type nat hook output priority -100;
    ip daddr != 127.0.0.0/8 fib daddr type local tcp dport 26 dnat to 172.17.0.2:25; }}; }}'
"""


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

    def start():
        assert ctypes.CDLL(None).unshare(CLONE_NEWNET) == 0
        return rig.Server(), threading.get_native_id()

    with ThreadPoolExecutor(1) as pool:
        server, thread = pool.submit(start).result()
        sandbox.run("sh", "-ec", CONTAINER.format(thread=thread))
    start_as_relay(home)
    yield server
    server.stop()
    sandbox.run("nft", "flush", "ruleset")
    sandbox.run("ip", "link", "del", "docker0", check=False)


def clients_seen(home, server, *clients):
    session = home.connect_as_own_relay()
    for client in clients:
        assert session.send(client=client).startswith("250"), client
    return [seen.client for seen in server.deliveries]


def test_the_server_sees_any_client_without_the_vpn_and_meshd(home, moved):
    sandbox.run("ip", "address", "del", f"{rig.HOME_VPN}/32", "dev", "lo")
    try:
        home.wait_for(accepts_ipv6=True)
        clients = [rig.CLIENT, rig.CLIENT6, "192.168.1.9", "127.0.0.1"]
        assert clients_seen(home, moved, *clients, "::1", "[UNAVAILABLE]") == [*clients, "127.0.0.1", DUMMY]
    finally:
        sandbox.add_addresses(rig.HOME_VPN)


@pytest.mark.sandbox(seconds=11)
def test_a_server_behind_a_published_port_gets_mail_from_any_client(home, container):
    """It has no IPv6. Its replies to an address on its own bridge, here its own, never reach the ingress."""
    seen = clients_seen(home, container, rig.CLIENT, rig.CLIENT6, "127.0.0.1", "172.17.0.2")
    assert (seen[0], seen[1], seen[3]) == (rig.CLIENT, DUMMY, DUMMY)


def test_a_waiting_ipv6_client_of_a_server_without_ipv6_is_deferred(home, container):
    """SPEC 9.4"""
    session = home.connect_as_own_relay()
    assert session.send(client=rig.CLIENT6, live=True).startswith("451 4.4.4")
    assert session.send(live=True).startswith("250")


def test_the_quarantine_names_the_own_relay(home, moved):
    moved.replies = {".": "554 5.7.1 Spam"}
    assert home.connect_as_own_relay().send().startswith("250")
    [entry] = home.quarantine()
    assert (entry["relay"], entry["client"]) == ("luz", rig.CLIENT)


def test_a_host_name_does_not_lead_back_to_the_relay(home):
    relay = rig.Server(27)
    (rig.ETC.parents[1] / "hosts").write_text("127.0.0.1 mail.luz.test\n")
    home.stop()
    home.configure(RELAY.replace("localhost 26", "mail.luz.test 27"))
    home.start()
    home.wait_for(server="down", server_reason={"failure": "own-relay", "subject": ""})
    relay.stop()
    assert relay.dialogues == []


def test_only_a_net_with_a_relay_takes_the_port_at_loopback(home):
    """Another net on this machine may need it. After `relay no` the relay's queue still has to empty."""
    socket.create_server((rig.LOOPBACK, 2525)).close()
    sandbox.tmpfs("/var/spool")
    sandbox.run("mkdir", "-p", "/var/spool/meshd-relay/test")
    home.stop()
    home.start()
    assert home.connect_as_own_relay().send().startswith("250")
    assert rig.Relay(home.own).greeting == ""  # the key counts only at loopback
