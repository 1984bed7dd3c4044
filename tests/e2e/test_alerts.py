# SPDX-License-Identifier: GPL-3.0-or-later
"""Serious faults must reach a mailbox, even while something else is broken.

luz has no pool. Her relays are vps, ana and rosa, and the first two are also her exits. Her alerts go to a
server that requires an SPF pass. tests/simulation/fault_pairs.c tries many more pairs of faults.
"""

import contextlib
import datetime
import email
import email.policy
import json
import re
import threading

import pytest

from tests.e2e import outbound_setup
from tests.e2e.clock import Clock
from tests.e2e.scenario import LUZ, SHOP
from tests.e2e.test_outbound import add_vps, join
from tests.support import smtp
from tests.support.community import AS_MONITORING_USER, RELAY, SECONDS, UNITS, Community, finding_names
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, REGISTRAR, mailbox_messages

pytestmark = [pytest.mark.sandbox(seconds=470), pytest.mark.ordered]

RELAYS = ("vps", "ana", "rosa")
SESSIONS = 4  # at each relay that is overloaded
MARTA = f"marta@{LUZ}"
CLIENTS = ("203.0.113.101", "203.0.113.102", "203.0.113.103")


def publish(community, mx=None, senders=("vps", "ana")):
    host = community.status("luz")["mx_label"]
    spf = " ".join(f"ip4:{community[name].public}" for name in senders)
    addresses = "".join(f"{host} A {community[name].public}\n" for name in RELAYS)
    community.set_zone(LUZ, f'@ MX 10 {mx or host}\n{addresses}@ TXT "v=spf1 {spf} -all"\n')
    community.registrar.sh("systemctl restart unbound")


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    community.require_spf()
    join(community, "luz", 21, "--public-address ''")
    community.add_mailboxes("luz", LUZ, system_users=True)
    for number, name in enumerate(RELAYS, 22):
        add_vps(community, name, number)
    for name in ("vps", "ana"):
        community.run(name, "meshctl setup exit --yes")
    for name in ("ana", "rosa"):
        script = "/usr/local/share/meshd/instance/configure.sh"
        community[name].sh(f"sed -i '/^default_process_limit/s/=.*/= {SESSIONS}/' {script}")
        community[name].sh(f"systemctl restart {RELAY}")
    publish(community)
    community.run("luz", f"meshctl domain add {LUZ}")
    community.wait_until_mail_arrives("luz")
    outbound_setup.set_up(community, "luz")
    community.clock = Clock(community["luz"], only_wall_clock=True, units=UNITS)
    community.run("luz", f"meshctl config set alert_to {EXTERNAL_SENDER}")
    community.wait_until_mail_arrives("luz")
    return community


def operator_mail(community):
    return community.mail.inbox()


def postmaster_mail(community):
    return [each.text for each in mailbox_messages(community["luz"])]


def alerts_in(texts, words=""):
    """Returns the bodies of the alerts that contain `words`, each on one line."""
    messages = (email.message_from_string(text, policy=email.policy.default) for text in texts)
    bodies = (" ".join(each.get_content().split()) for each in messages if "[ALERT" in each["Subject"])
    return [body for body in bodies if words in body]


def wait_for_problems(community, *names):
    """Waits until luz has exactly these problems."""

    def are_shown():
        community["luz"].sh(f"{AS_MONITORING_USER} timeout 2 meshctl check", check=False)
        problems = [finding_names(each) for each in community.findings("luz") if each["needs_action"]]
        assert len(problems) == len(names) and set(names) <= set().union(*problems), problems
        return True

    wait_until(f"luz's problems are {names}", are_shown, SECONDS, interval=2)


def receive_alert(community, mailbox, words, minutes=11):
    def arrivals():
        community.status("luz")  # makes meshd look at the clock
        return alerts_in(mailbox(community), words)

    community.clock.skip_with_ingress(minutes)
    (alert,) = wait_until(f"an alert says {words!r}", arrivals, SECONDS, interval=1)
    return alert


@contextlib.contextmanager
def overloaded(community, *relays):
    """Makes vps hold every session at these relays. Under load, Postfix would drop idle ones."""
    is_over = threading.Event()
    envelope = ("HELO x.example", "MAIL FROM:<>", f"RCPT TO:<postmaster@{LUZ}>", "DATA")

    def upload_slowly(address):
        while not is_over.wait(0.1):
            with contextlib.suppress(OSError), smtp.connect(address, machine=community["vps"]) as session:
                for command in envelope:
                    session.recv(1024)
                    session.sendall(f"{command}\r\n".encode())
                while not is_over.wait(0.5):
                    session.sendall(b"x" * 998 + b"\r\n")

    for name in relays * SESSIONS:
        threading.Thread(target=upload_slowly, args=[community[name].public], daemon=True).start()
    try:
        yield
    finally:
        is_over.set()


def alert_causes(community):
    """Retests luz, and returns what would send an alert if it lasted."""
    return [each["cause"] for each in community.check("luz")["alert_subjects"]]


def wait_until_quiet(community):
    wait_until("nothing at luz would alert", lambda: not alert_causes(community), SECONDS, interval=2)


