# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmarks gossip among COUNT real meshd processes, each with at least three friends.

Measures how long a changed card takes to reach every member, and the idle cost. Timings come from a packet
capture on loopback, so no daemon is queried. serf is measured the same way, with a user event. Neither
timing includes starting a program.
"""

import contextlib
import itertools
import json
import os
import random
import secrets
import signal
import socket
import statistics
import struct
import subprocess
import threading
import time
from pathlib import Path
from typing import NamedTuple

import msgpack

from tests.support import sandbox
from tests.support.world import POOL, RESOLVER
from tests.tools.bench import name_servers, report
from tests.tools.bench.report import Figure
from tests.tools.bench.usage import cpu_seconds, own_cpu_seconds, private_mib

COUNT = 100
SETTLE_SECONDS = 5
IDLE_SECONDS = 120  # meshd's beacon interval
SERF_IDLE_SECONDS = 30  # serf probes every second and staggers its less frequent work
QUICK_COUNT, QUICK_IDLE_SECONDS = 10, 5
SERF_RPC_PORT = 20000  # of the first agent
CHANGES = 9
SPREAD_TIMEOUT_SECONDS = 20
SO_TIMESTAMP, SO_RCVBUFFORCE = 29, 33
ETH_P_IP, ETHERNET_HEADER_BYTES = 0x0800, 14


class Costs(NamedTuple):
    """Idle costs are per process."""

    median_spread_ms: float
    slowest_spread_ms: float
    idle_bytes_per_second: float
    idle_cpu_percent: float
    own_cpu_percent: float  # excluding child processes
    memory_mib: float


class Capture:
    """Captures the loopback device.

    The kernel stamps and buffers the packets, so that no reader competes with the daemons for a CPU.
    """

    def __init__(self):
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.ntohs(ETH_P_IP))
        self.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 28)
        self.socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMP, 1)
        self.socket.setblocking(False)

    def read(self):
        """Returns (time in seconds, destination, size) of each packet since the previous call."""
        packets = []
        with contextlib.suppress(BlockingIOError):
            while True:
                frame, ((_, _, stamp),), _, _ = self.socket.recvmsg(65535, 64)
                seconds, microseconds = struct.unpack("ll", stamp)
                packet = frame[ETHERNET_HEADER_BYTES:]
                packets.append((seconds + microseconds / 1e6, socket.inet_ntoa(packet[16:20]), len(packet)))
        return packets


def address(number):
    return f"10.66.{number // 250}.{number % 250 + 1}"


def serve_smtp():
    """A fake MTA for all daemons. It only sends the SMTP greeting."""
    with socket.create_server(("", 25), backlog=200) as server:
        while True:
            with server.accept()[0] as client:
                client.sendall(b"220 mail.example\r\n")


def spread_ms(capture, count, sizes, change):
    """Calls change() and returns the time until every other process receives a packet in `sizes`."""
    arrivals, receivers = {}, {address(number) for number in range(1, count)}
    capture.read()
    began = time.time()
    change()
    for _ in range(SPREAD_TIMEOUT_SECONDS):
        time.sleep(1)
        for seconds, receiver, size in capture.read():
            if size in sizes and receiver in receivers:
                arrivals.setdefault(receiver, seconds)
        if len(arrivals) == len(receivers):
            return 1000 * (max(arrivals.values()) - began)
    return float("inf")


def measure(capture, pids, sizes, change, idle_seconds):
    """Waits until changes reach all processes, then measures their Costs."""
    count = len(pids)
    for _ in range(30):
        if spread_ms(capture, count, sizes, change) != float("inf"):
            break
    time.sleep(SETTLE_SECONDS)

    capture.read()
    cpu_before, own_before = cpu_seconds(*pids), sum(map(own_cpu_seconds, pids))
    time.sleep(idle_seconds)
    idle_load = (cpu_seconds(*pids) - cpu_before) / idle_seconds / count
    own_load = (sum(map(own_cpu_seconds, pids)) - own_before) / idle_seconds / count
    idle_traffic = sum(size for _, _, size in capture.read()) / idle_seconds / count

    spreads = []
    for _ in range(CHANGES):
        spreads.append(spread_ms(capture, count, sizes, change))
        time.sleep(0.5)
    memory = statistics.mean(map(private_mib, pids))
    return Costs(
        statistics.median(spreads), max(spreads), idle_traffic, 100 * idle_load, 100 * own_load, memory
    )


@contextlib.contextmanager
def running(commands, environment=None):
    """Starts the commands and yields their PIDs.

    Each runs in its own session, like a daemon, because Linux divides CPU time among sessions.
    """
    quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
    processes = [
        subprocess.Popen(argv, env=environment, start_new_session=True, **quiet) for argv in commands
    ]
    try:
        yield [process.pid for process in processes]
    finally:
        for process in processes:
            process.kill()
            process.wait()


def append(path, text):
    with path.open("a", encoding="ascii") as file:
        file.write(text)


def init_member(build, prefix, number, environment):
    """Runs `meshctl init`. Returns the member's line for the `friends` files of others."""
    for directory in ("run/meshd", "run/meshd-ingress", "var/lib/meshd", "var/lib/meshd-ingress"):
        (prefix / directory / "bench").mkdir(parents=True)
    command = [build.meshctl, "--prefix", prefix, "--net", "bench", "init", "--yes"]
    command += ["--name", f"m{number}", "--vpn-address", address(number), "--pool", POOL]
    command += ["--relay", "no", "--publish", "no", "--mta", "other"]
    output = subprocess.run(command, env=environment, check=True, text=True, stdout=subprocess.PIPE).stdout
    settings = f"resolvers {RESOLVER}\ntest_networks {name_servers.NETWORK}\n"
    append(prefix / "etc/meshd/bench/meshd.conf", settings)
    return " ".join(output.partition("correomesh1 ")[2].split()[:4])


