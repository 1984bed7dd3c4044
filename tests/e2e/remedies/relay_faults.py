# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tests of canaries share. luz has two relays, and rosa's is the one that fails."""

from tests.support.community import RELAY, RELAY_CONFIG, RELAY_LOG, SECONDS
from tests.support.sandbox import wait_until


def edit_relay(community, parameter):
    """Edits rosa's generated configuration. No timer runs here, so that lasts until her relay restarts."""
    community["rosa"].run("postconf", "-c", RELAY_CONFIG, "-e", parameter)
    community["rosa"].sh(f"systemctl reload {RELAY}")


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
    """Checks that rosa leaves DNS, that both operators read `reply`, and that she returns by the remedy."""

    def read(_):
        community.wait_for_relays("luz", ["ana"])
        for name, code in (("luz", "relay_withdrawn"), ("rosa", "canaries_fail_here")):
            finding = community.wait_for_finding(name, code)
            assert finding["detail"] == outcome and reply in finding["reason"], finding
        path = relay_path(community, "rosa")
        assert (path["in_dns"], path["state"]) == (False, "broken"), path
        assert "mesh-canary" in community["rosa"].read(RELAY_LOG)
        meanwhile()

    operator.by_hand("canaries_fail_here", read)
    operator.repair("luz")
    community.wait_for_relays("luz", ["ana", "rosa"])
