# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the commands under "Sign your mail" in doc/how-to/outbound.md on Debian's Postfix and Exim."""

import re
import textwrap

import dkim
import pytest

from tests.support.build import SOURCE
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, World, mailbox_messages

pytestmark = pytest.mark.sandbox(seconds=20)


def command_blocks():
    section = (SOURCE / "doc/how-to/outbound.md").read_text().split("### Sign your mail")[1].split("\n#")[0]
    blocks = [textwrap.dedent(each) for each in re.findall(r"(?:^    .*\n)+", section, re.M)]
    return dict(zip(("key", "postfix", "exim"), blocks, strict=True))


@pytest.fixture(scope="module")
def world():
    return World()


@pytest.mark.parametrize("server, name, number", [("postfix", "luz", 21), ("exim", "ana", 22)])
def test_mail_and_bounces_get_valid_signatures(world, server, name, number):
    home, domain, commands = world.add_machine(name, number, "none"), f"{name}.example", command_blocks()
    world.set_zone(domain, f"@ MX 10 mail\nmail A {home.public}")
    home.write("/etc/mailname", f"mail.{domain}\n")
    names = [domain]
    if server == "exim":
        home.install_exim(domain, f"mail.{domain}")
        names.append(f"mail.{domain}")
    else:
        home.add_packages("opendkim")  # these lines stand in for apt
        home.sh("useradd -rU opendkim && install -d -o opendkim /run/opendkim")
    record = home.run("sh", "-ec", commands["key"]).splitlines()[-1].encode()
    home.run("sh", "-ec", commands[server].replace("apt install opendkim\n", ""))
    records = {f"home._domainkey.{each}.".encode(): record for each in names}

    home.run("sendmail", "-f", f"marta@{domain}", EXTERNAL_SENDER, input=f"From: marta@{domain}\n\nhello\n")
    home.run("sendmail", "-f", EXTERNAL_SENDER, "nobody-here@localhost", input="Subject: to bounce\n\n")

    def both_messages():
        texts = [each.text for each in mailbox_messages(world.external) if domain in each.text]
        return len(texts) == 2 and texts

    for text in wait_until("both arrive", both_messages, 60):
        assert dkim.verify(text.encode(), dnsfunc=lambda query, timeout: records.get(query)), text