def assert_healthy(build, prefix, environment):
    """A member whose lookups fail would retry them, and so would not be idle."""
    command = [build.meshctl, "--prefix", prefix, "--net", "bench", "status", "--json"]
    status = json.loads(sandbox.run(*command, env=environment, check=False).stdout)
    assert status["name_server_count"] == 1 and not status["cause"] and not status["warnings"], status


def friendships(count):
    """Returns pairs that form a ring, plus two random friends per member."""
    pairs = set()
    for number in range(count):
        for other in ((number + 1) % count, *random.sample(range(count), 2)):
            if other != number:
                pairs |= {(number, other), (other, number)}
    return pairs


def measure_meshd(build, count, capture, directory, idle_seconds):
    threading.Thread(target=serve_smtp, daemon=True).start()
    name_servers.start()
    environment = {"MESHD_SHARE": str(build.share), "PATH": "/usr/bin:/bin"}
    prefixes = [directory / str(number) for number in range(count)]
    lines = [init_member(build, prefix, number, environment) for number, prefix in enumerate(prefixes)]
    for number, friend in friendships(count):
        append(prefixes[number] / "etc/meshd/bench/friends", lines[friend] + " allowed\n")
    serials = itertools.count()

    def change():
        """Claims long domains so that the card can be recognized by its size."""
        stem = f"{'a' * 60}.{'b' * 60}.n{next(serials)}"
        domains = "".join(f"{stem}.d{index}.example\n" for index in range(12))
        (prefixes[0] / "etc/meshd/bench/domains").write_text(domains)
        os.kill(pids[0], signal.SIGHUP)

    def commands(program):
        return [[program, "--net", "bench", "--prefix", prefix] for prefix in prefixes]

    with running(commands(build.ingress), environment), running(commands(build.meshd), environment) as pids:
        sockets = [prefix / "run/meshd/bench/control.sock" for prefix in prefixes]
        sandbox.wait_until("all have started", lambda: all(path.exists() for path in sockets))
        costs = measure(capture, pids, range(1500, 3000), change, idle_seconds)
        for prefix in prefixes[1:]:  # the first member's domains exist only to change its card
            assert_healthy(build, prefix, environment)
        return costs


def serf_command(number):
    command = ["serf", "agent", f"-node=s{number}", f"-bind={address(number)}:7946"]
    command += [f"-rpc-addr=127.0.0.1:{SERF_RPC_PORT + number}", "-profile=lan", "-log-level=err"]
    if number > 0:
        command += [f"-retry-join={address(0)}:7946", "-retry-interval=1s"]
    return command


def call_serf(connection, command, **arguments):
    """Makes a call to serf's RPC port. The response must not have a body."""
    connection.sendall(
        msgpack.packb({"Command": command, "Seq": 1}) + msgpack.packb(arguments, use_bin_type=False)
    )
    response = msgpack.unpackb(connection.recv(4096))
    assert not response["Error"], response


def measure_serf(count, capture, idle_seconds):
    serials = itertools.count()

    def change():
        """Sends 400 characters that serf cannot compress. It allows 512."""
        call_serf(rpc, "event", Name=f"e{next(serials)}", Payload=secrets.token_urlsafe(300))

    with running(map(serf_command, range(count))) as pids, socket.socket() as rpc:
        sandbox.wait_until("serf has started", lambda: rpc.connect_ex(("127.0.0.1", SERF_RPC_PORT)) == 0)
        call_serf(rpc, "handshake", Version=1)
        return measure(capture, pids, range(400, 65535), change, idle_seconds)


def run(options):
    count, our_seconds, their_seconds = COUNT, IDLE_SECONDS, SERF_IDLE_SECONDS
    if options.quick:
        count, our_seconds, their_seconds = QUICK_COUNT, QUICK_IDLE_SECONDS, QUICK_IDLE_SECONDS
    sandbox.add_addresses(*(address(number) + "/16" for number in range(count)))
    capture = Capture()
    ours = measure_meshd(options.build, count, capture, Path(sandbox.SCRATCH), our_seconds)
    serf = measure_serf(count, capture, their_seconds)

    def figure(name, field, unit, **more):
        note = f"serf: {report.number(getattr(serf, field))} {unit}"
        return Figure(name, getattr(ours, field), unit, note=note, **more)

    def against_serf(name, field, unit, at_most=1, **more):
        our, their = getattr(ours, field), getattr(serf, field)
        note = f"{report.number(our)} {unit} vs. {report.number(their)} {unit}"
        return Figure(
            f"{name} vs. serf", report.ratio(our, their), report.RATIO, at_most=at_most, note=note, **more
        )

    yield against_serf("Median propagation time", "median_spread_ms", "ms", at_most=0.05, is_timed=True)
    yield figure("Propagation time, slowest", "slowest_spread_ms", "ms", is_timed=True)
    yield figure("Idle traffic per member", "idle_bytes_per_second", "B/s", at_most=250)
    own, jobs = map(report.number, (ours.own_cpu_percent, ours.idle_cpu_percent - ours.own_cpu_percent))
    parts = f"% of one core: meshd {own}; jobs {jobs}"
    yield against_serf("Idle CPU per member", "idle_cpu_percent", "%", profile=parts, varies_by_machine=True)
    yield against_serf("Memory per member", "memory_mib", "MiB")
