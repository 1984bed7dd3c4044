# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks the protocol core on a relay with 20,000 routes (members_bench.c)."""

import json

from tests.support import sandbox
from tests.tools.bench.report import Figure


def measure(build):
    return json.loads(sandbox.run(build.path("tests/tools/bench/members_bench")).stdout)


def run(options):
    times = measure(options.build)
    yield Figure("CPU time to add a domain to 20,000 routes", times["change_ms"], "ms")
    yield Figure("CPU time to fetch 1,000 cards, both sides", times["newcomer_ms"], "ms", at_most=5000)
