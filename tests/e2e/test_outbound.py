# SPDX-License-Identifier: GPL-3.0-or-later
"""A home with no pool and a blocked port 25 sends mail through its exits (SPEC 9.11).

Covers Postfix, Exim, OpenSMTPD and containerized Postfix, each configured exactly as `meshctl setup outbound`
instructs. The receiver requires a valid PTR, HELO name and SPF. DKIM signatures are verified.
"""

import re
import smtplib
import sys

import dkim
import pytest

from tests.e2e import homes, outbound_setup
from tests.e2e.outbound_setup import SETUP
from tests.support import dns_table, schema, smtp
from tests.support.build import SOURCE
from tests.support.community import CONF, INGRESS, RELAY, RELAY_LOG, SECONDS, Community, finding_names
from tests.support.remedy import fix_commands, steps_in
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, PUBLIC_NETWORK, provider_hostname

pytestmark = [pytest.mark.sandbox(seconds=450), pytest.mark.ordered]

LUZ = "luz.example"
MARTA = f"marta@{LUZ}"
PASSWORD = f"/etc/meshd/{NET}/smarthost-password"
DKIM_KEY = "/etc/dkim.pem"
BLOCK_PORT_25 = """table inet provider {
    chain output { type filter hook output priority 0; oifname wan tcp dport 25 reject; }
    chain forward { type filter hook forward priority 0; oifname wan tcp dport 25 reject; }
}
"""
COUNT_WRITES_TO_EXITS = """table inet writes {
    chain output { type filter hook output priority 0; tcp dport 2587 tcp flags psh counter; }
}
"""
BLOCK_EXITS = """table inet outage {
    chain output { type filter hook output priority 0; tcp dport 2587 reject; }
}
"""


def join(community, name, number, *options):
    machine = community.add_machine(name, number, "bridge")
    machine.install(community.build)
    community.run(
        name,
        f"meshctl --net {NET} init --yes --name {name} --vpn-address {machine.vpn} "
        f"--test-networks {PUBLIC_NETWORK} {' '.join(options)}",
    )
    return machine


def add_vps(community, name, number):
    join(community, name, number, f"--public-address 203.0.113.{number}").unconfigure_postfix()
    community.befriend("luz", name)
    community.setup_relay(name)


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    community.require_spf()
    luz = join(community, "luz", 21, "--public-address ''")
    luz.run("nft", "-f", "-", input=BLOCK_PORT_25)
    community.add_mailboxes("luz", LUZ, system_users=True)
    add_vps(community, "vps", 22)
    host = f"{community.status('luz')['mx_label']}.{LUZ}"
    luz.sh(f"openssl genrsa -traditional -out {DKIM_KEY} 1024; chmod 644 {DKIM_KEY}")
    community.set_zone(
        LUZ, f'@ MX 10 {host}.\n{host}. A {community["vps"].public}\n@ TXT "v=spf1 ip4:192.0.2.7 -all"\n'
    )
    community.run("luz", f"meshctl domain add {LUZ}")
    return community


@pytest.fixture
def luz(community):
    return community["luz"]


def message(subject):
    return f"From: {MARTA}\nTo: {EXTERNAL_SENDER}\nSubject: {subject}\n\nHello!\n.and a dot\n"


def signed_message(luz, subject):
    """Signs a message on behalf of a server that would use a DKIM filter."""
    text = message(subject)
    signature = dkim.sign(text.encode(), b"mail", LUZ.encode(), luz.read(DKIM_KEY).encode(), linesep=b"\n")
    return signature.decode() + text


def wait_for_message(community, subject):
    """Checks that the message arrives once, passes SPF and DKIM, and does not leak the home's addresses."""
    luz = community["luz"]

    def received():
        return [text for text in community.mail.inbox() if f"\nSubject: {subject}\n" in text]

    (text,) = wait_until(f"{subject!r} arrives", received, SECONDS, interval=0.5)
    key = "".join(luz.sh(f"openssl pkey -in {DKIM_KEY} -pubout").splitlines()[1:-1])
    assert dkim.verify(text.encode(), dnsfunc=lambda name, timeout=0: f"v=DKIM1; p={key}".encode()), text
    assert "Received-SPF: pass" in text and luz.vpn not in text and luz.public not in text
    return text


def send_by_postfix(community, machine, subject):
    machine.run(
        "sendmail", "-i", "-f", MARTA, EXTERNAL_SENDER, input=signed_message(community["luz"], subject)
    )


def findings(community):
    status = community.check("luz")
    return {name: each for each in status["warnings"] for name in finding_names(each)}


def check_for(community, code):
    return wait_until(f"luz finds {code}", lambda: findings(community).get(code), SECONDS, interval=2)


def check_until_gone(community, code):
    wait_until(f"{code} is gone", lambda: code not in findings(community), SECONDS, interval=2)


