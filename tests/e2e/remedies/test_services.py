# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for services that have stopped or are misconfigured."""

import json
import re

import pytest

from tests.e2e.remedies.helpers import queue_at, enable_firewall, send_through, wait_until_rosa_is_unreachable
from tests.e2e.scenario import LUZ
from tests.support import sandbox
from tests.support.build import SOURCE
from tests.support.prometheus import Prometheus
from tests.support.sandbox import wait_until
from tests.support.world import NET

pytestmark = [pytest.mark.sandbox(seconds=380), pytest.mark.usefixtures("fast_clock")]


@pytest.mark.remedy("mta_down")
def test_mta_stopped(community, operator):
    community["luz"].sh("systemctl stop postfix")
    operator.repair("luz")


def test_status_says_when_relays_queue_if_postfix_listens_without_greeting(community):
    luz = community["luz"]
    luz.sh("cp /etc/postfix/main.cf /tmp; postconf -e smtpd_relay_restrictions=permit_mynetworks")
    luz.sh("postconf -X smtpd_recipient_restrictions; systemctl reload postfix")  # smtpd exits at startup
    sent = community.mail.send(f"marta@{LUZ}")
    community.wait_for_status("luz", "accepts connections but")
    screen = " ".join(luz.sh("meshctl status", check=False).split())
    assert "for ten minutes" in screen and "mail server's log" in screen
    assert "marta@" in community.external.sh("postqueue -j")
    luz.sh("cp /tmp/main.cf /etc/postfix; systemctl restart postfix")
    community.mail.wait(sent)


def run_cron_line(machine):
    """Runs the monitoring guide's cron job. Returns the file that the node exporter would read."""
    guide = sandbox.read(SOURCE / "doc/how-to/monitoring.md")
    command, directory = re.search(r"\* root (cd (\S+) .*)", guide).groups()
    machine.sh(f"mkdir -p {directory}; {command}", check=False)
    return machine.read(f"{directory}/meshd.prom")


def test_prometheus_raises_an_alert_and_has_data_for_the_whole_dashboard(community):
    luz = community["luz"]
    luz.sh(f"systemctl enable --now meshd-web@{NET}")
    with Prometheus(luz) as prometheus:
        prometheus.wait_for_series('meshd_domain_state{state="verified"} == 1')
        send_through(community, "ana")
        prometheus.wait_for_series('meshd_relay_messages{relay="ana"} > 0')
        page = luz.sh("curl -fsS http://127.0.0.1:10656/details")
        assert "class='messages'" in page and "class='canaries'" in page

        luz.sh("systemctl stop postfix")
        queue_at(community, "ana")
        assert prometheus.wait_for_alert("MeshdDomainBroken")["domain"] == LUZ
        luz.sh("curl -fsS http://127.0.0.1:10656/metrics | promtool check metrics")
        for panel in json.loads(sandbox.read(SOURCE / "doc/grafana.json"))["panels"]:
            for target in panel["targets"]:
                prometheus.wait_for_series(target["expr"].replace("$instance", ".*"))

        assert "meshd_domain_state{" in run_cron_line(luz)
        luz.sh(f"systemctl stop meshd@{NET}")
        assert run_cron_line(luz) == "meshd_up 0\n"
        prometheus.wait_for_alert("MeshdDown")
    luz.sh(f"systemctl start postfix meshd@{NET}")
    community.wait_until_mail_arrives("luz")


@pytest.mark.remedy("listen_failed", "doctor:port_in_use")
def test_meshd_port_in_use(community, operator):
    luz = community["luz"]
    listen = f"import socket, time; server = socket.create_server(('{luz.vpn}', 10655)); time.sleep(9999)"
    luz.sh(f'systemctl stop meshd@{NET}; setsid /usr/bin/python3 -c "{listen}" </dev/null >/dev/null 2>&1 &')
    wait_until("the other program listens", lambda: luz.sh("ss -Hlnt 'sport = :10655'"))
    luz.sh(f"systemctl start meshd@{NET}")
    operator.repair("luz")


@pytest.mark.remedy("draining")
def test_the_relay_is_draining(community, operator):
    community.run("ana", "meshctl drain")
    operator.repair("ana")


@pytest.mark.remedy("home_unreachable", "doctor:firewall_blocks")
def test_a_firewall_blocks_one_relay(community, operator):
    enable_firewall(community["luz"], "tcp dport 10655", f"ip saddr {community['ana'].vpn}")
    operator.repair("luz")
    community["luz"].sh("nft flush ruleset")


@pytest.mark.remedy("home_unreachable", "doctor:firewall_blocks")
def test_a_firewall_blocks_the_ingress_port(community, operator):
    enable_firewall(community["luz"], "tcp dport { 25, 10655 }")
    operator.repair("luz")
    community["luz"].sh("nft flush ruleset")


@pytest.mark.remedy("home_unreachable")
def test_a_firewall_redirects_the_ingress_port_to_the_mta(community, operator):
    luz = community["luz"]
    luz.run("nft", "add table ip nat; add chain ip nat in { type nat hook prerouting priority -100; }")
    luz.run("nft", "add rule ip nat in tcp dport 2525 redirect to 25")
    operator.add_manual_step("home_unreachable", lambda _: luz.sh("nft flush ruleset"))
    operator.repair("luz")


@pytest.mark.remedy("mta_no_postmaster")
def test_mta_rejects_postmaster(community, operator):
    luz = community["luz"]
    luz.sh("sed -i.before /^postmaster/d /etc/postfix/boxes; systemctl restart postfix")
    restore = "mv /etc/postfix/boxes.before /etc/postfix/boxes; systemctl restart postfix"
    operator.add_manual_step("mta_no_postmaster", lambda _: luz.sh(restore))
    operator.repair("luz")


@pytest.mark.remedy("config_invalid")
def test_meshd_cannot_read_a_file(community, operator):
    """meshd keeps using the last good copy, even after a restart."""
    friends = f"/etc/meshd/{NET}/friends"
    community["luz"].sh(f"chown root:root {friends}; chmod 600 {friends}; systemctl restart meshd@{NET}")
    community.wait_until_mail_arrives("luz")
    operator.repair("luz")


@pytest.mark.remedy("port25_unreachable", "doctor:firewall_blocks")
def test_a_firewall_blocks_port_25_of_a_relay(community, operator):
    """It is reported once rosa has been a relay for five minutes, so this test comes last."""
    enable_firewall(community["rosa"], f"iifname {NET}")
    wait_until_rosa_is_unreachable(community)
    operator.repair("rosa")
