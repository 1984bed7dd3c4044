# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl setup relay` and `undo` on three kinds of host, which all relay for each other.

member  existing mail server       mailboxes
paz     none; she also publishes   at a provider
ana     Debian's Postfix           local, behind the relay
rosa    in a container             local, behind the relay
"""

import json
import re
import smtplib
from pathlib import Path

import pytest

from tests.e2e.homes import add_policyd_spf
from tests.e2e.scenario import wait_for_pool
from tests.support import container, smtp
from tests.support.acme import create_web_certificate
from tests.support.community import RELAY, RELAY_CONFIG, RELAY_LOG, Community
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, NET, POOL, mailbox_messages

pytestmark = [pytest.mark.sandbox(seconds=400), pytest.mark.ordered]

MEMBERS = ("ana", "paz", "rosa")
KEY, CHAIN = "/etc/ssl/mail.key", "/etc/ssl/mail.crt"
SETUP = "meshctl setup relay --yes"
POSTFIX_CONFIG = "postconf -n; postconf -M"


def make_certificate(machine):
    options = f"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN={machine.host}"
    machine.sh(f"openssl req -x509 {options} -keyout {KEY} -out {CHAIN}")


def served_certificate(community, name, host):
    client = f"openssl s_client -starttls smtp -connect {community[name].public}:25 -servername {host}"
    return community.external.sh(f"{client} </dev/null 2>/dev/null | openssl x509")


def run_expecting_failure(machine, line):
    """Returns the output of a command that has to fail."""
    return machine.sh(f"! {line}")


def printed_commands(output):
    return "\n".join(re.findall(r"^  ((?:postconf|systemctl) .*?)\r?$", output, re.M))


def rollback_commands(output):
    """Returns the rollback commands printed by a setup that stopped with port 25 closed."""
    assert output.startswith("Port 25 is closed"), output
    return printed_commands(output.partition("To roll back instead")[2])


def received(machine, subject):
    """Returns the text of the message with this subject, once it is in one of the machine's mailboxes."""

    def find():
        return [each.text for each in mailbox_messages(machine) if f"Subject: {subject}\n" in each.text]

    return wait_until(f"{machine.name} has the message {subject!r}", find, 240)[0]


def send_through(community, relay, recipient):
    """Sends a message from outside to one relay. Returns its subject."""
    subject = f"through {relay} to {recipient}"

    def is_accepted():
        with smtp.Session(community[relay].public, machine=community.external) as session:
            session.command("EHLO mail.outside.example")
            reply = session.submit(recipient, subject=subject)
        if reply.startswith("5"):
            raise RuntimeError(reply)
        assert reply.startswith("250"), reply
        return True

    wait_until(f"{relay} accepts mail for {recipient}", is_accepted, interval=1)
    return subject


@pytest.fixture(scope="module")
def community(build):
    """The servers before any relay is set up."""
    community = Community(build, vpn="bridge")
    for number, name in enumerate(MEMBERS, 11):
        options = () if name == "ana" else ("--mta other",)
        community.join(name, number, f"--public-address 203.0.113.{number}", *options)
    community.befriend("ana", "paz", "rosa")
    community.befriend("paz", "rosa")
    community["paz"].sh("rm /etc/postfix/main.cf")

    ana, provider = community["ana"], community.add_machine("provider", 30, "none")
    for machine in (ana, provider):
        make_certificate(machine)
        machine.sh(f"postconf -e smtpd_tls_security_level=may smtpd_tls_key_file={KEY}")
        machine.sh(f"postconf -e smtpd_tls_cert_file={CHAIN}")
    ana.run("postconf", "-e", f"smtpd_recipient_restrictions = permit_mynetworks, {add_policyd_spf(ana)}")
    ana.sh("postconf -M '587/inet=587 inet n - y - - smtpd'")
    for name, domain in (("ana", "ana.example"), ("rosa", "rosa.example"), ("provider", "paz.example")):
        community.host_domains(name, domain)
    container.containerize_postfix(community["rosa"])
    container.start(community["rosa"], 25)
    community.config_before = ana.sh(POSTFIX_CONFIG)
    return community


