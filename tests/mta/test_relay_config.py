# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl relay-config` when a child process dies or Postfix is upgraded, and the relay's own probe."""

import os
from pathlib import Path

import pytest

from tests.mta import servers
from tests.support import dying
from tests.support.sandbox import read, run, wait_until, write

WRAPPERS = "/usr/local/wrappers"


def relay_config(variables):
    return run("meshctl", "--net", "libre", "relay-config", env=os.environ | variables, check=False)


def installed_files():
    paths = Path(servers.RELAY_ETC).iterdir()
    return {path.name: path.read_text() for path in paths if path.suffix != ".new"}


@pytest.mark.sandbox(seconds=40)
class TestRelayConfig:
    mta_class = servers.Relay

    def test_configuration_stays_intact(self, mta):
        mta.configure("helo_name relay.rosa.test")
        correct = installed_files()
        for variables in dying.environments(WRAPPERS):
            done = relay_config(variables)
            assert variables["VICTIM"] or done.returncode == 0, done.stdout
            assert installed_files() == correct, variables["VICTIM"]

    def test_reloads_after_previous_run_failed(self, relay):
        for name in ("main.cf", "master.cf"):
            path = f"{servers.RELAY_ETC}/{name}"
            write(path, read(path) + "# edited\n")
        text = read(path)
        variables = next(dying.environments(WRAPPERS)) | {"VICTIM": f"mv {path}.new {path}"}
        reloads = read(relay.log).count("reload -- ")
        assert relay_config(variables).returncode != 0
        write(path, text.removesuffix("# edited\n"))
        assert relay_config({}).returncode == 0
        wait_until("the relay reloads", lambda: read(relay.log).count("reload -- ") > reloads)

    def test_replaces_the_queue_manager_after_an_upgrade_of_postfix(self, relay):
        """The old queue manager cannot talk to the delivery agents of a new version."""

        def queue_managers():
            master = read(f"{servers.RELAY_QUEUE}/pid/master.pid").strip()
            return set(run("pgrep", "-P", master, "qmgr", check=False).stdout.split())

        upgraded = "/usr/local/upgraded"
        os.mkdir(upgraded)
        version = '[ "$2" != mail_version ] || exec echo 3.99'
        write(f"{upgraded}/postconf", f'#!/bin/sh\n{version}\nexec /usr/sbin/postconf "$@"\n')
        os.chmod(f"{upgraded}/postconf", 0o755)
        old = wait_until("the queue manager is running", queue_managers)
        reloads = read(relay.log).count("reload -- ")
        assert relay_config({"PATH": f"{upgraded}:{os.environ['PATH']}"}).returncode == 0
        wait_until("the relay reloads", lambda: read(relay.log).count("reload -- ") > reloads)
        wait_until("the old queue manager has exited", lambda: not old & queue_managers())

    def test_meshds_probe_passes_and_writes_nothing(self, relay):
        def files():
            return run("find", servers.RELAY_QUEUE, servers.VAR, "-type", "f,d", "-printf", "%p %C@\n").stdout

        relay.job("mta-probe")  # starts Postfix's daemons
        before = files()
        assert relay.job("mta-probe")["is_up"]
        assert files() == before and "to=<mesh-probe+" in read(relay.log)
