# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshd --policy`, between a scripted Postfix and a scripted meshd. tests/mta has the real Postfix."""

import tempfile

import pytest

from tests.support import sandbox
from tests.support.control import ControlSocket


@pytest.fixture
def prefix():
    with tempfile.TemporaryDirectory() as directory:
        yield directory


@pytest.fixture
def meshd(prefix):
    with ControlSocket(f"{prefix}/run/meshd/test") as fake:
        yield fake


@pytest.fixture
def ask(build, prefix):
    """Returns a function that sends requests to a policy server, and returns its actions."""

    def run(policy, *requests):
        text = "".join(f"protocol_state=RCPT\n{request}\n\n" for request in requests)
        argv = (build.meshd, "--prefix", prefix, "--net", "test", "--policy", policy)
        *answers, rest = sandbox.run(*argv, input=f"{text}sender=unfinished\n").stdout.split("\n\n")
        assert rest == "" and all(answer.startswith("action=") for answer in answers)
        return [answer.removeprefix("action=") for answer in answers]

    return run


def test_each_outbound_request_is_passed_on_with_its_own_attributes(ask, meshd):
    meshd.answer({"verdict": "permit"})
    first = "ccert_pubkey_fingerprint=AB:0C\nsender=-A=b@luz.test\nsasl_sender=x\nrecipient=c@d.test"
    second = f"sender={'x' * 5000}@luz.test\npolicy_context=vps.test\ninstance=2\nhelo_name=luz.test"
    assert ask("outbound", first, second) == 2 * ["meshd_by_mx"]
    assert meshd.calls() == [
        ["policy", "ab0c", "-A=b@luz.test", "c@d.test", "", "", "0", "RCPT", ""],
        ["policy", "", "", "", "vps.test", "", "0", "RCPT", "luz.test"],
    ]


def test_waits_for_port_25_test_before_answering(ask, meshd):
    meshd.answer_to("policy", *({"verdict": each} for each in ("testing", "testing", "port_blocked")))
    assert ask("outbound", "sender=a@luz.test") == ["DEFER this server's outgoing port 25 is blocked"]


def test_passes_on_the_last_permitted_recipient_of_the_transaction(ask, meshd):
    verdicts = "permit", "other_path", "permit", "permit_static"
    meshd.answer_to("policy", *({"verdict": each} for each in verdicts))
    requests = [f"instance={instance}\nrecipient={user}" for instance, user in ("1a", "1b", "1c", "2d")]
    actions = [action.split()[0] for action in ask("outbound", *requests)]
    assert actions == ["meshd_by_mx", "452", "meshd_by_mx", "meshd_by_route"]
    assert [call[5:7] for call in meshd.calls()] == [["", "0"], ["a", "1"], ["a", "1"], ["", "0"]]


@pytest.mark.parametrize(
    "verdict, words",
    [
        ("disabled", "not relay outbound"),
        ("limit_reached", "daily recipient limit"),
        ("OK", "not responding"),
        (1, "not responding"),
    ],
)
def test_any_other_verdict_defers(ask, meshd, verdict, words):
    meshd.answer({"verdict": verdict})
    (action,) = ask("outbound", "sender=a@luz.test")
    assert action.startswith("DEFER ") and words in action


def test_without_meshd_outbound_mail_is_deferred(ask):
    assert ask("outbound", "sender=a@luz.test") == ["DEFER meshd is not responding"]
