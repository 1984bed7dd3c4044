# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the result of the getting-started steps. Every host must reach one of three outcomes:

1. Mail arrives, nothing has regressed, and `status` is healthy.
2. meshctl reports the cause, and running its remedy verbatim leads to 1. A trait must allow this.
3. Setup stops before changing anything. A trait must allow this too.

The regression checks cover what senders see on port 25 of both relays, outbound mail (including mail to the
friend), and open relaying.
"""

import contextlib
import inspect
import itertools
import re

from tests.hosts.host import DOMAIN, FRIENDS_DOMAIN, Host
from tests.hosts.operator import Operator, Refused
from tests.hosts.servers import SUBMISSION_PORT
from tests.support import sandbox, smtp
from tests.support.community import RELAY, SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, mailbox_messages

MARTA = f"marta@{DOMAIN}"
RETRY_SECONDS = 90  # for greylisting
LARGE_BODY = ("x" * 76 + "\r\n") * 1000  # forces full-size packets

_subjects = (f"test {number}" for number in itertools.count(1))


def _received(machine, subject):
    """Returns the text of the message with this subject, once it is in one of the machine's mailboxes."""

    def find():
        return [each.text for each in mailbox_messages(machine) if f"Subject: {subject}\n" in each.text]

    return wait_until(f"{machine.name} has the message {subject!r}", find)[0]


def _verdict(host, relay, recipient, source, **message):
    """Retries after each 4xx, like an MTA. Returns the final reply."""

    def final_reply():
        reply = host.offer(relay, recipient, source, **message)
        assert not reply.startswith("4"), reply
        return reply

    return wait_until(f"{relay} has a verdict on mail for {recipient}", final_reply, RETRY_SECONDS, 3)


def senders_view(host, relay):
    """Returns how port 25 on this address treats mail for luz."""
    subject = next(_subjects)
    reply = _verdict(host, relay, MARTA, EXTERNAL, subject=subject, body=LARGE_BODY)
    assert reply.startswith("2"), f"{relay} rejected legitimate mail: {reply}"
    text = _received(host.server.machine, subject)
    return {
        "the server sees the client": f"[{EXTERNAL}]" in re.search(r"^Received: .*", text, re.M)[0],
        "an unknown user is refused": _verdict(host, relay, f"nobody@{DOMAIN}", host.new_client_address())[0]
        == "5",
        "a listed client is refused": _verdict(host, relay, MARTA, host.new_client_address(is_listed=True))[0]
        == "5",
    }


def send_outbound(host, recipient, receiver):
    """Submits a message at luz's server, and waits until the machine `receiver` has it."""
    subject = next(_subjects)
    with smtp.Session("127.0.0.1", port=SUBMISSION_PORT, machine=host.server.machine) as session:
        session.command("EHLO localhost")
        session.start_tls()
        session.command("EHLO localhost")
        reply = session.submit(recipient, sender=MARTA, subject=subject)
    assert reply.startswith("2"), reply
    _received(receiver, subject)


@contextlib.contextmanager
def _friend_closed_to(host):
    """Blocks luz from ana's port 25 temporarily, forcing mail for ana through luz's relay."""
    chain = (
        "chain input { type filter hook input priority 0; ip saddr %s tcp dport 25 reject with tcp reset; }"
    )
    host.friend.run("nft", f"table ip closed {{ {chain % host.machine.public}; }}")
    yield
    host.friend.run("nft", "delete table ip closed")


def _assert_not_worse(view, before, where):
    worse = [what for what in before if before[what] and not view[what]]
    assert not worse, f"status is green, but at {where} it is no longer true that {' and '.join(worse)}"


class Oracle:
    def __init__(self, host):
        self._host = host
        sandbox.on_failure(lambda: host.server.machine.sh("tail -n 30 /var/log/mail.log", check=False))
        wait_until(
            "the server is up", lambda: host.is_open("127.0.0.1", SUBMISSION_PORT, host.server.machine)
        )
        self._view = senders_view(host, host.machine.public) if host.is_reachable else {}
        self._open_relays = host.open_relays()

    def _check_port_25(self):
        host = self._host
        assert host.open_relays() <= self._open_relays, "the host has become an open relay"
        if host.is_reachable:
            _assert_not_worse(senders_view(host, host.machine.public), self._view, "luz's port 25")

    def check_refusal(self):
        assert "inactive" in self._host.sh(f"systemctl is-active {RELAY}", check=False)
        self._check_port_25()

    def check_healthy(self):
        host, world = self._host, self._host.world
        self._check_port_25()
        _assert_not_worse(senders_view(host, host.friend.public), self._view, "ana's relay")
        send_outbound(host, EXTERNAL_SENDER, world.external)
        send_outbound(host, f"marta@{FRIENDS_DOMAIN}", host.friend)
        if host.is_reachable:
            self._check_relay()
        world.registrar.sh("systemctl restart unbound")  # flushes the cached records
        self._deliver_by_dns()
        assert not world.quarantine("luz") and not world.quarantine("ana")

    def _check_relay(self):
        """Checks that luz relays mail to ana from both external senders and luz's mail server."""
        host, world = self._host, self._host.world

        def friend_is_green():
            assert world.check("ana")["state"] == "mail_arrives", world.findings("ana")
            return True

        wait_until("ana's status is green", friend_is_green, SECONDS, interval=6)
        subject, recipient = next(_subjects), f"marta@{FRIENDS_DOMAIN}"
        assert _verdict(host, host.machine.public, recipient, EXTERNAL, subject=subject).startswith("2")
        _received(host.friend, subject)
        world.registrar.sh("systemctl restart unbound")
        with _friend_closed_to(host):
            send_outbound(host, recipient, host.friend)

    def _deliver_by_dns(self):
        world = self._host.world
        for number in world.mail.send(MARTA, MARTA):
            _received(self._host.server.machine, f"message {number}")
        assert not world.mail.bounces()


def _advance(events):
    """Runs each trait up to its next `yield`. Returns those that have reached one."""
    return [each for each in events if next(each, StopIteration) is not StopIteration]


def try_host(build, traits, has_dockerd=False):
    """Builds and checks a host with these traits, which must be in TRAITS order."""
    host = Host(build, has_dockerd)
    try:
        events = []
        for trait in traits:
            if inspect.isgenerator(event := trait.apply(host)):
                events += _advance([event])
        host.start()
        _check_host(host, traits, events)
    finally:
        if host.server:
            host.server.shut_down()


def _check_host(host, traits, events):
    oracle, operator = Oracle(host), Operator(host)
    try:
        operator.follow_setup_guide()
    except Refused as refusal:
        causes = [each.cause for each in traits if each.cannot_work]
        assert any(
            re.search(cause, str(refusal)) for cause in causes
        ), f"setup failed without a remedy: {refusal}"
        oracle.check_refusal()
        return
    oracle.check_healthy()
    for event in events:
        _advance([event])
        operator.fix_until_healthy()
        oracle.check_healthy()

    for trait in traits:
        assert re.search(
            trait.cause or "", " ".join(operator.read.split())
        ), f"{trait.name}: the cause was not reported"
        assert operator.codes.issuperset(trait.finding.split()), f"status never showed {trait.finding}"
    assert not operator.remedies or any(each.cause for each in traits), f"unexpected: {operator.remedies}"
