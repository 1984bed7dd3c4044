# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the documented commands for two friends, a pool and a restore on fresh systems.

ana and rosa run the package under systemd. luz runs the image under podman, in front of Postfix in another
container. Only records that meshctl prints are published. A DANE-validating sender mails them throughout.

Each --debian is a system with an MTA, no VPN, and the package in /root. --image is the archive built by
dev/image. dev/platforms creates them.
"""

import re
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.package.member import (
    GETTING_STARTED,
    SECONDS,
    ContainerMember,
    Member,
    commands_in,
    records_in,
    step,
)
from tests.support import container, dns_table, dnssec, sandbox
from tests.support.build import SOURCE
from tests.support.machine import Machine
from tests.support.prometheus import Prometheus
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, POOL, POOL_PARENT, World, mailbox_messages

pytestmark = [pytest.mark.package, pytest.mark.sandbox(seconds=900), pytest.mark.ordered]

NUMBERS = {"ana": 11, "luz": 12, "rosa": 13}
POOL_PAGE = "doc/how-to/pool.md"
CONTAINER_PAGE = "doc/how-to/container.md"
OPERATIONS_PAGE = "doc/how-to/operations.md"
PUBLISHERS = ("ana", "rosa")
COMMANDS_MAX = 7  # distinct commands, excluding the mail server changes that setup prints
SEND_INTERVAL_SECONDS = 10
SUCCESS = {  # command prefix: expected output on success
    "apt install": "Setting up",
    "podman exec": "correomesh#",
    "meshctl init": "is set up as",
    "meshctl friend add": "is now your friend",
    "meshctl setup relay": "Done.",
    "meshctl setup publisher": f"is serving {POOL}",
    "meshctl backup": "secret key",
    "meshctl restore": "Backup restored",
}


class Friends(World):
    def __init__(self, roots, image):
        super().__init__()
        self.roots, self.image = roots, image
        self.executed, self.recipients = set(), []
        self._is_over, self._sending = threading.Event(), threading.Lock()
        dnssec.sign_world(self)
        dnssec.make_postfix_check_dane(self.external)
        self._sender = ThreadPoolExecutor(1).submit(self._send_continuously)

    def __getitem__(self, name):
        return self.members[name]

    def boot(self, name):
        """With two releases, ana has the first and rosa the second."""
        if name == "luz":
            return ContainerMember(self, name, NUMBERS[name], self.roots[0], self.image, "podman")
        return Member(self, name, NUMBERS[name], self.roots[-1 if name == "rosa" else 0])

    def add(self, *names):
        """Adds machines whose mail servers get their mail directly."""
        with ThreadPoolExecutor() as threads:
            list(threads.map(lambda member: member.log_in(), [self.boot(name) for name in names]))
        for name in names:
            self.set_zone(self[name].domain, f"@ MX 10 mail\nmail A {self[name].public}")
            wait_until("senders see the domain", lambda: self.dig(self[name].domain, "MX"))
            self.recipients.append(f"marta@{name}.example")

    def run(self, commands, pasted=()):
        """Runs documented commands. `pasted` says whose key line each `friend add` gets."""
        outputs, pasted = [], iter(pasted)
        for name, line in commands:
            self.executed.add((name, line))
            if line == "meshctl friend add":
                self[name].answers["Paste your"] = self[next(pasted)].key_line
            elif line == "meshctl init":
                self[name].answers["Paste the other"] = self["ana"].key_line or ""
            expected = [text for start, text in SUCCESS.items() if line.startswith(start)]
            outputs.append(self[name].type(line, *expected))
        return "".join(outputs)

    def run_until(self, command, *expected):
        self.executed.add(command)
        return self[command[0]].type_until(command[1], *expected)

    def send(self, *recipients):
        with self._sending:
            return self.mail.send(*recipients)

    def _send_continuously(self):
        while not self._is_over.wait(SEND_INTERVAL_SECONDS):
            self.send(*self.recipients)

    def stop_sending(self):
        self._is_over.set()
        self._sender.result()

    def wait_for_all_mail(self):
        """Mails every member. Waits for these messages and all earlier ones; fails if any has bounced."""
        self.mail.wait(range(1, max(self.send(*self.recipients)) + 1), SECONDS)

    def wait_until_green(self):
        for member in self.members.values():
            member.type_until("meshctl status", "mail is arriving")
        self.wait_for_all_mail()

    def wait_until_connected(self):
        def is_connected(member):
            output = member.sh_in_meshd_env("meshctl members")
            return len(re.findall(r"(?<!not) connected", output)) == len(self.members) - 1

        wait_until("all are connected", lambda: all(map(is_connected, self.members.values())), SECONDS, 2)

    def wait_until_queued(self, name):
        """Mails a unique address at this member until a friend queues a message. Returns the address."""
        recipient = f"marta+{len(self.mail.sent)}@{name}.example"
        friends = [member for member in self.members.values() if member.name != name]

        def is_queued():
            self.send(recipient)  # the sender may choose the member's own relay
            return any(recipient in friend.relay_queue() for friend in friends)

        wait_until("a friend has queued one", is_queued, SECONDS, interval=4)
        return recipient


@pytest.fixture(scope="module")
def friends(pytestconfig):
    roots, image = pytestconfig.getoption("--debian"), pytestconfig.getoption("--image")
    if not roots or not image:
        pytest.skip("needs --debian and --image; dev/platforms passes them")
    friends = Friends(roots, image)
    sandbox.on_failure(lambda: "".join(member.diagnostics() for member in friends.members.values()))
    try:
        friends.add("ana", "luz")
        yield friends
    finally:
        friends.stop_sending()
        for member in friends.members.values():
            member.shut_down()


# --- Two friends ---


def test_install(friends):
    friends.run(step("### 1. Install") + step("## Start with", CONTAINER_PAGE))


def test_ana_invites_luz(friends):
    friends.run(step("### 2. Exchange"), pasted=["luz"])
    friends.wait_until_connected()


def test_add_domains_and_set_up_relays(friends):
    friends.run(step("### 3. Add domains"))
    friends.wait_for_all_mail()


def test_add_the_records(friends):
    addresses = [f" A {member.public}" for member in friends.members.values()]
    records, *checks = step("### 4. Publish")
    for member, screen in (
        (friends["ana"], friends.run([records])),
        (friends["luz"], friends["luz"].transcript),
    ):
        friends.set_zone(member.domain, dns_table.apply(friends.zones[member.domain], screen, member.domain))
        assert all(address in friends.zones[member.domain] for address in addresses)
    friends.run(checks)
    friends.wait_until_green()


def test_setup_stays_within_command_limit(friends):
    for member in friends.members.values():
        assert len(member.commands) <= COMMANDS_MAX, member.commands


def test_ana_is_the_backup_mx_while_the_container_is_replaced(friends):
    luz = friends["luz"]
    luz.type("exit")
    luz.sh("podman stop correomesh && podman rm correomesh")
    friends.wait_until_queued("luz")
    friends.run(step("## Start with", CONTAINER_PAGE))
    friends.wait_until_green()
    luz.sh("podman healthcheck run correomesh")


def test_the_relays_become_the_first_mx(friends):
    for command in step("### 5. Share"):
        domain = friends[command[0]].domain
        friends.set_zone(domain, dns_table.apply(friends.zones[domain], friends.run([command]), domain))
    friends.wait_until_green()


def test_a_third_friend_joins(friends):
    friends.add("rosa")
    friends.run(step("## Add another friend"), pasted=["rosa", "rosa", "luz"])
    friends.wait_until_connected()
    friends.wait_for_all_mail()


# --- The pool ---


def test_publish_the_pool(friends):
    output = friends.run(step("## 1.", POOL_PAGE))
    friends.add_records(POOL_PARENT, *records_in(output))
    for name in PUBLISHERS:
        friends[name].type_until("meshctl why", f"Publishing: {POOL}")


def test_sign_the_pool(friends):
    commands = step("## 2.", POOL_PAGE)
    output = "".join(friends.run_until(command, f"{POOL}. DS ") for command in commands)
    friends.add_records(POOL_PARENT, *dnssec.printed_ds(output))
    friends.wait_for_all_mail()


def test_move_the_mx(friends):
    for command in step("## 3.", POOL_PAGE):
        domain = friends[command[0]].domain

        def has_moved():
            friends.set_zone(domain, dns_table.apply(friends.zones[domain], friends.run([command]), domain))
            return POOL in friends.zones[domain]

        wait_until(f"the MX of {domain} is in the pool", has_moved, SECONDS, 4)
    for member in friends.members.values():
        wait_until(
            f"{member.name} has moved to the pool",
            lambda: "The pool " not in member.type("meshctl check", "mail is arriving"),
            SECONDS,
            interval=4,
        )
    friends.wait_for_all_mail()


def test_without_the_old_mx_the_sender_verifies_the_relays(friends):
    for member in friends.members.values():
        assert member.type_until("meshctl check", "has no TLSA record").count("Problem:") == 1
        friends.set_zone(member.domain, friends.zones[member.domain].replace("@ MX 10 mail\n", ""))
    for member in friends.members.values():
        verified = rf"Verified TLS connection established to \w+\.{POOL}\[{member.public}\]"
        wait_until(
            f"the sender verifies {member.name} with DANE",
            lambda: re.search(verified, friends.external.read("/var/log/mail.log")),
            SECONDS,
        )
        member.type_until("meshctl check; meshctl doctor", "The system checks found")
    friends.wait_for_all_mail()


# --- Operations ---


class Sidecar:
    """Runs host programs in a member's network namespace, so the member does not need Prometheus."""

    def __init__(self, member):
        self._machine, self._network = Machine("monitor", "monitor.example"), f"/proc/{member.pid}/ns/net"
        self.write = self._machine.write

    def sh(self, line):
        return self._machine.run("nsenter", f"--net={self._network}", "sh", "-c", line)


