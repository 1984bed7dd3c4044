# SPDX-License-Identifier: GPL-3.0-or-later
"""Failures in a mail server that still responds. A single `meshctl check` detects each failure or fix."""

import json
import re

import pytest

from tests.e2e import recipient_lists
from tests.e2e.clock import Clock
from tests.e2e.dovecot import Dovecot
from tests.e2e.remedies.helpers import CRITICAL, OK, WARNING, check, luz_offline, queue_at, run_remedy
from tests.e2e.remedies.helpers import send_through
from tests.e2e.scenario import LUZ, SHOP
from tests.support import recipient_configs, smtp
from tests.support.community import INGRESS, RELAY, SECONDS, UNITS
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, mailbox_messages

pytestmark = pytest.mark.sandbox(seconds=200)

FILTER, FILTER_TRANSPORT = "127.0.0.1:10024", "smtp:[127.0.0.1]:10024"
MARTA = f"marta@{LUZ}"
TEO = "teo.example"
REJECT_SENDER = f"smtpd_sender_restrictions=check_sender_access inline:{{{EXTERNAL_SENDER}=REJECT}}"

# A Postfix policy service with Stalwart's limit: 25 RCPTs for each sender domain and valid recipient.
RATE_LIMIT = """
while IFS== read -r name value; do
    case $name in
    sender) domain=${value#*@} ;;
    recipient) file=/tmp/limit-$domain-$value ;;
    '')
        echo >>"$file"
        [ "$(wc -l <"$file")" -le 25 ] && action=DUNNO || action='452 4.4.5 Rate limit exceeded'
        printf 'action=%s\\n\\n' "$action"
    esac
done
"""


@pytest.fixture
def luz(community):
    """luz's machine. After the test, restores the Postfix configuration and checks that mail arrives."""
    luz = community["luz"]
    luz.sh("cp /etc/postfix/main.cf /etc/postfix/master.cf /tmp")
    yield luz
    luz.sh("cp /tmp/main.cf /tmp/master.cf /etc/postfix; systemctl restart postfix")
    community.mail.deliver(MARTA)
    check(community, "luz", OK)


def configure(machine, *settings):
    machine.run("postconf", "-e", *settings)
    machine.sh("systemctl restart postfix")


def start_filter(luz, *options):
    """Starts an SMTP server where amavis would listen. It hands mail back to Postfix."""
    options = " ".join(f"-o {option}" for option in ("content_filter=", "smtpd_proxy_filter=", *options))
    luz.run("postconf", "-M", f"{FILTER}/inet={FILTER} inet n - n - - smtpd {options}")
    luz.sh("systemctl restart postfix")


def wait_for_queue(luz, text, count=1):
    wait_until(f"luz's queue has {text}", lambda: luz.sh("postqueue -j").count(text) >= count, SECONDS)


def offer_messages(community, count):
    """Sends mail from `count` senders to marta through ana's relay and returns the replies."""
    with smtp.Session(to=community["ana"].public, machine=community.external) as session:
        session.command(f"EHLO {smtp.HELO_NAME}")
        return [session.submit(MARTA, sender=f"{number}{EXTERNAL_SENDER}") for number in range(count)]


def test_stop_and_start_is_one_problem_and_one_recovery(community, luz):
    def events():
        return re.findall(
            r"health ok|(?:health failed|warning raised).* cause=(?:mta|home)_\w+", luz.sh("meshctl log")
        )

    check(community, "luz", OK)
    start = len(events())
    luz.sh("systemctl stop postfix")
    queue_at(community, "ana")
    check(community, "luz", CRITICAL, "mta_down")
    trace = " ".join(luz.sh(f"meshctl trace {MARTA}").split())
    assert "Queued at ana" in trace and "was told to retry" not in trace
    community.wait_for_output("ana", "meshctl log", "home down")
    luz.sh("systemctl start postfix")
    wait_until("ana has delivered it", lambda: MARTA not in community.queue("ana"), SECONDS, interval=1)
    check(community, "luz", OK)
    assert [event.split("=")[-1] for event in events()[start:]] == ["mta_down", "health ok"]


def test_relays_queue_mail_once_postfix_has_not_greeted_for_ten_minutes(community, luz):
    """SPEC 9.6"""
    configure(luz, "virtual_alias_maps=hash")  # smtpd exits at startup
    clock = Clock(luz, units=INGRESS)
    try:
        wait_until("a probe waits", lambda: luz.sh("ss -Htn state established src 192.0.2.0/24 dport 25"))
        clock.skip(11)
        community.wait_for_output("luz", f"cat /run/meshd-ingress/{NET}/status.json", "silent")
        send_through(community, "ana")
        assert MARTA in community.queue("ana")
        luz.sh("cp /tmp/main.cf /etc/postfix; systemctl reload postfix")
        wait_until("ana has delivered it", lambda: MARTA not in community.queue("ana"), SECONDS, interval=1)
    finally:
        luz.sh(f"systemctl restart {INGRESS}")


