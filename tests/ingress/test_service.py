# SPDX-License-Identifier: GPL-3.0-or-later
"""The ingress as a service: startup, shutdown, listeners and status reports."""

import json
import os
import signal
import socket
import subprocess

import pytest

from tests.ingress import rig
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=15)


def status():
    return json.loads(rig.STATUS.read_text())


def wait_for_end(home):
    process, home.process = home.process, None
    return process.wait(timeout=60)


@pytest.fixture
def log(installed):
    """A function that returns this test's log output. Request this fixture before `home`."""
    sandbox.write(installed.log, "")
    return lambda: sandbox.read(installed.log)


def test_command_line_options(home):
    def run(*options):
        done = sandbox.run(home.program, *options, check=False)
        return done.returncode, done.stdout.split()[0]

    assert (run("--version"), run("--help")) == ((0, "meshd-ingress"), (0, "usage:"))
    assert run() == run("--net", "../x") == run("--net", "test", "surplus") == (2, "usage:")
    assert run("--net", "other")[0] == 1


def test_server_port_never_comes_from_the_files_of_the_ingress(home):
    """Root builds its routing rule from this port, so it falls back only on its own copy."""

    def server_port():
        return sandbox.run(home.program, "--net", "test", "--server-port").stdout.split()[-1]

    port = server_port()
    copy = rig.STATE / "last-valid/meshd.conf"
    settings = [line for line in copy.read_text().splitlines() if not line.startswith("home ")]
    copy.write_text("\n".join([*settings, "home localhost 2626\n"]))
    (rig.ETC / "meshd.conf").write_text("nonsense\n")
    assert server_port() == port != "2626"


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_stops_on_signal_and_restores_counters(log, home, server, number):
    relay = home.connect()
    assert relay.send().startswith("250")
    canary = f"\r\nmesh-canary {rig.canary_token('ana')}".encode()
    assert relay.send(canary, to="<mesh-canary@luz.test>").startswith("250")
    home.process.send_signal(number)
    assert wait_for_end(home) == 0
    assert "started" in log() and "message delivered {" in log() and log().endswith("stopped\n")
    last = status()
    assert not last["is_listening"] and last["counts"][-1]["canary_hours"]
    home.start(keeps_status=True)
    assert all(status()[field] == last[field] for field in ("counts", "canaries", "kept_last_s"))


def test_counters_survive_reboot_and_are_saved_only_when_changed(home, server):
    def reboot():
        home.process.terminate()
        assert wait_for_end(home) == 0
        rig.STATUS.unlink()
        saved = rig.SAVED_STATUS.stat().st_ctime_ns
        home.start(keeps_status=True)
        home.wait_for_first_probes()
        return saved

    home.wait_for_first_probes()
    assert home.connect().send().startswith("250")
    assert reboot() == reboot()
    assert [count["messages"] for count in status()["counts"]] == [1]


def test_probes_and_repeat_canaries_do_not_write_to_disk(home, server):
    def send_canary():
        token = rig.canary_token("ana")
        body = f"\r\nmesh-canary {token}".encode()
        assert home.connect().send(body, to="<mesh-canary@luz.test>").startswith("250")
        sandbox.wait_until("it is listed", lambda: token in rig.STATUS.read_text(), interval=0.02)

    def disk():
        return {path: path.stat().st_ctime_ns for path in (rig.STATE, *rig.STATE.rglob("*"))}

    def is_spared():  # can fail at the start of a new hour
        before = disk()
        send_canary()
        rig.probe_again(home)
        return disk() == before

    first = disk()
    send_canary()
    assert disk()[rig.STATE / "quarantine/tmp"] != first[rig.STATE / "quarantine/tmp"]
    assert is_spared() or is_spared() or is_spared()


def test_writes_status_to_disk_without_runtime_directory(home):
    sandbox.wait_until("the status is saved", rig.SAVED_STATUS.exists, interval=0.02)
    home.stop()
    rig.STATUS.parent.rename("/run/away")
    try:
        home.process = subprocess.Popen([home.program, "--net", "test"], stderr=subprocess.DEVNULL)
        sandbox.wait_until(
            "the port is open", lambda: json.loads(rig.SAVED_STATUS.read_text())["is_listening"]
        )
    finally:
        os.rename("/run/away", rig.STATUS.parent)


