# SPDX-License-Identifier: GPL-3.0-or-later
"""The README walk-through: four operators type its commands into real shells, on fresh Debian systems.

Each --debian is a system with an MTA, without a VPN, and with the package in /root; dev/platforms creates
them. All four take each step at the same time, once with tinc and once with WireGuard. Then comes the second
day at the home of luz, who is behind NAT, and at last the package is purged.
"""

import os
import re
import select
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.package.system import System
from tests.support import sandbox
from tests.support.build import SOURCE
from tests.support.machine import Machine
from tests.support.prometheus import Prometheus
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, POOL, POOL_PARENT, PUBLIC_NETWORK, RESOLVER, World, attach

pytestmark = pytest.mark.package

NET = "mesh"  # the default of init
PUBLISHERS = ("ana", "rosa")  # they relay, too; the others only have mailboxes
FRIENDS = {
    "ana": ("rosa", "luz", "eva"),
    "rosa": ("ana", "luz", "eva"),
    "luz": ("ana", "rosa"),
    "eva": ("ana", "rosa"),
}
HOME_COMMANDS_MAX, PUBLISHER_COMMANDS_MAX = 12, 16  # different ones; repeating one does not count
YES = {"Make these changes?": "y"}
PROMPT = r"\[(\d+)\] # $"
TERMINAL_CODES = r"\r|\x1b(\[[0-9;?]*[A-Za-z]|[78])"
SECONDS = 360


class Member(System):
    """A system with an MTA for NAME.example, and its operator's terminal."""

    def __init__(self, name, number, root):
        super().__init__(name, f"mail.{name}.example", root)
        self.domain, self.public = f"{name}.example", f"203.0.113.{number}"
        self.commands, self.transcript = set(), ""
        attach(self, "wan", self.public)
        self.write("/etc/resolv.conf", f"nameserver {RESOLVER}\n")

    def log_in(self):
        """Sets up the MTA as it was before the walk-through, and opens a shell."""
        self.wait_until_booted()
        self.configure_postfix(self.domain)
        self.sh("postconf -e home_mailbox=Maildir/ 'mydestination = $myhostname, $mydomain, localhost'")
        self.sh("useradd -m -d /var/home/marta marta; systemctl restart postfix")
        self._terminal, follower = os.openpty()
        shell = "cd; exec setsid --ctty bash --norc --noprofile --noediting -i"
        argv = [*self._prefix(), "PS1=[$?] # ", "sh", "-c", shell]
        subprocess.Popen(argv, stdin=follower, stdout=follower, stderr=follower)
        os.close(follower)
        self._read_until_prompt({})

    def _read_until_prompt(self, answers):
        """Returns the output. `answers` maps the beginning of a question to its answer; others get Enter."""
        output, answered = "", 0
        while not re.search(PROMPT, output):
            assert select.select([self._terminal], [], [], SECONDS)[0], f"{self.name} hangs after: {output}"
            output += os.read(self._terminal, 65536).decode("utf-8", "replace")
            output = re.sub(TERMINAL_CODES, "", output)
            question = re.search(r"([^\n]*)[:\]]\s$", output[answered:])
            answer = next(
                (answers[start] for start in answers if question and question[1].startswith(start)), ""
            )
            must_move_postfix = output[answered:].endswith("Then press Enter. ")
            if must_move_postfix:
                self.run_postfix_change(output[answered:])  # in another terminal
            if answer or must_move_postfix or re.search(r"\]:? $", output[answered:]):
                answered = len(output)
                os.write(self._terminal, f"{answer}\n".encode())
        self.transcript += output
        return output

    def type(self, line, *expected, answers=None):
        """Types a command, and checks that its output has each expected text. Returns the output."""
        answers = answers or {}
        self.commands.add((line, *answers.values()))
        os.write(self._terminal, f"{line}\n".encode())
        output = self._read_until_prompt(answers)
        for text in expected:
            assert text in " ".join(output.split()), f"{self.name}: {line}"
        return output

    def diagnostics(self):
        state = self.sh("meshctl status; systemctl --failed; journalctl -n 40 -u 'meshd*'", check=False)
        return f"\n=== {self.name}\n{self.transcript[-6000:]}\n{state}"

    def type_until(self, line, *expected):
        return wait_until(
            f"`{line}` prints {expected}", lambda: self.type(line, *expected), SECONDS, interval=4
        )


def in_parallel(world, step, names=FRIENDS):
    """Calls `step` with each of these members. Returns {name: result}."""
    with ThreadPoolExecutor(len(names)) as pool:
        return dict(zip(names, pool.map(step, (world.members[name] for name in names))))


