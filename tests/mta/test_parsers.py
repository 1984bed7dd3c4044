# SPDX-License-Identifier: GPL-3.0-or-later
"""The drivers' awk and jq programs, and the bounce filter, on saved output. Needs no server and no root.

listings/postfix-3.7.json was saved from that version. The listing of 3.11 is the same with the later format
applied by hand: orig_address comes before address.
"""

import email
import json
import subprocess
import time

import pytest

from tests.support.build import SOURCE

DRIVERS = SOURCE / "agent/drivers"
DOMAINS = ["eva.test", "idle.test", "luz.test", "mar.test", "sol.test"]


def listing(name):
    return (SOURCE / "tests/mta/listings" / name).read_text()


def execute(*argv, text):
    """Returns the lines of the program's output, or None if it has failed."""
    environment = {"PATH": "/usr/bin:/bin", "LC_ALL": "C"}
    done = subprocess.run(argv, input=text, env=environment, capture_output=True, text=True, check=False)
    return done.stdout.splitlines() if done.returncode == 0 else None


def awk(program, text, *arguments, **variables):
    options = (word for name, value in variables.items() for word in ("-v", f"{name}={value}"))
    return execute("awk", "-f", DRIVERS / program, *options, *arguments, text=text)


class TestPostfixQueue:
    MESSAGE = {"queue_name": "deferred", "queue_id": "A1", "arrival_time": 7, "message_size": 1}

    @pytest.fixture
    def read(self, tmp_path):
        fields = {"stats": "domains", "outbound": "outbound", "home-outbound": "outbound"}
        outputs = {"stats": "relay", "outbound": "exit"}

        def read(text, wanted="stats", domains=DOMAINS, routes=""):
            """`wanted` is an OUTPUT of postfix-queue.jq, or a key of `fields` for one field of a listing."""
            output, request = outputs.get(wanted, wanted), tmp_path / "request"
            request.write_text(json.dumps({"domains": domains}))
            options = "--slurpfile", "request", request, "--arg", "output", output, "--arg", "routes", routes
            dump = "\n".join(awk("common/last-copies.awk", text.replace("}{", "}\n{")))
            lines = execute("jq", "-nrc", "-f", DRIVERS / "common/postfix-queue.jq", *options, text=dump)
            if not lines or output == "directions" or "-ids" in output:
                return lines
            return json.loads(lines[0])[fields[wanted]] if wanted in fields else json.loads(lines[0])

        return read

    def message(self, **recipient):
        return json.dumps({**self.MESSAGE, "recipients": [recipient]})

    def queued_at(self, time):
        return {**self.MESSAGE, "queue_id": f"A{time}", "arrival_time": time}

    @pytest.mark.parametrize("version", ["3.7", "3.11"])
    def test_counts_recipients_per_domain(self, read, version):
        refused = "connect to 10.66.0.22[10.66.0.22]:25: Connection refused"
        fields = "domain", "count", "kib", "oldest_s", "deferral", "reason", "reply_code"
        assert [tuple(map(stats.get, fields)) for stats in read(listing(f"postfix-{version}.json"))] == [
            ("eva.test", 1, 18, 1798270071, "connection", "Server certificate not verified", None),
            ("luz.test", 3, 42, 1798270068, "reply", '451 4.3.0 Try "later"', 451),
            ("mar.test", 1, 18, 1798270072, "held", None, None),
            ("sol.test", 1, 20, 1798270069, "connection", refused, None),
        ]

    def test_distinguishes_outbound_from_inbound_mail(self, read):
        """SPEC 8.13"""
        reason = "host mx.test[192.0.2.1] said: 450 Later (in reply to RCPT TO command)"
        text = "\n".join(
            json.dumps({**self.MESSAGE, "queue_id": name, "sender": sender, "recipients": [recipient]})
            for name, sender, recipient in (
                ("A", "a@luz.test", {"address": "b@sol.test", "delay_reason": f"outbound: {reason}"}),
                ("B", "a@luz.test", {"address": "b@sol.test", "delay_reason": reason}),
                ("C", "a@luz.test", {"address": "b@far.test"}),
                ("D", "MAILER-DAEMON", {"address": "b@far.test", "delay_reason": "outbound: no"}),
            )
        )

        def listed(*domains):
            found = read(text, "messages", domains, "luz.test active\nsol.test on-hold\nfar.test probe K\n")
            return [(each["id"], each.get("is_outbound", False)) for each in found["list"]]

        assert listed("luz.test") == [("A", True), ("C", True)]
        assert listed("sol.test") == [("B", False)]
        assert listed("luz.test", "sol.test") == [("A", True), ("B", False), ("C", True), ("D", True)]
        assert read(text, "directions") == [
            "A deferred false true",
            "B deferred true false",
            "C deferred false unsure",
            "D deferred false unsure",
        ]
        stuck, bounces = read(text, "outbound")
        assert (bounces["domain"], bounces["count"]) == ("null-sender.invalid", 1)
        assert (stuck["domain"], stuck["count"], stuck["reason"]) == ("luz.test", 1, "450 Later")

    @pytest.mark.parametrize(
        "reply, is_policy",
        [
            ("said: 421-4.7.28 Unusual rate", True),
            ("said: 451 4.7.651 IP reputation", True),
            ("refused to talk to me: 554 5.7.1 Not allowed", True),
            ("refused to talk to me: 554-No SMTP service 554 Bad reputation", True),
            ("refused to talk to me: 554 5.3.2 Closed", False),
            ("refused to talk to me: 421 Shutting down", False),
            ("said: 454 4.7.1 Relay access denied", False),
            ("said: 452 4.2.2 Full; host x said: 421 4.7.0", False),
        ],
    )
    def test_policy_deferrals_are_not_mixed_with_a_dead_domain(self, read, reply, is_policy):
        def message(queue_id, time, reason):
            to = {"address": "b@far.test", "delay_reason": f"outbound: {reason}"}
            fields = {"queue_id": queue_id, "arrival_time": time, "sender": "a@luz.test", "recipients": [to]}
            return json.dumps(self.MESSAGE | fields)

        text = message("A", 9, f"host x[y] {reply}") + message("B", 1, "connect to z: refused")
        (stats,) = read(text, "outbound")
        found = stats.get("policy_count"), stats.get("policy_oldest_s"), reply in stats["reason"]
        assert found == ((1, 9, True) if is_policy else (None, None, False))

    @pytest.mark.parametrize(
        "size, minutes, is_stuck", [(34000000, 15, False), (34000000, 30, True), (10000, 2, True)]
    )
    def test_a_slow_upload_is_not_stuck(self, read, size, minutes, is_stuck):
        message = self.MESSAGE | {
            "queue_name": "active",
            "arrival_time": int(time.time()) - 60 * minutes,
            "message_size": size,
            "recipients": [{"address": "b@far.test"}],
        }
        assert bool(read(json.dumps(message), "home-outbound")) == is_stuck

    def test_home_queue_tells_an_unanswered_exit_from_other_deferrals(self, read):
        said = "host 127.0.0.25[127.0.0.25] said: 451 {} (in reply to RCPT TO command)".format
        outage, limit = "4.4.1 Exit vps: timeout", "4.0.0 Exit vps: 450 said: 451 4.4.1 Limit"
        text = "\n".join(
            json.dumps({**self.queued_at(time), "recipients": [to, to]})
            for time, reply in enumerate([limit, outage, outage], 1)
            for to in [{"address": "b@far.test", "delay_reason": said(reply)}]
        )
        (stats,) = read(text, "home-outbound")
        assert (stats["count"], stats["unanswered_count"], stats["unanswered_oldest_s"]) == (6, 4, 2)
        assert stats["reason"] == f"451 {limit}"

    def test_home_queue_reports_cause_of_newest_failure(self, read):
        refused = {"delay_reason": "connect to filter: Connection refused"}
        text = "\n".join(
            json.dumps({**self.queued_at(time), "queue_name": queue, "recipients": [to]})
            for queue, time, to in (
                ("deferred", 2, {"address": "a@luz.test", **refused}),
                ("deferred", 3, {"address": "root@luz.test", **refused}),
                ("deferred", 4, {"address": "forward@far.test", **refused}),
                ("hold", 1, {"address": "a@luz.test"}),
            )
        )
        home = read(text, "home")
        (stats,) = home["domains"]
        assert (stats["deferral"], stats["count"], stats["oldest_s"]) == ("connection", 3, 1)
        assert (home["stuck"]["times_s"], home["others"]["times_s"]) == ([1, 2], [3, 4])

    @pytest.mark.parametrize(
        "sender, count",
        [("MAILER-DAEMON", 0), ("postmaster@luz.test", 0), ("postmaster@far.test", 1), ("a@luz.test", 1)],
    )
    def test_a_stuck_alert_is_not_stuck_mail(self, read, sender, count):
        to = {"address": "postmaster@luz.test", "delay_reason": "maildir delivery failed: over quota"}
        home = read(json.dumps({**self.queued_at(1), "sender": sender, "recipients": [to]}), "home")
        assert len(home["domains"]) == len(home["stuck"]["times_s"]) == count

    @pytest.mark.parametrize(
        "sender, reply, counts",
        [
            ("MAILER-DAEMON", "4.0.0 Exit vps: 450 Limit", []),
            ("MAILER-DAEMON", "4.4.1 Exit vps: timeout", [(1, 1)]),
            ("postmaster@luz.test", "4.0.0 Exit vps: 450 Limit", []),
            ("postmaster@luz.test", "4.4.1 Exit vps: timeout", [(1, 1)]),
            ("postmaster@far.test", "4.0.0 Exit vps: 450 Limit", [(1, 0)]),
            ("a@luz.test", "4.0.0 Exit vps: 450 Limit", [(1, 0)]),
        ],
    )
    def test_a_forwarded_alert_counts_only_while_no_exit_answers(self, read, sender, reply, counts):
        reason = f"host 127.0.0.25[127.0.0.25] said: 451 {reply} (in reply to RCPT TO command)"
        to = {"address": "luz@far.test", "delay_reason": reason}
        found = read(json.dumps({**self.queued_at(1), "sender": sender, "recipients": [to]}), "home-outbound")
        counted = [stats for stats in found if stats["domain"] != "null-sender.invalid"]
        assert [(stats["count"], stats["unanswered_count"]) for stats in counted] == counts
        assert [(stats["count"], stats["reason"]) for stats in found] == [(1, f"451 {reply}")]

    def test_lists_each_message_once(self, read):
        lines = read(2 * listing("postfix-3.7.json"), "directions")
        assert sorted(line.split()[0] for line in lines if " true " in line) == [
            "0417A63",
            "4E76D68",
            "53A5B56",
            "A46DF5E",
        ]

    @pytest.mark.parametrize("output", ["stats", "outbound", "home", "home-outbound", "messages"])
    def test_counts_a_message_once_if_it_moves_during_the_listing(self, read, output):
        """postqueue(1): "some messages may appear more than once"."""

        def message(queue, **reason):
            recipients = [{"address": to, **reason} for to in ("b@sol.test", "b@far.test")]
            fields = {"queue_name": queue, "sender": "a@luz.test", "recipients": recipients}
            return json.dumps(self.MESSAGE | fields)

        active, deferred = message("active"), message("deferred", delay_reason="refused")
        assert read(active + deferred, output) == read(deferred, output) != read("", output)

    def test_acts_on_the_later_of_two_listings(self, read):
        def message(queue, *recipients):
            return json.dumps(self.MESSAGE | {"queue_name": queue, "recipients": recipients})

        to = {"address": "b@sol.test"}
        assert read(message("deferred", to) + message("active", to), "deferred-ids") == []
        assert read(message("active", to) + message("deferred", to), "deferred-ids") == ["A1"]
        assert read(message("hold") + message("active"), "delivered-ids") == []
        assert read(message("hold", to) + message("deferred", to), "held-ages") == []

    def test_a_former_exit_still_counts_outbound_mail(self, read):
        def outbound(reason):
            to = {"address": "b@far.test", "delay_reason": reason}
            message = self.MESSAGE | {"sender": "a@luz.test", "recipients": [to]}
            return [stats["domain"] for stats in read(json.dumps(message), "relay")["outbound"]]

        assert (outbound("outbound: refused"), outbound("refused")) == (["luz.test"], [])

    @pytest.mark.parametrize(
        "sender, reason, senders",
        [
            ("a@luz.test", None, ["luz.test"]),
            ("a@luz.test", "outbound: refused", ["luz.test"]),
            ("MAILER-DAEMON", None, ["null-sender.invalid"]),
            ("MAILER-DAEMON", "outbound: refused", ["null-sender.invalid"]),
            ("a@luz.test", "the home is down", []),
            ("a@far.test", None, []),
        ],
    )
    def test_names_the_senders_of_mail_that_may_be_outbound(self, read, sender, reason, senders):
        to = {"address": "b@sol.test"} | ({"delay_reason": reason} if reason else {})
        message = self.MESSAGE | {"queue_name": "active", "sender": sender, "recipients": [to]}
        assert read(json.dumps(message), "relay")["senders"] == senders

    def test_lists_the_newest_of_many_messages(self, read):
        times = [7 * i % 450 for i in range(450)]
        to = [{"address": "a@luz.test"}]
        found = read("".join(json.dumps(self.queued_at(t) | {"recipients": to}) for t in times), "messages")
        assert (found["total"], [each["arrival_s"] for each in found["list"]]) == (450, [*range(350, 450)])

    def test_reads_an_empty_queue(self, read):
        assert read("") == []

    @pytest.mark.parametrize(
        "address",
        [
            '"a\\"}, b"@luz.test',
            '"a@sol.test"@luz.test',
            "a@LUZ.TEST.",
        ],
    )
    def test_finds_the_domain_of_an_unusual_address(self, read, address):
        assert read(self.message(address=address)) == [
            {"domain": "luz.test", "count": 1, "kib": 18, "oldest_s": 7, "deferral": "none"}
        ]

    @pytest.mark.parametrize(
        "reason, cause",
        [
            ("delivery temporarily suspended: host x[y] said: 421 bye (in reply to DATA command)", "reply"),
            ("host x[y] refused to talk to me: 554 host x said: 550 no (in reply to x)", "connection"),
            ("host x[y] said: 451 a\nsol.test 9 9 9 held (in reply to DATA command)", "reply"),
            ("on hold", "connection"),
            ("route on hold: the domain's owner is not confirmed", "local"),
        ],
    )
    def test_server_text_cannot_spoof_cause(self, read, reason, cause):
        (stats,) = read(self.message(address="a@luz.test", delay_reason=reason))
        assert stats["deferral"] == cause

    @pytest.mark.parametrize(
        "text",
        [
            "Mail queue is empty",
            '{"queue_name": "deferred", "queue_id": "A1"',
            "[]",
            json.dumps({**MESSAGE, "rcpts": []}),
            json.dumps({**MESSAGE, "recipients": ["a@luz.test"]}),
            json.dumps({**MESSAGE, "recipients": [{"final_address": "a@luz.test"}]}),
            json.dumps({**MESSAGE, "message_size": "1k", "recipients": []}),
        ],
        ids=["prose", "truncated", "array", "no_recipients", "string", "no_address", "size_as_text"],
    )
    def test_unknown_format_is_an_error(self, read, text):
        assert read(listing("postfix-3.7.json") + text) is None