def test_after_being_offline_the_operator_gets_one_message_that_says_when(community):
    """SPEC 12.2. offline_report_test.c tries more timings, and outages that are too short to report."""
    wait_until("the test alert arrives", lambda: "[TEST]" in str(operator_mail(community)), SECONDS)
    luz, earlier = community["luz"], set(operator_mail(community))
    luz.sh("iptables -I OUTPUT ! -o lo -j DROP")
    community.wait_for_finding("luz", "offline")
    receive_alert(community, postmaster_mail, "appears to be offline")
    luz.sh("iptables -D OUTPUT ! -o lo -j DROP")

    def is_resolved():
        assert "resolv.conf" not in luz.sh("meshctl status", check=False)
        return [text for text in postmaster_mail(community) if f"[RESOLVED {LUZ}]" in text]

    wait_until("the report arrives", lambda: set(operator_mail(community)) - earlier, SECONDS, interval=1)
    (recovery,) = wait_until("the postmaster has the recovery notice", is_resolved, SECONDS, interval=2)
    wait_until_quiet(community)
    (report,) = set(operator_mail(community)) - earlier
    assert "Subject: [ALERT offline] WARNING: this machine was offline" in report
    times = re.search(r"was offline from (.*) to (.*)\.", report)
    start, end = (datetime.datetime.fromisoformat(each) for each in times.groups())
    assert 11 <= (end - start).total_seconds() / 60 <= 16 and times[0] in recovery


def test_capture_by_overload_raises_one_alert_that_names_the_remaining_relay(community):
    """SPEC 16.5"""
    earlier = alerts_in(operator_mail(community))
    with overloaded(community, "ana", "rosa"):
        wait_for_problems(community, "relays_not_connected/others_remain")
        alert = receive_alert(community, operator_mail, "arrives only through vps.")
    assert "overloading" in alert and "cutting" not in alert
    assert sorted(alerts_in(operator_mail(community))) == sorted([*earlier, alert])


def test_a_forgotten_domain_alerts_at_the_home(community):
    """SPEC 6.2"""
    wait_until_quiet(community)
    community.set_zone(SHOP, f"@ MX 10 {community.status('luz')['mx_label']}.{LUZ}.")
    community.registrar.sh("systemctl restart unbound")
    for domain in ("outside.example", SHOP):  # the first is just an attempt to relay
        assert smtp.rcpt(f"marta@{domain}", to=community["vps"].public, machine=community.external)[0] == "4"
    finding = community.wait_for_finding("luz", "domain_unclaimed")
    assert fix_commands(finding["remedy"]) == [f"meshctl domain add {SHOP}"]
    assert community.status("luz")["headline"].startswith("OK")
    alert = receive_alert(community, operator_mail, "a domain that you have not added")
    assert SHOP not in alert and "?" not in alert
    community.run("luz", f"meshctl domain add {SHOP} && meshctl domain remove {SHOP}")
    wait_until_quiet(community)


def test_mail_for_a_forwarded_postmaster_arrives_and_raises_nothing_if_it_fails(community):
    """SPEC 9.11"""
    luz = community["luz"]
    aliases = luz.read("/etc/aliases")
    alert = {"kind": "resolved", "subjects": ["forwarded"], "wants_local_copy": True}

    def run_job(name, request):
        luz.run("meshd", "--net", NET, "--job", name, input=json.dumps(request))

    def forward_to(addresses):
        luz.sh(f"echo 'postmaster: {addresses}' >/etc/aliases; newaliases")

    def bounces():
        return [text for text in postmaster_mail(community) if "MAILER-DAEMON@exit.invalid" in text]

    forward_to(EXTERNAL_SENDER)
    run_job("alert", alert)
    run_job("quarantine-notice", {"domains": [LUZ]})
    for words in ("[RESOLVED forwarded]", "meshctl quarantine list"):
        wait_until(f"{words!r} passes SPF", lambda: words in str(operator_mail(community)), SECONDS)

    forward_to(f"marta, {EXTERNAL_SENDER}")
    community.external.sh("postconf -e smtpd_data_restrictions=reject; systemctl reload postfix")
    for _ in range(3):
        run_job("alert", alert)
    wait_until("all three bounce", lambda: len(bounces()) == 3, SECONDS)
    assert not alert_causes(community)
    assert community.status("luz")["outbound"]["recent_bounces"]["count"] == 0
    community.external.sh("postconf -X smtpd_data_restrictions; systemctl reload postfix")
    luz.write("/etc/aliases", aliases)
    luz.sh("newaliases; postsuper -d ALL")


