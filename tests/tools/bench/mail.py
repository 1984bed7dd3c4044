# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks delivery under stress with real servers (lab.py). Each entry in ROWS yields figures."""

import contextlib
import json
import math
import resource
import socket
import ssl
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Callable, NamedTuple

import dns.message
import dns.query

from tests.support import jobs, sandbox, smtp
from tests.support.community import INGRESS, RELAY, UNITS
from tests.support.world import EXTERNAL_SENDER, NET
from tests.tools.bench import core
from tests.tools.bench.lab import MESHD, ROUND_TRIP_MS, Lab, in_parallel, seconds_until
from tests.tools.bench.report import Figure, isolated, number
from tests.tools.bench.usage import cpu_seconds, private_mib, wait_until_idle

RELAYS_OF = {"luz": ["ana"], "ivo": ["ana"], "eva": ["ana"], "paz": ["ana", "rosa", "sol", "teo"]}
SAMPLES = 7  # messages per latency measurement
SLOW_CLIENTS, DEFERRED, QUEUED = 40, 5000, 3000
STALLED, OUTAGE_SECONDS, RETURNING = 200, 120, 10
IDLE_CONNECTIONS_MAX = 8  # from the ingress to the mail server
CHANGES = 5
OUTBOUND = 100  # messages per measurement
INGRESS_PORT = 2525

# --- Rows that need an idle CPU ---


def sized(lab, count):
    return count // 10 if lab.is_quick else count


def median_latency(lab):
    return statistics.median(lab.send_one("ana", "luz") for _ in range(SAMPLES))


def extra_latency(name, seconds, usual_seconds, limit):
    note = f"{number(seconds)} s vs. {number(usual_seconds)} s"
    return Figure(name, max(seconds - usual_seconds, 0), "s", at_most=limit, note=note, is_timed=True)


def slow_clients(lab):
    """Half the clients stall during DATA. The mail server tarpits the rest."""
    half, tarpitted = SLOW_CLIENTS // 2, "slow@outside.example"
    at_relay = {"to": lab["ana"].public, "machine": lab.external}
    commands = f"EHLO {lab.external.host}", f"MAIL FROM:<{EXTERNAL_SENDER}>", "RCPT TO:<pepe@luz.example>"
    addresses = [f"203.0.113.{200 + index}" for index in range(SLOW_CLIENTS)]

    lab.external.sh("; ".join(f"ip address add {address}/32 dev lo" for address in addresses))
    lab.set_sender_rule("luz", tarpitted, "sleep 30")
    usual = median_latency(lab)
    with ThreadPoolExecutor(half) as threads, contextlib.ExitStack() as stack:
        for address in addresses[:half]:
            session = stack.enter_context(smtp.Session(source=address, **at_relay))
            replies = [session.command(command) for command in (*commands, "DATA")]
            assert replies[-1].startswith("354"), replies
        sandbox.wait_until(
            "the idle connections are closed", lambda: lab.count_sessions("luz") <= IDLE_CONNECTIONS_MAX
        )
        waiting = [
            threads.submit(smtp.rcpt, "pepe@luz.example", tarpitted, source=address, **at_relay)
            for address in addresses[half:]
        ]
        at_server = half + IDLE_CONNECTIONS_MAX
        sandbox.wait_until("the clients reach luz's server", lambda: lab.count_sessions("luz") >= at_server)
        slowest = max(lab.send_one("ana", "luz") for _ in range(SAMPLES))
        assert not any(client.done() for client in waiting), "the tarpit released a client too early"
    yield extra_latency(f"Added latency with {SLOW_CLIENTS} slow clients", slowest, usual, 1)


def deferred_junk(lab):
    """Sends one legitimate message per second during the junk, and one afterward."""
    sender, waits = "junk@outside.example", []
    count = sized(lab, DEFERRED)
    lab.set_sender_rule("luz", sender, "450 4.1.8 Domain not found")
    usual = median_latency(lab)
    with ThreadPoolExecutor(1) as thread:
        flood = thread.submit(lab.inject, "ana", "luz", count, sender)
        while not flood.done():
            time.sleep(1)
            waits.append(lab.send_one("ana", "luz"))
        flood.result()
    waits.append(lab.send_one("ana", "luz"))
    name = f"Added latency during {count:,} deferred junk messages"
    yield extra_latency(name, max(waits), usual, 1)
    yield Figure("Junk queued on the relay", lab.count_queued("ana", "luz"), "messages", at_most=0)


