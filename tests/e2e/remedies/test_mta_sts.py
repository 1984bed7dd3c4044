# SPDX-License-Identifier: GPL-3.0-or-later
"""luz joins with a domain that uses DANE and an enforced MTA-STS policy, and keeps both.

The relays, ana and paz, use lego to get certificates from Pebble. The external sender enforces policies with
postfix-mta-sts-resolver.
"""

import re

import pytest

from tests.e2e import scenario
from tests.e2e.operator import doctor_findings
from tests.e2e.scenario import LUZ
from tests.support import acme, dns_table, dnssec
from tests.support.community import Community
from tests.support.mta_sts import POLICY, enforce_policies_on_sender, policy_in, start_policy_server
from tests.support.sandbox import wait_until
from tests.support.world import NET, POOL

pytestmark = [pytest.mark.sandbox(seconds=240), pytest.mark.ordered]

ETC = f"/etc/meshd/{NET}"
STS_RECORD = '_mta-sts.luz.example. TXT "v=STSv1; id=1"'
FIELDS = "-noout -issuer -serial"  # options for openssl x509


def set_records(community, kind, *records):
    """Replaces luz's records of one type."""
    kept = [line for line in community.zones[LUZ].splitlines() if f" {kind} " not in line]
    community.set_zone(LUZ, "\n".join((*kept, *records)))
    community.registrar.sh("systemctl restart unbound")  # instead of waiting for the TTL


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    scenario.ana_founds_the_community(community)
    community.add_relay("paz", 13, "ana")
    community.join("luz", 21, "--relay no --publish no")
    community.host_domains("luz", LUZ)
    acme.start(community)
    start_policy_server(community["luz"], LUZ, community["luz"], community.external)
    community.add_records(LUZ, f"mta-sts A {community['luz'].public}", STS_RECORD)
    dnssec.sign_world(community)
    community["luz"].sh(
        "postconf -e smtpd_tls_security_level=may smtpd_tls_chain_files=/etc/sts/key,/etc/sts/cert; "
        "systemctl reload postfix"
    )
    digest = community["luz"].sh("openssl x509 -in /etc/sts/cert -outform DER | sha256sum").split()[0]
    community.add_records(LUZ, f"_25._tcp.mail TLSA 3 0 1 {digest}")
    community.befriend("luz", "ana", "paz")
    community.run("luz", f"meshctl domain add {LUZ}")
    return community


def host_name(community, name):
    return f"{name}-{community.mx(name)[:8]}.{POOL}"


def wait_for_doctor(community, name, step):
    """Returns the doctor's only finding about MTA-STS or certificates, once this step is next."""

    def find():
        found = [each for each in doctor_findings(community, name) if re.search("_sts|cert", each.code)]
        assert len(found) == (1 if step else 0), found
        assert not step or community.status(name)["domains"][0]["mta_sts"]["step"] == step
        return found or [None]

    return wait_until(f"{name}'s doctor finds {step}", find, interval=3)[0]


def follow(community, remedy):
    """Publishes the policy and the DNS records that a remedy prints or points to."""
    remedy = re.sub(r"^ +", "", remedy, flags=re.M)
    if policy := policy_in(remedy):
        community["luz"].write(POLICY, policy)
    if records := re.findall(r"^\S+\. TXT .*", remedy, re.M):
        set_records(community, "TXT", *records)
    if "meshctl dns" in remedy:
        dns_table.follow(community, community["luz"])
        community.registrar.sh("systemctl restart unbound")


def alert_causes(community):
    community["luz"].sh("meshctl check", check=False)
    return [each["cause"] for each in community.status("luz")["alert_subjects"]]


def follow_status(community, code):
    """Checks that this is the only reason for an alert, and applies the fix that `status` prints."""
    wait_until(f"only {code} alerts", lambda: alert_causes(community) == [code])
    screen = community["luz"].sh("meshctl status; [ $? = 1 ]")
    follow(community, screen)


def assert_no_mx_is_offered(community):
    assert not dns_table.follow(community, community["luz"])


def deliver_verified(community, relay):
    """Sends a message while only this relay can be reached. The sender must verify its host name."""
    external, address = community.external, community[relay].public
    others = [machine.public for machine in community.members.values() if machine.name != relay]
    rule = f"ip daddr {{ {', '.join(others)} }} tcp dport 25 reject"
    external.run("nft", f"table ip t {{ chain c {{ type filter hook output priority 0; {rule}; }}; }}")
    external.sh(": >/var/log/mail.log")
    community.mail.deliver(f"marta@{LUZ}")
    external.sh("nft flush ruleset")
    verified = f"Verified TLS connection established to {host_name(community, relay)}[{address}]"
    wait_until(f"the sender logs {verified!r}", lambda: verified in external.read("/var/log/mail.log"))


