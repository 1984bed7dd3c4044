# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the "Two friends" walkthrough in doc/getting-started.md on real terminals, with Debian's Postfix."""

import re
import unicodedata

import pytest

from tests.package import idn
from tests.package.member import Member, step
from tests.package.walkthrough import Walkthrough
from tests.support.sandbox import wait_until
from tests.systemd.test_home_and_vps import prepare

pytestmark = [pytest.mark.sandbox(seconds=200), pytest.mark.ordered]

MESSAGES_MAX = 30  # a fair choice picks the same relay this often once in 500 million runs


@pytest.fixture(scope="module")
def story(build):
    story = Walkthrough(build)
    for name, number in (("ana", 11), ("luz", 12)):
        member = Member(story, name, number, "/", prepare=prepare)
        story.set_zone(member.domain, f"@ MX 10 mail\nmail A {member.public}")
    with story.running():
        story["luz"].install(build)  # "luz does the same"
        yield story


def test_exchange_key_lines(story):
    assert "meshctl setup relay" in story.follow(step("### 1. Install") + step("### 2. Exchange"))


def test_only_the_second_setup_ends_with_records(story):
    first, second = step("### 3. Add domains")
    assert "edit DNS once" in " ".join(story.follow([first]).split())
    story.publish("luz.example", story.follow([second]))


def test_mail_arrives_after_one_visit_to_dns(story):
    records, *checks = step("### 4. Publish")
    story.publish("ana.example", story.run([records]))
    for check in checks:
        assert "OK: mail is arriving" in story.run([check])
    story.assert_no_alarm()


def receiver_of_next_message(story, member):
    """Sends a message to the member's mailbox. Returns the address that the sender handed it to."""
    recipient = f"marta+{len(story.mail.sent)}@{member.domain}"
    story.mail.deliver(recipient)
    entry = rf"to=<{re.escape(recipient)}>, relay=\S+\[(\S+)\].* status=sent"
    return wait_until("it is logged", lambda: re.search(entry, story.external.read("/var/log/mail.log")))[1]


def test_staying_a_backup_raises_no_warning(story):
    for member in story.members.values():
        assert receiver_of_next_message(story, member) == member.public
        screen = member.type("meshctl dns", "nothing to change", f"--move {member.domain}")
        story.assert_no_alarm(screen)


def test_the_last_step_spreads_mail_over_both_relays(story):
    for name, line in step("### 5. Share"):
        member = story[name]
        story.publish(member.domain, story.follow([(name, line)]))
        assert f"10 mail.{member.domain}." in story.dig(member.domain, "MX")
        first = receiver_of_next_message(story, member)
        assert any(receiver_of_next_message(story, member) != first for _ in range(MESSAGES_MAX - 1))
        member.type("meshctl check", "OK: mail is arriving")
        member.type(line, "nothing to change")
    assert story.executed == step("## Two friends")


def test_mail_for_the_unicode_spelling_of_a_domain_arrives(story):
    """SPEC 8.7"""
    ana, luz = story["ana"], story["luz"]
    idn.add_domain(story, luz, ana)
    luz.sh("postconf -e smtputf8_enable=no && postfix reload")
    ana.sh("systemctl stop meshd@mesh")
    for domain in (idn.UNICODE, unicodedata.normalize("NFD", idn.UNICODE.upper())):
        message = idn.assert_arrives(story.external, "nico@bücher.example", f"marta@{domain}", luz)
        assert message.startswith("Return-Path: <nico@xn--bcher-kva.example>")