def test_setup_and_doctor_say_if_the_server_trusts_the_vpn(community):
    ana, note = community["ana"], "trusts VPN addresses"
    assert note not in ana.sh("meshctl setup home --dry-run")
    ana.sh("cp /etc/postfix/main.cf /root")
    ana.sh("postconf -e 'mynetworks=127.0.0.1 10.66.0.0/24'; systemctl reload postfix")
    ana.sh("meshctl domain add ana.example")
    for command in "setup home --dry-run", "doctor", "setup relay --dry-run":
        community.wait_for_output("ana", f"meshctl {command}", note)
    assert "VPN addresses" not in ana.sh("meshctl status", check=False)

    anti_spoofing = f"iif lo ip saddr 10.66.0.0/24 ip saddr != {ana.vpn} drop"  # as Tailscale has
    ana.run("nft", f"table ip vpn {{ chain in {{ type filter hook input priority 0; {anti_spoofing}; }}; }}")
    assert "may have dropped the test" in ana.sh("meshctl --json doctor", check=False)
    ana.sh("nft delete table ip vpn")
    ana.sh(f": >/etc/meshd/{NET}/domains; cp /root/main.cf /etc/postfix; systemctl reload postfix")


def test_setup_never_removes_another_mta(community):
    paz = community["paz"]
    status = paz.read("/var/lib/dpkg/status")
    without_postfix = re.sub(r"^Package: postfix(-lmdb)?\n.*?\n\n", "", status, flags=re.M | re.S)
    exim = "Package: exim4-daemon-light\nStatus: install ok installed\nVersion: 4\nArchitecture: all\n"
    paz.write("/var/lib/dpkg/status", f"{without_postfix}{exim}Provides: mail-transport-agent\n")
    error = run_expecting_failure(paz, SETUP)
    assert "would remove exim4-daemon-light" in error and error.endswith("  meshctl setup home\n")
    before_init = f"mount -t tmpfs none /etc/meshd && {SETUP} --public-address 8.8.8.8"
    assert run_expecting_failure(paz, f"unshare --mount sh -c '{before_init}'").endswith("  meshctl init\n")
    for kind in ("internet", "local"):
        paz.write("/etc/exim4/update-exim4.conf.conf", f"dc_eximconfig_configtype='{kind}'\n")
        assert ("apt purge 'exim4*'" in run_expecting_failure(paz, SETUP)) == (kind == "local")
    paz.sh("rm -r /etc/exim4")
    paz.write("/var/lib/dpkg/status", without_postfix + exim.replace("daemon-light", "config"))
    assert "apt purge 'exim4*'" in run_expecting_failure(paz, SETUP)
    paz.write("/var/lib/dpkg/status", without_postfix)
    assert "Install postfix and postfix-lmdb" in run_expecting_failure(paz, "meshctl setup relay --dry-run")
    paz.write("/var/lib/dpkg/status", status)
    assert not paz.sh("ls /etc/meshd/undo 2>/dev/null; ss -Hlnt 'sport = :25'")


def test_bare_machine_becomes_relay_and_publisher(community):
    paz, provider = community["paz"], community["provider"]
    assert "meshctl setup relay" in run_expecting_failure(paz, "meshctl setup publisher --yes")
    assert "Done." in paz.sh(SETUP)
    assert paz.sh(SETUP) == "No changes are needed.\n"
    community.setup_publisher("paz", "nsd")
    wait_for_pool(community, "paz")
    community.delegate("paz")

    assert "at home" in run_expecting_failure(paz, "meshctl domain add paz.example")
    pin = provider.sh(f"openssl pkey -in {KEY} -pubout -outform DER | sha256sum").split()[0]
    community.run("paz", f"meshctl setup home {provider.public} 25 pin {pin} --yes")
    community.run("paz", "meshctl domain add paz.example")