def begin_message(lab, relay, client):
    """Connects to paz's ingress as `relay` and returns the connection after the reply to DATA."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(lab[relay].path(f"/etc/meshd/{NET}/tls.pem"))
    with lab[relay].network():
        connection = context.wrap_socket(socket.create_connection((lab["paz"].vpn, INGRESS_PORT), 60))
    commands = f"EHLO {lab[relay].host}", f"XFORWARD ADDR={client}", "MAIL FROM:<>"
    connection.recv(4096)
    for command in (*commands, "RCPT TO:<marta@paz.example>", "DATA"):
        connection.sendall(f"{command}\r\n".encode())
        reply = connection.recv(4096)
    assert reply.startswith(b"354"), reply
    return connection


def ingress_memory(lab):
    """Four relays each have 25 clients in DATA. Only six send 50 MB, as a relay may spool 256 MiB."""
    megabyte = (b"x" * 998 + b"\r\n") * 1000

    def send_50_megabytes(connection):
        for _ in range(50):
            connection.sendall(megabyte)
        connection.sendall(b".\r\n")
        return connection.recv(4096)

    lab["paz"].sh("postconf -e default_process_limit=200")
    lab["paz"].sh("postconf -e message_size_limit=0 virtual_mailbox_limit=0; systemctl reload postfix")
    lab["paz"].sh(f"systemctl restart {INGRESS}")
    pid = lab.pid("paz")
    idle_mib = private_mib(pid)
    with contextlib.ExitStack() as stack:
        connections = [
            stack.enter_context(begin_message(lab, lab.relays[i % 4], f"203.0.113.{100 + i}"))
            for i in range(100)
        ]
        for connection in connections:
            connection.sendall(b"Subject: large\r\n\r\n" + megabyte[:100_000])
        with ThreadPoolExecutor(1) as thread:
            sending, peak_mib = thread.submit(in_parallel, send_50_megabytes, connections[:6]), 0
            while not sending.done():
                peak_mib = max(peak_mib, private_mib(pid))
                time.sleep(0.02)
    replies = sending.result()
    assert all(reply.startswith(b"250") for reply in replies), replies
    lab.take_mail("paz", len(replies))
    note = f"{number(idle_mib)} MiB when idle"
    name = "Ingress memory with 100 connections and 50 MB messages"
    yield Figure(name, peak_mib, "MiB", at_most=8, note=note)


def new_domain(lab):
    """Worst case: each relay's smtpd has cached an earlier attempt with the same envelope."""
    domain, recipient = "new.example", "marta@new.example"
    lab.set_zone(domain, f"@ MX 10 mail\nmail A {lab['paz'].public}\n")
    lab["paz"].write(
        "/etc/postfix/boxes", lab["paz"].read("/etc/postfix/boxes") + f"{recipient} marta/Maildir/\n"
    )
    lab["paz"].sh(f"echo 'postmaster@{domain} postmaster/Maildir/' >>/etc/postfix/boxes")
    lab["paz"].sh(f"postconf -e 'virtual_mailbox_domains = paz.example {domain}'; systemctl reload postfix")
    lab.run("paz", f"meshctl domain add {domain}")
    time.sleep(4)  # the relays find the old MX
    assert not any(lab.is_accepted(recipient, relay) for relay in lab.relays)

    lab.set_mx(domain, f"10 {lab.mx('paz')}.")
    lab["paz"].sh("meshctl check >/dev/null 2>&1 &")
    seconds = lab.seconds_until_accepted(recipient, lab.relays)
    yield Figure("New domain accepted by four relays after `check`", seconds, "s", at_most=10, is_timed=True)


