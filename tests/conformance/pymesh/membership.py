# SPDX-License-Identifier: GPL-3.0-or-later
"""Who is a member, and who is cut off (SPEC 7). Each operator answers that alone, from documents.

The functions are pure. `card_of` and `beacon_of` return a member's current document, or None.
"""


def _reachable(start, neighbours):
    reached, frontier = set(start), list(start)
    while frontier:
        new = set(neighbours(frontier.pop())) - reached
        reached |= new
        frontier += new
    return reached


def _listed(key, card_of):
    card = card_of(key)
    return card.friends if card else frozenset()


def _mutual_friends(key, card_of):
    return {friend for friend in _listed(key, card_of) if key in _listed(friend, card_of)}


def members(friends, card_of):
    """Returns our friends, and all whom they introduce (SPEC 7.2)."""
    return _reachable(friends, lambda key: _mutual_friends(key, card_of))


def wanted(friends, card_of):
    """Returns the keys whose documents we store: the members, and those whom they list (SPEC 7.6)."""
    admitted = members(friends, card_of)
    return admitted.union(*(_listed(key, card_of) for key in admitted))


def connected(heard_friends, card_of, beacon_of):
    """Returns those to whom a chain of friends leads, in which each hears the next (SPEC 7.9)."""

    def heard_by(key):
        beacon = beacon_of(key)
        return {
            friend for friend in _mutual_friends(key, card_of) if not beacon or friend[:4] in beacon.heard
        }

    return _reachable(heard_friends, heard_by)
