# SPDX-License-Identifier: GPL-3.0-or-later
"""Generates `members` responses of any size, for the community diagram and doc/community.png."""

import random

NAMES = """luz ana rosa vps eva juan paz teo nico marta hacklab biblioteca radio_sur leo sol ines omar taller
cooperativa_del_oeste hugo rita dario lola noa gateway pepe vera ivan cora tomas""".split()


def community(size, friend_count):
    """The first member is this server. Its second friend is unreachable, as are the members behind her."""
    rng, members = random.Random(1), []
    for number in range(size):
        is_friend = 0 < number <= friend_count
        member = {
            "name": f"{NAMES[number % len(NAMES)]}{number // len(NAMES) or ''}",
            "key": f"key{number}",
            "is_self": number == 0,
            "is_friend": is_friend,
            "connected": is_friend and number != 2,
            "heard_age_s": 40,
            "offers_relay": is_friend or number % 4 == 3,
            "is_exit": number % 16 == 3,
            "is_draining": number in (3, 4),
            "is_mta_down": number == 4,
            "is_publisher": number in (1, 3),
            "friends": [],
        }
        friends = members[:1]
        if number > friend_count:
            friends = [members[1 + number % friend_count]]
            member.update(sponsor=friends[0]["name"], is_overdue=not friends[0]["connected"])
        if number > 1:
            friends.append(rng.choice(members[1:]))
        for friend in friends:
            friend["friends"].append(member["key"])
            member["friends"].append(friend["key"])
        members.append(member)
    return members
