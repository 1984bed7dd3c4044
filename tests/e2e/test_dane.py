# SPDX-License-Identifier: GPL-3.0-or-later
"""Enabling DANE, and using it between real senders and relays with an on-path attacker.

ana (NSD) and rosa (Knot) publish the pool. They and paz relay for luz; rosa's relay runs in front of her
Postfix. The senders are Postfix and Exim.
"""

import contextlib
import re

import pytest

from tests.e2e import scenario
from tests.e2e.scenario import LUZ
from tests.support import dnssec
from tests.support.community import RELAY, RELAY_CONFIG, SECONDS, Community, finding_names
from tests.support.machine import Machine
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, POOL, POOL_PARENT, RESOLVER, attach, mailbox_messages

pytestmark = [pytest.mark.sandbox(seconds=300), pytest.mark.ordered]

RELAYS, PUBLISHERS = ("ana", "rosa", "paz"), ("ana", "rosa")
EXIM, ATTACKER = "203.0.113.5", "203.0.113.66"
MARTA = f"marta@{LUZ}"


@pytest.fixture(scope="module")
def c(build):
    community = Community(build, "bridge")
    dnssec.sign_world(community)
    dnssec.make_postfix_check_dane(community.external)
    community.exim = dnssec.add_exim_sender(EXIM)
    return community


@pytest.fixture(scope="module")
def attacker(c):
    """A Postfix that accepts luz's mail, with a certificate for her name in the pool."""
    machine = Machine("attacker", "mail.attacker.example")
    attach(machine, "wan", ATTACKER)
    for name in RELAYS:
        machine.sh(f"ip address add {c[name].public}/32 dev lo")
    machine.sh(
        "sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2 && "
        f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={c.mx('luz')} "
        "-keyout /etc/postfix/key.pem -out /etc/postfix/cert.pem && useradd -m -d /var/home/marta marta && "
        f"postconf -e mydestination={LUZ} home_mailbox=Maildir/ smtpd_peername_lookup=no "
        "smtpd_tls_security_level=may smtpd_tls_chain_files=/etc/postfix/key.pem,/etc/postfix/cert.pem && "
        "systemctl start postfix"
    )
    return machine


@contextlib.contextmanager
def routes(machines, *specifications):
    """Adds these routes to the machines for the duration of the block."""
    for machine in machines:
        machine.sh(" && ".join(f"ip route add {route}" for route in specifications))
    try:
        yield
    finally:
        for machine in machines:
            machine.sh(" && ".join(f"ip route delete {route}" for route in specifications))


def senders(c):
    return [c.external, c.exim]


def through_attacker(c, machines, names):
    return routes(machines, *(f"{c[name].public} via {ATTACKER}" for name in names))


def send_by_postfix(c, outcome):
    """Sends a message, and waits until the log matches. Returns the message's number."""
    start = len(c.external.read("/var/log/mail.log"))
    (number,) = c.mail.send(MARTA)
    wait_until(outcome, lambda: re.search(outcome, c.external.read("/var/log/mail.log")[start:], re.S))
    return number


def send_by_exim(c):
    """Makes one delivery attempt. Returns the message number and Exim's log."""
    number = len(c.mail.sent) + 1
    c.mail.sent[number] = MARTA
    c.exim.sh("rm -f /var/spool/exim4/db/* /var/log/exim4/mainlog")
    c.exim.run("exim4", "-odf", "-f", EXTERNAL_SENDER, MARTA, input=f"Subject: message {number}\n\nHello!\n")
    return number, c.exim.read("/var/log/exim4/mainlog")


def assert_verified(c, relay):
    """Checks that both senders authenticate this relay and deliver on the first attempt."""
    address = re.escape(c[relay].public)
    with routes(senders(c), *(f"prohibit {c[name].public}" for name in RELAYS if name != relay)):
        start = len(c.external.read("/var/log/mail.log"))
        first = send_by_postfix(c, rf"Verified TLS connection established to \S+\[{address}\].*status=sent")
        assert "status=deferred" not in c.external.read("/var/log/mail.log")[start:]
        second, log = send_by_exim(c)
    assert re.search(rf"=> .*\[{address}\].* CV=dane", log), log
    c.mail.wait([first, second])


def expire_caches(c):
    c.registrar.sh("systemctl restart unbound")
    c.external.sh("systemctl reload postfix")


