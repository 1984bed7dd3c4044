# SPDX-License-Identifier: GPL-3.0-or-later
"""What has to hold when an operator takes the README's first steps, on any host. One of three:

1. Mail arrives, nothing is worse than before, and `status` is green.
2. The product names the cause, and its remedy, typed literally, leads to 1. A trait has to allow that.
3. Setup refuses before anything has changed. A trait has to allow that too.

"Nothing is worse" compares what senders see at port 25 before and after, at both relays; whether the
server's own mail leaves, also for the friend; and where a stranger can relay.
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
LARGE_BODY = ("x" * 76 + "\r\n") * 1000  # fills packets

_subjects = (f"test {number}" for number in itertools.count(1))


def _received(machine, subject):
    """Returns the text of the message with this subject, once it is in one of the machine's mailboxes."""

    def find():
        return [each.text for each in mailbox_messages(machine) if f"Subject: {subject}\n" in each.text]

    return wait_until(f"{machine.name} has the message {subject!r}", find)[0]


def _verdict(host, relay, recipient, source, **message):
    """Tries again after 4xx, as a sender does. Returns the final reply."""

    def final_reply():
        reply = host.offer(relay, recipient, source, **message)
        assert not reply.startswith("4"), reply
        return reply

    return wait_until(f"{relay} has a verdict on mail for {recipient}", final_reply, RETRY_SECONDS, 3)


def senders_view(host, relay):
    """Returns how mail for luz fares at port 25 of this address."""
    subject = next(_subjects)
    reply = _verdict(host, relay, MARTA, EXTERNAL, subject=subject, body=LARGE_BODY)
    assert reply.startswith("2"), f"honest mail at {relay}: {reply}"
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
    """Within the block luz's server reaches ana only through its own relay, as if she had no other."""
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
            "the server takes mail", lambda: host.is_open("127.0.0.1", SUBMISSION_PORT, host.server.machine)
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
        world.registrar.sh("systemctl restart unbound")  # forgets the old records
        self._deliver_by_dns()
        assert not world.quarantine("luz") and not world.quarantine("ana")

    def _check_relay(self):
        """luz relays for ana: for strangers, and for her own server."""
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
    """Makes a host with these traits, in the order of their table, and judges it."""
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
        ), f"refused, without a remedy: {refusal}"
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
        ), f"{trait.name}: no cause was named"
        assert not trait.finding or trait.finding in operator.codes, f"status has not shown {trait.finding}"
    assert not operator.remedies or any(each.cause for each in traits), f"it has needed {operator.remedies}"
