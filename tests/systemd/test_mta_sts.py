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
import struct

import pytest

from tests.e2e import outbound_setup
from tests.mta.servers import VALID_KEY
from tests.package.system import clear_host_config
from tests.support import acme, dnssec, sandbox
from tests.support.build import SOURCE
from tests.support.community import RELAY, RELAY_CONFIG, SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK, add_address
from tests.systemd.exit_lab import LUZ, MARTA, ExitLab
from tests.systemd.sts_cases import BAD_CERTIFICATE, CASES, CLEAR, ENCRYPTED, NO_TLS, REASONS
from tests.systemd.sts_receivers import MUTE, SIGNED, UNSIGNED, PolicyHost, Receivers, policy

pytestmark = [pytest.mark.sandbox(seconds=200), pytest.mark.ordered]

CACHE = f"/run/meshd-sts/{NET}"
AUTHORITY = "/usr/local/share/ca-certificates/lab.crt"
PUBLIC_FRIEND = "203.0.113.97"  # in a VPN that uses a public range
# Each of these gets a server without STARTTLS, and is used by one test.
LABELS = "null alert cached corrected short burst locked evicts large tools loopback vpn friend".split()
LABELS += "half_read full killed dead_address resolvers new_tools".split()
# These get a healthy server, and are the harmless twins of the above.
TWINS = "locked killed dead_address resolvers tools".split()


class Lab(ExitLab):
    def __init__(self, build):
        super().__init__(build, clear_host_config)
        self.receivers = Receivers(self)
        self.domains = {label: self.receivers.add_domain(label) for label in LABELS}
        for domain in self.domains.values():
            domain.add_mx(certificate=None)
        self.twins = {label: self.receivers.add_domain(f"{label}-twin", SIGNED) for label in TWINS}
        for domain in self.twins.values():
            domain.add_mx()
        self.domains["moved"] = self.receivers.add_domain("moved")
        self.domains["moved"].add_mx("new")
        for domain in self.pair("dead_address"):
            domain.records.append(f"mta-sts.{domain.name}. A {MUTE[0]}")
        for name, (set_up, zone, _) in CASES.items():
            self.domains[name] = self.receivers.add_domain(name, zone)
            set_up(self.domains[name], self.receivers)
        dnssec.sign_world(self)
        self.signer.unsigned_zones.add(UNSIGNED)
        self.receivers.publish()

    def set_up_members(self):
        luz, vps = self.connect_machines()
        vps.write(AUTHORITY, self.receivers.authority.pem)
        vps.sh("rm -f /etc/postfix/main.cf; : >/etc/ca-certificates.conf; update-ca-certificates --fresh")
        for machine, public in (luz, "''"), (vps, vps.public):
            machine.install(self.build)
            machine.sh(
                f"meshctl --net {NET} init --yes --name {machine.name} --vpn-address {machine.vpn} "
                f"--test-networks {PUBLIC_NETWORK} --public-address {public}"
            )
        self.point_domain_to_vps()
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

    def pair(self, label):
        """Returns a domain whose server offers no TLS, and its healthy twin."""
        return self.domains[label], self.twins[label]

    def attempt_all(self, domains, user="bob"):
        for domain in domains:
            self.send(domain, user)
        return [self.outcome(domain, user) for domain in domains]

    def age_last_fetch(self, domain, seconds):
        """Changes `fetched_s` in the cached struct sts_entry."""
        with open(self.vps.path(f"{CACHE}/{domain.name}"), "r+b") as file:
            (fetched,) = struct.unpack("I", os.pread(file.fileno(), 4, 36))
            os.pwrite(file.fileno(), struct.pack("I", fetched - seconds), 36)


@pytest.fixture(scope="module")
def lab(build):
    yield from Lab(build).use()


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


