# SPDX-License-Identifier: GPL-3.0-or-later
"""An exit enforces MTA-STS (SPEC 8.15).

luz's Postfix sends through vps, whose relay runs in the shipped unit under a real systemd. DNS is real and
partly signed. The receivers are in sts_receivers.py, and those that get a single message in sts_cases.py.
"""

import contextlib
import fcntl
import json
import os
import re
import socket

import pytest

from tests.e2e import outbound_setup
from tests.mta.servers import VALID_KEY
from tests.package.system import System, clear_host_config
from tests.support import acme, dnssec, sandbox
from tests.support.build import SOURCE
from tests.support.community import RELAY, RELAY_CONFIG, SECONDS, Community
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK, add_address, attach
from tests.systemd.sts_cases import BAD_CERTIFICATE, CASES, CLEAR, ENCRYPTED, NO_TLS, REASONS
from tests.systemd.sts_receivers import UNSIGNED, PolicyHost, Receivers, policy

pytestmark = [pytest.mark.sandbox(seconds=120), pytest.mark.ordered]

LUZ, MARTA = "luz.example", "marta@luz.example"
CACHE = f"/run/meshd-sts/{NET}"
AUTHORITY = "/usr/local/share/ca-certificates/lab.crt"
PUBLIC_FRIEND = "203.0.113.97"  # in a VPN that uses a public range
# Each of these gets a server without STARTTLS, and is used by one test.
LABELS = "null alert cached corrected short burst locked evicts large tools loopback vpn friend".split()


class Lab(Community):
    def __init__(self, build):
        super().__init__(build, vpn="bridge")
        self.vps = System("vps", "vps.example", "/", prepare=clear_host_config)
        self.receivers = Receivers(self)
        self.domains = {label: self.receivers.add_domain(label) for label in LABELS}
        for domain in self.domains.values():
            domain.add_mx(certificate=None)
        for name, (set_up, zone, _) in CASES.items():
            self.domains[name] = self.receivers.add_domain(name, zone)
            set_up(self.domains[name], self.receivers)
        dnssec.sign_world(self)
        self.signer.unsigned_zones.add(UNSIGNED)
        self.receivers.publish()

    def set_up_members(self):
        luz, vps = self.add_machine("luz", 21, "bridge"), self.vps
        self.members["vps"], vps.public, vps.vpn = vps, "203.0.113.22", "10.66.0.22"
        vps.wait_until_booted()
        sandbox.on_failure(lambda: vps.sh("journalctl --namespace=+meshd-relay -n 60", check=False))
        attach(vps, "wan", vps.public)
        attach(vps, NET, vps.vpn)
        self.signer.install_anchor(vps)
        vps.write(AUTHORITY, self.receivers.authority.pem)
        vps.sh("rm -f /etc/postfix/main.cf; : >/etc/ca-certificates.conf; update-ca-certificates --fresh")
        for machine, public in (luz, "''"), (vps, vps.public):
            machine.install(self.build)
            machine.sh(
                f"meshctl --net {NET} init --yes --name {machine.name} --vpn-address {machine.vpn} "
                f"--test-networks {PUBLIC_NETWORK} --public-address {public}"
            )
        self.add_mailboxes("luz", LUZ, system_users=True)
        self.befriend("luz", "vps")
        host = f"{self.status('luz')['mx_label']}.{LUZ}"
        self.set_zone(LUZ, f'@ MX 10 {host}.\n{host}. A {vps.public}\n@ TXT "v=spf1 ip4:{vps.public} -all"')
        self.run("vps", "meshctl setup exit")
        self.run("luz", f"meshctl domain add {LUZ}")
        outbound_setup.set_up(self, "luz")

    def send(self, domain, user="bob", sender=MARTA):
        self["luz"].run("sendmail", "-f", sender, f"{user}@{domain.name}", input="Subject: x\n\n")

    def held(self):
        """Returns {recipient: (queue ID, reason)} for the exit's deferred mail."""
        return {
            recipient["address"]: (message["queue_id"], recipient["delay_reason"])
            for message in map(json.loads, self.queue("vps").splitlines())
            for recipient in message["recipients"]
            if message["queue_name"] == "deferred"
        }

    def outcome(self, domain, user="bob"):
        """Waits for the first delivery attempt. Returns one of the outcomes in sts_cases.py."""
        recipient = f"{user}@{domain.name}"

        def find():
            for message in domain.messages():
                if recipient in message.recipients:
                    return ENCRYPTED if message.is_encrypted else CLEAR
            reason = self.held().get(recipient, ("", ""))[1]
            return next((known for known in REASONS if known in reason), reason)

        return wait_until(f"mail for {recipient} is delivered or deferred", find, SECONDS, interval=0.2)

    def attempt(self, domain, user="bob", sender=MARTA):
        self.send(domain, user, sender)
        return self.outcome(domain, user)


