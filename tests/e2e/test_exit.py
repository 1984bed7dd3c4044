# SPDX-License-Identifier: GPL-3.0-or-later
"""Exits without a pool, sending to a server that checks PTR, HELO and SPF (SPEC 8.15).

ana has a bare VPS and one friend, luz. rosa joins later, behind NAT, with a relay in front of her mail
server. The tests act as luz's ingress, submitting on port 2587 with her key.
"""

import contextlib
import email
import re
import smtplib
import ssl

import pytest

from tests.e2e.homes import add_policyd_spf
from tests.support import listings, schema
from tests.support.community import RELAY_CONFIG, RELAY_LOG, SECONDS, Community, finding_names
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.world import (
    EXTERNAL,
    EXTERNAL_SENDER,
    NET,
    PUBLIC_NETWORK,
    add_address,
    provider_hostname,
    mailbox_messages,
)

pytestmark = [pytest.mark.sandbox(seconds=90), pytest.mark.ordered]

LUZ, ROSA = "luz.example", "rosa.example"
MARTA, PROBE = f"marta@{LUZ}", f"mesh-probe@{LUZ}"
EXTERNAL6 = "2001:db8::4"
BLOCK = "table ip shut { chain out { type filter hook output priority 0; oif wan tcp dport 25 drop; }; }"
REFUSE = "table ip shut { chain in { type filter hook input priority 0; ip daddr 203.0.113.5 reject; }; }"


def join(community, machine, public):
    machine.install(community.build)
    machine.sh(
        f"meshctl --net {NET} init --yes --name {machine.name} --vpn-address {machine.vpn} "
        f"--public-address {public} --test-networks {PUBLIC_NETWORK}"
    )


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    community.require_spf()
    ana, luz = community.add_machine("ana", 11, "bridge"), community.add_machine("luz", 21, "bridge")
    ana.unconfigure_postfix()
    ana.sh("hostname debian; echo '127.0.0.1 localhost debian' >/etc/hosts")
    ana.run("nft", BLOCK)
    community.add_mailboxes("luz", LUZ, "inside.example")
    join(community, ana, ana.public)
    join(community, luz, "''")
    host = community.status("luz")["mx_label"]
    spf = f"v=spf1 ip4:{ana.public} ip4:203.0.113.12 -all"
    community.set_zone(LUZ, f'@ MX 10 {host}\n{host} A {ana.public}\n@ TXT "{spf}"')
    community.befriend("ana", "luz")
    community.run("luz", f"meshctl domain add {LUZ}")
    return community


@contextlib.contextmanager
def session(community, at="ana"):
    luz = community["luz"]
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(luz.path(f"/etc/meshd/{NET}/tls.pem"))
    with luz.network():
        client = smtplib.SMTP(community[at].vpn, 2587, "secret.luz.example", timeout=60)
    with client:
        client.starttls(context=context)
        client.ehlo()
        yield client


def submit(community, recipient, subject, sender=MARTA, at="ana"):
    """Returns the reply to RCPT if it is negative, or else the final reply."""
    with session(community, at) as client:
        client.mail(sender)
        code, text = client.rcpt(recipient)
        if code == 250:
            code, text = client.data(f"From: {MARTA}\nSubject: {subject}\n\nHello!\n")
    return f"{code} {text.decode()}"


def probe(community, at="ana"):
    with session(community, at) as client:
        client.mail(PROBE)
        code, text = client.rcpt("mesh-probe@exit.invalid")
    return f"{code} {text.decode()}"


def wait_for_probe(community, at="ana"):
    wait_until(f"{at} accepts luz's probe", lambda: probe(community, at)[:3] == "250", SECONDS, interval=1)


def wait_for_message(machine, subject):
    """Returns the message with this subject, or a bounce that quotes it."""

    def find():
        return [each.text for each in mailbox_messages(machine) if f"Subject: {subject}\n" in each.text]

    (text,) = wait_until(f"{subject!r} arrives at {machine.name}", find, SECONDS, interval=0.5)
    return email.message_from_string(text)


def send(community, recipient, subject, **options):
    reply = submit(community, recipient, subject, **options)
    assert reply.startswith("250"), reply


def exit_of(community, name="ana"):
    return community.status(name)["exit"]


def codes(status):
    return [name for warning in status["warnings"] for name in finding_names(warning)]


def test_setup_exit_configures_fresh_server(community):
    ana = community["ana"]
    assert "from 1 to 100000" in ana.sh("meshctl setup exit many --yes", check=False)
    plan = " ".join(ana.sh("meshctl setup exit --dry-run", check=False).split())
    assert "Start the relay" in plan and "outbound_limit 2000" in plan
    assert "Done." in ana.sh("meshctl setup exit 50 --yes")
    assert ana.sh("meshctl setup exit --dry-run").strip() == "No changes are needed."
    wait_for_probe(community)
    assert exit_of(community)["port"] == "untested"


