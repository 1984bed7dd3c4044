# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for mail that stays in a relay's queue: filters, full disks and quotas."""

import pytest

from tests.e2e.remedies.helpers import OK, check, luz_offline, queue_at, send_through
from tests.e2e.scenario import LUZ
from tests.support import smtp
from tests.support.community import SECONDS
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER

pytestmark = [pytest.mark.sandbox(seconds=300), pytest.mark.usefixtures("fast_clock")]

END_OF_DATA = "smtpd_end_of_data_restrictions"
QUOTA = 3  # messages


def set_content_filter(community, action):
    """Makes luz's MTA apply this action at end of DATA. None removes the filter."""
    change = f"-e {END_OF_DATA}=check_client_access,static:{action}" if action else f"-X {END_OF_DATA}"
    community.run("luz", f"postconf {change}; systemctl restart postfix")  # also ends open sessions


def queue_behind_filter(community, count, *relays):
    """Queues messages on these relays while luz is offline. Her server defers them when she returns."""

    def is_deferred_by_luz():
        community["luz"].sh("meshctl check", check=False)
        return all(community.queue(relay).count(" said: 4") >= count for relay in relays)

    set_content_filter(community, "defer")
    with luz_offline(community):
        for relay in relays:
            queue_at(community, relay, count)
    wait_until("luz's server has deferred the messages", is_deferred_by_luz, SECONDS, interval=5)


def use_up_quota(community, *relays):
    queue_behind_filter(community, QUOTA, *relays)  # before the quota: earlier mail may be queued
    for relay in relays:
        community.configure(relay, "queue_quota", f"{QUOTA} 100")


def find_and_remove_filter(community, finding):
    """Repeats the remedy's command until it shows the deferral, which is absent during a retry."""
    community.wait_for_output("luz", fix_commands(finding.remedy)[0], "4.7.1")
    set_content_filter(community, None)


@pytest.fixture
def default_quota_afterwards(community):
    yield
    for relay in ("ana", "rosa"):
        community.configure(relay, "queue_quota", None)


@pytest.mark.remedy("mta_defers")
def test_milter_stopped(community, operator):
    luz = community["luz"]
    luz.sh("postconf -e smtpd_milters=inet:127.0.0.1:8891; systemctl reload postfix")

    def queue_and_repair(finding):
        connection = {"to": community["ana"].public, "machine": community.external}
        assert "Relays do not queue" in finding.text
        assert smtp.rcpt(f"marta@{LUZ}", **connection).startswith("4")
        community.run("luz", finding.command)
        queue_at(community, "ana")
        luz.sh("postconf -X smtpd_milters; systemctl reload postfix")
        community.run("luz", "meshctl service restart ingress")
        wait_until("ana has delivered the message", lambda: f"marta@{LUZ}" not in community.queue("ana"))

    operator.add_manual_step("mta_defers", queue_and_repair)
    operator.repair("luz")


@pytest.mark.remedy("messages_on_hold")
def test_relay_operator_holds_messages(community, operator):
    with luz_offline(community):
        queue_at(community, "ana")
        community.run("ana", f"meshctl queue hold {LUZ}")
        wait_until("ana's relay holds the message", lambda: '"hold"' in community.queue("ana"), SECONDS)
    operator.repair("luz")
    wait_until("ana has delivered the message", lambda: f"marta@{LUZ}" not in community.queue("ana"))


@pytest.mark.remedy("doctor:disk_full")
def test_the_disk_is_full(community, operator):
    """Postfix's queue moves to a small file system."""
    luz = community["luz"]
    luz.sh("systemctl stop postfix; cp -a /var/spool /tmp")
    luz.sh("mount -t tmpfs -o size=230m,mode=755 spool /var/spool; cp -a /tmp/spool /var; rm -r /tmp/spool")
    luz.sh("systemctl start postfix")
    luz.sh("head -c 300M /dev/zero >/var/spool/large", check=False)

    def delete_the_large_file(finding):
        assert "/var/spool/large" in luz.sh(finding.command)
        luz.sh("rm /var/spool/large")

    operator.add_manual_step("doctor:disk_full", delete_the_large_file)
    operator.repair("luz")