def findings_after_check(community, name):
    community.check(name)
    return [each["code"] for each in community.findings(name)]


def wait_for_closed_port(community, name):
    """Waits until status is critical and an alert is pending. Returns the first command of the fix."""
    community.wait_for_status(name, "CRITICAL: port 25 is closed")
    status = community.status(name)
    assert "port25_closed" in str(status["alert_subjects"])
    return re.search(r"^  (.*)", status["cause"]["remedy"], re.M)[1]


def test_setup_stops_while_postfix_holds_port_25(community):
    ana = community["ana"]
    plan = run_expecting_failure(ana, "meshctl setup relay --dry-run")
    assert len(plan.splitlines()) <= 10 and "(Postfix)" in plan and "AUTH" in plan, plan
    assert f"certificate {KEY} {CHAIN}" in plan
    assert "meshctl domain add DOMAIN" in run_expecting_failure(ana, SETUP)
    ana.sh(f"meshctl domain add ana.example; meshctl config set certificate {KEY} /etc/ssl/missing.crt")
    assert "/etc/ssl/missing.crt" in run_expecting_failure(ana, SETUP)
    ana.sh("meshctl config unset certificate")
    change = printed_commands(run_expecting_failure(ana, SETUP))
    assert ana.sh(POSTFIX_CONFIG) == community.config_before
    community.mail.deliver("marta@ana.example")
    assert "port25_closed" not in findings_after_check(community, "ana")

    incomplete = [line for line in change.splitlines() if "best_mx_transport" not in line]
    ana.run("sh", "-ec", "\n".join(incomplete))
    output = run_expecting_failure(ana, f"{SETUP} 2>&1 >/dev/null")
    assert "as a loop" in output
    assert "inactive" in ana.sh(f"systemctl is-active {RELAY}", check=False)
    rollback = rollback_commands(output)
    assert printed_commands(ana.sh("meshctl undo relay")) == rollback
    community.wait_for_finding("ana", "port25_closed/loopback_only")
    ana.run("sh", "-ec", rollback)
    assert "port25_closed" not in findings_after_check(community, "ana")
    assert ana.sh(POSTFIX_CONFIG) == community.config_before
    community.mail.deliver("marta@ana.example")


def test_setup_asks_for_one_certificate_with_all_mx_names(community):
    ana, second, zone = community["ana"], "mx2.ana.example", community.zones["ana.example"]
    community.add_records("ana.example", "@ MX 20 mx2", f"mx2 A {ana.public}")
    assert "several certificates" not in run_expecting_failure(ana, SETUP)  # mx2 has none to lose
    create_web_certificate(ana, "/etc/second", second)
    create_web_certificate(ana, "/etc/both", f"{ana.host},DNS:{second}")
    ana.write("/etc/second/sni", f"{second} /etc/second/key /etc/second/cert\n")
    ana.sh("postmap -F hash:/etc/second/sni; postconf -e tls_server_sni_maps=hash:/etc/second/sni")
    ana.sh("systemctl reload postfix")
    assert f"stop delivering to: {second}\n" in run_expecting_failure(ana, SETUP)
    with ana.terminal("meshctl", "setup", "relay") as terminal:
        terminal.read_until("Make these changes?")
        terminal.type("y\n")
        terminal.read_until("accept mail for?")
        terminal.type("ana.example\n")
        assert second in terminal.read_until(f"[{KEY} {CHAIN}]")
        terminal.type("/etc/both/key /etc/both/cert\n")
        assert "several certificates" not in terminal.read_until("then press Enter.")
        terminal.type("\x03")  # Ctrl-C
    assert "/etc/both/cert" in ana.sh("meshctl config get certificate")
    ana.sh("meshctl undo relay; postconf -X tls_server_sni_maps; systemctl reload postfix")
    community.set_zone("ana.example", zone)


