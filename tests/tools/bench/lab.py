# SPDX-License-Identifier: GPL-3.0-or-later
"""The test community for the mail benchmarks, with helpers for measuring it.

    member               role                                      friends
    ana                  relay-only machine and publisher          all relays, its homes
    rosa, sol, teo       relay-only machines                       all relays, their homes
    luz, ivo, eva, paz   homes running Debian's Postfix            the relays chosen by the suite
    r1 to r16            extra relays for the failover benchmark   the first four; r1 to r4 also paz

Each machine is set up with the documented commands. The VPN is a bridge. Files are in memory unless a suite
gives the machine a disk.
"""

import collections
import contextlib
import itertools
import math
import os
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.support import sandbox, smtp
from tests.support.community import INGRESS, RELAY_CONFIG, Community
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, NET, POOL
from tests.tools.bench import links

MESHD = f"meshd@{NET}"
MESSAGE_BYTES, SESSIONS = 10_000, 10
ROUND_TRIP_MS, LINK_MBIT = 50, 100  # between a relay and a distant home
FAR_ROUND_TRIP_MS = 200  # as between continents
MESSAGES_PER_COMMAND = 1000  # keeps each command within its timeout
HOMES = {"luz": 21, "ivo": 22, "paz": 23, "eva": 24}
RELAYS = {"ana": 11, "rosa": 12, "sol": 13, "teo": 14}
LATE_RELAYS = {f"r{number}": 30 + number for number in range(1, 17)}
RELAYS_PER_HOME_MAX = 8  # CARD_SELECTED_MAX


def in_parallel(function, arguments):
    """Calls the function with each argument, each in a thread. Returns the results."""
    with ThreadPoolExecutor(max(len(arguments), 1)) as threads:
        return list(threads.map(function, arguments))


def seconds_until(predicate, limit_seconds, interval=0.05):
    """Returns how long it takes until `predicate` is true; infinity if that is over the limit."""
    began = time.monotonic()
    while not predicate():
        if time.monotonic() > began + limit_seconds:
            return math.inf
        time.sleep(interval)
    return time.monotonic() - began