def test_setup_without_exit_prints_command_for_friend(community, luz):
    output = luz.sh(f"{SETUP} --server nonsense; {SETUP}", check=False)
    assert "must be one of: Postfix" in output
    output = community.run("vps", re.search(r"a friend's server, run:\n  (.*)", output)[1])
    assert "InternalHosts" not in output and "lending" not in output


def test_setup_changes_nothing_until_spf_is_published(community, luz):
    before = luz.read(CONF)
    output = luz.sh(f"{SETUP}; echo status $?")
    assert outbound_setup.spf_records(output) == [
        f'{LUZ}. TXT "v=spf1 ip4:{community["vps"].public} ip4:192.0.2.7 -all"'
    ]
    assert "status 1" in output and "relayhost" not in output
    assert luz.read(CONF) == before and not luz.sh(f"ls {PASSWORD} 2>/dev/null", check=False)


def test_postfix_sends_after_setup_without_alert_address(community, luz):
    before = luz.sh("cat /etc/postfix/*.cf")
    with luz.terminal("meshctl", "setup", "outbound") as terminal:
        assert '"exit vps" in' in terminal.read_until("for alerts:")
        terminal.type("\n")
        terminal.read_until("Make these changes?")
        terminal.type("y\n")
        outbound_setup.publish_spf(community, terminal.read_until("Waiting for DNS"))
        assert "relayhost" not in terminal.read_until("no mail server to test port 25")
        terminal.wait()
    output = luz.sh(SETUP)
    assert "Not tested: whether vps can reach port 25" in output
    assert luz.sh("cat /etc/postfix/*.cf") == before
    assert community.status("luz")["outbound"]["state"] == "untested"
    outbound_setup.run_printed_commands(luz, output)
    send_by_postfix(community, luz, "by Postfix")
    wait_for_message(community, "by Postfix")


def test_the_screens_show_outbound_mail(community, luz):
    wait_until(
        "it is verified", lambda: community.check("luz")["outbound"]["state"] == "verified", SECONDS, 2
    )
    schema.check("status", luz.sh("meshctl --json status"))
    schema.check("trace", luz.sh(f"meshctl --json trace {EXTERNAL_SENDER}"))
    assert "OK, via vps" in luz.sh("meshctl status")
    screen = luz.sh("meshctl why")
    assert "Last 7 days: 1 message, 0 bounced" in screen and "HELO name resolve to" in screen
    assert "Handed over: the exit vps" in luz.sh(f"meshctl trace {EXTERNAL_SENDER}")
    community.wait_for_details("luz", "You have used 1 of 2000 recipients")  # probes do not count
    assert luz.sh("meshctl setup outbound --dry-run") == "No changes are needed.\n"


def test_reports_mail_stuck_on_exit(community, luz):
    community.external.sh("postconf -e smtpd_data_restrictions=defer; systemctl reload postfix")
    send_by_postfix(community, luz, "stuck")
    wait_until("the exit has tried", lambda: "delay_reason" in community.queue("vps"), SECONDS, interval=1)
    community["vps"].sh("meshctl check")
    assert "Try again later" in community.wait_for_details("luz", "Mail to 1 recipient has been stuck")
    screen = luz.sh("meshctl status")
    assert "OK, via vps" in screen and "1 recipient is waiting at vps" in screen
    community.external.sh("postconf -X smtpd_data_restrictions; systemctl reload postfix")
    assert " 1 outbound" in community["vps"].sh("meshctl queue flush luz")
    wait_for_message(community, "stuck")


def test_dead_addresses_are_reported_without_a_warning(community, luz):
    community.set_zone("parked.example", "@ MX 0 .\n")
    for address in ("dmarc@parked.example", "dmarc@gone.example"):
        luz.run("sendmail", "-f", MARTA, address, input=message("report"))
    community.wait_for_details("luz", "4 messages, 2 bounced")
    luz.run("sendmail", "-f", MARTA, "nadie@outside.example", input=message("mistyped"))
    screen = community.wait_for_details("luz", "5 messages, 3 bounced")
    assert "550 5.1.1" in screen and "queued message" not in screen
    assert "outbound_bounces" not in findings(community)
    assert "Bounced: the exit vps" in luz.sh("meshctl trace nadie@outside.example")


@pytest.mark.remedy("outbound_bounces")
def test_a_receiver_rejects_everything(community, luz):
    community.external.sh("postconf -e smtpd_data_restrictions=reject; systemctl reload postfix")
    for _ in range(3):
        send_by_postfix(community, luz, "rejected")
    community.wait_for_details("luz", "8 messages, 6 bounced")
    # Anyone can provoke an auto-reply. It cannot bounce, so it must not pass for a successful retry.
    luz.run("sendmail", "-f", "<>", "provoked@outside.example", input=message("auto-reply"))
    community.wait_for_output("luz", "meshctl trace provoked@outside.example", "the exit vps")
    luz.sh(f"systemctl restart {INGRESS}")
    finding = check_for(community, "outbound_bounces")
    assert "554 5.7.1" in finding["reason"] and community.status("luz")["outbound"]["state"] == "broken"
    assert luz.sh(re.search(r"run:\n  (.*)", finding["remedy"])[1]).count("Bounced:") == 4
    community.external.sh("postconf -X smtpd_data_restrictions; systemctl reload postfix")
    send_by_postfix(community, luz, "accepted again")
    wait_for_message(community, "accepted again")
    check_until_gone(community, "outbound_bounces")