@pytest.mark.remedy("port25_closed")
def test_interactive_setup_waits_for_postfix_change(community):
    ana = community["ana"]
    ana.sh("meshctl domain remove ana.example; meshctl config set certificate /etc/ssl/missing.crt")
    with ana.terminal("meshctl", "setup", "relay") as terminal:
        terminal.read_until("Make these changes?")
        terminal.type("y\n")
        terminal.read_until("[ana.example")
        terminal.type("ana..example\n")
        terminal.read_until("[ana.example")
        terminal.type("ana.example\n")
        terminal.read_until(f"[{KEY} {CHAIN}]")
        terminal.type(f"{CHAIN} {KEY}\n")
        assert "Cannot find a TLS key" in terminal.read_until(f"[{KEY} {CHAIN}]")
        terminal.type("\n")
        ana.run("sh", "-ec", printed_commands(terminal.read_until("press Enter.")))
        terminal.type("\x03")  # Ctrl-C
        assert "26/inet" in rollback_commands(terminal.read_until("restart postfix").lstrip("^C\r\n"))
    with ana.terminal(*wait_for_closed_port(community, "ana").split()) as terminal:
        assert terminal.read_until("Make these changes?").startswith("Port 25 is closed")
        terminal.type("y\n")
        output = terminal.read_until("Done.")
    assert (
        "Passed: Your mail server treats external clients as" in output
        and "Passed: The relay accepts mail" in output
    ), output
    changed = set(ana.sh(POSTFIX_CONFIG).splitlines()) - set(community.config_before.splitlines())
    assert sorted(line.split()[0] for line in changed) == ["26", "best_mx_transport", "localhost:25"]
    community.mail.deliver("marta@ana.example")  # via her old MX
    assert "port25_closed" not in findings_after_check(community, "ana")


def test_relay_runs_in_front_of_container(community):
    rosa = community["rosa"]
    rosa.sh("meshctl domain add rosa.example")
    assert "meshctl config set certificate" in run_expecting_failure(rosa, SETUP)
    rosa.sh("meshctl config set certificate none")
    output = run_expecting_failure(rosa, SETUP).replace("-p 0.0.0.0:", "-p ")  # podman 5 records that address
    assert "-p 26:25 instead of -p 25:25" in output
    assert "port25_closed" not in findings_after_check(community, "rosa")
    rosa.sh(f"podman rm --force --time 0 {container.NAME}")
    output = run_expecting_failure(rosa, SETUP).replace("-p 0.0.0.0:", "-p ")
    assert output.startswith("Port 25 is closed") and "-p 25:25 instead of -p 26:25" in output, output
    container.start(rosa, 26)
    assert "Done." in community.run("rosa", wait_for_closed_port(community, "rosa"))
    community.mail.deliver("marta@rosa.example")


def test_a_container_moves_from_a_high_port(community):
    rosa = community["rosa"]
    container.start(rosa, 2526)
    rosa.sh("meshctl setup home localhost 2526 --yes; meshctl relay-config")
    assert re.search(r"\b26:25 instead of .*2526:25", rosa.sh(SETUP))
    container.start(rosa, 26)
    assert "home localhost 26" in rosa.sh(SETUP)
    community.mail.deliver("marta@rosa.example")


def test_every_relay_serves_every_member(community):
    for name in MEMBERS:
        community.set_mx(f"{name}.example", f"10 {community.mx(name)}.")
        community.add_records(f"{name}.example", "", f'@ TXT "v=spf1 ip4:{community[name].public} -all"')
        community[name].sh("meshctl check")
    for name, home in (("ana", "ana"), ("rosa", "rosa"), ("paz", "provider")):
        for subject in [send_through(community, relay, f"marta@{name}.example") for relay in MEMBERS]:
            text = received(community[home], subject)
            assert home == "provider" or f"[{EXTERNAL}]" in re.search(r"^Received: .*", text, re.M)[0], text
    for name in MEMBERS:
        community.wait_for_relays(name, MEMBERS, community["paz"].public)
        community.wait_until_mail_arrives(name)
    assert "mesh-canary" not in community["ana"].read("/var/log/mail.log")


