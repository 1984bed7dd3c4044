# SPDX-License-Identifier: GPL-3.0-or-later
"""Narrates the scenario: each step, the operators' commands and their output. Run by dev/demo."""

import argparse
import collections
import inspect
import re
import sys
import textwrap
import time
import traceback

from tests.e2e import scenario, outbound_setup
from tests.support import sandbox
from tests.support.browser import Browser
from tests.support.build import SOURCE, Build
from tests.support.community import Community
from tests.support.world import NET

BOLD, DIM, GREEN, PLAIN = ("\033[1m", "\033[2m", "\033[32m", "\033[0m") if sys.stdout.isatty() else ("",) * 4
SHOWN_WITH_OUTPUT = (
    "meshctl status",
    "meshctl check",
    "meshctl queue",
    "meshctl quarantine list",
    "meshctl setup relay",
    "meshctl setup exit",
    "meshctl dnssec",
    outbound_setup.SETUP,
    scenario.RESCUE,
    scenario.FORGERY,
    scenario.RELAYED,
    scenario.VERIFIED,
)
INTRODUCTION = """\
Five people are about to relay each other's mail. ana, rosa and paz run relays; luz and eva run mail servers
at home. "external" is an unrelated server that sends them mail. The prompt shows who runs each command."""
LONG_WORD = 60  # longer words, such as keys, are abbreviated


def show_command(name, line, output):
    # Operators should paste key lines into meshctl, since a hostile one could run commands in a shell.
    line = re.sub(r"--allow 'correomesh1 (\S+) .*", r"(pastes \1's key line and confirms)", line)
    words = line.partition(" --test-networks ")[0].split()
    line = " ".join(word if len(word) < LONG_WORD else f"{word[:30]}...{word[-8:]}" for word in words)
    print(f"  {BOLD}{name}#{PLAIN} {line}")
    if line == "meshctl setup relay":
        output = re.sub(r"(?s)(Done[.]).*", r"\1", output)  # the status follows
    if line in SHOWN_WITH_OUTPUT:
        print(textwrap.indent(output.rstrip(), f"      {DIM}", lambda _: True) + PLAIN)


def show_deliveries(mail):
    """Prints, for each recipient, how many messages were sent and where they are."""
    delivered, mailboxes = mail.delivered(), collections.defaultdict(list)
    for number, recipient in mail.sent.items():
        mailboxes[recipient] += delivered.get(number, ())
    print(f"\n{BOLD}{'recipient':24} {'sent':>5} {'arrived':>8}   mailbox{PLAIN}")
    for recipient, sent in sorted(collections.Counter(mail.sent.values()).items()):
        copies = mailboxes[recipient]
        print(f"{recipient:24} {sent:5} {len(copies):8}   {', '.join(sorted(set(copies))) or 'none'}")
    arrived = sum(map(len, mailboxes.values()))
    print(f"{'total':24} {len(mail.sent):5} {arrived:8}   bounced: {len(mail.bounces())}")


def take_pictures(luz):
    """Replaces the pictures of the README by luz's status page. Needs Chromium."""
    luz.sh(f"systemctl start meshd-web@{NET}; meshctl check")
    with luz.network(), Browser() as browser:
        for language, directory in (("en", "doc"), ("es", "doc/es")):
            browser.open("http://127.0.0.1:10656/", language=language)
            browser.evaluate("document.querySelector('footer').remove()")  # its version would grow stale
            browser.screenshot(SOURCE / directory / "status-page.png")


def play(community, sandbox_pid):
    """Leaves the community running until Ctrl-C."""
    others = ", ".join(name for name in community.members if name != "luz")
    print(f"\n{BOLD}The community is still running.{PLAIN}")
    print("For a shell on luz, run as root in another terminal:")
    print(f"  nsenter -t {sandbox_pid} -m -p {sandbox.SCRATCH}/at-luz")
    print(f"The other machines are {others}, external and registrar.")
    print("Press Ctrl-C to stop.")
    while True:
        time.sleep(3600)


def main():
    parser = argparse.ArgumentParser(prog="dev/demo")
    parser.add_argument("--build", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--play", action="store_true", help="leave the community running afterward")
    parser.add_argument("--bridge", action="store_true", help="use a bridge instead of tinc as the VPN")
    parser.add_argument("--pictures", action="store_true", help="update the status page screenshots")
    options = parser.parse_args()
    sys.stdout.reconfigure(line_buffering=True)

    sandbox_pid = sandbox.enter()
    began = time.monotonic()
    print(f"{INTRODUCTION}\n\nBuilding a small Internet...")
    community = Community(Build(options.build), "bridge" if options.bridge else "tinc", show_command)
    for step in scenario.DEMO_STEPS:
        print(f"\n{BOLD}{GREEN}{textwrap.fill(inspect.getdoc(step), 100)}{PLAIN}")
        step_began = time.monotonic()
        try:
            step(community)
        except Exception:
            print(f"\n{community.diagnostics()}\nThis step failed:\n{traceback.format_exc()}")
            return 1
        print(f"  {DIM}({time.monotonic() - step_began:.0f} s){PLAIN}")
    show_deliveries(community.mail)
    print(f"Finished in {(time.monotonic() - began) / 60:.1f} minutes.")
    if options.pictures:
        take_pictures(community["luz"])
    if options.play:
        play(community, sandbox_pid)
    print("To set up your own server, see doc/getting-started.md. To explore, run: sudo dev/demo --play")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit(130)
