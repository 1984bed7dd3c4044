# SPDX-License-Identifier: GPL-3.0-or-later
"""Records every alert that a member sends during the upgrade test. The timers run in real time."""

from tests.support.community import SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import NET

DELAY_SECONDS = 600  # ALERT_DELAY_S and ALERT_REDETECT_MS in proto/health/alerts/alerts.h
_COMMAND, _LOG = "/usr/local/bin/record-alert", f"/var/lib/meshd/{NET}/alerts.log"


def start_recording(machine):
    machine.write(_COMMAND, f'#!/bin/sh\ncat >/dev/null\necho "$MESHD_ALERT $MESHD_SUBJECT" >>{_LOG}\n')
    machine.sh(f"chmod 755 {_COMMAND} && meshctl config set alert_command {_COMMAND}")
    wait_for(machine, "test")


def sent(machine):
    """Returns one line for each alert, with its kind and subject."""
    return machine.sh(f"cat {_LOG}").splitlines()


def wait_for(machine, *kinds):
    """Waits for as many alerts as there are `kinds`, and checks that exactly those were sent."""
    what = f"{machine.name} has sent {kinds}"
    wait_until(what, lambda: len(sent(machine)) >= len(kinds), DELAY_SECONDS + SECONDS, interval=2)
    assert tuple(line.split()[0] for line in sent(machine)) == kinds, sent(machine)


def wait_until_due(machine):
    """Waits until meshd has run long enough to send any alert that its restart could cause."""
    uptime = f"ps -o etimes= -p $(systemctl show --value -p MainPID meshd@{NET})"
    seconds = DELAY_SECONDS + 90
    wait_until("alerts are due", lambda: int(machine.sh(uptime)) > seconds, seconds + SECONDS, interval=5)