def test_exits_under_systemd_when_routing_rule_is_lost(log, home, monkeypatch):
    monkeypatch.setenv("NOTIFY_SOCKET", "@systemd")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind("\0systemd")
        systemd.settimeout(60)
        home.stop()
        home.start()
        assert [systemd.recv(64) for _ in range(3)] == [b"WATCHDOG=1\n", b"READY=1\n", b"WATCHDOG=1\n"]
        assert home.connect().send().startswith("250")
        sandbox.run("ip", *"route flush table 109".split())
        assert wait_for_end(home) == 1
    assert log().count("routing rule missing") == 1


def test_moves_to_new_port_once_free(log, home):
    with socket.create_server((rig.HOME_VPN, 2600)):
        home.configure("ingress_port 2600")
        home.wait_for(is_listening=False, listen_reason="Address already in use")
    home.wait_for(is_listening=True, listen_reason="")
    assert (log().count("cannot listen for relays"), log().count("listening for relays")) == (1, 2)
    with pytest.raises(ConnectionRefusedError):
        home.connect()


def test_loads_new_tls_key_immediately_and_ignores_damaged_one(home):
    def shown():
        return home.connect().socket.getpeercert(binary_form=True)

    first = shown()
    (rig.ETC / "tls.pem").write_text("damaged")
    assert shown() == first
    output = sandbox.run(home.program, "--net", "test", check=False).stdout
    assert f"cannot read {rig.ETC}/tls.pem" in output
    home.own = rig.Certificate("luz", rig.ETC / "tls.pem")
    assert shown() != first


def test_each_state_of_the_server_is_reported_with_its_reply(log, home, server):
    def is_reported():
        home.connect().send()
        assert home.connect().command("NOOP").startswith(code)
        return (status()["server"], status()["server_reason"]) == (state, "".join(replies.values()))

    for replies, state, code in (
        ({"RCPT": "550 No"}, "no-postmaster", "451"),
        ({"MAIL": "450 Later"}, "defers", "451"),
        ({"MAIL": "554 Not you"}, "no-postmaster", "451"),
        ({"greeting": "554 No service"}, "defers", "451"),
        ({"EHLO": "421 Busy"}, "defers", "451"),
        ({"greeting": "421 Service unavailable"}, "defers", "451"),  # Postfix 3.10, if a milter is dead
        ({}, "ok", "250"),
    ):
        server.replies = replies
        sandbox.wait_until(f"the server is {state}", is_reported, interval=0.2)
    assert "mail server failed cause=no-postmaster" in log() and "mail server ok" in log()


def test_counts_deferred_senders_and_rejections(home, server):
    def counts():
        streaks = status()["streaks"]
        return [(streaks[kind]["count"], streaks[kind]["reason"]) for kind in ("deferred", "refused")]

    relay = home.connect()
    for server.replies in ({".": "451 A"}, {"RCPT TO:<luz": "450 B"}, {".": "554 C"}):
        relay.send(live=True)
    sandbox.wait_until("they are counted", lambda: counts() == [(1, "450 B"), (1, "554 C")], interval=0.02)


def test_recognizes_the_retry_of_a_deferred_message(home, server):
    relay = home.connect()
    for server.replies in ({".": "451 A"}, {".": "451 B"}):
        relay.send(live=True)
    sandbox.wait_until("both are recorded", lambda: status()["streaks"]["deferred"]["reason"] == "451 B")
    assert len(status()["streaks"]["waiting"]["entries"]) == 1


def test_sessions_leak_no_descriptors_or_files(log, home, server):
    def descriptors():
        return len(os.listdir(f"/proc/{home.process.pid}/fd"))

    home.wait_for_first_probes()
    before = descriptors()
    for server.replies in ({}, {".": "554 No"}):
        relay = home.connect()
        assert relay.send().startswith("250") and relay.command("QUIT").startswith("221")
        assert relay.read_reply() == ""
    assert rig.Relay(home.rosa).greeting == ""
    socket.create_connection((rig.HOME_VPN, 2525)).close()
    sandbox.wait_until("both are logged", lambda: "not-our-relay" in log() and "tls-handshake" in log())
    sandbox.wait_until("all descriptors are closed", lambda: descriptors() <= before, interval=0.02)
    assert not list(rig.STATE.glob("quarantine/tmp/*"))
