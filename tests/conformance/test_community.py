# SPDX-License-Identifier: GPL-3.0-or-later
"""Interoperability of pymesh with real servers, as a home, a relay and a publisher.

member  software  role                 friends
ana     meshd     relay, publisher     luz, hugo, rita
luz     meshd     home                 ana, rita
hugo    pymesh    home                 ana, rita
rita    pymesh    relay, publisher     ana, luz, hugo

The pool is delegated only to ana. rita just writes a zone file.
"""

import shlex
import time

import dns.zone
import pytest

from tests.conformance.pymesh import names
from tests.e2e import scenario
from tests.support import smtp
from tests.support.build import SOURCE
from tests.support.community import SECONDS, Community
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, POOL, POOL_PARENT, PUBLIC_NETWORK, mailbox_messages

pytestmark = [pytest.mark.sandbox(seconds=90), pytest.mark.ordered]

LUZ, HUGO = "luz.example", "hugo.example"
STATE, LOG = "/var/lib/pymesh", "/var/log/pymesh.log"


class Mixed(Community):
    """A community in which some members run pymesh."""

    def __init__(self, build):
        self._pymesh = {}  # name: its options
        super().__init__(build, vpn="bridge")

    def join_with_pymesh(self, name, number, *options):
        self.add_machine(name, number, "bridge")
        self._pymesh[name] = options
        self.start(name)

    def start(self, name):
        machine = self[name]
        command = ("/usr/bin/python3", "-B", "-m", "pymesh", STATE, "--name", name, "--pool", POOL)
        command += ("--host-name", machine.host, "--vpn-address", machine.vpn, *self._pymesh[name])
        command += ("--mailboxes", "/var/home", "--test-network", PUBLIC_NETWORK)
        line = f"{shlex.join(command)} >>{LOG} 2>&1 & echo $! >/run/pymesh.pid"
        machine.sh(f"rm -f {STATE}/key-line; cd {SOURCE}/tests/conformance; {line}")
        wait_until(f"{name} has started", lambda: self.key_line(name))

    def stop(self, name):
        self[name].sh("pid=$(cat /run/pymesh.pid); kill $pid; while kill -0 $pid; do sleep 0.1; done")

    def key_line(self, name):
        return (
            self[name].sh(f"cat {STATE}/key-line").strip() if name in self._pymesh else super().key_line(name)
        )

    def mx(self, name):
        return names.pool_name(names.KeyLine.parse(self.key_line(name)).key, POOL)

    def befriend(self, name, *others):
        for other in others:
            for one, line in ((name, self.key_line(other)), (other, self.key_line(name))):
                add = (
                    f"echo '{line}' >>{STATE}/friends"
                    if one in self._pymesh
                    else f"meshctl friend add --allow '{line}'"
                )
                self[one].sh(add)

    def log(self, name):
        return self[name].read(LOG)

    def wait_for_log(self, name, text):
        wait_until(f"{name} logs {text!r}", lambda: text in self.log(name), SECONDS)

    def diagnostics(self):
        logs = (f"=== {name}\n{self[name].sh(f'tail -n 40 {LOG}', check=False)}" for name in self._pymesh)
        return "\n".join((super().diagnostics(), *logs))


@pytest.fixture(scope="module")
def community(build):
    community = Mixed(build)
    scenario.ana_founds_the_community(community)
    glue = f"ana.{POOL}. A {community['ana'].public}\nana.{POOL}. AAAA 2001:db8::11\n"
    community.set_zone(POOL_PARENT, f"{POOL}. NS ana.{POOL}.\n{glue}")
    community.configure("ana", "outbound_limit", "10")  # so that the zone has an exit
    community.join("luz", 21, "--relay no --publish no")
    community.host_domains("luz", LUZ)
    community.run("luz", f"meshctl domain add {LUZ}; meshctl setup home --yes")
    community.join_with_pymesh("hugo", 22, "--domain", HUGO, "--user", "marta")
    community.join_with_pymesh("rita", 12, "--relay", "203.0.113.12", "--publish")
    community.set_zone(HUGO, f"@ MX 10 {community.mx('hugo')}.")
    community.befriend("ana", "luz", "hugo", "rita")
    community.befriend("rita", "luz", "hugo")
    return community


def rcpt(community, relay, recipient):
    return smtp.rcpt(recipient, EXTERNAL_SENDER, to=community[relay].public, machine=community.external)


def send_through(community, relay, recipient):
    """Sends an external message to a relay, retrying until accepted. Returns a unique word in its body."""
    word = f"through-{relay}-{time.monotonic_ns()}"

    def send():
        smtp.send(recipient, word, EXTERNAL_SENDER, to=community[relay].public, machine=community.external)
        return True

    wait_until(f"{relay} accepts mail for {recipient}", send, SECONDS, interval=2)
    return word


def wait_for_message(community, home, word):
    """Returns the text of the message with this word, once it is in a mailbox at the home."""

    def texts():
        return [message.text for message in mailbox_messages(community[home]) if word in message.text]

    (text,) = wait_until(f"{word} arrives at {home}", texts, SECONDS)
    return text


def relay_path(community, home, relay):
    (path,) = [path for path in community.status(home)["relay_paths"] if path["name"] == relay] or [{}]
    return path


def test_meshd_admits_indirect_pymesh_member(community):
    """SPEC 7.1, 7.3."""
    hugo = wait_until("luz admits hugo", lambda: community.member("luz", "hugo"), interval=1)
    assert (hugo["distance"], hugo["software"], hugo["domains"]) == (2, "pymesh 1.0", [HUGO])