def test_a_flood_of_forwards_stops_neither_our_own_mail_nor_alerts(community, luz):
    """SPEC 8.15"""
    community.run("vps", "meshctl config set outbound_limit 30")
    family = [EXTERNAL_SENDER.replace("@", f"+{number}@") for number in range(40)]
    luz.run("sendmail", "-f", "spammer@other.example", *family, input=message("forward"))
    community.wait_for_output("luz", "postqueue -j | grep deferred", "daily")
    send_by_postfix(community, luz, "after the flood")
    wait_for_message(community, "after the flood")
    community.run("luz", f"meshctl config set alert_to {EXTERNAL_SENDER}")
    wait_until("the test alert arrives", lambda: "From: meshd" in "".join(community.mail.inbox()), SECONDS, 1)
    community.run("luz", "meshctl config unset alert_to; postsuper -d ALL")
    community.run("vps", "meshctl config set outbound_limit 2000")


def test_deferred_auto_replies_and_their_limit_are_shown_without_a_check(community, luz):
    """The flood has used more than half of this limit, but not all of it."""
    limit = used_recipients(community) + 2
    community.run("vps", f"meshctl config set outbound_limit {limit}")
    check_until_gone(community, "outbound_stuck")
    send_by_postfix(community, luz, "below the limit")
    wait_for_message(community, "below the limit")
    before = community.check("luz")
    for _ in range(3):
        luz.run("sendmail", "-f", "<>", EXTERNAL_SENDER, input=message("auto-reply"))
    screen = " ".join(community.wait_for_output("luz", "meshctl status", "3 bounces, auto-replies").split())
    assert "Daily limit reached at vps for forwards, bounces and auto-replies" in screen
    assert "their half" in screen and "OK, via vps" in screen
    after = community.status("luz")
    assert after["severity"] == before["severity"] and len(after["warnings"]) <= len(before["warnings"])
    assert "Queued on your mail server: 3 bounces" in luz.sh("meshctl queue")
    schema.check("status", luz.sh("meshctl --json status", check=False))
    schema.check("queue list", luz.sh("meshctl --json queue"))
    assert f"limit at vps: {limit}." in luz.sh(SETUP)

    send_by_postfix(community, luz, "at the limit")
    community.wait_for_output("luz", "meshctl status", "Daily limit reached at vps for all mail")
    luz.sh("postsuper -d ALL")
    community.run("vps", "meshctl config set outbound_limit 2000")
    check_until_gone(community, "exit_fails")


def test_rejected_forwards_are_not_blamed_on_the_exit(community, luz):
    bounced = community.check("luz")["outbound"]["recent_bounces"]["count"]
    community.external.sh("postconf -e smtpd_data_restrictions=reject; systemctl reload postfix")
    for _ in range(3):
        luz.run("sendmail", "-f", "author@other.example", EXTERNAL_SENDER, input=message("forward"))
    community.wait_for_details("luz", f" {bounced + 3} bounced")
    community.external.sh("postconf -X smtpd_data_restrictions; systemctl reload postfix")
    assert "outbound_bounces" not in findings(community)


def test_the_documented_steps_delete_only_the_spam(community, luz):
    entry = (SOURCE / "doc/troubleshooting.md").read_text().partition("## A stolen password")[2]
    hold, at_home, clean_up = re.findall(r"(?:^    .*\n)+", entry, re.M)[:3]
    vps, stolen = community["vps"], f"pepe@{LUZ}"
    community.external.sh("postconf -e smtpd_data_restrictions=defer; systemctl reload postfix")
    for sender, subject in (stolen, "spam"), (stolen, "spam"), ("<>", "vacation"), (MARTA, "genuine"):
        luz.run("sendmail", "-i", "-f", sender, EXTERNAL_SENDER, input=signed_message(luz, subject))
    wait_until("all are deferred", lambda: community.queue("vps").count('"outbound: ') == 4, SECONDS, 1)
    luz.sh(f"systemctl stop {INGRESS}")
    luz.run("sendmail", "-f", stolen, EXTERNAL_SENDER, input=message("spam"))
    with community.external.network(), smtplib.SMTP(vps.public, 25, "list.example", SECONDS) as client:
        client.sendmail(stolen, MARTA, message("inbound from the same sender"))
    community.wait_for_output("luz", "postqueue -j", '"deferred"')

    assert re.search("hold: [1-9] inbound, 4 outbound", vps.sh(hold))  # test messages are inbound too
    community.external.sh("postconf -X smtpd_data_restrictions; systemctl reload postfix")
    assert " 0 outbound" in vps.sh("meshctl queue flush luz")
    luz.sh(f"{at_home}systemctl start {INGRESS}")
    assert stolen not in luz.sh("postqueue -j")
    vps.sh(f"find /var/spool/meshd-relay/{NET}/defer -type f -delete")  # as if nothing had been tried yet
    output = vps.sh(clean_up.replace("delete", "delete --yes"))
    assert re.search("deleted: 0 inbound, 2 outbound.*released: [1-9] inbound, 2 outbound", output, re.S)
    wait_for_message(community, "genuine")
    community.wait_for_output("luz", "grep -rh ^Subject /var/home/marta", "inbound from the same sender")
    assert "Subject: spam" not in "".join(community.mail.inbox())


