# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshd --guard-port` between two scripted servers that share port 25 (SPEC 8.7). BPF needs root."""

import contextlib
import os
import socket
import subprocess
import sys

import pytest

from tests.support import sandbox
from tests.support.sandbox import wait_until

pytestmark = pytest.mark.sandbox(seconds=80)

IPV4, IPV6 = "10.66.0.1", "fd66::1"
QUEUE, LOG = f"{sandbox.SCRATCH}/var/spool/meshd-relay/test", f"{sandbox.SCRATCH}/guard.log"
WILDCARDS = ("0.0.0.0:25", ":::25")
CONNECTIONS = 30
SERVER = """
import select, socket, sys
listeners = []
for host, _, port in (each.rpartition(":") for each in sys.argv[2:]):
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    listeners.append(socket.create_server((host, int(port)), family=family, reuse_port=True))
print(flush=True)
while True:
    with select.select(listeners, [], [])[0][0].accept()[0] as client:
        client.send(sys.argv[1].encode())
"""


@pytest.fixture(scope="module", autouse=True)
def machine():
    sandbox.add_addresses(IPV4, IPV6)
    os.makedirs(f"{QUEUE}/pid")
    sandbox.show_logs_on_failure(LOG)


@pytest.fixture
def start():
    """Returns a function that starts a process, which is killed after the test."""
    with contextlib.ExitStack() as stack:

        def start(*argv, **options):
            process = stack.enter_context(subprocess.Popen(argv, **options))
            stack.callback(process.kill)
            return process

        yield start


@pytest.fixture
def serve(start):
    """Returns a function that starts a server, which sends its name to each client."""

    def serve(name, *endpoints):
        directory = QUEUE if name == "relay" else "/"
        server = start(sys.executable, "-c", SERVER, name, *endpoints, cwd=directory, stdout=subprocess.PIPE)
        server.stdout.readline()
        if name == "relay":
            sandbox.write(f"{QUEUE}/pid/master.pid", f"{server.pid:32}\n")
        return server

    return serve


@pytest.fixture
def guard(build, start):
    with open(LOG, "w") as log:
        return start(build.meshd, "--prefix", sandbox.SCRATCH, "--net", "test", "--guard-port", stderr=log)


def answering(address, port=25):
    """Returns the names of the servers that accept connections on this address and port."""

    def connect():
        try:
            with socket.create_connection((address, port)) as connection:
                return connection.recv(99).decode()
        except ConnectionError:
            return "nobody"

    return {connect() for _ in range(CONNECTIONS)}


def wait_for_log(text):
    wait_until(f"the guard logs: {text}", lambda: text in sandbox.read(LOG).rstrip().split("\n")[-1], 180)


def end(process):
    process.kill()
    process.wait()


@pytest.mark.parametrize("endpoints", [WILDCARDS, (f"{IPV4}:25", f"{IPV6}:25")])
def test_relay_gets_every_connection_while_the_port_is_shared(guard, serve, endpoints):
    serve("relay", "127.0.0.1:27", *WILDCARDS, "0.0.0.0:2587")
    other = serve("other", *endpoints, "127.0.0.1:25", "::1:25", "0.0.0.0:26")
    wait_for_log("loaded")
    assert answering(IPV4) == answering(IPV6) == {"relay"}
    assert answering("127.0.0.1") == answering("::1") == answering(IPV4, 26) == {"other"}
    assert sandbox.read(LOG).count("loaded") == 1
    end(other)
    serve("other", *endpoints)
    assert answering(IPV4) == {"relay"}


def test_port_is_closed_while_the_relay_starts_or_restarts(guard, serve):
    serve("other", *WILDCARDS)
    for _ in range(2):
        wait_for_log("waiting for the relay")
        assert answering(IPV4) == answering(IPV6) == {"nobody"}
        relay = serve("relay", *WILDCARDS)
        wait_for_log("loaded")
        assert answering(IPV4) == answering(IPV6) == {"relay"}
        end(relay)
    assert "removed" not in sandbox.read(LOG)


def test_other_server_gets_the_port_if_the_relay_stays_down(guard, serve):
    other = serve("other", *WILDCARDS)
    relay = serve("relay", *WILDCARDS)
    serve("third", *WILDCARDS)
    wait_for_log("loaded")
    end(relay)
    sandbox.write(f"{QUEUE}/pid/master.pid", f"{other.pid}\n")  # simulates PID reuse
    wait_for_log("removed: the relay has stopped")
    assert answering(IPV4) == {"other", "third"}
    serve("relay", *WILDCARDS)
    wait_for_log("loaded")
    assert answering(IPV4) == {"relay"}


def test_filter_is_removed_when_guard_exits(guard, serve):
    serve("relay", *WILDCARDS)
    serve("other", *WILDCARDS)
    wait_for_log("loaded")
    end(guard)
    wait_until("both servers answer", lambda: answering(IPV4) == {"relay", "other"})


def test_filter_follows_a_new_master(guard, serve):
    serve("other", f"{IPV4}:25")
    old = serve("relay", *WILDCARDS)
    wait_for_log("loaded")
    serve("relay", *WILDCARDS)
    end(old)
    wait_until("the new master answers", lambda: answering(IPV4) == {"relay"})
    assert "removed" not in sandbox.read(LOG)


def test_redirects_to_relay_that_could_not_bind_port_25(guard, serve):
    serve("other", *WILDCARDS)
    serve("relay", "0.0.0.0:2587", "127.0.0.1:27")
    sandbox.write(f"{QUEUE}/port-taken", "")
    wait_for_log("loaded")
    assert (answering(IPV4), answering(IPV6)) == ({"relay"}, {"nobody"})
    os.remove(f"{QUEUE}/port-taken")
    serve("relay", *WILDCARDS)
    wait_until("the relay has IPv6 too", lambda: answering(IPV6) == {"relay"})


def test_guard_logs_missing_privileges(build, start, serve):
    serve("relay", *WILDCARDS)
    serve("other", *WILDCARDS)
    argv = (build.meshd, "--prefix", sandbox.SCRATCH, "--net", "test", "--guard-port")
    with open(LOG, "w") as log:
        start("setpriv", "--bounding-set=-bpf,-sys_admin", *argv, stderr=log)
    wait_for_log("cannot load the filter for port 25: Operation not permitted")
    assert answering(IPV4) == {"relay", "other"}
