# SPDX-License-Identifier: GPL-3.0-or-later
"""Times large messages, many recipients and outbound mail over the slow link, beside Postfix (peers.py).

    contender                inbound                   outbound
    correomesh               external, ana, luz        luz, ana, external
    stock Postfix            external, plain, luz      ivo, smarthost, external
    Postfix with TLS reuse   external, reuse, luz      eva, smarthost, external

The homes luz, ivo and eva are behind the link. Each entry in ROWS yields figures.
"""

import collections
import email
import email.utils
import functools
import statistics
import time
from pathlib import Path
from typing import NamedTuple

from tests.e2e import outbound_setup
from tests.support import sandbox, smtp
from tests.support.community import INGRESS
from tests.support.machine import Machine
from tests.support.world import EXTERNAL_SENDER
from tests.tools.bench import peers
from tests.tools.bench.lab import FAR_ROUND_TRIP_MS, HOMES, MESSAGE_BYTES, ROUND_TRIP_MS, Lab, text_of
from tests.tools.bench.names import OURS, POSTFIX, REUSING
from tests.tools.bench.report import against_best_postfix, isolated

RELAYS = {OURS: "ana", POSTFIX: "plain", REUSING: "reuse"}
SENDING_HOMES = {OURS: "luz", POSTFIX: "ivo", REUSING: "eva"}
MEGABYTES, RECIPIENTS = (1, 10, 50), (10, 100)
OUTBOUND_RECIPIENTS, OUTBOUND_MESSAGES = 50, 200
ROUNDS, ATTEMPTS = 3, 8
SETTLE_SECONDS = 0.5  # longer than any round trip, and shorter than the two seconds that a connection is kept
LIMITS = "message_size_limit=104857600 virtual_mailbox_limit=0"  # as on our relay


class Route(NamedTuple):
    """How one contender's mail is submitted, and where it has to arrive."""

    client: Machine
    server: str  # an address
    sender: str
    home: Machine
    recipient: str  # an extension is added, to make many
    uses_tls: bool

    @property
    def maildir(self):
        return Path(self.home.path(f"/var/home/{self.recipient.partition('@')[0]}/Maildir/new"))


def submit(route, recipients, texts):
    """Sends the messages in one session. Pipelines each envelope, as mail servers do."""
    envelope = [f"MAIL FROM:<{route.sender}>", *(f"RCPT TO:<{each}>" for each in recipients), "DATA"]
    with smtp.Session(route.server, machine=route.client) as session:
        session.command(f"EHLO {route.client.host}")
        if route.uses_tls:
            session.start_tls()
            session.command(f"EHLO {route.client.host}")
        for text in texts:
            replies = session.pipeline(*envelope)
            assert all(reply.startswith(("250", "354")) for reply in replies), replies
            reply = session.command(f"{text}.")
            assert reply.startswith("250"), reply
        session.command("QUIT")


def take_copies(maildir, expected, body):
    """Waits for one whole copy for each (Message-ID, recipient). Returns the time.time() of the last."""
    sandbox.wait_until(
        "all mail has arrived", lambda: len([*maildir.glob("*")]) >= len(expected), interval=0.1
    )
    files, found = [*maildir.iterdir()], collections.Counter()
    last_arrival = max(file.stat().st_ctime for file in files)
    for file in files:
        head, _, received_body = file.read_text().partition("\n\n")
        headers = email.message_from_string(head)
        found[headers["Message-ID"], headers["X-Original-To"]] += 1
        assert received_body == body, f"the body has changed:\n{head}"
        file.unlink()
    assert found == collections.Counter(expected), f"missing: {set(expected) - set(found)}; found: {found}"
    return last_arrival


def deliver(route, size_bytes=MESSAGE_BYTES, recipients=1, messages=1):
    """Returns the seconds from connecting until every message is in the mailbox of every recipient."""
    addresses = [route.recipient.replace("@", f"+{index}@") for index in range(recipients)]
    ids = [email.utils.make_msgid(domain=route.client.host) for _ in range(messages)]
    text = text_of(size_bytes)
    texts = [f"From: {route.sender}\r\nMessage-ID: {each}\r\n{text}" for each in ids]
    body = text.partition("\r\n\r\n")[2].replace("\r\n", "\n")
    for leftover in route.maildir.glob("*"):  # from setup, or from a failed row
        leftover.unlink()
    began = time.time()
    submit(route, addresses, texts)
    return (
        take_copies(route.maildir, [(each, address) for each in ids for address in addresses], body) - began
    )


def median_seconds(lab, routes, rounds=ROUNDS, recipients=1, **workload):
    """The contenders take turns. A small message goes first, so that each has its connections open.

    It has the same recipients, because Postfix uses one connection for every 50. It reaches the mailbox
    before the last reply has crossed the link, so its connection is not free at once.
    """
    samples = {contender: [] for contender in routes}
    for _ in range(1 if lab.is_quick else rounds):
        for contender, route in routes.items():
            deliver(route, recipients=recipients)
            time.sleep(SETTLE_SECONDS)
            samples[contender].append(deliver(route, recipients=recipients, **workload))
    return {contender: statistics.median(seconds) for contender, seconds in samples.items()}


def inbound_routes(lab):
    return {
        contender: Route(
            lab.external, lab[relay].public, EXTERNAL_SENDER, lab["luz"], "marta@luz.example", True
        )
        for contender, relay in RELAYS.items()
    }


