# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the idle cost of a home with four relays (paz) and a relay for four homes (rosa).

Health checks run often after setup and then back off, so the machines use an accelerated clock: one hour to
reach steady state and one hour of measurement. Meanwhile, the other members receive an occasional message.
"""

import collections
import contextlib
import itertools
import re
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import dns.message
import dns.rdatatype

from tests.support.build import SOURCE
from tests.support.community import RELAY_LOG
from tests.support.world import NET
from tests.tools.bench.cgroups import CpuMeter
from tests.tools.bench.disk import Disk, changed_paths
from tests.tools.bench.fast_clock import FastClock
from tests.tools.bench.lab import MESHD, Lab
from tests.tools.bench.report import AFTER_SILENCE, Figure, profile
from tests.tools.bench.usage import private_mib_by_program

# A member with a warning never reaches steady state, hence two or more relays per home and two publishers.
RELAYS_OF = {"paz": ["ana", "rosa", "sol", "teo"], **dict.fromkeys(("luz", "ivo", "eva"), ["ana", "rosa"])}
MAIL_LOG, MESHD_LOG = "/var/log/mail.log", f"/var/log/{MESHD}.log"
MINUTE, HOUR, DAY = 60, 3600, 86400
SPEED, SETTLING_SECONDS, COUNTED_SECONDS = 24, 65 * MINUTE, HOUR
QUICK = 10, 5 * MINUTE, 10 * MINUTE  # for --quick; too short to reach steady state
COMMIT_SECONDS, WRITE_BACK_SECONDS = 5, 30  # kernel timers, which the fast clock does not affect
JOB_SAMPLE_SECONDS = 0.002  # real time
# The homes take turns, so each waits longer than the 400 s for which its last message could keep a link open.
UNOBSERVED_HOMES, MESSAGE_INTERVAL_SECONDS = ("luz", "ivo", "eva"), 150

ETH_P_ALL, ETH_P_IP, SO_RCVBUFFORCE = 0x0003, 0x0800, 33
DNS_PORT, DNS_HEADER_BYTES, UDP_HEADER_BYTES = 53, 12, 8


def start_relay_timer(machine, clock, meter):
    """Emulates meshd-relay-config@.timer."""
    timer, service = (
        (SOURCE / f"agent/systemd/meshd-relay-config@.{kind}.in").read_text() for kind in ("timer", "service")
    )
    seconds = MINUTE * int(re.search(r"^OnUnitActiveSec=(\d+)min$", timer, re.M)[1]) / clock.speed
    command = re.search(r"^ExecStart=@bindir@/(.*)$", service, re.M)[1].replace("%i", NET)
    once = f"{meter.groups['relay-config'].shell_entry}; exec {command}"
    machine.start("sh", "-c", f"while :; do sh -c '{once}' & sleep {seconds}; wait; done")


def dns_queries_in(packet):
    """Yields the DNS queries in an IPv4 packet. TCP queries have a length prefix."""
    protocol, segment = packet[9], packet[4 * (packet[0] & 0xF) :]
    if int.from_bytes(segment[2:4], "big") != DNS_PORT:
        return
    if protocol == socket.IPPROTO_UDP:
        yield "UDP", dns.message.from_wire(segment[UDP_HEADER_BYTES:])
    elif protocol == socket.IPPROTO_TCP:
        stream = segment[4 * (segment[12] >> 4) :]
        while len(stream) > DNS_HEADER_BYTES:
            end = 2 + int.from_bytes(stream[:2], "big")
            yield "TCP", dns.message.from_wire(stream[2:end])
            stream = stream[end:]


def count_queries(packets):
    return collections.Counter(
        f"{dns.rdatatype.to_text(query.question[0].rdtype)} over {transport}"
        for packet in packets
        for transport, query in dns_queries_in(packet)
    )


class Capture:
    """Collects a machine's IPv4 packets on one interface, or on all of them."""

    def __init__(self, machine, interface=None):
        with machine.network():
            self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL))
            if interface:
                self._socket.bind((interface, ETH_P_ALL))
        self._socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 28)
        self._socket.setblocking(False)

    def read(self):
        """Returns the packets that the machine has sent, and those that it has received."""
        sent, received = [], []
        with contextlib.suppress(BlockingIOError):
            while True:
                packet, (_, protocol, direction, *_) = self._socket.recvfrom(65535)
                if protocol == ETH_P_IP and direction == socket.PACKET_OUTGOING:
                    sent.append(packet)
                elif protocol == ETH_P_IP and direction == socket.PACKET_HOST:
                    received.append(packet)
        return sent, received


