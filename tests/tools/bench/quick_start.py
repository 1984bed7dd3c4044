# SPDX-License-Identifier: GPL-3.0-or-later
"""Measures the idle cost of the quick start's home and VPS under systemd, on the real clock.

One pair for each VPN runs beside a machine with only Postfix. All counters belong to a single machine and are
read from outside, so neither the benchmark nor other load on the host adds to them.
"""

import collections
import contextlib
import os
import re
import struct
import time
from pathlib import Path

from tests.package.member import LATER, Member
from tests.package.system import clear_host_config
from tests.package.walkthrough import Walkthrough
from tests.support import sandbox
from tests.support.router import Router
from tests.support.world import EXTERNAL
from tests.tools.bench.idle import DAY, DNS_PORT, HOUR, MINUTE, Capture, count_queries
from tests.tools.bench.report import Figure, profile
from tests.tools.bench.usage import private_mib

QUICK_MINUTES = 1  # too short to reach steady state
MX_PAUSE_MINUTES = 4  # twice FAST_INTERVAL_MS in proto/relay/mx_monitor.c
SETTLING_MINUTES_MAX = 88  # FAST_PERIOD_MS is an hour
VPNS = {"tinc": "tinc", "wireguard": "WireGuard"}  # by the value of --vpn
PROCESSES_MAX = {"Home": 1000, "VPS": 400}  # per hour
HOME_LOG_LINES_MAX = 350  # per day
VPN_PORT, SECTOR_BYTES, MONTH = 655, 512, 30 * DAY

ACCOUNTING_FILE = "/run/acct"
ACCOUNTING_RECORD = struct.Struct("16xII24x16s")  # PID, parent and name in struct acct_v3; see acct(5)
# These would add work that depends on the host, or that a real machine does only once after booting.
MASKED_UNITS = "systemd-timedated.service", "systemd-tmpfiles-clean.timer", "getty.target"


def prepare(root):
    clear_host_config(root)
    os.makedirs(f"{root}/var/log/journal", exist_ok=True)
    sandbox.write(f"{root}/etc/ssl/openssl.cnf", "")
    for unit in MASKED_UNITS:
        os.symlink("/dev/null", f"{root}/etc/systemd/system/{unit}")


class Host(Member):
    """A Member that writes to its own disk, and whose services can be inspected from outside."""

    def __init__(self, world, name, number, host=None):
        disk = f"{sandbox.SCRATCH}/disk-{name}"
        os.mkdir(disk)
        sandbox.run("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_journal_init=1", f"{disk}.img", "4G")
        sandbox.run("mount", "-o", "loop,noinit_itable", f"{disk}.img", disk)
        self._device = Path(sandbox.run("findmnt", "-no", "SOURCE", disk).stdout.strip()).name
        self.uplink = "wan"
        super().__init__(world, name, number, "/", host=host, prepare=prepare, parent=disk)

    def start_accounting(self):
        """Makes the kernel record each process that ends in this machine's PID namespace."""
        self.write(ACCOUNTING_FILE, "")
        call = f"import ctypes; assert ctypes.CDLL(None).acct(b'{ACCOUNTING_FILE}') == 0"
        self.run("/usr/bin/python3", "-c", call)

    def ended_processes(self):
        return list(ACCOUNTING_RECORD.iter_unpack(Path(self.path(ACCOUNTING_FILE)).read_bytes()))

    def written_bytes(self):
        return int(sandbox.read(f"/sys/block/{self._device}/stat").split()[6]) * SECTOR_BYTES

    def _units(self):
        """Yields each unit's name and cgroup. A template has a slice, which outlives a timer's service."""
        root = Path(self._cgroup)
        yield "systemd", root / "init.scope"
        for group in root.glob("system.slice/*/"):
            yield group.stem.removeprefix("system-").replace("\\x2d", "-"), group

    def cpu_seconds(self):
        """Returns a Counter by unit, whose total is that of the whole machine."""

        def used(group):
            return int(re.search(r"usage_usec (\d+)", sandbox.read(f"{group}/cpu.stat"))[1]) / 1e6

        seconds = collections.Counter()
        for unit, group in self._units():
            with contextlib.suppress(OSError):  # the unit stopped
                seconds[unit] += used(group)
        seconds["stopped units"] = used(self._cgroup) - seconds.total()
        return seconds

    def running_processes(self):
        """Returns the unit, the PID on the machine and the private memory of each process."""
        processes = []
        for unit, group in self._units():
            for file in group.rglob("cgroup.procs"):
                with contextlib.suppress(OSError):  # the unit stopped
                    processes += _describe(unit, file.read_text().split())
        return processes

    def log(self, start, end, selection):
        """Returns the program and the text of each journal entry between two times."""
        text = self.sh(f"journalctl -q --since @{start:.0f} --until @{end:.0f} {selection}")
        return re.findall(r"^\w+ \d+ \S+ \S+ ([^[:]+)\S* (.*)", text, re.M)