def test_local_mail_reaches_friends_from_public_address(community):
    ana, rosa = community["ana"], community["rosa"]
    community.registrar.sh("systemctl restart unbound")  # flushes the cached MX records
    ana.run("sendmail", "-f", "marta@ana.example", "marta@rosa.example", input="Subject: cron\n\nx\n")
    for port in (25, 587):
        with ana.network(), smtplib.SMTP("127.0.0.1", port, "localhost") as client:
            client.sendmail("marta@ana.example", "marta@rosa.example", f"Subject: port {port}\n\nx\n")
    for subject in ("cron", "port 25", "port 587"):
        assert f"[{ana.public}]" in re.search(r"^Received: .*", received(rosa, subject), re.M)[0]

    # rosa's server picks any of ana's relays, so each gets a message.
    for relay in MEMBERS:
        sendmail = f"podman exec -i {container.NAME} sendmail -f marta@rosa.example marta@ana.example"
        rosa.sh(f"podman exec {container.NAME} postconf -e 'relayhost=[{community[relay].public}]'")
        rosa.sh(f"podman exec {container.NAME} postfix reload; echo 'Subject: by {relay}' | {sendmail}")
        assert "Received-SPF: Pass" in received(ana, f"by {relay}")
    assert "status=bounced" not in ana.read("/var/log/mail.log")


def test_a_smarthost_still_gets_the_operators_mail_for_friends(community):
    ana, external = community["ana"], community.external
    external.sh(f"postconf -e 'mynetworks={ana.public}'; systemctl reload postfix")
    ana.sh(f"postconf -e 'relayhost=[{EXTERNAL}]'; systemctl reload postfix")
    ana.run("sendmail", "-f", "marta@ana.example", "marta@rosa.example", input="Subject: smarthost\n\nx\n")
    text = received(community["rosa"], "smarthost")
    assert f"[{EXTERNAL}]" in re.search(r"^Received: .*", text, re.M)[0]
    ana.sh("postconf -e relayhost=; systemctl reload postfix")


def test_a_probe_finds_a_postfix_that_would_bounce_mail_for_friends(community):
    ana = community["ana"]
    assert ana.sh(SETUP).endswith("reaches the relay.\nNo changes are needed.\n")
    assert re.search(r"mesh-probe@\S+, relay=127.0.0.1\S+:27", ana.read("/var/log/mail.log"))
    ana.sh("postconf -P smtp/unix/best_mx_transport=; systemctl restart postfix")
    assert "did not reach the relay" in run_expecting_failure(ana, SETUP)
    ana.sh("postconf -PX smtp/unix/best_mx_transport; systemctl restart postfix")


def wait_for_certificate_warning(machine, expected, days_ahead=0):
    """`expected` is the warning's detail: "" if it has none, or None for no warning."""

    def is_shown():
        machine.sh(f"faketime '+{days_ahead} days' meshctl relay-config")
        warnings = json.loads(machine.sh("meshctl --json check", check=False))["warnings"]
        details = {each["code"]: each.get("detail", "") for each in warnings}
        return details.get("certificate_unusable") == expected

    wait_until(f"the certificate warning is {expected!r}", is_shown)


