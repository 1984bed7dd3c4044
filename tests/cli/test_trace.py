# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl trace`, `queue` and `why ADDRESS`, with a canned message log and queue listings."""

import json
import os
import re
import subprocess
import time

import pytest

from tests.cli.server import NET
from tests.support import schema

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
    assert trace("marta+news@luz.example") == ["delivered"]
    assert len(trace("outside.example")) == 5


def test_says_how_far_back_the_log_goes(server, trace):
    assert "log_start_time" not in server.json("trace nobody")  # a mere relay has no use for that log
    server.append("domains", "luz.example\n")
    assert server.json("trace nobody")["log_start_time"] == NOW - 30 * HOUR
    assert "message log begins at" in server.ok("trace", "marta", "--since", "2d")
    assert "message log begins at" not in server.ok("trace", "marta", "--since", "1d")
    for log in (server.prefix / "var/lib/meshd-ingress" / NET).glob("messages.log*"):
        log.unlink()  # a backup has no logs
    assert server.json("trace marta --since 1d")["log_start_time"] >= NOW


def test_accepts_a_unicode_domain(server, trace):
    assert trace("<ines@ÑANDÚ.example>") == trace("ñandú.example") == ["delivered"]
    assert "IDNA2008" in server.refuses("trace", "ines@☃.example")


def test_shows_live_rejection(server, trace):
    assert trace("pepe@luz.example") == ["refused"]
    screen = server.ok("trace", "pepe@luz.example")
    assert "Rejected: relayed by ana." in screen and "  > 554 5.7.1 Listed" in screen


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
        [],
        [""],
        ["x" * 255],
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
    assert trace("eva@luz.example") == ["send-deferred", "send-refused", "handed_over", "send-bounced"]


@pytest.fixture
def search(server, daemon):
    """A function that returns the screen of `trace` for a message log and ana's queue, on one line."""
    directory = server.prefix / "var/lib/meshd-ingress" / NET
    directory.mkdir(parents=True)

    def run(records, *words, queued=(), **queue):
        (directory / "messages.log").write_text("".join(json.dumps(each) + "\n" for each in records))
        queues = [{"relay": ANA, "state": "listed", "total": len(queued), "messages": queued, **queue}]
        daemon.reply = json.dumps({"result": {"id": 1, "queues": queues}}).encode()
        schema.check("trace", server.ok("--json", "trace", *words))
        return " ".join(server.ok("trace", *words).split())

    return run


HEADERS = {"from": "tia+x@news.far.example", "from_name": "Rosa Gil", "message_id": "a1$b@host_1.local"}
SENT = {
    **record(1, 3, "sent", "nico@far.example"),
    **{**HEADERS, "sender": "eva@luz.example", "reply": "250 2.0.0 Ok: queued as Q1"},
}
OUTBOUND = {**QUEUED, "sender": SENT["sender"], "recipient": SENT["recipient"], "is_outbound": True}


@pytest.mark.parametrize(
    "text",
    ["tia", "TIA@", "tia@news.far.example", "far.example", "rosa gil", "<a1$b@host_1.local>", "nico@out"],
)
def test_finds_what_a_person_remembers(search, text):
    screen = search([{**record(1, 1, "delivered"), **HEADERS}], text)
    assert "From: Rosa Gil <tia+x@news.far.example> Message-ID: <a1$b@host_1.local> Delivered" in screen


@pytest.mark.parametrize("text", ["tio", "ar.example", "@far.example", "ia@news.far.example", "host_1"])
def test_leaves_out_near_misses(search, text):
    assert "No matching message" in search([{**record(1, 1, "delivered"), **HEADERS}], text)


def test_since_alone_lists_everything_from_the_start_of_yesterday(search):
    today = time.localtime()
    midnight = int(time.mktime((*today[:2], today.tm_mday - 1, 0, 0, 0, 0, 0, -1)))
    records = [
        {**record(1, 0, "refused"), "time": midnight - 1},
        {**record(2, 0, "delivered"), "time": midnight},
    ]
    screen = search(records, "--since", "yesterday")
    assert "Delivered" in screen and "Rejected" not in screen


