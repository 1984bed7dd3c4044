# SPDX-License-Identifier: GPL-3.0-or-later
"""A home that cannot reach port 25 depends on one VPS. Its owner must find out when that VPS fails."""

import re
import socket

import pytest

from tests.e2e import outbound_setup
from tests.e2e.clock import Clock
from tests.e2e.remedies.helpers import send_through
from tests.e2e.scenario import LUZ
from tests.e2e.test_outbound import BLOCK_PORT_25, add_vps, join
from tests.support.build import SOURCE
from tests.support.community import SECONDS, UNITS, Community
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.terminal import Terminal
from tests.support.world import EXTERNAL_SENDER, NET, REGISTRAR, mailbox_messages

pytestmark = [pytest.mark.sandbox(seconds=240), pytest.mark.ordered]

DAY_MINUTES = 24 * 60


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    community.require_spf()
    join(community, "luz", 21, "--public-address ''").run("nft", "-f", "-", input=BLOCK_PORT_25)
    community.add_mailboxes("luz", LUZ, system_users=True)
    add_vps(community, "vps", 22)
    host = community.status("luz")["mx_label"]
    community.set_zone(LUZ, f"@ MX 10 {host}\n{host} A {community['vps'].public}\n")
    community.run("luz", f"meshctl domain add {LUZ}")
    community.run("vps", "meshctl setup exit --yes")
    send_through(community, "vps")
    outbound_setup.set_up(community, "luz")
    return community


@pytest.fixture(scope="module")
def clock(community):
    return Clock(community["luz"], only_wall_clock=True, units=UNITS)


def with_subject(texts, pattern):
    return [text for text in texts if re.search(f"^Subject: {pattern}", text, re.M)]


def documented(page, start):
    """Returns the command of a page in doc/ that begins with `start`."""
    return re.search(f"^    ({start}.*)", (SOURCE / "doc" / page).read_text(), re.M)[1]


def skip_days(community, clock, days):
    clock.skip_with_ingress(days * DAY_MINUTES)
    clock.restart_meshd()


def wait_until_green(community):
    def is_green():
        for name in ("vps", "luz"):
            status = community.check(name)
            assert not status["cause"] and not status["warnings"], (status["cause"], status["warnings"])
        return True

    wait_until("neither machine has a finding", is_green, SECONDS, interval=2)


def test_the_vps_may_use_the_second_address_in_its_subnet(community):
    vps = community["vps"]
    vps.sh(
        "sysctl net.ipv4.conf.wan.promote_secondaries=1; ip address add 203.0.113.110/24 dev wan;"
        f"ip address del {vps.public}/24 dev wan; ip address add {vps.public}/24 dev wan;"
        f"systemctl restart meshd@{NET}"
    )
    assert "src 203.0.113.110" in vps.sh(f"ip route get {vps.public}")
    wait_until_green(community)


def test_unusual_but_valid_dns_stays_green(community):
    """Other checkers have raised false alarms about each of these."""
    address, host = community["vps"].public, community.status("luz")["mx_label"]
    records = [
        f"@ MX 0 {host.upper()}\n{host} A {address}",  # mailinabox#329
        f'@ TXT "v=spf1 redirect=_spf.{LUZ}"',  # anonaddy#582
        f'_spf TXT "v=spf1 exists:%{{i}}.%{{d}} -all"\n{address}._spf A 127.0.0.2',  # MailCleaner#379
        '@ TXT "site-verification=x\\010"',  # mailauth#7
        f"@ NS ns4\nns4 A {REGISTRAR}\n@ NS ns6\nns6 AAAA 2001:db8:6::53",  # Internet.nl#128
        f"22.0/27 PTR one\n22.0/27 PTR two\none A {address}\ntwo A {address}",  # hmailserver#157 and #176
    ]
    community.set_zone(LUZ, "\n".join(records) + "\n")
    community.registrar.sh(
        f"sed -i '/^22.113/s|PTR .*|CNAME 22.0/27.{LUZ}.|' /etc/nsd/arpa.zone; systemctl restart nsd unbound"
    )
    community["luz"].run("sendmail", "-f", f"marta@{LUZ}", EXTERNAL_SENDER, input="Subject: unusual\n\n")
    wait_until("it passes SPF", lambda: with_subject(community.mail.inbox(), "unusual"), SECONDS)
    wait_until_green(community)
    assert community.status("vps")["exit"]["ptr"].endswith(LUZ)
    assert community.status("luz")["outbound"]["spf"][0]["state"] == "verified"


