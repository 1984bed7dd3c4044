# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the recorded figures into the performance page and the READMEs.

Replaces the text between <!-- NAME --> and <!-- end -->. To do so without running the benchmarks:
python3 -m tests.tools.bench.page
"""

import collections
import json
import re
from typing import NamedTuple

from tests.support.build import SOURCE
from tests.tools.bench import headlines, report
from tests.tools.bench.names import OURS, PEERS, POSTFIX, REUSING
from tests.tools.bench.report import WORKLOAD, Figure, number

RECORD = SOURCE / "tests/tools/bench/figures.json"
PAGE = SOURCE / "doc/reference/performance.md"
NOT_RECORDED = "Not recorded yet."

# Maps a figure's key to the title of its row in the comparison table.
_COMPARED = {
    "cpu_plain_postfix": "CPU time per message without STARTTLS, relay plus home (ms)",
    "cpu_starttls_postfix": "CPU time per message with STARTTLS, relay plus home (ms)",
    "accepted": "Time until accepted, 50 ms round trip to the home (ms)",
    "delivered": "Time until in the mailbox, 50 ms round trip to the home (ms)",
    "wait": "Time until accepted, no network delay (ms)",
    "memory": "Relay memory with 96 sessions (MiB)",
}

# Maps each block that is a plain list of figures to its suites.
_LISTS = {
    "relay": ["relay"],
    "idle": ["quick_start", "idle"],
    "stress": ["mail"],
    "growth": ["growth"],
    "scale": ["view", "core", "gossip"],
}


class Result(NamedTuple):
    """The result of one suite."""

    figures: list
    failed: list  # names of the rows that did not finish
    machine: str  # the date, version and hardware, and any caveat that applies only to this run


def save(results, path=RECORD):
    def encode(result):
        defaults = Figure._field_defaults.items()
        figures = [
            dict(item for item in each._asdict().items() if item not in defaults) for each in result.figures
        ]
        return result._replace(figures=figures)._asdict()

    path.write_text(json.dumps({name: encode(result) for name, result in results.items()}, indent=1) + "\n")


def load():
    """Returns the recorded Result of each suite, by its name."""
    return {
        name: Result([Figure(**each) for each in result["figures"]], result["failed"], result["machine"])
        for name, result in json.loads(RECORD.read_text()).items()
    }


def _table(head, rows):
    lines = [f"| {' | '.join(cells)} |" for cells in (head, *rows)]
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:]]) if rows else NOT_RECORDED


def _cell(figure, value):
    return figure.measured if figure.is_void else number(value)


def _comparison(by_key):
    servers = OURS, *PEERS
    rows = [
        [title, *(_cell(by_key[key], by_key[key].sides[server]) for server in servers)]
        for key, title in _COMPARED.items()
        if key in by_key
    ]
    return _table(["Lower is better", *servers], rows)


def _workloads(figures):
    servers = OURS, POSTFIX, REUSING
    rows = [
        [each.name, *(_cell(each, each.sides[server]) for server in servers), each.measured]
        for each in figures
        if each.key.startswith(WORKLOAD)
    ]
    return _table(["Seconds until delivered", *servers, "Ratio to the faster Postfix"], rows)


def _idle_cost(figures):
    """Makes a table of figures that are named "MACHINE: COST", with a column for each machine."""
    rows, machines = collections.defaultdict(list), {}
    for each in figures:
        machine, _, cost = each.name.partition(": ")
        machines[machine] = None
        rows[f"{cost[0].upper()}{cost[1:]} ({each.unit})"].append(_cell(each, each.value))
    return _table(["Idle machine", *machines], [[title, *cells] for title, cells in rows.items()])


def _misses(results, figures):
    lines = [
        f"- {each.name}: **{each.measured}** (target: {each.target or 'completes'})"
        for each in figures
        if each.is_missed
    ]
    lines += [f"- `{row}` did not finish" for result in results.values() for row in result.failed]
    return "\n".join(lines) or "None."


def _runs(results):
    suites = collections.defaultdict(list)
    for name, result in results.items():
        suites[result.machine].append(f"`{name}`")
    return "\n".join(f"- {machine} Suites: {', '.join(names)}." for machine, names in suites.items())


def _blocks(results):
    figures = [figure for result in results.values() for figure in result.figures]
    by_suite = collections.defaultdict(list, {name: result.figures for name, result in results.items()})
    by_machine = [each for each in by_suite["quick_start"] if ": " in each.name]

    def is_listed(figure):
        """Leaves out what another block shows. A CPU ratio stays, for its target and its range."""
        is_compared = figure.sides and not (figure.key.startswith("cpu_") and figure.target)
        return not (is_compared or figure.is_missed or figure in by_machine)

    blocks = {
        "runs": _runs(results),
        "misses": _misses(results, figures),
        "comparison": _comparison({figure.key: figure for figure in figures}),
        "workloads": _workloads([*by_suite["workloads"], *by_suite["backlog"]]),
        "idle_cost": _idle_cost(by_machine),
    }
    for name, suites in _LISTS.items():
        listed = [each for suite in suites for each in by_suite[suite] if is_listed(each)]
        blocks[name] = _table(["Measurement", "Result", "Target", "Notes"], [*map(report.cells, listed)])
    return blocks


def _fill(path, blocks):
    """Returns the document with these blocks filled in."""

    def replace(match):
        return f"{match[1]}\n{blocks[match[2]]}\n\n{match[3]}" if match[2] in blocks else match[0]

    return re.sub(r"(<!-- (\w+) -->\n).*?(<!-- end -->)", replace, path.read_text("utf-8"), flags=re.S)


def documents(results):
    """Maps each document's path to its expected text."""
    figures = [figure for result in results.values() for figure in result.figures]
    texts = {PAGE: _fill(PAGE, _blocks(results))}
    for readme in headlines.READMES:
        texts[SOURCE / readme] = _fill(SOURCE / readme, {"figures": headlines.text(readme, figures)})
    return texts


def write():
    for path, text in documents(load()).items():
        path.write_text(text, "utf-8")


if __name__ == "__main__":
    write()
