# SPDX-License-Identifier: GPL-3.0-or-later
"""Injects random faults into the scenario's community while the external sender writes all the time.

Processes die, links fail and operators make mistakes, as chosen by --chaos-seed, for --chaos-seconds. Then
everything is repaired. Each message must reach its mailbox. One to an unknown user is rejected by a relay,
or else ends in the home's quarantine.
"""

import random
import time

import pytest

from tests.e2e import scenario
from tests.support.community import INGRESS, Community
from tests.support.sandbox import wait_until
from tests.support.world import NET

pytestmark = pytest.mark.sandbox(seconds=300)

FRIENDS = {
    "ana": ("rosa", "luz"),
    "rosa": ("ana", "paz", "luz", "eva"),
    "paz": ("rosa", "luz", "eva"),
    "luz": ("ana", "rosa", "paz"),
    "eva": ("rosa", "paz"),
}
NAME_SERVERS = {"ana": ["nsd"], "rosa": ["knot"]}
HOME_OF = {scenario.LUZ: "luz", scenario.EVA: "eva", scenario.SHOP: "eva"}
UNKNOWN_USER = "juan"
RECIPIENTS = ("marta", "marta", "pepe", "postmaster", UNKNOWN_USER)
MESHD, TINC = f"meshd@{NET}", f"tinc@{NET}"
FAULTS_AT_ONCE = 3
TICK_SECONDS = 0.5  # one message is sent in each tick
RECOVERY_SECONDS = 700  # Postfix retries after five to ten minutes


class Chaos:
    """Each fault is a method that strikes the machine `name`, and returns the command that repairs it."""

    def __init__(self, community, seed):
        self.community, self.random = community, random.Random(seed)
        self.killed_mtas = 0

    def _kill(self, name, *units):
        """Kills all processes of the services, as systemd does. Postfix's master has a session of its own."""
        for unit in units:
            master = ",$(tr -d ' ' </var/spool/postfix/pid/master.pid)" if unit == "postfix" else ""
            self.community[name].sh(f"pkill -9 --session $(cat /run/{unit}.pid){master}")
            self.killed_mtas += unit == "postfix"

    def crash(self, name):
        unit = self.random.choice([MESHD, MESHD, INGRESS, TINC, "postfix", *NAME_SERVERS.get(name, [])])
        self._kill(name, unit)
        return f"systemctl start {unit}"

    def hang(self, name):
        pid = f"$(cat /run/{self.random.choice([MESHD, INGRESS, TINC])}.pid)"
        self.community[name].sh(f"kill -STOP {pid}")
        return f"kill -CONT {pid}"

    def link_down(self, name):
        self.community[name].sh("ip link set wan down")
        return "ip link set wan up"

    def partition(self, name):
        """Separates two members from each other. All others still reach both."""
        other = self.community[self.random.choice([other for other in FRIENDS if other != name])]
        self.community[name].sh(
            "nft 'add table inet cut; add chain inet cut in { type filter hook input priority 0; }; "
            f"add rule inet cut in ip saddr {{ {other.public}, {other.vpn} }} drop'"
        )
        return "nft delete table inet cut"

    def power_cut(self, name):
        self.community[name].sh("ip link set wan down")
        self._kill(name, MESHD, INGRESS, TINC, "postfix")
        return f"ip link set wan up; systemctl start {TINC} postfix {MESHD}"

    def state_loss(self, name):
        self._kill(name, MESHD)
        self.community[name].sh(f"rm -rf /var/lib/meshd/{NET}/state*")
        return f"systemctl start {MESHD}"

    def operator_mistake(self, name):
        """Releases a domain or blocks a friend."""
        domains = [domain for domain, home in HOME_OF.items() if home == name]
        if domains and self.random.random() < 0.5:
            domain = self.random.choice(domains)
            self.community[name].sh(f"meshctl domain remove {domain}")
            return f"meshctl domain add {domain}"
        friend = self.random.choice(FRIENDS[name])
        self.community[name].sh(f"meshctl block {friend}")
        return f"meshctl unblock {friend} && meshctl friend add '{self.community.key_line(friend)}'"

    FAULTS = (crash, crash, hang, link_down, partition, power_cut, state_loss) + (operator_mistake,) * 2

    def run(self, seconds):
        """Sends mail and injects faults, then repairs those that are left.

        Counts ticks instead of reading a clock, so that a seed gives the same faults on a busy machine.
        """
        repairs = {}  # name: (tick, command)
        last_tick = int(seconds / TICK_SECONDS)
        for tick in range(last_tick + 1):
            for name, (due, command) in list(repairs.items()):
                if tick >= min(due, last_tick):
                    print(f"{tick:4} {name:5} {command}")
                    self.community[name].sh(command)
                    del repairs[name]
            if tick < last_tick and len(repairs) < FAULTS_AT_ONCE and self.random.random() < 0.3:
                name = self.random.choice([name for name in FRIENDS if name not in repairs])
                fault = self.random.choice(self.FAULTS)
                print(f"{tick:4} {name:5} {fault.__name__}")
                repairs[name] = tick + self.random.uniform(2, 60) / TICK_SECONDS, fault(self, name)
            self.community.mail.send(f"{self.random.choice(RECIPIENTS)}@{self.random.choice(list(HOME_OF))}")
            time.sleep(TICK_SECONDS)


def quarantined_text(community):
    """Returns all messages in the homes' quarantines."""
    return "".join(
        community[name].run("meshctl", "quarantine", "show", envelope["id"])
        for name in set(HOME_OF.values())
        for envelope in community.quarantine(name)
    )


def check_deliveries(community, killed_mtas):
    """Checks that each message is at its home, or was refused if its user is unknown.

    A duplicate is allowed where a client missed the final reply: it logs that, unless it was killed.
    """
    delivered = community.mail.delivered()
    refused = "".join(community.mail.bounces()) + quarantined_text(community)
    for number, recipient in community.mail.sent.items():
        user, _, domain = recipient.partition("@")
        homes = {mailbox.split("/")[0] for mailbox in delivered.get(number, [])}
        is_refused = f"\nSubject: message {number}\n" in refused
        expected = (set(), True) if user == UNKNOWN_USER else ({HOME_OF[domain]}, False)
        assert (homes, is_refused) == expected, f"message {number} to {recipient}"
    logs = (
        machine.read("/var/log/mail.log") for machine in (community.external, *community.members.values())
    )
    lost_replies = sum(log.count("may be sent more than once") for log in logs)
    duplicates = sum(len(copies) > 1 for copies in delivered.values())
    assert duplicates <= lost_replies + killed_mtas
    return True


def test_no_message_is_lost_under_random_faults(build, pytestconfig):
    community = Community(build)
    for step in scenario.FOUNDING_STEPS:
        step(community)
    chaos = Chaos(community, pytestconfig.getoption("--chaos-seed"))
    chaos.run(pytestconfig.getoption("--chaos-seconds"))
    wait_until(
        "each message is in its mailbox",
        lambda: check_deliveries(community, chaos.killed_mtas),
        RECOVERY_SECONDS,
        interval=2,
    )
    for name in community.members:
        community.status(name)  # fails if meshd has ended by itself
        community[name].sh(f"systemctl is-active {INGRESS}")
