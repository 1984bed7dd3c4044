# SPDX-License-Identifier: GPL-3.0-or-later
"""The sandbox for tests with real servers: new PID, mount, network and UTS namespaces.

When the sandbox's PID 1 exits for any reason, the kernel kills all other processes in it and releases its
networks, mounts and files, so tests need no cleanup.

Without root, a user namespace is added in which root is the only user. That is enough for tests marked
`namespaces`, which need a private network but neither a second user nor overlay().

The host's files remain visible and writable. Call overlay() or tmpfs() on a directory before writing to it,
or use machine.Machine, which does this for you.
"""

import ctypes
import os
import signal
import subprocess
import time

SCRATCH = "/dev/shm/sandbox"  # in memory, world-readable, and private to the sandbox
WAIT_SECONDS = 120  # default limit of wait_until(); generous, since it only matters when a test fails
COMMAND_SECONDS = 300

clock = time  # the machines' monotonic() and sleep(); the `fast_clock` fixture replaces it

_NEW_NAMESPACES = 0x20000000 | 0x00020000 | 0x40000000 | 0x04000000  # CLONE_NEWPID, NEWNS, NEWNET, NEWUTS
_NEW_USER_NAMESPACE = 0x10000000
_PR_SET_PDEATHSIG = 1
_ETC_FILES = "alternatives group hosts iproute2 ld.so.cache nsswitch.conf passwd protocols ssl/openssl.cnf"
_libc = ctypes.CDLL(None, use_errno=True)
_diagnostics = []


# --- namespaces ---


def enter():
    """Continues the program in a new sandbox. The process must be single-threaded.

    Returns in a grandchild. The original process waits and exits with the grandchild's status; killing it
    destroys the sandbox. The return value is the host PID of the sandbox's PID 1, for nsenter.
    """
    caller = os.getpid()
    if os.geteuid() != 0:
        _become_root_in_user_namespace()
    if _libc.unshare(_NEW_NAMESPACES) != 0:
        raise OSError(ctypes.get_errno(), "cannot create namespaces")
    if first := os.fork():
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        _reap_until(first)

    die_with_parent()
    with open("/proc/self/status", encoding="utf-8") as status:  # still the host's /proc
        if f"\nPPid:\t{caller}\n" not in status.read():
            os._exit(1)  # the caller was killed before die_with_parent()
    first = int(os.readlink("/proc/self"))
    if worker := os.fork():
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        _reap_until(worker)

    os.umask(0o022)
    os.environ["PATH"] = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    run("mount", "--make-rprivate", "/")
    run("mount", "-t", "proc", "proc", "/proc")
    run("mount", "-t", "tmpfs", "-o", "mode=1777", "sandbox", "/dev/shm")
    run("ip", "link", "set", "lo", "up")
    os.mkdir(SCRATCH)
    return first


def _become_root_in_user_namespace():
    maps = {"setgroups": "deny", "uid_map": f"0 {os.geteuid()} 1", "gid_map": f"0 {os.getegid()} 1"}
    if _libc.unshare(_NEW_USER_NAMESPACE) != 0:
        raise OSError(ctypes.get_errno(), "cannot create a user namespace: allow them, or run this as root")
    for name, text in maps.items():
        with open(f"/proc/self/{name}", "w", encoding="ascii") as file:
            file.write(text)


def die_with_parent():
    """Makes the kernel kill this process when its parent exits."""
    _libc.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)


def _reap_until(child):
    """Reaps orphans, as the first process of a namespace must. Exits with the status of `child`."""
    while True:
        pid, status = os.wait()
        if pid == child:
            os._exit(os.waitstatus_to_exitcode(status) & 0xFF)


def _assert_inside():
    assert os.path.isdir(SCRATCH), "this would change the host: mark the test with pytest.mark.sandbox"


