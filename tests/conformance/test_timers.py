# SPDX-License-Identifier: GPL-3.0-or-later
"""meshd's timers in real time. Load can delay them, so only lower bounds are checked."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.conformance.pymesh import messages, session
from tests.conformance.pymesh.messages import Reason
from tests.conformance.rig import LUZ, PAZ, ROSA

pytestmark = pytest.mark.sandbox(seconds=100)

SLACK_SECONDS = 1  # for the resolution of meshd's timers


def test_silent_peer_is_pinged_and_then_dropped(ana):
    """SPEC 5.5."""
    began = time.monotonic()
    luz = ana.open(LUZ)
    luz.expect(messages.Ping)
    assert time.monotonic() - began > session.PING_SECONDS - SLACK_SECONDS
    luz.read_until_closed()
    assert time.monotonic() - began > session.SILENCE_SECONDS - SLACK_SECONDS


def test_each_refusal_makes_the_initiator_back_off(stopped):
    """SPEC 5.1. Each friend refuses in its own way; two of them accept the session first."""
    refusals = {
        LUZ: (False, Reason.NOT_A_FRIEND),
        PAZ: (True, Reason.DUPLICATE),
        ROSA: (True, Reason.PROTOCOL_ERROR),
    }
    listeners = {member: stopped.listen(member) for member in refusals}
    stopped.start()

    def last_pause(member):
        accepts_first, reason = refusals[member]
        for _ in range(5):
            peer = stopped.answer(listeners[member], member.credentials)
            if accepts_first:
                peer.send(messages.Ping())
                peer.expect(messages.Have)
            refused = time.monotonic()
            peer.send(messages.Refuse(reason))
        stopped.answer(listeners[member], member.credentials)
        return time.monotonic() - refused

    with ThreadPoolExecutor() as threads:
        pauses = list(threads.map(last_pause, refusals))
    assert min(pauses) > 3, pauses  # 8 s minus jitter