@pytest.mark.remedy("mx_would_lose_dane")
def test_no_mx_is_printed_while_the_pool_has_no_ds(community):
    assert community.wait_for_finding("luz", "mx_would_lose_dane")["remedy"].endswith(
        "run:\n  meshctl dnssec"
    )
    assert_no_mx_is_offered(community)
    dnssec.turn_on(community, "ana")
    community["luz"].sh("meshctl check")


@pytest.mark.remedy("mx_sts_policy")
def test_no_mx_is_suggested_while_policy_is_unreadable(community):
    community.wait_for_finding("luz", "mx_sts_policy")
    url = wait_for_doctor(community, "luz", "unreadable").extract(r"Serve the policy at (\S+)\.")
    assert url.endswith(POLICY.removeprefix("/etc/sts"))
    assert_no_mx_is_offered(community)
    community["luz"].write(POLICY, f"version: STSv1\r\nmode: enforce\r\nmx: mail.{LUZ}\r\nmax_age: 86400\r\n")


@pytest.mark.remedy("renewal_overdue")
def test_the_relays_get_certificates_for_their_mx_keys(community):
    command = wait_for_doctor(community, "luz", "no_certificate").command
    assert_no_mx_is_offered(community)
    keys = {name: community[name].sh(f"openssl pkey -in {ETC}/mx.pem") for name in ("ana", "paz")}
    for name in keys:
        assert "No valid certificate" in community[name].sh(f"{command} --yes", check=False)  # no such CA
        community.run(name, f"echo --server {acme.DIRECTORY_URL} >>{ETC}/acme-options")
    community["ana"].sh("meshctl relay-config; meshctl check", check=False)  # as the timers do
    assert community.wait_for_finding("ana", "renewal_overdue")["remedy"].endswith(f"run:\n  {command}")
    for name, key in keys.items():
        community.run(name, f"{command} --yes")
        assert community[name].read(f"{ETC}/mx.pem").startswith(key)
        assert "No changes are needed" in community[name].sh(
            f"{command} --yes; meshctl setup relay --dry-run"
        )


@pytest.mark.remedy("mx_sts_policy")
def test_policy_is_updated_before_mx(community):
    policy = wait_for_doctor(community, "luz", "policy").remedy
    expected = [host_name(community, "ana"), f"mail.{LUZ}", host_name(community, "paz")]
    assert re.findall(r"^  mx: (.*)", policy, re.M) == expected and " MX " not in policy
    assert "will go through" not in policy
    follow(community, policy)
    assert dns_table.follow(community, community["luz"])
    assert "MX 10 mail" in community.zones[LUZ]
    community.registrar.sh("systemctl restart unbound")
    community["luz"].sh("meshctl check")
    community.wait_until_mail_arrives("luz")
    wait_for_doctor(community, "luz", None)


def test_the_same_keys_satisfy_a_sender_that_checks_dane(community):
    dnssec.make_postfix_check_dane(community.external)
    for relay in ("ana", "paz"):
        deliver_verified(community, relay)


def test_a_sender_that_enforces_the_policy_delivers_through_each_relay(community):
    enforce_policies_on_sender(community.external)
    for relay in ("ana", "paz"):
        deliver_verified(community, relay)


@pytest.mark.remedy("mx_sts_uncovered", "mx_sts_unreadable")
def test_stale_policy_alerts_but_testing_and_oversized_ones_do_not(community):
    luz, stale = community["luz"], f"version: STSv1\nmode: enforce\nmx: old.{LUZ}\nmax_age: 86400\n"
    luz.write(POLICY, stale + "padding: x\n" * 7000)  # served without a Content-Length
    assert not alert_causes(community)
    assert "cannot read the MTA-STS policy" in luz.sh("meshctl status")
    luz.write(POLICY, stale.replace("enforce", "testing"))
    assert not alert_causes(community)
    set_records(community, "MX", *re.findall(rf".* MX .*{POOL}.*", community.zones[LUZ]))
    luz.write(POLICY, stale)
    follow_status(community, "mx_sts_uncovered")
    assert not alert_causes(community)
    deliver_verified(community, "ana")


