# SPDX-License-Identifier: GPL-3.0-or-later
"""Times `meshctl members` and the status page in a large community, on the publisher from growth.py."""

import statistics
import time

from tests.support.world import NET
from tests.tools.bench.growth import Publisher
from tests.tools.bench.report import Figure

SIZE, ROUNDS = 1000, 9
PAGE = "curl -fsS http://127.0.0.1:10656/"
# Each row's command, and text that its output has only if the community is complete.
ROWS = {
    "`meshctl members`": ("meshctl members", "member49_18"),
    "Status page": (PAGE, f"{SIZE + 2} members"),
}


def elapsed_ms(machine, line, text):
    began = time.monotonic()
    assert text in machine.sh(line)
    return 1000 * (time.monotonic() - began)


def run(options):
    publisher = Publisher(options.build)
    publisher.load(SIZE)
    publisher.ana.sh(f"systemctl start meshd-web@{NET}")
    publisher.ana.sh(PAGE)  # warm-up
    for name, row in ROWS.items():
        median = statistics.median(elapsed_ms(publisher.ana, *row) for _ in range(ROUNDS))
        yield Figure(f"{name} with {SIZE:,} members", median, "ms", at_most=1000, is_timed=True)
