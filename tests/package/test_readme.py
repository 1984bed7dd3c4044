# SPDX-License-Identifier: GPL-3.0-or-later
"""The README walk-through: four operators type its commands into real shells, on fresh Debian systems.

Each --debian is a system with an MTA, without a VPN, and with the package in /root; dev/platforms creates
them. All four take each step at the same time. It ends with a message in each mailbox.
"""

import os
import re
import select
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.package.system import System
from tests.support import sandbox
from tests.support.sandbox import wait_until
from tests.support.world import POOL, POOL_PARENT, PUBLIC_NETWORK, RESOLVER, World, attach

pytestmark = [pytest.mark.package, pytest.mark.sandbox(seconds=300), pytest.mark.ordered]

PUBLISHERS = ("ana", "rosa")  # they relay, too; the others only have mailboxes
FRIENDS = {
    "ana": ("rosa", "luz", "eva"),
    "rosa": ("ana", "luz", "eva"),
    "luz": ("ana", "rosa"),
    "eva": ("ana", "rosa"),
}
MINUTES_MAX = 5
HOME_COMMANDS_MAX, PUBLISHER_COMMANDS_MAX = 12, 16  # different ones; repeating one does not count
YES = {"Make these changes?": "y"}
PROMPT = r"\[(\d+)\] # $"
SECONDS = 240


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
            output += os.read(self._terminal, 65536).decode("utf-8", "replace").replace("\r", "")
            question = re.search(r"([^\n]*)[:\]]\s$", output[answered:])
            answer = next(
                (answers[start] for start in answers if question and question[1].startswith(start)), ""
            )
            if answer or re.search(r"\]:? $", output[answered:]):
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

    def type_until(self, line, *expected):
        return wait_until(
            f"`{line}` prints {expected}", lambda: self.type(line, *expected), SECONDS, interval=2
        )


def in_parallel(world, step, names=FRIENDS):
    """Calls `step` with each of these members. Returns {name: result}."""
    with ThreadPoolExecutor(len(names)) as pool:
        return dict(zip(names, pool.map(step, (world.members[name] for name in names))))


@pytest.fixture(scope="module")
def world(pytestconfig):
    roots = pytestconfig.getoption("--debian")
    if not roots:
        pytest.skip("needs --debian; dev/platforms passes it")
    world = World()
    sandbox.on_failure(lambda: "".join(f"\n=== {m.name}\n{m.transcript}" for m in world.members.values()))
    try:
        for index, name in enumerate(FRIENDS):
            member = world.members[name] = Member(name, 11 + index, roots[index % len(roots)])
            world.set_zone(member.domain, f"@ MX 10 mail\nmail A {member.public}")
        in_parallel(world, Member.log_in)
        world.began = time.monotonic()
        yield world
    finally:
        for member in world.members.values():
            member.shut_down()


def test_install(world):
    in_parallel(world, lambda member: member.type("apt install ./meshd_*.deb", "Setting up meshd"))
    in_parallel(world, lambda member: member.type("meshctl --version", "meshctl "))


def test_init(world):
    def init(member):
        answers = {
            "A name for this server": member.name,
            "Its public address": member.public,
            "The name of your community's zone": POOL,
        }
        output = member.type(f"meshctl init --test-networks {PUBLIC_NETWORK}", "correomesh1", answers=answers)
        member.key_line = re.search(r"^correomesh1 .*$", output, re.M)[0]

    in_parallel(world, init)


def test_exchange_keys(world):
    def add_friends(member):
        friends = FRIENDS[member.name]
        for name in friends:
            member.type(
                "meshctl friend add", "is your friend now", answers={"Paste": world.members[name].key_line}
            )
        member.type_until("meshctl members", *(f"{name} connected" for name in friends))

    in_parallel(world, add_friends)


def test_publish_the_pool(world):
    def set_up_name_server(member):
        member.type("apt install nsd")
        return re.findall(
            r"^  (\S+ (?:NS|A) .*)$", member.type("meshctl setup dns", " NS ", answers=YES), re.M
        )

    records = in_parallel(world, set_up_name_server, PUBLISHERS)
    world.set_zone(POOL_PARENT, "\n".join(sum(records.values(), [])))
    in_parallel(world, lambda member: member.type_until("meshctl status", f"You publish {POOL}"), PUBLISHERS)


def test_set_up_the_mtas(world):
    def set_up(member):
        member.type(f"meshctl domain add {member.domain}")
        member.type("meshctl setup home")
        if member.name in PUBLISHERS:
            member.type("meshctl setup relay", answers=YES)

    in_parallel(world, set_up)


def test_change_the_mx(world):
    def read_record(member):
        member.type("meshctl doctor", "Nothing is wrong")
        output = member.type_until("meshctl status", f"{member.domain}. MX")
        return re.search(rf"{member.domain}\. MX (.*)$", output, re.M)[1]

    def confirm(member):
        member.type("meshctl check")
        member.type_until("meshctl status", "MAIL ARRIVES")

    records = in_parallel(world, read_record)
    for name, record in records.items():
        world.set_mx(f"{name}.example", "10 mail", record)
    in_parallel(world, confirm)
    for name, record in records.items():
        world.set_mx(f"{name}.example", record)


def test_mail_arrives(world):
    world.mail.deliver(*(f"marta@{member.domain}" for member in world.members.values()))


def test_it_took_minutes(world):
    assert time.monotonic() - world.began < MINUTES_MAX * 60


def test_it_took_few_commands(world):
    for name, member in world.members.items():
        assert len(member.commands) <= (PUBLISHER_COMMANDS_MAX if name in PUBLISHERS else HOME_COMMANDS_MAX)
