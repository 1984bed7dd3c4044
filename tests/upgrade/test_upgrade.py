# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrades a community from a saved release (--release) to this tree's package, one member at a time.

It starts from that release's package, backups and state. Throughout the upgrade, a sender that requires DANE
writes to both homes, and both homes send through an exit. The upgrade needs no changes to settings or DNS.
It raises no new alert, and does not repeat the old release's alert about a dead name server.

The new package is given by --deb or built here; the old one is built from its commit. dev/platforms runs this
test, while dev/check runs only test_state.py.
"""

import json
import os
import re
import shutil
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE
from tests.support.community import INGRESS, RELAY, RELAY_CONFIG, SECONDS, UNITS
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, NET, POOL, POOL_PARENT
from tests.upgrade import alerts, community, interface, outbound
from tests.upgrade.community import DOMAINS, NUMBERS, RELAYS, STATE_DB
from tests.upgrade.release import DIRECTORY, build_package, package_of

pytestmark = [pytest.mark.package, pytest.mark.sandbox(seconds=1700), pytest.mark.ordered]

RECIPIENTS = [f"marta@{domain}" for domain in DOMAINS.values()]
REFUSED = "pepe@luz.example"  # luz's server rejects this recipient's mail after DATA
SEND_INTERVAL_SECONDS = 2
# The fields of `status` that depend neither on the time nor on the traffic.
STEADY_FIELDS = (
    "name net vpn vpn_address public_address ingress_port pool mx state relays serves publishers "
    "offers_relay is_publishing member_count friend_count friends_connected route_count"
).split()
EXIT_STATUSES = {
    "members": 0,
    "check luz.example": 0,
    "setup web --dry-run": 1,
    "domain add a..b": 2,
    "status --no-such-option": 3,
}


def build_this_tree():
    """Builds without optimization to save time. Returns the package's path."""
    tree = Path(sandbox.SCRATCH, "package/tree")
    shutil.copytree(SOURCE, tree, ignore=shutil.ignore_patterns("build", "build-*", ".git", "tests"))
    return build_package(tree, "noopt")


@pytest.fixture(scope="module")
def new_package(pytestconfig):
    return pytestconfig.getoption("--deb") or build_this_tree()


@pytest.fixture(scope="module")
def release(pytestconfig):
    return DIRECTORY / pytestconfig.getoption("--release")


@pytest.fixture(scope="module")
def c(release, new_package):
    with community.booted(package_of(release)) as c:
        yield c


class Traffic:
    """Sends mail to and from both homes until stop()."""

    def __init__(self, c):
        self._mail, self._is_over, self._lock = c.mail, threading.Event(), threading.Lock()
        self._outbound = outbound.OutboundMail(c)
        self._sender = ThreadPoolExecutor(1).submit(self._run)

    def _run(self):
        while not self._is_over.wait(SEND_INTERVAL_SECONDS):
            self._send_both_ways()

    def _send_both_ways(self):
        with self._lock:
            self._outbound.send()
        return self.send(*RECIPIENTS)

    def send(self, *recipients):
        with self._lock:
            return self._mail.send(*recipients)

    def wait(self):
        """Sends one more round and waits for all mail so far. Fails on any bounce."""
        numbers = range(1, max(self._send_both_ways()) + 1)
        self._mail.wait([number for number in numbers if self._mail.sent[number] != REFUSED])
        self._outbound.wait()

    def stop(self):
        self._is_over.set()
        self._sender.result()


@pytest.fixture(scope="module")
def traffic(c):
    traffic = Traffic(c)
    yield traffic
    traffic.stop()


def restore(c, release, name, package):
    """Restores a member from the release fixture onto a fresh machine."""
    machine = c[name]
    machine.install(package)
    for file in ("backup.tar", "state.db"):
        shutil.copy(release / name / file, machine.path("/root"))
    machine.sh(f"install -d -o meshd -g meshd {os.path.dirname(STATE_DB)}")
    machine.sh(f"install -o meshd -g meshd -m 600 /root/state.db {STATE_DB}")
    machine.sh("meshctl restore --yes /root/backup.tar")


