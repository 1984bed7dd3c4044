# SPDX-License-Identifier: GPL-3.0-or-later
"""Mail on real-world networks: dynamic addresses, IPv6 only, and a VPN with /32 addresses."""

import pytest

from tests.e2e.operator import is_tolerated
from tests.e2e.scenario import LUZ, wait_for_pool
from tests.support import smtp
from tests.support.community import RELAY, SECONDS, Community
from tests.support.machine import Machine
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, POOL, RESOLVER6, add_address, attach

DYNAMIC_ZONE, ROSA_HOST = "dyn.example", "rosa.dyn.example"


def ana_relays_and_publishes(community):
    community.setup_relay("ana")
    records = community.setup_publisher("ana", "nsd")
    if f"{POOL}. NS" not in records:  # a lookup has timed out
        records = community.wait_for_output("ana", "meshctl setup publisher --yes", f"{POOL}. NS")
    wait_for_pool(community, "ana")
    community.delegate("ana")
    return records


def luz_gets_mail(community, *relays):
    community.host_domains("luz", LUZ)
    community.befriend("luz", *relays)
    community.set_mx(LUZ, f"10 {community.mx('luz')}.")
    community.run("luz", f"meshctl domain add {LUZ}")
    community.wait_for_relays("luz", list(relays))
    community.mail.deliver(f"marta@{LUZ}")


@pytest.mark.sandbox(seconds=300)
@pytest.mark.ordered
class TestAddresses:
    """ana is dual-stack. luz, the home, is IPv6-only. rosa is a dual-stack relay behind NAT."""

    @pytest.fixture(scope="class")
    def community(self, build):
        community = Community(build, vpn="none")
        community.enable_ipv6()
        add_address(community.add_machine("ana", 11, "none"), "wan", "2001:db8::11")
        community.init("ana", "--vpn wireguard")
        community.records = ana_relays_and_publishes(community)
        return community

    def test_ipv6_only_home_receives_mail(self, community):
        luz = community.add_machine("luz", 21, "none")
        luz.sh("ip -4 address flush dev wan")
        add_address(luz, "wan", "2001:db8::21")
        luz.write("/etc/resolv.conf", f"nameserver {RESOLVER6}\n")
        luz.sh(
            "nft add table inet own; nft 'add chain inet own input { type filter hook input priority 0; }'"
        )
        luz.sh("nft add rule inet own input iifname wan udp dport 655 ct state new drop")  # luz must initiate
        community.init("luz", "--vpn wireguard")
        luz_gets_mail(community, "ana")
        wait_until("luz logs the sender's IPv4 address", lambda: EXTERNAL in luz.read("/var/log/mail.log"))
        assert "AAAA 2001:db8::11" in community.records

    def test_ipv6_only_host_cannot_relay(self, community):
        assert "only IPv6" in community["luz"].sh("meshctl setup relay --yes", check=False)

    @pytest.mark.remedy("public_address_unknown")
    def test_auto_address_is_not_guessed(self, community):
        """rosa's only link uses IPv6, so no peer sees her IPv4 address."""
        rosa = community.add_machine("rosa", 12, "none")
        rosa.router = Router(rosa)
        rosa.router.forward(25, 655)
        attach(rosa, "wan", "2001:db8::12")
        community.init("rosa", "--vpn wireguard --public-address auto --relay yes")
        community.befriend("rosa", "luz")
        assert "public_address NAME" in community.wait_for_finding("rosa", "public_address_unknown")["remedy"]
        community.set_zone(DYNAMIC_ZONE, "rosa A 192.168.1.2")
        community.run("rosa", f"meshctl config set public_address {ROSA_HOST}")

    @pytest.mark.remedy("public_host_unresolved")
    def test_public_address_tracks_host_name(self, community):
        rosa = community["rosa"]
        assert ROSA_HOST in community.wait_for_finding("rosa", "public_host_unresolved")["remedy"]
        community.set_zone(DYNAMIC_ZONE, f"rosa A {rosa.public}\nrosa AAAA 2001:db8::12")
        community.befriend("rosa", "ana")
        # Setup fails while only her IPv6 address is known.
        wait_until("rosa has looked it up", lambda: community.status("rosa").get("public_address"), SECONDS)
        community.setup_relay("rosa")
        community.wait_for_relays("luz", ["ana", "rosa"])

    def test_server_behind_nat_recognizes_its_old_mx(self, community):
        """rosa adds a mail server. Her router does not support hairpin NAT."""
        community["rosa"].sh("postconf -F smtp/inet/service=26")
        community.host_domains("rosa", "rosa.example")
        community.set_mx("rosa.example", "10 mail", f"50 {community.mx('rosa')}.")
        community.run("rosa", "meshctl setup home localhost 26 --yes; meshctl domain add rosa.example")
        community.wait_until_mail_arrives("rosa")

    def test_ipv6_only_home_verifies_publisher_from_inbound_mail(self, community):
        """No other member probes ana's IPv4 address."""

        def is_verified_by_mail():
            assert all(map(is_tolerated, community.findings("luz")))
            paths = community.status("luz")["relay_paths"]
            return [path["name"] for path in paths if "outside_mail_age_s" in path] == ["ana"]

        wait_until("luz's status counts the mail through ana", is_verified_by_mail, SECONDS, interval=1)
        community.mail.deliver(f"marta@{LUZ}")

    def test_withdraws_reassigned_address(self, community):
        """The new owner rejects every sender without identifying itself. Only one of two relays fails."""
        rosa, lost = community["rosa"], community["rosa"].public
        heir = Machine("heir", "mail.heir.example")
        heir.sh("postconf -e smtpd_delay_reject=no smtpd_sender_restrictions=reject; systemctl start postfix")
        rosa.router.change_address("203.0.113.112")
        attach(heir, "wan", lost)
        community.wait_for_relays("luz", ["ana"])
        community.registrar.sh("systemctl restart unbound")  # instead of waiting for the TTL
        community.mail.deliver(*[f"marta@{LUZ}"] * 6)

    def test_the_new_address_is_published(self, community):
        community.set_zone(DYNAMIC_ZONE, f"rosa A {community['rosa'].public}\nrosa AAAA 2001:db8::12")
        community.wait_for_relays("luz", ["ana", "rosa"])
        community["ana"].sh(f"systemctl stop {RELAY}")
        community.mail.deliver(f"pepe@{LUZ}")

    def test_auto_address_tracks_interface(self, community):
        luz = community["luz"]
        community.run("luz", "meshctl config set public_address auto")
        luz.sh("ip address del 2001:db8::21/64 dev wan")
        add_address(luz, "wan", "2001:db8::121")
        wait_until(
            "ana knows it", lambda: community.member("ana", "luz").get("public6") == "2001:db8::121", SECONDS
        )
        community.mail.deliver(f"marta@{LUZ}")


