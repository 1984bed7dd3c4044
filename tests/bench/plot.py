# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws the comparison with other relays as an SVG image: a group of bars for each figure."""

from tests.bench.report import number

OURS = "correomesh"

# Maps a figure's key to the title of its group.
_TITLES = {
    "cpu_plain_postfix": "CPU time per message without STARTTLS, relay plus home (ms)",
    "cpu_starttls_postfix": "CPU time per message with STARTTLS, relay plus home (ms)",
    "wait": "Median latency with STARTTLS (ms)",
    "memory": "Relay memory with 96 sessions (MiB)",
}
_WIDTH, _LABEL_WIDTH, _BAR_WIDTH, _LINE_HEIGHT = 680, 170, 440, 20  # pixels


def _bar(name, value, longest, y):
    width, color = _BAR_WIDTH * value / longest, "#0077bb" if name == OURS else "#bbbbbb"
    return (
        f'<text x="{_LABEL_WIDTH - 8}" y="{y}" text-anchor="end">{name}</text>'
        f'<rect x="{_LABEL_WIDTH}" y="{y - 12}" width="{width:.0f}" height="15" fill="{color}"/>'
        f'<text x="{_LABEL_WIDTH + width + 6:.0f}" y="{y}">{number(value)}</text>'
    )


def draw(figures):
    """`figures` maps keys to figures. Missing and discarded figures are skipped."""
    elements, y = [], _LINE_HEIGHT
    for key, title in _TITLES.items():
        if key not in figures or figures[key].is_void:
            continue
        sides = figures[key].sides
        elements.append(f'<text x="10" y="{y}" font-weight="bold">{title}</text>')
        for name, value in sides.items():
            y += _LINE_HEIGHT
            elements.append(_bar(name, value, max(sides.values()), y))
        y += 2 * _LINE_HEIGHT
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{_WIDTH}" height="{y - _LINE_HEIGHT}" '
            'font-family="sans-serif" font-size="13">',
            '<rect width="100%" height="100%" fill="white"/>',
            *elements,
            "</svg>\n",
        ]
    )