def policy_lookup(lab):
    """Sends mail through the exit's transport with and without the MTA-STS lookup."""
    ana, count = lab["ana"], sized(lab, OUTBOUND)
    template = "/usr/local/share/meshd/instance/main.cf"
    original = ana.read(template)
    options = f"-m {count} -f {EXTERNAL_SENDER} -t {EXTERNAL_SENDER} {ana.public}"

    def cpu_ms(*parameters):
        ana.write(template, original)
        accept_all = "smtpd_relay_restrictions=check_client_access static:OK, reject", "smtpd_milters="
        no_reuse = "smtp_connection_cache_on_demand=no"  # a reused connection needs no lookup
        lab.tune_relay("ana", "default_transport=outbound", no_reuse, *accept_all, *parameters)
        before, expected = cpu_seconds(lab.pid("ana", RELAY)), len(lab.mail.inbox()) + count
        lab.external.sh(f"smtp-source {options}")
        sandbox.wait_until("the messages arrive", lambda: len(lab.mail.inbox()) >= expected, interval=0.5)
        return (cpu_seconds(lab.pid("ana", RELAY)) - before) * 1000 / count

    try:
        rounds = [(cpu_ms(), cpu_ms("meshd_sts_policy=")) for _ in range(3)]
    finally:
        ana.write(template, original)
        ana.sh("meshctl relay-config")
    with_lookup, without = map(statistics.median, zip(*rounds))
    name = "CPU time that an exit's MTA-STS lookup adds to a message for a domain without a policy"
    note = f"{number(with_lookup)} ms vs. {number(without)} ms"
    yield Figure(name, with_lookup - without, "ms", at_most=10, note=note)


def table_change(lab):
    """Adds the core's time (measured separately, with 250 friends) to the real table rebuild."""
    ana, domains = lab["ana"], 20_000
    routes = [
        f"d{n}.example active 10.66.1.{n % 250} 2525 {n % 250:064x}\n" for n in range(domains + CHANGES)
    ]
    job = f"setpriv --reuid=meshd --regid=meshd --init-groups meshd --net {NET} --job set-routes"
    tables = f"/var/lib/meshd/{NET}/tables"

    def child_cpu_seconds():
        used = resource.getrusage(resource.RUSAGE_CHILDREN)
        return used.ru_utime + used.ru_stime

    def request(lines):
        return json.dumps(
            {"probe_hosts": [], "key": lab.key_line("ana").split()[2], "routes": list(map(jobs.route, lines))}
        )

    def write(count):
        """Returns wall-clock and CPU seconds."""
        ana.write("/tmp/request", request(sorted(routes[:count])))  # as meshd does
        cpu_before, began = child_cpu_seconds(), time.perf_counter()
        ana.sh(f"{job} </tmp/request")
        return time.perf_counter() - began, child_cpu_seconds() - cpu_before

    ana.sh(f"kill -STOP {lab.pid('ana', MESHD)}")
    before = [line for line in ana.read(f"{tables}/routes").splitlines() if len(line.split()) == 5]
    write(domains)
    elapsed, cpu = map(statistics.median, zip(*(write(domains + 1 + added) for added in range(CHANGES))))
    assert ana.sh(f"postmap -q d{domains}.example lmdb:{tables}/transport")
    ana.write("/tmp/request", request(before))
    ana.sh(f"{job} </tmp/request; kill -CONT {lab.pid('ana', MESHD)}")

    in_core = core.measure(lab.build)["change_ms"] / 1000
    name, note = "Adding a domain to a relay with 20,000", f"{number(in_core)} s of it in meshd"
    yield Figure(name, in_core + elapsed, "s", at_most=2, note=note, is_timed=True)
    yield Figure(f"{name}: CPU time", in_core + cpu, "s", note=note)


# --- Rows that mostly wait and can run concurrently ---


def fill_queues(lab):
    """Stops both ingresses first, because a relay queues only while the home is down."""

    def count_deferred(home):
        return lab.count_queued("ana", home, "deferred")

    lab["eva"].sh("postconf -e 'smtpd_end_of_data_restrictions = sleep 400'; systemctl reload postfix")
    for home, count in (("eva", STALLED), ("luz", sized(lab, QUEUED))):
        lab[home].sh(f"systemctl stop {INGRESS}")
        lab.inject("ana", home, count)
    sandbox.wait_until("all mail is deferred", lambda: count_deferred("luz") == count, interval=2)
    lab["eva"].sh(f"systemctl start {INGRESS}")
    sandbox.wait_until("ana delivers to eva", lambda: count_deferred("eva") < STALLED, interval=2)


def drain(lab):
    """Timed from the start of the ingress, so it includes the relay's detection delay."""
    count, limit_seconds = sized(lab, QUEUED), 200
    with lab.distant("luz"):
        lab["luz"].sh(f"systemctl start {INGRESS}")
        began = time.time()
        first_seconds = seconds_until(lambda: lab.count_mail("luz"), limit_seconds)
        seconds = lab.take_mail("luz", count, limit_seconds) - began
        if math.isinf(seconds):
            count, seconds = lab.count_mail("luz"), time.time() - began
    assert lab.count_mail("eva") == 0, "eva has not stalled"
    yield Figure(
        f"Draining {sized(lab, QUEUED):,} messages ({ROUND_TRIP_MS} ms round trip, another home stalled)",
        count / seconds,
        "per second",
        profile=f"{number(first_seconds)} s until the first arrives; "
        f"then {number(count / (seconds - first_seconds))} per second",
        is_timed=True,
    )


