# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the table that `meshctl dns` prints, and edits a zone as an operator would."""

import collections
import re

Row = collections.namedtuple("Row", "state name type value")
_ROW = re.compile(
    r"^(OK|missing|add together|change|later|keep|remove|untested|optional)"
    r" +(\S+) +([A-Z]+) +(?:\(.*\)\n  )?(.*)$",
    re.M,
)


def rows(screen, domain):
    """Returns the rows of the last table for this zone."""
    _, heading, rest = screen.replace("\r", "").rpartition(f"DNS records for {domain}. ")
    return [Row(*each) for each in _ROW.findall(rest.partition("DNS records for ")[0]) if heading]


def absolute(name, domain):
    return f"{domain}." if name == "@" else name if name.endswith(".") else f"{name}.{domain}."


def _value_for(row, line, domain):
    """Returns the value on a line of a zone file if it has the row's name and type, else None."""
    fields = re.match(r"(\S+)\s+(?:\d+\s+)?([A-Z]+)\s+(.*)", line)
    if not fields or (absolute(fields[1], domain), fields[2]) != (absolute(row.name, domain), row.type):
        return None
    if row.type != "MX":
        return fields[3]
    preference, host = fields[3].split()
    return f"{preference} {absolute(host, domain)}"


def _replaced(lines, row, domain):
    """Returns the lines that the row replaces or removes."""
    values = {line: value for line in lines if (value := _value_for(row, line, domain))}

    def with_same_word(index):
        return [line for line in values if values[line].split()[index] == row.value.split()[index]]

    if row.state != "change":
        return [line for line in values if row.state == "remove" and values[line] == row.value]
    if row.type == "MX":
        return with_same_word(1) or with_same_word(0)  # the same host, or else the same preference
    return with_same_word(0) if row.type == "TXT" else list(values)


def apply(zone, screen, domain):
    """Returns the text of a zone after making the changes that the screen asks for."""
    lines = zone.splitlines()
    for row in rows(screen, domain):
        replaced = _replaced(lines, row, domain)
        lines = [line for line in lines if line not in replaced]
        if row.state in ("missing", "change", "optional"):
            lines.append(f"{row.name} {row.type} {row.value}")
    return "".join(f"{line}\n" for line in lines)


def read(run):
    """Returns the screen of `meshctl dns` for an operator who has all the mailboxes, and says so if asked.

    `run` runs a command line and returns its output.
    """
    screen = run("meshctl dns")
    return run("meshctl dns --move all") if "mailboxes" in screen else screen


def follow(world, machine):
    """Makes the changes that read() shows on `machine`. Returns whether there were any."""
    screen, has_changed = read(machine.sh), False
    print(screen)
    for domain in re.findall(r"^DNS records for (\S+)\. ", screen, re.M):
        if any(row.state in ("missing", "change", "remove") for row in rows(screen, domain)):
            world.set_zone(domain, apply(world.zones[domain], screen, domain))
            has_changed = True
    return has_changed
