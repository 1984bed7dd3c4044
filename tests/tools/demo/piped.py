# SPDX-License-Identifier: GPL-3.0-or-later
"""Helps tests pipe lines into `dev/demo --play`, and read its answers."""

import re

from tests.support.build import SOURCE


def readme_lines(readme="README.md"):
    """Returns the lines that the README suggests for the prompt."""
    text = (SOURCE / readme).read_text("utf-8")
    return re.search(r"`dev/demo --play`.*\n\n```text\n((?s:.*?))```", text)[1].splitlines()


def until(name, condition):
    """Returns a line that waits for a member's shell command to succeed, or else prints "timed out"."""
    return f"{name} for _ in $(seq 240); do {condition} >/dev/null && exit; sleep 0.5; done; echo timed' 'out"


def answers_in(output):
    """Returns {line: the prompt's last answer to it}."""
    parts = output.removesuffix("\nStopping the demo.\n").split("\ndemo> ")[1:]
    return dict(part.split("\n", 1) for part in parts)
