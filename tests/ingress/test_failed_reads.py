# SPDX-License-Identifier: GPL-3.0-or-later
"""If the ingress temporarily cannot read a changed file, it applies the change once it can."""

import contextlib
import resource

import pytest

from tests.ingress import rig
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=10)


@contextlib.contextmanager
def out_of_descriptors(home):
    """Makes open() fail in the ingress until it has tried to read the files changed in the `with` block."""

    def failures():
        return sandbox.read(home.log).count("configuration")

    home.wait_for_first_probes()
    limits, before = resource.prlimit(home.process.pid, resource.RLIMIT_NOFILE), failures()
    resource.prlimit(home.process.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
    yield
    (rig.ETC / "domains").touch()
    sandbox.wait_until("the failure is logged", lambda: failures() > before)
    resource.prlimit(home.process.pid, resource.RLIMIT_NOFILE, limits)


def test_relay_is_blocked(home):
    with out_of_descriptors(home):
        sandbox.replace(rig.ETC / "friends", "")
        sandbox.replace(rig.ETC / "blocked", f"{rig.key_text('ana')} ana\n")
    assert home.connect().greeting == ""


def test_admission_expires(home):
    with out_of_descriptors(home):
        home.admit(until=1)
    assert home.connect().greeting == ""


def test_tls_key_is_replaced(home):
    old = home.connect().socket.getpeercert(binary_form=True)
    with out_of_descriptors(home):
        home.own = rig.Certificate("luz", rig.ETC / "tls.pem")
    assert home.connect().socket.getpeercert(binary_form=True) != old


def test_quarantined_message_is_deleted(home, server):
    server.replies["."] = "550 5.7.1 No"
    for _ in range(2):
        home.connect().send()
    home.wait_for(quarantine_count=2)
    with out_of_descriptors(home):
        next(rig.STATE.glob("quarantine/envelopes/*")).unlink()
    home.wait_for(quarantine_count=1)


def test_unreadable_envelope_is_reported_and_hides_no_other(home, server):
    server.replies["."] = "550 5.7.1 No"
    home.connect().send()
    home.stop()
    unreadable = rig.STATE / "quarantine/envelopes/20270101-000000-00000000"
    unreadable.mkdir()
    home.start()
    home.wait_for(quarantine_count=1, quarantine_error="Is a directory")
    unreadable.rmdir()
    home.wait_for(quarantine_count=1, quarantine_error="")
