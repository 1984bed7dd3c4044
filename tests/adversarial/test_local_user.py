# SPDX-License-Identifier: GPL-3.0-or-later
"""A local user who can read a relay's status must not be able to read its keys or stop its services."""

import contextlib
import json
import re

import pytest

from tests.support.community import RELAY
from tests.support.machine import Machine
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import NET

pytestmark = [pytest.mark.sandbox(seconds=60), pytest.mark.ordered]

ETC, VAR = f"/etc/meshd/{NET}", f"/var/lib/meshd/{NET}"
OUR_PATHS = "/etc/meshd* /etc/tinc /var/lib/meshd* /var/spool/meshd* /run/meshd*"
AS_USER = "setpriv --reuid nobody --regid nogroup --groups meshd"


@pytest.fixture(scope="module")
def rosa(build):
    """A relay with a managed VPN and a pending MX key. Its mail server is on another machine."""
    rosa = Machine("rosa", "rosa.test")
    rosa.install(build)
    rosa.sh(
        f"meshctl --net {NET} init --yes --name rosa --vpn tinc --public-address 203.0.113.1 "
        "--test-networks 203.0.113.0/24 --relay yes --pool pool.test --outbound-limit 10"
    )
    rosa.sh("postconf -e inet_interfaces=loopback-only")
    rosa.sh("meshctl config set home 192.0.2.1 25; meshctl domain add rosa.test")
    rosa.sh("meshctl setup relay --yes && meshctl setup mx-key --yes")
    return rosa


def readable_secrets(rosa):
    secrets = rosa.sh(f"grep -rlE -D skip 'PRIVATE KEY|^[0-9a-f]{{64}}$' {OUR_PATHS}", check=False).split()
    assert {f"{ETC}/{name}" for name in ("key", "tls.pem", "mx.pem", "mx-next.pem")} <= set(secrets)
    return rosa.sh(f"find {' '.join(secrets)} -exec {AS_USER} test -r {{}} ';' -print").split()


def test_status_reader_cannot_read_keys(rosa):
    """SPEC 12.2"""
    assert "rosa" in rosa.sh(f"{AS_USER} meshctl status", check=False)
    assert readable_secrets(rosa) == []


LOCK_EVERYTHING = """
import fcntl, os, sys, time
for path in sys.argv[1:]:
    try:
        descriptor = os.open(path, os.O_RDONLY | os.O_NONBLOCK)
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        fcntl.lockf(descriptor, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError:
        pass
print("ready", flush=True)
time.sleep(600)
"""

LISTEN = """
import ctypes, socket, sys, time
ctypes.CDLL(None).prctl(15, b'x",pid=1,fd=1))')  # PR_SET_NAME
listener = socket.create_server(("::", int(sys.argv[1])), family=socket.AF_INET6, dualstack_ipv6=True)
print("ready", flush=True)
time.sleep(600)
"""


@contextlib.contextmanager
def user_runs(rosa, program, arguments):
    """Runs a Python program as the user, until the block ends. Yields its PID."""
    rosa.write("/tmp/user.py", program)
    rosa.write("/tmp/user.log", "")
    pid = rosa.sh(
        f"{AS_USER} /usr/bin/python3 /tmp/user.py {arguments} >/tmp/user.log 2>&1 & echo $!"
    ).strip()
    try:
        wait_until("the user's program is ready", lambda: "ready" in rosa.read("/tmp/user.log"))
        yield pid
    finally:
        rosa.sh(f"kill {pid}")


def test_user_file_locks_block_no_service(rosa):
    other = "meshctl --prefix /tmp/other"
    rosa.sh(f"{other} --net {NET} init --yes --name eva --vpn tinc --public-address 8.8.8.8 --pool pool.test")
    rosa.sh(f"rm {VAR}/tables/probe.lmdb; meshctl config set pool pool2.test")  # so that meshd creates one
    wait_until("the table is back", lambda: rosa.sh(f"ls {VAR}/tables/probe.lmdb"))
    rosa.sh(f"setpriv --reuid postfix --regid postfix --clear-groups cat {VAR}/tables/*.lmdb >/dev/null")
    with user_runs(rosa, LOCK_EVERYTHING, f"$(find {OUR_PATHS})"):
        rosa.sh("timeout 60 meshctl config set pool pool.test")
        rosa.sh(f"{other} key | timeout 60 meshctl friend add")
        rosa.sh(f"timeout 60 systemctl restart {RELAY} meshd@{NET}")
        probe = f"postmap -s lmdb:{VAR}/tables/probe"
        wait_until("meshd has written its tables", lambda: ".pool.test" in rosa.sh(probe))
        rosa.sh("timeout 60 meshctl block eva")


def test_no_user_can_write_to_our_directories(rosa):
    find = f"find {OUR_PATHS} ! -type s ! -type l -exec {AS_USER} test -w {{}} ';' -print 2>&1"
    lines = rosa.sh(find, check=False).splitlines()
    # meshd can rename its temporary files while find is running.
    assert [line for line in lines if not re.search(r"\.new\b.*No such file or directory", line)] == []


def test_user_holding_outbound_port_does_not_close_port_25(rosa):
    def relays_ports():
        return set(re.findall(r':(\d+) .*"master"', rosa.sh("ss -Hlntp src 0.0.0.0")))

    rosa.sh(f"systemctl stop {RELAY}")
    with user_runs(rosa, LISTEN, "2587"):
        rosa.sh(f"systemctl start {RELAY}")
        assert relays_ports() == {"25"}
    wait_until("the port is free", lambda: not rosa.sh("ss -Hlnt 'sport = :2587'"))
    rosa.sh("meshctl relay-config")
    wait_until("the relay has both ports", lambda: relays_ports() == {"25", "2587"})


def test_process_name_cannot_inject_into_fix(rosa):
    rosa.sh(f"systemctl stop meshd@{NET}")
    with user_runs(rosa, LISTEN, "10655") as pid:
        assert re.findall(r"  kill (.*)", rosa.sh("meshctl doctor", check=False)) == [pid]


def test_file_name_cannot_inject_into_fix(rosa):
    """The user created the file while the directory was writable."""
    rosa.sh(f"install -o nobody /dev/null '{ETC}/x;>owned'")
    (fact,) = [
        each
        for each in json.loads(rosa.sh("meshctl --json --explain doctor", check=False))
        if each["code"] == "wrong_permissions"
    ]
    rosa.sh(f"cd /tmp; {fix_commands(fact['remedy'])[0]}")
    rosa.sh(f"test ! -e /tmp/owned && test -O '{ETC}/x;>owned'")