def test_an_exit_without_a_resolver_is_bypassed_and_alerts(community):
    """SPEC 8.15"""
    vps, luz = community["vps"], community["luz"]
    luz.run("sendmail", "-f", MARTA, "nico@mistyped.example", input="\n")
    wait_until("it bounces", lambda: "mistyped.example" in str(postmaster_mail(community)), SECONDS)
    assert not alert_causes(community)

    resolvers = vps.read("/etc/resolv.conf")
    vps.sh(": >/etc/resolv.conf; timeout 2 meshctl check", check=False)
    wait_for_problems(community, "exit_fails/probe")
    assert "resolver" in community.wait_for_finding("luz", "exit_fails")["reason"]
    assert "blocked" not in luz.sh("meshctl status", check=False) + vps.sh("meshctl status", check=False)
    for _ in range(4):
        luz.run("sendmail", "-f", MARTA, EXTERNAL_SENDER, input="Subject: via ana\n\n")
    wait_until("all arrive", lambda: str(operator_mail(community)).count("Subject: via ana") == 4, SECONDS)
    receive_alert(community, operator_mail, "WARNING: you cannot send mail through vps")
    vps.write("/etc/resolv.conf", resolvers)
    wait_until_quiet(community)


def answer_messages_with(community, action):
    setting = f"smtpd_end_of_data_restrictions=check_client_access static:{{{action}}}"
    community["luz"].sh(f"postconf -e '{setting}'; systemctl restart postfix")


def send_from_each_client(community):
    """Returns the set of reply codes."""
    codes = set()
    for client in CLIENTS:
        with smtp.Session(to=community["vps"].public, source=client, machine=community.external) as session:
            session.command(f"EHLO {smtp.HELO_NAME}")
            codes.add(session.submit(MARTA, sender=f"user{client}@outside.example")[:3])
    return codes


@pytest.mark.remedy("mta_internal_error")
def test_server_errors_alert_but_rejected_spam_does_not(community):
    luz = community["luz"]
    for client in CLIENTS:
        community.external.sh(f"ip address add {client}/32 dev wan")
    answer_messages_with(community, "554 5.7.1 Spam")
    assert send_from_each_client(community) == {"554"} and not alert_causes(community)

    luz.sh("systemctl stop postfix")
    assert send_from_each_client(community) == {"250"}
    answer_messages_with(community, "554 5.0.0 Internal server error")
    community.wait_for_output("luz", "meshctl check", "WARNING: your mail server is rejecting mail")
    assert {each["client"] for each in community.quarantine("luz")} >= set(CLIENTS)
    assert "delivered" not in receive_alert(community, operator_mail, "internal error")

    stop, *resume = fix_commands(community.wait_for_finding("luz", "mta_internal_error")["remedy"])
    community.run("luz", stop)
    assert send_from_each_client(community) == {"250"}
    answer_messages_with(community, "OK")
    community.run("luz", " && ".join(resume))
    community.clock.restart_meshd()  # the ingress has restarted with the real clock
    community.wait_for_output("luz", "meshctl check", "queued messages, most recently")
    wait_until_quiet(community)


@pytest.mark.remedy("mx_host_added")
def test_an_mx_added_while_meshd_is_down_alerts_unless_it_is_a_backup(community):
    def add_while_down(record):
        community["luz"].sh(f"systemctl stop meshd@{NET}")
        community.add_records(LUZ, record)
        community.clock.restart_meshd()

    add_while_down(f"@ MX 90 backup\nbackup A {REGISTRAR}")
    community.wait_until_mail_arrives("luz")
    assert not alert_causes(community)
    add_while_down("@ MX 1 ns.example.")
    community.wait_for_finding("luz", "mx_host_added")
    receive_alert(community, operator_mail, "has a new record, MX 1 ns.example.")
    publish(community)
    wait_until_quiet(community)


def test_a_dead_relay_is_a_warning(community):
    community["ana"].sh(f"systemctl stop {RELAY} {UNITS}")
    wait_for_problems(community, "relay_not_connected")
    receive_alert(community, operator_mail, "WARNING: ana is not connected")
    assert community.status("luz")["headline"].startswith("WARNING")


def test_then_the_mail_server_stops(community):
    community["luz"].sh("systemctl stop postfix")
    wait_for_problems(community, "relay_not_connected", "mta_down")
    receive_alert(community, operator_mail, "CRITICAL: your mail server is not responding")
    community["luz"].sh("systemctl start postfix")


def test_then_spf_breaks(community):
    publish(community, senders=["rosa"])
    wait_for_problems(community, "relay_not_connected", "spf_lacks_exit")
    receive_alert(community, postmaster_mail, "waits in your server's queue")
    wait_until("the operator has it too", lambda: alerts_in(operator_mail(community), "SPF"), SECONDS, 1)
    wait_for_problems(community, "relay_not_connected", "spf_lacks_exit")


def test_then_the_mx_is_hijacked(community):
    publish(community, mx="mail.outside.example.")
    wait_for_problems(community, "relay_not_connected", "mx_elsewhere")
    receive_alert(community, operator_mail, "mail.outside.example")


def test_then_the_domain_expires_and_stays_expired(community):
    del community.zones[LUZ]
    community.set_zone("example", community.zones["example"])
    community.registrar.sh("systemctl restart nsd unbound")
    wait_for_problems(community, "relay_not_connected", "domain_unregistered")
    headline = community.status("luz")["headline"]
    receive_alert(community, postmaster_mail, headline)
    assert headline in receive_alert(community, postmaster_mail, "Daily reminder", minutes=24 * 60 + 1)