# --- pymesh as a relay ---


def test_relay_is_untested_until_home_sets_mx(community):
    """SPEC 9.8, 11.5."""
    wait_until("rita serves luz", lambda: relay_path(community, "luz", "rita"), SECONDS, 2)
    assert relay_path(community, "luz", "rita")["state"] == "untested"
    assert rcpt(community, "rita", f"marta@{LUZ}").startswith("4")  # SPEC 8.2, 8.7


def test_relay_is_published_in_dns(community):
    """SPEC 10.2 to 10.5, 11.2: its host name is there only if the publisher's probe has passed."""
    community.wait_for_relays("luz", ["ana", "rita"])
    host = relay_path(community, "luz", "rita")["host"]
    server = community["ana"].public
    wait_until(
        "rita is reached", lambda: host in str(community.dig(f"_relays._smtp._tcp.{POOL}", "SRV", server))
    )
    assert community.dig(host, "A", server) == [community["rita"].public]


def test_message_goes_through_the_relay_into_a_real_mailbox(community):
    """SPEC 8.4, 9.3, 9.4: luz's Postfix sees the original client."""
    community.set_mx(LUZ, f"10 {community.mx('luz')}.")
    community.run("luz", "meshctl check")
    text = wait_for_message(community, "luz", send_through(community, "rita", f"marta@{LUZ}"))
    assert text.count(f"[{EXTERNAL}]") == 2 and "by mail.rita.example (pymesh)" in text
    assert rcpt(community, "rita", f"nobody@{LUZ}").startswith("550 5.1.1")  # SPEC 8.9
    community.wait_until_mail_arrives("luz")


# --- pymesh as a home ---


def test_canaries_reach_the_home_and_its_name_is_published(community):
    """SPEC 10.3, 11.4, 11.5."""
    community.wait_for_log("hugo", "arrived by ana")
    community.wait_for_log("hugo", "arrived by rita")
    community.wait_for_relays("hugo", ["ana", "rita"])


def test_real_relay_hands_a_message_to_the_ingress(community):
    """SPEC 8.2, 8.8, 8.9, 9.3."""
    text = wait_for_message(community, "hugo", send_through(community, "ana", f"marta@{HUGO}"))
    assert f"Received: from {smtp.HELO_NAME} ([{EXTERNAL}])\n\tby mail.hugo.example (pymesh)" in text
    assert rcpt(community, "ana", f"nobody@{HUGO}").startswith("550 5.1.1")


def test_external_mta_reaches_both_homes_via_dns(community):
    community.mail.deliver(*[f"marta@{HUGO}", f"marta@{LUZ}"] * 2)
    scenario.nothing_was_lost(community)


# --- pymesh as a publisher ---


def records_of(text):
    """Returns a zone as (name, type, TTL, data), without the serial and what depends on the signer's key."""
    records = set()
    for name, ttl, data in dns.zone.from_text(text, POOL).iterate_rdatas():
        if data.rdtype.name not in ("DNSKEY", "NSEC3", "RRSIG"):
            data = data.replace(serial=0) if data.rdtype.name == "SOA" else data
            ttl = 0 if data.rdtype.name == "NSEC3PARAM" else ttl
            records.add((str(name), data.rdtype.name, ttl, data.to_text()))
    return records


def test_both_publishers_compute_the_same_zone(community):
    """SPEC 10.2 to 10.5, 11.1 to 11.3: except for names that point to the publisher itself."""
    without_relays = community.mx("rita").partition(".")[0]
    own = {("*", "A"), ("*", "TLSA"), (without_relays, "A"), (f"_25._tcp.{without_relays}", "TLSA")}

    def agree():
        ana = records_of(community["ana"].sh(f"dig +noall +answer +onesoa -p 42 @127.0.0.1 {POOL} AXFR"))
        rita = records_of(community["rita"].sh(f"cat {STATE}/{POOL}.zone"))
        differences = f"only ana has {sorted(ana - rita)}, and only rita {sorted(rita - ana)}"
        assert {each[:2] for each in ana - rita} == own == {each[:2] for each in rita - ana}, differences
        return ana & rita

    common = wait_until("the two zones agree", agree, SECONDS, interval=1)
    assert {kind for _, kind, _, _ in common} >= {
        "SOA",
        "NS",
        "A",
        "AAAA",
        "TXT",
        "TLSA",
        "SRV",
        "NSEC3PARAM",
    }
    community["rita"].sh(f"ldns-verify-zone {STATE}/{POOL}.zone")  # SPEC 10.8


# --- outages ---


def test_both_relays_queue_while_home_is_down(community):
    """SPEC 8.9, 8.11."""
    community.stop("hugo")
    words = [send_through(community, relay, f"marta@{HUGO}") for relay in ("ana", "rita")]
    for relay in ("ana", "rita"):
        assert not rcpt(community, relay, f"unlisted@{HUGO}").startswith("2")
    community.start("hugo")
    for word in words:
        wait_for_message(community, "hugo", word)


def test_no_protocol_errors_were_logged(community):
    """SPEC 5.8: pymesh logs every error that it detects or receives."""
    for name in ("hugo", "rita"):
        for complaint in ("protocol error", "invalid document", "reports an error", "Traceback"):
            assert complaint not in community.log(name)
