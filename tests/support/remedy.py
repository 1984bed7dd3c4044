# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses a remedy: lines of prose, each followed by any number of indented commands or DNS records."""

import re


def steps_in(remedy):
    """Returns a list of (prose, indented lines), without the indentation."""
    steps = re.findall(r"^(\S.*)((?:\n  .*)*)", remedy, re.M)
    return [(prose, block.split("\n  ")[1:]) for prose, block in steps]


def fix_commands(remedy):
    """Returns one shell command line for each step that has indented lines."""
    return ["; ".join(lines) for _, lines in steps_in(remedy) if lines]


def refers_to_doctor(remedy):
    """Returns whether the first sentence says to run `meshctl doctor` on this machine."""
    return bool(re.match(r"(?!Ask |On )[^.\n]*\n  meshctl doctor", remedy))
