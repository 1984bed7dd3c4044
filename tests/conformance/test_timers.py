# SPDX-License-Identifier: GPL-3.0-or-later
"""meshd on the wire, in real time. A busy machine makes it late, so only what comes too early fails here."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.conformance.pymesh import messages, session
from tests.conformance.pymesh.messages import Reason
from tests.conformance.rig import ANA, LUZ, PAZ, ROSA

pytestmark = pytest.mark.sandbox(seconds=100)

SLACK_SECONDS = 1  # for the resolution of meshd's timers


def hears(member):
    return lambda beacon: member.key[:4] in beacon.body.heard


def test_a_silent_peer_is_pinged_then_dropped_and_then_no_longer_heard(ana):
    """SPEC 5.8, 7.9. paz stays, by its own PINGs, and reads ana's beacons."""
    began = time.monotonic()
    luz, paz = ana.open(LUZ), ana.open(PAZ)

    def watch_beacons():
        paz.expect_beacon(ANA, hears(LUZ))
        beacon, _ = paz.expect_beacon(ANA, lambda beacon: not hears(LUZ)(beacon))
        assert hears(PAZ)(beacon)
        return time.monotonic() - began

    def wait_for_the_end():
        luz.expect(messages.Ping)
        pinged = time.monotonic() - began
        luz.last_words()
        return pinged, time.monotonic() - began

    with ThreadPoolExecutor() as pool:
        unheard, dropped = pool.submit(watch_beacons), pool.submit(wait_for_the_end)
        while not unheard.done() and time.monotonic() < began + 120:
            paz.send(messages.Ping())
            time.sleep(1)
        pinged_after, dropped_after = dropped.result()
        assert pinged_after > session.PING_SECONDS - SLACK_SECONDS
        assert dropped_after > session.SILENCE_SECONDS - SLACK_SECONDS
        assert unheard.result() > 50 - SLACK_SECONDS
    assert paz.errors() == []


def test_a_friend_that_has_stopped_is_unheard_before_one_that_is_silent(ana):
    """SPEC 7.9."""
    luz, paz = ana.open(LUZ), ana.open(PAZ)
    luz.send(messages.Refuse(Reason.STOPPING))
    beacon, _ = paz.expect_beacon(ANA, lambda beacon: not hears(LUZ)(beacon))
    assert hears(ROSA)(beacon)


def test_each_refusal_makes_the_initiator_back_off(stopped):
    """SPEC 5.9, 15. Each friend refuses in its own way; two of them accept the session first."""
    ways = {
        LUZ: (False, Reason.NOT_A_FRIEND),
        PAZ: (True, Reason.DUPLICATE),
        ROSA: (True, Reason.PROTOCOL_ERROR),
    }
    listeners = {member: stopped.listen(member) for member in ways}
    stopped.start()

    def last_pause(member):
        accepts_first, reason = ways[member]
        for _ in range(5):
            peer = stopped.answer(listeners[member], member.credentials)
            if accepts_first:
                peer.send(messages.Ping())
                peer.expect(messages.Have)
            refused = time.monotonic()
            peer.send(messages.Refuse(reason))
        stopped.answer(listeners[member], member.credentials)
        return time.monotonic() - refused

    with ThreadPoolExecutor() as pool:
        pauses = list(pool.map(last_pause, ways))
    assert min(pauses) > 3, pauses  # 8 s, less what meshd may take off at random
