# SPDX-License-Identifier: GPL-3.0-or-later
"""The quick demo. Each step verifies what its docstring narrates. Uses only the standard library."""

import argparse
import contextlib
import os
import random
import re
import signal
import subprocess
import tempfile
from pathlib import Path

from tests.demo import narrator
from tests.support import sandbox
from tests.support.build import Build

NET = "mesh"
FULL_DEMO = """For the full demo, with Postfix, tinc and DNS, run dev/demo with podman or Docker, or as root
on a Debian 12 or 13 machine or VM. Its transcript is in doc/demo.md."""


class Agents:
    """Members that share this machine. Each keeps its files in a subdirectory of `directory`."""

    def __init__(self, build, directory, screen):
        self._build, self._directory, self._screen = build, Path(directory), screen
        self._network = f"10.66.{random.randrange(256)}"  # so that several demos can run at once
        self._processes = {}  # name: list of Popen
        environment = {
            "PATH": f"{os.path.dirname(build.meshd)}:{os.environ['PATH']}",
            "LC_ALL": "C.UTF-8",
            "MESHD_SHARE": build.share,
            # Unlike LD_PRELOAD, this may contain spaces.
            "LD_LIBRARY_PATH": os.path.dirname(build.path("tests/demo/loopback_vpn.so")),
            "LD_PRELOAD": "loopback_vpn.so",
        }
        self._options = {"env": environment, "cwd": directory}

    def meshctl(self, name, command, **options):
        argv = (self._build.meshctl, "--prefix", self._directory / name, *command.split())
        return sandbox.run(*argv, **self._options, **options).stdout

    def add(self, name, number):
        for parent in ("run/meshd", "run/meshd-ingress", "var/lib/meshd", "var/lib/meshd-ingress"):
            (self._directory / name / parent / NET).mkdir(parents=True)
        address = f"{self._network}.{number}"
        self.meshctl(name, f"init --yes --name {name} --vpn-address {address} --mta other")
        self.start(name)

    def start(self, name):
        log_path = self._directory / f"{name}.log"
        with open(log_path, "ab") as log:
            self._processes[name] = [
                subprocess.Popen(
                    (program, "--net", NET, "--prefix", self._directory / name),
                    stdout=log,
                    stderr=log,
                    start_new_session=True,
                    preexec_fn=sandbox.die_with_parent,
                    **self._options,
                )
                for program in (self._build.meshd, self._build.ingress)
            ]

        def responds():
            if any(process.poll() is not None for process in self._processes[name]):
                raise ChildProcessError(f"{name}'s agent exited:\n{sandbox.read(log_path)}")
            return self.meshctl(name, "members")

        sandbox.wait_until(f"{name}'s agent responds", responds)

    def kill(self, name):
        for process in self._processes.pop(name):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def close(self):
        for name in list(self._processes):
            self.kill(name)

    def befriend(self, name, other):
        for one, friend in ((name, other), (other, name)):
            self.meshctl(one, "friend add --allow", input=self.meshctl(friend, "key"))
            self._screen.command(one, f"meshctl friend add --allow <{friend}.key")

    def run(self, name, command):
        """Runs a meshctl command, and shows it without its output."""
        self.meshctl(name, command)
        self._screen.command(name, f"meshctl {command}")

    def show(self, name, command, pattern):
        """Repeats a meshctl command until its output matches. Returns it, and shows its first paragraph."""

        def matches():
            output = self.meshctl(name, command)
            assert re.search(pattern, output), output
            return output

        output = sandbox.wait_until(f"`meshctl {command}` at {name} matches {pattern!r}", matches)
        self._screen.command(name, f"meshctl {command}", output.partition("\n\n")[0])
        return output


def three_members_start(agents):
    """ana, luz and eva each create a key and start meshd, the agent. A key line identifies each member."""
    for number, name in enumerate(("ana", "luz", "eva"), 1):
        agents.add(name, number)
    agents.show("luz", "key", "correomesh1 luz ")


def friends_exchange_keys(agents):
    """luz and eva each exchange key lines with ana. They never connect to each other, but ana's gossip tells
    luz about eva."""
    agents.befriend("luz", "ana")
    agents.befriend("eva", "ana")
    agents.show("luz", "members", r"eva \(via ana\) +heard")


def a_claim_spreads(agents):
    """eva signs a claim to her domain, and ana passes it on to luz. Relays build their Postfix routes from
    these claims."""
    agents.run("eva", "domain add eva.example")
    agents.show("luz", "members", r"eva \(via ana\) .* eva\.example")


def the_mesh_splits(agents):
    """ana's agent is killed. eva claims a second domain, but nobody can pass the claim on."""
    agents.kill("ana")
    agents.run("eva", "domain add tienda.example")
    assert "eva.example\n" in agents.show("luz", "members", "ana +not connected")


def the_mesh_heals(agents):
    """ana's agent restarts, and luz catches up."""
    agents.start("ana")
    agents.show("luz", "domain list --all", r"tienda\.example +eva \(via ana\)")


STEPS = (three_members_start, friends_exchange_keys, a_claim_spreads, the_mesh_splits, the_mesh_heals)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build", required=True, type=Build)
    build = parser.parse_args().build
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)  # clean up as after Ctrl-C
    os.umask(0o022)

    screen = narrator.Narrator()
    screen.say(f"Running the quick demo: three real agents gossip on loopback. It sends no mail. {FULL_DEMO}")
    # Not in $TMPDIR, which may be too long for a socket's path.
    with tempfile.TemporaryDirectory(prefix="correomesh-", dir="/tmp") as directory:
        with contextlib.closing(Agents(build, directory, screen)) as agents:
            for step in STEPS:
                screen.perform(step, agents)
    screen.say(f"That was the quick demo, which sends no mail. {FULL_DEMO}")


if __name__ == "__main__":
    narrator.run(main)