def test_a_stuck_lookup_costs_no_policy(lab):
    """SPEC 8.15. One domain has a cached policy that needs a refresh, and the others have none."""
    domains = *lab.pair("locked"), lab.domains["cached"]
    lab.domains["cached"].announcement = ['TXT "v=STSv1; id=3"']
    lab.receivers.publish()
    with contextlib.ExitStack() as stack:
        for domain in domains:
            file = stack.enter_context(open(lab.vps.path(f"{CACHE}/{domain.name}"), "ab"))
            os.fchmod(file.fileno(), 0o666)
            fcntl.flock(file, fcntl.LOCK_EX)
        assert lab.attempt_all(domains, "locked") == [NO_TLS, ENCRYPTED, NO_TLS]


def test_a_half_read_policy_does_not_replace_a_cached_one(lab):
    domain = lab.domains["half_read"]
    assert lab.attempt(domain) == NO_TLS
    domain.announcement, domain.policy = ['TXT "v=STSv1; id=2"'], policy(f"mx.{domain.name}", max_age="soon")
    lab.receivers.publish()
    assert (lab.attempt(domain, "again"), domain.fetches) == (NO_TLS, 2)


def test_fetches_again_while_no_host_is_listed(lab):
    """SPEC 8.15"""
    moved, healthy = domains = lab.domains["moved"], lab.domains["healthy"]
    assert lab.attempt(moved) == BAD_CERTIFICATE
    moved.policy = policy(f"new.{moved.name}")
    assert (lab.attempt(moved, "early"), moved.fetches) == (BAD_CERTIFICATE, 1)
    for domain in domains:
        lab.age_last_fetch(domain, 300)
    assert lab.attempt_all(domains, "later") == [ENCRYPTED, ENCRYPTED]
    assert (moved.fetches, healthy.fetches) == (2, 1)


def test_a_dead_address_of_the_policy_host_costs_no_policy(lab):
    """The resolver rotates the addresses, so repeat until the dead one has come first."""
    domains = lab.pair("dead_address")
    for number in range(20):
        assert lab.attempt_all(domains, f"bob{number}") == [NO_TLS, ENCRYPTED]
        if lab.receivers.machine.sh(f"ss -Hnt 'src {MUTE[0]}:443'"):
            return
        lab.vps.sh(f"rm {CACHE}/dead-address*")
    pytest.fail("the dead address was never tried")


def test_silent_resolvers_cost_no_policy_and_hold_no_mail(lab):
    """SPEC 8.15. The options shorten only Postfix's own waiting."""
    working = lab.vps.read("/etc/resolv.conf")
    silent = "".join(f"nameserver {address}\n" for address in MUTE)
    lab.vps.write("/etc/resolv.conf", f"{silent}{working}options timeout:1\n")
    try:
        assert lab.attempt_all(lab.pair("resolvers")) == [NO_TLS, ENCRYPTED]
    finally:
        lab.vps.write("/etc/resolv.conf", working)


def test_endless_trailers_end_at_the_memory_limit(lab):
    """The figure includes what the sockets had buffered."""
    assert 0 < lab.domains["endless_trailers"].trailer_bytes < 32 << 20


def test_a_killed_fetch_defers_the_mail(lab):
    """SPEC 8.15. The kernel does this when memory runs out."""
    domains = lab.pair("killed")

    def kill_fetches():
        for pid in lab.vps.sh("pgrep -u meshd-sts -x curl", check=False).split():
            lab.vps.sh(f"kill -KILL {pid}", check=False)
        return all(f"bob@{domain.name}" in lab.held() for domain in domains)

    for domain in domains:
        domain.hangs = True
        lab.send(domain)
    wait_until("the mail is deferred", kill_fetches, SECONDS, interval=0.1)
    for domain in domains:
        domain.hangs = False
    assert lab.attempt_all(domains, "again") == [NO_TLS, ENCRYPTED]


