# SPDX-License-Identifier: GPL-3.0-or-later
"""A community in the world: each friend types what README says. What is judged is seen from outside: letters, DNS, mailboxes."""

import json
import os
import re

from tests.e2e.machine import Failed, wait_until
from tests.e2e.world import NET, POOL, POOL_PARENT, USERS, World

SECONDS = 150  # for what meshd does by itself, on a busy machine


class Community(World):
    def __init__(self, build, vpn="tinc", tell=lambda name, line, said: None):
        """tell: is called with each line that somebody types, and what the screen showed."""
        super().__init__()
        self.build, self._vpn, self._tell = build, vpn, tell

    def type(self, name, line):
        """Somebody types this at the own machine. Returns what the screen shows."""
        said = self.friends[name].type(line)
        self._tell(name, line, said)
        return said

    def join(self, name, number, *options):
        """A new machine, and `meshctl init` on it."""
        friend = self.friend(name, number, self._vpn)
        friend.install(self.build)
        self.type(name, f"meshctl --net {NET} init --yes --name {name} --vpn-address {friend.vpn} --pool {POOL} "
                  + " ".join(options) + " --test-networks 203.0.113.0/24")
        return friend

    def become_friends(self, one, other):
        """Each gives the other the line that `meshctl key` prints."""
        for here, there in ((one, other), (other, one)):
            line = self.friends[there].type("meshctl key").splitlines()[0]
            self.type(here, f"meshctl friend '{line}'")

    def relay(self, name):
        self.type(name, "systemctl start postfix")
        self.type(name, "meshctl setup relay | sh")

    def publish(self, name, server):
        """Prints what the registrar of the zone above needs; returns it."""
        self.type(name, f"systemctl start {server}")
        return self.type(name, "meshctl setup dns | sh")

    def delegate(self, *names):
        """Who has the zone above names the publishers' servers."""
        self.registrar(POOL_PARENT, "".join(
            f"{POOL}. NS {name}.{POOL}.\n{name}.{POOL}. A {self.friends[name].public}\n" for name in names))

    def copy(self, name):
        """What `meshctl copy` has saved, and the lines that it says to type on a new machine."""
        said = self.type(name, "rm -f /var/home/copy; meshctl copy /var/home/copy")
        with open(self.friends[name].path("/var/home/copy"), "rb") as file:
            return file.read(), re.findall(r"^  (.*)$", said, re.M)

    def restore(self, name, number, copy, prepare=lambda: None):
        """A new machine has the packages. Its owner prepares it, and types what `copy` said."""
        new = self.friend(name, number, "none" if self._vpn == "tinc" else self._vpn)
        new.install(self.build)
        prepare()
        with open(new.path("/var/home/copy"), "wb") as file:
            file.write(copy[0])
        for line in copy[1][:-1]:
            self.type(name, line)
        if copy[1][-1] != "meshctl doctor":
            raise Failed(f"the copy doesn't lead to the doctor: {copy[1]}")

    def replace(self, name, copy, prepare):
        """Of this machine only the copy is left."""
        old = self.friends[name]
        old.type(f"systemctl stop postfix meshd@{NET} tinc@{NET}; ip link delete wan; ip link delete {NET}", check=False)
        os.rename(old.directory, old.directory + "-dead")
        self.restore(name, int(old.public.split(".")[-1]), copy, prepare)

    def home(self, name, *domains, has_users=False):
        """A mail server with mailboxes, as somebody has it before he hears of us."""
        self.mailboxes(name, *domains, has_users=has_users)
        for domain in domains:
            self.registrar(domain, f"@ MX 10 mail\nmail A {self.friends[name].public}\n")

    def mailboxes(self, name, *domains, has_users=False):
        """For users of the machine, or virtual ones."""
        friend = self.friends[name]
        names = ", ".join(domains)
        for user in USERS[:2]:
            friend.type(f"useradd -m -d /var/home/{user} {user}")
        if has_users:
            friend.type(f"postconf -e 'mydestination = $myhostname, localhost, {names}' home_mailbox=Maildir/")
        else:
            boxes = "".join(f"{user}@{domain} {user}/Maildir/\n" for domain in domains for user in USERS)
            friend.write("/etc/postfix/boxes", boxes)
            friend.type(f"chmod -R a+rwX /var/home && postconf -e 'virtual_mailbox_domains = {names}' "
                        "virtual_mailbox_base=/var/home virtual_mailbox_maps=texthash:/etc/postfix/boxes "
                        "virtual_uid_maps=static:5000 virtual_gid_maps=static:5000")
        friend.type("systemctl start postfix")

    # --- what is seen ---

    def brought(self, name):
        """Who has brought letters, as root sees it in `members`."""
        members = json.loads(self.friends[name].type("meshctl --json members"))
        return sorted(member["name"] for member in members if member["letters"])

    def status(self, name):
        return json.loads(self.friends[name].type("meshctl --json status"))

    def mx(self, name):
        """The member's name in DNS."""
        return self.status(name)["mx"]

    def relays(self, name, server=None):
        """Who stands under the member's name, by this name server or the resolver."""
        addresses = self.dig(self.mx(name), "A", *([server] if server else []))
        names = {friend.public: friend.name for friend in self.friends.values()}
        return sorted(names.get(address, address) for address in addresses)

    def wait_for_relays(self, name, wanted, server=None, seconds=SECONDS):
        """By the publisher's own server: the resolver knows a minute later."""
        mx = self.mx(name)
        publics = sorted(self.friends[relay].public for relay in wanted)

        def are_there():
            found = self.dig(mx, "A", server or self.friends["ana"].public)
            if found != publics:
                raise Failed(f"{mx} has {found}, wanted {publics}")
            return True
        wait_until(f"{name}'s relays are {', '.join(wanted)}", seconds, are_there)

    def wait_for_status(self, name, words, seconds=SECONDS):
        """Returns the screen once it has these words."""
        def has():
            said = self.friends[name].type("meshctl status", check=False)
            if words not in " ".join(said.split()):
                raise Failed(said)
            return said
        return wait_until(f"{name}'s status says {words}", seconds, has, 1)

    def name_mx(self, domain, *records):
        """The owner sets the MX: ("50 HOST", ...)."""
        mail = re.search(r"^mail A .*$", self.zones[domain], re.M)[0]
        self.registrar(domain, "".join(f"@ MX {record}\n" for record in records) + mail)

    def explain(self):
        """All that helps to find out why something went wrong."""
        for name, friend in self.friends.items():
            print(f"\n=== {name}")
            for line in ("meshctl status", "meshctl members", "meshctl domains", "meshctl queue", "meshctl log | tail -n 25",
                         f"tail -n 5 /var/log/meshd@{NET}.log", f"tail -n 12 /var/log/tinc@{NET}.log",
                         "grep -v 'connect from\\|qmgr' /var/log/mail.log | tail -n 15"):
                print(f"--- {line}\n{friend.type(line, check=False).rstrip()}")
        print("\n=== outside\n" + self.outside.type("mailq; tail -n 15 /var/log/mail.log", check=False), flush=True)
