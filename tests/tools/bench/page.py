# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the recorded figures into the documentation, the plot and the READMEs.

Replaces the text between <!-- NAME --> and <!-- end -->. To do so without running the benchmarks:
python3 -m tests.tools.bench.page
"""

import collections
import json
import re
from typing import NamedTuple

from tests.support.build import SOURCE
from tests.tools.bench import plot, report
from tests.tools.bench.report import Figure, number

RECORD = SOURCE / "tests/tools/bench/figures.json"
SUMMARY_PAGE, DETAILS_PAGE = SOURCE / "doc/reference/performance.md", SOURCE / "doc/dev/benchmarks.md"

# For each README: the summary line, and the thousands and decimal separators.
_SUMMARIES = {
    "README.md": (
        "With a 50 ms round trip from the relay, a message reaches the mailbox in {ours} ms, compared with "
        "{reusing} ms through Postfix with TLS reuse, but takes {cost} times the CPU time. "
        "The sender also waits longer for the verdict, which comes from your server: {our_wait} ms, "
        "compared with {reusing_wait} ms when Postfix just queues the message "
        "([details](doc/reference/performance.md)).",
        ",.",
    ),
    "README.es.md": (
        "Con 50 ms de ida y vuelta desde el relay, un mensaje llega al buzón "
        "en {ours} ms, frente a {reusing} ms con un relay Postfix que reutiliza las conexiones TLS, "
        "a cambio de {cost} veces su tiempo de CPU. Además, el remitente espera más la respuesta, "
        "porque viene de tu servidor: {our_wait} ms, frente a {reusing_wait} ms cuando Postfix se limita a "
        "poner el mensaje en cola ([detalles](doc/reference/performance.md), en inglés).",
        ".,",
    ),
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
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:]])


def _comparison(by_key):
    servers = plot.OURS, *plot.PEERS
    rows = [
        [title, *(number(sides[server]) for server in servers)]
        for title, sides in plot.groups(by_key).items()
    ]
    return _table(["Lower is better", *servers], rows)


def _idle_cost(figures):
    """Makes a table of the figures that are named "MACHINE: COST", with a column for each machine."""
    rows, machines = collections.defaultdict(list), {}
    for each in figures:
        machine, _, cost = each.name.partition(": ")
        if cost:
            machines[machine] = None
            cell = each.measured if each.is_void else number(each.value)
            rows[f"{cost[0].upper()}{cost[1:]} ({each.unit})"].append(cell)
    return _table(["Idle machine", *machines], [[title, *cells] for title, cells in rows.items()])


def _misses(results, figures):
    lines = [
        f"- **{each.name}**: {each.measured} (target: {each.target or 'completes'}). "
        + (f"Profile: {each.profile}." if each.profile else each.note)
        for each in figures
        if each.is_missed
    ]
    lines += [f"- `{row}` did not finish." for result in results.values() for row in result.failed]
    return "\n".join(line.strip() for line in lines) or "None."


def _profiles(figures):
    unique = {}  # the CPU ratios share their profiles
    for each in figures:
        unique.setdefault(each.profile, each)
    rows = [[each.name, each.measured, each.profile] for each in unique.values() if each.profile]
    return _table(["Measurement", "Result", "Breakdown"], rows)


def _fill(path, blocks):
    """Returns the document with its blocks filled in. Blocks without figures are left empty."""

    def replace(match):
        text = f"\n{blocks[match[2]]}\n\n" if match[2] in blocks else ""
        return f"{match[1]}{text}{match[3]}"

    return re.sub(r"(<!-- (\w+) -->\n).*?(<!-- end -->)", replace, path.read_text("utf-8"), flags=re.S)


def documents(results):
    """Maps each document's path to its expected text."""
    figures = [figure for result in results.values() for figure in result.figures]
    by_key = {figure.key: figure for figure in figures if figure.key}
    blocks = {name: f"{report.table(each.figures)}\n\n{each.machine}" for name, each in results.items()}
    blocks["misses"], blocks["profiles"] = _misses(results, figures), _profiles(figures)
    if relay := results.get("relay"):
        blocks["comparison"] = f"{_comparison(by_key)}\n\n{relay.machine}"
    if pairs := results.get("quick_start"):
        blocks["idle_cost"] = f"{_idle_cost(pairs.figures)}\n\n{pairs.machine}"
    if rows := [[each.name, each.measured] for each in figures if each.name.startswith(report.AFTER_SILENCE)]:
        blocks["silence"] = _table(["Measurement", "Result"], rows)
    texts = {page: _fill(page, blocks) for page in (SUMMARY_PAGE, DETAILS_PAGE)}
    texts[SUMMARY_PAGE.with_suffix(".svg")] = plot.draw(by_key)

    cpu, time, wait = map(by_key.get, ("cpu_starttls_reuse", "delivered", "accepted"))
    if cpu and time and wait:
        quoted = {
            "ours": time.sides[plot.OURS],
            "reusing": time.sides[plot.REUSING],
            "cost": cpu.value,
            "our_wait": wait.sides[plot.OURS],
            "reusing_wait": wait.sides[plot.REUSING],
        }
        for name, (summary, separators) in _SUMMARIES.items():
            local = str.maketrans(",.", separators)
            values = {key: number(value).translate(local) for key, value in quoted.items()}
            texts[SOURCE / name] = _fill(SOURCE / name, {"figures": summary.format(**values)})
    return texts


def write():
    for path, text in documents(load()).items():
        path.write_text(text, "utf-8")


if __name__ == "__main__":
    write()
