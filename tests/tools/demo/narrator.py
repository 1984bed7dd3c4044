# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints a demo, and keeps the same text as Markdown."""

import inspect
import sys
import textwrap
import traceback

BOLD, GREEN, PLAIN = ("\033[1m", "\033[32m", "\033[0m") if sys.stdout.isatty() else ("",) * 3
TEXT_COLUMNS, OUTPUT_COLUMNS = 100, 110
CODE_START, CODE_END = "\n```text\n", "```\n"


class Narrator:
    def __init__(self):
        self.markdown = ""
        sys.stdout.reconfigure(line_buffering=True)

    def heading(self, title):
        print(f"\n{BOLD}=== {title} ==={PLAIN}")
        self.markdown += f"\n## {title}\n"

    def say(self, text):
        text = " ".join(text.split())
        print(f"\n{GREEN}{textwrap.fill(text, TEXT_COLUMNS, break_on_hyphens=False)}{PLAIN}")
        self.markdown += f"\n{text}\n"

    def quote(self, line, style=""):
        """Prints a line of preformatted text."""
        print(f"  {style}{line}{PLAIN}")
        if not self.markdown.endswith(CODE_END):
            self.markdown += CODE_START
        self.markdown = f"{self.markdown.removesuffix(CODE_END)}{line}\n{CODE_END}"

    def command(self, name, line, output=""):
        """Prints a command and its output, cutting off long lines."""
        for row in f"{name}# {line}".splitlines():
            self.quote(row, BOLD)
        for row in output.splitlines():
            self.quote("    " + textwrap.fill(row, OUTPUT_COLUMNS, max_lines=1))

    def perform(self, chapters, community):
        """Prints each step's docstring and runs the step. `chapters` maps titles to sequences of steps."""
        for title, steps in chapters.items():
            self.heading(title)
            for step in steps:
                self.say(inspect.getdoc(step))
                step(community)


class Silence:
    """Replaces the Narrator while --play sets up the community."""

    def command(self, name, line, output=""):
        pass


def run(main, diagnostics=lambda: ""):
    """Calls `main`. If it fails, exits with the diagnostics, the error and its location."""
    try:
        main()
    except KeyboardInterrupt:
        sys.exit(130)
    except Exception as error:
        frame = traceback.extract_tb(error.__traceback__)[-1]
        where = f"{type(error).__name__} at {frame.filename}:{frame.lineno}"
        sys.exit(f"{diagnostics()}\ndev/demo failed: {str(error) or frame.line}\n({where})")