def text_of(size_bytes):
    """Returns a message of about this size."""
    return "Subject: x\r\n\r\n" + f"{'x' * 98}\r\n" * (size_bytes // 100)


def create_certificate(machine):
    """Creates Debian's default certificate, but with the same kind of key as our relay's: P-256."""
    machine.sh(
        f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN={machine.host} "
        "-keyout /etc/ssl/private/ssl-cert-snakeoil.key -out /etc/ssl/certs/ssl-cert-snakeoil.pem"
    )


def enable_tls(machine):
    """Gives Postfix a certificate and the TLS settings of its package."""
    create_certificate(machine)
    machine.sh("cd /etc/postfix; cat /usr/share/postfix/main.cf.tls >>main.cf; touch -d -9sec main.cf")


class Lab(Community):
    """A community of ana and the members in `relays_of`, which maps each home to its relays.

    Calls `prepare` for each new machine. Returns once every home receives mail through all its relays.
    """

    def __init__(self, build, relays_of, prepare=lambda machine: None, is_quick=False):
        super().__init__(build, vpn="bridge")
        self._prepare, self.is_quick, self._publishers = prepare, is_quick, []
        links.set_congestion_control(self.external)
        self.set_reverse_names({EXTERNAL: self.external.host})
        self.relays = sorted({"ana"}.union(*relays_of.values()))
        homes = list(relays_of)
        for name in self.relays:
            self._join_relay(name, RELAYS[name])
        for name in homes:
            self.join(name, HOMES[name], "--relay no --publish no")
            enable_tls(self[name])
            self.host_domains(name, f"{name}.example")
        in_parallel(self.setup_relay, self.relays)
        self.add_publisher("ana")
        pairs = [(home, relay) for home in homes for relay in relays_of[home]]
        self._befriend_all([*itertools.combinations(self.relays, 2), *pairs])
        for name in homes:
            self._add_home(name)
        for name in homes:
            self.wait_for_relays(name, relays_of[name])
            self.seconds_until_accepted(f"marta@{name}.example", relays_of[name])
        self.assert_congestion_control()

    def add_machine(self, name, number, vpn):
        machine = super().add_machine(name, number, vpn)
        # The host's openssl.cnf may prefer a slow curve, and Postfix ignores our OPENSSL_CONF.
        machine.sh("mount --bind /dev/null /usr/lib/ssl/openssl.cnf")
        links.set_congestion_control(machine)
        self._prepare(machine)
        return machine

    def assert_congestion_control(self):
        """Checks both links of every member. Call it again after adding peers."""
        for machine in self.members.values():
            links.assert_congestion_control(self.external, machine, machine.public)
            if machine is not self["ana"]:
                links.assert_congestion_control(self["ana"], machine, machine.vpn)

    def add_publisher(self, name):
        self.setup_publisher(name, "nsd")
        wait_until(f"{name} serves the pool", lambda: self.dig(POOL, "SOA", self[name].public))
        self._publishers.append(name)
        self.delegate(*self._publishers)

    def _befriend_all(self, pairs):
        """Adds all friends in one card per member, to stay under the rate limit (SPEC 7.3)."""
        friends = collections.defaultdict(list)
        for one, other in pairs:
            friends[one].append(other)
            friends[other].append(one)
        lines = {name: " ".join(self.key_line(name).split()[1:5]) + " allowed\n" for name in friends}
        for name, others in friends.items():
            path = f"/etc/meshd/{NET}/friends"
            self[name].run("tee", "-a", path, input="".join(lines[other] for other in others))
        for name in filter(friends.get, self.members):  # oldest first, or gossip would introduce friends
            self[name].sh(f"systemctl reload {MESHD}")

    def _join_relay(self, name, number):
        self.join(name, number, f"--public-address 203.0.113.{number}")

    def add_late_relays(self):
        """Grows the community to 20 relays and waits until paz has the maximum number in DNS."""
        for_paz = list(LATE_RELAYS)[: RELAYS_PER_HOME_MAX - len(self.relays)]

        def add(name):
            self._join_relay(name, LATE_RELAYS[name])
            self.setup_relay(name)

        in_parallel(add, list(LATE_RELAYS))
        pairs = [*itertools.product(self.relays, LATE_RELAYS), *(("paz", name) for name in for_paz)]
        self._befriend_all(pairs)
        self.wait_for_relays("paz", self.relays + for_paz)

    def _add_home(self, name):
        self.set_mx(f"{name}.example", f"10 {self.mx(name)}.")
        self.run(name, f"meshctl domain add {name}.example")
        self.run(name, "meshctl setup home --yes")

    # --- Measurements ---

    def is_accepted(self, recipient, relay):
        reply = smtp.rcpt(recipient, EXTERNAL_SENDER, to=self[relay].public, machine=self.external)
        return reply.startswith("250")

    def seconds_until_accepted(self, recipient, relays):
        def is_accepted_by_all():
            return all(in_parallel(lambda relay: self.is_accepted(recipient, relay), relays))

        return seconds_until(is_accepted_by_all, 60, interval=0.2)

    def send_one(self, server, home):
        """Returns the seconds from connecting until a message is in the mailbox."""
        body, began = "\r\n".join(["x" * 98] * (MESSAGE_BYTES // 100)), time.time()
        recipient = f"marta@{home}.example"
        smtp.send(recipient, body, EXTERNAL_SENDER, to=self[server].public, machine=self.external)
        return self.take_mail(home, 1) - began

    def inject(self, server, home, count, sender=EXTERNAL_SENDER, size_bytes=MESSAGE_BYTES):
        """Sends messages for a home to a member's MTA, one per session.

        Rejections are ignored unless `sender` is the default.
        """
        options = f"-s {SESSIONS} -l {size_bytes} -M {self.external.host} -t marta@{home}.example".split()
        options += ["-f", sender] if sender == EXTERNAL_SENDER else ["-f", sender, "-A"]
        environment = {**os.environ, "MAIL_CONFIG": self.external.path("/etc/postfix")}
        with self.external.network():
            for sent in range(0, count, MESSAGES_PER_COMMAND):
                part = str(min(count - sent, MESSAGES_PER_COMMAND))
                sandbox.run("smtp-source", *options, "-m", part, self[server].public, env=environment)

    def _mailbox(self, home):
        directory = Path(self[home].path("/var/home/marta/Maildir/new"))
        return [directory / name for name in os.listdir(directory)] if directory.exists() else []

    def count_mail(self, home):
        directory = self[home].path("/var/home/marta/Maildir/new")
        return len(os.listdir(directory)) if os.path.exists(directory) else 0

    def first_arrival(self, home):
        """Returns the time.time() at which the oldest message in the mailbox arrived."""
        return min(message.stat().st_ctime for message in self._mailbox(home))

    def count_distinct_mail(self, home):
        """Counts the different Message-IDs in the mailbox."""
        headers = (
            re.search(rb"^Message-Id: .*", each.read_bytes(), re.M | re.I) for each in self._mailbox(home)
        )
        return len({header[0] for header in headers})

    def take_mail(self, home, count, limit_seconds=60):
        """Waits for `count` messages and deletes them. Returns the time.time() of the last arrival."""
        if seconds_until(lambda: self.count_mail(home) >= count, limit_seconds, interval=0.1) == math.inf:
            return math.inf
        messages = self._mailbox(home)
        last_arrival = max((message.stat().st_ctime for message in messages), default=0)
        for message in messages:
            message.unlink()
        return last_arrival

    def expect_mail(self, home, count):
        """Like take_mail(), but fails if they do not arrive."""
        assert math.isfinite(self.take_mail(home, count)), f"{self.count_mail(home)} of {count} have arrived"

    def count_queued(self, relay, home, queue="", config=RELAY_CONFIG):
        """Counts a relay's messages for a home's mailbox: all, or those in one of Postfix's queues.

        Test messages, which can join the queue at any time, have another recipient.
        """
        listing = self[relay].run("postqueue", "-c", config, "-j").splitlines()
        return sum(f'"queue_name": "{queue}' in line and f'"marta@{home}.' in line for line in listing)

    def count_sessions(self, home):
        """Counts the open connections to a home's mail server."""
        return len(self[home].sh("ss -Htn state established sport = :25").splitlines())

    def milter_links(self, relay, home):
        """Returns the local endpoints of the links from a relay's milter to a home."""
        listing = self[relay].sh(f"ss -Htnp state established dst {self[home].vpn}")
        return {line.split()[2] for line in listing.splitlines() if '"meshd-milter"' in line}

    def pid(self, name, unit=INGRESS):
        return int(self[name].read(f"/run/{unit}.pid"))

    # --- Fault injection ---

    def unplug(self, name, network=NET):
        """Drops all packets of a machine in this network. Neither side's interface notices."""
        sandbox.run("ip", "link", "set", "dev", f"{network}-{name}", "nomaster")

    def plug(self, name, network=NET, bridge=None):
        sandbox.run("ip", "link", "set", "dev", f"{network}-{name}", "master", bridge or network)

    def set_sender_rule(self, home, sender, action):
        """Makes the home's mail server apply an access(5) action to a sender."""
        rule = f"smtpd_sender_restrictions = check_sender_access inline:{{ {{ {sender} = {action} }} }}"
        self[home].sh(f"postconf -e '{rule}'; systemctl reload postfix")

    @contextlib.contextmanager
    def distant(self, *names, round_trip_ms=ROUND_TRIP_MS):
        """Puts these machines behind a link of LINK_MBIT, as seen from the VPN."""
        script = Path(__file__).with_name("delay_line.py")
        argv = [sys.executable, "-B", script, "near-end", "far-end", str(round_trip_ms / 2), str(LINK_MBIT)]
        with subprocess.Popen(argv, stdout=subprocess.PIPE) as delay_line:
            try:
                delay_line.stdout.readline()
                sandbox.run("ip", "link", "add", "name", "far", "up", "type", "bridge")
                for tap, bridge in ("near-end", NET), ("far-end", "far"):
                    sandbox.run(
                        "ip", "link", "set", "dev", tap, "txqueuelen", "10000", "master", bridge, "up"
                    )
                for name in names:
                    self.plug(name, bridge="far")
                yield
            finally:
                delay_line.terminate()
                for name in names:  # also after a failure, since other rows follow
                    self.plug(name)
                sandbox.run("ip", "link", "delete", "far")