def test_server_stays_healthy_when_probes_use_up_its_rate_limit(community, luz):
    ana = {"to": community["ana"].public, "machine": community.external}
    luz.write("/etc/postfix/limit", RATE_LIMIT)
    luz.run(
        "postconf", "-M", "limit/unix=limit unix - n n - 0 spawn user=nobody argv=/bin/sh /etc/postfix/limit"
    )
    configure(
        luz, "smtpd_recipient_restrictions=reject_unlisted_recipient, check_policy_service unix:private/limit"
    )
    for _ in range(30):  # each makes the ingress probe postmaster
        assert smtp.rcpt(f"unknown@{LUZ}", EXTERNAL_SENDER, **ana).startswith("550 5.1.1")
    assert smtp.rcpt(f"postmaster@{LUZ}", **ana).startswith("452 4.4.5")
    check(community, "luz", OK)
    with luz_offline(community):
        queue_at(community, "ana")
    wait_until("ana has delivered it", lambda: MARTA not in community.queue("ana"), SECONDS, interval=1)

    # Sendmail's reply to MAIL when its disk is full.
    full = "check_sender_access static:{452 4.4.5 Insufficient disk space}"
    configure(luz, "smtpd_delay_reject=no", f"smtpd_sender_restrictions={full}")
    check(community, "luz", CRITICAL, "mta_defers")


@pytest.mark.remedy("mta_queue_stuck")
def test_after_queue_content_filter_down(community, luz):
    """The second recipient is an alias, which Postfix rewrites to a local user before queuing."""
    alias = f"virtual_alias_maps=inline:{{pepe@{LUZ}=pepe@localhost}}"
    configure(luz, f"content_filter={FILTER_TRANSPORT}", alias, "home_mailbox=Maildir/")
    luz.sh("chown -R pepe /var/home/pepe")
    messages = community.mail.send(MARTA, f"pepe@{LUZ}")
    wait_for_queue(luz, "delay_reason", 2)
    finding = check(community, "luz", CRITICAL, "mta_queue_stuck")
    assert finding["count"] == 2
    assert "10024: Connection refused" in finding["reason"]
    start_filter(luz)
    run_remedy(community, "luz", finding)
    community.mail.wait(messages)


@pytest.mark.remedy("mta_rejects_messages")
def test_before_queue_content_filter_down(community, luz):
    """With this option Postfix connects to the filter only when it has the whole message."""
    configure(luz, f"smtpd_proxy_filter={FILTER}", "smtpd_proxy_options=speed_adjust")
    assert [reply[:9] for reply in offer_messages(community, 2)] == ["451 4.3.0"] * 2
    check(community, "luz", OK, "mta_rejects_messages")
    offer_messages(community, 10)
    finding = check(community, "luz", WARNING, "mta_rejects_messages")
    assert finding["reason"].startswith("451 4.3.0")
    assert "451 4.3.0" in luz.sh(fix_commands(finding["remedy"])[0])


@pytest.mark.remedy("mta_defers")
def test_relays_queue_for_deferring_server_only_on_request(community, luz):
    configure(luz, "smtpd_milters=inet:127.0.0.1:11332")  # a dead rspamd
    assert offer_messages(community, 1)[0].startswith("4") and MARTA not in community.queue("ana")
    finding = check(community, "luz", CRITICAL, "mta_defers")
    community.run("luz", fix_commands(finding["remedy"])[-1])
    assert offer_messages(community, 1)[0].startswith("250") and MARTA in community.queue("ana")
    configure(luz, "smtpd_milters=")
    community.run("luz", "meshctl service restart ingress")
    wait_until("ana has delivered it", lambda: MARTA not in community.queue("ana"), SECONDS, interval=1)
    assert not community.quarantine("luz")


@pytest.mark.remedy("mta_queue_stuck/mailbox")
def test_a_mailbox_is_full(community, luz):
    start_filter(luz, "{smtpd_recipient_restrictions=check_recipient_access static:{452 4.2.2 Over quota}}")
    configure(luz, f"content_filter={FILTER_TRANSPORT}")
    messages = community.mail.send(MARTA)
    wait_for_queue(luz, "Over quota")
    finding = check(community, "luz", WARNING, "mta_queue_stuck/mailbox")
    start_filter(luz)
    run_remedy(community, "luz", finding)
    community.mail.wait(messages)