class Beside:
    """Runs this host's programs in the network of a member, which so needs no Prometheus of its own."""

    def __init__(self, member):
        self._machine, self._network = Machine("monitor", "monitor.example"), f"/proc/{member.pid}/ns/net"
        self.write = self._machine.write

    def sh(self, line):
        return self._machine.run("nsenter", f"--net={self._network}", "sh", "-c", line)


def readme_commands():
    """Returns the commands that the README's steps show on lines of their own."""
    steps = re.search(r"^### 1\. .*?^## ", sandbox.read(SOURCE / "README.md"), re.M | re.S)[0]
    return {line.strip() for line in re.findall(r"^    ((?:apt|meshctl) [^#\n]*)", steps, re.M)}


class Walkthrough:
    """A subclass gives the options of init, the VPN's unit and directory, and the order of the releases."""

    @pytest.fixture(scope="class")
    def world(self, pytestconfig):
        roots = pytestconfig.getoption("--debian")
        if not roots:
            pytest.skip("needs --debian; dev/platforms passes it")
        world = World()
        members = world.members
        sandbox.on_failure(lambda: "".join(member.diagnostics() for member in members.values()))
        try:
            for index, name in enumerate(FRIENDS):
                members[name] = Member(name, 11 + index, roots[(index + self.first_root) % len(roots)])
                world.set_zone(members[name].domain, f"@ MX 10 mail\nmail A {members[name].public}")
            world.router = Router(members["luz"])
            world.router.forward(25)
            in_parallel(world, Member.log_in)
            yield world
        finally:
            for member in members.values():
                member.shut_down()

    # --- the first evening ---

    def test_install(self, world):
        in_parallel(world, lambda member: member.type("apt install ./meshd_*.deb", "Setting up meshd"))
        in_parallel(world, lambda member: member.type("meshctl --version", "meshctl "))

    def test_init(self, world):
        def init(member):
            answers = {"Name of this server": member.name, "Your community's pool zone": POOL}
            if member.name == "luz":
                answers["Its public IP address"] = "auto"
            line = f"meshctl init{self.options} --test-networks {PUBLIC_NETWORK}"
            output = member.type(line, "Install them?", "correomesh1", answers=answers)
            member.key_line = re.search(r"^correomesh1 .*$", output, re.M)[0]
            assert member.sh(f"systemctl is-active {self.unit}") == "active\n"

        in_parallel(world, init)

    def test_exchange_keys(self, world):
        def add_friends(member):
            for name in FRIENDS[member.name]:
                answers = {"Paste": world.members[name].key_line, "May this friend carry": "y"}
                member.type("meshctl friend add", "is your friend now", answers=answers)

        def are_connected(member):
            output = member.type("meshctl members")
            return all(
                re.search(rf"^{name} .*(?<!not) connected", output, re.M) for name in FRIENDS[member.name]
            )

        in_parallel(world, add_friends)
        in_parallel(
            world, lambda member: wait_until("all connect", lambda: are_connected(member), SECONDS, 2)
        )

    def test_claim_the_domain(self, world):
        def claim(member):
            member.type(f"meshctl domain add {member.domain}")
            member.type("meshctl setup home")

        in_parallel(world, claim)

    def test_relay_for_friends(self, world):
        def set_up_relay(member):
            answers = {**YES, "For which domains": member.domain}
            member.type("meshctl setup relay", "Move it to port 2526", "Done.", answers=answers)

        in_parallel(world, set_up_relay, PUBLISHERS)

    def test_publish_the_pool(self, world):
        def set_up_name_server(member):
            member.type("apt install nsd")
            output = member.type("meshctl setup dns", " NS ", answers=YES)
            return re.findall(r"^  (\S+ (?:NS|A) .*)$", output, re.M)

        records = in_parallel(world, set_up_name_server, PUBLISHERS)
        world.set_zone(POOL_PARENT, "\n".join(sum(records.values(), [])))
        in_parallel(
            world, lambda member: member.type_until("meshctl status", f"You publish {POOL}"), PUBLISHERS
        )

    def test_change_the_mx(self, world):
        def read_record(member):
            output = member.type_until("meshctl status", f"{member.domain}. MX")
            member.type("meshctl doctor", "Nothing is wrong")
            return re.search(rf"{member.domain}\. +MX (.*)$", output, re.M)[1]

        def confirm(member):
            member.type("meshctl check")
            member.type_until("meshctl status", "MAIL ARRIVES")

        records = in_parallel(world, read_record)
        for name, record in records.items():
            world.set_mx(f"{name}.example", "10 mail", record)
        in_parallel(world, confirm)
        for name, record in records.items():
            world.set_mx(f"{name}.example", record)

    def test_mail_arrives(self, world):
        world.mail.deliver(*(f"marta@{member.domain}" for member in world.members.values()))

    def test_these_were_the_commands_of_the_readme_and_they_were_few(self, world):
        typed = {line for member in world.members.values() for line, *_ in member.commands}
        assert readme_commands() - typed == {"meshctl init"}  # which has got test_networks
        for name, member in world.members.items():
            assert len(member.commands) <= (
                PUBLISHER_COMMANDS_MAX if name in PUBLISHERS else HOME_COMMANDS_MAX
            )

    # --- the second day ---

    def test_the_home_is_away_and_returns_with_another_address(self, world):
        ana, luz = world.members["ana"], world.members["luz"]
        wait_until("senders know the new MX", lambda: len(world.dig(luz.domain, "MX")) == 1)
        luz.sh("systemctl stop postfix")
        world.router.run("ip", "link", "set", "wan", "down")
        ana.type_until("meshctl members", "not connected")
        world.queued = world.mail.send(f"marta@{luz.domain}")
        world.mail.wait_until_relayed()
        world.router.change_address("203.0.113.113")
        world.router.run("ip", "link", "set", "wan", "up")
        ana.type_until("meshctl --json members", luz.public)

    def test_the_message_is_traced_while_it_is_queued(self, world):
        world.members["luz"].type_until("meshctl trace marta@luz.example", EXTERNAL_SENDER, "Queued at")

    def test_prometheus_scrapes_the_home_and_its_rule_fires(self, world):
        luz = world.members["luz"]
        assert luz.read("/usr/share/meshd/alerts.yml") == sandbox.read(SOURCE / "doc/alerts.yml")
        luz.type(f"systemctl enable --now meshd-web@{NET}")
        with Prometheus(Beside(luz)) as prometheus:
            assert prometheus.wait_for_alert("MeshdDomainBroken")["domain"] == luz.domain

    def test_the_message_is_traced_after_delivery(self, world):
        luz = world.members["luz"]
        luz.sh("systemctl start postfix")
        world.mail.wait(world.queued)
        wait_until(
            "it has left the queue", lambda: "Queued at" not in luz.type("meshctl trace marta@luz.example")
        )
        luz.type("meshctl trace marta@luz.example", "Delivered")

    def test_a_queued_message_that_is_refused_is_traced_in_the_quarantine(self, world):
        luz = world.members["luz"]
        luz.sh("systemctl stop postfix")
        luz.sh("postconf -e 'header_checks = regexp:{{/^Subject: message/ REJECT no thanks}}'")
        world.mail.send(f"marta@{luz.domain}")
        world.mail.wait_until_relayed()
        luz.sh("systemctl start postfix")
        luz.type_until("meshctl trace marta@luz.example", "In quarantine", "no thanks")
        assert not world.mail.bounces()

    def test_while_the_home_is_up_the_sender_hears_the_refusal(self, world):
        luz = world.members["luz"]
        world.mail.send(f"marta@{luz.domain}")
        luz.type_until("meshctl trace marta@luz.example", "Refused")
        assert "no thanks" in wait_until("the sender's own server reports it", world.mail.bounces)[0]

    # --- the end ---

    def is_vpn_gone(self, member):
        has_interface = NET in member.sh("ip link") or "meshd" in member.sh("nft list tables")
        state = member.sh(f"systemctl is-active {self.unit}; systemctl is-enabled {self.unit}", check=False)
        return not has_interface and state.split() == ["inactive", "disabled"]

    @pytest.mark.parametrize("name", ["luz", "eva"])
    def test_a_purge_stops_and_deletes_the_vpn_of_a_home(self, world, name):
        home = world.members[name]
        assert not self.is_vpn_gone(home)
        home.type("apt purge meshd")
        assert self.is_vpn_gone(home)
        assert home.sh(f"find {self.directory} -name '{NET}*'; pgrep -l 'mesh|tinc|wireg'", check=False) == ""

    def test_a_relay_keeps_the_vpn_after_a_purge_until_undo(self, world):
        ana = world.members["ana"]
        ana.type("apt purge meshd", "undo.sh stops it")
        assert not self.is_vpn_gone(ana)
        ana.sh(f"postsuper -c /etc/meshd-relay/{NET} -d ALL")  # canaries for the homes that have gone
        output = ana.type("sh /etc/meshd/undo.sh", "The relay is removed", "The VPN is stopped")
        assert self.is_vpn_gone(ana)
        ana.run_postfix_change(output)
        wait_until("her Postfix has port 25 again", lambda: "0.0.0.0:25 " in ana.sh("ss -lnt"))


@pytest.mark.sandbox(seconds=600)
@pytest.mark.ordered
class TestTinc(Walkthrough):
    options, unit, directory, first_root = "", f"tinc@{NET}", "/etc/tinc", 0


@pytest.mark.sandbox(seconds=600)
@pytest.mark.ordered
class TestWireGuard(Walkthrough):
    options, unit, directory, first_root = " --vpn wireguard", f"wg-quick@{NET}", "/etc/wireguard", 1
