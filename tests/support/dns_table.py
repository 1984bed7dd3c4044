# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the table that `meshctl dns` prints, and edits a zone as an operator would."""

import collections
import re

Row = collections.namedtuple("Row", "state name type value")
_ROW = re.compile(
    r"^(OK|missing|change|later|keep|remove|untested|optional) +(\S+) +([A-Z]+) +(?:\(.*\)\n  )?(.*)$", re.M
)


def rows(screen, domain):
    """Returns the rows of the last table for this zone."""
    _, heading, rest = screen.replace("\r", "").rpartition(f"DNS records for {domain}. ")
    return [Row(*each) for each in _ROW.findall(rest.partition("DNS records for ")[0]) if heading]


def _absolute(name, domain):
    return f"{domain}." if name == "@" else name if name.endswith(".") else f"{name}.{domain}."


def _is_replaced(line, row, domain):
    fields = re.match(r"(\S+)\s+(?:\d+\s+)?([A-Z]+)\s+(.*)", line)
    if not fields or (_absolute(fields[1], domain), fields[2]) != (_absolute(row.name, domain), row.type):
        return False
    value = fields[3]
    if row.type == "MX":
        preference, host = value.split()
        value = f"{preference} {_absolute(host, domain)}"
    if row.state == "change":  # an SPF record, an MX with the same preference, or an address
        return row.type not in ("TXT", "MX") or value.split()[0] == row.value.split()[0]
    return row.state == "remove" and value == row.value


def apply(zone, screen, domain):
    """Returns the text of a zone after making the changes that the screen asks for."""
    lines = zone.splitlines()
    for row in rows(screen, domain):
        lines = [line for line in lines if not _is_replaced(line, row, domain)]
        if row.state in ("missing", "change", "optional"):
            lines.append(f"{row.name} {row.type} {row.value}")
    return "".join(f"{line}\n" for line in lines)