def upgrade(c, name, package):
    """Upgrades a member, checking that all services restart and the operator's files are unchanged."""
    machine, units = c[name], f"{UNITS} {RELAY}" if name in RELAYS else UNITS
    ours = "-name '*.lock' -o -name firewall.nft"
    list_files = f"cd /etc; find meshd/{NET} postfix tinc {ours} -o -type f -exec sha256sum {{}} +"
    list_starts = f"systemctl show --value -p InvocationID {units}"
    files, starts = machine.sh(list_files), machine.sh(list_starts).split()
    machine.install(package)
    assert set(machine.sh(f"systemctl is-active {units}").split()) == {"active"}
    assert not set(starts) & set(machine.sh(list_starts).split())
    assert set(machine.sh(list_files).splitlines()) == set(files.splitlines())
    wait_until("tincd is unprivileged", lambda: machine.sh("pgrep -u meshd-tinc -x tincd"))
    wait_until("the VPN's firewall is loaded", lambda: 'comment "meshd"' in machine.sh("nft list ruleset"))
    assert ("2587" in machine.sh("nft list ruleset")) == (name in RELAYS)


def queue_at(c, traffic, relay):
    """Sends mail to luz, who is down, until this relay has queued a message."""

    def is_queued():
        traffic.send("marta@luz.example")
        return "marta@luz.example" in c.queue(relay)

    wait_until(f"{relay} has queued a message", is_queued, SECONDS, interval=1)


def exit_statuses(machine):
    return {line: int(machine.sh(f"meshctl {line} >/dev/null 2>&1; echo $?")) for line in EXIT_STATUSES}


def metric_types(machine):
    return set(re.findall(r"^# TYPE .*", machine.sh("meshctl metrics"), re.M))


def pool_records(c):
    """Returns what each publisher answers for the names that senders and operators use."""
    questions = [(POOL, "NS"), (POOL, "DNSKEY"), (f"_relays._smtp._tcp.{POOL}", "SRV")]
    questions += [(f"{name}.{POOL}", "A") for name in RELAYS]
    for host in map(c.mx, DOMAINS):
        questions += [(host, "A"), (f"_25._tcp.{host}", "TLSA")]
    return {(name, *each): c.dig(*each, c[name].public) for name in RELAYS for each in questions}


@pytest.fixture(scope="module")
def before():
    """Values recorded before the upgrade."""
    return {}


def test_old_release_starts_from_its_fixtures(c, release, before):
    for zone in community.ZONES:
        c.set_zone(zone, sandbox.read(release / f"{zone}.zone"))
    community.for_each(NUMBERS, lambda name: restore(c, release, name, package_of(release)))
    community.for_each(RELAYS, c.setup_roles_with_old_release)
    c.external.sh("postconf -e smtp_tls_security_level=dane-only && systemctl reload postfix")
    c.wait_until_healthy()
    for home in outbound.EXIT_OF:
        outbound.set_up_with_old_release(c, home)
    assert exit_statuses(c["luz"]) == EXIT_STATUSES
    before["metrics"], before["records"] = metric_types(c["ana"]), pool_records(c)
    assert before["metrics"] and all(before["records"].values()), before["records"]


def test_old_release_alerts_about_a_standing_problem(c, before):
    for name in NUMBERS:
        alerts.start_recording(c[name])
    before["delegation"] = c.zones[POOL_PARENT]
    c.add_records(POOL_PARENT, f"{POOL}. NS dead.{POOL_PARENT}.\ndead A {EXTERNAL}")
    community.for_each(NUMBERS, c.check)
    for name in NUMBERS:
        c.wait_for_finding(name, "ns_faulty")
    for name in NUMBERS:
        alerts.wait_for(c[name], "test", "firing")


def test_old_release_quarantines_a_message(c, traffic, before):
    luz = c["luz"]
    traffic.wait()
    luz.write("/etc/postfix/refused", f"/^To: {REFUSED}/ REJECT\n")
    luz.sh(f"systemctl stop {INGRESS}")
    luz.sh("postconf -e header_checks=regexp:/etc/postfix/refused && systemctl restart postfix")
    before["refused"] = traffic.send(REFUSED)
    wait_until("it is queued", lambda: any(REFUSED in c.queue(name) for name in RELAYS), SECONDS, 1)
    luz.sh(f"systemctl start {INGRESS}")
    wait_until("it is quarantined", lambda: c.quarantine("luz"), SECONDS, 1)


