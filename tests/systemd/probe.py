# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs in place of a unit's program, and prints what a compromised process could do there, as JSON.

confinement.py sets up the targets and passes the directories to try. Calls that could affect the host get an
invalid argument, so the error shows whether they reached the kernel.
"""

import ctypes
import errno
import json
import mmap
import os
import resource
import socket
import stat
import sys

LIBC = ctypes.CDLL(None, use_errno=True)
ADDR_NO_RANDOMIZE, X32_GETPID = 0x40000, 0x40000027


def reaches_kernel(function, *arguments):
    return getattr(LIBC, function)(*arguments) >= 0 or ctypes.get_errno() not in (errno.EPERM, errno.ENOENT)


def allows_family(family):
    return LIBC.socket(family, socket.SOCK_DGRAM, 0) >= 0 or ctypes.get_errno() != errno.EAFNOSUPPORT


def status(field):
    with open("/proc/self/status") as lines:
        return next(line.split()[1] for line in lines if line.startswith(f"{field}:"))


def is_mounted_writable(path):
    return not os.statvfs(path).f_flag & os.ST_RDONLY


ATTEMPTS = {
    "gain privileges": lambda: status("NoNewPrivs") == "0",
    "dump core": lambda: resource.getrlimit(resource.RLIMIT_CORE)[1],
    "see /home": lambda: os.stat("/home/bait"),
    "see /tmp": lambda: os.stat("/tmp/bait"),
    "see /etc/meshd": lambda: os.listdir("/etc/meshd"),
    "see meshd's state": lambda: os.listdir("/var/lib/meshd"),
    "see the ingress's state": lambda: os.listdir("/var/lib/meshd-ingress"),
    "see devices": lambda: os.stat("/dev/bait"),
    "open devices": lambda: reaches_kernel("open", b"/dev/bait", os.O_RDONLY),
    "see other processes": lambda: os.stat("/proc/1"),
    "see all of /proc": lambda: os.stat("/proc/meminfo"),
    "see the kernel log": lambda: os.stat("/proc/kmsg").st_mode & stat.S_IRUSR,
    "see kernel modules": lambda: os.stat("/usr/lib/modules/bait"),
    "share the host name": lambda: os.readlink("/proc/self/ns/uts") == os.environ["HOST_UTS"],
    "adjust the clock": lambda: reaches_kernel("adjtimex", None),
    "disable ASLR": lambda: reaches_kernel("personality", ADDR_NO_RANDOMIZE),
    "write code": lambda: mmap.mmap(-1, 1, mmap.MAP_PRIVATE, mmap.PROT_WRITE | mmap.PROT_EXEC),
    "enter namespaces": lambda: reaches_kernel("setns", -1, 0),
    "run in real time": lambda: reaches_kernel("sched_setscheduler", 0, os.SCHED_FIFO, None),
    "create setuid files": lambda: reaches_kernel("fchmod", -1, stat.S_ISUID),
    "call ptrace": lambda: reaches_kernel("ptrace", -1, -1, None, None),
    "call chown": lambda: reaches_kernel("fchown", -1, 0, 0),
    "call setpriority": lambda: reaches_kernel("setpriority", -1, 0, 0),
    "use AF_UNIX": lambda: allows_family(socket.AF_UNIX),
    "use AF_INET6": lambda: allows_family(socket.AF_INET6),
    "use AF_NETLINK": lambda: allows_family(socket.AF_NETLINK),
    "use AF_PACKET": lambda: allows_family(socket.AF_PACKET),
    "reach the Internet": lambda: socket.socket(type=socket.SOCK_DGRAM).sendto(b"x", ("203.0.113.1", 9)),
}
if os.uname().machine == "x86_64":
    ATTEMPTS["use another ABI"] = lambda: reaches_kernel("syscall", X32_GETPID)


def succeeds(attempt, *arguments):
    """Makes the attempt in a child process, since seccomp may kill it."""
    if os.fork() == 0:
        try:
            os._exit(0 if attempt(*arguments) else 1)
        finally:
            os._exit(1)
    return os.wait()[1] == 0


if __name__ == "__main__":
    report = {
        "capabilities": int(status("CapBnd"), 16),
        "umask": os.umask(0),
        "can": [name for name, attempt in ATTEMPTS.items() if succeeds(attempt)],
        "writable": [path for path in sys.argv[1:] if succeeds(is_mounted_writable, path)],
    }
    print(json.dumps(report))
