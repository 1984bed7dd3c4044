# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the lab's systemctl waits. The services are scripts that take a second for each step."""

import os

import pytest

from tests.support.machine import Machine
from tests.support.sandbox import wait_until

pytestmark = pytest.mark.sandbox(seconds=20)

PRELUDE = """#!/usr/bin/python3
import os, signal, socket, subprocess, time
from pathlib import Path

def notify(message):
    address = os.environ["NOTIFY_SOCKET"].replace("@", "\\0")
    socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM).sendto(message, address)
"""

NAME_SERVER = """
notify(b"STATUS=loading")
if not os.fork():
    signal.signal(signal.SIGTERM, lambda *_: time.sleep(1))
    time.sleep(1)
    Path("/run/child").write_text(str(os.getpid()))
    notify(b"READY=1")
signal.pause()
"""

# Neither listens nor completes a reload until /run/proceed exists.
RELAY = """
def delay():
    while not os.path.exists("/run/proceed"):
        time.sleep(0.1)
    time.sleep(1)

signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGHUP])
child = subprocess.Popen(["/usr/local/bin/smtpd", "infinity"])
delay()
Path("/run/done").touch()
listener = socket.create_server(("127.0.0.1", 25))
signal.sigwait([signal.SIGHUP])
delay()
Path("/run/done").touch()
child.kill()
child.wait()
signal.pause()
"""
RELAY_UNIT = "meshd-relay@test"


@pytest.fixture(scope="module")
def machine():
    machine = Machine("ana", "mail.ana.example")
    machine.write("/usr/local/sbin/nsd", PRELUDE + NAME_SERVER, 0o755)
    machine.write("/usr/local/sbin/master", PRELUDE + RELAY, 0o755)
    machine.write("/usr/local/share/meshd/instance/run.sh", "exec master\n")
    machine.write("/usr/local/bin/meshctl", '#!/bin/sh\n[ "$1" = --net ] || systemctl "$@"\n', 0o755)
    machine.sh("mkdir -p /etc/meshd-relay/test; ln -s /bin/sleep /usr/local/bin/smtpd")
    machine.sh("ln -s /dev/null /etc/systemd/system/meshd-relay-guard@.service")
    return machine


@pytest.mark.parametrize("caller", ["systemctl", "meshctl"])
def test_start_waits_for_the_notification_and_stop_for_all_processes(machine, caller):
    child = machine.sh(f"rm -f /run/child; {caller} start nsd && cat /run/child")
    machine.sh(f"kill -0 {child} && {caller} stop nsd && ! kill -0 {child}")


def test_start_ends_the_processes_left_by_a_crash(machine):
    child = machine.sh("systemctl start nsd && cat /run/child && kill -9 $(cat /run/nsd.pid)")
    wait_until("it has crashed", lambda: machine.sh("! systemctl is-active nsd"))
    machine.sh(f"systemctl start nsd && ! kill -0 {child} && systemctl stop nsd")


def test_start_fails_if_the_service_exits_before_it_is_ready(machine):
    machine.write("/usr/local/sbin/unbound", "#!/bin/sh\nsleep 1; echo bad configuration\n", 0o755)
    assert "bad configuration" in machine.sh("! systemctl start unbound")


def test_a_test_waits_until_a_start_or_reload_has_taken_effect(machine):
    machine.sh("touch /run/proceed")
    for verb in ("restart", "reload"):
        machine.sh(f"rm -f /run/done; systemctl {verb} {RELAY_UNIT} && ls /run/done")


def test_meshctl_does_not_wait_for_that_but_the_test_that_runs_it_does(machine):
    for verb in ("restart", "reload"):
        machine.sh(f"rm -f /run/done /run/proceed; meshctl {verb} {RELAY_UNIT} && touch /run/proceed")
        assert os.path.exists(machine.path("/run/done"))
        assert "gave up" not in machine.read(f"/var/log/{RELAY_UNIT}.log")
