# SPDX-License-Identifier: GPL-3.0-or-later
"""A home that greylists is down for weeks. Every accepted message arrives or is reported to its owner.

The clocks of the home and its only relay jump together; see clock_offset.c. Run: dev/platforms outage
"""

import re
import shutil
import struct
import time
from pathlib import Path

import pytest

from tests.support import sandbox, smtp
from tests.support.community import RELAY, RELAY_CONFIG, RELAY_LOG, SECONDS, UNITS, Community
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, PUBLIC_NETWORK, mailbox_messages

pytestmark = [pytest.mark.package, pytest.mark.sandbox(seconds=400), pytest.mark.ordered]

MINUTE, HOUR, DAY = 60, 3600, 86400
DOMAIN = "home.example"
JUNK_SENDER = "offer@gone.example"  # the home always answers 450
ALERTS = "/tmp/alerts"
MESH_UNITS = f"tinc@{NET} {UNITS}"
HOME_UNITS = f"postgrey postfix {MESH_UNITS}"


class Lab(Community):
    def __init__(self, build, library):
        super().__init__(build, "none")
        self.offset, self.accepted = 0, []
        self._library = library
        self.vps = self._add_member("vps", 31, "--public-address 203.0.113.31")
        self.home = self._add_member("home", 32, "--public-address '' --relay no --publish no")
        self.vps.unconfigure_postfix()
        self.setup_relay("vps")
        self.tune_relay("vps", "smtp_connect_timeout=3s")
        self._add_greylisting()
        self.add_mailboxes("home", DOMAIN, system_users=True)
        self.home.sh(f"meshctl domain add {DOMAIN}; meshctl config set alert_to {EXTERNAL_SENDER}")
        self.befriend("home", "vps")
        label = self.status("home")["mx_label"]
        self.set_zone(DOMAIN, f"@ MX 10 {label}\n{label} A {self.vps.public}")
        self.check("home")
        self.wait_until_mail_arrives("home")

    def _add_member(self, name, number, options):
        machine = self.add_machine(name, number, "none")
        shutil.copy(self._library, machine.path("/etc/clock_offset.so"))
        machine.write("/etc/clock-offset", 8 * "\0")
        machine.write("/etc/ld.so.preload", "/etc/clock_offset.so\n")
        machine.install(self.build)
        options += f" --name {name} --vpn tinc --test-networks {PUBLIC_NETWORK}"
        machine.sh(f"meshctl --net {NET} init --yes {options}")
        machine.sh(f"meshctl config set -- alert_command /usr/bin/tee -a {ALERTS}")
        return machine

    def _add_greylisting(self):
        self.home.add_packages("postgrey")
        self.home.sh("sed -i '/postgrey/s/--delay=1/--delay=300/' /usr/local/bin/systemctl")
        self.home.sh("useradd -r -U postgrey && systemctl start postgrey")
        policy = "permit_mynetworks, reject_unknown_sender_domain, check_policy_service inet:127.0.0.1:10023"
        self.home.run("postconf", "-e", f"smtpd_recipient_restrictions = {policy}")

    def skip(self, seconds):
        self.offset += seconds
        for machine in self.members.values():
            with open(machine.path("/etc/clock-offset"), "r+b") as file:
                file.write(struct.pack("q", self.offset))

    def attempts(self):
        return len(re.findall(r"to=<marta@.* status=", self.vps.read(RELAY_LOG)))

    def queued(self):
        return self.queue("vps").count('"address": "marta@')

    def wait_until_idle(self):
        def is_idle():
            return all('"deferred"' in line for line in self.queue("vps").splitlines())

        wait_until("the relay's delivery attempts have ended", is_idle, SECONDS, interval=1)

    def pass_time(self, seconds):
        """Advances the clocks and starts the relay's periodic scan for mail that is due."""
        self.wait_until_idle()
        expected = self.attempts() + self.queued()
        self.skip(seconds)
        # qmgr may read the request and hang up before postkick has written its final null byte.
        self.vps.sh(f"trap '' PIPE; postkick -c {RELAY_CONFIG} public qmgr D")
        wait_until("the relay has retried all mail", lambda: self.attempts() >= expected, SECONDS)
        self.wait_until_idle()
        self.check("vps")

    def switch_home_off(self):
        sandbox.run("ip", "link", "set", "wan-home", "nomaster")
        self.home.sh(f"systemctl stop {HOME_UNITS}")

    def switch_home_on(self):
        """Boots the home, which greylists the queued mail, and gives the relay ten minutes to deliver it."""
        start = len(self.vps.read(RELAY_LOG))
        sandbox.run("ip", "link", "set", "wan-home", "master", "wan")
        self.home.sh(f"systemctl start {HOME_UNITS}")
        wait_until("mail is greylisted", lambda: "Greylisted" in self.vps.read(RELAY_LOG)[start:], SECONDS)
        self.wait_until_idle()
        deadline = time.time() + self.offset + 10 * MINUTE

        def is_delivered_or_late():
            self.skip(5)  # a long jump would look like another outage, and cause a flush
            return self.has_only_junk() or time.time() + self.offset > deadline

        wait_until("the backlog is delivered", is_delivered_or_late, 10 * MINUTE, interval=0.5)
        assert self.has_only_junk()

    def has_only_junk(self):
        return all(JUNK_SENDER in line for line in self.queue("vps").splitlines() if "marta@" in line)

    def send(self, *senders):
        with smtp.Session(self.vps.public, machine=self.external) as session:
            session.command("EHLO mail.outside.example")
            for sender in senders:
                subject = f"letter {len(self.accepted)}"
                assert session.submit(f"marta@{DOMAIN}", "Hello!", sender, subject).startswith("250")
                if sender != JUNK_SENDER:
                    self.accepted.append(subject)

    def missing(self):
        texts = "".join(message.text for message in mailbox_messages(self.home))
        assert all(texts.count(f"Subject: {subject}\n") <= 1 for subject in self.accepted)
        return [subject for subject in self.accepted if f"Subject: {subject}\n" not in texts]

    def wait_for_missing(self, count):
        wait_until(f"all but {count} messages have arrived", lambda: len(self.missing()) == count, SECONDS)

    def wait_for_alert(self, name, code, text):
        finding = self.wait_for_finding(name, code)

        def is_alerted():
            self.skip(10 * MINUTE)
            return text in " ".join(self[name].read(ALERTS).split())

        wait_until(f"{name} is alerted to {code}", is_alerted, SECONDS, interval=10)
        return finding


