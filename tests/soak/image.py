# SPDX-License-Identifier: GPL-3.0-or-later
"""A member that runs the container image from dev/image under podman, with the documented options."""

import shutil

from tests.support import container
from tests.support.dnssec import ROOT_KEY
from tests.support.sandbox import wait_until
from tests.support.world import NET, ROOT_HINTS

VOLUME = "/var/spool/correomesh"  # on the machine's disk
_NAME = "correomesh"
_OPTIONS = "--network host --device /dev/net/tun --cap-add NET_ADMIN --cap-add NET_RAW --cap-add SYS_PTRACE"
_DAEMONS = ("meshd", "meshd-ingress", "meshd-relay", "tinc")


def install(machine, archive, relay_parameters):
    """Starts the container and points the machine's meshctl at it. Call dnssec.sign_world() first."""
    container.configure_podman(machine)
    shutil.copy(archive, machine.path("/tmp/image"))
    machine.sh("podman load --input /tmp/image && rm /tmp/image")
    volumes = f"-v {VOLUME}:/data -v {ROOT_KEY}:{ROOT_KEY}:ro -v {ROOT_HINTS}:{ROOT_HINTS}:ro"
    machine.sh(f"mkdir {VOLUME} && podman run -d --name {_NAME} {_OPTIONS} {volumes} localhost/correomesh")
    wait_until("the container is ready", lambda: "meshctl init" in machine.run("podman", "logs", _NAME))
    append = ("tee", "-a", "/usr/share/meshd/instance/main.cf")
    machine.run("podman", "exec", "-i", _NAME, *append, input="\n".join((*relay_parameters, "")))
    machine.write("/usr/local/bin/meshctl", f'#!/bin/sh\nexec podman exec {_NAME} meshctl "$@"\n', 0o755)


def kill(machine):
    machine.sh(f"podman kill {_NAME} && podman wait {_NAME}")


def start(machine):
    machine.sh(f"podman start {_NAME}")


def kill_daemon(machine, choice):
    """Kills the main process of a random service in the container, if running. Returns the service's name."""
    daemon = choice(_DAEMONS)
    machine.sh(f"podman exec {_NAME} sv kill /run/service/{daemon}@{NET}")
    return daemon
