# SPDX-License-Identifier: GPL-3.0-or-later
"""The drivers' awk and jq programs, and the bounce filter, on saved output. Needs no server and no root.

listings/postfix-3.7.json and listings/exim-4.96.* were saved from these versions, with the same messages.
The listings of later versions are those with the later format applied by hand: Postfix 3.11 puts orig_address
before address, and Exim 4.97 has longer message IDs.
"""

import email
import json
import subprocess

import pytest

from tests.support.build import SOURCE

DRIVERS = SOURCE / "agent/drivers"
DOMAINS = "eva.test\nidle.test\nluz.test\nmar.test\nsol.test\n"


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


@pytest.fixture
def domains(tmp_path):
    (tmp_path / "domains").write_text(DOMAINS)
    return tmp_path / "domains"


class TestPostfixQueue:
    MESSAGE = {"queue_name": "deferred", "queue_id": "A1", "arrival_time": 7, "message_size": 1}

    @pytest.fixture
    def read(self, domains):
        def read(text, output="stats"):
            options = "--rawfile", "domains", domains, "--arg", "output", output
            return execute("jq", "-nr", "-f", DRIVERS / "postfix/queue.jq", *options, text=text)

        return read

    def message(self, **recipient):
        return json.dumps({**self.MESSAGE, "recipients": [recipient]})

    @pytest.mark.parametrize("version", ["3.7", "3.11"])
    def test_counts_messages_per_domain(self, read, version):
        assert read(listing(f"postfix-{version}.json")) == [
            "eva.test 1 1 1798270071 connection Server certificate not verified",
            'luz.test 2 3 1798270068 reply 451 4.3.0 Try "later"',
            "mar.test 1 1 1798270072 held",
            "sol.test 1 2 1798270069 connection connect to 10.66.0.22[10.66.0.22]:25: Connection refused",
        ]

    def test_lists_each_message_once(self, read):
        assert read(listing("postfix-3.7.json"), "ids") == ["0417A63", "4E76D68", "53A5B56", "A46DF5E"]

    def test_reads_an_empty_queue(self, read):
        assert read("") == []

    @pytest.mark.parametrize(
        "address",
        [
            '"a\\"}, b"@luz.test',
            '"a@sol.test"@luz.test',
            "a@LUZ.TEST.",
            "a@luz.te\N{LATIN SMALL LIGATURE ST}",
        ],
        ids=ascii,
    )
    def test_finds_the_domain_of_an_unusual_address(self, read, address):
        assert read(self.message(address=address)) == ["luz.test 1 1 7 none"]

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
    def test_a_servers_text_does_not_decide_the_cause(self, read, reason, cause):
        (line,) = read(self.message(address="a@luz.test", delay_reason=reason))
        assert line.split()[4] == cause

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
    def test_an_unknown_format_is_an_error(self, read, text):
        assert read(listing("postfix-3.7.json") + text) is None


class TestEximQueue:
    @pytest.fixture
    def read(self, domains):
        def read(text, output="stats"):
            lines = awk("exim/queue.awk", text, "input=domains", domains, "input=queue", "-", output=output)
            return lines and sorted(lines)

        return read

    @pytest.mark.parametrize("version", ["4.96", "4.97"])
    def test_counts_messages_per_domain(self, read, version):
        stats = [line.split() for line in read(listing(f"exim-{version}.txt"))]
        assert [
            (domain, *map(int, (count, kib, oldest, frozen)))
            for domain, count, kib, oldest, _, frozen in stats
        ] == [
            ("eva.test", 1, 1, 1798270060, 0),
            ("luz.test", 2, 3, 1798270058, 0),
            ("mar.test", 1, 1, 1798270062, 1),
            ("sol.test", 1, 2, 1798270059, 0),
        ]

    def test_lists_each_message_once(self, read):
        assert len(read(listing("exim-4.96.txt"), "ids")) == 4

    def test_reads_an_empty_queue(self, read):
        assert read("") == []

    def test_skips_delivered_recipients_and_damaged_messages(self, read):
        text = (
            "      1xhMBm-0000HL-0a\n    *** spool format error: size=9 ***\n\n"
            "100d   12M 1xhMBm-0000HL-0b <> (ana)\n        D a@sol.test\n          a@luz.test\n\n"
            "-5m       1xhMBm-0000HL-0c <>\n          b@luz.test\n\n"
        )
        assert read(text) == ["luz.test 2 12288 1798270058 1xhMBm-0000HL-0b 0"]

    @pytest.mark.parametrize("text", ["exim: permission denied\n", '{"id": "x"}\n', "          a@luz.test\n"])
    def test_an_unknown_format_is_an_error(self, read, text):
        assert read(listing("exim-4.96.txt") + text) is None

    @pytest.mark.parametrize(
        "domain, deferral",
        [
            ("luz.test", 'reply 451 4.3.0 Try "later"'),
            ("sol.test", "connection Connection refused"),
            ("eva.test", "none"),
        ],
    )
    def test_finds_the_last_real_attempt_in_the_message_log(self, domain, deferral):
        later = (
            "2026-12-26 08:00:00 H=255.255.255.255 [255.255.255.255] Network is unreachable\n"
            f"2026-12-26 08:00:00 a@{domain} R=meshd T=meshd defer (101): Network is unreachable\n"
            f"2026-12-26 08:01:00 a@{domain} R=meshd T=meshd defer (-54): retry time not reached\n"
        )
        assert awk("exim/deferral.awk", listing("exim-4.96.msglog") + later, domain=domain) == [deferral]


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


class TestMinimalDsn:
    @staticmethod
    def rewrite(*recipients, to="x@sender.example", action="failed", submit="cat"):
        status = "".join(
            f"\nFinal-Recipient: rfc822; {r}\nAction: {action}\nStatus: 5.1.1\n" for r in recipients
        )
        text = (
            f"From: MAILER-DAEMON@rosa.test\nTo: {to}\n\n--b\n\nSPAM\n"
            f"--b\nContent-Type: message/delivery-status\n\nReporting-MTA: dns; rosa.test\n{status}\n"
            "--b\nContent-Type: message/rfc822\n\nTo: SPAM@x.example\n"
            "Content-Type: message/delivery-status\n\n"
            "Final-Recipient: rfc822; SPAM@x.example\nAction: failed\n\n--b--\n"
        )
        return awk(SOURCE / "cli/scripts/setup/minimal-dsn.awk", text, submit=submit)

    def test_writes_a_valid_report_without_the_original(self):
        text = "\n".join(self.rewrite("luz+SPAM@luz.test", '"SPAM now"@luz.test'))
        assert "SPAM" not in text
        report = email.message_from_string(text)
        assert report["To"] == "x@sender.example"
        recipients = [group["Final-Recipient"] for group in report.get_payload(1).get_payload()[1:]]
        assert recipients == ["rfc822; luz@luz.test", "rfc822; unknown@luz.test"]

    def test_names_ten_recipients_at_most(self):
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
