# SPDX-License-Identifier: GPL-3.0-or-later
"""mesh.py BUILD [COUNT]: many real agents on one machine, each with three friends or more. One changes its card: when has the
last one got it? Then nothing happens: what do they need? Packets are seen on the wire, so no agent is asked. Then the same of
serf, if it is installed (apt install serf): its agents tell each other an event. Other work on this machine slows both down.
Each agent has a session of its own, as a daemon has. Linux gives each session the same part of the processors."""

import contextlib
import os
import random
import secrets
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

IDLE = 20  # seconds
CHANGES = 15  # the middle one counts
SO_TIMESTAMP, SO_RCVBUFFORCE = 29, 33
FIGURES = (("one change is everywhere", "ms", 30), ("the same, the slowest one", "ms", None), ("the same, processor time of each", "ms", None),
           ("idle: bytes of each", "B/s", 250), ("idle: processor time of each", "%", 0.03), ("memory of each alone", "MiB", 3))


class Wire:
    """All that passes the loopback device. The kernel notes when, and keeps it until it is read: who reads meanwhile takes one of
    two cores from the agents."""

    def __init__(self):
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.ntohs(0x0800))
        self.socket.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 28)
        self.socket.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMP, 1)
        self.socket.setblocking(False)

    def read(self):
        """Seconds, receiver and bytes of each packet since the last time."""
        with contextlib.suppress(BlockingIOError):
            while True:
                packet, ((_, _, stamp),), _, _ = self.socket.recvmsg(65535, 64)
                seconds, microseconds = struct.unpack("ll", stamp)
                yield seconds + microseconds / 1e6, packet[30:34], len(packet) - 14


def address(number):
    return f"10.66.{number // 250}.{number % 250 + 1}"


def be_mail_server():
    """For all of them. It only greets: this isn't about its own work."""
    with socket.create_server(("", 25), backlog=200) as server:
        while True:
            with server.accept()[0] as client:
                client.sendall(b"220 mail.example\r\n")


def be_name_server():
    """For all of them: the zone above is served here, and doesn't name the pool yet."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind((address(0), 53))
        while True:
            query, client = server.recvfrom(512)
            name, end = query[12:].split(b"\0", 1)
            kind, answer = end[:2], b""
            if kind == b"\0\2" and name == b"\5libre\4test":
                answer = b"\2ns\xc0\x0c"
            elif kind == b"\0\1":
                answer = socket.inet_aton(address(0))
            record = b"\xc0\x0c" + kind + b"\0\1\0\0\0\x3c" + len(answer).to_bytes(2, "big") + answer if answer else b""
            server.sendto(query[:2] + b"\x85\x80\0\1" + (b"\0\1" if answer else b"\0\0") + b"\0\0\0\0" + name + b"\0" + end[:4] + record, client)


def used(pids):
    """Seconds of a processor: the clock of each process, as clock_getcpuclockid(3) makes its number."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def memory(pid):
    with open(f"/proc/{pid}/smaps_rollup", encoding="ascii") as file:
        return sum(int(line.split()[1]) for line in file if line.startswith("Private")) / 1024


def spread(wire, count, sizes, change):
    """Milliseconds from the first packet that tells the change until the last agent has one; None: after twenty seconds somebody hasn't."""
    first, others = {}, {socket.inet_aton(address(number)) for number in range(1, count)}
    list(wire.read())
    change()
    for _ in range(20):
        time.sleep(1)
        for seconds, receiver, size in wire.read():
            if size in sizes and receiver in others:
                first.setdefault(receiver, seconds)
        if len(first) == count - 1:
            return 1000 * (max(first.values()) - min(first.values()))
    return None