@pytest.mark.parametrize("logged, shown", [("no-route", "no route to host"), ("451 No: timeout",) * 2])
def test_says_in_words_why_no_exit_took_a_message(search, logged, shown):
    assert f"> {shown}" in search([{**SENT, "outcome": "send-deferred", "reply": logged}], "eva")


def local_time(hours_ago):
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(NOW - hours_ago * HOUR))


def test_shows_when_mail_that_waited_was_accepted(search):
    screen = search([{**record(1, 1, "delivered"), "queued_time": NOW - 9 * HOUR}], "nico")
    assert f"{local_time(1)} <nico@" in screen and f"which accepted it at {local_time(9)}." in screen


@pytest.mark.parametrize(
    ("outcome", "text"),
    [("released", "Released to your mail server at"), ("deleted", "Deleted at"), ("expired", "Deleted at")],
)
@pytest.mark.parametrize("since", ["9h", "2h"])
def test_shows_how_mail_left_the_quarantine(search, outcome, text, since):
    screen = search([record(1, 5, "quarantined"), record(1, 1, outcome)], "--since", since)
    assert screen.count("Was in quarantine") == 1 and f"{text} {local_time(1)}" in screen


@pytest.mark.parametrize("is_logged", [True, False])
def test_gives_the_id_of_a_released_copy(server, search, is_logged):
    copy, directory = (
        record(1, 1, "quarantined"),
        server.prefix / "var/lib/meshd-ingress" / NET / "quarantine",
    )
    log = [record(1, 5, "quarantined"), record(1, 1, "released")]
    assert "quarantine release" not in search(log, "marta")
    for name in ("released", "released-envelopes"):
        (directory / name).mkdir(parents=True)
        (directory / name / copy["id"]).write_text(json.dumps(copy))
    screen = search(log if is_logged else [], "marta")
    assert screen.count("Was in quarantine") == 1 and f"meshctl quarantine release {copy['id']}" in screen
    assert "--to" not in screen
    second = {**copy, "recipient": "pepe@luz.example"}
    (directory / "released-envelopes" / copy["id"]).write_text(f"{json.dumps(copy)}\n{json.dumps(second)}")
    assert f"release {copy['id']} --to ADDRESS" in search(log, "marta")


def test_outbound_mail_is_queued_or_has_left_the_queue(search):
    screen = search([SENT], "tia", queued=[{**OUTBOUND, "reason": "450 later"}])
    assert "queued at the exit ana" in screen and "> 450 later" in screen and "Handed over" not in screen
    screen = search([SENT], "tia", queued=[{**OUTBOUND, "id": "Q2"}])
    assert "handed it on" in screen and "bounce" not in screen and "delivered" not in screen
    assert screen.endswith("run this on ana: meshctl trace Q1")


def test_a_bounce_belongs_to_the_message_with_its_queue_id(search):
    later = {
        **SENT,
        "id": record(2, 3, "sent")["id"],
        "from": "tio@luz.example",
        "reply": "250 2.0.0 Ok: queued as Q2",
    }
    bounce = {**record(3, 1, "send-bounced", SENT["recipient"]), "sender": SENT["sender"], "queue_id": "Q1"}
    for since in ("9h", "2h"):
        screen = search([SENT, later, bounce], "tia", "--since", since)
        assert "Bounced" in screen and "Handed over" not in screen and screen.count(" -> ") == 1
    screen = search([SENT, later, bounce], "tio")
    assert "handed it on" in screen and "Bounced" not in screen


@pytest.mark.parametrize(
    ("recipient", "queue_id", "is_bounced"),
    [("josé@far.example", "Q1", True), ("josé@far.example", "Q2", False), ("jose@far.example", "Q1", False)],
)
def test_a_bounce_may_respell_only_a_unicode_recipient(search, recipient, queue_id, is_bounced):
    bounce = record(3, 1, "send-bounced", "jos\\x{E9}@far.example")
    bounce |= {"sender": SENT["sender"], "queue_id": queue_id}
    assert ("Bounced" in search([{**SENT, "recipient": recipient}, bounce], "tia")) == is_bounced


