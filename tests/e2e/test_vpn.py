# SPDX-License-Identifier: GPL-3.0-or-later
"""The VPN that `meshctl init --vpn-address new` creates, with real tinc and nftables (SPEC 3.9).

Friendships: ana - luz - rosa - another. The last one also calls itself "ana".
"""

import base64
import hashlib
import socket

import pytest

from tests.support.community import Community
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK, pings

pytestmark = [pytest.mark.sandbox(seconds=120), pytest.mark.ordered]
TINC = f"/etc/tinc/{NET}"


@pytest.fixture(scope="module")
def community(build):
    return Community(build, vpn="none")


def vpn_address(machine):
    return machine.sh("meshctl key").split()[3]


def key_of(machine):
    return machine.sh("meshctl key").split()[2]


def reaches(one, other):
    return pings(one, vpn_address(other))


def wait_until_linked(community, one, *others):
    for other in others:
        wait_until(f"{one} reaches {other}", lambda: reaches(community[one], community[other]))


def can_connect(machine, address, port):
    with machine.network():
        try:
            socket.create_connection((address, port), timeout=2).close()
        except OSError:
            return False
    return True


def listen(machine, port):
    with machine.network():
        return socket.create_server(("::", port), family=socket.AF_INET6)


def key_with_prefix_of(key):
    """Returns a well-formed KEY that shares its first 8 bytes with `key`."""
    raw = base64.b32decode(key.upper() + "======")[:8] + bytes(24)
    check = hashlib.blake2b(b"correomesh key line" + raw, digest_size=32).digest()[:4]
    return base64.b32encode(raw + check).decode().lower().rstrip("=")


def tinc_runs(machine):
    return machine.sh(f"systemctl is-active tinc@{NET} && echo yes", check=False).endswith("yes\n")


def test_friends_are_linked(community):
    for number, name in enumerate(("ana", "luz", "rosa", "another"), 11):
        options = f"--vpn-address new --public-address 203.0.113.{number}"
        community.join(name, number, options, "--name ana" if name == "another" else "")
    community.befriend("luz", "ana", "rosa")
    community.befriend("rosa", "another")
    wait_until_linked(community, "luz", "ana", "rosa")
    wait_until_linked(community, "rosa", "another")


def test_a_friends_friend_is_a_member_but_has_no_path(community):
    rosa_key = key_of(community["rosa"])
    wait_until("ana knows rosa", lambda: rosa_key in community["ana"].sh("meshctl --json members"))
    assert not reaches(community["rosa"], community["ana"])
    assert not can_connect(community["rosa"], vpn_address(community["ana"]), 10655)


def test_a_friend_reaches_only_our_ports(community):
    ana, luz = community["ana"], community["luz"]
    with listen(luz, 22):
        assert can_connect(ana, vpn_address(luz), 10655)
        assert not can_connect(ana, vpn_address(luz), 22)
        luz.sh(f"echo 'tcp dport 22 accept' >>{TINC}/firewall-local.nft; nft -f {TINC}/firewall.nft")
        assert can_connect(ana, vpn_address(luz), 22)


@pytest.mark.parametrize("victim", ["ana", "luz"])
@pytest.mark.parametrize("forgery", ["key prefix", "whole key", "address"])
def test_a_key_line_replaces_no_other_tinc_key(community, victim, forgery):
    luz = community["luz"]
    before = luz.sh(f"cat {TINC}/hosts/* /etc/meshd/{NET}/friends")
    line, genuine = community.key_line("another").split(), community.key_line(victim).split()
    line[1] = "nina"
    if forgery == "key prefix":
        line[2], line[3] = key_with_prefix_of(genuine[2]), "fd42:6d65:7368:1::99"
    elif forgery == "whole key":
        line[2], line[3] = genuine[2], genuine[3]
    else:
        line[3] = genuine[3]
    assert "is your friend now" not in luz.sh(f"meshctl friend add '{' '.join(line)}'", check=False)
    assert luz.sh(f"cat {TINC}/hosts/* /etc/meshd/{NET}/friends") == before


def test_an_ambiguous_name_befriends_nobody(community):
    luz, impostor_key = community["luz"], key_of(community["another"])
    wait_until("luz knows both", lambda: impostor_key in luz.sh("meshctl --json members"))
    output = luz.sh("meshctl friend add ana", check=False)
    assert impostor_key in output and key_of(community["ana"]) in output
    assert impostor_key not in luz.read(f"/etc/meshd/{NET}/friends")


def test_members_become_friends_by_name(community):
    ana, rosa = community["ana"], community["rosa"]
    assert key_of(rosa) in community.type("ana", "meshctl friend add rosa")
    community.wait_for_status("rosa", key_of(ana))
    (request,) = (w for w in community.status("rosa")["warnings"] if w["code"] == "friend_request")
    # rosa has a friend of that name already, so she gives this one another.
    assert key_of(ana)[:8] in request["remedy"]
    community.type("rosa", f"meshctl friend add {key_of(ana)[:16]} as anita")
    community["luz"].sh(f"systemctl stop tinc@{NET}")
    wait_until_linked(community, "ana", "rosa")
    community["luz"].sh(f"systemctl start tinc@{NET}")


def test_init_resumes_after_an_interruption(community):
    eva = community.add_machine("eva", 15, vpn="none")
    eva.install(community.build)
    eva.write("/usr/local/bin/tincd", "#!/bin/sh\nkill -9 $(pidof meshctl) $PPID\n", 0o755)
    init = f"meshctl --net {NET} init --yes --name eva --vpn-address new --test-networks {PUBLIC_NETWORK}"
    eva.sh(init, check=False)
    eva.sh("rm /usr/local/bin/tincd; test -e /etc/meshd/*/meshd.conf")
    eva.sh(init)
    community.befriend("eva", "luz")
    wait_until_linked(community, "eva", "luz")


def test_a_stolen_server_is_out_once_its_friend_blocks_it(community):
    thief, rosa = community["another"], community["rosa"]
    community.type("rosa", "meshctl block ana")
    wait_until("the link is down", lambda: not reaches(rosa, thief))
    thief.sh(f"systemctl restart tinc@{NET}")
    wait_until_linked(community, "rosa", "luz", "ana")
    assert not any(reaches(thief, community[name]) for name in ("ana", "luz", "rosa"))


def test_leave_stops_a_vpn_that_no_mail_needs(community):
    assert tinc_runs(community["eva"])
    community.type("eva", "meshctl leave")
    assert not tinc_runs(community["eva"])
    assert "meshd" not in community["eva"].sh("nft list tables")


def test_a_relay_keeps_the_vpn_until_undo(community):
    community.setup_relay("rosa")
    community.type("rosa", "meshctl leave")
    assert tinc_runs(community["rosa"])
    community.type("rosa", "meshctl undo")
    assert not tinc_runs(community["rosa"])


def test_doctor_notices_a_flushed_firewall(community):
    ana, luz = community["ana"], community["luz"]
    with listen(luz, 6379):
        luz.sh("nft flush ruleset")
        assert "meshctl setup tinc" in luz.sh("meshctl doctor", check=False)
        luz.sh("meshctl setup tinc --yes")
        assert not can_connect(ana, vpn_address(luz), 6379)