def test_bounces_for_senders_with_routing_characters_reach_the_postmaster(community):
    luz, senders = community["luz"], [f"marta%x.example@{LUZ}", f"x.example!marta@{LUZ}"]
    for sender in senders:
        luz.run("sendmail", "-f", sender, "nico@mistyped.example", input="Subject: mistyped\n\n")

    def bounces():
        return [each for each in mailbox_messages(luz) if "Subject: mistyped" in each.text]

    wait_until("both bounce", lambda: len(bounces()) == len(senders), SECONDS)


def test_a_vps_that_starts_without_a_resolver_still_accepts_mail(community):
    vps = community["vps"]
    resolvers = vps.read("/etc/resolv.conf")
    vps.sh(f": >/etc/resolv.conf; systemctl restart meshd@{NET}")
    community.wait_for_output("vps", f"meshctl why {LUZ}", "this relay accepts")
    send_through(community, "vps")
    community.wait_until_mail_arrives("luz")
    vps.write("/etc/resolv.conf", resolvers)
    community.check("vps")


def test_a_failing_alert_command_shows_in_status(community):
    community.run("vps", "meshctl config set alert_command /bin/false")
    community.run("vps", f"meshctl config set alert_to {EXTERNAL_SENDER}")
    (finding,) = community.check("vps")["warnings"]
    assert finding["code"] == "alert_not_sent" and "alert_command" in finding["reason"]
    assert not with_subject(community.mail.inbox(), r"\[TEST")
    community.run("vps", "meshctl config set alert_command /bin/true")
    wait_until_green(community)


def postmaster_alerts(community, name=""):
    texts = (each.text for each in mailbox_messages(community["luz"]))
    return with_subject(texts, rf"\[ALERT [^]]*{name}")


def problems(community):
    """Retests luz. Returns the codes of her problems, and of whatever would send an alert."""
    causes = {each["cause"] for each in community.check("luz")["alert_subjects"]}
    return causes | {each["code"] for each in community.findings("luz") if each["needs_action"]}


def failed_alerts(community):
    return community["luz"].sh("meshctl check; meshctl log").count("alert not sent")


def test_an_alert_that_a_dead_mail_server_cannot_take_is_not_a_second_problem(community, clock):
    community["luz"].sh("systemctl stop postfix")
    wait_until("the server is down", lambda: problems(community) == {"mta_down"}, SECONDS, 2)
    clock.skip_with_ingress(11)
    wait_until("the alert fails", lambda: failed_alerts(community), SECONDS, 2)
    assert problems(community) == {"mta_down"}
    community["luz"].sh("systemctl start postfix")
    wait_until_green(community)
    assert postmaster_alerts(community) == postmaster_alerts(community, LUZ)
    community["luz"].sh("rm -f /var/home/*/Maildir/new/*")


@pytest.mark.remedy("outbound_delayed")
def test_alerts_when_a_receiver_keeps_deferring_everything(community, clock):
    luz, subject = community["luz"], r"\[ALERT outbound_delayed]"
    rule = "smtpd_data_restrictions = check_client_access static:{421 4.7.28 Rate limited}"
    community.external.sh(f"postconf -e '{rule}'; systemctl reload postfix")
    community.run("luz", f"meshctl config set alert_to {EXTERNAL_SENDER}")  # sends a test alert
    community.wait_for_output("vps", "meshctl check", "(1 message stuck)")
    clock.skip_with_ingress(4 * 60)
    community.wait_for_finding("luz", "outbound_delayed")
    (warning,) = (each for each in community.check("luz")["warnings"] if "4.7.28" in str(each))
    clock.skip_with_ingress(11)
    wait_until(
        "the postmaster has the alert",
        lambda: with_subject((each.text for each in mailbox_messages(luz)), subject),
        SECONDS,
        1,
    )
    wait_until("it is deferred too", lambda: community.queue("vps").count('"deferred"') == 2, SECONDS, 1)
    community.external.sh("postconf -X smtpd_data_restrictions; systemctl reload postfix")
    look, flush = fix_commands(warning["remedy"])
    assert "4.7.28" in luz.sh(look) and " 2 outbound" in community["vps"].sh(flush)
    wait_until("the alert arrives", lambda: with_subject(community.mail.inbox(), subject), SECONDS, 1)
    community["vps"].sh("meshctl check")
    community.run("luz", "meshctl config unset alert_to")


def test_status_shows_the_age_of_the_last_outside_message(community, clock):
    community["vps"].sh("iptables -A INPUT -i wan -p tcp --dport 25 -j REJECT")
    skip_days(community, clock, 2)
    community.wait_for_status("luz", "checked 2d ago")