def large_messages(lab):
    for megabytes in MEGABYTES[:1] if lab.is_quick else MEGABYTES:
        rounds = 1 if megabytes == max(MEGABYTES) else ROUNDS  # it is long, and limited by the link's rate
        seconds = median_seconds(lab, inbound_routes(lab), rounds, size_bytes=megabytes * 10**6)
        yield against_best_postfix(f"A message of {megabytes} MB", seconds, f"{megabytes}_mb")


def many_recipients(lab):
    """There is no target, because a live verdict costs a round trip for each recipient."""
    for count in RECIPIENTS[:1] if lab.is_quick else RECIPIENTS:
        seconds = median_seconds(lab, inbound_routes(lab), recipients=count)
        yield against_best_postfix(f"A message to {count} recipients", seconds, f"{count}_recipients", None)


@functools.cache
def outbound_routes(lab):
    """Sets up outbound mail on the first call, so that the inbound rows run without it."""
    lab.run("ana", "meshctl setup exit 100000")
    sandbox.wait_until("luz can use the exit", lambda: outbound_setup.set_up(lab, "luz"), interval=2)
    return {
        contender: Route(
            lab[home], "127.0.0.1", f"marta@{home}.example", lab.external, EXTERNAL_SENDER, False
        )
        for contender, home in SENDING_HOMES.items()
    }


def compare_outbound(lab, name, key, at_most, **workload):
    """Measures again if Postfix's kept connections expired first, as they can with hundreds of recipients."""
    for _ in range(ATTEMPTS):
        seconds = median_seconds(lab, outbound_routes(lab), **workload)
        time.sleep(SETTLE_SECONDS)
        # For several messages, every contender opens more connections.
        if "messages" in workload or peers.has_just_reused(lab[SENDING_HOMES[REUSING]]):
            return against_best_postfix(f"Outbound: {name}", seconds, key, at_most)
    raise AssertionError("Postfix reused no connection, which would flatter our time")


def outbound(lab):
    yield compare_outbound(lab, "a message to one recipient", "outbound", 0.5)

    name = f"a message to {OUTBOUND_RECIPIENTS} recipients"
    yield compare_outbound(lab, name, "outbound_recipients", 0.7, recipients=OUTBOUND_RECIPIENTS)

    count = OUTBOUND_MESSAGES // 4 if lab.is_quick else OUTBOUND_MESSAGES
    figure = compare_outbound(lab, f"{count} messages", "outbound_messages", 0.7, messages=count)
    peers.assert_only_one_reuses(lab["eva"], lab["ivo"])
    yield figure


def outbound_sizes(lab):
    yield compare_outbound(lab, "a message of 1 kB", "outbound_small", 1, size_bytes=1000)
    yield compare_outbound(lab, "a message of 3 MB", "outbound_large", 1, size_bytes=3_000_000)
    yield compare_outbound(lab, "a message to 400 recipients", "outbound_list", 1, recipients=400)

    workload = {"messages": 30, "size_bytes": 70_000, "recipients": 3}
    yield compare_outbound(lab, "30 messages of 70 kB to 3 recipients", "outbound_mixed", 1, **workload)


def outbound_far(lab):
    name = f"a message to 5 recipients, {FAR_ROUND_TRIP_MS} ms round trip"
    yield compare_outbound(lab, name, "outbound_far", 1, recipients=5)


ROWS = {
    "size": large_messages,
    "recipients": many_recipients,
    "outbound": outbound,
    "outbound_size": outbound_sizes,
    "outbound_far": outbound_far,
}


def build_lab(options):
    def prepare(machine):
        machine.sh(f"postconf -e {LIMITS} in_flow_delay=0; touch -d -9sec /etc/postfix/main.cf")

    lab = Lab(options.build, {"luz": ["ana"]}, prepare, options.quick)
    prepare(lab.external)
    lab.external.sh("systemctl reload postfix")
    peers.start_postfix(lab.add_machine("plain", 61, "bridge"), "luz.example", lab["luz"].vpn)
    peers.start_reusing_postfix(lab.add_machine("reuse", 62, "bridge"), "luz.example", lab["luz"].vpn)
    smarthost = lab.add_machine("smarthost", 63, "bridge")
    peers.start_smarthost(smarthost)
    for name in "ivo", "eva":
        home = lab.add_machine(name, HOMES[name], "bridge")
        lab.set_zone(f"{name}.example", f"@ MX 10 mail\nmail A {home.public}")
        if name == SENDING_HOMES[REUSING]:
            peers.enable_reuse(home, smarthost.vpn)
        peers.start_smarthost_client(home, smarthost.vpn)
    lab.assert_congestion_control()
    return lab


def run(options):
    lab = build_lab(options)
    for name, row in ROWS.items():
        if options.only and name not in options.only:
            continue
        round_trip_ms = FAR_ROUND_TRIP_MS if row is outbound_far else ROUND_TRIP_MS
        with lab.distant(*SENDING_HOMES.values(), round_trip_ms=round_trip_ms):
            # On a connection from before the move, TCP would take the added delay for congestion.
            lab["luz"].sh(f"systemctl restart {INGRESS}")
            lab.seconds_until_accepted("marta@luz.example", ["ana"])
            yield from isolated(name, row(lab))
