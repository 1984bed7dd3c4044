# SPDX-License-Identifier: GPL-3.0-or-later
"""Logging, startup and shutdown of a single meshd without peers."""

import itertools
import json
import os
import re
import shutil
import signal
import socket
import subprocess

import pytest

from tests.support import sandbox

pytestmark = [pytest.mark.namespaces(seconds=25), pytest.mark.ordered]

VPN_ADDRESS = "10.66.0.1"
ETC, VAR = f"{sandbox.SCRATCH}/etc/meshd/test", f"{sandbox.SCRATCH}/var/lib/meshd/test"
LOG = f"{sandbox.SCRATCH}/meshd.log"
SETTINGS = f"name ana\nvpn_address {VPN_ADDRESS}\nmta other\n"
SETTINGS += "pool mx.test.example\nresolvers 127.0.0.1\n"  # where nothing listens


def command(build):
    return [build.meshd, "--prefix", sandbox.SCRATCH, "--net", "test"]


@pytest.fixture(scope="module")
def meshd(build):
    """Starts meshd without its VPN address, and without the directory for its state."""
    files = {"meshd.conf": SETTINGS, "friends": "", "domains": "", "blocked": "", "key": "01" * 32 + "\n"}
    for name, text in files.items():
        sandbox.write(f"{ETC}/{name}", text)
    os.makedirs(f"{sandbox.SCRATCH}/run/meshd")
    sandbox.show_logs_on_failure(LOG)
    with open(LOG, "w", encoding="utf-8") as log:
        return subprocess.Popen(command(build), stderr=log, env={**os.environ, "MESHD_SHARE": build.share})


def replace_settings(text):
    """Replaces the file atomically. meshd would see a write followed by a chmod as two edits."""
    sandbox.write(f"{ETC}/meshd.conf.new", text)
    os.rename(f"{ETC}/meshd.conf.new", f"{ETC}/meshd.conf")


def wait_for_log(text):
    sandbox.wait_until(f"the log has {text!r}", lambda: text in sandbox.read(LOG), seconds=30)


def test_start_is_logged(meshd):
    wait_for_log("notice: started")


def test_logs_loss_and_return_of_vpn_address(meshd):
    wait_for_log(f"warning: VPN address missing address={VPN_ADDRESS}")
    sandbox.add_addresses(VPN_ADDRESS)
    wait_for_log(f"notice: VPN address restored address={VPN_ADDRESS}")
    assert f"{VPN_ADDRESS}:10655" in sandbox.run("ss", "-lnt").stdout


def test_state_db_that_cannot_be_written_is_logged_once(meshd):
    wait_for_log("error: state DB not written")
    os.makedirs(VAR)
    wait_for_log("notice: state DB recovered")
    assert sandbox.read(LOG).count("state DB not written") == 1


def test_job_that_keeps_failing_is_logged_once(meshd):
    wait_for_log("warning: job failed job=delegation failure=no-configured-resolver")
    assert sandbox.read(LOG).count("job=delegation") == 1


def test_logs_invalid_config_line_and_keeps_running(meshd):
    replace_settings("nonsense 1\n" + SETTINGS)
    wait_for_log(f'error: configuration rejected cause=unknown_setting reason="{ETC}/meshd.conf, line 1:')
    replace_settings(SETTINGS)
    wait_for_log("info: configuration reloaded")


def test_second_daemon_does_not_start(meshd, build):
    second = sandbox.run(*command(build), check=False)
    assert second.returncode == 1 and "control.sock" in second.stdout


def test_only_the_milters_group_may_report_a_deferred_domain(meshd):
    path = f"{VAR}/tables/milter/deferred.sock"
    for _ in ("the directory is created", "it was lost"):
        shutil.rmtree(f"{VAR}/tables", ignore_errors=True)
        os.makedirs(os.path.dirname(path))
        sandbox.wait_until(
            "the socket is ready", lambda: os.path.exists(path) and os.stat(path).st_mode & 0o777 == 0o660
        )
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as milter:
        for domain in (b"", b"no domain", b"x" * 300, b"shop.test"):
            milter.sendto(domain, path)
    wait_for_log("job=mx-here")


def test_ignores_sighup_without_changes_and_stops_on_sigterm(meshd):
    meshd.send_signal(signal.SIGHUP)
    meshd.send_signal(signal.SIGTERM)
    assert meshd.wait(timeout=30) == 0
    assert "notice: stopped" in sandbox.read(LOG)
    assert sandbox.read(LOG).count("configuration reloaded") == 1


