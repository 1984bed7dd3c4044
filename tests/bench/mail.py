# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks the mail itself, with real servers (lab.py). Each row of ROWS yields its figures.

Where there is a direct way, both ways are measured in turns, and the figure is the median of their ratios.
"""

import contextlib
import math
import socket
import ssl
import statistics
import time
from typing import Callable, NamedTuple

import dns.message
import dns.query

from tests.bench import core
from tests.bench.lab import Lab, cpu_seconds, in_parallel, memory_mib, seconds_until, wait_until_idle
from tests.bench.report import Figure, number
from tests.support import sandbox
from tests.support.community import INGRESS, UNITS
from tests.support.world import EXTERNAL, NET

BATCH = 300
OWN_ROUNDS, RELAYED_ROUNDS, CHANGES = 61, 21, 11  # the ratio of one pair of batches varies by a sixth
INGRESS_PORT = 2525

# --- Rows that need the processors to themselves ---


class Batch(NamedTuple):
    """Seconds from the first connection."""

    accepted: float
    delivered: float


def send_batch(lab, server, home):
    began = time.time()
    accepted = lab.inject(server, home, BATCH)
    return Batch(accepted, lab.take_mail(home, BATCH) - began)


def compare(lab, server, home, rounds):
    """Returns pairs of batches: one by way of `server`, and one directly to luz. Each goes first in turn."""

    def send_pair(index):
        ways = [(server, home), ("luz", "luz")]
        batches = {way: send_batch(lab, *way) for way in (reversed(ways) if index % 2 else ways)}
        return [batches[way] for way in ways]

    return [send_pair(index) for index in range(rounds)]


def ratio(name, pairs, field, limit):
    times = [(getattr(ours, field), getattr(direct, field)) for ours, direct in pairs]
    ours, direct = map(statistics.median, zip(*times))
    value = statistics.median(ours / direct for ours, direct in times)
    return Figure(name, value, "times", at_most=limit, note=f"{number(ours)} s against {number(direct)} s")


def own_mail(lab):
    pairs = compare(lab, "ana", "ana", OWN_ROUNDS)
    yield ratio("a relay accepts its own mail, against before the setup", pairs, "accepted", 1.1)


def relayed_mail(lab):
    """Here the home takes processors from the relay while that is still accepting. Elsewhere it would not."""
    before = cpu_seconds(lab.pid("luz"))
    pairs = compare(lab, "ana", "luz", RELAYED_ROUNDS)
    ingress_ms = 1000 * (cpu_seconds(lab.pid("luz")) - before) / (BATCH * RELAYED_ROUNDS)
    yield ratio("a relay accepts 300 messages, against the direct way", pairs, "accepted", 1.5)
    yield ratio("all 300 are in the mailbox, against the direct way", pairs, "delivered", 3)
    yield Figure("the ingress' processor time for a message", ingress_ms, "ms", at_most=3)


def begin_message(lab, relay):
    """Returns a connection to paz's ingress, as the MTA of `relay` makes it, after the reply to DATA."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(lab[relay].path(f"/etc/meshd/{NET}/tls.pem"))
    with lab[relay].network():
        connection = context.wrap_socket(socket.create_connection((lab["paz"].vpn, INGRESS_PORT), 60))
    commands = f"EHLO {lab[relay].host}", f"XFORWARD ADDR={EXTERNAL}", "MAIL FROM:<>"
    connection.recv(4096)
    for command in (*commands, "RCPT TO:<marta@paz.example>", "DATA"):
        connection.sendall(f"{command}\r\n".encode())
        reply = connection.recv(4096)
    assert reply.startswith(b"354"), reply
    return connection


def ingress_memory(lab):
    """Four relays hold 25 connections each, within a message. Six send 50 MB: a relay may spool 256 MiB."""
    megabyte = (b"x" * 998 + b"\r\n") * 1000

    def send_50_megabytes(connection):
        for _ in range(50):
            connection.sendall(megabyte)
        connection.sendall(b".\r\n")
        return connection.recv(4096)

    lab["paz"].sh("postconf -e message_size_limit=0 virtual_mailbox_limit=0; systemctl reload postfix")
    lab["paz"].sh(f"systemctl restart {INGRESS}")
    pid = lab.pid("paz")
    idle_mib = memory_mib(pid, "VmRSS")
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(begin_message(lab, lab.relays[i % 4])) for i in range(100)]
        for connection in connections:
            connection.sendall(b"Subject: large\r\n\r\n" + megabyte[:100_000])
        replies = in_parallel(send_50_megabytes, connections[:6])
        assert all(reply.startswith(b"250") for reply in replies), replies
        peak_mib = memory_mib(pid, "VmHWM")
        shared_mib = memory_mib(pid, "RssFile")
    lab.take_mail("paz", len(replies))
    note = f"{number(idle_mib)} MiB resident when idle; {number(shared_mib)} MiB of libraries not counted"
    name = "the ingress' memory: 100 connections, messages of 50 MB"
    yield Figure(name, peak_mib - shared_mib, "MiB", at_most=8, note=note)