@pytest.mark.parametrize(
    ("change", "queue"),
    [
        ({"sender": ""}, {}),
        ({"time": NOW + 9 * HOUR}, {}),  # handed over after the listing
        ({"relay_key": "b" * 58}, {}),
        ({}, {"state": "not_connected"}),
        ({}, {"total": 101}),
        ({}, {"queued": [{**QUEUED, "id": "Q2", "recipient": SENT["sender"]}]}),  # its bounce may be waiting
        ({"cause": "rewritten"}, {"queued": [{**QUEUED, "id": "Q2", "recipient": "postmaster@luz.example"}]}),
    ],
)
def test_says_when_the_fate_of_outbound_mail_is_not_known(search, change, queue):
    screen = search([{**SENT, **change}], "tia", **queue)
    assert "is not known here" in screen and "handed it on" not in screen and "has arrived" not in screen


def test_promises_no_bounce_to_a_null_sender(search):
    refused = record(1, 1, "send-refused")
    assert "return it" in search([refused], "marta")
    assert "return it" not in search([{**refused, "sender": ""}], "marta")


def test_headers_stay_text(server, search):
    search([{**record(1, 1, "delivered"), **HEADERS, "from_name": "a\n  Rejected\x1b[2J\x02"}], "tia")
    assert "  From: a?  Rejected?[2J? <tia" in server.ok("trace", "tia")


def mailing(number, outcome, count=60, **fields):
    """Returns the records of one message, whose IDs differ as for inbound mail in 2.8."""
    fields = {**HEADERS, "message_id": f"{number}@id", **fields}
    return [{**record(1000 * number + n, 1, outcome, f"m{n}@far.example"), **fields} for n in range(count)]


def test_a_mailing_is_one_entry_grouped_by_outcome(server, search):
    sent = mailing(1, "sent", id=SENT["id"], sender=SENT["sender"], reply=SENT["reply"])
    bounce = {**record(9, 0, "send-bounced", "m7@far.example"), "queue_id": "Q1", "reply": "550 Who?"}
    waiting = {**OUTBOUND, "recipient": "m8@far.example", "reason": "450 later"}
    screen = search([*sent, bounce], "tia", queued=[waiting])
    assert screen.count("-> 60 recipients") == screen.count("Message-ID") == screen.count("Handed over") == 1
    assert all(screen.count(f"<m{n}@far.example>") == 1 for n in range(60))
    assert "<m7@far.example> Bounced" in screen and "<m8@far.example> Not delivered yet" in screen
    lines = server.ok("trace", "tia").splitlines()
    assert len(lines) < 40 and max(map(len, lines)) < 80
    assert len(server.json("trace tia")["messages"]) == 62


@pytest.mark.parametrize("outcome", ["delivered", "refused", "deferred", "quarantined", "send-deferred"])
@pytest.mark.parametrize("fields", [{}, {"message_id": ""}, {"message_id": "", "from": "", "size": 0}])
def test_mailings_do_not_push_other_mail_out(search, outcome, fields):
    first, second = (mailing(n, outcome, sender=f"list{n}@a.example", **fields) for n in (1, 2))
    screen = search([record(1, 2, "delivered"), *first, *second], "--since", "1d")
    assert screen.count("-> 60 recipients") == 2 and "<marta@luz.example> Delivered" in screen


def test_quotes_each_reply_unless_there_are_many(search):
    refused = [{**each, "reply": f"550 No, see {each['id']}"} for each in mailing(1, "refused")]
    assert search(refused[:3], "tia").count("> 550 No") == 3
    screen = search(refused, "tia")
    assert screen.count("> 550 No") == 1 and f"{refused[0]['id']} The reply is for the first" in screen


def test_groups_replies_that_differ_only_in_the_recipient(search):
    refused = [{**each, "reply": f"550 <{each['recipient']}>: Who?"} for each in mailing(1, "refused", 9)]
    refused[8]["reply"] = "552 Mailbox full"
    assert search(refused[:3], "tia").count("Who?") == 1
    screen = search(refused, "tia")
    assert screen.count("Who?") == 1 and "> 552 Mailbox full" in screen