def test_outage_is_reported_and_loses_no_mail(friends):
    luz = friends["luz"]
    luz.type("meshctl setup web", "Done.")
    luz.sh(f"podman stop {container.NAME}")
    trace = f"meshctl trace {friends.wait_until_queued('luz')}"
    luz.type_until(trace, EXTERNAL_SENDER, "Queued at")
    luz.type_until("meshctl status", "waiting at")
    with Prometheus(Sidecar(luz)) as prometheus:
        assert prometheus.wait_for_alert("MeshdDomainBroken")["domain"] == luz.domain
    luz.sh(f"podman start {container.NAME}")
    friends.wait_until_green()
    luz.type(trace, "Delivered")
    luz.type_until("meshctl status", " delivered ", "queued message")


def drain_postfix(member):
    """Stops the member's Postfix from listening and drains its queue, which correomesh cannot protect."""
    member.sh("postconf -e master_service_disable=inet")
    member.start_server()
    wait_until("its queue is empty", lambda: not member.sh("postqueue -f; postqueue -j"))


def test_a_bare_machine_replaces_a_dead_one(friends):
    """Queued mail is lost with the disk, so the queues are drained first."""
    old, saved = friends["ana"], f"{sandbox.SCRATCH}/saved"
    friends.run(step("## Back up", OPERATIONS_PAGE))
    old.sh("ip link delete wan")
    wait_until("its relay has no mail", lambda: "marta" not in old.relay_queue())
    drain_postfix(old)
    sandbox.run("tar", "-C", old.path("/"), "-cf", saved, "root/ana.tar", "var/home")
    old.shut_down()
    friends.wait_until_queued("ana")

    new = friends.boot("ana")
    sandbox.run("tar", "-C", new.path("/"), "-xf", saved)
    new.log_in()
    assert not new.sh("which meshd tincd nft nsd", check=False)
    *commands, doctor = step("## Restore", OPERATIONS_PAGE)
    friends.run(commands + step("### Restore a publisher", POOL_PAGE))
    friends.run_until(doctor, "The system checks found")
    friends.wait_until_green()