def test_one_deferred_message_is_listed_but_is_not_a_problem(community):
    queue_behind_filter(community, 1, "ana")
    community.wait_for_output("luz", "meshctl queue", "4.7.1")
    check(community, "luz", OK)
    assert not [each for each in community.findings("luz") if each["code"].startswith("mta_")]
    community.wait_for_status("luz", "1 message")
    set_content_filter(community, None)
    community.run("luz", "meshctl check")
    wait_until("ana has delivered the message", lambda: f"marta@{LUZ}" not in community.queue("ana"), SECONDS)


@pytest.mark.remedy("quarantine_full")
def test_backlog_for_a_missing_mailbox_fills_the_quarantine(community, operator):
    luz, subjects = community["luz"], [f"backlog {number}" for number in range(4)]
    body = ("x" * 98 + "\r\n") * 6000  # two fill 1 MiB

    def is_in_mailbox(subject):
        return luz.sh(f"grep -srl '^Subject: {subject}$' /var/home/pepe", check=False)

    def follow_remedy(finding):
        wait_until("the wanted mail has left", lambda: f"marta@{LUZ}" not in community.queue("ana"), SECONDS)
        wait_until("the rest waits", lambda: community.queue("ana").count("quarantine is full") == 2, SECONDS)
        community.mail.deliver(f"marta@{LUZ}")
        luz.sh("postconf -X header_checks; systemctl restart postfix")
        listing, release, delete, enlarge = (line for line in finding.remedy.splitlines() if line[:2] == "  ")
        assert community.run("luz", listing).count("Subject: backlog") == 2
        assert "2 of 2" in community.run("luz", release.replace("ADDRESS", f"pepe@{LUZ}"))
        community.run("luz", f"{delete} --yes && {enlarge}")
        assert "forever 2" in community.run("luz", "meshctl config get quarantine")

    community.configure("luz", "quarantine", "forever 1")
    luz.write("/etc/postfix/refused", "/^Subject: backlog/ REJECT\n")
    luz.sh("postconf -e header_checks=regexp:/etc/postfix/refused; systemctl restart postfix")
    with luz_offline(community):
        queue_at(community, "ana")
        with smtp.Session(to=community["ana"].public, machine=community.external) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            for subject in subjects:
                assert session.submit(f"pepe@{LUZ}", body, EXTERNAL_SENDER, subject).startswith("250")
    operator.add_manual_step("quarantine_full", follow_remedy)
    operator.repair("luz")
    community.run("ana", f"meshctl queue flush {LUZ}")
    wait_until("the whole backlog has arrived", lambda: all(map(is_in_mailbox, subjects)), SECONDS)
    community.configure("luz", "quarantine", None)


@pytest.mark.remedy("friend_quota_used_up")
def test_a_relay_raises_a_friends_quota(community, operator, default_quota_afterwards):
    def raise_quota(finding):
        community.run("ana", finding.command.replace("MESSAGES MIB", "100 100"))
        with luz_offline(community):
            send_through(community, "ana")
        set_content_filter(community, None)
        community.run("luz", "meshctl check")

    use_up_quota(community, "ana")
    operator.add_manual_step("friend_quota_used_up", raise_quota)
    operator.repair("ana")


@pytest.mark.remedy("quota_used_up")
def test_quota_exhausted_on_one_relay(community, operator, default_quota_afterwards):
    use_up_quota(community, "ana")
    operator.add_manual_step("quota_used_up", lambda finding: find_and_remove_filter(community, finding))
    operator.repair("luz")


@pytest.mark.remedy("quota_used_up")
def test_quota_exhausted_on_all_relays(community, operator, default_quota_afterwards):
    use_up_quota(community, "ana", "rosa")
    operator.add_manual_step("quota_used_up", lambda finding: find_and_remove_filter(community, finding))
    operator.repair("luz")


@pytest.mark.remedy("blocked_mail_on_hold")
def test_mail_is_queued_for_a_blocked_member(community, operator):
    """ana is the only publisher, so luz gets new mail only when they are friends again."""

    def release_and_unblock(finding):
        community.run("ana", fix_commands(finding.remedy)[0])
        wait_until("ana has delivered the mail", lambda: not community.queue("ana"), SECONDS)
        community.run("ana", "meshctl unblock luz")
        community.befriend("luz", "ana")

    with luz_offline(community):
        queue_at(community, "ana")
        community.run("ana", "meshctl block luz")
    operator.add_manual_step("blocked_mail_on_hold", release_and_unblock)
    operator.repair("ana")
    community.wait_for_relays("luz", ["ana", "rosa"])