def send_burst(luz, numbers):
    luz.sh(
        f"for n in {' '.join(map(str, numbers))}; do "
        f"echo Subject: burst $n | sendmail -f {MARTA} {EXTERNAL_SENDER}; done"
    )


def burst_arrivals(community):
    return sorted(map(int, re.findall(r"^Subject: burst (\d+)$", "".join(community.mail.inbox()), re.M)))


def used_recipients(community):
    return community.status("vps")["exit"]["senders"][0]["used"]


def test_a_burst_shares_connections_and_is_counted_exactly(community, luz):
    """SPEC 9.11, 8.15. A busy host may need several bursts, since an idle connection soon expires."""
    vps, used, sent = community["vps"], used_recipients(community), []
    log_start = len(vps.read(RELAY_LOG))

    def burst_shares_a_connection():
        numbers = range(len(sent), len(sent) + 10)
        sent.extend(numbers)
        send_burst(luz, numbers)
        wait_until("the burst arrives", lambda: burst_arrivals(community) == sent, SECONDS, interval=0.5)
        log = vps.read(RELAY_LOG)[log_start:]
        return 0 < len(re.findall(r"submission/smtpd\S+ connect from", log)) < len(sent)

    wait_until("the exit logs fewer connections than messages", burst_shares_a_connection, SECONDS)
    assert used_recipients(community) == used + len(sent)


def test_postfix_pipelines_50_recipients_through_to_the_exit(community, luz):
    """SPEC 9.11. A new connection takes about ten writes, and a probe may add as many."""
    used = used_recipients(community)
    recipients = [EXTERNAL_SENDER.replace("@", f"+{number}@") for number in range(50)]
    luz.run("nft", "-f", "-", input=COUNT_WRITES_TO_EXITS)
    luz.run("sendmail", "-f", MARTA, *recipients, input=message("fifty"))
    wait_until("the exit has the message", lambda: used_recipients(community) == used + 50, SECONDS, 0.5)
    counter = luz.sh("nft list table inet writes; nft delete table inet writes")
    assert 0 < int(re.search(r"packets (\d+)", counter)[1]) < 40, counter
    # Postfix logs this even where smtpd_forbid_unauth_pipelining is off, as it is before 3.9.
    assert "improper command pipelining" not in community["vps"].read(RELAY_LOG)


def with_from(name):
    """Returns a message whose From header shares nothing with its envelope."""
    return (
        f'From: "A <b@c>" <{name}@from.example>\r\nMessage-ID: <{name}.1@id>\r\nSubject: {name}\r\n\r\nHi\r\n'
    )


def fate(community, name, text):
    """Waits until a search for the From address reports `text`. Returns the screen without line breaks."""
    return " ".join(community.wait_for_output("luz", f"meshctl trace {name}@from.example", text).split())


def test_trace_tells_the_fate_of_inbound_mail_from_its_from_address(community, luz):
    vps = community["vps"]

    def receive(name):
        with smtp.Session(vps.public, machine=community.external) as session:
            session.command(f"EHLO {community.external.host}")
            return session.submit_text(EXTERNAL_SENDER, MARTA, with_from(name))

    luz.sh("postconf -e 'header_checks=regexp:{{/^Subject:.junk/ REJECT junk}}'; systemctl restart postfix")
    luz.sh(f"systemctl stop {INGRESS}")
    assert receive("waited").startswith("250") and receive("junk-held").startswith("250")
    luz.sh(f"systemctl start {INGRESS}")
    assert "It waited at the relay, which accepted it at 20" in fate(community, "waited", "Delivered")
    held = fate(community, "junk-held", "In quarantine")

    assert receive("live").startswith("250") and receive("junk-live").startswith("550")
    screen = fate(community, "live", "Delivered: relayed by vps")
    assert "From: A <b@c> <live@from.example> Message-ID: <live.1@id>" in screen and "waited" not in screen
    assert "> 550 5.7.1 junk" in fate(community, "junk-live", "Rejected")
    assert "> 250 2.0.0 Ok: queued as" in community.wait_for_output("vps", "meshctl trace live.1@id", "Sent:")
    assert "5.7.1 junk" in community.wait_for_output("vps", "meshctl trace junk-live.1@id", "Rejected:")

    luz.sh("postconf -X header_checks; systemctl restart postfix")
    community.run("luz", "meshctl quarantine release " + re.search(r"quarantine show (\S+)", held)[1])
    fate(community, "junk-held", "Released to your mail server at 20")
    assert "from.example" not in luz.read(f"/var/log/{INGRESS}.log")


