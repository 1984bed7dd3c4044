# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl log` on a relay records a friend joining, an outage, a failed relay and a full disk.

This is also the community with a pool that the short dev/check runs.
"""

import re

import pytest

from tests.e2e import scenario
from tests.e2e.scenario import LUZ, SHOP
from tests.support import schema
from tests.support.community import RELAY, UNITS, Community
from tests.support.world import NET

pytestmark = [pytest.mark.sandbox(seconds=90), pytest.mark.ordered]


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    scenario.ana_founds_the_community(community)
    return community


def wait_for_events(community, name, *events):
    for event in events:
        community.wait_for_output(name, "meshctl log", event)


def test_a_join_is_logged(community):
    community.join("luz", 21, "--relay no --publish no")
    community.host_domains("luz", LUZ, SHOP)
    community.run("luz", f"meshctl friend add --allow '{community.key_line('ana')}'")
    wait_for_events(community, "ana", "peer refused")
    community.run("ana", f"meshctl friend add --allow '{community.key_line('luz')}'")
    community.set_mx(LUZ, f"10 {community.mx('luz')}.")
    for name in ("ana", "luz"):
        community.run(name, "meshctl config set log_level debug")
    community.run("luz", f"meshctl domain add {LUZ}; meshctl setup home --yes; meshctl check")
    wait_for_events(
        community,
        "ana",
        "member added member=luz",
        "peer up member=luz",
        f"route added domain={LUZ} member=luz",
        "maps written",
        "relay published member=luz",
        "zone written",
    )
    wait_for_events(community, "luz", f"health ok domain={LUZ}")


def test_json_output_matches_schema(community):
    """Reuses this community to save time. tests/cli/test_json.py covers commands that need no meshd."""
    community.mail.deliver(f"marta@{LUZ}")
    queries = (
        f"trace {LUZ}",
        "dnssec",
        "status",
        f"why {LUZ}",
        "members",
        "members ana",
        "log",
        "metrics",
        "queue list",
        "route list",
    )
    for name, lines in (
        (
            "ana",
            (*queries, "queue flush luz", "queue hold luz", "queue release luz", "setup relay --dry-run"),
        ),
        ("luz", (*queries, "check", "status --explain", "doctor", "quarantine list", "setup home")),
    ):
        for line in lines:
            output = community[name].sh(f"meshctl --json {line} 2>/dev/null", check=False)
            assert "error" not in schema.check(line, output), line
    ana = community.member("luz", "ana")
    assert ana["software"] == community["ana"].sh("meshd --version").strip() and ana["heard_age_s"] >= 0
    assert {"event": "route_added", "domain": LUZ}.items() <= community.query("ana", "log 'route added'")[
        0
    ].items()


def test_only_a_publisher_has_a_zone(community):
    records = schema.check("zone", community["ana"].sh("meshctl --json zone"))
    assert records[0].split()[3] == "SOA"
    refusal = community["luz"].sh("! meshctl zone")
    assert "not publishing a pool" in refusal and "  meshctl dns\n" in refusal


def test_setup_asks_before_it_starts_the_relay(community):
    ana = community["ana"]
    ana.sh(f"systemctl stop {RELAY}")
    assert "Start the relay" in ana.sh("echo n | meshctl setup relay", check=False)
    ana.sh(f"! systemctl is-active {RELAY}")
    print(ana.sh("echo y | meshctl setup relay"))
    assert ana.sh("meshctl setup relay --dry-run") == "No changes are needed.\n"


def test_an_outage_is_logged(community):
    community["luz"].sh("systemctl stop postfix; meshctl check", check=False)
    wait_for_events(community, "luz", f"health failed domain={LUZ}")
    numbers = community.mail.send(f"marta@{LUZ}")
    for line in ("queue list", f"trace {LUZ}"):
        community.wait_for_output("ana", f"meshctl --json {line}", f"marta@{LUZ}")
        schema.check(line, community["ana"].sh(f"meshctl --json {line}"))
    community["luz"].sh(f"systemctl stop meshd@{NET}")
    wait_for_events(community, "ana", "peer down member=luz")
    community["luz"].sh(f"systemctl start postfix meshd@{NET}")
    community.mail.wait(numbers)


@pytest.mark.essential  # the short run includes all steps up to this one
def test_a_failed_relay_leaves_dns(community):
    community.add_relay("rosa", 12, "luz")
    community.wait_for_relays("luz", ["ana", "rosa"])
    community["rosa"].sh(f"systemctl stop {RELAY}; meshctl check", check=False)
    community.wait_for_output("ana", "meshctl members", "relay (MTA down)")
    community.wait_for_relays("luz", ["ana"])
    wait_for_events(community, "ana", "relay withdrawn member=luz")
    community.wait_for_output("ana", "meshctl members luz", "Left out of DNS: rosa (via luz)")
    community.mail.deliver(f"marta@{LUZ}")
    scenario.nothing_was_lost(community)


def test_the_debug_log_follows_a_domain_from_home_to_relay(community):
    community["ana"].sh(f"meshctl trace marta@{LUZ}", check=False)
    luz, ana = (community[name].sh(f"grep debug: /var/log/meshd@{NET}.log") for name in ("luz", "ana"))
    card = r".* type=CARD author=luz .* version=(\d+)"
    assert set(re.findall(f"sent peer=ana {card}", luz)) & set(re.findall(f"received peer=luz {card}", ana))
    assert re.search(rf"card accepted author=luz .* added={LUZ}\n", ana)
    for job in (f"mx-lookup .*subject={LUZ}", "set-routes", "home-probe subject=", "sign-zone subject="):
        assert re.search(rf"job finished job={job}.* duration_ms=\d+ result=ok\n", ana), job
    assert "job=list-messages" in ana and "@" not in luz + ana


def test_a_full_disk_is_logged(community):
    ana = community["ana"]
    ana.sh(f"systemctl stop meshd@{NET}; cp -a /var/lib/meshd /tmp")
    ana.sh("mount -t tmpfs -o size=8m,mode=755 small /var/lib/meshd; cp -a /tmp/meshd /var/lib")
    ana.sh(f"systemctl start meshd@{NET}")
    ana.sh("cat /dev/zero >/var/lib/meshd/large", check=False)
    community.set_mx(SHOP, f"10 {community.mx('luz')}.")
    community.run("luz", f"meshctl domain add {SHOP}")
    wait_for_events(community, "ana", f"domain={SHOP}", "maps not written", "No space left on device")


def test_the_log_can_be_searched(community):
    lines = community["ana"].sh(f"meshctl log {SHOP}").splitlines()
    assert lines and all(SHOP in line for line in lines)


def test_restore_preserves_identity(community):
    luz, key_line = community["luz"], community.key_line("luz")
    luz.sh(f"meshctl backup /tmp/luz.tar; systemctl stop {UNITS}; rm -r /etc/meshd/{NET}")
    luz.sh(f"rm /var/lib/meshd/{NET}/events.log")  # already contains the event awaited below
    luz.sh("meshctl restore /tmp/luz.tar")
    assert luz.sh("meshctl key").strip() == key_line
    wait_for_events(community, "luz", "peer up member=ana")
