# SPDX-License-Identifier: GPL-3.0-or-later
"""The VPN that `meshctl init --vpn-address new` creates, with real tinc."""

import pytest

from tests.support.community import Community
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK, pings

pytestmark = [pytest.mark.sandbox(seconds=90), pytest.mark.ordered]


@pytest.fixture(scope="module")
def community(build):
    return Community(build, vpn="none")


def vpn_address(machine):
    return machine.sh("meshctl key").split()[3]


def reaches(one, other):
    return pings(one, vpn_address(other))


def wait_until_all_reach_all(community):
    for one in community.members.values():
        for other in community.members.values():
            wait_until(f"{one.name} reaches {other.name}", lambda: reaches(one, other))


def test_two_servers_may_have_the_same_name(community):
    for number, name in enumerate(("ana", "luz", "rosa", "another"), 11):
        options = f"--vpn-address new --public-address 203.0.113.{number}"
        community.join(name, number, options, "--name ana" if name == "another" else "")
    community.befriend("luz", "ana", "rosa")
    community.befriend("rosa", "another")
    wait_until_all_reach_all(community)


def test_init_resumes_after_an_interruption(community):
    eva = community.add_machine("eva", 15, vpn="none")
    eva.install(community.build)
    eva.write("/usr/local/bin/tincd", "#!/bin/sh\nkill -9 $(pidof meshctl) $PPID\n", 0o755)
    init = f"meshctl --net {NET} init --yes --name eva --vpn-address new --test-networks {PUBLIC_NETWORK}"
    eva.sh(init, check=False)
    eva.sh("rm /usr/local/bin/tincd; test -e /etc/meshd/*/meshd.conf")
    eva.sh(init)
    community.befriend("eva", "luz")
    wait_until_all_reach_all(community)


def test_a_stolen_server_is_out_once_its_friends_deny_it(community):
    thief = community.members.pop("another")
    community.type("rosa", "meshctl deny ana")
    wait_until("nobody reaches it", lambda: not any(reaches(m, thief) for m in community.members.values()))
    thief.sh(f"systemctl restart tinc@{NET}")
    wait_until_all_reach_all(community)
    assert not any(reaches(thief, member) for member in community.members.values())


def test_a_second_friend_is_a_second_path(community):
    community.befriend("ana", "rosa")
    community["luz"].sh(f"systemctl stop tinc@{NET}")
    wait_until("ana reaches rosa without luz", lambda: reaches(community["ana"], community["rosa"]))
    community["luz"].sh(f"systemctl start tinc@{NET}")