def test_trace_tells_the_fate_of_outbound_mail_from_its_from_address(community, luz):
    def send(name, recipient=EXTERNAL_SENDER):
        luz.run("sendmail", "-f", MARTA, recipient, input=with_from(name).replace("\r", ""))

    send("arrives")
    send("bounces", "nadie@outside.example")
    command = re.search(r"on vps: (meshctl trace \w+)", fate(community, "arrives", "handed it on"))[1]
    assert "> 250 2.0.0 Ok" in community.wait_for_output("vps", command, "Sent: the next server accepted")
    screen = fate(community, "bounces", "Bounced: the exit vps")
    assert "550 5.1.1" in screen and "handed it on" not in screen

    community.external.sh("postconf -e smtpd_data_restrictions=defer; systemctl reload postfix")
    send("waits")
    assert "queued at the exit vps" in fate(community, "waits", "Try again later")
    community.external.sh("postconf -X smtpd_data_restrictions; systemctl reload postfix")
    community["vps"].sh("meshctl queue flush luz")
    fate(community, "waits", "handed it on")
    for name in ("luz", "vps"):
        schema.check("trace", community[name].sh("meshctl --json trace --since 1h"))


def test_a_suite_resets_relayhost(community, luz):
    luz.sh("postconf -X relayhost; systemctl reload postfix")
    check_for(community, "outbound_stuck/no_smarthost")
    luz.run("sendmail", "-f", "cron@other.example", EXTERNAL_SENDER, input=signed_message(luz, "reset"))
    check_for(community, "outbound_stuck/queued")
    outbound_setup.set_up(community, "luz")
    luz.sh("sendmail -q")
    wait_for_message(community, "reset")
    check_until_gone(community, "outbound_stuck")


def test_a_restored_home_lacks_relayhost_until_a_message_leaves(community, luz):
    """A backup has no record of logins. The message must clear the warning without a new listing."""
    relayhost = luz.sh("postconf relayhost").strip()
    luz.sh(f"postconf -X relayhost; systemctl stop {INGRESS}")
    luz.sh(f"rm -f /run/meshd-ingress/{NET}/*.json /var/lib/meshd-ingress/{NET}/*.json")
    luz.sh(f"systemctl start {INGRESS}")
    assert "login_age_s" not in community.check("luz")["outbound"]
    check_for(community, "outbound_stuck/no_smarthost")
    screen = luz.sh("meshctl doctor", check=False)
    assert "smarthost setting" in screen and "no problems" not in screen
    luz.sh(f"postconf -e '{relayhost}'; systemctl reload postfix")
    send_by_postfix(community, luz, "restored")
    wait_until(
        "meshd sees the login", lambda: "login_age_s" in community.status("luz")["outbound"], SECONDS, 1
    )
    assert community.status("luz")["outbound"]["state"] != "broken"


@pytest.mark.remedy("outbound_stuck")
def test_wrong_password_leaves_mail_queued(community, luz):
    luz.sh("sed -i s/mesh:/mesh:x/ /etc/postfix/smarthost; systemctl reload postfix")
    send_by_postfix(community, luz, "wrong password")
    remedy = check_for(community, "outbound_stuck")["remedy"]
    community.wait_for_details("luz", "1 failed login,")
    outbound_setup.run_printed_commands(
        luz, community.run("luz", re.search(r"printed by:\n  (.*)", remedy)[1])
    )
    community.run("luz", re.search(r"run:\n  (.*)", remedy)[1])
    wait_for_message(community, "wrong password")


def undo_instructions(luz):
    with luz.terminal("meshctl", "undo", "outbound") as terminal:
        output = terminal.read_until("[y/N]")
        terminal.type("\n")
        terminal.read_until("Nothing was changed")
    return output


def assert_undo_refuses(luz, part="outbound"):
    assert "still sends through port 925" in luz.sh(f"! meshctl undo --yes {part}")
    assert luz.sh("meshctl config get exit; ss -Hlnt 'sport = :925' | grep .")


def test_undo_keeps_the_port_open_while_postfix_uses_it(community, luz):
    assert_undo_refuses(luz)
    assert_undo_refuses(luz, part="")
    luz.sh("cp -a /etc/postfix /tmp")
    luz.sh("postconf relayhost >/etc/postfix/smarthost.undo")  # as if setup's commands ran out of order
    outbound_setup.run_printed_commands(luz, undo_instructions(luz))
    assert luz.sh("postconf -h relayhost") == "\n"
    luz.sh(f"echo '@{LUZ} [127.0.0.25]:925' >/etc/postfix/senders; postmap /etc/postfix/senders")
    luz.sh("postconf -e sender_dependent_relayhost_maps=hash:/etc/postfix/senders")
    assert_undo_refuses(luz)
    luz.sh("cp -a /tmp/postfix /etc; systemctl reload postfix")