class Observer:
    """Counts what one machine does, from its creation until stop(). The results are Counters."""

    def __init__(self, machine, clock, meter, disk):
        self._machine, self._clock, self._meter, self._disk = machine, clock, meter, disk
        self._capture = Capture(machine)
        disk.write_back()
        self._before = meter.read(), disk.written_bytes(), len(self._read_log(MAIL_LOG))
        self._events_before = len(self._read_log(MESHD_LOG))
        self._began, self._is_running, self._threads = clock.now(), True, ThreadPoolExecutor(2)
        self._watchers = self._threads.submit(self._watch_jobs), self._threads.submit(self._watch_disk)

    def stop(self):
        self._is_running, self.seconds = False, self._clock.now() - self._began
        cpu_before, written_before, lines_before = self._before
        self.cpu_seconds = self._meter.read() - cpu_before
        self.log_lines = collections.Counter(
            line.partition("[")[0].split()[-1] for line in self._read_log(MAIL_LOG)[lines_before:]
        )
        self.events = self._read_log(MESHD_LOG)[self._events_before :]
        sent, _ = self._capture.read()
        jobs, self.changes = (watcher.result() for watcher in self._watchers)
        self.cpu_seconds["meshd"] -= jobs.total()
        self.cpu_seconds.update(jobs)
        self._disk.write_back()
        self.written_bytes = self._disk.written_bytes() - written_before
        self.memory_mib = private_mib_by_program(self._machine)
        self.queries = count_queries(sent)

    def _read_log(self, path):
        """A relay-only machine has no mail log."""
        log = Path(self._machine.path(path))
        return log.read_text().splitlines() if log.exists() else []

    def _running_jobs(self):
        jobs = set()
        for pid in self._meter.groups["meshd"].pids():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                jobs.update(re.findall(r"\0--job\0([\w-]+)", Path(f"/proc/{pid}/cmdline").read_text()))
        return jobs

    def _watch_jobs(self):
        """Samples the CPU time of meshd's unit and attributes it to the running jobs."""
        group, seconds = self._meter.groups["meshd"], collections.Counter()
        used, jobs = group.cpu_seconds(), set()
        while self._is_running:
            time.sleep(JOB_SAMPLE_SECONDS)
            used_before, jobs_before = used, jobs
            used, jobs = group.cpu_seconds(), self._running_jobs()
            for job in jobs | jobs_before:
                seconds[job] += (used - used_before) / len(jobs | jobs_before)
        return seconds

    def _watch_disk(self):
        """Emulates the kernel's writeback timers. Returns how often each file changed."""
        changes, times, elapsed = collections.Counter(), self._disk.change_times(), 0
        while self._is_running:
            elapsed += COMMIT_SECONDS
            self._clock.sleep(max(self._began + elapsed - self._clock.now(), 0))
            self._disk.commit()
            if elapsed % WRITE_BACK_SECONDS == 0:
                self._disk.write_back()
            before, times = times, self._disk.change_times()
            changes += changed_paths(before, times)
        return changes


def figures(role, observer, limits):
    """`limits` maps a kind of figure to its target, if any."""
    per_day, per_hour = DAY / observer.seconds, HOUR / observer.seconds

    def figure(kind, name, value, unit, parts):
        limit = limits.get(kind)
        return Figure(f"{role}: {name}", value, unit, at_most=limit, profile=parts)

    def sum_of(kind, name, counter, factor, unit):
        return figure(kind, name, counter.total() * factor, unit, profile(counter, factor))

    changes = f"changes/day: {profile(observer.changes, per_day)}"
    yield figure("writes", "disk writes", observer.written_bytes * per_day / 1e6, "MB/day", changes)
    if "lines" in limits:
        yield sum_of("lines", "mail log", observer.log_lines, per_day, "lines/day")
    yield sum_of("queries", "DNS queries", observer.queries, per_day, "per day")
    yield sum_of("cpu", "CPU time", observer.cpu_seconds, per_hour, "s/hour")
    yield sum_of("memory", "memory", observer.memory_mib, 1, "MiB")
    # Any event makes checks frequent again, in which case the figures above are not steady-state.
    events = "; ".join(observer.events[:3])
    yield Figure(f"{role}: meshd log during the measurement", len(observer.events), "lines", note=events)


def send_occasional_mail(lab, clock, seconds):
    """Sends messages through ana for this long. Returns whether each of them found a kept link."""
    began, homes, found = clock.now(), itertools.cycle(UNOBSERVED_HOMES), []
    for elapsed in range(0, seconds, MESSAGE_INTERVAL_SECONDS):
        home = next(homes)
        before = lab.milter_links("ana", home)
        lab.send_one("ana", home)
        found.append(bool(before) and lab.milter_links("ana", home) <= before)
        clock.sleep(max(began + elapsed + MESSAGE_INTERVAL_SECONDS - clock.now(), 0))
    return found


def run(options):
    speed, settling_seconds, counted_seconds = (
        QUICK if options.quick else (SPEED, SETTLING_SECONDS, COUNTED_SECONDS)
    )
    clock, disks = FastClock(options.build), {}

    def prepare(machine):
        clock.install(machine)
        if machine.name in ("paz", "rosa"):
            disks[machine.name] = Disk(machine, options.build)
            machine.sh(f"ln -s /run/relay.log {RELAY_LOG}")  # its journal is in memory

    lab = Lab(options.build, RELAYS_OF, prepare)
    lab.add_publisher("teo")
    meters = {name: CpuMeter(lab[name]) for name in disks}
    for name in UNOBSERVED_HOMES:
        lab.send_one("ana", name)  # so that a home's first message is not an event during the measurement
    clock.speed_up(speed)
    start_relay_timer(lab["rosa"], clock, meters["rosa"])
    clock.sleep(settling_seconds)

    home, relay = (Observer(lab[name], clock, meters[name], disks[name]) for name in ("paz", "rosa"))
    found = send_occasional_mail(lab, clock, counted_seconds)
    home.stop()
    relay.stop()

    limits = {"writes": 60, "lines": 2500, "queries": 11_850}
    yield from figures("Idle home with four relays", home, limits)
    limits = {"writes": 100, "queries": 29_333}
    yield from figures("Idle relay for four homes", relay, limits)
    note = f"{sum(found)} of {len(found)} messages"
    yield Figure(f"{AFTER_SILENCE}: finds a kept link", 100 * sum(found) / len(found), "%", note=note)

    # Make sure the community still works, since a broken one would also look cheap.
    lab.wait_for_relays("paz", RELAYS_OF["paz"], seconds=5)
    lab.wait_for_status("paz", "mail is arriving", seconds=5)
    lab.wait_for_status("rosa", "relaying for friends", seconds=5)