@pytest.fixture(scope="module")
def lab(build, pytestconfig):
    return Lab(build, Path(pytestconfig.getoption("--build")) / "tests/outage/clock_offset.so")


def test_all_mail_arrives_after_21_days(lab):
    lab.wait_for_details("home", "Queue lifetime: vps 30d")
    lab.switch_home_off()
    lab.send(EXTERNAL_SENDER, EXTERNAL_SENDER, "")
    lab.pass_time(15 * DAY)
    lab.send(JUNK_SENDER, "bank@outside.example")
    lab.pass_time(6 * DAY)
    lab.switch_home_on()
    lab.wait_for_missing(0)
    assert not any("expir" in each["code"] for name in lab.members for each in lab.findings(name))
    lab.check("home")
    lab.wait_for_status("home", "OK: mail is arriving")
    lab.wait_for_status("home", "1 message")
    assert not any(each["code"].startswith("mta_") for each in lab.findings("home"))
    lab.vps.sh(f"postsuper -c {RELAY_CONFIG} -d ALL deferred")


def test_after_40_days_each_message_has_arrived_or_is_reported(lab):
    """The relay's outbound port 25 is blocked, so it cannot send bounces or outage notices."""
    lab.vps.sh(
        "nft 'add table ip provider; add chain ip provider out { type filter hook output priority 0; }; "
        "add rule ip provider out oif wan tcp dport 25 reject'"
    )
    lab.switch_home_off()
    lab.send(EXTERNAL_SENDER, EXTERNAL_SENDER, "")
    oldest = lab.missing()
    lab.pass_time(15 * DAY)
    lab.send("shop@outside.example", "school@outside.example")
    lab.pass_time(12 * DAY + HOUR)
    lab.wait_for_alert("vps", "mail_expiring", "meshctl config set queue_lifetime 100")
    lab.wait_for_finding("vps", "absence_notice_failed")
    assert lab.queued() == 5

    lab.pass_time(3 * DAY)
    expired = time.time() + lab.offset
    lab.vps.sh(f"systemctl restart {RELAY} meshd@{NET}")
    lab.pass_time(10 * DAY)
    lab.switch_home_on()
    lab.wait_for_missing(3)
    assert lab.missing() == oldest
    at_home = lab.wait_for_alert("home", "mail_expired", "expired in its queue: 3 messages,")
    at_relay = lab.wait_for_finding("vps", "friend_mail_expired")
    for finding in (at_home, at_relay):
        assert finding["count"] == 3 and abs(finding["expired"] - expired) < HOUR


def test_a_relay_that_boots_with_overdue_mail_waits_for_its_vpn(lab):
    lab.home.sh(f"systemctl stop {HOME_UNITS}; postconf -X smtpd_recipient_restrictions")
    lab.send(EXTERNAL_SENDER)
    lab.wait_until_idle()
    lab.vps.sh(f"systemctl stop {RELAY} {MESH_UNITS}")
    lab.skip(35 * DAY)
    lab.vps.sh(f"systemctl start {RELAY}")
    lab.send(EXTERNAL_SENDER)  # once this is deferred, the queue manager has made its first run
    lab.wait_until_idle()
    assert lab.queued() == 2
    lab.vps.sh(f"systemctl start {MESH_UNITS}")
    lab.home.sh(f"systemctl start {HOME_UNITS}")
    lab.wait_for_missing(3)
