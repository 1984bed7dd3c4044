# SPDX-License-Identifier: GPL-3.0-or-later
"""evening_test.py ROOT ROOT: the first evening of four friends, typed as README says, in real shells of fresh Debians.

Each ROOT is a Debian with a mail server, without a VPN, where the package lies in /root: dev/platforms makes them. Two friends have
each. It ends with a stranger's letter in every mailbox, and says how long that took the machines, and how much each friend typed.
"""

import os
import re
import select
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e import machine  # noqa: E402
from tests.e2e.machine import Failed  # noqa: E402
from tests.e2e.world import POOL, POOL_PARENT, RESOLVER, World, attach  # noqa: E402
from tests.package.system import System  # noqa: E402

MINUTES = 5  # for the machines
PUBLISHERS = ("ana", "rosa")  # they relay, too; the others have only their mailboxes
FRIENDS = {"ana": ("rosa", "luz"), "rosa": ("ana", "eva"), "luz": ("ana", "eva"), "eva": ("rosa", "luz")}
COMMANDS_OF_A_HOME, COMMANDS_OF_A_PUBLISHER = 12, 15  # different ones: who looks again with the same one types no new one
PROMPT = r"\[(\d+)\] # $"
SECONDS = 240


class Friend(System):
    """Somebody with a mail server of the own domain, and a shell."""

    def __init__(self, world, name, number, root):
        super().__init__(name, f"mail.{name}.example", root)
        self.domain, self.public = f"{name}.example", f"203.0.113.{number}"
        attach(self, "wan", self.public)
        self.write("/etc/resolv.conf", f"nameserver {RESOLVER}\n")
        self.typed, self.screen = set(), ""
        world.friends[name] = self

    def begin(self):
        """As the installer of Debian leaves the mail server for an "Internet Site". Mailboxes are where the lab looks for them."""
        self.wait_until_booted()
        self.type(f"printf 'postfix postfix/main_mailer_type select Internet Site\npostfix postfix/mailname string {self.domain}\n' | "
                  "debconf-set-selections; rm -f /etc/postfix/main.cf; dpkg-reconfigure postfix; postconf -e home_mailbox=Maildir/ 'mydestination = $myhostname, $mydomain, localhost'; "
                  "useradd -m -d /var/home/marta marta; systemctl restart postfix")
        self._shell, there = os.openpty()
        shell = self._way() + ["PS1=[$?] # ", "sh", "-c", "cd; exec setsid --ctty bash --norc --noprofile --noediting -i"]
        subprocess.Popen(shell, stdin=there, stdout=there, stderr=there)
        os.close(there)
        self._read({})

    def _read(self, answers):
        """What the screen shows until the next prompt. answers: how a question begins, and what is typed then. Else it is Enter."""
        said, asked, end = "", 0, time.monotonic() + SECONDS
        while not re.search(PROMPT, said):
            if not select.select([self._shell], [], [], max(0, end - time.monotonic()))[0]:
                raise Failed(f"{self.name}: nothing more comes after: {said}")
            said += os.read(self._shell, 65536).decode("utf-8", "replace").replace("\r", "")
            line = re.search(r"([^\n]*)[:\]]\s$", said[asked:])
            answer = next((text for begin, text in answers.items() if line and line[1].startswith(begin)), None)
            if answer or re.search(r"\]:? $", said[asked:]):
                asked = len(said)
                os.write(self._shell, f"{answer or ''}\n".encode())
        self.screen += said
        return said

    def does(self, line, *wanted, answers=(), again=False):
        """Types a command, and sees that it worked: these words stand on the screen. again: they come after some time."""
        self.typed.add((line, *dict(answers).values()))
        end = time.monotonic() + SECONDS
        while True:
            os.write(self._shell, f"{line}\n".encode())
            said = self._read(dict(answers))
            missing = [words for words in wanted if words not in " ".join(said.split())]
            if not missing:
                return said
            if not again or time.monotonic() > end:
                raise Failed(f"{self.name} doesn't see {missing} after {line}: {said}")
            time.sleep(2)


def install(_, friend):
    friend.does("apt install ./meshd_*.deb", "Setting up meshd")
    friend.does("meshctl --version", "1.")


