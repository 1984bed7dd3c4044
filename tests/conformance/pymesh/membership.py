# SPDX-License-Identifier: GPL-3.0-or-later
"""Member admission (SPEC 7), which each member computes independently from cards. The functions are pure.

`card_of` returns a member's current card, or None.
"""

import heapq
from fractions import Fraction

MEMBERS_MAX = 1024


def _listed(key, card_of):
    card = card_of(key)
    return card.friends if card else frozenset()


def shares(own_key, friends, card_of):
    """Returns {key: share} for all admitted members, in admission order (SPEC 7.1, 7.2)."""
    admitted = dict.fromkeys([own_key, *sorted(friends)], Fraction(1, len(friends) + 1))
    paths = []

    def introduce(key):
        new = [each for each in _listed(key, card_of) - admitted.keys() if key in _listed(each, card_of)]
        admitted[key] /= len(new) + 1
        for each in new:
            heapq.heappush(paths, (-admitted[key], each))

    for friend in friends:
        introduce(friend)
    while paths and len(admitted) < MEMBERS_MAX:
        negated_share, key = heapq.heappop(paths)
        if key not in admitted:
            admitted[key] = -negated_share
            introduce(key)
    return admitted


def stored(own_key, friends, card_of):
    """Returns the keys whose documents we store: the admitted, and the candidates (SPEC 7.3)."""
    admitted = set(shares(own_key, friends, card_of))
    return admitted.union(*(_listed(key, card_of) for key in admitted))