@pytest.fixture
def dovecot(community, luz):
    """Dovecot at luz, where marta's mailbox is full."""
    dovecot = Dovecot(luz, LUZ)
    community.mail.deliver(MARTA)
    dovecot.fill("marta")
    yield dovecot
    dovecot.stop()


def queue_during_outage(community, *messages):
    """Queues these (recipient, subject) at ana while luz is offline."""
    connection = {"to": community["ana"].public, "machine": community.external}
    with luz_offline(community):
        for recipient, subject in messages:
            with smtp.Session(**connection) as session:
                session.command(f"EHLO {smtp.HELO_NAME}")
                assert session.submit(recipient, "x", EXTERNAL_SENDER, subject).startswith("250")
        wait_until("ana has tried", lambda: community.queue("ana").count("delay_reason") >= len(messages))
    community.run("ana", f"meshctl check >/dev/null; meshctl queue flush {LUZ}")


def copies_in(luz, user, subject):
    return sum(each.user == user and f"\nSubject: {subject}\n" in each.text for each in mailbox_messages(luz))


def dated_after_retry(community):
    """Has ana retry, and counts the deferrals for a full mailbox at which luz read the message's date."""
    community.run("ana", f"meshctl queue flush {LUZ}")
    log = community["luz"].sh(f"cat /var/lib/meshd-ingress/{NET}/messages.log")
    records = [json.loads(line) for line in log.splitlines()]
    return sum(each["cause"] == "mailbox-full" and bool(each.get("queued_time")) for each in records)


@pytest.mark.remedy("mailbox_full")
def test_queued_mail_waits_for_a_mailbox_over_its_dovecot_quota(community, luz, dovecot):
    """SPEC 9.6"""
    assert offer_messages(community, 1)[0].startswith("552 5.2.2")
    queue_during_outage(community, *[(MARTA, "waiting")] * 5, (f"pepe@{LUZ}", "other"))
    wait_until("five wait", lambda: community.queue("ana").count("mailbox is full") == 5, SECONDS)
    wait_until("pepe has his mail", lambda: copies_in(luz, "pepe", "other"), SECONDS)
    wait_until("the date of each is known", lambda: dated_after_retry(community) == 5, SECONDS, interval=2)
    finding = check(community, "luz", WARNING, "mailbox_full")
    assert MARTA in luz.sh("meshctl status", check=False) and not community.quarantine("luz")
    dovecot.make_room()
    luz.sh(fix_commands(finding["remedy"])[-1], check=False)  # the warning lasts until mail has arrived
    wait_until("all five have arrived", lambda: copies_in(luz, "marta", "waiting") == 5, SECONDS)
    assert "mailbox_full" not in str(community.check("luz")["warnings"]) and not community.mail.bounces()


def test_released_mail_that_dovecot_refuses_can_be_released_again(community, luz, dovecot):
    """SPEC 9.7"""
    configure(luz, REJECT_SENDER)
    queue_during_outage(community, (MARTA, "released"))
    wait_until("it is quarantined", lambda: community.quarantine("luz"), SECONDS)
    community.run("luz", "meshctl quarantine release --all")
    wait_until("Postfix has bounced it", lambda: copies_in(luz, "postmaster", "released"), SECONDS)
    assert not community.quarantine("luz") and not copies_in(luz, "marta", "released")
    dovecot.make_room()
    *_, command = re.findall("meshctl quarantine release .*", community.run("luz", f"meshctl trace {MARTA}"))
    community.run("luz", command)
    wait_until("it has arrived", lambda: copies_in(luz, "marta", "released"), SECONDS)


@pytest.mark.remedy("quarantine_unreadable")
def test_root_has_copied_the_quarantine(community, luz):
    configure(luz, REJECT_SENDER)
    queue_during_outage(community, (MARTA, "copied"))
    wait_until("it is quarantined", lambda: community.quarantine("luz"), SECONDS)
    luz.sh(f"chown -R root /var/lib/meshd-ingress/{NET}/quarantine/envelopes; systemctl restart {INGRESS}")
    finding = community.wait_for_finding("luz", "quarantine_unreadable")
    assert "quarantine_messages" not in community.status("luz")
    run_remedy(community, "luz", finding)
    wait_until("it is counted", lambda: community.check("luz").get("quarantine_messages") == 1, SECONDS)
    community.run("luz", "meshctl quarantine release --all")
    wait_until("it has arrived", lambda: copies_in(luz, "marta", "copied"), SECONDS)