def make_a_key(_, friend):
    said = friend.does("meshctl init --test-networks 203.0.113.0/24", "correomesh1", answers={
        "A name for this server": friend.name, "Its public address": friend.public, "The name of your community's zone": POOL})
    friend.line = re.search(r"^correomesh1 .*$", said, re.M)[0]


def exchange_keys(world, friend):
    others = FRIENDS[friend.name]
    for other in others:
        friend.does("meshctl friend", "is your friend now", answers={"Paste": world.friends[other].line})
    friend.does("meshctl members", *(f"{other} connected" for other in others), again=True)


def publish(world, friend):
    if friend.name not in PUBLISHERS:
        return
    friend.does("apt install nsd")
    said = friend.does("meshctl setup dns | sh", "add these lines")
    friend.records = "\n".join(re.findall(r"^  (\S+ (?:NS|A) .*)$", said, re.M))


def tell_the_registrar(world, friend):
    if friend.name == "ana":
        world.registrar(POOL_PARENT, "\n".join(world.friends[name].records for name in PUBLISHERS))
    if friend.name in PUBLISHERS:
        friend.does("meshctl status", f"You publish {POOL}", again=True)


def let_mail_in(_, friend):
    friend.does(f"meshctl claim {friend.domain}")
    friend.does("meshctl setup home | sh -s -- --check")
    friend.does("meshctl setup home | sh")
    if friend.name in PUBLISHERS:
        friend.does("meshctl setup relay | sh")


def change_the_mx(world, friend):
    friend.does("meshctl doctor", "Nothing is wrong")
    said = friend.does("meshctl status", f"{friend.domain}. MX", again=True)
    record = re.search(rf"{friend.domain}\. (MX .*)$", said, re.M)[1]
    with world.lock:
        world.registrar(friend.domain, f"@ MX 10 mail\n@ {record}\nmail A {friend.public}")
    friend.does("meshctl check")
    friend.does("meshctl status", "MAIL ARRIVES", again=True)
    with world.lock:  # the old MX goes
        world.registrar(friend.domain, f"@ {record}\nmail A {friend.public}")


def letters_arrive(world, friend):
    with world.lock:
        numbers = world.letters.send(f"marta@{friend.domain}")
    world.letters.wait(numbers, SECONDS)


STEPS = (install, make_a_key, exchange_keys, publish, tell_the_registrar, let_mail_in, change_the_mx, letters_arrive)


def main(*roots):
    machine.enter()
    world = World()
    world.lock = threading.Lock()
    for number, name in enumerate(FRIENDS):
        friend = Friend(world, name, 11 + number, roots[number % 2])
        world.registrar(friend.domain, f"@ MX 10 mail\nmail A {friend.public}")
    everybody = ThreadPoolExecutor()
    status = 0
    try:
        list(everybody.map(Friend.begin, world.friends.values()))
        print(f"1..{len(STEPS) + 2}", flush=True)
        began = time.monotonic()
        for number, step in enumerate(STEPS, 1):
            start = time.monotonic()
            list(everybody.map(lambda friend, step=step: step(world, friend), world.friends.values()))
            print(f"ok {number} {step.__name__.replace('_', ' ')}\n# {time.monotonic() - start:.0f} s", flush=True)
        minutes = (time.monotonic() - began) / 60
        print(f"{'ok' if minutes < MINUTES else 'not ok'} {number + 1} it took {minutes:.1f} minutes")
        typed = {name: len(friend.typed) for name, friend in world.friends.items()}
        few = all(typed[name] <= (COMMANDS_OF_A_PUBLISHER if name in PUBLISHERS else COMMANDS_OF_A_HOME) for name in typed)
        print(f"{'ok' if few else 'not ok'} {number + 2} commands typed: {typed}")
    except Exception as error:
        status = 1
        print(f"not ok {number} {step.__name__}\n{error}", flush=True)
        for friend in world.friends.values():
            print(f"=== {friend.name}\n{friend.screen}", file=sys.stderr)
    finally:
        for friend in world.friends.values():
            friend.end()
    return status


if __name__ == "__main__":
    sys.exit(main(*map(os.path.abspath, sys.argv[1:])))
