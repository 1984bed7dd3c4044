# SPDX-License-Identifier: GPL-3.0-or-later
"""A small seeded fuzz test for the awk and jq programs that parse untrusted input.

libFuzzer cannot run them, so each gets saved input with a few mutations. A program may fail, but if it
succeeds, its output must be well formed and contain only what was requested. Needs neither a server nor root.
"""

import json
import random
import re
import subprocess

import pytest

from tests.support.build import SOURCE
from tests.support.seed import seed_of

DRIVERS, LISTINGS = SOURCE / "agent/drivers", SOURCE / "tests/mta/listings"
SEED = seed_of("agent/drivers", "tests/mta/test_mutated_output.py")
DOMAINS = ["eva.test", "luz.test", "mar.test", "sol.test"]
TEXT = r'"([^"\\]|\\["\\])*"'  # a JSON string without a control character
HELD = r'"held"(,"oldest_unheld_s":\d+)?'
DEFERRAL = rf'"deferral":("none"|{HELD}|"(reply|connection|local)","reason":{TEXT}(,"reply_code":[45]\d\d)?)'
STATS = rf'\{{"domain":"(eva|luz|mar|sol)\.test","count":\d+,"kib":\d+,"oldest_s":\d+,{DEFERRAL}\}}'
SENDERS = r'("(eva|luz|mar|sol)\.test",?)*'
WORD = r'"([!#-\[\]-~]|\\["\\]){0,255}"'
MESSAGE = rf'\{{"id":"\w+","arrival_s":\d+,"sender":{WORD},"recipient":{WORD},{DEFERRAL}\}}'
PIECES = ("\n", "\r", "\t", " ", "\x1b", '"', "\\", "@", "<", ">", "%s", "&", "\u00df", "-", "x" * 300)
PIECES += ("\nsol.test 9 9 9 held\n", "@luz.test", "(in reply to x)")

REPORT = (
    'From: MAILER-DAEMON@rosa.test\nContent-Type: multipart/report; boundary="b"\nTo: {}\n\n--b\n\nText\n'
    "--b\nContent-Type: message/delivery-status\n\nReporting-MTA: dns; rosa.test\n\n"
    "Final-Recipient: rfc822; {}\nAction: failed\nStatus: 5.1.1\n"
    "Diagnostic-Code: smtp; {}\n\n--b\nContent-Type: message/rfc822\n\nSubject: a\n\n--b--\n"
)


def mutate(text, generator):
    for _ in range(generator.randint(1, 4)):
        start = generator.randrange(len(text) + 1)
        text = text[:start] + generator.choice(PIECES) + text[start + generator.choice((0, 0, 1, 8)) :]
    return text


def check(argv, inputs, line_form):
    """Runs the program on each input. It must accept some, and then write only lines of this form."""
    print("seed", SEED)
    environment, accepted = {"PATH": "/usr/bin:/bin", "LC_ALL": "C"}, 0
    for text in inputs:
        done = subprocess.run(
            argv, input=text.encode(), env=environment, capture_output=True, timeout=120, check=False
        )
        assert done.returncode >= 0, text
        if done.returncode == 0:
            accepted += 1
            for line in done.stdout.decode(errors="replace").split("\n")[:-1]:
                assert re.fullmatch(line_form, line), f"{line!r} from {text!r}"
    assert accepted > 0


@pytest.mark.parametrize(
    "output, line_form",
    [
        ("relay", rf'\{{"domains":\[{STATS}(,{STATS})*\],"outbound":\[\],"senders":\[{SENDERS}\]\}}'),
        ("messages", rf'\{{"total":\d+,"list":\[{MESSAGE}(,{MESSAGE})*\]\}}'),
    ],
    ids=["stats", "messages"],
)
def test_postfix_queue(tmp_path, output, line_form):
    """postqueue always writes valid JSON, so only strings are mutated. Input is batched since jq starts
    slowly.
    """

    def listing(seed):
        generator = random.Random(seed)
        for line in (LISTINGS / "postfix-3.7.json").read_text().splitlines() * 10:
            message = json.loads(line)
            message["sender"] = mutate(message["sender"], generator)
            for recipient in message["recipients"]:
                field = generator.choice(sorted(recipient))
                recipient[field] = mutate(recipient[field], generator)
            yield json.dumps(message) + "\n"

    request = tmp_path / "request"
    request.write_text(json.dumps({"domains": DOMAINS}))
    argv = ("jq", "-nrc", "-f", DRIVERS / "common/postfix-queue.jq", "--slurpfile", "request", request)
    check(
        (*argv, "--arg", "output", output),
        ("".join(listing(seed)) for seed in range(SEED, SEED + 3)),
        line_form,
    )


def test_bounce_has_no_control_character():
    """Mutates the fields that the sender and the next hop control."""
    chosen = ("x@sender.example", "luz+tag@luz.test", "550 no")
    generators = map(random.Random, range(50))
    reports = (REPORT.format(*(mutate(field, each) for field in chosen)) for each in generators)
    argv = ("awk", "-f", DRIVERS / "relay/minimal-dsn.awk", "-v", "submit=cat")
    check(argv, reports, r"[^\x00-\x1f]*")
