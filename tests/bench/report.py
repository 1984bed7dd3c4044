# SPDX-License-Identifier: GPL-3.0-or-later
"""The figures of a benchmark, each beside its limit, as a Markdown table and as a plot."""

import math
from typing import NamedTuple
from xml.sax.saxutils import escape


class Figure(NamedTuple):
    name: str
    value: float  # infinite: it never happened; None: it was not measured
    unit: str
    at_most: float = None
    at_least: float = None
    note: str = ""  # such as the two times of a ratio
    is_timed: bool = False  # by the clock, so it means nothing on a busy machine

    @property
    def is_missed(self):
        if self.value is None:
            return False
        is_too_high = self.at_most is not None and self.value > self.at_most
        is_too_low = self.at_least is not None and self.value < self.at_least
        return math.isinf(self.value) or is_too_high or is_too_low

    @property
    def limit(self):
        if self.at_most is not None:
            return f"at most {number(self.at_most)}"
        return f"at least {number(self.at_least)}" if self.at_least is not None else ""

    @property
    def part_of_limit(self):
        """Returns 1 for a figure that is at its limit, and less for a better one."""
        if self.at_most is not None:
            return self.value / self.at_most if self.at_most else 2 * self.value
        return self.at_least / self.value if self.value else math.inf


def number(value):
    """Formats with three significant digits, and without an exponent."""
    return f"{value:,.0f}" if abs(value) >= 100 else f"{round(value, 4):.3g}"


def row(figure):
    value = "not measured" if figure.value is None else f"{number(figure.value)} {figure.unit}"
    value = f"**{value}: missed**" if figure.is_missed else value
    return f"| {figure.name} | {value} | {figure.limit} | {figure.note} |"


def table(figures):
    return "\n".join(["| | measured | limit | |", "|---|---|---|---|", *map(row, figures)])


_LABEL_WIDTH, _LIMIT_WIDTH, _PLOT_WIDTH, _LINE_HEIGHT = 470, 240, 920, 20  # pixels
_LONGEST_BAR = 1.3  # times the limit


def _bar(figure, y):
    width = _LIMIT_WIDTH * min(max(figure.part_of_limit, 0.005), _LONGEST_BAR)
    colour = "#cc3311" if figure.is_missed else "#4477aa"
    end = _LABEL_WIDTH + max(width, _LIMIT_WIDTH)
    return (
        f'<text x="{_LABEL_WIDTH - 8}" y="{y}" text-anchor="end">{escape(figure.name)}</text>'
        f'<rect x="{_LABEL_WIDTH}" y="{y - 11}" width="{width:.0f}" height="14" fill="{colour}"/>'
        f'<text x="{end + 8:.0f}" y="{y}">{number(figure.value)} {escape(figure.unit)}</text>'
    )


def plot(figures):
    """Returns an SVG image with one bar for each figure that has a limit. The limits form one line."""
    limited = [figure for figure in figures if figure.limit and figure.value is not None]
    height, limit_x = (len(limited) + 2) * _LINE_HEIGHT, _LABEL_WIDTH + _LIMIT_WIDTH
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{_PLOT_WIDTH}" height="{height}" '
            'font-family="sans-serif" font-size="12">',
            '<rect width="100%" height="100%" fill="white"/>',
            f'<text x="{_LABEL_WIDTH}" y="16">shorter is better</text>',
            f'<text x="{limit_x}" y="16" text-anchor="middle">limit</text>',
            *(_bar(figure, (index + 2) * _LINE_HEIGHT) for index, figure in enumerate(limited)),
            f'<path d="M{limit_x} 22V{height - 10}" stroke="black" stroke-dasharray="4 3"/>',
            "</svg>\n",
        ]
    )