EARLIER_SMARTHOSTS = {
    "static login": ["smtp_sasl_password_maps=static:me:secret", "smtp_tls_wrappermode=yes"],
    "per-sender login": [
        "smtp_sender_dependent_authentication=yes",
        f"smtp_sasl_password_maps=inline:{{{MARTA}=me:secret}}",
        f"sender_dependent_relayhost_maps=inline:{{@{LUZ}=[old.example]:587}}",
    ],
}


def test_postfix_replaces_an_earlier_smarthost_and_undo_restores_it(community, luz):
    outbound_setup.run_printed_commands(luz, undo_instructions(luz))
    for name, settings in EARLIER_SMARTHOSTS.items():
        luz.run("postconf", "-e", "relayhost=[old.example]:465", *settings)
        before = luz.sh("postconf | grep -v ^process_id")
        outbound_setup.set_up(community, "luz")
        send_by_postfix(community, luz, name)
        wait_for_message(community, name)
        outbound_setup.run_printed_commands(luz, undo_instructions(luz))
        assert luz.sh("postconf | grep -v ^process_id") == before
    outbound_setup.set_up(community, "luz")


@pytest.mark.remedy("exit_fails")
def test_exit_no_longer_offered(community, luz):
    community.run("vps", "meshctl undo exit")
    remedy = check_for(community, "exit_fails/no_offer")["remedy"]
    assert community.status("luz")["outbound"]["state"] == "broken"
    community.run("vps", "; ".join(dict(steps_in(remedy))["On vps, run:"]))
    check_until_gone(community, "exit_fails")


def test_an_exit_that_does_not_answer(community):
    community["vps"].sh(f"systemctl stop {RELAY}")
    community.check("luz")
    remedy = community.wait_for_finding("luz", "relay_fails")["remedy"]
    status = community.check("luz")
    assert status["outbound"]["state"] == "broken"
    assert "exit_fails" not in [each["code"] for each in status["warnings"]]  # the same fault
    assert "service restart relay" in community.run("vps", dict(steps_in(remedy))["On vps, run:"][0])
    community.run("vps", "meshctl service restart relay")
    wait_until(
        "the relay works again", lambda: community.check("luz")["state"] != "failing", SECONDS, interval=2
    )
    check_until_gone(community, "exit_fails")


@pytest.mark.remedy("exit_needs_attention")
def test_an_exit_with_a_wrong_helo_name(community):
    vps = community["vps"]
    vps.sh(f"meshctl config set helo_name {community.external.host}; meshctl check")
    remedy = check_for(community, "exit_needs_attention/names")["remedy"]
    assert "helo_name NAME" in " ".join(vps.sh("; ".join(dict(steps_in(remedy))["On vps, run:"])).split())
    vps.sh(f"meshctl config set helo_name {provider_hostname(vps.public)}; meshctl check")
    check_until_gone(community, "exit_needs_attention")


def test_a_helo_name_in_our_domain_gets_an_spf_record(community, luz):
    vps = community["vps"]
    assert "need DKIM until vps has its DNS records" in luz.sh(SETUP)
    screen = luz.sh("meshctl dns")
    assert [row for row in dns_table.rows(screen, LUZ) if row.state != "OK"] == [
        ("missing", "vps", "A", vps.public),
        ("missing", "vps", "TXT", '"v=spf1 a -all"'),
    ]
    assert f"reverse DNS for {vps.public} to vps.{LUZ}" in " ".join(screen.split())
    community.set_zone(LUZ, dns_table.apply(community.zones[LUZ], screen, LUZ))
    assert "nothing to change" in luz.sh("meshctl dns")
    vps.sh(f"meshctl config set helo_name vps.{LUZ}; meshctl check")
    wait_until("bounces pass SPF", lambda: "need DKIM" not in luz.sh(SETUP), SECONDS, interval=2)


@pytest.mark.remedy("spf_lacks_exit")
def test_exit_missing_from_spf(community):
    outbound_setup.publish_spf(community, f'{LUZ}. TXT "v=spf1 mx -all"')
    assert fix_commands(check_for(community, "spf_lacks_exit")["remedy"]) == ["meshctl dns"]
    dns_table.follow(community, community["luz"])
    check_until_gone(community, "spf_lacks_exit")


@pytest.mark.remedy("outbound_incomplete")
def test_configured_exit_is_not_a_friend(community, luz):
    community.run("luz", "meshctl config add exit nobody")
    community.run("luz", fix_commands(check_for(community, "outbound_incomplete/no_friend")["remedy"])[0])
    check_until_gone(community, "outbound_incomplete")