class TestPostfixLists:
    def test_splits_at_commas_and_spaces_outside_braces(self):
        assert awk("postfix/split-list.awk", "a,b  inline:{ {x = 1}, y=2 }, /c\n") == [
            "a",
            "b",
            "inline:{ {x = 1}, y=2 }",
            "/c",
        ]

    def test_unbalanced_braces_are_an_error(self):
        assert awk("postfix/split-list.awk", "a, inline:{ x=1\n") is None


@pytest.mark.parametrize(
    "line, keys",
    [
        (r"/^(.*)@Old\.test$/ $1@luz.test", ["*@old.test"]),
        (r"/^(a|b[|(])\@old.test$/i x", ["*@old.test"]),
        (r"/^first\.last@luz\.test$/ x", ["first.last@luz.test"]),
        ("/^abuse@/ root", ["abuse@*"]),
        (r"/^a@luz\.test|b@old\.test$/ x", ["*@*"]),
        (r"/^a\(|b\)@old\.test$/ x", ["*@*"]),
        (r"/@old\.test/ x", ["*@*"]),
        (r"/@(.*\.)?old\.test$/ x", ["*@*"]),
        (r"!/^a@old\.test$/ x", ["*@*"]),
        (r"|^a@old\.test$| x", ["*@*"]),
        ("# note\nif /x/\n\n  more\nendif", []),
    ],
)
def test_key_for_a_postfix_pattern_covers_all_that_it_matches(line, keys):
    assert awk("postfix/pattern-keys.awk", line) == keys


