# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the recorded figures into the documentation, the plot and the READMEs.

Replaces the text between <!-- NAME --> and <!-- end -->. To do so without running the benchmarks:
python3 -m tests.bench.page
"""

import json
import re
from typing import NamedTuple

from tests.bench import plot, report
from tests.bench.report import Figure, number
from tests.support.build import SOURCE

RECORD = SOURCE / "tests/bench/figures.json"
SUMMARY_PAGE, DETAILS_PAGE = SOURCE / "doc/reference/performance.md", SOURCE / "doc/dev/benchmarks.md"

# Keys of the figures shown in doc/reference/performance.md.
COMPARISON = """
    cpu_plain_postfix cpu_starttls_postfix cpu_plain_reuse cpu_starttls_reuse
    cpu_plain_exim cpu_starttls_exim wait drain memory
    flood after_flood home_writes home_lines home_queries home_cpu relay_writes relay_queries
""".split()

# For each README: the summary line, and the thousands and decimal separators.
_SUMMARIES = {
    "README.md": (
        "A STARTTLS message takes {cpu_starttls_postfix}× the CPU time of a stock Postfix relay "
        "({cpu_starttls_reuse}× if Postfix reuses TLS connections), and a relay with 96 open sessions uses "
        "{memory} MiB. See [Performance](doc/reference/performance.md).",
        ",.",
    ),
    "README.es.md": (
        "Un mensaje con STARTTLS consume {cpu_starttls_postfix}× el tiempo de CPU de un relay Postfix "
        "estándar ({cpu_starttls_reuse}× si Postfix reutiliza las conexiones TLS), y un relay con 96 "
        "sesiones abiertas usa {memory} MiB. Más datos en [Rendimiento](doc/reference/performance.md) "
        "(en inglés).",
        ".,",
    ),
}


class Result(NamedTuple):
    """The result of one suite."""

    figures: list
    failed: list  # names of the rows that did not finish
    machine: str  # a sentence giving the date and hardware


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


def _suite(result):
    """Omits figures with a key, which appear in the comparison instead."""
    others = [figure for figure in result.figures if not figure.key]
    return f"{report.table(others)}\n\n{result.machine}" if others else result.machine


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
    rows = [f"| {each.name} | {each.measured} | {each.profile} |" for each in unique.values() if each.profile]
    return "\n".join(["| Measurement | Result | Breakdown |", "|---|---|---|", *rows])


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
    blocks = {name: _suite(result) for name, result in results.items()}
    if by_key:
        blocks["comparison"] = report.table(by_key[key] for key in COMPARISON if key in by_key)
        blocks["misses"], blocks["profiles"] = _misses(results, figures), _profiles(figures)
    if "relay" in results:
        blocks["machine"] = results["relay"].machine
    texts = {page: _fill(page, blocks) for page in (SUMMARY_PAGE, DETAILS_PAGE)}
    texts[SUMMARY_PAGE.with_suffix(".svg")] = plot.draw(by_key)

    for name, (summary, separators) in _SUMMARIES.items():
        local = str.maketrans(",.", separators)
        values = {key: number(figure.value).translate(local) for key, figure in by_key.items()}
        is_complete = set(re.findall(r"{(\w+)}", summary)) <= set(values)
        texts[SOURCE / name] = _fill(
            SOURCE / name, {"figures": summary.format(**values)} if is_complete else {}
        )
    return texts


def write():
    for path, text in documents(load()).items():
        path.write_text(text, "utf-8")


if __name__ == "__main__":
    write()