def test_it_works_after_a_reboot(friends):
    ana = friends["ana"]
    ana.reboot()
    friends.wait_until_connected()
    ana.type_until("meshctl doctor", "The system checks found")
    assert friends.dig(POOL, "SOA", ana.public)
    friends.wait_until_green()


# --- The end ---


def test_all_mail_arrived_with_original_client_address(friends):
    friends.stop_sending()
    friends.wait_for_all_mail()
    for number, mailboxes in friends.mail.delivered().items():
        assert set(mailboxes) == {re.sub(r".*@(\w+).*", r"\1/marta", friends.mail.sent[number])}
    for member in friends.members.values():
        for message in mailbox_messages(member):
            is_alert = "\nFrom: meshd <" in message.text
            assert is_alert or f"[{EXTERNAL}]" in re.search(r"^Received: .*", message.text, re.M)[0]


def test_every_documented_command_was_run(friends):
    """tests/systemd/test_home_and_vps.py covers the other walkthrough."""
    pages = ("README.md", GETTING_STARTED, CONTAINER_PAGE, OPERATIONS_PAGE, POOL_PAGE)
    commands = commands_in("".join(sandbox.read(SOURCE / page) for page in pages))
    assert friends.executed == set(commands) - set(step("## Home server and VPS"))


def test_a_relay_keeps_the_vpn_after_a_purge_until_undo(friends):
    rosa = friends["rosa"]
    wait_until("no canary is queued", lambda: not rosa.relay_queue())
    rosa.type("apt purge meshd", "undo.sh stops it")
    assert rosa.has_vpn()
    output = rosa.type("sh /etc/meshd/undo.sh", "Removed the relay", "Stopped the VPN")
    assert not rosa.has_vpn()
    rosa.run_postfix_change(output)
    wait_until("her Postfix has port 25 again", lambda: "0.0.0.0:25 " in rosa.sh("ss -lnt"))
