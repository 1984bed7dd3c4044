# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmark figures: targets, regression checks and formatting."""

import math
import traceback
from typing import NamedTuple

from tests.tools.bench.names import OURS, POSTFIX, REUSING

_PARTS_MAX = 10  # in a profile
RATIO = "×"  # the unit of a figure that compares two measurements from the same run
AFTER_SILENCE = "One message after silence"  # begins the names of figures from two suites
WORKLOAD = "workload_"  # begins the keys of figures from against_best_postfix()
WORKLOAD_RATIO_MAX = 1.5
REGRESSION_FACTOR = 1.5  # single rounds on an idle machine differ from their median by up to a third


class Figure(NamedTuple):
    name: str
    value: float  # infinite: it never happened
    unit: str
    at_most: float = None
    at_least: float = None
    note: str = ""  # for example, both sides of a ratio
    profile: str = ""  # breakdown by process, job or file; printed, but not published
    key: str = ""  # how page.py refers to the figure
    sides: dict = None  # each compared program's value
    is_timed: bool = False  # wall-clock time, meaningless on a busy machine
    varies_by_machine: bool = False  # a ratio whose two sides scale differently with the hardware
    is_void: bool = False  # discarded because the machine was busy or the run too short

    @property
    def is_missed(self):
        is_too_high = self.at_most is not None and self.value > self.at_most
        is_too_low = self.at_least is not None and self.value < self.at_least
        return not self.is_void and (math.isinf(self.value) or is_too_high or is_too_low)

    @property
    def target(self):
        if self.at_most is not None:
            return f"at most {number(self.at_most)}"
        return f"at least {number(self.at_least)}" if self.at_least is not None else ""

    @property
    def measured(self):
        if self.is_void:
            return "not measured"
        space = "" if self.unit in (RATIO, "%") else " "
        if math.isinf(self.value):
            return "never"
        text = number(self.value)
        if self.is_missed and self.target.endswith(f" {text}"):  # rounding would hide the miss
            text = f"{self.value:,.5g}"
        return f"{text}{space}{self.unit}"


class Failure(NamedTuple):
    """Replaces the figures of a row that did not finish."""

    name: str


def isolated(name, figures):
    """Yields the figures of a row. If that fails, yields a Failure, so that the other rows still run."""
    try:
        yield from figures
    except Exception:
        traceback.print_exc()
        yield Failure(name)


def problems(figures, recorded):
    """Yields the reasons to fail the run. Merely missing a target is not one of them.

    Only ratios of CPU time, memory and counts are compared with `recorded`, because other figures depend on
    the hardware or its load. A target of zero counts events that must never happen.
    """
    baseline = {each.name: each.value for each in recorded if each.unit == RATIO and not each.is_timed}
    for each in figures:
        if each.is_missed and (math.isinf(each.value) or each.at_most == 0):
            yield f"error: {each.name}: {each.measured}"
        elif not each.varies_by_machine and each.value > REGRESSION_FACTOR * baseline.get(
            each.name, math.inf
        ):
            yield f"regression: {each.name}: {each.measured}, was {number(baseline[each.name])}{RATIO}"


def number(value):
    """Formats with three significant digits, and without an exponent."""
    return f"{value:,.0f}" if abs(value) >= 100 else f"{round(value, 4):.3g}"


def ratio(ours, theirs):
    """Divides two values as number() prints them, so that a reader gets the same result."""
    return float(number(ours).replace(",", "")) / float(number(theirs).replace(",", ""))


def against_best_postfix(name, seconds, key, at_most=WORKLOAD_RATIO_MAX):
    """Returns our time as a multiple of the faster Postfix's. `seconds` has the time of each contender."""
    value = ratio(seconds[OURS], min(seconds[POSTFIX], seconds[REUSING]))
    note = "; ".join(f"{contender} {number(each)} s" for contender, each in seconds.items())
    return Figure(
        name, value, RATIO, at_most, note=note, key=f"{WORKLOAD}{key}", sides=seconds, is_timed=True
    )


def profile(counter, factor=1):
    """Lists the largest parts of a Counter, each multiplied by `factor`, and then the sum of the others."""
    parts = (+counter).most_common()
    if len(parts) > _PARTS_MAX:
        parts[_PARTS_MAX:] = [("others", sum(value for _, value in parts[_PARTS_MAX:]))]
    return "; ".join(f"{name} {number(value * factor)}" for name, value in parts)


def cells(figure):
    measured = f"**{figure.measured}: missed**" if figure.is_missed else figure.measured
    return figure.name, measured, figure.target, "" if figure.is_void else figure.note


def row(figure):
    return f"| {' | '.join(cells(figure))} |"
