# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the "Two friends" walkthrough in doc/getting-started.md on real terminals, with Debian's Postfix."""

import pytest

from tests.package.member import Member, step
from tests.package.walkthrough import Walkthrough
from tests.systemd.test_home_and_vps import prepare

pytestmark = [pytest.mark.sandbox(seconds=200), pytest.mark.ordered]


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
    story.mail.deliver("marta@ana.example", "marta@luz.example")
    assert story.executed == step("## Two friends")