@pytest.mark.remedy("exit_port_blocked")
def test_defers_mail_while_port_25_is_blocked(community):
    """SPEC 8.15"""
    assert re.match("450 .*port 25 is blocked", submit(community, EXTERNAL_SENDER, "blocked"))
    assert re.match("450 .*port 25 is blocked", probe(community))
    assert not community.queue("ana")
    assert EXTERNAL in community.wait_for_status("ana", "unblock outgoing port 25")
    community["ana"].sh("nft delete table ip shut")
    status = community.check("ana")
    assert status["exit"]["port"] == "open" and "exit_port_blocked" not in codes(status)


def test_strict_receiver_accepts_message_and_bounce(community):
    """SPEC 8.15. Both use one connection, as they do when the ingress sends them in a row."""
    name = provider_hostname(community["ana"].public)
    community.wait_for_output("ana", f"meshctl relay-config; cat {RELAY_CONFIG}/main.cf", name)
    with session(community) as client:
        for sender, subject in (MARTA, "pass"), ("", "none"):
            client.sendmail(sender, EXTERNAL_SENDER, f"From: {MARTA}\nSubject: {subject}\n\nHello!\n")
    for result, helo in ("pass", name), ("none", f"[{community['ana'].public}]"):
        message = wait_for_message(community.external, result)
        assert message["Received-SPF"].startswith(result) and message["Received"].startswith(f"from {helo} ")
        assert not re.search("secret|10[.]66|invalid", str(message))
    community.external.sh("rm /var/home/nico/Maildir/new/*")  # Mail.wait() would see a bounce


def test_a_probe_is_not_counted_and_carries_no_message(community):
    """SPEC 8.15"""
    with pytest.raises(smtplib.SMTPDataError, match="450.*a probe"):
        submit(community, EXTERNAL_SENDER, "probe", sender=PROBE)
    (sender,) = exit_of(community)["senders"]
    assert (sender["member"]["name"], sender["used"]) == ("luz", 2)


def test_unknown_user_in_routed_domain_bounces(community):
    send(community, f"nobody@{LUZ}", "mistyped")
    bounce = wait_for_message(community["luz"], "mistyped")
    assert "<MAILER-DAEMON@exit.invalid>" in bounce["From"]
    assert "User unknown" in str(bounce) and not community.quarantine("luz")


def test_a_bounce_that_fails_is_dropped(community):
    send(community, "gone@outside.example", "dead end", sender="")
    community.wait_for_output("ana", f"grep gone@outside {RELAY_LOG}", "status=bounced")
    wait_until("ana's queue is empty", lambda: not community.queue("ana"), SECONDS)
    assert not any("dead end" in each.text for each in mailbox_messages(community["luz"]))


def test_static_route_overrides_mx(community):
    community.run("luz", "meshctl domain add inside.example")
    community["ana"].sh(f"echo 'inside.example from luz' >>/etc/meshd/{NET}/domains")
    community.wait_for_output("ana", f"cat /var/lib/meshd/{NET}/tables/milter/routes", "inside.example")
    others = [f"user{number}@outside.example" for number in range(25)]  # above Postfix's usual error limit
    used = exit_of(community)["senders"][0]["used"]
    with session(community) as client:
        refused = client.sendmail(MARTA, ["pepe@inside.example", *others], "Subject: inside\n\nx\n")
        client.mail(MARTA)
        assert client.rcpt(others[0])[0] == 250  # the path is chosen again for each transaction
    assert {address: code for address, (code, _) in refused.items()} == dict.fromkeys(others, 452)
    assert exit_of(community)["senders"][0]["used"] == used + 1
    assert community["ana"].public in wait_for_message(community["luz"], "inside")["Received"]


def test_never_falls_back_to_ipv6_and_reports_stuck_mail(community):
    """SPEC 8.15, 8.13"""
    add_address(community["ana"], "wan", "2001:db8::11")
    add_address(community.external, "wan", EXTERNAL6)
    community.external.sh("ip address add 203.0.113.5/24 dev wan")
    community.external.run("nft", REFUSE)
    community.set_zone("far.example", f"@ MX 10 mail\nmail A 203.0.113.5\nmail AAAA {EXTERNAL6}")
    send(community, "x@far.example", "stuck")
    assert "queue was empty" not in community.wait_for_output("ana", "meshctl check", "(1 message stuck)")
    community.wait_for_details("ana", "luz has 1 message stuck here")
    # A listing may have caught an inbound message in transit, but the stuck one must never count.
    wait_until(
        "no inbound mail is counted", lambda: community.check("ana")["queued_messages"] == 0, interval=1
    )
    status = community.status("ana")
    for line in ("status", "queue list", "trace x@far.example"):
        schema.check(line, community["ana"].sh(f"meshctl --json {line}"))
    assert status["exit"]["port"] == "open"
    assert "connect to mail.far.example[203.0.113.5]" in status["exit"]["senders"][0]["reason"]
    assert f"Outbound mail queued here from {LUZ}" in community.run("ana", "meshctl queue")
    assert f"Outbound mail queued at ana from {LUZ}" in community.run("luz", "meshctl queue")
    for name in ("ana", "luz"):
        assert "queued at the exit ana" in community.run(name, "meshctl trace x@far.example")


