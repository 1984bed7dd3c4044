# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks what a relay's disk reveals about a friend's mail (SPEC 12.2).

All of ana's writes go to one ext4 file system, whose raw device is searched. luz stays online until the
last test. The documented commands that read the relay's journal are tested here too.
"""

import contextlib
import json
import os
import re
import uuid

import pytest

from tests.package.system import System, clear_host_config
from tests.support import sandbox, smtp
from tests.support.build import SOURCE
from tests.support.community import INGRESS, RELAY, RELAY_CONFIG, Community
from tests.support.sandbox import SCRATCH, wait_until
from tests.support.world import NET, attach

pytestmark = [pytest.mark.sandbox(seconds=120), pytest.mark.ordered]

DEVICE, DISK = f"{SCRATCH}/device", f"{SCRATCH}/disk"
RECIPIENT = "marta@luz.example"
LOG = "journalctl --namespace=meshd-relay -o cat"
GUIDE = sandbox.read(SOURCE / "doc/how-to/monitoring.md")


def prepare(root):
    clear_host_config(root)
    os.makedirs(f"{root}/var/log/journal", exist_ok=True)  # as on Debian, the journal is on disk


@pytest.fixture(scope="module")
def community(build):
    c = Community(build, vpn="none")
    os.mkdir(DISK)
    sandbox.run("mkfs.ext4", "-q", DEVICE, "400M")
    sandbox.run("mount", "-o", "loop", DEVICE, DISK)
    ana = c.members["ana"] = System("ana", "mail.ana.example", "/", prepare=prepare, parent=DISK)
    try:
        ana.public = "203.0.113.11"
        ana.wait_until_booted()
        attach(ana, "wan", ana.public)
        luz = c.add_machine("luz", 21, "none")
        for name in c.members:
            c.init(name, f"--vpn tinc --public-address {c[name].public}")
        c.host_domains("luz", "luz.example")
        c.befriend("luz", "ana")
        luz.sh("meshctl domain add luz.example")
        c.set_mx("luz.example", f"10 {c.mx('luz')}.")
        ana.sh("meshctl setup relay --yes")
        wait_until("luz answers through ana", lambda: answers_live(c))
        yield c
    finally:
        ana.shut_down()


@pytest.fixture
def paused_timer(community):
    """Keeps the timer from running `meshctl relay-config` between a test's own run and its assertions."""
    ana, unit = community["ana"], f"meshd-relay-config@{NET}"
    ana.sh(f"systemctl stop {unit}.timer && systemctl start {unit}.service")  # waits for a run in progress
    yield
    ana.sh(f"systemctl start {unit}.timer")


def answers_live(community):
    return smtp.rcpt("nadie@luz.example", to=community["ana"].public, machine=community.external)[0] == "5"


def send(community, count):
    """Sends messages from unique senders and waits until they are logged. Returns the local parts."""
    ana, senders = community["ana"], [uuid.uuid4().hex for _ in range(count)]
    for sender in senders:
        smtp.send(RECIPIENT, sender=f"{sender}@outside.example", to=ana.public, machine=community.external)
    wait_until("the last sender is logged", lambda: senders[-1] in ana.sh("meshctl service log relay"))
    return senders


def on_disk(ana, texts):
    ana.sh("journalctl --sync && journalctl --namespace=meshd-relay --sync")
    sandbox.run("sync", "--file-system", DISK)
    found = sandbox.run("grep", "-aoF", "-f", "-", DEVICE, input="\n".join(texts), check=False)
    return set(found.stdout.splitlines())


def test_trace_shows_the_logged_delivery(community):
    ana = community["ana"]
    with smtp.Session(ana.public, machine=community.external) as session:
        session.command(f"EHLO {community.external.host}")
        queue_id = session.submit(RECIPIENT).split()[-1]
    screen = community.wait_for_output("ana", f"meshctl trace {RECIPIENT}", f"Queue ID: {queue_id}")
    logged = screen.partition("In this relay's log:")[2]
    assert f"<{smtp.SENDER}> -> <{RECIPIENT}>" in logged and "> 250 2.0.0 Ok: queued as " in logged


def test_fast_live_delivery_leaves_no_sender_on_disk(community):
    ana = community["ana"]
    senders = send(community, 10)
    ana.sh("meshctl check; meshctl trace luz.example", check=False)
    assert on_disk(ana, [*senders, "Started meshd-relay@"]) == {"Started meshd-relay@"}


def test_the_log_is_kept_for_two_days_and_not_forwarded(community):
    settings = community["ana"].sh("systemd-analyze cat-config systemd/journald@meshd-relay.conf").split()
    assert {"MaxRetentionSec=2day", "ForwardToSyslog=no"} <= set(settings)


def test_a_setting_keeps_the_log_on_disk(community, paused_timer):
    ana = community["ana"]
    pid = ana.sh(f"systemctl show -p MainPID {RELAY}")
    ana.sh("meshctl config set relay_log disk && meshctl relay-config")
    senders = send(community, 1)
    assert on_disk(ana, senders) == set(senders)

    ana.sh("meshctl config unset relay_log && meshctl relay-config")
    assert on_disk(ana, send(community, 1)) == set()
    assert ana.sh(f"grep -rl {senders[0]} /var/log", check=False) == ""
    assert ana.sh(f"systemctl show -p MainPID {RELAY}") == pid