def retry_and_wait(c, numbers):
    def is_flushed():
        """Flushes repeatedly, since an attempt already in progress uses stale DNS answers."""
        c.external.sh("postqueue -f")
        c.exim.sh("exim4 -qff")
        return not c.external.sh("postqueue -j") and MARTA not in c.exim.sh("exim4 -bp")

    expire_caches(c)
    wait_until("both senders have delivered their queues", is_flushed, interval=2)
    c.mail.wait(numbers)


def wait_until_gone(c, name, code):
    def is_gone():
        dnssec.pool_state(c, name)
        return not any(code in finding_names(finding) for finding in c.findings(name))

    wait_until(f"{name}'s status no longer shows {code}", is_gone, SECONDS, interval=2)


def test_without_a_ds_mail_arrives_as_before(c):
    scenario.ana_founds_the_community(c)
    scenario.rosa_relays_in_front_of_her_postfix(c)
    scenario.rosa_publishes_and_paz_joins(c)
    scenario.luz_joins_with_her_domain(c)
    c.set_mx(LUZ, f"10 {c.mx('luz')}.")
    c["luz"].sh("meshctl check", check=False)
    c.wait_for_relays("luz", RELAYS)
    c.wait_for_relays("luz", RELAYS, c["rosa"].public)
    c.wait_until_mail_arrives("luz")
    c.registrar.sh("systemctl restart unbound")
    c.mail.deliver(MARTA)


def test_without_a_ds_the_attacker_gets_the_mail(c, attacker):
    """Control case: shows that the attacks below work without DANE."""
    with through_attacker(c, senders(c), RELAYS):
        send_by_postfix(c, "status=sent")
        send_by_exim(c)
    wait_until("the attacker has both", lambda: len(list(mailbox_messages(attacker))) == 2)
    attacker.sh("rm /var/home/marta/Maildir/new/*")


def test_no_ds_is_printed_while_a_name_server_is_down(c):
    dnssec.wait_for_step(c, "ana", "turn-on")
    c["rosa"].sh("systemctl stop knot")
    output = c["ana"].sh("meshctl dnssec")
    c["rosa"].sh("systemctl start knot")
    assert "it is not responding" in output and not dnssec.printed_ds(output)


def test_the_printed_ds_records_turn_dnssec_on(c):
    dnssec.wait_for_step(c, "ana", "turn-on")
    dnssec.turn_on(c, *PUBLISHERS)
    dnssec.wait_for_step(c, "luz", "none")
    assert re.search(r"valid for (29|30) more days", c["luz"].sh("meshctl why", check=False))


@pytest.mark.parametrize("relay", RELAYS)
def test_both_senders_verify_the_relay(c, relay):
    assert_verified(c, relay)


def test_a_relay_changes_its_key_without_a_failed_delivery(c):
    paz, tlsa = c["paz"], f"_25._tcp.{c.mx('luz')}"

    def wait_for_change(before):
        def has_changed():
            copies = {frozenset(c.dig(tlsa, "TLSA", c[name].public)) for name in PUBLISHERS}
            assert len(copies) == 1 and copies != {before}, copies
            return copies.pop()

        return wait_until("both name servers serve new TLSA records", has_changed, SECONDS, interval=1)

    old = wait_for_change(None)
    paz.sh("meshctl setup mx-key --yes")
    assert_verified(c, "paz")
    assert "less than an hour old" in " ".join(paz.sh("meshctl setup mx-key --yes", check=False).split())
    both = wait_for_change(old)
    assert old < both

    paz.sh(f"touch -d '-61 min' /etc/meshd/{NET}/mx-next.pem")
    expire_caches(c)
    assert_verified(c, "paz")
    # The command fails harmlessly if a name server is slow to respond.
    wait_until("paz switches to the next key", lambda: paz.sh("meshctl setup mx-key --yes"), interval=2)
    assert_verified(c, "paz")
    assert wait_for_change(both) not in (old, both)
    expire_caches(c)
    assert_verified(c, "paz")


def test_withdraws_relay_with_wrong_key(c):
    """Until the relay is withdrawn, both senders fall back to the next address."""
    paz = c["paz"]
    paz.sh(
        f"sed -i '/^tls_server_sni_maps/s/mx.pem/tls.pem/' {RELAY_CONFIG}/main.cf; systemctl reload {RELAY}"
    )
    c.mail.wait([send_by_postfix(c, "status=sent"), send_by_exim(c)[0]])
    for name in PUBLISHERS:
        c[name].sh("meshctl check")
    for name in PUBLISHERS:
        c.wait_for_relays("luz", PUBLISHERS, c[name].public)
    paz.sh("meshctl relay-config")  # as its timer does
    assert_verified(c, "ana")