def begin_outage(lab):
    lab.unplug("ivo")
    lab.outage_began = time.monotonic()
    lab.inject("ana", "ivo", RETURNING)


def home_returns(lab):
    """The outage is long enough for the session to end, and for all back-offs to grow."""
    time.sleep(max(lab.outage_began + OUTAGE_SECONDS - time.monotonic(), 0))
    assert lab.count_queued("ana", "ivo", "deferred") == RETURNING

    began = time.time()
    lab.plug("ivo")
    seconds = lab.take_mail("ivo", RETURNING) - began
    yield Figure("Backlog delivery after the VPN recovers", seconds, "s", at_most=3, is_timed=True)


def failover(lab):
    """Watches paz's MX name on ana's name server while some of its eight relays fail."""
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
        yield Figure("Relay unreachable for 20 s", withdrawals, "withdrawals", at_most=0, is_timed=True)

    def stop(relay):
        for what, units in (("all services", f"{UNITS} {RELAY}"), ("only Postfix", RELAY)):
            time.sleep(5)  # let it run for a while first
            stopping = lab[relay].start("systemctl", "stop", *units.split())
            seconds = seconds_until_withdrawn(relay, 60)
            yield Figure(f"DNS withdrawal: relay stops {what}", seconds, "s", at_most=5, is_timed=True)
            stopping.wait()
            lab[relay].sh(f"systemctl start {RELAY} {MESHD}")
            sandbox.wait_until(f"{relay} is back in the zone", lambda: is_published(relay))

    def die(relay):
        set_cables(relay, lab.unplug)
        seconds = seconds_until_withdrawn(relay, 90)
        yield Figure("DNS withdrawal: one of 20 relays dies", seconds, "s", at_most=60, is_timed=True)

    def drain_relay(relay):
        lab[relay].sh("meshctl drain >/dev/null 2>&1 &")
        seconds = seconds_until_withdrawn(relay, 60)
        yield Figure("DNS withdrawal: relay is drained", seconds, "s", at_most=5, is_timed=True)

    def lose_link(relay):
        """The publisher still reaches the relay, and so do the other members."""
        lab[relay].sh(f"ip route add blackhole {lab['paz'].vpn}")
        seconds = seconds_until_withdrawn(relay, 90)
        what = "DNS withdrawal: relay loses its link to the home"
        yield Figure(what, seconds, "s", at_most=60, is_timed=True)

    yield from stop("teo")
    yield from drain_relay("teo")
    for figures in in_parallel(list, [fall_silent("sol"), die("rosa"), lose_link("r1")]):
        yield from figures


class Row(NamedTuple):
    measure: Callable
    homes: str  # the homes that the row needs
    prepare: Callable = None  # untimed setup, for concurrent rows only


ROWS = {
    "slow": Row(slow_clients, "luz"),
    "deferred": Row(deferred_junk, "luz"),
    "tables": Row(table_change, ""),
    "ingress": Row(ingress_memory, "paz"),
    "policy": Row(policy_lookup, ""),
    "domain": Row(new_domain, "paz"),
    "drain": Row(drain, "luz eva", fill_queues),
    "return": Row(home_returns, "ivo", begin_outage),
    "failover": Row(failover, "paz", Lab.add_late_relays),
}


def run_together(lab, rows):
    """Prepares the rows, then measures them concurrently."""
    with ThreadPoolExecutor(len(ROWS)) as threads:
        preparations = {name: threads.submit(row.prepare, lab) for name, row in rows.items()}

    def measure(name):
        preparations[name].result()  # re-raises any exception
        yield from rows[name].measure(lab)

    for figures in in_parallel(list, [isolated(name, measure(name)) for name in rows]):
        yield from figures


def run(options):
    rows = {name: row for name, row in ROWS.items() if name in options.only or not options.only}
    homes = {home: RELAYS_OF[home] for row in rows.values() for home in row.homes.split()}
    lab = Lab(options.build, homes, is_quick=options.quick)
    for name, row in rows.items():
        if not row.prepare:
            if not options.quick:
                wait_until_idle()
            yield from isolated(name, row.measure(lab))
    yield from run_together(lab, {name: row for name, row in rows.items() if row.prepare})
