# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares our relay with Postfix, Exim and an HAProxy tunnel (peers.py), all forwarding to the same home.

Every machine has a disk with a real fsync. Each entry in ROWS yields figures.
"""

import collections
import contextlib
import itertools
import statistics
import time
from concurrent.futures import ThreadPoolExecutor

from tests.support import sandbox, smtp
from tests.support.community import INGRESS, RELAY, RELAY_CONFIG, RELAY_LOG
from tests.support.world import EXTERNAL_SENDER
from tests.tools.bench import peers
from tests.tools.bench.cgroups import CpuMeter, MemoryLimit
from tests.tools.bench.disk import Disk
from tests.tools.bench.lab import MESHD, MESSAGE_BYTES, ROUND_TRIP_MS, SESSIONS, Lab, in_parallel, text_of
from tests.tools.bench.names import DIRECT, EXIM, OURS, PEERS, POSTFIX, REUSING, TUNNEL
from tests.tools.bench.report import AFTER_SILENCE, RATIO, Figure, isolated, number, profile, ratio
from tests.tools.bench.usage import private_mib_by_program

SERVERS = {OURS: "rosa", POSTFIX: "plain", REUSING: "reuse", EXIM: "exim", TUNNEL: "tunnel", DIRECT: "luz"}
RECIPIENT = "marta@luz.example"
MAIL_FROM, RCPT_TO = f"MAIL FROM:<{EXTERNAL_SENDER}>", f"RCPT TO:<{RECIPIENT}>"
RCPT_TO_UNKNOWN = "RCPT TO:<marta@unknown.example>"

BATCH, ROUNDS = 200, 5  # each round has a batch for each server and each kind of sender
WAITS, DISTANT_WAITS = 51, 9
OPEN_SESSIONS, LARGE_BYTES = 96, 1_000_000
FLOOD_CLIENTS, FLOOD_SECONDS, FLOOD_LIMIT_BYTES = 200, 15, 400_000_000
CLIENT_ADDRESSES = [f"203.0.113.{number}" for number in range(200, 240)]


def build_lab(options):
    def prepare(machine):
        if machine.name == "exim":
            machine.install_exim()
            machine.sh("mkdir /etc/postfix")  # for Disk
        if machine.name == "tunnel":
            machine.add_packages("haproxy")
        if machine.name in SERVERS.values():
            Disk(machine, options.build)
            machine.sh(f"ln -s /run/relay.log {RELAY_LOG}")  # its journal is in memory

    lab = Lab(options.build, {"luz": ["rosa"]}, prepare, options.quick)
    starters = {
        POSTFIX: peers.start_postfix,
        REUSING: peers.start_reusing_postfix,
        EXIM: peers.start_exim,
        TUNNEL: peers.start_haproxy,
    }
    for address_number, (server, start) in enumerate(starters.items(), 61):
        start(lab.add_machine(SERVERS[server], address_number, "bridge"), "luz.example", lab["luz"].vpn)
    lab.assert_congestion_control()
    peers.accept_proxy_protocol(lab["luz"])
    # Exim and HAProxy open one connection to the home per inbound session.
    lab["luz"].sh("postconf -e smtpd_client_connection_count_limit=0 default_process_limit=200")
    lab["luz"].sh("postconf -e in_flow_delay=0; systemctl reload postfix")
    lab.external.sh("; ".join(f"ip address add {address}/32 dev lo" for address in CLIENT_ADDRESSES))
    return lab


def open_session(lab, server, uses_tls=True, source=None):
    """Returns a session after EHLO, without TLS resumption."""
    session = smtp.Session(lab[SERVERS[server]].public, source, machine=lab.external)
    session.command(f"EHLO {lab.external.host}")
    if uses_tls:
        session.start_tls()
        session.command(f"EHLO {lab.external.host}")
    return session


def expect(session, code, *commands):
    """Sends the commands. The reply to the last one has to begin with `code`."""
    reply = [session.command(command) for command in commands][-1]
    assert reply.startswith(code), reply


def send_message(lab, server, uses_tls):
    """Sends one message in a new session. Returns a Counter of milliseconds per step."""
    steps, began = collections.Counter(), time.perf_counter()

    def end_step(name):
        steps[name] = 1000 * (time.perf_counter() - began) - steps.total()

    with open_session(lab, server, uses_tls) as session:
        end_step("greeting and TLS")
        expect(session, "250", MAIL_FROM, RCPT_TO)
        end_step("MAIL and RCPT")
        expect(session, "250", "DATA", f"{text_of(MESSAGE_BYTES)}.")
        end_step("DATA")
        session.command("QUIT")
    return steps


def compared(name, sides, unit, **more):
    """Returns our relay's figure, with the other `sides` in its note."""
    others = [f"{server} {number(value)} {unit}" for server, value in sides.items() if server != OURS]
    return Figure(name, sides[OURS], unit, note="; ".join(others), sides=sides, **more)