@pytest.fixture(scope="module")
def lab(build):
    lab = Lab(build)
    try:
        lab.set_up_members()
        yield lab
    finally:
        lab.vps.shut_down()


@pytest.mark.parametrize("name", CASES)
def test_first_message(lab, name):
    """SPEC 8.15"""
    assert lab.attempt(lab.domains[name]) == CASES[name][2]


def test_null_senders_and_alerts_are_held_too(lab):
    assert lab.attempt(lab.domains["null"], sender="<>") == NO_TLS
    lab.run("luz", f"meshctl config set alert_to bob@{lab.domains['alert'].name}")
    assert lab.outcome(lab.domains["alert"]) == NO_TLS
    lab.run("luz", "meshctl config unset alert_to")


def test_the_writer_sees_why_mail_waits(lab):
    def shows_reason(command, reason):
        screen = " ".join(re.sub(r"(?m)^ *> ", "", lab["luz"].sh(command)).split())
        assert "requires verified TLS (MTA-STS or DANE)" in screen and reason in screen, screen
        return True

    for name, reason in ("stripped", NO_TLS), ("unlisted_mx", BAD_CERTIFICATE):
        for command in ("meshctl queue", f"meshctl trace bob@{lab.domains[name].name}"):
            wait_until(f"{command} shows the reason", lambda: shows_reason(command, reason), interval=2)


def test_the_guide_routes_around_a_wrong_policy(lab):
    domain, luz = lab.domains["unlisted_mx"], lab["luz"]
    guide = (
        sandbox.read(SOURCE / "doc/how-to/outbound.md")
        .partition("## If mail waits for TLS")[2]
        .partition("\n## ")[0]
    )
    commands = re.findall(r"^    ((?:postconf|systemctl|echo) .*)$", guide, re.M)
    luz.run("sh", "-ec", "\n".join(commands).replace("wrong.example", domain.name))
    lab.send(domain, "direct")
    assert domain.servers[0].wait_for_message().client == luz.public


def test_a_failed_fetch_is_not_repeated(lab):
    for name in ("host_hangs", "not_found", "redirect"):
        assert (lab.attempt(lab.domains[name], "again"), lab.domains[name].fetches) == (CLEAR, 1)


def test_a_long_policy_is_cached_whole(lab):
    domain = lab.domains["last_in_a_long_policy"]
    assert (lab.attempt(domain, "again"), domain.fetches) == (ENCRYPTED, 1)


def test_a_burst_of_mail_causes_one_fetch(lab):
    domain = lab.domains["burst"]
    lab["luz"].sh(f"for n in 1 2 3 4 5; do echo | sendmail -f {MARTA} bob$n@{domain.name}; done")
    assert {lab.outcome(domain, f"bob{number}") for number in range(1, 6)} == {NO_TLS}
    assert domain.fetches == 1


def test_a_cached_policy_outlasts_its_record_its_host_and_a_restart(lab):
    domain = lab.domains["cached"]
    assert lab.attempt(domain) == NO_TLS
    domain.announcement, domain.status = ['TXT "v=STSv1; id=2"'], 500
    lab.receivers.publish()
    assert (lab.attempt(domain, "host"), domain.fetches) == (NO_TLS, 2)
    domain.announcement = []
    lab.receivers.publish()
    lab.vps.sh(f"systemctl restart {RELAY}")
    wait_until("the exit listens", lambda: lab.vps.sh("ss -Hlnt 'sport = :2587'"))
    assert lab.attempt(domain, "record") == NO_TLS


def test_a_new_id_releases_held_mail(lab):
    domain = lab.domains["corrected"]
    assert lab.attempt(domain) == NO_TLS
    domain.announcement, domain.policy = ['TXT "v=STSv1; id=2"'], policy(mode="none")
    lab.receivers.publish()
    lab.vps.sh(f"postqueue -c {RELAY_CONFIG} -i {lab.held()[f'bob@{domain.name}'][0]}")
    domain.servers[0].wait_for_message()


def test_an_expired_policy_holds_nothing(lab):
    domain = lab.domains["short"]
    domain.policy = policy(f"mx.{domain.name}", max_age=1)
    assert lab.attempt(domain) == NO_TLS
    domain.status = 404
    sandbox.clock.sleep(1)
    assert lab.attempt(domain, "later") == CLEAR


def test_a_lookup_does_not_wait_for_busy_ones(lab):
    """Each idle connection occupies a process, as a slow domain does."""
    with contextlib.ExitStack() as stack:
        for _ in range(20):
            client = stack.enter_context(socket.socket(socket.AF_UNIX))
            client.connect(lab.vps.path(f"/var/spool/meshd-relay/{NET}/private/sts"))
        wait_until("all are running", lambda: int(lab.vps.sh("pgrep -cu meshd-sts")) >= 20)
        assert lab.attempt(lab.domains["stripped"], "busy") == NO_TLS