@pytest.mark.remedy("mta_queue_held")
def test_a_filter_holds_all_mail(community, luz):
    configure(luz, "header_checks=static:HOLD")
    messages = community.mail.send(MARTA)
    wait_for_queue(luz, '"hold"')
    finding = check(community, "luz", OK, "mta_queue_held")
    messages = [*messages, *community.mail.send(MARTA)]
    wait_for_queue(luz, '"hold"', 2)
    check(community, "luz", CRITICAL, "mta_queue_stuck/held")
    assert "postsuper -H" in finding["remedy"]
    luz.sh("postsuper -H ALL")
    run_remedy(community, "luz", finding)
    community.mail.wait(messages)


@pytest.mark.remedy("mta_rejects_messages/refused")
def test_filter_rejects_all_mail(community, luz):
    configure(luz, "header_checks=static:{REJECT broken rule}")
    assert all(reply[0] == "5" and "broken rule" in reply for reply in offer_messages(community, 4))
    finding = check(community, "luz", OK, "mta_rejects_messages/refused")
    assert luz.sh(fix_commands(finding["remedy"])[0]).count("broken rule") == 4


@pytest.mark.remedy("mta_queue_unknown")
def test_queue_listing_denied(community, luz):
    configure(luz, "authorized_mailq_users=root")
    check(community, "luz", WARNING, "mta_queue_unknown")
    configure(luz, "authorized_mailq_users=root,meshd")
    check(community, "luz", OK)


@pytest.mark.remedy("recipient_list_unusable")
def test_recipient_list_is_unusable(community, luz):
    path = f"/etc/meshd/{NET}/recipients"

    def why():
        return community.run("luz", f"meshctl why {LUZ}")

    luz.sh(f"echo 'Marta <{MARTA}>' >{path}; chmod 600 {path}")
    finding = check(community, "luz", OK, "recipient_list_unusable/unreadable")
    assert "cannot read" in luz.sh("meshctl status", check=False) and "have no recipient list" in why()
    community.run("luz", "\n".join(fix_commands(finding["remedy"])))
    assert "are sent a recipient list" in why()
    luz.sh(f"echo pepe >>{path}")
    assert check(community, "luz", OK, "recipient_list_unusable/bad_line")["count"] == 2
    luz.sh(f"echo {MARTA} >{path}; echo pepe@x{LUZ} >>{path}")
    assert check(community, "luz", OK, "recipient_list_unusable/misspelled")["host"] == f"x{LUZ}"
    assert f"x{LUZ}" in why()
    luz.sh(f"seq -f 'first.last%g@{LUZ}' 20000 >{path}")
    assert check(community, "luz", OK, "recipient_list_unusable")["domain"] == LUZ and "too large" in why()
    luz.sh(f"echo @{LUZ} >>{path}; meshctl check", check=False)
    assert "recipient_list_unusable" not in [each["code"] for each in community.findings("luz")]
    luz.sh(f"rm {path}")


def test_the_relay_queues_for_every_recipient_of_a_random_configuration(community, luz):
    """SPEC 8.10"""
    configuration = recipient_configs.postfix("relay", [LUZ], is_listable=True)
    luz.sh(f"{configuration.script}systemctl restart postfix")
    recipient_lists.assert_outage_changes_nothing(community, configuration.local_parts)


def test_the_relay_queues_only_what_the_server_will_accept(community, luz):
    """SPEC 8.9, 8.10"""

    def offer(known, unknown):
        """The relay queues mail for `known` and defers the rest. Returns the queued messages' numbers."""
        recipient_lists.wait_until_relay_accepts(community, known, unknown)
        numbers = [recipient_lists.submit(community, each) for each in known]
        assert all(numbers) and not any(recipient_lists.submit(community, each) for each in unknown)
        return numbers

    quarantine = luz.sh("meshctl --json quarantine list")
    aliases = luz.sh("postconf -h virtual_alias_maps").strip()
    unknown = ["marta.typo", '"marta+a:1"']
    luz.sh("meshctl check", check=False)
    with luz_offline(community):
        numbers = offer(["marta+shop", "marta+ñ", '"marta+a b"'], [*unknown, "marta-shop", "ñ1x1"])
        luz.write("/etc/postfix/accents", f"josé@{LUZ} {MARTA}\n")
        configure(
            luz, f"virtual_alias_maps={aliases} texthash:/etc/postfix/accents", "recipient_delimiter=+-"
        )
        luz.sh("meshctl check", check=False)
        numbers += offer(["josé", "marta-shop"], unknown)
    community.mail.wait(numbers)
    assert [community.mail.delivered()[number] for number in numbers] == len(numbers) * [["luz/marta"]]
    assert luz.sh("meshctl --json quarantine list") == quarantine