def against(peer, name, sides, at_most):
    """Returns our relay's time as a multiple of a peer's."""
    share = ratio(sides[OURS], sides[peer])
    return Figure(f"{name}, vs. {peer}", share, RATIO, at_most=at_most, is_timed=True)


def cpu_time(lab):
    """Reports the mean over all rounds, in which the relays take turns."""
    batch, rounds = (20, 2) if lab.is_quick else (BATCH, ROUNDS)
    meters = {name: CpuMeter(lab[name]) for name in SERVERS.values()}

    def read_meters(server):
        parts = collections.Counter({f"{part} at home": s for part, s in meters["luz"].read().items()})
        return parts if server == DIRECT else parts + meters[SERVERS[server]].read()

    def send_batch(server, uses_tls, count=batch):
        """Returns CPU milliseconds per message for each component of the relay and the home."""
        before = read_meters(server)
        with ThreadPoolExecutor(SESSIONS) as threads:
            list(threads.map(lambda _: send_message(lab, server, uses_tls), range(count)))
        lab.expect_mail("luz", count)
        used = read_meters(server) - before
        return collections.Counter({part: 1000 * seconds / count for part, seconds in used.items()})

    batches = {(server, uses_tls): [] for uses_tls in (False, True) for server in SERVERS}
    for server in SERVERS:
        send_batch(server, True, 2 * SESSIONS)  # warm up
    for index in range(rounds):
        for kind in reversed(batches) if index % 2 else batches:
            batches[kind].append(send_batch(*kind))
    assert peers.has_only_cut_through(lab["exim"])
    peers.assert_only_one_reuses(lab["reuse"], lab["plain"])
    yield Figure(
        f"{REUSING}: deliveries over a reused connection", 100 * peers.reused_share(lab["reuse"]), "%"
    )

    for uses_tls, sender, limit in ((False, "plain", 1.1), (True, "starttls", 1.05)):
        totals = {server: [each.total() for each in batches[server, uses_tls]] for server in SERVERS}
        sides = {server: statistics.mean(values) for server, values in totals.items()}
        parts = profile(sum(batches[OURS, uses_tls], collections.Counter()), 1 / rounds)
        for peer, key, at_most in (
            (POSTFIX, "postfix", limit),
            (REUSING, "reuse", None),
            (EXIM, "exim", 1),
            (TUNNEL, "tunnel", None),
        ):
            ratios = [ours / theirs for ours, theirs in zip(totals[OURS], totals[peer])]
            yield Figure(
                f"CPU per message {'with' if uses_tls else 'without'} STARTTLS vs. {peer}",
                ratio(sides[OURS], sides[peer]),
                RATIO,
                at_most=at_most,
                note=f"rounds: {number(min(ratios))} to {number(max(ratios))}",
                profile=f"ms: {parts}",
                key=f"cpu_{sender}_{key}",
                sides=sides,
            )


def wait(lab):
    """A single delayed ACK (40 ms) would miss the target. At another relay, it would flatter ours."""
    count, waits = 5 if lab.is_quick else WAITS, {}
    for server in SERVERS:
        waits[server] = [send_message(lab, server, True) for _ in range(count)]
        lab.expect_mail("luz", count)
    sides = {server: statistics.median(steps.total() for steps in waits[server]) for server in SERVERS}
    medians = {name: statistics.median(steps[name] for steps in waits[OURS]) for name in waits[OURS][0]}
    parts = profile(collections.Counter(medians))
    name = "Time until accepted, no network delay"
    yield compared(name, sides, "ms", profile=parts, key="wait", is_timed=True)
    yield against(EXIM, name, sides, at_most=1)
    slowest = max(ms for server, ms in sides.items() if server != OURS)
    yield Figure(f"{name}: slowest other relay", slowest, "ms", at_most=40, is_timed=True)


def distance(lab):
    """Only the link between the relays and the home has added latency."""
    count, accepted, delivered = 3 if lab.is_quick else DISTANT_WAITS, {}, {}

    def time_message(server):
        began = time.time()
        accepted_ms = send_message(lab, server, True).total()
        return accepted_ms, 1000 * (lab.take_mail("luz", 1) - began)

    def time_without_link():
        """A link is usually missing because its worker has exited, so this includes starting another."""
        parent = lab["rosa"].sh(f"pgrep --parent {lab.pid('rosa', RELAY)} --exact meshd-milter")
        if lab.milter_links("rosa", "luz"):
            sandbox.kill("--parent", parent.strip())
        return time_message(OURS)

    with lab.distant("luz"):
        samples = [time_without_link() for _ in range(count)]
        cold_accepted, cold_delivered = map(statistics.median, zip(*samples))
        for server in (OURS, *PEERS):
            samples = [time_message(server) for _ in range(count)]
            accepted[server], delivered[server] = map(statistics.median, zip(*samples))
    assert peers.has_only_cut_through(lab["exim"])
    link = f"{ROUND_TRIP_MS} ms round trip"
    name = f"Time until accepted, {link}"
    yield compared(name, accepted, "ms", key="accepted", is_timed=True)
    yield against(EXIM, name, accepted, at_most=0.3)
    name, fastest = f"Time until in the mailbox, {link}", min(delivered[peer] for peer in PEERS)
    yield compared(name, delivered, "ms", at_most=fastest, key="delivered", is_timed=True)
    yield against(REUSING, name, delivered, at_most=0.8)
    for until, ms in (("accepted", cold_accepted), ("in the mailbox", cold_delivered)):
        yield Figure(f"{AFTER_SILENCE}: time until {until} without a link, {link}", ms, "ms", is_timed=True)