@pytest.mark.sandbox(seconds=90)
@pytest.mark.ordered
class TestSingleAddresses:
    """An unmanaged WireGuard VPN laid out like Tailscale: /32 addresses and routes in table 52."""

    ADDRESSES = {"ana": "100.101.7.11", "luz": "100.88.200.21"}

    @pytest.fixture(scope="class")
    def community(self, build):
        community = Community(build, vpn="none")
        machines = [community.add_machine("ana", 11, "none"), community.add_machine("luz", 21, "none")]
        for machine in machines:
            machine.vpn = self.ADDRESSES[machine.name]
            machine.wireguard_key = machine.sh("umask 077; wg genkey | tee /etc/wg.key | wg pubkey").strip()
        for machine, peer in (machines, machines[::-1]):
            machine.sh(
                "wireguard-go ts0 </dev/null >/dev/null 2>&1 && "
                f"wg set ts0 listen-port 41641 private-key /etc/wg.key peer {peer.wireguard_key} "
                f"allowed-ips {peer.vpn}/32 endpoint {peer.public}:41641 && "
                f"ip address add {machine.vpn}/32 dev ts0 && ip link set ts0 up && "
                f"ip route add {peer.vpn} dev ts0 table 52 && ip rule add pref 5270 lookup 52"
            )
        return community

    def test_init_finds_the_address(self, community):
        for name, address in self.ADDRESSES.items():
            community.init(name)
            assert community.key_line(name).split()[3:5] == [address, "10655"]

    def test_mail_arrives(self, community):
        ana_relays_and_publishes(community)
        luz_gets_mail(community, "ana")
        community.wait_until_mail_arrives("luz")

    def test_a_friend_cannot_relay_from_the_vpn(self, community):
        assert smtp.rcpt("nico@outside.example", to=community["ana"].vpn, machine=community["luz"])[0] == "4"