def test_outbound_mail_bounces_after_five_days_and_inbound_mail_stays(community):
    """SPEC 8.15"""
    ana, luz = community["ana"], community["luz"]
    luz.sh(f"systemctl stop meshd-ingress@{NET}")
    (number,) = community.mail.send(MARTA)
    wait_until("both are deferred", lambda: community.queue("ana").count('"deferred"') == 2, SECONDS)
    ana.sh("meshctl queue hold luz; faketime -f +121h meshctl relay-config")
    assert '"forced_expire": true' not in community.queue("ana")
    ana.sh(f"postsuper -c {RELAY_CONFIG} -H ALL >/dev/null")  # `queue release` would also start a retry
    for hours, expired in (119, 0), (121, 1):
        ana.sh(f"faketime -f +{hours}h meshctl relay-config")
        assert community.queue("ana").count('"forced_expire": true') == expired
    luz.sh(f"systemctl start meshd-ingress@{NET}")
    ana.sh(f"postqueue -c {RELAY_CONFIG} -f")
    assert "Action: failed" in str(wait_for_message(luz, "stuck"))
    community.mail.wait([number])


@pytest.mark.remedy("exit_name_wrong")
def test_wrong_helo_name_only_warns(community):
    ana = community["ana"]
    assert exit_of(community)["names"] == "ok"
    community.run("ana", f"meshctl config set helo_name {community.external.host}")
    assert "exit_name_wrong/helo_elsewhere" in codes(community.check("ana"))
    assert probe(community).startswith("250")
    assert provider_hostname(ana.public) in community.wait_for_status("ana", "helo_name NAME")
    community.run("ana", f"meshctl config set helo_name {provider_hostname(ana.public)}")
    assert "exit_name_wrong" not in codes(community.check("ana"))
    for address, names in ("203.0.113.9", "no_ptr"), (ana.public, "ok"):
        community.run("ana", f"meshctl config set public_address {address}")
        assert community.check("ana")["exit"]["names"] == names


def test_an_exit_carries_bounces_once_its_operator_agrees(community):
    rosa = community.add_machine("rosa", 12, "bridge")
    Router(rosa).forward(25)
    community.host_domains("rosa", ROSA)
    join(community, rosa, rosa.public)
    community.befriend("rosa", "luz")
    community.run("rosa", f"meshctl domain add {ROSA}; meshctl config set outbound_limit 20")
    community.setup_relay("rosa")
    wait_for_probe(community, "rosa")
    assert re.match("450 .*not agreed", submit(community, EXTERNAL_SENDER, "null", sender="", at="rosa"))
    community.wait_for_details("rosa", "bounces too, run: meshctl setup exit")
    plan = community.run("rosa", "meshctl setup exit")
    assert all(words in plan for words in ("20 recipients", "reputation", "forward", "bounces"))
    send(community, EXTERNAL_SENDER, "null", sender="", at="rosa")
    wait_for_message(community.external, "null")
    community.external.sh("rm /var/home/nico/Maildir/new/*")


def test_behind_nat_the_operators_server_sees_the_public_address(community):
    """SPEC 8.15, 9.4"""
    rosa = community["rosa"]
    rosa.run("postconf", "-e", f"smtpd_recipient_restrictions = permit_mynetworks, {add_policyd_spf(rosa)}")
    rosa.sh("systemctl reload postfix")
    send(community, f"pepe@{ROSA}", "operator", at="rosa")
    assert re.match(f"Pass.*client-ip={rosa.public};", wait_for_message(rosa, "operator")["Received-SPF"])


def test_mx_resolving_to_loopback_is_not_a_loop(community):
    """systemd-resolved gives this answer for the local host name if /etc/hosts maps it to 127.0.0.1."""
    community.set_zone(ROSA, "@ MX 10 mail\nmail A 127.0.0.1")
    community.registrar.sh("systemctl restart unbound")
    send(community, f"pepe@{ROSA}", "loopback", at="rosa")
    assert wait_for_message(community["rosa"], "loopback")["Received-SPF"].startswith("Pass")