def recipients(lab):
    def added_ms(addresses, code):
        differences = []
        for address in addresses:
            (reply, relayed), (_, direct) = lab.rcpt("ana", address), lab.rcpt("luz", address)
            assert reply.startswith(code), reply
            differences.append(1000 * (relayed - direct))
        return statistics.median(differences)

    lookup = f"postmap -q pepe@luz.example lmdb:/var/lib/meshd/{NET}/tables/recipients"
    sandbox.wait_until("ana has luz's recipient list", lambda: lab["ana"].sh(lookup))
    tagged = [f"pepe+{index}@luz.example" for index in range(15)]
    unknown = [f"nobody{index}@luz.example" for index in range(3)]
    yield Figure(
        "RCPT, a listed recipient", added_ms(["pepe@luz.example"] * 15, "250"), "ms more", at_most=10
    )
    yield Figure("RCPT, user+tag", added_ms(tagged, "250"), "ms more", at_most=10)
    note = "the home is asked, and Postfix polls in whole seconds"
    yield Figure("RCPT, an unknown one", added_ms(unknown, "550"), "ms more", at_most=1100, note=note)
    yield Figure("RCPT, that unknown one again", added_ms(unknown, "550"), "ms more", at_most=10)


def new_domain(lab):
    """The same sender has asked for the same recipient before, and each relay's smtpd remembers that."""
    domain, recipient = "new.example", "marta@new.example"
    lab.set_zone(domain, f"@ MX 10 mail\nmail A {lab['paz'].public}\n")
    lab["paz"].write(
        "/etc/postfix/boxes", lab["paz"].read("/etc/postfix/boxes") + f"{recipient} marta/Maildir/\n"
    )
    lab["paz"].sh(f"echo 'postmaster@{domain} postmaster/Maildir/' >>/etc/postfix/boxes")
    lab["paz"].sh(f"postconf -e 'virtual_mailbox_domains = paz.example {domain}'; systemctl reload postfix")
    lab.type("paz", f"meshctl domain add {domain}")
    time.sleep(4)  # the relays find the old MX
    assert not any(lab.rcpt(relay, recipient)[0].startswith("250") for relay in lab.relays)

    lab.set_mx(domain, f"10 {lab.mx('paz')}.")
    lab["paz"].sh("meshctl check >/dev/null 2>&1 &")
    seconds = lab.seconds_until_accepted(recipient, lab.relays)
    yield Figure("four relays accept a new domain, after `check`", seconds, "s", at_most=10)


def table_change(lab):
    """Adds the core's time, which needs 250 friends, to that of the real job that writes Postfix's tables."""
    ana, domains = lab["ana"], 20_000
    routes = [
        f"d{n}.example active 10.66.1.{n % 250} 2525 {n % 250:064x}\n" for n in range(domains + CHANGES)
    ]
    newcomers = [f"n{n}.example active 10.66.2.{n} 2525 {1000 + n:064x}\n" for n in range(CHANGES)]
    job = "setpriv --reuid=meshd --regid=meshd --init-groups meshd --net libre --job set-routes"

    def write_ms(lines):
        ana.write("/tmp/request", "".join(sorted(lines)))  # as meshd does
        began = time.perf_counter()
        ana.sh(f"{job} </tmp/request")
        return 1000 * (time.perf_counter() - began)

    def add_ms(route):
        wait_until_idle(limit_seconds=1)  # the other members' periodic jobs come in bursts
        present.append(route)
        return write_ms(present)

    ana.sh(f"kill -STOP {lab.pid('ana', f'meshd@{NET}')}; cp -a /var/lib/meshd/{NET}/tables/routes /tmp")
    present = routes[:domains]
    all_ms = write_ms(present)
    pairs = [(add_ms(route), add_ms(newcomer)) for route, newcomer in zip(routes[domains:], newcomers)]
    jobs_ms = dict(zip(("domain", "friend"), map(statistics.median, zip(*pairs))))
    for domain in (f"d{domains}.example", "n0.example"):
        assert ana.sh(f"postmap -q {domain} lmdb:/var/lib/meshd/{NET}/tables/transport")
    ana.sh(f"cp -a /tmp/routes /var/lib/meshd/{NET}/tables; {job} </tmp/routes")
    ana.sh(f"kill -CONT {lab.pid('ana', f'meshd@{NET}')}")

    core_ms = core.measure(lab.build)["change_ms"] + core.measure(lab.build)["request_ms"]
    for what, job_ms in jobs_ms.items():
        name = f"one more {what} at a relay with 20,000 domains"
        note = (
            f"meshd {number(core_ms)} ms, Postfix's tables {number(job_ms)} ms; all anew {number(all_ms)} ms"
        )
        yield Figure(name, core_ms + job_ms, "ms", at_most=300, note=note)


