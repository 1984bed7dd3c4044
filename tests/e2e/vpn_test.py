# SPDX-License-Identifier: GPL-3.0-or-later
"""vpn_test.py BUILD: the VPN that `meshctl init --vpn-address new` makes, with real tinc."""

import os
import sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e import reader, story_test  # noqa: E402
from tests.e2e.machine import Failed, wait_until  # noqa: E402
from tests.e2e.world import NET  # noqa: E402

SECONDS = 120


def address(friend):
    return friend.type("meshctl key").split()[3]


def reaches(one, other):
    return " 0% packet loss" in one.run("ping", "-c1", "-W1", address(other), check=False)


def all_reach_all(c):
    for one in c.friends.values():
        for other in c.friends.values():
            wait_until(f"{one.name} reaches {other.name}", SECONDS, lambda one=one, other=other: reaches(one, other))


def two_servers_with_one_name_are_in_it(c):
    for number, name in enumerate(("ana", "luz", "rosa", "another"), 11):
        c.join(name, number, f"--vpn-address new --public-address 203.0.113.{number}", "--name ana" if name == "another" else "")
    for one, other in (("ana", "luz"), ("luz", "rosa"), ("rosa", "another")):
        c.become_friends(one, other)
    all_reach_all(c)


def a_second_friend_is_a_second_way_in(c):
    @reader.shows("exchange keys with a second friend")
    def ana_knows_only_luz(_):
        reader.when_told("^exchange keys with a second friend", lambda: c.become_friends("ana", "rosa"))
        return "ana"
    print("#", reader.heal(c, ana_knows_only_luz))
    c.friends["luz"].type(f"systemctl stop tinc@{NET}")
    wait_until("ana reaches rosa without luz", SECONDS, lambda: reaches(c.friends["ana"], c.friends["rosa"]))
    c.friends["luz"].type(f"sleep 2; systemctl start tinc@{NET}")


def init_goes_on_where_it_was_broken_off(c):
    eva = c.friend("eva", 15, "none")
    eva.install(c.build)
    eva.write("/usr/local/bin/tincd", "#!/bin/sh\nkill -9 $(pidof meshctl) $PPID\n", 0o755)
    init = f"meshctl --net {NET} init --yes --name eva --vpn-address new --test-networks 203.0.113.0/24"
    eva.type(init, check=False)
    eva.type("rm /usr/local/bin/tincd; test -e /etc/meshd/*/meshd.conf")
    eva.type(init)
    c.become_friends("eva", "luz")
    all_reach_all(c)


def a_stolen_server_is_out_when_its_friends_deny_it(c):
    thief = c.friends.pop("another")
    c.type("rosa", "meshctl deny ana")
    wait_until("nobody reaches it", SECONDS, lambda: not any(reaches(friend, thief) for friend in c.friends.values()))
    thief.type(f"systemctl restart tinc@{NET}")
    all_reach_all(c)
    if any(reaches(thief, friend) for friend in c.friends.values()):
        raise Failed("it is in again")


STEPS = (two_servers_with_one_name_are_in_it, init_goes_on_where_it_was_broken_off, a_stolen_server_is_out_when_its_friends_deny_it,
         a_second_friend_is_a_second_way_in)

if __name__ == "__main__":
    sys.exit(story_test.main(STEPS, sys.argv[1], "none"))
