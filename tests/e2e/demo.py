# SPDX-License-Identifier: GPL-3.0-or-later
"""demo.py BUILD [--play] [--bridge]: tells the story: what happens, what people type, and what they see."""

import os
import sys
import textwrap
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e import machine, story  # noqa: E402
from tests.e2e.community import Community  # noqa: E402

BOLD, DIM, GREEN, PLAIN = ("\033[1m", "\033[2m", "\033[32m", "\033[0m") if sys.stdout.isatty() else ("",) * 4
SHOWN = ("meshctl status", "meshctl check", "meshctl queue")  # of all else only the line is shown that was typed


def show(name, line, said):
    line = line.replace(" --test-networks 203.0.113.0/24", "")
    line = " ".join(word if len(word) < 60 else f"{word[:30]}...{word[-8:]}" for word in line.split())
    print(f"  {BOLD}{name}#{PLAIN} {line}")
    if line in SHOWN:
        print(textwrap.indent(said.rstrip(), f"      {DIM}", lambda _: True) + PLAIN)
    sys.stdout.flush()


def print_table(community):
    """Where each recipient's letters are."""
    found, rows = community.letters.found(), {}
    for number, recipient in community.letters.sent.items():
        row = rows.setdefault(recipient, [0, 0, set()])
        row[0] += 1
        row[1] += len(found.get(number, ()))
        row[2].update(found.get(number, ("nowhere",)))
    print(f"\n{BOLD}{'letters to':24} {'sent':>5} {'arrived':>8}   in the mailbox{PLAIN}")
    for recipient, (sent, arrived, places) in sorted(rows.items()):
        print(f"{recipient:24} {sent:5} {arrived:8}   {', '.join(sorted(places))}")
    returned = len(community.letters.returned())
    print(f"{'all':24} {len(community.letters.sent):5} {sum(row[1] for row in rows.values()):8}   returned: {returned}")


def play(community):
    print(f"\n{BOLD}It goes on running.{PLAIN} To type at a machine, in another terminal, as root:")
    print(f"  nsenter -t $(pgrep -P {os.environ['MESHD_LAB']}) -m -p {machine.LAB}/at-luz")
    print(f"The others are {', '.join(name for name in community.friends if name != 'luz')}, outside and world.")
    print("To end it: Ctrl-C", flush=True)
    try:
        time.sleep(7 * 86400)
    except KeyboardInterrupt:
        pass


def main(build, *options):
    machine.enter()
    began = time.monotonic()
    print("Building a small Internet...", flush=True)
    community = Community(build, "bridge" if "--bridge" in options else "tinc", show)
    for step in story.STEPS:
        print(f"\n{BOLD}{GREEN}{textwrap.fill(step.__doc__, 100)}{PLAIN}", flush=True)
        start = time.monotonic()
        try:
            step(community)
        except Exception as error:
            print(f"\nThis went wrong: {error}")
            community.explain()
            return 1
        print(f"  {DIM}({time.monotonic() - start:.0f} s){PLAIN}", flush=True)
    print_table(community)
    print(f"It took {(time.monotonic() - began) / 60:.1f} minutes.")
    if "--play" in options:
        play(community)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