@pytest.mark.remedy("mx_sts_uncovered")
def test_reports_pool_mx_not_covered_by_policy(community):
    set_records(community, "MX", f"@ MX 10 {community.mx('luz')}.")
    community["luz"].sh("meshctl check")
    community.wait_for_finding("luz", "mx_sts_uncovered")
    follow(community, wait_for_doctor(community, "luz", "mx").remedy)
    community["luz"].sh("meshctl check")
    community.wait_until_mail_arrives("luz")
    assert "preferred_mx" not in community.status("luz")["domains"][0]


@pytest.mark.remedy("doctor:mx_sts_policy/unfinished")
def test_a_domain_without_a_policy_is_offered_one_on_request(community):
    """With outbound port 25 blocked, `meshctl doctor` fetches the certificates over the VPN."""
    luz = community["luz"]
    luz.run(
        "nft", "table ip t { chain c { type filter hook output priority 0; oif wan tcp dport 25 reject; }; }"
    )
    set_records(community, "MX", f"@ MX 10 {community.mx('luz')}.")
    set_records(community, "TXT")
    remedy = wait_for_doctor(community, "luz", "withdraw").remedy
    luz.write(POLICY, luz.read(POLICY).replace("enforce", "none"))
    follow(community, remedy)
    wait_for_doctor(community, "luz", None)
    set_records(community, "TXT")
    luz.sh(f"rm {POLICY}")
    wait_for_doctor(community, "luz", None)
    follow(community, community.wait_for_output("luz", "meshctl doctor --mta-sts", "version: STSv1"))
    assert re.findall(r"^mx: (\w+)-", luz.read(POLICY), re.M) == ["ana", "paz"]
    luz.write(POLICY, luz.read(POLICY).replace("testing", "enforce"))
    set_records(community, "TXT", STS_RECORD.replace("id=1", "id=2"))
    wait_for_doctor(community, "luz", None)
    deliver_verified(community, "ana")


def test_renews_certificate_and_never_serves_expired_one(community):
    paz = community["paz"]

    def served_certificate():
        client = f"openssl s_client -starttls smtp -connect {paz.public}:25"
        server_name = host_name(community, "paz")
        return paz.sh(f"{client} -servername {server_name} </dev/null 2>/dev/null | openssl x509 {FIELDS}")

    def run_timer_after(days):
        print(paz.sh(f"faketime '+{days} days' meshctl setup certificate --yes", check=False))
        stored = paz.sh(f"openssl x509 {FIELDS} -in {ETC}/mx.pem")
        wait_until("paz's relay serves the certificate", lambda: served_certificate() == stored, interval=1)
        return stored

    def warns_after(days):
        paz.sh(f"faketime '+{days} days' meshctl relay-config")
        return "renewal_overdue" in paz.sh("meshctl --json check", check=False)

    first, renewed = run_timer_after(1), run_timer_after(acme.CERTIFICATE_DAYS - 15)
    assert "Pebble" in renewed and renewed != first
    # Blocking port 80 is not enough, because the CA may reuse the last authorization.
    paz.sh("iptables -A OUTPUT -p tcp --dport 14000 -j REJECT")
    assert run_timer_after(acme.CERTIFICATE_DAYS - 15) == renewed
    assert not warns_after(acme.CERTIFICATE_DAYS - 15)
    wait_until("paz is warned", lambda: warns_after(acme.CERTIFICATE_DAYS - 13))
    assert "Pebble" not in run_timer_after(acme.CERTIFICATE_DAYS - 1)
    paz.sh("nft flush ruleset; meshctl setup certificate --yes")
    wait_until("the warning ends", lambda: not warns_after(0))


def test_lost_certificate_alerts(community):
    community.run("paz", "meshctl undo certificate")
    wait_until("luz is alerted", lambda: alert_causes(community) == ["mx_sts_uncovered"])
    policy = wait_for_doctor(community, "luz", "policy").remedy
    assert re.findall(r"^  mx: (\w+)-", policy, re.M) == ["ana"]
    assert "will go through ana, because" in policy


@pytest.mark.remedy("mx_host_harmful/former_relay", "mx_sts_former_relay")
def test_blocked_relay_must_be_removed_from_mx_and_policy(community):
    community["luz"].run("nft", "delete table ip t")
    community.run("luz", "meshctl block paz")
    community.wait_for_finding("luz", "mx_host_harmful/former_relay")
    dns_table.follow(community, community["luz"])
    assert "paz-" not in community.zones[LUZ]
    follow_status(community, "mx_sts_former_relay")
    assert not alert_causes(community)
    community.wait_until_mail_arrives("luz")
    deliver_verified(community, "ana")