# --- Rows that mostly wait, and run at the same time ---


def drain(lab):
    """The relay's operator lets one message in five seconds go to any destination."""
    queued, stalled = 5000, 200
    lab["ana"].sh("postconf -e default_destination_rate_delay=5s default_destination_concurrency_limit=1")
    lab.setup_relay("ana")
    lab["paz"].sh("postconf -e 'smtpd_end_of_data_restrictions = sleep 400'; systemctl reload postfix")
    lab["luz"].sh(f"systemctl stop {INGRESS}")
    lab.plug("luz", bridge=lab.add_distance(round_trip_ms=50))
    lab.inject("ana", "paz", stalled)
    lab.inject("ana", "luz", queued)
    sandbox.wait_until("all mail is deferred", lambda: lab.count_deferred("ana", "luz") == queued, interval=2)

    lab["luz"].sh(f"systemctl start {INGRESS}")
    began = time.time()
    seconds = lab.take_mail("luz", queued, limit_seconds=300) - began
    assert lab.count_mail("paz") == 0, "paz has not stalled"
    name = "draining 5,000 messages over 50 ms, while another home stalls"
    yield Figure(
        name, queued / seconds, "a second", at_least=30, note="with default_destination_rate_delay = 5s"
    )


def home_returns(lab):
    """The outage is long enough for the session to end, and for all back-offs to grow."""
    queued, outage_seconds = 10, 120
    lab.unplug("ivo")
    lab.inject("ana", "ivo", queued)
    time.sleep(outage_seconds)
    assert lab.count_deferred("ana", "ivo") == queued

    began = time.time()
    lab.plug("ivo")
    seconds = lab.take_mail("ivo", queued) - began
    yield Figure("queued mail arrives after the VPN is back", seconds, "s", at_most=3)


def failover(lab):
    """Watches paz's name in ana's name server, while some of its eight relays fail."""
    lab.add_late_relays()
    name = lab.mx("paz")

    def is_published(relay):
        with lab.external.network():
            reply = dns.query.udp(dns.message.make_query(name, "A"), lab["ana"].public, 10)
        return any(record.address == lab[relay].public for record in reply.answer[0])

    def seconds_until_withdrawn(relay, limit_seconds):
        return seconds_until(lambda: not is_published(relay), limit_seconds, interval=0.1)

    def set_cables(relay, action):
        for network in ("wan", NET):
            action(relay, network)

    def fall_silent(relay):
        set_cables(relay, lab.unplug)
        seconds = seconds_until_withdrawn(relay, 20)
        set_cables(relay, lab.plug)
        withdrawals = int(math.isfinite(min(seconds, seconds_until_withdrawn(relay, 40))))
        yield Figure("a relay that is silent for 20 s leaves the zone", withdrawals, "times", at_most=0)

    def stop(relay):
        for what, units in (("all its services", f"{UNITS} postfix"), ("only its MTA", "postfix")):
            time.sleep(5)  # it has been running for a while
            lab[relay].sh(f"systemctl stop {units} >/dev/null 2>&1 &")
            seconds = seconds_until_withdrawn(relay, 60)
            yield Figure(f"a relay that stops {what} leaves the zone", seconds, "s", at_most=5)
            time.sleep(1)
            lab[relay].sh(f"systemctl start postfix meshd@{NET}")
            sandbox.wait_until(f"{relay} is back in the zone", lambda: is_published(relay))

    def die(relay):
        set_cables(relay, lab.unplug)
        seconds = seconds_until_withdrawn(relay, 90)
        yield Figure("a dead relay, one of 20, leaves the zone", seconds, "s", at_most=60)

    yield from stop("teo")  # first: while a friend is silent, its last beacon still says that it hears teo
    for figures in in_parallel(list, [fall_silent("sol"), die("rosa")]):
        yield from figures


class Row(NamedTuple):
    measure: Callable
    members: str  # that it needs beside ana
    mostly_waits: bool = False


ROWS = {
    "own": Row(own_mail, "luz"),
    "relayed": Row(relayed_mail, "luz"),
    "rcpt": Row(recipients, "luz"),
    "tables": Row(table_change, ""),
    "memory": Row(ingress_memory, "paz rosa sol teo"),
    "domain": Row(new_domain, "paz rosa sol teo"),
    "drain": Row(drain, "luz paz", mostly_waits=True),
    "return": Row(home_returns, "ivo", mostly_waits=True),
    "failover": Row(failover, "paz rosa sol teo", mostly_waits=True),
}


def run(build, only):
    """Yields the figures of the rows named in `only`; of all, if it is empty. Needs a sandbox."""
    rows = [row for name, row in ROWS.items() if name in only or not only]
    lab = Lab(build, {member for row in rows for member in row.members.split()})
    for row in rows:
        if not row.mostly_waits:
            wait_until_idle()
            yield from row.measure(lab)
    for figures in in_parallel(list, [row.measure(lab) for row in rows if row.mostly_waits]):
        yield from figures