def test_an_upgrade_applies_the_journals_settings_and_keeps_the_log(community):
    ana, old = community["ana"], "/run/systemd/journald@meshd-relay.conf.d/old.conf"
    ana.sh(f"mkdir -p {os.path.dirname(old)}; printf '[Journal]\\nRateLimitBurst=1\\n' >{old}")
    (earlier,) = send(community, 1)
    ana.sh(f"systemctl restart systemd-journald@meshd-relay; rm {old}")
    ana.sh("rm -f /usr/sbin/policy-rc.d")  # a container image forbids restarts
    ana.run("sh", "-s", "configure", input=sandbox.read(SOURCE / "debian/meshd.postinst"))
    wait_until("luz answers through ana", lambda: answers_live(community))
    senders = send(community, 10)
    log = ana.sh(LOG)
    assert [sender for sender in (earlier, *senders) if sender not in log] == []


def test_logging_resumes_after_the_journal_was_stopped(community):
    def logs_a_new_client():
        with contextlib.suppress(OSError):  # the relay restarts
            return answers_live(community) and ana.sh(LOG).count("connect from") > before

    ana = community["ana"]
    ana.sh("systemctl stop systemd-journald@meshd-relay")
    before = ana.sh(LOG, check=False).count("connect from")
    wait_until("the relay logs again", logs_a_new_client, interval=1)


def test_repeated_headers_do_not_hide_the_next_message(community):
    ana = community["ana"]
    headers = "".join(f"Message-ID: <{number}@repeated.example>\r\n" for number in range(60_000))
    envelope = f"EHLO {community.external.host}", f"MAIL FROM:<{smtp.SENDER}>", f"RCPT TO:<{RECIPIENT}>"
    replies = smtp.converse(*envelope, "DATA", f"{headers}\r\n.", to=ana.public, machine=community.external)
    assert replies[-1].startswith("250")
    (sender,) = send(community, 1)
    community.wait_for_output("ana", f"meshctl trace {sender}", "> 250 2.0.0 Ok: queued as ")
    log = ana.sh(LOG)
    assert 0 < log.count("@repeated.example>") < 10 and "Suppressed" not in log


def test_only_a_failed_step_makes_the_configuration_run_again_soon(community, paused_timer):
    ana, failed = community["ana"], f"/run/meshd-relay-config.{NET}.failed"
    obstacle = "/etc/systemd/journald@meshd-relay.conf.d"
    ana.sh(f"meshctl relay-config && test ! -e {failed}")
    ana.sh(f"rm -rf {obstacle}; touch {obstacle}; meshctl config set relay_log disk")
    ana.sh(f"meshctl relay-config && test -e {failed}")
    ana.sh(f"meshctl config unset relay_log; rm {obstacle}")
    ana.sh(f"meshctl relay-config && test ! -e {failed}")


def summary(ana):
    """Runs the monitoring guide's pflogsumm command. Returns the totals for `names`."""
    (command,) = re.findall(r"^    journalctl (?:.*\|\n)+.*pflogsumm.*", GUIDE, re.M)
    report = ana.sh(command)
    names = "delivered", "discarded", "rejected"
    return [int(re.search(rf"^ *(\d+) +{name}\b", report, re.M)[1]) for name in names]


def test_pflogsumm_counts_each_live_and_queued_delivery(community):
    ana, luz = community["ana"], community["luz"]
    delivered, _, rejected = summary(ana)
    ana.sh("meshctl check", check=False)  # the relay rejects our probe
    canary, vpn_address = "mesh-canary+queue@luz.example", community.member("luz", "ana")["vpn_address"]
    smtp.send(canary, sender="", to=vpn_address, machine=luz)
    community.wait_for_output("ana", f"{LOG} | grep '/smtp.* to=<{canary}>'", "status=sent")

    envelope = "MAIL FROM:<live@outside.example>", f"RCPT TO:<{RECIPIENT}>", "RCPT TO:<pepe@luz.example>"
    commands = f"EHLO {community.external.host}", *envelope, "DATA", "Subject: live\r\n\r\n."
    assert smtp.converse(*commands, to=ana.public, machine=community.external)[-1].startswith("250")

    luz.sh(f"systemctl stop {INGRESS}")
    smtp.send(RECIPIENT, to=ana.public, machine=community.external)
    luz.sh(f"systemctl start {INGRESS}")
    flush = f"postqueue -c {RELAY_CONFIG} -f; {LOG} | grep '/smtp.* to=<{RECIPIENT}>'"
    community.wait_for_output("ana", flush, "status=sent")
    assert summary(ana) == [delivered + 3, 0, rejected]


def test_an_address_cannot_forge_a_delivery_in_trace(community):
    ana, forged = community["ana"], ">, to=<marta>, status=sent (250 forged)"
    community["luz"].sh(f"systemctl stop {INGRESS}")
    envelopes = [(f'"odd{forged}"@outside.example', RECIPIENT)]
    envelopes += [(f'"odd@outside.example({forged})"', RECIPIENT), (f"odd@[{forged}]", RECIPIENT)]
    for recipient in f'"a{forged}"@luz.example', f'"{RECIPIENT}({forged})"':
        envelopes.append(("odd@outside.example", recipient))
    for sender, recipient in *envelopes, ("last@outside.example", RECIPIENT):
        commands = f"EHLO {community.external.host}", f"MAIL FROM:<{sender}>", f"RCPT TO:<{recipient}>"
        with smtp.Session(ana.public, machine=community.external) as session:
            if [session.command(each) for each in commands][-1].startswith("250"):
                session.command("DATA")
                session.command(f"Message-ID: <m@x{forged}\r\n\r\n.")
    community.wait_for_output("ana", "meshctl trace last@", "Deferred at the last attempt")
    logged = json.loads(ana.sh("meshctl --json trace --since 1h"))["relay_log"]
    states = {each["state"] for each in logged if "odd" in each["sender"] or "forged" in each["reply"]}
    assert not [each for each in logged if each["recipient"].startswith("mesh-")]  # our own tests
    assert "deferred" in states and "sent" not in states
