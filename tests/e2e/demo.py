# SPDX-License-Identifier: GPL-3.0-or-later
"""Narrates the scenario: each step, the operators' commands and their output. Run by dev/demo."""

import argparse
import collections
import contextlib
import inspect
import io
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
    "meshctl members",
    "meshctl queue",
    "meshctl quarantine list",
    "meshctl setup relay",
    "meshctl setup exit",
    "meshctl dnssec",
    outbound_setup.SETUP,
    scenario.ALL_DOMAINS,
    scenario.RESCUE,
    scenario.FORGERY,
    scenario.RELAYED,
    scenario.VERIFIED,
)
INTRODUCTION = """\
Five people are about to relay each other's mail. ana, rosa and paz run relays; luz and eva run mail servers
at home. "external" is an unrelated server that sends them mail. The prompt shows who runs each command."""
LONG_WORD = 60  # longer words, such as keys, are abbreviated

TRANSCRIPT_HEADER = """\
# Demo transcript

This is an abridged run of `sudo dev/demo`, generated with its `--transcript` option. Every step is listed,
but most commands are omitted."""
# The commands that the transcript keeps, by step.
TRANSCRIBED = {
    scenario.luz_joins_with_her_domain: ("meshctl friend", "meshctl domain", "meshctl setup"),
    scenario.eva_joins_without_a_public_address: "meshctl status",
    scenario.news_spreads_beyond_friends: ("meshctl members", "meshctl domain"),
    scenario.a_forger_is_refused: scenario.FORGERY,
    scenario.the_community_turns_dane_on: scenario.VERIFIED,
    scenario.eva_sends_through_rosa: "meshctl status",
    scenario.luz_sees_where_her_mail_waits: "meshctl status",
    scenario.luz_is_back: ("systemctl", "meshctl status"),
    scenario.a_forgery_ends_in_quarantine: "meshctl quarantine",
}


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


def write_transcript(commands, mail):
    """Writes doc/demo.md. `commands` maps each step to its (name, command line, output) tuples."""
    paragraphs = [TRANSCRIPT_HEADER, INTRODUCTION.replace("\n", " ")]
    for step in scenario.DEMO_STEPS:
        paragraphs.append(inspect.getdoc(step).replace("\n", " "))
        with contextlib.redirect_stdout(io.StringIO()) as screen:
            for name, line, output in commands[step]:
                if line.startswith(TRANSCRIBED.get(step, ())):
                    show_command(name, line, output)
            if step is scenario.nothing_was_lost:
                show_deliveries(mail)
        if text := textwrap.dedent(re.sub(r"\033\[\d+m|\r", "", screen.getvalue())).strip():
            paragraphs.append(f"```text\n{text}\n```")
    (SOURCE / "doc/demo.md").write_text("\n\n".join(paragraphs) + "\n", "utf-8")


def take_pictures(luz):
    """Saves screenshots of luz's status page, cropped below the relay diagram. Needs Chromium."""
    luz.sh(f"systemctl start meshd-web@{NET}; meshctl check")
    with luz.network(), Browser() as browser:
        for language, directory in (("en", "doc"), ("es", "doc/es")):
            browser.open("http://127.0.0.1:10656/", language=language)
            browser.evaluate("document.querySelectorAll('#path ~ *').forEach(each => each.remove())")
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
    parser.add_argument("--transcript", action="store_true", help="write doc/demo.md")
    options = parser.parse_args()
    sys.stdout.reconfigure(line_buffering=True)

    sandbox_pid = sandbox.enter()
    began = time.monotonic()
    print(f"{INTRODUCTION}\n\nBuilding a small Internet...")
    commands = collections.defaultdict(list)

    def on_command(*command):
        commands[step].append(command)
        show_command(*command)

    community = Community(Build(options.build), "bridge" if options.bridge else "tinc", on_command)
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
    if options.transcript:
        write_transcript(commands, community.mail)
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