def test_a_stuck_lookup_means_no_policy(lab):
    domain = lab.domains["locked"]
    with open(lab.vps.path(f"{CACHE}/{domain.name}"), "wb") as file:
        os.fchmod(file.fileno(), 0o666)
        fcntl.flock(file, fcntl.LOCK_EX)
        assert lab.attempt(domain) == CLEAR


def test_fetches_no_policy_from_a_private_address(lab):
    """SPEC 8.15"""
    add_address(lab.receivers.machine, "wan", PUBLIC_FRIEND)
    lab.vps.sh(f"echo eva {VALID_KEY} {PUBLIC_FRIEND} >>/etc/meshd/{NET}/friends; meshctl relay-config")
    lab.vps.sh(f"systemctl restart {RELAY}")
    places = {
        "loopback": (lab.vps, "127.0.0.1"),
        "vpn": (lab["luz"], lab["luz"].vpn),
        "friend": (lab.receivers.machine, PUBLIC_FRIEND),
    }
    hosts = [PolicyHost(*place, lab.receivers.domains) for place in places.values()]
    for label, (_, address) in places.items():
        lab.domains[label].web_address = address
    lab.receivers.publish()
    wait_until("the exit listens", lambda: lab.vps.sh("ss -Hlnt 'sport = :2587'"))
    assert [lab.attempt(lab.domains[label]) for label in places] == [CLEAR] * len(places)
    assert not any(host.connections for host in hosts)


def test_the_cache_is_private_bounded_and_in_memory(lab):
    assert lab.vps.sh(f"stat -c %U:%a {CACHE}; stat -f -c %T {CACHE}").split() == ["meshd-sts:700", "tmpfs"]
    lab.vps.sh(f"cd {CACHE}; seq 1000 | xargs touch -d yesterday")
    assert lab.attempt(lab.domains["evicts"]) == NO_TLS
    names = os.listdir(lab.vps.path(CACHE))
    assert len(names) == 1000 and {lab.domains[each].name for each in ("evicts", "healthy")} <= set(names)


def test_long_policies_cannot_fill_the_memory(lab):
    lab.vps.sh(f"cd {CACHE}; rm [0-9]*; head -c 16M /dev/zero | split -d -a 3 -b 64K - ''")
    lab.vps.sh(f"touch -d yesterday {CACHE}/[0-9]*")
    assert lab.attempt(lab.domains["large"]) == NO_TLS
    assert lab.vps.sh(f"du -sm {CACHE}").split()[0] == "12"
    assert os.path.exists(lab.vps.path(f"{CACHE}/{lab.domains['healthy'].name}"))


def test_the_lookup_can_read_no_keys(lab):
    keys = f"/etc/meshd/{NET}/key /etc/meshd/{NET}/*.pem {RELAY_CONFIG}/*.pem"
    as_lookup = "setpriv --reuid meshd-sts --regid meshd-sts --init-groups"
    assert lab.vps.sh(f"for key in {keys}; do ! {as_lookup} test -r $key || echo $key; done") == ""


@contextlib.contextmanager
def moved_away(machine, path):
    machine.sh(f"mv {path} {path}.moved")
    yield
    machine.sh(f"mv {path}.moved {path}")


def test_doctor_repairs_an_upgrade_that_created_no_user(lab):
    lab.vps.sh(f"systemctl stop {RELAY}; userdel meshd-sts; rm -r {CACHE}; systemctl start {RELAY}")
    output = lab.vps.sh("meshctl doctor", check=False)
    assert "The user meshd-sts does not exist" in output
    lab.vps.sh(re.search(r"systemd-sysusers\n.*", output)[0])
    wait_until("the exit listens", lambda: lab.vps.sh("ss -Hlnt 'sport = :2587'"))
    assert lab.attempt(lab.domains["healthy"], "user") == ENCRYPTED
    assert lab.domains["healthy"].name in os.listdir(lab.vps.path(CACHE))


def test_holds_nothing_without_curl(lab):
    domain = lab.domains["tools"]
    assert lab.attempt(domain) == NO_TLS
    with moved_away(lab.vps, "/usr/bin/curl"):
        assert lab.attempt(domain, "curl") == CLEAR
        assert "apt install curl" in lab.vps.sh("meshctl doctor", check=False)


@pytest.mark.remedy("doctor:exit_without_mta_sts")
def test_holds_nothing_without_ca_certificates(lab):
    domain = lab.domains["tools"]
    with moved_away(lab.vps, acme.TRUSTED):
        assert lab.attempt(domain, "bundle") == CLEAR
    lab.vps.sh("rm /etc/ssl/certs/*.0")
    assert lab.attempt(domain, "directory") == CLEAR
    output = lab.vps.sh("meshctl doctor", check=False)
    lab.vps.sh(re.search(r"apt install ca-certificates\n +(.*)", output)[1])
    assert lab.attempt(domain, "repaired") == NO_TLS
    assert "MTA-STS" not in lab.vps.sh("meshctl doctor", check=False)
