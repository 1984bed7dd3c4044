# SPDX-License-Identifier: GPL-3.0-or-later
"""Friend removal, on VPNs created by `meshctl init` and without a pool (SPEC 7.6).

luz runs a mail server and a relay. ana also relays for her.
"""

import re

import pytest

from tests.e2e.remedies.helpers import queue_at, send_through
from tests.e2e.remedies.test_reports import Clock
from tests.e2e.scenario import LUZ
from tests.support import smtp
from tests.support.community import INGRESS, SECONDS, Community
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK

CANARY = f"mesh-canary+queue@{LUZ}"


def set_mx(community, *relays):
    host = community.status("luz")["mx_label"]
    addresses = "".join(f"{host} 1 A {community[name].public}\n" for name in relays)
    community.set_zone(LUZ, f"@ 1 MX 50 {host}\n{addresses}")


def reply_of_ana(community):
    return smtp.rcpt(f"marta@{LUZ}", to=community["ana"].public, machine=community.external)


def wait_until_ana_defers(community):
    wait_until("ana defers new mail", lambda: reply_of_ana(community)[0] == "4", SECONDS, interval=1)


def stop_ingress_during_a_canary(community):
    """Stops luz's ingress between a canary's RCPT and DATA, which leaves the canary in ana's queue."""
    luz = community["luz"]
    with smtp.Session(community.member("luz", "ana")["vpn_address"], machine=luz) as session:
        for line in f"EHLO {smtp.HELO_NAME}", "MAIL FROM:<>", f"RCPT TO:<{CANARY}>":
            assert session.command(line).startswith("250")
        luz.sh(f"systemctl stop {INGRESS}")
        assert session.command("DATA").startswith("354") and session.command(".").startswith("250")


def queued_at_ana(community):
    return community.queue("ana").count(f"marta@{LUZ}")


def wait_until_delivered(community, count):
    def is_delivered():
        log = community["luz"].sh(f"cat /var/lib/meshd-ingress/{NET}/messages.log")
        lines = [line for line in log.splitlines() if f"marta@{LUZ}" in line]
        return queued_at_ana(community) == 0 and sum("delivered" in line for line in lines) == count

    wait_until("luz has the queued mail", is_delivered, SECONDS, interval=1)


def befriend_again(community):
    community.befriend("luz", "ana")
    wait_until("ana accepts mail again", lambda: reply_of_ana(community)[0] == "2", SECONDS, interval=1)