@pytest.mark.remedy("smarthost_down")
def test_smarthost_port_in_use(community, luz):
    luz.sh(f"systemctl stop {INGRESS}")
    other = luz.start(sys.executable, "-m", "http.server", "925")
    wait_until("it listens", lambda: luz.sh("ss -Hlnt 'sport = :925'"))
    luz.sh(f"systemctl start {INGRESS}")
    look, restart = fix_commands(check_for(community, "smarthost_down")["remedy"])
    assert f"pid={other.pid}," in luz.sh(look)
    other.kill()
    other.wait()
    community.run("luz", restart)
    check_until_gone(community, "smarthost_down")


def send_by_exim(community, subject):
    community["luz"].run("exim4", "-odi", "-i", "-f", MARTA, EXTERNAL_SENDER, input=message(subject))
    wait_for_message(community, subject)


def send_by_exim_during_an_outage(community):
    """meshd cannot see Exim's queue, so the operator flushes it as the guide says."""
    luz, guide = community["luz"], (SOURCE / "doc/how-to/outbound.md").read_text()
    luz.run("nft", "-f", "-", input=BLOCK_EXITS)
    for number in range(3):
        text = message(f"outage {number}")
        luz.run("exim4", "-odi", "-i", "-f", MARTA, EXTERNAL_SENDER, input=text)
    check_for(community, "exit_fails")
    luz.sh("nft delete table inet outage")
    check_until_gone(community, "exit_fails")
    assert "outbound_stuck" not in findings(community) and luz.sh("exim4 -bpc") == "3\n"
    luz.sh(re.search(r"flush Exim's queue, run:\n\n(.*)", guide)[1])
    assert luz.sh("exim4 -bpc") == "0\n"


@pytest.mark.parametrize("is_split", ["false", "true"])
def test_exim_sends_and_still_signs(community, luz, is_split):
    luz.sh("systemctl stop postfix exim4; mkdir -p /etc/postfix; rm -rf /etc/exim4")
    luz.install_exim(LUZ)
    macros = "conf.d/main/00_dkim" if is_split == "true" else "exim4.conf.localmacros"
    luz.write(
        f"/etc/exim4/{macros}", f"DKIM_DOMAIN = {LUZ}\nDKIM_SELECTOR = mail\nDKIM_PRIVATE_KEY = {DKIM_KEY}\n"
    )
    luz.sh(f"sed -i \"/^dc_use_split/s/=.*/='{is_split}'/\" /etc/exim4/update-exim4.conf.conf")
    luz.sh("meshctl config set mta exim; systemctl start exim4")
    if is_split == "true":  # left by an earlier smarthost
        luz.sh(f"echo 'REMOTE_SMTP_SMARTHOST_TLS_VERIFY_HOSTS = *' >>/etc/exim4/{macros}")
        luz.sh("echo '*:me:secret' >>/etc/exim4/passwd.client")
    outbound_setup.set_up(community, "luz")
    outbound_setup.set_up(community, "luz")  # the commands are idempotent
    send_by_exim(community, f"by Exim, {is_split}")
    check_until_gone(community, "outbound_stuck")
    if is_split == "true":
        send_by_exim_during_an_outage(community)
    assert_undo_refuses(luz)
    outbound_setup.run_printed_commands(luz, undo_instructions(luz))
    assert "router = dnslookup" in luz.run("exim4", "-bt", EXTERNAL_SENDER)
    check_for(community, "outbound_stuck/no_smarthost")


def send_by_smtp(luz, recipients, text):
    with luz.network():
        client = smtplib.SMTP("127.0.0.1", local_hostname="localhost", timeout=SECONDS)
    with client:
        client.sendmail(MARTA, recipients, text)


def test_opensmtpd_sends(community, luz):
    luz.sh("systemctl stop exim4; meshctl config set mta other")
    luz.add_packages("opensmtpd")
    luz.sh("useradd -r opensmtpd; useradd -r opensmtpq; install -d -m 711 /var/lib/opensmtpd/empty")
    luz.sh("systemctl start opensmtpd")
    assert "OpenSMTPD" in outbound_setup.set_up(community, "luz")
    text = signed_message(luz, "by OpenSMTPD")
    send_by_smtp(luz, [EXTERNAL_SENDER], text)
    wait_for_message(community, "by OpenSMTPD")


def test_opensmtpd_sends_to_many_recipients_at_once_up_to_the_daily_limit(community, luz):
    """SPEC 9.11. Nobody has these addresses, so the exit returns them all in one bounce."""
    used = used_recipients(community)
    community.run("vps", f"meshctl config set outbound_limit {used + 250}")
    send_by_smtp(luz, [f"member{number}@gone.example" for number in range(280)], message("mailing"))
    wait_until("250 have left", lambda: used_recipients(community) == used + 250, SECONDS, 1)
    community.wait_for_output(
        "luz", "grep -c 'member.*send-bounced' /var/lib/meshd-ingress/*/messages.log", "250"
    )
    community.run("vps", "meshctl config set outbound_limit 2000")
    assert_undo_refuses(luz)
    luz.sh("systemctl stop opensmtpd")


