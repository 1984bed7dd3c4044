# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl trace`, `queue` and `why ADDRESS`, with a canned message log and queue listings."""

import json
import time

import pytest

from tests.cli.server import NET

NOW = int(time.time())
HOUR = 3600
ANA = {"name": "ana", "key": "a" * 58, "is_self": False, "is_friend": True}
QUEUED = {"id": "Q1", "time": NOW - 60, "age_s": 60, "sender": "", "recipient": "marta@luz.example"}
SENDING = ["send-deferred", "send-deferred", "send-refused", "sent", "send-bounced"]


def record(number, hours_ago, outcome, recipient="marta@luz.example"):
    seconds = NOW - hours_ago * HOUR
    return {
        **{"id": f"20261226-100000-{number:08x}", "time": seconds, "relay": "ana", "relay_key": ANA["key"]},
        **{"client": "203.0.113.4", "sender": "nico@outside.example", "recipient": recipient, "size": 9},
        **{"outcome": outcome, "cause": "", "reply": "250 Ok"},
    }


@pytest.fixture
def trace(server, daemon):
    """A function that returns the states found by `trace`. ana has one message, and rosa is offline."""
    records = [
        record(1, 30, "delivered", "Marta+news@luz.example"),
        record(2, 4, "deferred"),
        record(3, 3, "deferred"),
        record(4, 2, "quarantined"),
        record(5, 2, "canary"),
        record(6, 1, "delivered", "martanna@luz.example"),
        {**record(7, 1, "refused", "pepe@luz.example"), "cause": "refused", "reply": "554 5.7.1 Listed"},
        {**record(9, 1, "delivered", "ines@xn--and-6ma2c.example"), "sender": ""},
        *({**record(8, 1, each, "nico@far.example"), "sender": "eva@luz.example"} for each in SENDING),
    ]
    lines = [json.dumps(each) + "\n" for each in records]
    directory = server.prefix / "var/lib/meshd-ingress" / NET
    directory.mkdir(parents=True)
    (directory / "messages.log.1").write_text(lines[0])
    (directory / "messages.log").write_text("".join(lines[1:]) + '{"cut off')
    queues = [
        {"relay": ANA, "state": "listed", "total": 1, "messages": [{**QUEUED, "reason": "450 later"}]},
        {"relay": {**ANA, "name": "rosa"}, "state": "not_connected", "total": 0, "messages": []},
    ]
    daemon.reply = json.dumps({"result": {"id": 1, "queues": queues}}).encode()
    return lambda *words: [
        each["state"] for each in json.loads(server.ok("--json", "trace", *words))["messages"]
    ]


def test_merges_sources_chronologically(trace):
    assert trace("<marta@luz.example>") == ["delivered", "deferred", "left_quarantine", "queued"]
    assert trace("marta+news@luz.example") == ["delivered", "queued"]
    assert len(trace("outside.example")) == 6


def test_accepts_a_unicode_domain(server, trace):
    assert sorted(trace("<ines@ÑANDÚ.example>")) == sorted(trace("ñandú.example")) == ["delivered", "queued"]
    assert "IDNA2008" in server.refuses("trace", "ines@☃.example")


def test_shows_live_rejection(server, trace):
    assert trace("pepe@luz.example") == ["refused", "queued"]
    screen = server.ok("trace", "pepe@luz.example")
    assert "Rejected: relayed by ana." in screen and "  > 554 5.7.1 Listed" in screen


def test_only_a_relay_suggests_searching_its_log(server, trace):
    assert "journalctl" not in server.ok("trace", "luz.example")
    (server.prefix / "var/spool/meshd-relay" / NET).mkdir(parents=True)
    assert server.ok("trace", "o'neil+$x@luz.example").endswith(" | grep -ie o.neil+.x@luz.example\n")
    assert trace("luz.example")  # the JSON is still valid


def test_since_takes_an_age_or_a_time(trace):
    between_the_attempts = time.localtime(NOW - 7 * HOUR // 2)
    for since in (
        "210m",
        *(time.strftime(form, between_the_attempts) for form in ("%H:%M", "%Y-%m-%d %H:%M")),
    ):
        assert trace("marta@luz.example", "--since", since) == ["deferred", "left_quarantine", "queued"]


def test_quotes_replies_and_reports_disconnected_relay(server, trace):
    screen = server.ok("trace", "marta@luz.example")
    for text in ("the last of 2 attempts", "Queued at ana.", "  > 450 later", "rosa is not connected"):
        assert text in screen


@pytest.mark.parametrize(
    "words",
    [
        ["marta"],
        ["a b@luz.example"],
        ["x@luz.example", "--since", "2026-02-30"],
        ["x@y.test", "--since", "2"],
    ],
)
def test_bad_input_is_refused(server, words):
    server.refuses("trace", *words)


def test_why_suggests_trace_for_email_address(server, daemon):
    daemon.reply = b'{"error": {"code": "unknown_domain"}}'
    output = server.refuses("why", "marta@eva.example")
    assert "meshctl trace marta@eva.example" in output and "domain add" not in output


def test_lists_outbound_mail(trace):
    states = [state for state in trace("eva@luz.example") if state != "queued"]
    assert states == ["send-deferred", "send-refused", "handed_over", "send-bounced"]