def test_only_messages_count_and_parallel_sessions_stay_within_the_limit(community):
    """SPEC 8.15"""
    limit = exit_of(community)["senders"][0]["used"] + 2
    community.run("ana", f"meshctl config set outbound_limit {limit}")
    with session(community) as first, session(community) as second:
        for client in first, second:
            client.mail(MARTA)
            assert [client.rcpt(f"pepe+{tag}@{LUZ}")[0] for tag in "abc"] == [250, 250, 450]
        assert first.data("Subject: parallel\n\nx\n")[0] == 250
        assert second.data("Subject: too late\n\nx\n")[0] == 450
    assert exit_of(community)["senders"][0]["used"] == limit
    assert re.match("450 .*daily", submit(community, EXTERNAL_SENDER, "over"))
    community.run("ana", "meshctl config set outbound_limit 50")


def test_a_pipelined_envelope_is_not_counted_without_its_message(community):
    """SPEC 8.15. A home abandons such an envelope if the replies are lost, and tries another exit."""
    used = exit_of(community)["senders"][0]["used"]
    with session(community) as client:
        client.send(f"MAIL FROM:<{MARTA}>\r\nRCPT TO:<pepe@{LUZ}>\r\nDATA\r\n")
        assert [client.getreply()[0] for _ in range(3)] == [250, 250, 354]
        client.close()
    assert exit_of(community)["senders"][0]["used"] == used


def test_undo_exit_keeps_relay_and_counts_remaining_mail(community):
    send(community, "x@far.example", "left behind")
    wait_until("it is deferred", lambda: '"outbound: ' in community.queue("ana"), SECONDS)
    with contextlib.ExitStack() as stack:  # leaves more idle processes than Postfix's log socket has slots
        for _ in range(15):
            client = stack.enter_context(session(community))
            client.mail(PROBE)
            assert client.rcpt("mesh-probe@exit.invalid")[0] == 250
    community.run("ana", "meshctl undo exit; meshctl relay-config")
    wait_until("ana's exit is off", lambda: "exit" not in community.status("ana"), SECONDS, interval=1)
    wait_until("port 2587 is closed", lambda: not community["ana"].sh("ss -Hlnt 'sport = :2587'"), SECONDS)
    assert community.check("ana")["queued_outbound"] == 1
    for count in 1, 0:
        assert f"0 inbound, {count} outbound" in community["ana"].sh("meshctl queue delete --yes luz")
    community.mail.deliver(MARTA)


def test_queued_outbound_mail_fills_the_quota(community):
    """SPEC 8.12"""
    community.external.sh("postconf -e smtpd_data_restrictions=defer; systemctl reload postfix")
    community.run("rosa", "meshctl config set outbound_limit 200; meshctl config set queue_quota 1 10")
    for sender in "", MARTA:
        send(community, EXTERNAL_SENDER, "spam", sender=sender, at="rosa")
    wait_until("both are deferred", lambda: community.queue("rosa").count('"deferred"') == 2, SECONDS)
    community.check("rosa")
    assert re.match("450 .*too much", submit(community, EXTERNAL_SENDER, "more", at="rosa"))


def test_does_not_send_blocked_friends_queued_mail(community):
    """SPEC 8.15. The first attempt misses the mail, and the second one's listing fails."""
    rosa = community["rosa"]
    wrappers = rosa.path("/usr/local/sbin")
    with listings.spoiled(listings.MISS, 1, 2, directory=wrappers):
        assert "will bounce" not in community.run("rosa", "meshctl block luz")
    with listings.spoiled(listings.FAIL, 2, directory=wrappers):
        assert "could not stop" in rosa.sh("meshctl block luz", check=False)
    with listings.spoiled(listings.MISS, 1, directory=wrappers):
        assert "will bounce" in community.run("rosa", "meshctl block luz")
    community.external.sh("postconf -X smtpd_data_restrictions; systemctl reload postfix")
    community["rosa"].sh(f"postqueue -c {RELAY_CONFIG} -f")
    community.wait_for_output("rosa", f"grep -c status=force-expired {RELAY_LOG}", "2")
    assert MARTA in community.wait_for_output("rosa", f"postqueue -c {RELAY_CONFIG} -j", "route on hold")
    assert re.search("[1-9] inbound", community["rosa"].sh(f"meshctl queue hold {LUZ}"))
    community.run("rosa", "meshctl queue release luz")  # lifts both kinds of hold
    # For 30 seconds, the queue manager remembers that its last recipient was on hold.
    community.wait_for_output(
        "rosa", f"postqueue -c {RELAY_CONFIG} -f; postqueue -c {RELAY_CONFIG} -p", "is empty"
    )
    assert "Action: failed" in str(wait_for_message(community["luz"], "spam"))
    assert not any("Subject: spam" in text for text in community.mail.inbox())