@pytest.fixture(scope="module")
def container(community):
    """A container that ufw blocks from reaching the host's ports."""
    luz = community["luz"]
    luz.sh("mkdir /etc/postfix")
    container = homes.postfix_in_a_container(luz, LUZ)
    luz.add_packages("ufw")
    luz.sh("cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw")
    luz.sh(f"ufw allow in on {NET}; ufw --force enable")
    container.sh("cp /etc/postfix/main.cf /tmp")
    return container


# How each suite's Postfix differs from a stock one. The suites turn their variables into these settings.
_LOGIN = ["smtp_sasl_auth_enable=yes", "smtp_sasl_password_maps=inline:{{{host}={user}:{password}}}"]
SUITES = {
    "docker-mailserver": (
        {"host": "DEFAULT_RELAY_HOST", "user": "RELAY_USER", "password": "RELAY_PASSWORD"},
        [
            *_LOGIN,
            "relayhost={host}",
            "smtp_sasl_security_options=noanonymous",
            "smtp_tls_security_level=encrypt",
        ],
    ),
    "mailu": (
        {"host": "RELAYHOST", "user": "RELAYUSER", "password": "RELAYPASSWORD"},
        [
            *_LOGIN,
            "relayhost={host}",
            "smtp_sasl_tls_security_options=noanonymous",
            "smtp_tls_security_level=dane",
        ],
    ),
    "mailcow": (
        {},
        [
            "smtp_sasl_auth_enable=yes",
            "smtp_sender_dependent_authentication=yes",
            "smtp_sasl_security_options=",
            "smtp_sasl_mechanism_filter=plain,login",
            "smtp_sasl_auth_soft_bounce=no",
            "smtp_tls_security_level=dane",
            "sender_dependent_default_transport_maps=static:smtp:",
        ],
    ),
}


@pytest.mark.parametrize("suite", SUITES)
def test_a_containers_postfix_sends(community, luz, container, suite):
    names, parameters = SUITES[suite]
    output = luz.sh(f"{SETUP} --server {suite}")
    # The settings follow the steps for other domains, which setup cannot list in a container.
    blocks = outbound_setup.printed_blocks(output.partition("3. Once mail is arriving")[2])
    *firewall, (_, settings), (_, restart), _ = [each for each in blocks if "chmod" not in each[1][0]]
    assert bool(firewall) == (suite == "docker-mailserver"), "one firewall rule should cover all suites"
    for _, commands in firewall:
        luz.run("sh", "-ec", "\n".join(commands))
    variables = dict(line.split("=", 1) for line in settings)
    values = {role: variables[name] for role, name in names.items()}
    container.sh("cp /tmp/main.cf /etc/postfix")
    container.run("postconf", "-e", *(each.format(**values) for each in parameters))
    if suite == "mailcow":  # mailcow appends extra.cf; an empty table replaces its database
        extra = re.sub(r"proxy:mysql:\S+", "texthash:/dev/null", "\n".join(settings))
        extra = extra.replace("/opt/postfix/conf", "/etc/postfix")
        container.sh(restart[0].replace("data/conf/postfix", "/etc/postfix"))
        container.write("/etc/postfix/main.cf", f"{container.read('/etc/postfix/main.cf')}{extra}\n")
    container.sh("systemctl restart postfix")
    send_by_postfix(community, container, f"by {suite}")
    wait_for_message(community, f"by {suite}")


def test_dropping_an_exit_mentions_spf(community, luz):
    assert "Keep its address in your SPF records" in luz.sh("meshctl friend deny vps")
    assert "Remove its address from your SPF records" in luz.sh("meshctl block vps")


def test_undo_asks_before_it_closes_the_port(community, luz):
    assert "extra.cf: relayhost" in undo_instructions(luz)
    assert luz.sh("ss -Hlnt 'sport = :925'")
    assert "Remove the smarthost" in luz.sh("meshctl undo outbound </dev/null")
    wait_until("the port is closed", lambda: not luz.sh("ss -Hlnt 'sport = :925'"))
    wait_until("status omits outbound mail", lambda: "outbound" not in community.status("luz"), SECONDS, 2)
    assert "nothing to undo" in luz.sh("meshctl undo outbound", check=False)


@pytest.mark.remedy("spf_lists_former_exit")
def test_a_former_exit_is_a_warning_until_spf_drops_it(community, luz):
    luz.sh(f"systemctl restart meshd@{NET}")
    term = re.search(r"remove (ip4:\S+)", check_for(community, "spf_lists_former_exit")["remedy"])[1]
    community.set_zone(LUZ, community.zones[LUZ].replace(term, ""))
    check_until_gone(community, "spf_lists_former_exit")
