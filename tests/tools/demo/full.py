# SPDX-License-Identifier: GPL-3.0-or-later
"""The full demo: narrates tests/e2e/scenario.py, or offers the prompt. dev/demo documents the options."""

import argparse
import collections
import os
import signal
import sys
import time

from tests.e2e import scenario
from tests.support import sandbox
from tests.support.browser import Browser
from tests.support.build import SOURCE, Build
from tests.support.community import Community
from tests.support.world import NET
from tests.tools.demo import narrator
from tests.tools.demo.full_lab import FullLab, label_addresses
from tests.tools.demo.prompt import INVITATION, Prompt

INTRODUCTION = """Five people share a VPN. Each runs meshd, which passes signed news from friend to friend
(gossip), and controls it with meshctl. luz and eva have mail servers at home. ana, rosa and paz run relays:
public Postfix servers that receive their friends' mail and forward it over the VPN. "external" is an
unrelated sender. The prompt shows who runs each command. Output is abridged, and the "<-" labels are ours."""
TRANSCRIPT_HEADER = """\
# Demo transcript

This is everything that the full demo shows, recorded by `dev/demo --transcript`.
"""


def show_deliveries(screen, mail):
    """Prints how many messages were sent to each domain, and how many are in a mailbox."""
    delivered, sent, arrived = mail.delivered(), collections.Counter(), collections.Counter()
    for number, recipient in mail.sent.items():
        domain = recipient.partition("@")[2]
        sent[domain] += 1
        arrived[domain] += len(delivered.get(number, ()))
    row = "{:16} {:>5} {:>8}".format
    screen.quote(row("DOMAIN", "SENT", "ARRIVED"))
    for domain in sorted(sent):
        screen.quote(row(domain, sent[domain], arrived[domain]))
    screen.quote(row("total", sent.total(), arrived.total()))


def take_pictures(luz):
    """Saves screenshots of luz's status page, cropped below the relay diagram. Needs Chromium."""
    luz.sh(f"systemctl start meshd-web@{NET}; meshctl check")
    with luz.network(), Browser() as browser:
        for language, directory in (("en", "doc"), ("es", "doc/es")):
            browser.open("http://127.0.0.1:10656/", language=language)
            browser.evaluate(
                "document.querySelectorAll('#path ~ *, .summary ~ *').forEach(each => each.remove())"
            )
            browser.screenshot(SOURCE / directory / "status-page.png")


def is_in_foreground():
    try:
        return os.tcgetpgrp(sys.stdin.fileno()) == os.getpgrp()
    except OSError:  # not our terminal
        return False


def take_terminal():
    """Moves the foreground to a process group inside the sandbox.

    Otherwise, Ctrl-C in a command would destroy the sandbox, and a nested shell could not hand the terminal
    back. The user's shell doesn't know this group, so Ctrl-Z must not stop it.
    """
    signal.signal(signal.SIGTSTP, signal.SIG_IGN)
    signal.signal(signal.SIGTTOU, signal.SIG_IGN)
    os.setpgid(0, 0)
    os.tcsetpgrp(sys.stdin.fileno(), os.getpid())


def play(options):
    has_terminal = is_in_foreground()
    outer_network = os.open("/proc/self/ns/net", os.O_RDONLY)
    sandbox_pid = sandbox.enter()
    if has_terminal:
        take_terminal()
    sys.stdout.reconfigure(line_buffering=True)
    lab = FullLab(Community(options.build, options.vpn), sandbox_pid, outer_network, options.enter)
    lab.set_up()
    Prompt(lab).run()


def tell(options):
    sandbox.enter()
    began = time.monotonic()
    screen = narrator.Narrator()
    screen.say(INTRODUCTION)

    def on_show(name, line, output):
        screen.command(name, line, label_addresses(community, output))

    community = Community(options.build, options.vpn)
    community.on_show = on_show
    screen.perform(scenario.DEMO_CHAPTERS, community)
    show_deliveries(screen, community.mail)
    print(f"\nFinished in {(time.monotonic() - began) / 60:.1f} minutes.")
    if options.transcript:
        (SOURCE / "doc/demo.md").write_text(TRANSCRIPT_HEADER + screen.markdown, "utf-8")
    if options.pictures:
        take_pictures(community["luz"])
    print(f"To set up your own server, see doc/getting-started.md.\n{INVITATION}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True, type=Build)
    parser.add_argument("--enter", help="the command that enters the demo's container")
    parser.add_argument("--bridge", dest="vpn", action="store_const", const="bridge", default="tinc")
    for flag in ("--play", "--pictures", "--transcript"):
        parser.add_argument(flag, action="store_true")
    options = parser.parse_args()
    run = play if options.play else tell
    run(options)


if __name__ == "__main__":
    narrator.run(main, sandbox.diagnostics)