def move_to_a_small_disk(machine, server, size, *directories):
    """Moves these /var directories to a small file system at /var/small. `server` is a unit name."""
    units = f"{server} {UNITS}"
    machine.sh(f"systemctl stop {units}; mkdir /var/small; mount -t tmpfs -o size={size} small /var/small")
    for number, directory in enumerate(directories):
        machine.sh(f"cp -a {directory} /var/small/{number}; mount --bind /var/small/{number} {directory}")
    machine.sh(f"systemctl start {units}")


@pytest.mark.remedy("mta_defers", "disk_full")
def test_var_is_full(community, luz):
    move_to_a_small_disk(luz, "postfix", "200m", "/var/spool", "/var/lib/meshd", "/var/lib/meshd-ingress")
    community.wait_until_mail_arrives("luz")
    luz.sh("cat /dev/zero >/var/small/large", check=False)
    finding = check(community, "luz", CRITICAL, "mta_defers")
    assert finding["reason"] == "452 4.3.1 Insufficient system storage"
    assert finding["explained_by"] == "disk_full"

    # Postfix has space again, and the ingress has none.
    luz.sh("systemctl stop postfix; umount -l /var/spool; systemctl start postfix")
    luz.sh("cat /dev/zero >>/var/small/large", check=False)
    finding = check(community, "luz", CRITICAL, "disk_full")
    assert "du -axh" in finding["remedy"]
    luz.sh("rm /var/small/large")


@pytest.mark.remedy("relay_mta_down/defers")
def test_relay_disk_full(community):
    rosa = community["rosa"]
    move_to_a_small_disk(rosa, RELAY, "400m", "/var/spool")
    rosa.sh("mount -o remount,size=8m /var/small")
    finding = check(community, "rosa", CRITICAL, "relay_mta_down/defers")
    assert finding["explained_by"] == "disk_full"
    rosa.sh("mount -o remount,size=400m /var/small")
    assert community.query("rosa", "check")["state"] != "failing"


@pytest.mark.parametrize("table", ["relay_domains.lmdb", "transport.lmdb", "milter/routes"])
def test_check_repairs_a_damaged_relay_table(community, table):
    rosa = community["rosa"]
    # Each update repairs the tables, and the recipient list is the last one in a new community.
    community.wait_for_output("rosa", f"cat /var/log/meshd@{NET}.log", "count=1 cause=recipients")
    rosa.sh(f"dd if=/dev/zero of=/var/lib/meshd/{NET}/tables/{table} bs=4096 count=2 conv=notrunc")
    uncached = f"marta+{table[:6]}@{LUZ}"  # smtpd(8) remembers its lookups
    assert smtp.rcpt(uncached, to=rosa.public, machine=community.external).startswith("451")
    community.check("rosa")
    if table.endswith(".lmdb"):  # Postfix opens it again only after the restart that the timer triggers
        rosa.sh("meshctl relay-config; systemctl settle")
    assert smtp.rcpt(MARTA, to=rosa.public, machine=community.external).startswith("250")
    wait_until("rosa recovers", lambda: community.check("rosa")["state"] != "failing", SECONDS, 1)


@pytest.fixture(scope="module")
def teo(community):
    """A relay in front of a local Postfix that hosts two domains, only one of them added to meshd."""
    teo = community.join("teo", 23, "--public-address 203.0.113.23")
    community.host_domains("teo", TEO, SHOP)
    community.run("teo", f"meshctl domain add {TEO}")
    community.setup_relay("teo")
    return teo


def has_finding(community, code):
    return any(each["code"] == code for each in community.findings("teo"))


def test_setup_home_rejects_relay_port(teo):
    assert "belongs to the relay" in teo.sh("meshctl setup home localhost 25 --yes", check=False)
    assert "port 26 on this machine (Postfix)" in teo.sh("meshctl setup home localhost 26 --yes")


@pytest.mark.remedy("domain_unclaimed")
def test_unclaimed_domain_behind_relay(community, teo):
    def is_noticed():
        """Retries as a real sender does, since meshd starts to listen a moment after setup."""
        assert smtp.rcpt(f"marta@{SHOP}", to=teo.public, machine=community.external).startswith("4")
        return has_finding(community, "domain_unclaimed")

    wait_until("teo notices the domain", is_noticed, SECONDS, interval=2)
    community.run("teo", fix_commands(community.wait_for_finding("teo", "domain_unclaimed")["remedy"])[0])
    community.mail.deliver(f"marta@{SHOP}")
    assert not has_finding(community, "domain_unclaimed")
