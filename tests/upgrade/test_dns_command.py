# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrades a home whose dns_command works, and its two relays, from --release to the package given by --deb.

meshd tests the command after a start, which must neither disturb the records nor raise an alert. The release
must be 2.6 or later, to have that setting. dev/platforms runs this test.
"""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.community import RELAY, SECONDS, UNITS
from tests.support.machine import Machine
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK, attach
from tests.upgrade import alerts, community
from tests.upgrade.community import NUMBERS, RELAYS
from tests.upgrade.release import DIRECTORY, package_of

pytestmark = [pytest.mark.package, pytest.mark.sandbox(seconds=1700), pytest.mark.ordered]

DOMAIN, PRIMARY = "luz.example", "203.0.113.30"
MARTA = f"marta@{DOMAIN}"
KEY_FILE, SECRET = f"/etc/meshd/{NET}/dns.key", "b25seSBmb3IgdGhpcyB0ZXN0"
SEND_INTERVAL_SECONDS = 1
ZONE = f"""$ORIGIN {DOMAIN}.
$TTL 20
@ SOA ns hostmaster 1 3600 600 2419200 5
@ NS ns
@ MX 10 {{host}}.
@ TXT "v=spf1 -all"
ns A {PRIMARY}
"""
KNOT_CONF = f"""server:
  listen: {PRIMARY}@53
  rundir: /run/knot
  user: knot:knot
key:
  - id: meshd
    algorithm: hmac-sha256
    secret: {SECRET}
acl:
  - id: meshd
    key: meshd
    action: update
zone:
  - domain: {DOMAIN}
    file: /etc/knot/luz.zone
    zonefile-sync: -1
    acl: meshd
"""


@pytest.fixture(scope="module")
def c(pytestconfig):
    with community.booted(package_of(DIRECTORY / pytestconfig.getoption("--release"))) as c:
        yield c


def mx_host(c):
    return f"{c.status('luz')['mx_label']}.{DOMAIN}"


def start_primary(c):
    primary = Machine("ns", f"ns.{DOMAIN}")
    attach(primary, "wan", PRIMARY)
    primary.write("/etc/knot/luz.zone", ZONE.format(host=mx_host(c)), 0o644)
    primary.write("/etc/knot/knot.conf", KNOT_CONF)
    primary.sh("systemctl start knot")
    c.add_records("example", f"{DOMAIN}. NS ns.{DOMAIN}.", f"ns.{DOMAIN}. A {PRIMARY}")


def wait_for_addresses(c, *relays):
    host, wanted = mx_host(c), [c[name].public for name in relays]
    wait_until(f"DNS lists {relays}", lambda: c.dig(host, "A", PRIMARY) == wanted, SECONDS, interval=2)


def test_old_release_publishes_the_relays(c):
    for name in NUMBERS:
        c[name].install(c.build)
        c[name].sh(
            f"meshctl --net {NET} init --yes --name {name} --vpn tinc "
            f"--public-address {c[name].public} --test-networks {PUBLIC_NETWORK}"
        )
    c.befriend("luz", *RELAYS)
    community.for_each(RELAYS, c.setup_relay)
    start_primary(c)
    luz = c["luz"]
    luz.sh(f"install -m 640 -g meshd-keys /dev/null {KEY_FILE}")
    luz.run("tee", KEY_FILE, input=f'key meshd {{ algorithm hmac-sha256; secret "{SECRET}"; }};\n')
    luz.sh(f"meshctl domain add {DOMAIN}")
    luz.sh(f"meshctl config set dns_command '/usr/share/meshd/dns-update-rfc2136.sh ns.{DOMAIN} {KEY_FILE}'")
    wait_for_addresses(c, *RELAYS)
    c.wait_for_output("luz", "meshctl check", "OK: mail is arriving")
    for name in NUMBERS:
        alerts.start_recording(c[name])


@pytest.mark.parametrize("name", ["rosa", "luz", "ana"])
def test_member_upgrades_under_traffic(c, pytestconfig, name):
    with ThreadPoolExecutor(1) as thread:
        upgrade = thread.submit(c[name].install, pytestconfig.getoption("--deb"))
        while not upgrade.done():
            c.mail.send(MARTA)
            time.sleep(SEND_INTERVAL_SECONDS)
        upgrade.result()
    c.mail.wait(c.mail.sent)
    c.wait_for_output("luz", "meshctl check", "OK: mail is arriving")


def test_the_new_version_tests_the_command(c):
    c.wait_for_output("luz", "meshctl dns", "dns_command last succeeded")
    wait_for_addresses(c, *RELAYS)


def test_the_upgrade_sends_no_alert(c):
    for name in NUMBERS:
        alerts.wait_until_due(c[name])
    for name in NUMBERS:
        alerts.wait_for(c[name], "test")


def test_the_command_still_withdraws_a_relay(c):
    c["rosa"].sh(f"systemctl stop {RELAY} {UNITS}")
    wait_for_addresses(c, "ana")
    c.mail.deliver(MARTA)