@pytest.mark.remedy("certificate_unusable")
def test_serves_renewed_certificate_only_for_operators_names(community):
    ana, pool_name = community["ana"], community.mx("ana")
    assert served_certificate(community, "ana", ana.host) == ana.read(CHAIN)
    pool_certificate = served_certificate(community, "ana", pool_name)
    assert pool_certificate != ana.read(CHAIN) and pool_name.endswith(POOL)
    make_certificate(ana)
    ana.sh("meshctl relay-config")  # as the timer does
    wait_until("it is served", lambda: served_certificate(community, "ana", ana.host) == ana.read(CHAIN))
    assert served_certificate(community, "ana", pool_name) == pool_certificate

    wait_for_certificate_warning(ana, "expiring", days_ahead=26)  # valid for 30 days
    wait_for_certificate_warning(ana, None, days_ahead=20)

    chain = ana.read(CHAIN)
    for damage in (f"mv {CHAIN} {CHAIN}.new", f"cp /etc/meshd/libre/tls.pem {CHAIN}"):
        ana.sh(f"{damage}; meshctl relay-config; systemctl restart {RELAY}")
        assert served_certificate(community, "ana", ana.host) == chain
        wait_for_certificate_warning(ana, "")
    ana.sh("meshctl config set certificate none; meshctl relay-config")
    wait_until("mx.pem is used", lambda: served_certificate(community, "ana", ana.host) == pool_certificate)
    ana.sh(f"meshctl config set certificate {KEY} {CHAIN}.new")
    wait_for_certificate_warning(ana, None)
    ana.sh(f"mv {CHAIN}.new {CHAIN}; meshctl config set certificate {KEY} {CHAIN}")
    ana.sh("systemctl reload postfix")  # an smtpd that started without the certificate refuses STARTTLS


def test_regenerates_edited_or_deleted_config(community):
    paz = community["paz"]
    paz.sh("meshctl relay-config")  # as the timer would after `domain add`
    main_cf = paz.read(f"{RELAY_CONFIG}/main.cf")
    for damage in (f"postconf -c {RELAY_CONFIG} -e mynetworks=0.0.0.0/0", f"rm -r {RELAY_CONFIG}"):
        paz.sh(f"{damage}; meshctl relay-config")
        assert paz.read(f"{RELAY_CONFIG}/main.cf") == main_cf
    received(community["ana"], send_through(community, "paz", "pepe@ana.example"))


def test_mail_arrives_via_friends_while_local_relay_is_down(community):
    ana = community["ana"]
    ana.sh(f"systemctl stop {RELAY}")
    community.mail.deliver(*["marta@ana.example"] * 3)
    ana.sh(f"systemctl start {RELAY}")


def test_undo_keeps_queued_mail_and_prints_rollback(community):
    ana, rosa = community["ana"], community["rosa"]
    assert "meshctl leave" in run_expecting_failure(ana, "meshctl undo relay")
    rosa.sh("systemctl stop meshd-ingress@libre")
    subject = send_through(community, "ana", "marta@rosa.example")
    rollback = printed_commands(ana.sh("meshctl leave"))
    assert "1 rosa.example" in run_expecting_failure(ana, "meshctl undo relay")
    received(ana, send_through(community, "ana", "postmaster@ana.example"))

    rosa.sh("rm /var/home/marta/Maildir/new/*; systemctl start meshd-ingress@libre")
    received(rosa, subject)
    output = wait_until("the queue is empty", lambda: ana.sh("meshctl undo relay"), interval=3)
    assert "Port 25 is now closed" in output and printed_commands(output) == rollback
    ana.run("sh", "-ec", rollback)
    assert ana.sh(POSTFIX_CONFIG) == community.config_before
    assert not Path(ana.path(RELAY_CONFIG)).exists()
    assert smtp.rcpt("marta@ana.example", to=ana.public, machine=community.external).startswith("250")
    assert "status=bounced" not in ana.read(RELAY_LOG) and not community.mail.bounces()


def test_rollback_is_complete_after_restore(community):
    """A backup includes the `home` setting but not the setup journal."""
    ana = community["ana"]
    ana.sh("meshctl config unset certificate")  # undo restored the wrong path
    community.setup_relay("ana")
    ana.sh("rm /etc/meshd/undo/relay; meshctl setup relay --yes; meshctl leave")
    output = wait_until("the queue is empty", lambda: ana.sh("meshctl undo relay"), interval=3)
    ana.run("sh", "-ec", printed_commands(output))
    community.run("ana", re.search(r"^  (meshctl setup home .*)$", output, re.M)[1])
    assert ana.sh(POSTFIX_CONFIG) == community.config_before
    assert "port 25 on this machine (Postfix)" in ana.sh("meshctl setup home")
