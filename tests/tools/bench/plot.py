# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws the comparison with other relays as an SVG image: a group of bars for each figure."""

from tests.tools.bench.report import number

OURS, POSTFIX, REUSING = "correomesh", "stock Postfix", "Postfix with TLS reuse"
EXIM, TUNNEL, DIRECT = "Exim cutthrough", "HAProxy tunnel", "no relay"
PEERS = POSTFIX, REUSING, EXIM, TUNNEL

# Maps a figure's key to the title of its group, and of its row in the comparison table.
_TITLES = {
    "cpu_plain_postfix": "CPU time per message without STARTTLS, relay plus home (ms)",
    "cpu_starttls_postfix": "CPU time per message with STARTTLS, relay plus home (ms)",
    "accepted": "Time until accepted, 50 ms round trip to the home (ms)",
    "delivered": "Time until in the mailbox, 50 ms round trip to the home (ms)",
    "wait": "Time until accepted, no network delay (ms)",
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


def groups(figures):
    """Maps each title to its sides. `figures` maps keys to figures; missing and void ones are skipped."""
    return {
        title: figures[key].sides
        for key, title in _TITLES.items()
        if key in figures and not figures[key].is_void
    }


def draw(figures):
    """`figures` is as for groups()."""
    elements, y = [], _LINE_HEIGHT
    for title, sides in groups(figures).items():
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