def test_a_full_file_system_costs_no_policy(lab):
    domain = lab.domains["full"]
    assert lab.attempt(domain) == NO_TLS
    domain.announcement, domain.status = ['TXT "v=STSv1; id=2"'], 500
    lab.receivers.publish()
    in_relay = f"nsenter -m -t $(systemctl show -P MainPID {RELAY})"
    file = f"{CACHE}/{domain.name}"
    fill = f"exec <{file}; mount -t tmpfs -o size=1 tmpfs {CACHE}; cat >{file}; chown meshd-sts {file}"
    lab.vps.sh(f"{in_relay} sh -ec '{fill}'")
    try:
        assert [lab.attempt(domain, user) for user in ("one", "two")] == [NO_TLS, NO_TLS]
        assert domain.fetches == 3  # the failed fetch could not be recorded
    finally:
        lab.vps.sh(f"{in_relay} umount {CACHE}")


def test_a_small_machine_runs_few_deliveries_and_keeps_each_policy(lab):
    """192 MiB allow four deliveries, so the mail to the last two domains waits for a free process."""
    slow = [lab.domains[name] for name in ("testing", "mode_none", "no_mx_lines", "web_page", "too_large")]
    others = lab.domains["stripped"], lab.domains["healthy"]
    lab.vps.write("/run/meminfo", "MemTotal: 196608 kB\n")
    lab.vps.sh("mount --bind /run/meminfo /proc/meminfo; meshctl relay-config")
    lab.vps.sh(f"systemctl stop {RELAY}; rm {' '.join(f'{CACHE}/{each.name}' for each in (*slow, *others))}")
    lab.vps.sh(f"systemctl start {RELAY}")
    wait_until("the exit listens", lambda: lab.vps.sh("ss -Hlnt 'sport = :2587'"))
    counts = []

    def have_all_left():
        counts.append(int(lab.vps.sh("pgrep -cu meshd-sts -x curl", check=False)))
        return all(len(domain.messages()) == 2 for domain in slow)

    for domain in slow:
        domain.hangs = True
    recipients = (f"small@{domain.name}" for domain in (*slow, *others))
    lab["luz"].run("sendmail", "-f", MARTA, *recipients, input="Subject: x\n\n")
    wait_until("the slow domains have their mail", have_all_left, SECONDS, interval=0.2)
    lab.vps.sh("umount /proc/meminfo")
    assert max(counts) == 4
    assert [lab.outcome(domain, "small") for domain in others] == [NO_TLS, ENCRYPTED]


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
    lab.vps.sh(f"cd {CACHE}; seq 1000 | xargs touch; touch -d '1 hour ago' healthy.*")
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


def test_only_cached_policies_apply_without_curl(lab):
    assert lab.attempt_all(lab.pair("tools")) == [NO_TLS, ENCRYPTED]
    with moved_away(lab.vps, "/usr/bin/curl"):
        domains = *lab.pair("tools"), lab.domains["new_tools"]
        assert lab.attempt_all(domains, "curl") == [NO_TLS, ENCRYPTED, CLEAR]
        assert "apt install curl" in lab.vps.sh("meshctl doctor", check=False)


@pytest.mark.remedy("doctor:exit_without_mta_sts")
def test_only_cached_policies_apply_without_ca_certificates(lab):
    domains = lab.domains["tools"], lab.domains["new_tools"]
    with moved_away(lab.vps, acme.TRUSTED):
        assert lab.attempt_all(domains, "bundle") == [NO_TLS, CLEAR]
    lab.vps.sh("rm /etc/ssl/certs/*.0")
    assert lab.attempt_all(domains, "directory") == [NO_TLS, CLEAR]
    output = lab.vps.sh("meshctl doctor", check=False)
    lab.vps.sh(re.search(r"apt install ca-certificates\n +(.*)", output)[1])
    assert lab.attempt_all([domains[1], lab.twins["tools"]], "repaired") == [NO_TLS, ENCRYPTED]
    assert "MTA-STS" not in lab.vps.sh("meshctl doctor", check=False)