def measure(wire, processes, sizes, change):
    """The figures. They begin when all have found each other."""
    pids = [process.pid for process in processes]
    try:
        for _ in range(30):
            if spread(wire, len(pids), sizes, change) is not None:
                break
        time.sleep(IDLE)
        list(wire.read())
        start = used(pids)
        time.sleep(IDLE)
        idle, sent = (used(pids) - start) / IDLE / len(pids), sum(size for _, _, size in wire.read()) / IDLE / len(pids)
        start, begin, spreads = used(pids), time.monotonic(), []
        for _ in range(CHANGES):
            spreads.append(spread(wire, len(pids), sizes, change) or float("inf"))
            time.sleep(1)
        busy = (used(pids) - start) / len(pids) - idle * (time.monotonic() - begin)
        return sorted(spreads)[CHANGES // 2], max(spreads), 1000 * busy / CHANGES, sent, 100 * idle, sum(map(memory, pids)) / len(pids)
    finally:
        for process in processes:
            process.kill()
            process.wait()


def mesh(build, count, wire, place):
    lines, processes, changes = [], [], []
    threading.Thread(target=be_mail_server, daemon=True).start()
    threading.Thread(target=be_name_server, daemon=True).start()
    os.mkdir(f"{place}/share")
    os.symlink("/bin/true", f"{place}/share/postfix")
    environment = {"MESHD_SHARE": f"{place}/share", "PATH": "/usr/bin:/bin"}
    for number in range(count):
        os.makedirs(f"{place}/{number}/run/meshd/bench")
        os.makedirs(f"{place}/{number}/var/lib/meshd/bench")
        said = subprocess.run([f"{build}/cli/meshctl", "--prefix", f"{place}/{number}", "--net", "bench", "init", "--yes", "--name", f"m{number}",
                               "--vpn-address", address(number), "--pool", "mx.libre.test", "--relay", "no", "--publish", "no"],
                              env=environment, check=True, text=True, stdout=subprocess.PIPE).stdout
        lines.append(next(line.split(" ", 1)[1] for line in said.splitlines() if line.startswith("correomesh1 ")))
    friends = [{(number + 1) % count, *random.sample(range(count), 2)} for number in range(count)]
    for number in range(count):
        with open(f"{place}/{number}/etc/meshd/bench/meshd.conf", "a", encoding="ascii") as file:
            file.write(f"resolvers {address(0)}\n")
        with open(f"{place}/{number}/etc/meshd/bench/friends", "a", encoding="ascii") as file:
            file.writelines(lines[other] + "\n" for other in range(count) if other != number and (other in friends[number] or number in friends[other]))
    for number in range(count):
        with open(f"{place}/{number}/log", "w", encoding="utf-8") as log:
            processes.append(subprocess.Popen([f"{build}/agent/meshd", "--net", "bench", "--prefix", f"{place}/{number}"], stdout=log,
                                              stderr=log, env=environment, start_new_session=True))

    def change():
        """A claim of long names, so that the card is seen on the wire. meshd looks at its files every few seconds."""
        changes.append(len(changes))
        with open(f"{place}/0/etc/meshd/bench/domains", "w", encoding="ascii") as file:
            file.writelines(f"{'a' * 60}.{'b' * 60}.n{changes[-1]}.d{line}.example\n" for line in range(12))

    return measure(wire, processes, range(1500, 3000), change)


def serf(count, wire):
    processes = [subprocess.Popen(["serf", "agent", f"-node=s{number}", f"-bind={address(number)}:7946", f"-rpc-addr=127.0.0.1:{20000 + number}",
                                   "-profile=lan", "-log-level=err", *([f"-retry-join={address(0)}:7946", "-retry-interval=1s"] if number else [])],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True) for number in range(count)]
    changes = []

    def change():
        """400 characters that serf can't make shorter. It takes 512 at most."""
        changes.append(len(changes))
        subprocess.run(["serf", "event", "-rpc-addr=127.0.0.1:20000", f"e{changes[-1]}", secrets.token_urlsafe(300)], check=True, stdout=subprocess.DEVNULL)

    return measure(wire, processes, range(400, 65535), change)


def main(build, count="100"):
    if "BENCH_INSIDE" not in os.environ:
        os.environ["BENCH_INSIDE"] = "1"
        os.execvp("unshare", ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", sys.executable, "-B", *sys.argv])
    count = int(count)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    for number in range(count):
        subprocess.run(["ip", "address", "add", address(number) + "/16", "dev", "lo"], check=True)
    wire = Wire()
    place = tempfile.mkdtemp(dir="/dev/shm")
    try:
        ours = mesh(os.path.abspath(build), count, wire, place)
    finally:
        shutil.rmtree(place)
    theirs = serf(count, wire) if shutil.which("serf") else [float("nan")] * len(FIGURES)
    print(f"{f'{count} agents':<36}{'meshd':>10}{'limit':>10}{'serf':>10}{'meshd/serf':>12}")
    for (what, unit, limit), our, their in zip(FIGURES, ours, theirs):
        print(f"{f'{what}, {unit}':<36}{our:10.3f}{limit or '':>10}{their:10.3f}{our / their:12.3f}")
    return any(limit and our > limit for (_, _, limit), our in zip(FIGURES, ours))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