def overlay(*paths, layers=()):
    """Keeps writes to these directories in the sandbox. `layers` are directories to show on top of them."""
    _assert_inside()
    for path in paths:
        upper = f"{SCRATCH}/overlay-{time.monotonic_ns()}"
        os.mkdir(upper)
        os.mkdir(f"{upper}.work")
        original = os.stat(path)
        os.chown(upper, original.st_uid, original.st_gid)
        os.chmod(upper, original.st_mode)
        lower = ":".join(map(str, (*layers, path)))
        options = f"lowerdir={lower},upperdir={upper},workdir={upper}.work"
        run("mount", "-t", "overlay", "overlay", "-o", options, path)


def tmpfs(*paths):
    """Mounts an empty tmpfs over each directory."""
    _assert_inside()
    for path in paths:
        run("mount", "-t", "tmpfs", "-o", "mode=0755", "sandbox", path)


def minimal_etc():
    """Mounts a writable /etc containing only the files that our programs and common tools need."""
    _assert_inside()
    copy = f"{SCRATCH}/minimal-etc"
    os.mkdir(copy)
    present = [name for name in _ETC_FILES.split() if os.path.exists(f"/etc/{name}")]
    run("cp", "-RH", "--parents", *present, copy, cwd="/etc")
    run("mount", "--bind", copy, "/etc")


def add_addresses(*addresses):
    """Adds addresses to the loopback interface so that one host can act as several."""
    _assert_inside()
    for address in addresses:
        run("ip", "address", "add", address, "dev", "lo", *(["nodad"] if ":" in address else []))


# --- commands, files, waiting ---


def run(*argv, check=True, **options):
    """Runs a program and returns the CompletedProcess. Its stdout is text and includes stderr.

    With `check`, a nonzero status raises an AssertionError that quotes the output.
    """
    if options.get("input") is None:
        options = {"stdin": subprocess.DEVNULL, **options}
    options = {"timeout": COMMAND_SECONDS, "encoding": "utf-8", "errors": "replace", **options}
    done = subprocess.run(argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False, **options)
    if check and done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, argv))}: status {done.returncode}: {done.stdout.strip()}")
    return done


def read(path):
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


def write(path, text, mode=0o644):
    """Writes a file, and creates its directory if necessary."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    os.chmod(path, mode)


def replace(path, text):
    """Like write(), but atomic, for a file that a running daemon reads."""
    write(f"{path}.new", text)
    os.rename(f"{path}.new", path)


def wait_until(what, predicate, seconds=WAIT_SECONDS, interval=0.3):
    """Polls `predicate` until it returns a true value, and returns that value.

    An AssertionError in the predicate means "not yet"; the last one is quoted on timeout. `what` completes
    the sentence "waiting until ...".
    """
    __tracebackhide__ = True
    deadline = clock.monotonic() + seconds
    while True:
        is_last_try = clock.monotonic() > deadline
        seen = ""
        try:
            if result := predicate():
                return result
        except AssertionError as error:
            seen = f": {error}"
        if is_last_try:
            raise AssertionError(f"timed out after {seconds} s waiting until {what}{seen}")
        clock.sleep(interval)


def kill(*criteria):
    """Kills the processes that match pgrep's `criteria`, and waits until their parents have reaped them.

    Until then, a parent may hand a new connection to a child that is about to die.
    """
    _assert_inside()
    pids = run("pgrep", *criteria).stdout.split()
    run("kill", "-KILL", *pids, check=False)  # an idle process may have just exited
    wait_until("they are gone", lambda: set(pids).isdisjoint(os.listdir("/proc")), interval=0.02)


# --- diagnostics ---


def on_failure(describe):
    """Registers a function that returns text for the report of a failed test, such as the end of a log."""
    _diagnostics.append(describe)


def show_logs_on_failure(*paths, lines=40):
    """Adds the tail of each file, if it exists, to failure reports."""
    on_failure(lambda: run("tail", "-v", "-n", str(lines), *paths, check=False).stdout)


def diagnostics():
    """Returns the combined output of the functions registered with on_failure()."""
    return "\n".join(describe() for describe in _diagnostics)