def _describe(unit, pids):
    for pid in pids:
        with contextlib.suppress(OSError):  # the process exited
            inner_pid = re.search(r"NSpid:.*\t(\d+)", sandbox.read(f"/proc/{pid}/status"))[1]
            yield unit, int(inner_pid), private_mib(pid)


def follow_quick_start(world, build, vpn, home, vps):
    vps.wait_until_booted()
    vps.sh("rm -f /etc/postfix/main.cf")  # as setup would install it
    vps.connect()
    vps.open_terminal()
    vps.install(build)
    vps.answers["Paste its"] = LATER
    vps.type(f"meshctl setup exit --vpn {vpn}")

    home.log_in()
    Router(home)
    home.uplink = "lan"
    home.write("/etc/aliases", "postmaster: marta\n")
    home.sh("newaliases && postfix reload")
    home.install(build)
    home.answers["Paste the other"] = vps.key_line
    home.type("meshctl init")
    vps.answer(home.key_line)

    world.publish(home.domain, home.type(f"meshctl domain add {home.domain}"))
    home.type("meshctl check")
    world.mail.deliver(f"postmaster@{home.domain}")
    settings = home.type("meshctl setup outbound").rpartition("run:\n")[2].partition("Finally,")[0]
    for line in re.findall(r"^  (\S.*)$", settings, re.M):
        home.sh(line)
    assert home.sh("postconf -h relayhost").strip(), settings
    home.type_until("meshctl check", "OK: mail is arriving")


def count_by_origin(ended, units):
    """Attributes ended processes to the unit of a running ancestor, or to the program that systemd ran."""
    by_pid, counts = {pid: (parent, name) for pid, parent, name in ended}, collections.Counter()
    for _, parent, name in ended:
        while parent not in units and parent in by_pid:
            parent, name = by_pid[parent]
        counts[units[parent] if parent in units and parent != 1 else name.rstrip(b"\0").decode()] += 1
    return counts


def count_traffic(packets):
    """Returns the bytes in IPv4 packets, by service."""
    names, counts = {VPN_PORT: "VPN", DNS_PORT: "DNS"}, collections.Counter()
    for packet in packets:
        ports = struct.unpack_from("!HH", packet, 4 * (packet[0] & 0xF))
        counts[next((names[port] for port in ports if port in names), "other")] += len(packet)
    return counts


class Observer:
    """Counts what one machine does, from its creation until stop()."""

    def __init__(self, host):
        self._host, self._capture, self._began = host, Capture(host, host.uplink), time.time()
        self._before = host.cpu_seconds(), host.written_bytes(), len(host.ended_processes())

    def stop(self):
        host, now = self._host, time.time()
        cpu_before, written_before, ended_before = self._before
        self.seconds = now - self._began
        self.cpu_seconds = host.cpu_seconds() - cpu_before
        self.written_bytes = host.written_bytes() - written_before
        ended, running = host.ended_processes()[ended_before:], host.running_processes()
        self.processes = count_by_origin(ended, {pid: unit for unit, pid, _ in running})
        self.memory_mib = collections.Counter()
        for unit, _, mib in running:
            self.memory_mib[unit] += mib
        sent, received = self._capture.read()
        self.traffic, self.queries = count_traffic(sent + received), count_queries(sent)

        # Only now may we start processes on the machine.
        mail_log = host.log(self._began, now, "--facility=mail")
        self.log_lines = collections.Counter(program for program, _ in mail_log)
        self.events = [text for _, text in host.log(self._began, now, "--identifier=meshd")]


