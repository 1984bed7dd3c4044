# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for the canary tests. luz has two relays, and rosa's fails."""

from tests.support.community import RELAY, RELAY_CONFIG, RELAY_LOG, SECONDS
from tests.support.sandbox import wait_until


def edit_relay(community, parameter, relay="rosa"):
    """Edits a relay's generated configuration. With no timers running, the edit lasts until a restart."""
    community[relay].run("postconf", "-c", RELAY_CONFIG, "-e", parameter)
    community[relay].sh(f"systemctl reload {RELAY}")


def relay_path(community, relay):
    """Returns a relay's line of luz's status, as JSON."""
    paths = [each for each in community.status("luz")["relay_paths"] if each["name"] == relay]
    assert paths, f"{relay} does not serve luz"
    return paths[0]


def wait_for_state(community, relay, state):
    def has_state():
        path = relay_path(community, relay)
        assert path["state"] == state, path
        return path

    return wait_until(f"{relay} is {state}", has_state, SECONDS, interval=2)


def expect_withdrawal(community, operator, outcome, reply, meanwhile=lambda: None):
    """Checks that rosa is withdrawn from DNS, luz's status quotes `reply`, and the remedy restores rosa."""

    def read(_):
        community.wait_for_relays("luz", ["ana"])
        finding = community.wait_for_finding("luz", "relay_withdrawn")
        assert finding["detail"] == outcome and reply in finding["reason"], finding
        path = relay_path(community, "rosa")
        assert (path["is_left_out"], path["standing"]) == (True, "canaries_fail"), path
        assert "mesh-canary" in community["rosa"].read(RELAY_LOG)
        meanwhile()
        community["rosa"].sh(f"systemctl restart {RELAY}")

    operator.add_manual_step("relay_withdrawn", read)
    operator.repair("luz")
    community.wait_for_relays("luz", ["ana", "rosa"])