@pytest.mark.parametrize("tls_level", ["may", "none"])
def test_smtp_interceptor_gets_no_mail(c, attacker, tls_level):
    """The attacker either presents its own certificate or strips STARTTLS."""
    attacker.sh(f"postconf -e smtpd_tls_security_level={tls_level}; systemctl restart postfix")
    with through_attacker(c, senders(c), RELAYS):
        first = send_by_postfix(c, r"dsn=4\.7\.\d, status=deferred")
        second, log = send_by_exim(c)
        assert " == " in log and " => " not in log, log
    retry_and_wait(c, [first, second])
    assert not list(mailbox_messages(attacker))


@pytest.mark.parametrize("is_signed", [False, True])
def test_an_attacker_who_forges_dns_gets_nothing(c, attacker, is_signed):
    """The attacker impersonates both name servers, with a zone that is unsigned or signed with its key."""
    zone = f"$ORIGIN {POOL}.\n$TTL 60\n@ SOA a b 1 60 30 2419200 60\n@ NS a\n* A {ATTACKER}\n"
    attacker.write("/etc/nsd/forged", zone)
    listen = "".join(f" ip-address: {c[name].public}\n" for name in PUBLISHERS)
    conf = f"server:\n{listen}zone:\n name: {POOL}\n zonefile: /etc/nsd/forged\n"
    attacker.write("/etc/nsd/nsd.conf.d/forged.conf", conf)
    if is_signed:
        attacker.sh(
            f"cd /etc/nsd; ldns-signzone -f forged forged $(ldns-keygen -k -a ECDSAP256SHA256 {POOL})"
        )
    attacker.sh("systemctl restart nsd")
    # The members use the same resolver, but ask the pool's name servers directly.
    with through_attacker(c, [c.registrar], PUBLISHERS):
        c.registrar.sh("systemctl restart unbound")
        assert ATTACKER in c.external.sh(f"dig +short +cd @{RESOLVER} {c.mx('luz')}")
        first = send_by_postfix(c, "status=deferred")
        second, log = send_by_exim(c)
        assert " == " in log and " => " not in log, log
    retry_and_wait(c, [first, second])
    assert not list(mailbox_messages(attacker))


@pytest.mark.remedy("mx_without_tlsa")
def test_an_old_mx_without_tlsa_is_a_warning(c):
    def set_mx(*records):
        c.set_mx(LUZ, *records)
        c.registrar.sh("systemctl restart unbound")
        c["luz"].sh("meshctl check", check=False)

    set_mx("10 mail", f"50 {c.mx('luz')}.")
    assert c.wait_for_finding("luz", "mx_without_tlsa")["host"] == f"mail.{LUZ}"
    set_mx(f"50 {c.mx('luz')}.")
    wait_until_gone(c, "luz", "mx_without_tlsa")


@pytest.mark.remedy("ds_wrong", "ds_wrong/missing", "ds_wrong/unknown_key")
def test_mistyped_ds_only_delays_mail(c):
    right = [line for line in c.zones[POOL_PARENT].splitlines() if " DS " in line]
    dnssec.delete_records(c, *right)
    c.add_records(POOL_PARENT, f"{POOL}. DS 12345 13 2 {'ab' * 32}")
    c.registrar.sh("systemctl restart unbound")
    dnssec.pool_state(c, "luz")
    for code in ("ds_wrong", "ds_wrong/missing", "ds_wrong/unknown_key"):
        c.wait_for_finding("luz", code)
    number = send_by_postfix(c, "status=deferred")

    dnssec.wait_for_step(c, "luz", "ask-for-ds")
    for name in PUBLISHERS:
        dnssec.wait_for_step(c, name, "add-ds")
        c.add_records(POOL_PARENT, *dnssec.wait_for_ds(c, name, 1))
    dnssec.wait_for_keys(c, PUBLISHERS, 2)
    dnssec.wait_for_step(c, "luz", "remove-ds")
    dnssec.delete_records(c, *dnssec.wait_for_ds(c, "luz", 1))
    dnssec.wait_for_step(c, "luz", "none")
    retry_and_wait(c, [number])
    c.wait_until_mail_arrives("luz")
