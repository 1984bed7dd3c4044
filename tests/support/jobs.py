# SPDX-License-Identifier: GPL-3.0-or-later
"""Requests and results of `meshd --job` and of the MTA drivers. proto/jobs.c has their schemas."""

import json

from tests.support.world import NET


def run_job(machine, name, **request):
    """Runs a job on a machine of a community, and returns its result."""
    return json.loads(machine.run("meshd", "--net", NET, "--job", name, input=json.dumps(request)))


def route(line):
    """Parses "DOMAIN STATE ADDRESS PORT PIN,PIN [SIZE_LIMIT]" into a set-routes entry. "-" means none."""
    domain, state, address, port, pins, *size_limit = line.split()
    home = {"port": int(port) if port.isdigit() else port, "pins": [] if pins == "-" else pins.split(",")}
    return {
        "domain": domain,
        "state": state,
        "next_hop": {"address": None if address == "-" else address, "home": home},
        "size_limit": int(size_limit[0]) if size_limit else 0,
    }
