# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects the prompt to the full demo."""

import os
import re
import smtplib
import subprocess
from pathlib import Path

from tests.e2e import scenario
from tests.support import sandbox
from tests.support.community import INGRESS, RELAY, SECONDS
from tests.support.world import NET
from tests.tools.demo import sender
from tests.tools.demo.prompt import Lab

SET_UP = {
    "ana": (scenario.ana_founds_the_community,),
    "rosa and paz": (scenario.rosa_relays_in_front_of_her_postfix, scenario.rosa_publishes_and_paz_joins),
    "luz": (scenario.luz_joins_with_her_domain, scenario.luz_changes_her_mx),
    "eva": (
        scenario.eva_joins_without_a_public_address,
        scenario.a_claim_spreads_beyond_friends,
        scenario.the_claim_becomes_a_route,
    ),
}
UNITS = {"meshd": f"meshd@{NET}", "ingress": INGRESS, "relay": RELAY}  # the others are named like their units
NOTES = """\
luz, eva and rosa have mail servers, for luz.example, eva.example and rosa.example. ana, rosa and paz are \
relays. ana and rosa also publish the pool, a DNS zone that lists the working relays. eva is friends with \
rosa and paz, so she is two hops from luz. The MX record for tienda.example points to luz too, but she has \
not added that domain yet.

Each member has its own machine, with an imitation of systemd. Use log instead of journalctl and "meshctl \
service log". For a shell on luz, run this in another terminal. It also works for the other members, and \
for the machines "external" and "registrar":

  {shell}"""


def label_addresses(community, output):
    """Names the owner of each address in an answer from dig or in a Postfix route."""
    for name, machine in community.members.items():
        output = re.sub(rf"(?m)^{re.escape(machine.public)}$", rf"\g<0>  <- {name}", output)
        output = re.sub(rf"mesh:\[{re.escape(machine.vpn)}\]:\d+", rf"\g<0>  <- {name}'s VPN address", output)
    return output.expandtabs()


class FullLab(Lab):
    members = {
        "ana": ("relay", "nsd", "ingress", "meshd"),
        "rosa": ("postfix", "relay", "knot", "ingress", "meshd"),
        "paz": ("relay", "ingress", "meshd"),
        "luz": ("postfix", "ingress", "meshd"),
        "eva": ("postfix", "ingress", "meshd"),
    }
    relays = ("ana", "rosa", "paz")
    name_servers = {"ana": "nsd", "rosa": "knot"}

    def __init__(self, community, sandbox_pid, outer_network, enter):
        """`outer_network` is a descriptor of the network namespace in which the demo was started.

        `enter` is the command that enters the demo's container, or None.
        """
        self._community, self._outer_network, self._enter = community, outer_network, enter
        self._pages = {}  # name: URL
        shell = f"nsenter -t {sandbox_pid} -m -p {sandbox.SCRATCH}/at-luz"
        self.notes = NOTES.format(shell=f"{enter} {shell}" if enter else f"{shell}    # as root")

    def set_up(self):
        """Builds the community with the story's first steps, and empties the mailboxes."""
        for names, steps in SET_UP.items():
            print(f"Setting up {names}...")
            for step in steps:
                step(self._community)
        self._community.wait_for_relays("luz", self.relays)
        self.mx = self._community.mx("luz")
        self._community.set_mx(scenario.SHOP, f"10 {self.mx}.")
        domains = f"$myhostname, localhost, {scenario.LUZ}, {scenario.SHOP}"
        self._community["luz"].sh(f"postconf -e 'mydestination = {domains}'; systemctl reload postfix")
        for name in self.members:
            self._community.wait_for_output(name, "meshctl check | head -n 1", "OK: ", SECONDS)
        for maildir in self.maildirs().values():
            for path in maildir.glob("new/*"):
                path.unlink()

    def command(self, name, line):
        return {"args": (f"{sandbox.SCRATCH}/at-{name}", "sh", "-c", line)}

    def _systemctl(self, name, verb, daemon, check=True):
        return self._community[name].run("systemctl", verb, UNITS.get(daemon, daemon), check=check)

    def is_running(self, name, daemon):
        return self._systemctl(name, "is-active", daemon, check=False) == "active\n"

    def start(self, name, daemon):
        self._systemctl(name, "start", daemon)

    def stop(self, name, daemon):
        self._systemctl(name, "stop", daemon)

    def log(self, name, daemon):
        return scenario.MAIL_LOG if daemon == "postfix" else f"/var/log/{UNITS.get(daemon, daemon)}.log"

    def serve_page(self, name):
        if name not in self._pages:
            self._pages[name] = self._start_page(name)
        url = self._pages[name]
        if self._enter:
            return (
                "The container has no network. To save the page for your browser, run in another terminal:\n"
                f"  {self._enter} curl -s {url} >{name}.html"
            )
        return f"{name}'s status page is at {url}"

    def _start_page(self, name):
        """Serves the page outside the sandbox's networks, where a browser can reach it. Returns its URL."""
        network = f"/proc/{os.getpid()}/fd/{self._outer_network}"
        line = f"exec nsenter --net={network} meshctl serve 0 >/var/log/page.log 2>&1"
        subprocess.Popen(**self.command(name, line), stdin=subprocess.DEVNULL, start_new_session=True)
        log = self._community.wait_for_output(name, "cat /var/log/page.log", "http://", seconds=30)
        return re.search(r"http://[\d.:]+/", log)[0]

    def connect(self, relay):
        with self._community.external.network():
            return smtplib.SMTP(self._community[relay].public, 25, sender.HOST, sandbox.WAIT_SECONDS)

    def maildirs(self):
        return {
            f"{name}/{path.parent.name}": path
            for name in self.members
            for path in Path(self._community[name].path("/var/home")).glob("*/Maildir")
        }

    def ask_pool(self, publisher):
        addresses = self._community.dig(self.mx, "A", self._community[publisher].public)
        return label_addresses(self._community, "\n".join(addresses))