class TestMinimalDsn:
    FRIEND_HEADER = "Received: by friend with SMTP id A1; Sun, 27 Dec 2026 08:00:00 +0000"

    @staticmethod
    def notification(*recipients, to="x@sender.example", action="failed", text="SPAM", original="To: SPAM"):
        status = "".join(
            f"\nFinal-Recipient: rfc822; {r}\nAction: {action}\nStatus: 5.1.1\n" for r in recipients
        )
        return (
            f"From: MAILER-DAEMON@rosa.test\nTo: {to}\n"
            f'Content-Type: multipart/report;\n\tboundary="b"\n\n--b\n\n{text}\n'
            f"--b\nContent-Type: message/delivery-status\n\nReporting-MTA: dns; rosa.test\n{status}\n"
            f"--b\nContent-Type: message/rfc822\n\nReturn-Path: <{to}>\n{original}\n"
            "Content-Type: message/delivery-status\n\n"
            "Final-Recipient: rfc822; SPAM@x.example\nAction: failed\n\n--b--\n"
        )

    def rewrite(self, *recipients, submit="cat", **parts):
        return awk("relay/minimal-dsn.awk", self.notification(*recipients, **parts), submit=submit)

    def test_changes_only_the_author_in_a_bounce_of_outbound_mail(self):
        expected = self.notification("x@example.com", original=self.FRIEND_HEADER).splitlines()
        expected[0] = "From: Mail Delivery System <MAILER-DAEMON@exit.invalid>"
        assert self.rewrite("x@example.com", original=self.FRIEND_HEADER) == expected

    @pytest.mark.parametrize(
        "parts",
        [
            {"original": f"Received: from x\n{FRIEND_HEADER}"},
            {"original": f"Received: from x ({FRIEND_HEADER})"},
            {"original": f"Received: from x\n\n--b\nContent-Type: message/rfc822\n\n{FRIEND_HEADER}"},
            {"text": f"SPAM\n--c\n\n--c\nContent-Type: message/rfc822\n\n{FRIEND_HEADER}"},
        ],
        ids=["second_header", "helo_name", "body", "reason"],
    )
    def test_external_sender_cannot_pose_as_friend(self, parts):
        text = "\n".join(self.rewrite("luz@luz.test", **parts))
        assert "Action: failed" in text and "SPAM" not in text

    def test_writes_a_valid_report_without_the_original(self):
        text = "\n".join(self.rewrite("luz+SPAM@luz.test", '"SPAM now"@luz.test'))
        assert "SPAM" not in text
        report = email.message_from_string(text)
        assert report["To"] == "x@sender.example"
        recipients = [group["Final-Recipient"] for group in report.get_payload(1).get_payload()[1:]]
        assert recipients == ["rfc822; luz@luz.test", "rfc822; unknown@luz.test"]

    def test_lists_at_most_ten_recipients(self):
        assert self.rewrite(*(f"u{number}@luz.test" for number in range(50))).count("Action: failed") == 10

    @pytest.mark.parametrize("action", ["relayed", "delivered", "delayed"])
    def test_drops_a_notice_that_reports_no_failure(self, action):
        assert self.rewrite("luz@luz.test", action=action) == []

    @pytest.mark.parametrize(
        "to", ["a@x.example, b@x.example", '"SPAM now"@x.example', "a%y.example@x.example"]
    )
    def test_drops_a_notice_to_a_sender_that_is_not_one_plain_address(self, to):
        assert self.rewrite("luz@luz.test", to=to) == []

    def test_fails_if_the_input_has_no_report(self):
        assert self.rewrite() is None

    def test_fails_if_the_submission_does(self):
        assert self.rewrite("luz@luz.test", submit="cat >/dev/null; false") is None


@pytest.mark.parametrize(
    "before, after, lost",
    [
        ([(7, 100)], [], [7]),
        ([(7, 100)], [(2, 200)], [7]),  # new mail has arrived since
        ([(7, 100)], [(2, 100)], [5]),
        ([(7, 100)], [(8, 100)], None),  # only the identity was lost
        ([], [], []),  # mail may have come after the listing
    ],
)
def test_counts_mail_lost_from_recreated_queue(before, after, lost):
    def listing(entries):
        return json.dumps(
            {"domains": [{"domain": "luz.test", "count": n, "oldest_s": s} for n, s in entries]}
        )

    program = SOURCE / "agent/drivers/relay/queue-loss.jq"
    output = subprocess.check_output(
        ["jq", "-s", "-f", program], input=listing(before) + listing(after), text=True
    )
    assert ([each["count"] for each in json.loads(output)["lost"]] if output else None) == lost