class Scenario:
    """The steps for either kind of VPN."""

    @pytest.fixture(scope="class")
    def community(self, build):
        community = Community(build, vpn="none")
        for number, name in enumerate(("luz", "ana"), 65):
            machine = community.add_machine(name, number, "none")
            machine.install(build)
            machine.sh(
                f"meshctl --net {NET} init --yes --name {name} --vpn {self.kind} "
                f"--public-address {machine.public} --test-networks {PUBLIC_NETWORK}"
            )
        community.befriend("luz", "ana")
        community["ana"].unconfigure_postfix()
        community.add_mailboxes("luz", LUZ, system_users=True)
        set_mx(community, "luz", "ana")
        community.run("luz", f"meshctl domain add {LUZ}")
        community.setup_relay("luz")
        community.setup_relay("ana")
        community.wait_until_mail_arrives("luz")
        return community

    def has_link(self, community, name):
        """Returns whether the peer's address is in any VPN file or the live WireGuard configuration."""
        (other,) = {"luz", "ana"} - {name}
        pattern = community.key_line(other).split()[3].replace(":", ".")
        line = f"{{ cat $(find /etc/{self.kind} -type f); wg show; }} 2>&1 | grep -c {pattern}"
        return community[name].sh(line, check=False).strip() != "0"

    def test_mutual_removal_while_home_is_down(self, community):
        stop_ingress_during_a_canary(community)
        queue_at(community, "ana", 3)
        output = community.run("luz", "meshctl friend remove ana")
        assert "still points to ana" in output and "meshctl dns" in output
        output = community.run("ana", "meshctl friend remove luz")
        assert "3 messages queued here for luz" in output and f"New mail for {LUZ} is now deferred" in output
        wait_until_ana_defers(community)
        assert all(reply_of_ana(community)[0] == "4" for _ in range(12))

    def test_the_queued_mail_arrives_after_restarts(self, community):
        community["ana"].sh(f"systemctl restart {self.unit} meshd@{NET}")
        text = community.wait_for_finding("ana", "former_friend_away")["text"]
        canaries = community.queue("ana").count(CANARY)  # luz's meshd may have added one of its own
        assert canaries > 0 and f"has {3 + canaries} messages queued" in text
        assert reply_of_ana(community)[0] == "4"
        community["luz"].sh(f"systemctl restart {self.unit} meshd@{NET} {INGRESS}")
        wait_until_delivered(community, 3)

    def test_status_fails_while_mx_points_to_former_friend(self, community):
        assert community["ana"].public in community.wait_for_finding("luz", "mx_addresses_wrong")["text"]
        assert community.status("luz")["state"] == "failing"

    def test_vpn_link_is_removed_automatically(self, community):
        assert self.has_link(community, "luz") and self.has_link(community, "ana")
        clock = Clock(community["ana"])
        clock.skip_until("ana has no route", lambda: "route deleted" in community["ana"].sh("meshctl log"))
        for name in ("luz", "ana"):
            wait_until(f"{name} has dropped the link", lambda: not self.has_link(community, name), 240)
            assert community.query(name, "friend list")["former"] == []
        community["ana"].sh(f"systemctl restart meshd@{NET}")

    @pytest.mark.remedy("friend_removed_us")
    def test_one_sided_removal_while_relay_is_offline(self, community):
        befriend_again(community)
        community["luz"].sh(f"systemctl stop {INGRESS}")
        queue_at(community, "ana", 2)
        community["ana"].sh(f"systemctl stop {self.unit} meshd@{NET}")
        community.run("luz", "meshctl friend remove ana")
        community["luz"].sh(f"systemctl start {INGRESS}")
        community["ana"].sh(f"systemctl start {self.unit} meshd@{NET}")
        remedy = community.wait_for_finding("ana", "friend_removed_us")["remedy"]
        wait_until_ana_defers(community)
        wait_until_delivered(community, 5)
        community.run("ana", fix_commands(remedy)[-1])
        assert "friend_removed_us" not in [each["code"] for each in community.findings("ana")]

    @pytest.mark.remedy("former_friend_away")
    def test_forwards_queued_mail_to_mx_on_request(self, community):
        befriend_again(community)
        community["luz"].sh(f"systemctl stop {self.unit}")
        send_through(community, "ana")
        community.run("ana", "meshctl friend remove luz")
        remedy = community.wait_for_finding("ana", "former_friend_away")["remedy"]
        forward = fix_commands(remedy)[-1]
        assert "would loop back" in community["ana"].sh(f"! {forward}")
        set_mx(community, "luz")
        output = community.wait_for_output("ana", forward, "Done.")
        flush = re.search(r"run:\n  (.*)", output)[1]
        wait_until("the mail has left", lambda: community["ana"].sh(flush) and not queued_at_ana(community))
        wait_until_delivered(community, 6)

    def test_vpn_link_always_expires_after_16_days(self, community):
        assert self.has_link(community, "ana")
        community["ana"].sh(
            f'sed -i "s/removed [-0-9]*/removed $(date -u -d -16days +%F)/" /etc/meshd/{NET}/friends'
        )
        wait_until("ana has dropped the link", lambda: not self.has_link(community, "ana"), SECONDS)

    def test_block_removes_vpn_link_immediately(self, community):
        community.run("luz", "meshctl friend remove ana")
        assert self.has_link(community, "luz")
        community.run("luz", "meshctl block ana")
        assert not self.has_link(community, "luz")


@pytest.mark.sandbox(seconds=300)
@pytest.mark.ordered
class TestTinc(Scenario):
    kind, unit = "tinc", f"tinc@{NET}"


@pytest.mark.sandbox(seconds=300)
@pytest.mark.ordered
class TestWireGuard(Scenario):
    kind, unit = "wireguard", f"wg-quick@{NET}"