def test_relay_keeps_its_queue_and_state(c, traffic, new_package):
    """rosa is offline during the upgrade, so her state can only come from the old release's files."""
    c["luz"].sh(f"systemctl stop {INGRESS}")
    queue_at(c, traffic, "rosa")
    c.external.sh("postconf -e smtpd_data_restrictions=defer && systemctl reload postfix")
    wait_until("rosa has deferred outbound mail", lambda: "outbound: " in c.queue("rosa"), SECONDS, 1)
    c["rosa"].sh("ip link set wan down")
    c.external.sh("postconf -X smtpd_data_restrictions && systemctl reload postfix")
    upgrade(c, "rosa", new_package)
    assert f'"address": "{EXTERNAL_SENDER}"' in c.queue("rosa")
    assert int(c["rosa"].sh(f"postconf -c {RELAY_CONFIG} -h mesh_destination_concurrency_limit 2>&-")) > 7
    assert c.member("rosa", "luz")["domains"] == ["luz.example"]
    assert {route["domain"] for route in c.query("rosa", "route list")} == set(DOMAINS.values())
    c["rosa"].sh("ip link set wan up")


def test_old_homes_work_with_a_new_relay_and_exit(c, traffic, new_package):
    assert c["ana"].package != new_package == c[outbound.EXIT_OF["ana"]].package
    c["luz"].sh(f"systemctl start {INGRESS}")
    c.wait_until_healthy()
    traffic.wait()


def test_new_home_works_with_an_old_relay_and_exit(c, traffic, new_package):
    upgrade(c, "luz", new_package)
    assert c[outbound.EXIT_OF["luz"]].package != new_package
    c["luz"].sh(f"systemctl stop {INGRESS}")
    queue_at(c, traffic, "ana")
    c["luz"].sh(f"systemctl start {INGRESS}")
    c.wait_until_healthy()
    traffic.wait()


def test_releases_mail_quarantined_by_the_old_version(c, before):
    (envelope,) = c.quarantine("luz")
    c["luz"].sh("postconf -X header_checks && systemctl restart postfix")
    c.wait_until_mail_arrives("luz")
    c.run("luz", f"meshctl quarantine release {envelope['id']}")
    c.mail.wait(before["refused"])


def test_the_last_member_upgrades_with_its_relay_in_front(c, traffic, new_package):
    upgrade(c, "ana", new_package)
    c.wait_until_healthy()
    traffic.wait()
    for name in RELAYS:
        c[name].sh("meshctl setup relay --dry-run && meshctl setup publisher --dry-run")


def test_every_message_is_in_its_mailbox(c, traffic):
    traffic.stop()
    traffic.wait()
    mailboxes = {number: {re.sub(r"(\w+)@(\w+).*", r"\2/\1", to)} for number, to in c.mail.sent.items()}
    assert {number: set(copies) for number, copies in c.mail.delivered().items()} == mailboxes


def test_the_upgrade_sends_no_new_alert(c):
    for name in NUMBERS:
        alerts.wait_until_due(c[name])
    for name in NUMBERS:
        alerts.wait_for(c[name], "test", "firing")


def test_the_new_version_resolves_the_old_alert(c, before):
    c.set_zone(POOL_PARENT, before["delegation"])
    community.for_each(NUMBERS, c.check)
    for name in NUMBERS:
        alerts.wait_for(c[name], "test", "firing", "resolved")


def test_the_pool_has_the_same_records(c, before):
    assert pool_records(c) == before["records"]


@pytest.mark.parametrize("name", NUMBERS)
def test_status_is_unchanged(c, release, name):
    kept = json.loads(sandbox.read(release / name / "status.json"))

    def is_the_same():
        status = c.plain_status(name)
        for field in set(STEADY_FIELDS) - interface.retired_names(release.name):
            assert status.get(field) == kept.get(field), field
        return True

    wait_until("the status is the same", is_the_same, SECONDS, 1)


def test_exit_statuses_and_metric_types_are_unchanged(c, release, before):
    assert exit_statuses(c["luz"]) == EXIT_STATUSES
    changed = {line.split()[2] for line in before["metrics"] - metric_types(c["ana"])}
    assert changed <= interface.retired_names(release.name)


def test_the_new_version_restores_a_backup_of_the_release(c, release, new_package):
    c.destroy("luz")
    c.boot("luz")
    restore(c, release, "luz", new_package)
    c.mail.deliver("marta@luz.example")