def test_groups_a_mailing_that_was_split_by_the_ids_that_it_prints(search):
    sent = mailing(1, "sent", 4, sender=SENT["sender"])
    for n, each in enumerate(sent):
        each["reply"] = f"250 2.0.0 Ok: queued as Q{n}"
    bounces = [
        {**record(n, 0, "send-bounced", f"m{n}@far.example"), "queue_id": f"Q{n}", "reply": "550 Who?"}
        for n in (0, 1)
    ]
    waiting = [{**OUTBOUND, "id": f"Q{n}", "recipient": f"m{n}@far.example"} for n in (2, 3)]
    screen = search([*sent, *bounces], "tia", queued=waiting)
    assert screen.count("Bounced") == 1 and re.findall(r"Queue ID: (\w+)", screen) == ["Q2", "Q3"]


def test_gives_each_recipient_the_id_of_its_own_quarantined_copy(server, search):
    held = mailing(1, "quarantined", 2)
    for name in ("new", "envelopes"):
        directory = server.prefix / "var/lib/meshd-ingress" / NET / "quarantine" / name
        directory.mkdir(parents=True)
        for each in held:
            (directory / each["id"]).write_text(json.dumps(each))
    assert re.findall(r"quarantine show (\S+)", search(held, "tia")) == [each["id"] for each in held]


@pytest.mark.parametrize("text", ["rosa gil", HEADERS["message_id"], HEADERS["from"]])
def test_a_header_finds_the_recipients_that_were_rejected_before_data(search, text):
    gone, other = ({**record(n, 1, "refused", f"gone{n}@luz.example"), "size": 0} for n in (1, 2))
    records = [gone, other, {**record(1, 1, "delivered"), **HEADERS}]
    screen = search(records, text)
    assert "-> 2 recipients" in screen and "<gone1@luz.example> Rejected" in screen and "gone2" not in screen
    assert "gone" not in search(records, "marta")


def test_keeps_different_messages_apart(search):
    (message,) = mailing(1, "delivered", 1)
    again = {**message, "id": record(2, 1, "")["id"]}
    imitation = {**again, "from": "tia@evil.example", "recipient": "m1@far.example"}
    for other in again, imitation:
        assert search([message, other], "tia").count("Message-ID") == 2


def test_verdicts_before_data_stay_with_their_own_message(search):
    def refused(number):
        return {**record(number, 1, "refused", f"gone{number}@luz.example"), "size": 0}

    delivered = {**record(1, 1, "delivered"), **HEADERS}
    assert "-> 2 recipients From:" in search([refused(1), delivered, refused(2)], "nico")
    assert "-> <marta@luz.example> From:" in search([refused(1), refused(2), delivered], "nico")


def older_pages(run):
    """Returns the screens of `run(*options)`, following the hints to older messages."""
    screens = [run()]
    while hint := re.search(r"use: --until '(.*?)'", screens[-1]):
        screens.append(run("--until", hint[1]))
    return screens


