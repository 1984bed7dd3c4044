# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tests of canaries share. luz has two relays, and rosa's is the one that fails."""

from tests.support.community import SECONDS
from tests.support.sandbox import wait_until


def postconf(machine, *arguments):
    machine.run("postconf", *arguments)
    machine.sh("systemctl reload postfix")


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


def expect_withdrawal(community, operator, outcome, reply, mend):
    """Checks that rosa leaves DNS, that both operators read `reply`, and that she returns after `mend`."""

    def read_and_mend(_):
        community.wait_for_relays("luz", ["ana"])
        for name, code in (("luz", "relay_withdrawn"), ("rosa", "canaries_fail_here")):
            finding = community.wait_for_finding(name, code)
            assert finding["detail"] == outcome and reply in finding["reason"], finding
        path = relay_path(community, "rosa")
        assert (path["in_dns"], path["state"]) == (False, "broken"), path
        assert "mesh-canary" in community["rosa"].read("/var/log/mail.log")
        mend()

    operator.by_hand("canaries_fail_here", read_and_mend)
    operator.repair("luz")
    community.wait_for_relays("luz", ["ana", "rosa"])