def peak_memory(lab, server):
    """Returns a relay's peak private memory by program, with all sessions in lockstep."""
    large = text_of(LARGE_BYTES)
    steps = (
        lambda session: expect(session, "250", MAIL_FROM, RCPT_TO),
        lambda session: expect(session, "4", "RSET", MAIL_FROM, RCPT_TO_UNKNOWN),
        lambda session: expect(session, "354", RCPT_TO, "DATA"),
        lambda session: expect(session, "250", f"{large}."),
        lambda session: expect(session, "354", MAIL_FROM, RCPT_TO, "DATA"),
    )
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(SESSIONS) as threads:
        sources = itertools.islice(itertools.cycle(CLIENT_ADDRESSES), OPEN_SESSIONS)
        opened = threads.map(lambda source: open_session(lab, server, source=source), sources)
        sessions = [stack.enter_context(session) for session in opened]
        samples = []
        for step in steps:
            list(threads.map(step, sessions))
            samples.append(private_mib_by_program(lab[SERVERS[server]]))
    lab.expect_mail("luz", OPEN_SESSIONS)
    return max(samples, key=collections.Counter.total)


def memory(lab):
    ours = peak_memory(lab, OURS)
    others = {server: peak_memory(lab, server).total() for server in PEERS}
    name, sides = f"Relay memory with {OPEN_SESSIONS} sessions", {OURS: ours.total(), **others}
    yield compared(name, sides, "MiB", at_most=350, profile=profile(ours), key="memory")


def flood(lab):
    """Restarts rosa's services under a memory limit, then floods it with slow sessions."""
    rosa, limit, large = lab["rosa"], MemoryLimit(FLOOD_LIMIT_BYTES), text_of(LARGE_BYTES)
    rosa.sh(f"systemctl stop {RELAY} {MESHD} {INGRESS}")
    rosa.sh(f"{limit.shell_entry} && systemctl start {RELAY} {MESHD}")
    lab.seconds_until_accepted(RECIPIENT, ["rosa"])
    sessions = rosa.sh(f"postconf -c {RELAY_CONFIG} -h default_process_limit 2>/dev/null").strip()
    deadline = time.monotonic() + FLOOD_SECONDS

    def offer_mail(source):
        """Returns how many of its messages were accepted."""
        accepted = 0
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError, AssertionError), open_session(lab, OURS, source=source) as one:
                expect(one, "4", MAIL_FROM, RCPT_TO_UNKNOWN)
                expect(one, "354", RCPT_TO, "DATA")
                time.sleep(max(min(deadline - time.monotonic(), 3), 0))
                expect(one, "250", f"{large}.")
                accepted += 1
        return accepted

    sources, samples = list(itertools.islice(itertools.cycle(CLIENT_ADDRESSES), FLOOD_CLIENTS)), []
    with ThreadPoolExecutor(1) as thread:
        clients = thread.submit(in_parallel, offer_mail, sources)
        while not clients.done():
            samples.append(private_mib_by_program(rosa))
            time.sleep(1)
    accepted, most = sum(clients.result()), max(samples, key=collections.Counter.total)
    yield Figure(
        f"OOM kills with {FLOOD_CLIENTS} clients and {FLOOD_LIMIT_BYTES // 10**6} MB of RAM",
        limit.count_kills(),
        "processes",
        at_most=0,
        note=f"{sessions} concurrent sessions; {number(most.total())} MiB private; "
        f"{accepted} messages accepted",
        profile=f"MiB: {profile(most)}",
    )
    lab.expect_mail("luz", accepted)
    seconds = lab.send_one("rosa", "luz")
    yield Figure("Delivery time after that flood", seconds, "s", is_timed=True)


ROWS = {"cpu": cpu_time, "wait": wait, "distance": distance, "memory": memory, "flood": flood}


def run(options):
    lab = build_lab(options)
    for name, row in ROWS.items():
        if name in options.only or not options.only:
            lab.take_mail("luz", 0)  # discard leftovers from a failed row
            yield from isolated(name, row(lab))