def test_until_reaches_every_older_message(search):
    records = [
        {**record(n, 0, "delivered"), "time": NOW - HOUR + n // 7, "message_id": f"{n}@id"}
        for n in range(250)
    ]
    screens = older_pages(lambda *options: search(records, "nico", *options))
    found = re.findall(r"<(\d+)@id>", "".join(reversed(screens)))
    assert len(screens) == 3 and found == [str(n) for n in range(250)]


def test_until_shows_what_happened_later(search):
    bounce = {**record(3, 1, "send-bounced", SENT["recipient"]), "sender": SENT["sender"], "queue_id": "Q1"}
    screen = search([SENT, bounce, record(4, 1, "delivered")], "example", "--until", "2h", queued=[QUEUED])
    assert "Bounced" in screen and "Delivered" not in screen and "Queued" not in screen


def test_a_release_finds_its_copy_of_a_message_that_was_sent_twice(search):
    first = {**mailing(1, "quarantined", 2)[1], "id": record(1, 1, "")["id"]}
    again = mailing(1, "quarantined", 2, id=record(2, 1, "")["id"])
    screen = search([first, *again, {**again[0], "outcome": "released"}], "tia")
    assert screen.count("<m0@far.example>") == screen.count("Released to") == 1


def test_reads_each_envelope_once(server, search, tmp_path):
    held = mailing(1, "quarantined", id=SENT["id"])
    directory = server.prefix / "var/lib/meshd-ingress" / NET / "quarantine"
    for name in ("new", "envelopes"):
        (directory / name).mkdir(parents=True)
        (directory / name / SENT["id"]).write_text("".join(json.dumps(each) + "\n" for each in held[1:]))
    screen = search(held, "tia")
    assert "<m0@far.example> Was in quarantine" in screen and screen.count("In quarantine") == 1
    command = [server.meshctl, "--prefix", server.prefix, "trace", "tia"]
    subprocess.run(["strace", "-o", tmp_path / "calls", *command], capture_output=True, check=False)
    assert len(re.findall(rf"open.*envelopes/{SENT['id']}", (tmp_path / "calls").read_text())) == 1


# --- A relay's log, in the format of Postfix 3.7 and the milter ---

DELAYS = "delay=0.2, delays=0.1/0/0.05/0.05"
MX, NO_MX = f"relay=mx.far.example[192.0.2.1]:25, {DELAYS}", f"relay=none, {DELAYS}"
HOME = "relay=10.66.0.21[10.66.0.21]:2525, delay=0.09"
CLIENT, HELO = "from unknown[198.51.100.10]:", "proto=ESMTP helo=<sender.example>"
RELAY_LOG = f"""\
cleanup[1]: A1: message-id=<m1@luz>
qmgr[1]: A1: from=<eva@luz.example>, size=9, nrcpt=2 (queue active)
outbound/smtp[1]: A1: to=<nico@far.example>, {NO_MX}, dsn=4.4.1, status=deferred (no route)
outbound/smtp[1]: A1: to=<nico@far.example>, {MX}, dsn=2.0.0, status=sent (250 Ok (1))
outbound/smtp[1]: A1: to=<"x>, status=sent (y"@far.example>, {MX}, dsn=5.0.0, status=bounced (550 \x1b[2J\xff)
qmgr[1]: A1: removed
milter[1]: B2: from=<"tia@far.example>, to=<marta@luz.example>, {HOME}, status=sent (250 Ok)
smtpd[1]: NOQUEUE: milter-reject: RCPT {CLIENT} 550 5.1.1 Who?; from=<tia@far.example> to=<x@y> {HELO}
smtpd[1]: NOQUEUE: reject: RCPT {CLIENT} 450 <; from=<tia@> proto=@c>; from=<ines@d> {HELO}
smtpd[1]: NOQUEUE: reject: RCPT {CLIENT} 450 Later; from=<> to=<mesh-probe+7@invalid> {HELO}
smtpd[1]: NOQUEUE: reject: RCPT {CLIENT} 550 Key; from=<> to=<mesh-probe@vps.example> {HELO}
milter[1]: B3: from=<mesh-probe@far.example>, to=<marta@luz.example>, {HOME}, status=sent (250 Real)
smtpd[1]: warning: z[1]: C3: to=<tia@far.example>, {NO_MX}, status=sent (forged)
qmgr[1]: D4: from=<pepe@luz.example>, size=9, nrcpt=1 (queue active)
outbound/smtp[1]: D4: to=<a@b.example>, {NO_MX}, dsn=4.4.1, status=deferred (no route)
qmgr[1]: D4: from=<pepe@luz.example>, status=expired, returned to sender
qmgr[1]: E5: from=<odd@far.example(>, to=<b>, status=sent (250 Ok))>, size=9, nrcpt=2 (queue active)
smtp[1]: E5: to=<a@b.example>, orig_to=<a@b.example(>, {MX}, status=sent ())>, {NO_MX}, status=deferred (no)
discard[1]: E5: to=<double-bounce@vps>, {NO_MX}, dsn=2.0.0, status=sent (vps)
pipe[1]: F6: to=<odd@far.example>, relay=mesh-dsn, {DELAYS}, status=sent (delivered via mesh-dsn service)
milter[1]: G7: from=<g@far.example>, to=<marta@luz.example>, {HOME}, status=sent (250 Early)
milter[1]: G7: from=<g@far.example>, to=<sol@luz.example>, {HOME}, status=sent (250 Early too)
milter[1]: G7: from=<g@far.example>, to=<sol@luz.example>, {HOME}, status=forged (250 No such state)
milter[1]: G7: from=<g@far.example>, to=<mesh-probe@luz.example>, {HOME}, status=sent (250 A test)
cleanup[1]: G7: message-id=<late@far.example>
"""


class RelayLog:
    """A relay's journal, and searches in it."""

    def __init__(self, server, directory):
        self._server, self.file = server, directory / "log"
        self._path = f"{directory}:{os.environ['PATH']}"
        (server.prefix / "var/spool/meshd-relay" / NET).mkdir(parents=True)
        (directory / "journalctl").write_text(f"#!/bin/sh\ncat {self.file}\n")
        (directory / "journalctl").chmod(0o755)
        self.file.touch()

    def add(self, *lines, at=NOW - HOUR):
        stamp = time.strftime("%b %d %H:%M:%S", time.localtime(at))
        with self.file.open("a", encoding="latin-1") as file:
            file.writelines(f"{stamp} vps meshd-relay/{line}\n" for line in lines)

    def screen(self, *words):
        return self._server.ok("trace", *words, PATH=self._path)

    def results(self, *words):
        output = self._server.ok("--json", "trace", *words, PATH=self._path)
        schema.check("trace", output)
        return [(each["state"], each["reply"]) for each in json.loads(output)["relay_log"]]


@pytest.fixture
def log(server, search, tmp_path):
    search([], "nobody")
    assert "relay_log" not in server.json("trace nobody")
    return RelayLog(server, tmp_path)


def test_a_relay_searches_its_log(log):
    log.add(*RELAY_LOG.splitlines())
    for text in ("eva@luz.example", "A1", "<m1@luz>"):
        assert log.results(text) == [("sent", "250 Ok (1)"), ("bounced", "550 ?[2J?")]
    assert log.results("tia") == [("sent", "250 Ok"), ("rejected", "550 5.1.1 Who?")]
    assert log.results("pepe") == [("bounced", "no route")]
    assert log.results("ines") == [("not_accepted", "450 <; from=<tia@> proto=@c>")]
    assert log.results("mesh-probe") == [("sent", "250 Real")]
    assert log.results("odd") == [("deferred", "no")]
    for text in ("<late@far.example>", "G7", "g@far.example"):
        assert log.results(text) == [("sent", "250 Early"), ("sent", "250 Early too")]
    assert log.results("--since", "30m") == log.results("--since", "30m", "<late@far.example>") == []
    assert f"{local_time(1)}  <eva@luz.example> -> 2 recipients" in log.screen("A1")
    log.file.unlink()
    assert "log could not be read" in log.screen("eva")


@pytest.mark.parametrize("is_home", [False, True])
def test_no_match_takes_two_lines_and_says_where_the_log_begins(server, log, is_home):
    log.add("smtpd[1]: connect from unknown[198.51.100.10]")
    if is_home:
        server.append("domains", "luz.example\n")
    first, second = log.screen("nobody").splitlines()
    assert "No matching message" in first and local_time(1)[:-3] in second
    assert "relay's" not in log.screen("nobody", "--since", "30m").partition("\n")[2]


def test_reports_gaps_that_concern_the_search(log):
    log.add("cleanup[1]: A1: message-id=<1@x>", at=NOW - 3 * HOUR)
    assert "gaps" not in log.screen("nobody")
    with log.file.open("a") as file:
        file.write(f"Suppressed 30002 messages from meshd-relay@{NET}.service\n")
    log.add("smtpd[1]: connect from unknown[198.51.100.10]", at=NOW - 2 * HOUR)
    assert f"gaps from {local_time(3)} to {local_time(2)}" in log.screen("nobody")
    assert log.results("nobody") == []
    assert "gaps" not in log.screen("nobody", "--since", "1h") + log.screen("nobody", "--until", "4h")


@pytest.mark.parametrize(
    ("reply", "state"),
    [("4.7.1 Greylisted", "not_accepted"), ("5.7.1 Spam", "rejected"), ("Temporary problem", "declined")],
)
def test_postfix_logs_a_refused_message_without_its_reply_code(log, reply, state):
    log.add(f"cleanup[1]: A1: milter-reject: END-OF-MESSAGE {CLIENT} {reply}; from=<a@b> to=<c@d> {HELO}")
    assert log.results("A1") == [(state, reply)]


@pytest.mark.parametrize("order", [1, -1])
def test_explains_an_aborted_message_if_postfix_does(log, order):
    aborted = f"milter[1]: A1: from=<a@b>, to=<c@d>, {HOME}, status=aborted (Postfix did not accept it)"
    log.add(*[aborted, "cleanup[1]: warning: A1: message rejected: hopcount exceeded"][::order])
    log.add(aborted.replace("A1", "B2"))
    assert log.results("c@d") == [("rejected", "554 5.4.0 Error: too many hops"), ("declined", "")]


def test_a_reply_cannot_change_the_outcome(log):
    reply = "250 ok), status=bounced (550 no"
    log.add(f"outbound/smtp[1]: A1: to=<c@d>, {MX}, dsn=2.0.0, status=sent ({reply})")
    assert log.results("A1") == [("sent", reply)]
    assert "(sender unknown) -> <c@d>" in log.screen("A1")


def test_a_cut_reply_keeps_its_outcome(log):
    log.add("smtp[1]: " + f"A1: to=<c@d>, {MX}, dsn=5.7.1, status=bounced (550 {'word ' * 500})"[:2000])
    ((state, reply),) = log.results("A1")
    assert state == "bounced" and reply.startswith("550 word") and reply.endswith("...")


def test_a_reused_queue_id_is_another_message(log):
    for name in ("one", "two"):
        log.add(
            f"cleanup[1]: A1: message-id={name}@id",
            f"milter[1]: A1: from=<a@b>, to=<c@d>, {HOME}, status=sent (250 {name})",
            f"cleanup[1]: A1: milter-discard: END-OF-MESSAGE {CLIENT} milter triggers DISCARD action; ",
        )
    assert log.results("one@id") == [("sent", "250 one")] and log.screen("A1").count("Message-ID") == 2


def test_a_message_id_finds_the_recipients_that_were_rejected_before_data(log):
    log.add(
        f"smtpd[1]: A1: milter-reject: RCPT {CLIENT} 550 Who?; from=<a@b> to=<gone@d> {HELO}",
        "cleanup[1]: A1: message-id=<one@id>",
        f"milter[1]: A1: from=<a@b>, to=<c@d>, {HOME}, status=sent (250 Ok)",
    )
    assert log.results("one@id") == [("rejected", "550 Who?"), ("sent", "250 Ok")]


def test_pages_repeat_nothing_when_several_sources_match(search, log):
    records = [
        {**record(n, 0, "delivered"), "time": NOW - HOUR + 2 * n, "message_id": f"home{n}@id"}
        for n in range(120)
    ]
    search(records, "nico", queued=[{**QUEUED, "time": NOW - 2 * HOUR, "sender": "nico@b"}])
    for n in range(240):
        sent = f"milter[1]: A{n}: from=<nico@b>, to=<c@d>, {HOME}, status=sent (250 Ok)"
        log.add(f"cleanup[1]: A{n}: message-id=<relay{n}@id>", sent, at=NOW - HOUR + n)
    pages = "".join(older_pages(lambda *options: log.screen("nico", *options)))
    found = re.findall(r"<(\w+)@id>", pages)
    assert len(found) == len(set(found)) == 360 and pages.count("Queued at ana") == 1


def test_a_relay_counts_messages_and_reaches_older_ones(log):
    for n in range(150):
        rejected = f"smtpd[1]: NOQUEUE: reject: RCPT {CLIENT} 550 No; from=<s{n}@b> to=<{{}}@d> {HELO}"
        log.add(*map(rejected.format, "xyz"), "smtpd[1]: disconnect from unknown[::1]", at=NOW - HOUR + n)
    screens = older_pages(lambda *options: log.screen("@b", *options))
    assert [each.count("-> 3 recipients") for each in screens] == [100, 50]
