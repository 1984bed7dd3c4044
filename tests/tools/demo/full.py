# SPDX-License-Identifier: GPL-3.0-or-later
"""The full demo: narrates tests/e2e/scenario.py. dev/demo documents the options."""

import argparse
import collections
import re
import time

from tests.e2e import scenario
from tests.support import sandbox
from tests.support.browser import Browser
from tests.support.build import SOURCE, Build
from tests.support.community import Community
from tests.support.world import NET
from tests.tools.demo import narrator

INTRODUCTION = """Five people share a VPN. Each runs meshd, which passes signed news from friend to friend
(gossip), and controls it with meshctl. luz and eva have mail servers at home. ana, rosa and paz run relays:
public Postfix servers that receive their friends' mail and forward it over the VPN. "external" is an
unrelated sender. The prompt shows who runs each command. Output is abridged, and the "<-" labels are ours."""
TRANSCRIPT_HEADER = """\
# Demo transcript

This is everything that the full demo shows, recorded by `dev/demo --transcript`.
"""


def label_addresses(community, output):
    """Names the owner of each address in an answer from dig or in a Postfix route."""
    for name, machine in community.members.items():
        output = re.sub(rf"(?m)^{re.escape(machine.public)}$", rf"\g<0>  <- {name}", output)
        output = re.sub(rf"mesh:\[{re.escape(machine.vpn)}\]:\d+", rf"\g<0>  <- {name}'s VPN address", output)
    return output.expandtabs()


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


def play(community, sandbox_pid, enter):
    """Leaves the community running until Ctrl-C."""
    others = ", ".join(name for name in community.members if name != "luz")
    shell = f"nsenter -t {sandbox_pid} -m -p {sandbox.SCRATCH}/at-luz"
    print("\nThe community is still running. For a shell on luz, open another terminal and run", end="")
    print(f":\n  {enter} {shell}" if enter else f" as root:\n  {shell}")
    print(f"The other machines are {others}, external and registrar.")
    print("Press Ctrl-C to stop.")
    while True:
        time.sleep(3600)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True, type=Build)
    parser.add_argument("--enter", help="the command that enters the demo's container")
    for flag in ("--play", "--bridge", "--pictures", "--transcript"):
        parser.add_argument(flag, action="store_true")
    options = parser.parse_args()

    sandbox_pid = sandbox.enter()
    began = time.monotonic()
    screen = narrator.Narrator()
    screen.say(INTRODUCTION)

    def on_show(name, line, output):
        screen.command(name, line, label_addresses(community, output))

    community = Community(options.build, "bridge" if options.bridge else "tinc")
    community.on_show = on_show
    screen.perform(scenario.DEMO_CHAPTERS, community)
    show_deliveries(screen, community.mail)
    print(f"\nFinished in {(time.monotonic() - began) / 60:.1f} minutes.")
    if options.transcript:
        (SOURCE / "doc/demo.md").write_text(TRANSCRIPT_HEADER + screen.markdown, "utf-8")
    if options.pictures:
        take_pictures(community["luz"])
    if options.play:
        play(community, sandbox_pid, options.enter)
    print("To set up your own server, see doc/getting-started.md. To explore, run this again with --play.")


if __name__ == "__main__":
    narrator.run(main, sandbox.diagnostics)
