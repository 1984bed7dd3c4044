# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the "Home server and VPS" walkthrough in doc/getting-started.md on real terminals.

Then replaces the VPS per doc/how-to/replace-vps.md.

    home  Debian's Postfix behind NAT; the ISP blocks port 25 in both directions
    vps   systemd-resolved, an unqualified host name, and no mail server
    rosa  a friend who joins at the end

DNS and the mail server get only the changes that meshctl prints. The outside account is on a strict receiver.
The build is installed from source; tests/package covers `apt install`.
"""

import json
import os
import re
import shutil

import pytest

from tests.package.member import LATER, SECONDS, Member, records_in, step
from tests.package.system import add_resolved, clear_host_config
from tests.package.walkthrough import Walkthrough
from tests.support import acme, dns_table, mta_sts, sandbox, smtp
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, provider_hostname, mailbox_messages

pytestmark = [pytest.mark.sandbox(seconds=400), pytest.mark.ordered]

STORY = "## Home server and VPS"
GUIDE = "doc/how-to/replace-vps.md"
DOMAIN = "luz.example"
MARTA = f"marta@{DOMAIN}"
OLD_SPF = '@ 7200 TXT "v=spf1 mx ip4:198.51.100.7 -all"\n'
OLD_MX = "@ MX 10 mail\nmail A 203.0.113.21\n"
PROVIDER = """add chain ip router provider { type filter hook forward priority filter; }
add rule ip router provider tcp dport 25 drop"""
VPS_PROVIDER = """add table ip provider
add chain ip provider output { type filter hook output priority filter; }
add rule ip provider output oifname wan tcp dport 25 drop"""

OUTAGE = """add table ip outage
add chain ip outage forward { type filter hook forward priority filter; policy drop; }"""


def prepare(root):
    """Masks systemd-timedated so that the test does not depend on whether the host uses NTP."""
    clear_host_config(root)
    os.symlink("/dev/null", f"{root}/etc/systemd/system/systemd-timedated.service")


def with_resolved(root):
    prepare(root)
    add_resolved(root)


class Vps(Member):
    def __init__(self, world, number):
        super().__init__(world, "vps", number, "/", host="vps", prepare=with_resolved)
        self.answers["Paste its"] = LATER

    def log_in(self):
        self.wait_until_booted()
        self.sh("rm -f /etc/postfix/main.cf")  # as setup would install it
        self.connect()
        self.open_terminal()


class Home(Member):
    def __init__(self, world):
        super().__init__(world, "home", 21, "/", host=f"mail.{DOMAIN}", prepare=prepare)
        self.domain = DOMAIN

    def log_in(self):
        super().log_in()
        self.write("/etc/aliases", f"postmaster: marta\naway: {EXTERNAL_SENDER}\ngone: nadie\n")
        self.sh("newaliases && postfix reload")

    def connect(self):
        super().connect()
        self.router = Router(self)
        self.router.run("nft", "-f", "-", input=PROVIDER)


class Story(Walkthrough):
    def __init__(self, build):
        super().__init__(build)
        self.set_zone(DOMAIN, OLD_SPF + OLD_MX)
        self.require_spf()
        self.add_records("outside.example", f'@ TXT "v=spf1 ip4:{EXTERNAL} -all"')
        Vps(self, 22)
        Home(self)

    def wait_until_green(self, name, headline, command="meshctl status"):
        output = self[name].type_until(f"{command}; echo exit=$?", headline, "OK: ", "exit=0")
        assert "set pool" not in output + self[name].type("meshctl why")
        return output

    def wait_for_message(self, text):
        """Returns the message with this text in the outside account. It has to come from the VPS."""
        what = f"the outside account gets {text!r}"
        (message,) = wait_until(what, lambda: [each for each in self.mail.inbox() if text in each], SECONDS)
        vps = self["vps"].public
        helo = f"[{vps}]" if message.startswith("Return-Path: <>") else provider_hostname(vps)  # SPEC 8.15
        assert f"Received: from {helo} ({provider_hostname(vps)} [{vps}])" in message
        return message


@pytest.fixture(scope="module")
def story(build):
    with Story(build).running() as story:
        yield story


def test_make_the_vps_a_relay_and_an_exit(story):
    assert "meshctl init" in story.follow(step("### 1. Set up"))


def test_exchange_key_lines(story):
    assert "meshctl domain add" in story.follow(step("### 2. Connect"))
    assert "luz is now your friend" in story["vps"].answer(story["home"].key_line)
    story.assert_no_alarm()


def mx_rows(screen):
    return [row for row in dns_table.rows(screen, DOMAIN) if row.type == "MX"]


def wait_until_old_mx_can_go(home):
    wait_until("it can go", lambda: mx_rows(home.sh("meshctl dns"))[-1].state == "remove", SECONDS, 5)


def test_mail_arrives_after_one_visit_to_dns(story):
    claim, check = step("### 3. Receive")
    table = story.follow([claim])
    assert "Waiting for vps... connected." in table
    story["home"].sh("systemctl restart meshd@mesh")  # the checklist and the answer survive this
    wait_until("it reconnects", lambda: "not connected" not in story["home"].sh("meshctl members"), SECONDS)
    assert "until you confirm" not in " ".join(story["home"].sh("meshctl check", check=False).split())
    assert mx_rows(story["home"].sh("meshctl dns")) == mx_rows(table)
    story.publish(DOMAIN, table)
    assert "SETUP: luz is waiting for its first message" in story["home"].sh("meshctl check", check=False)
    story.mail.deliver(f"postmaster@{DOMAIN}")
    output = story.follow([check])
    assert "OK: mail is arriving" in output and "meshctl setup outbound" in output
    assert OLD_MX in story.zones[DOMAIN] and f"old MX for {DOMAIN} (mail.{DOMAIN})" in output


def test_blocked_port_at_the_vps_changes_nothing(story):
    home, vps = story["home"], story["vps"]
    before = home.sh("meshctl config get; ls /etc/meshd/mesh")
    vps.run("nft", "-f", "-", input=VPS_PROVIDER)
    with home.terminal("meshctl", "setup", "outbound") as terminal:
        terminal.read_until("for alerts:")
        terminal.type("postmaster@outside.example\n")
        assert terminal.wait() == 1
        output = terminal.read_until("vps cannot reach port 25")
    assert "relayhost" not in output and home.sh("meshctl config get; ls /etc/meshd/mesh") == before
    assert home.sh("meshctl status").startswith("OK: ")
    vps.sh("nft delete table ip provider")


def test_sends_outbound_message(story):
    home, zone = story["home"], story.zones[DOMAIN]
    output = story.follow(step("### 4. Send"))
    lines = re.findall(r"^  (\S.*)$", output.rpartition("run:\n")[2].partition("Finally,")[0], re.M)
    assert story.zones[DOMAIN] == zone and "ip4:198.51.100.7" in zone and lines
    assert re.search(r"Wait 1\d\d minutes", output.partition("relayhost")[0])  # the old record's TTL
    story.wait_for_message("alert_to")
    for line in lines:
        home.sh(line)
    home.run("sendmail", "-f", MARTA, EXTERNAL_SENDER, input="Subject: from marta\n\n")
    assert "Received-SPF: pass" in story.wait_for_message("from marta")
    story.assert_no_alarm()


def test_both_are_healthy_within_the_limits(story):
    commands, questions, words = story.effort()
    print(f"{commands} commands, {questions} questions, {words} words")
    assert commands <= 8 and questions <= 7 and words <= 830
    assert "setup outbound" not in story.wait_until_green("home", "mail is arriving", "meshctl check")
    story.wait_until_green("vps", "relaying for friends")


def test_the_last_step_removes_the_old_mx(story):
    wait_until_old_mx_can_go(story["home"])
    story.publish(DOMAIN, story.run(step("### 5. Remove")))
    assert "MX 10" not in story.zones[DOMAIN]
    assert "old MX" not in story.wait_until_green("home", "mail is arriving", "meshctl check")
    assert story.executed == step(STORY)
    assert step("## Quick start", "README.md") == [each for each in story.executed if "meshctl" in each[1]]


def test_dane_is_on_and_the_doctor_finds_nothing(story):
    assert "Turn on DNSSEC in systemd-resolved" in story["vps"].transcript
    assert json.loads(story["vps"].sh("meshctl --json status"))["exit"]["dane"] == "on"
    for name in ("home", "vps"):
        story[name].type("meshctl doctor", "found no problems")


def write(story, recipient, subject):
    headers = f"From: {EXTERNAL_SENDER}\nSubject: {subject}\n\n"
    story.external.run("sendmail", "-f", EXTERNAL_SENDER, recipient, input=headers)


def test_sends_forwarded_message(story):
    write(story, f"away@{DOMAIN}", "to be forwarded")
    assert "Received-SPF: pass" in story.wait_for_message("to be forwarded")


def test_sends_bounce(story):
    """The mail server accepts the message, then finds that the alias points to an unknown user."""
    write(story, f"gone@{DOMAIN}", "to bounce")
    assert story.wait_for_message("to bounce").startswith("Return-Path: <>")


@pytest.mark.essential  # the short run includes all steps up to this one
def test_sends_alert_while_mail_server_is_down(story):
    home = story["home"]
    home.sh("systemctl stop postfix postfix@-")
    address = EXTERNAL_SENDER.capitalize()  # a new address gets a test alert
    home.type(f"meshctl config set alert_to {address}")
    assert "Received-SPF: pass" in story.wait_for_message(address)
    home.type("meshctl config unset alert_to")
    home.start_server()


def test_stays_healthy_after_restart(story):
    story["home"].type("meshctl service restart meshd ingress")
    story.wait_until_green("home", "mail is arriving", "meshctl check")


def test_both_backlogs_arrive_after_an_outage(story):
    home, vps = story["home"], story["vps"]
    home.router.run("nft", "-f", "-", input=OUTAGE)
    for _ in range(3):
        home.run("sendmail", "-f", MARTA, EXTERNAL_SENDER, input="Subject: during the outage\n\n")
    write(story, MARTA, "queued")
    wait_until("the relay has queued", lambda: MARTA in vps.sh("meshctl queue list"), SECONDS, 2)
    wait_until("the home has deferred", lambda: home.sh("postqueue -j").count("451 4.4.1") == 3, SECONDS, 2)
    home.router.run("nft", "delete table ip outage")

    wait_until("it arrives", lambda: "Subject: queued" in str(list(mailbox_messages(home))), SECONDS, 1)
    wait_until("all have left", lambda: "".join(story.mail.inbox()).count("during the outage") == 3, SECONDS)
    story.wait_until_green("home", "mail is arriving")
    log = home.sh("meshctl log")
    assert log.count("outbound mail flushed") == 1 and "outbound_stuck" not in log


@pytest.mark.remedy("friend_not_connected")
def test_replace_the_vps(story):
    home, old, saved = story["home"], story["vps"], f"{sandbox.SCRATCH}/vps.tar"
    old.sh("echo an earlier backup >/root/vps.tar")
    story.run(step("## Before you start", GUIDE))
    shutil.copy(old.path("/root/vps.tar"), saved)
    old.sh("systemctl stop 'meshd@*' 'tinc@*'")  # as a shutdown would
    old.shut_down()
    home.run("sendmail", "-f", MARTA, EXTERNAL_SENDER, input="Subject: during the move\n\n")
    new = Vps(story, 23)
    zone = story.zones[DOMAIN].replace(f"ip4:{old.public}", f"ip4:{new.public} ip4:{old.public}")
    story.set_zone(DOMAIN, zone)  # step 1
    story.registrar.sh("systemctl restart unbound")  # instead of waiting for the TTL
    new.log_in()
    shutil.copy(saved, new.path("/root"))
    assert "Done." in story.run(step("## 2.", GUIDE) + step("## 3.", GUIDE))
    new.type_until("meshctl status", "luz is not connected", "meshctl key")
    home.type_until("meshctl status", "vps is not connected", "meshctl friend add")

    story.run(step("## 4.", GUIDE))
    wait_until("it reconnects", lambda: "not connected" not in home.type("meshctl members"), SECONDS, 2)
    wait_until("meshd has flushed the queue", lambda: not home.sh("postqueue -j"), SECONDS, 2)
    assert "Received-SPF: pass" in story.wait_for_message("during the move")
    story.set_zone(DOMAIN, dns_table.apply(zone, story.run(step("## 5.", GUIDE)), DOMAIN))
    assert old.public not in story.zones[DOMAIN]

    story.registrar.sh("systemctl restart unbound")  # instead of waiting for the TTL
    write(story, MARTA, "moved")
    wait_until("it arrives", lambda: any("Subject: moved" in each.text for each in mailbox_messages(home)))
    home.run("sendmail", "-f", MARTA, EXTERNAL_SENDER, input="Subject: after the move\n\n")
    assert "Received-SPF: pass" in story.wait_for_message("after the move")
    story.wait_until_green("home", "mail is arriving", "meshctl check")
    story.wait_until_green("vps", "relaying for friends")


def test_mta_sts_domain_works_without_pool(story):
    """Resets the domain to its old MX, the only host listed in the policy."""
    home, vps, external, host = story["home"], story["vps"], story.external, f"vps.{DOMAIN}"
    kept = re.sub(r".* (A|MX) .*\n", "", story.zones[DOMAIN])
    kept += f'mta-sts A {EXTERNAL}\n_mta-sts TXT "v=STSv1; id=1"\n{host}. A {vps.public}\n'
    mta_sts.start_policy_server(external, DOMAIN, home, external)
    external.write(mta_sts.POLICY, f"version: STSv1\nmode: enforce\nmx: mail.{DOMAIN}\nmax_age: 60\n")
    story.set_zone(DOMAIN, f"{kept}@ MX 10 mail\nmail A {home.public}")
    output = home.type_until("meshctl check", "none of your relays has a valid certificate")
    assert not records_in(output)

    certificate = acme.create_web_certificate(vps, "/etc/vps", host)
    for machine in (home, external):
        acme.trust(machine, certificate)
    command = re.search("meshctl config set certificate .*", output)[0]
    vps.type(command.replace("KEY_FILE CHAIN_FILE", "/etc/vps/key /etc/vps/cert"))
    output = home.type_until("meshctl doctor", f"mx: {host}")
    assert not records_in(output)
    external.write(mta_sts.POLICY, mta_sts.policy_in(output))

    assert "missing" not in home.type("meshctl dns", f"meshctl dns --move {DOMAIN}")
    story.publish(DOMAIN, home.type(f"meshctl dns --move {DOMAIN}", f"4 {host}.", "To finish the move"))
    home.type_until("meshctl dns", "cached an earlier MTA-STS policy")
    story.wait_until_green("home", "mail is arriving", "meshctl check")
    home.type("meshctl doctor", "found no problems")
    wait_until_old_mx_can_go(home)
    story.publish(DOMAIN, home.type("meshctl dns"))
    story.registrar.sh("systemctl restart unbound")  # instead of waiting for the TTL
    mta_sts.enforce_policies_on_sender(external)
    write(story, MARTA, "verified")
    verified = f"Verified TLS connection established to {host}[{vps.public}]"
    wait_until("the sender verifies the VPS", lambda: verified in external.read("/var/log/mail.log"), SECONDS)
    wait_until("it arrives", lambda: any("verified" in each.text for each in mailbox_messages(home)))


def send_via_relay(story, relay, recipient):
    def is_accepted():
        smtp.send(recipient, sender=EXTERNAL_SENDER, to=story[relay].public, machine=story.external)
        return True

    wait_until(f"{relay} accepts mail for {recipient}", is_accepted, SECONDS, interval=2)


def test_new_friend_is_healthy_with_only_local_relay(story, build):
    """The home cannot relay for her."""
    home, rosa = story["home"], Member(story, "rosa", 13, "/", prepare=prepare)
    story.set_zone(rosa.domain, f"@ MX 10 mail\nmail A {rosa.public}")
    rosa.log_in()
    rosa.install(build)
    rosa.answers["Paste the other"] = home.key_line
    rosa.type("meshctl init")
    home.answers["Paste your"] = rosa.key_line
    home.type("meshctl friend add")
    rosa.type(f"meshctl domain add {rosa.domain}")
    rosa.type("meshctl setup relay", "Done.")

    rosa.type_until("meshctl status", "meshctl dns")
    story.publish(rosa.domain, rosa.type("meshctl dns"))
    send_via_relay(story, "rosa", f"marta@{rosa.domain}")
    assert "You have no backup MX" in story.wait_until_green("rosa", "mail is arriving", "meshctl check")
    assert list(mailbox_messages(rosa))


def test_new_friend_becomes_second_relay(story):
    story["home"].type_until("meshctl status", "has no address for rosa", "meshctl dns")
    story.publish(DOMAIN, story["home"].type("meshctl dns"))
    send_via_relay(story, "rosa", MARTA)
    story["home"].type_until("meshctl check", "mail is arriving", "OK: ")


def test_the_vps_gets_a_mail_server_later(story):
    vps = story["vps"]
    vps.sh("systemctl mask postfix postfix@-")  # as setup does when it installs Postfix
    vps.configure_postfix("shop.example")
    story.set_zone("shop.example", f"@ MX 10 mail\nmail A {vps.public}")
    vps.type("meshctl setup relay", "[shop.example]", "best_mx_transport", "Done.")