def figures(title, observer, processes_max=None, lines_max=None):
    per_day, per_hour = DAY / observer.seconds, HOUR / observer.seconds

    def sum_of(name, counter, factor, unit, limit=None):
        parts = profile(counter, factor)
        return Figure(f"{title}: {name}", counter.total() * factor, unit, at_most=limit, profile=parts)

    yield sum_of("processes", observer.processes, per_hour, "per hour", processes_max)
    yield sum_of("CPU time", observer.cpu_seconds, per_hour, "s/hour")
    yield sum_of("memory", observer.memory_mib, 1, "MiB")
    if observer.seconds >= HOUR:
        yield sum_of("mail log", observer.log_lines, per_day, "lines/day", lines_max)
    else:  # the hourly probe would count more than once or not at all
        yield Figure(f"{title}: mail log", 0, "lines/day", at_most=lines_max, is_void=True)
    yield Figure(f"{title}: disk writes", observer.written_bytes * per_day / 1e6, "MB/day")
    yield sum_of("network traffic", observer.traffic, per_day / 1e6, "MB/day")
    yield sum_of("DNS queries", observer.queries, per_day, "per day")


def pair_figures(vpn, home, vps):
    for role, observer, lines_max in ("Home", home, HOME_LOG_LINES_MAX), ("VPS", vps, None):
        yield from figures(f"{role} with {VPNS[vpn]}", observer, PROCESSES_MAX[role], lines_max)
    yield Figure(f"Idle {VPNS[vpn]} link", home.traffic["VPN"] * MONTH / home.seconds / 1e9, "GB/month")
    # Any event makes checks frequent again, in which case the figures above are not steady-state.
    events = home.events + vps.events
    name = f"meshd log with {VPNS[vpn]} during the measurement"
    yield Figure(name, len(events), "lines", note="; ".join(events[:3]))


def wait_for_slow_mx_lookups(captures, sleep=time.sleep):
    """Waits until each captured member has paused between MX lookups. Returns the minutes that this took.

    These lookups are the last checks to slow down. They run every two minutes for an hour after `meshctl
    check` or a new MX record (SPEC 8.4). They are also an idle member's only MX queries over TCP.
    """
    busy = captures
    for minutes in range(MX_PAUSE_MINUTES, SETTLING_MINUTES_MAX + 1, MX_PAUSE_MINUTES):
        sleep(MX_PAUSE_MINUTES * MINUTE)
        busy = [capture for capture in busy if count_queries(capture.read()[0])["MX over TCP"]]
        assert minutes > MX_PAUSE_MINUTES or busy == captures, "a member's MX lookups were not recognized"
        if not busy:
            return minutes
    raise AssertionError(f"MX lookups are still frequent after {SETTLING_MINUTES_MAX} minutes")


def measure(world, options):
    stock, pairs = Host(world, "stock", 40), {}
    for number, vpn in enumerate(VPNS, 1):
        home = Host(world, f"home{number}", 30 + number)
        pairs[vpn] = home, Host(world, f"vps{number}", 20 + number, host=f"vps{number}")
        world.set_zone(home.domain, "")
    stock.log_in()
    for vpn, (home, vps) in pairs.items():
        follow_quick_start(world, options.build, vpn, home, vps)
    for host in world.members.values():
        host.start_accounting()

    if options.quick:
        settled = counted = QUICK_MINUTES
        time.sleep(settled * MINUTE)
    else:
        print(f"Settling for just over an hour, then measuring for {options.minutes} minutes.", flush=True)
        members = [host for pair in pairs.values() for host in pair]
        settled = wait_for_slow_mx_lookups([Capture(host, host.uplink) for host in members])
        counted = options.minutes
    observers = {host: Observer(host) for host in world.members.values()}
    time.sleep(counted * MINUTE)
    for observer in observers.values():
        observer.stop()

    note = f"after settling for {settled} minutes; load average on the host: {os.getloadavg()[2]:.1f}"
    yield Figure("Time measured", counted, "minutes", note=note)
    yield from figures("Stock Postfix", observers[stock])
    for vpn, (home, vps) in pairs.items():
        yield from pair_figures(vpn, observers[home], observers[vps])

    # Make sure that everything still works, since a broken machine would also look cheap.
    stock.sh("postfix status")
    for home, vps in pairs.values():
        home.type("meshctl status", "OK: mail is arriving")
        vps.type("meshctl status", "OK: ", "relaying for friends")


def run(options):
    world = Walkthrough(options.build)
    world.add_records("outside.example", f'@ TXT "v=spf1 ip4:{EXTERNAL} -all"')
    try:
        yield from measure(world, options)
    except Exception:
        print(*(host.diagnostics() for host in world.members.values()), flush=True)
        raise
    finally:
        for host in world.members.values():
            host.shut_down()