def test_starts_with_last_valid_config_after_bad_edit(meshd, build):
    replace_settings("nonsense 1\n")
    with subprocess.Popen(command(build), stderr=subprocess.PIPE, text=True) as again:
        lines = itertools.takewhile(lambda line: "notice: started" not in line, again.stderr)
        assert any("configuration rejected" in line for line in list(lines))
        worker = sandbox.run(*command(build), "--job", "nonsense", check=False)
        again.terminate()
    assert again.returncode == 0 and worker.stdout == "no such job\n"


def test_log_follow_shows_history_and_survives_restart(meshd, build):
    meshctl, seen = [build.meshctl, *command(build)[1:]], f"{sandbox.SCRATCH}/followed"

    def events():
        return [line.split()[-1] for line in sandbox.read(seen).splitlines()]

    with subprocess.Popen(command(build), stderr=subprocess.DEVNULL) as third:
        try:
            sandbox.wait_until(
                "meshd responds", lambda: sandbox.run(*meshctl, "log", check=False).returncode == 0
            )
            # The first run started without a state directory.
            assert sandbox.run(*meshctl, "log", "started").stdout.count("started") == 3
            with open(seen, "w", encoding="utf-8") as output:
                follower = subprocess.Popen([*meshctl, "log", "-f", "started"], stdout=output)
            sandbox.wait_until("the follower prints them", lambda: len(events()) == 3)
        finally:
            third.terminate()
    with follower, subprocess.Popen(command(build), stderr=subprocess.DEVNULL) as fourth:
        try:
            sandbox.wait_until("the follower prints the next start", lambda: len(events()) > 3)
        finally:
            follower.terminate()
            fourth.terminate()
    assert events() == ["started"] * 4


def test_debug_log_shows_a_failed_job_without_its_output(meshd, build):
    replace_settings(SETTINGS + "log_level debug\n")
    with subprocess.Popen(command(build), stderr=subprocess.PIPE, text=True) as again:
        line = next(line for line in again.stderr if "job=delegation" in line)
        again.terminate()
        again.communicate()
    assert re.fullmatch(
        r"debug: job finished job=delegation subject=mx.test.example duration_ms=\d+ result=failed\n", line
    )


def test_notifies_systemd_of_start_and_stop(meshd, build):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind("\0systemd")
        systemd.settimeout(30)
        with subprocess.Popen(
            command(build), stderr=subprocess.DEVNULL, env={**os.environ, "NOTIFY_SOCKET": "@systemd"}
        ) as again:
            try:
                assert systemd.recv(64) == b"READY=1\n"
            finally:
                again.send_signal(signal.SIGINT)
        assert set(iter(lambda: systemd.recv(64), b"STOPPING=1\n")) <= {b"WATCHDOG=1\n"}


def test_command_line_options(meshd, build):
    def run(*options):
        done = sandbox.run(*command(build)[:3], *options, check=False)
        return done.returncode, done.stdout.removeprefix("cannot read ").split()[0]

    assert (run("--version"), run("--help")) == ((0, "meshd"), (0, "usage:"))
    assert run() == run("--net", "../x") == run("--net", "test", "surplus") == (2, "usage:")
    assert run("--net", "test2") == (1, f"{ETC}2/key:")


def test_exits_with_status_2_without_valid_config(meshd, build):
    sandbox.write(f"{ETC}/meshd.conf", "nonsense 1\n")
    sandbox.run("rm", "-rf", f"{VAR}/last-valid")
    assert sandbox.run(*command(build), check=False).returncode == 2  # RestartPreventExitStatus


def test_starts_and_warns_with_more_domains_than_fit_in_a_card(meshd, build):
    def status():
        output = sandbox.run(build.meshctl, *command(build)[1:], "--json", "status", check=False).stdout
        assert output.startswith("{"), output  # an error message comes first until meshd is ready
        return json.loads(output)

    def warnings():
        return [(each["code"], each.get("detail")) for each in status().get("warnings", [])]

    replace_settings(SETTINGS)
    sandbox.write(f"{ETC}/domains", "".join(f"{n:060}.{'a' * 60}.{'b' * 60}.test\n" for n in range(700)))
    with subprocess.Popen(command(build), stderr=subprocess.DEVNULL) as again:
        try:
            sandbox.wait_until("meshd warns", lambda: ("config_invalid", "over_limit") in warnings())
            assert len(status()["domains"]) == 700
            assert status()["config_error"]["code"] == "too_many_domains"
        finally:
            again.terminate()