def test_alerts_when_last_outside_message_is_too_old(community, clock):
    def alerts():
        return with_subject(community.mail.inbox(), r"\[ALERT [^]]*relay_unreached")

    # Otherwise the restart would postpone the alert on the monotonic clock, which this test cannot skip.
    community.run("luz", "meshctl config set alert_to none")
    skip_days(community, clock, 2)
    community.wait_for_finding("luz", "relay_unreached")
    community.wait_for_details("luz", "received outside mail 4d")
    community.run("luz", "meshctl config unset alert_to")
    clock.skip_with_ingress(11)
    wait_until("the postmaster has it", lambda: postmaster_alerts(community, "relay_unreached"), SECONDS, 1)
    community.run("luz", f"meshctl config set alert_to {EXTERNAL_SENDER}")
    (alert,) = wait_until("the alert arrives", alerts, SECONDS, interval=1)
    assert len(postmaster_alerts(community, "relay_unreached")) == 1
    assert f"postmaster@{LUZ}" in alert.partition("\n\n")[2]


def test_the_postmaster_is_alerted_when_the_vps_dies(community, clock):
    luz, earlier_failures = community["luz"], failed_alerts(community)

    def alerts():
        return postmaster_alerts(community, LUZ)

    community["vps"].sh("iptables -I INPUT -p tcp -j REJECT --reject-with tcp-reset")
    community.wait_for_finding("luz", "relay_not_connected")
    stages = community.status("luz")["domains"][0]["stages"]
    assert not {"reachability", "home"} & {each["stage"] for each in stages if each["state"] == "verified"}
    clock.skip_with_ingress(11)
    wait_until("the postmaster has the alert", alerts, SECONDS, interval=1)
    wait_until("a retry fails", lambda: failed_alerts(community) > earlier_failures + 1, SECONDS)
    assert len(alerts()) == 1 and EXTERNAL_SENDER not in luz.sh("postqueue -j")


def test_the_documented_push_command_delivers_that_alert(community):
    steps = ("install -m 640", "echo 'url", "meshctl config set alert_command")
    command = " && ".join(documented("how-to/monitoring.md", step) for step in steps)
    command = command.replace("/meshd/mesh/", f"/meshd/{NET}/")
    with community["luz"].network(), socket.create_server(("127.0.0.1", 8080)) as service:
        service.settimeout(SECONDS)
        community.run("luz", command.replace("https://ntfy.sh", "http://127.0.0.1:8080"))
        with service.accept()[0] as connection:
            connection.sendall(b"HTTP/1.1 204 No Content\r\n\r\n")
            request = connection.makefile().read()
    assert request.startswith("POST /TOPIC ") and "vps" in request


def test_an_alert_that_is_forwarded_to_a_dead_exit_is_not_a_second_problem(community, clock):
    luz = community["luz"]
    luz.sh(f"echo 'postmaster: marta, {EXTERNAL_SENDER}' >/etc/aliases; newaliases")
    luz.sh("meshctl config unset alert_to; meshctl config unset alert_command; rm /var/home/*/Maildir/new/*")
    before = problems(community)
    clock.skip_with_ingress(DAY_MINUTES + 1)
    community.wait_for_output("luz", "meshctl check >/dev/null; postqueue -j", "451 4.4.1")
    clock.skip_with_ingress(3 * 60)
    assert problems(community) == before
    (reminder,) = postmaster_alerts(community)
    assert "Daily reminder" in reminder and luz.sh("postqueue -j").count(EXTERNAL_SENDER) == 1


def test_the_documented_pipelines_ask_for_one_secret_at_a_time(community):
    luz = community["luz"]
    luz.sh("echo marta:secret-1 | chpasswd; echo 'marta ALL=(ALL) ALL' >/etc/sudoers.d/marta")

    def run(command, prompts, last_output):
        user = "setpriv --reuid marta --regid marta --clear-groups"
        with Terminal([*luz._prefix(), "sh", "-c", f"cd /tmp; {user} {command}; read _"]) as terminal:
            for prompt, secret in [
                ("password for marta", "secret-1"),
                *((each, "secret-2") for each in prompts),
            ]:
                screen = terminal.read_until(prompt)
                assert "impersonate this" not in screen and "secret-1" not in screen
                terminal.type(f"{secret}\n")
            terminal.read_until(last_output)

    run(
        "sudo sh -c 'meshctl backup - | age -p >luz.tar.age; echo saved'",
        ["Enter passphrase", "Confirm"],
        "saved",
    )
    run(documented("how-to/outage.md", "sudo sh -c"), ["Enter passphrase"], "is a backup of this server")
