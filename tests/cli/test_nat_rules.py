# SPDX-License-Identifier: GPL-3.0-or-later
"""Finding the NAT rule that forwards port 25, among rules that the kernel has really loaded."""

import pytest

from tests.support import sandbox

pytestmark = pytest.mark.sandbox(seconds=20)

NETWORK = """
ip link add eth0 up type veth peer name uplink; ip link set uplink up
ip address add 203.0.113.22/24 dev eth0; ip address add 2001:db8::22/64 dev eth0 nodad
ip route add default via 203.0.113.1
ip tuntap add wg0 mode tun; ip link set wg0 up; ip address add 10.7.0.1/24 dev wg0
ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0
"""
TABLE = """table inet old {
    set mail { type inet_service; counter; elements = { 21, 22, 23, 25 comment "smtp", 465, 587, 993 }; }
    set web { type inet_service; elements = { 80, 443 }; }
    map homes { type inet_service : ipv4_addr; elements = { 21 : 172.17.0.2, 25 : 10.7.0.2 }; }
    chain tunnel { dnat ip to 10.7.0.2; }
    chain pre { type nat hook prerouting priority dstnat; %s; }
}"""
DNAT, NFT_DNAT = "-j DNAT --to-destination 10.7.0.2", "dnat ip to 10.7.0.2"


@pytest.fixture(scope="module", autouse=True)
def network():
    sandbox.run("sh", "-ec", NETWORK)


@pytest.fixture
def forwarding_rules(build):
    code = f"share={build.share} public4=203.0.113.22; . $share/lib.sh; . $share/firewall.sh"

    def run(domains="luz.example"):
        return sandbox.run("sh", "-euc", f"domains={domains} {code}; forwarding_rules 25").stdout.splitlines()

    yield run
    sandbox.run("sh", "-ec", "nft flush ruleset; iptables-legacy -t nat -F; ip6tables-legacy -t nat -F")


@pytest.mark.parametrize(
    "rule",
    [
        f'iifname "eth0" tcp dport 25 counter {NFT_DNAT}:2525 comment "no udp dport 53"',
        f'iifname "eth*" fib daddr type local tcp dport {{ 25, 993 }} {NFT_DNAT}',
        f"ip daddr 203.0.113.0/24 tcp dport 23-1024 {NFT_DNAT}",
        f"meta l4proto {{ tcp, udp }} th dport @mail {NFT_DNAT}",
        f"ip saddr != 10.7.0.0/24 tcp dport != {{ 22, 655 }} {NFT_DNAT}",
        f"tcp dport > 22 {NFT_DNAT}",
        "dnat ip to tcp dport map @homes",
        "dnat ip to ip daddr . tcp dport map { 203.0.113.22 . 25 : 10.7.0.2 . 25 }",
        f"meta l4proto . th dport {{ tcp . 25 }} {NFT_DNAT}",
        "tcp dport 25 dnat ip6 to [fd07::2]:25",
        "tcp dport 25 redirect to :2525",
    ],
)
def test_names_an_nftables_rule(forwarding_rules, rule):
    sandbox.run("nft", TABLE % rule)
    assert forwarding_rules() == [f"nft: {rule}"]


@pytest.mark.parametrize(
    "rules",
    [
        "tcp dport 22 return; udp dport 1-1024 accept; ip saddr 192.0.2.1 accept; jump tunnel",
        "iifname vmap { wg0 : accept, eth0 : goto tunnel }",
    ],
)
def test_follows_other_chains(forwarding_rules, rules):
    sandbox.run("nft", TABLE % rules)
    assert forwarding_rules() == [f"nft: {NFT_DNAT}"]


@pytest.mark.parametrize(
    "rules",
    [
        f"tcp dport {{ 250, 2525, 26-1024 }} {NFT_DNAT}:25",
        "tcp dport @web jump tunnel; tcp dport != @mail jump tunnel; udp dport 25 jump tunnel",
        "tcp dport 25 accept; jump tunnel",
        "meta l4proto . th dport { udp . 25, tcp . 993 } jump tunnel",
        "iifname wg0 jump tunnel; ip daddr 203.0.113.23 jump tunnel",
        "tcp dport 25 dnat ip to 172.17.0.2:25",
        "dnat ip to tcp dport map { 25 : 172.17.0.2 . 25, 993 : 10.7.0.2 . 993 }",
        "tcp dport { 25, 2525 } redirect to :25",
    ],
)
def test_ignores_harmless_nftables_rules(forwarding_rules, rules):
    sandbox.run("nft", TABLE % rules)
    assert forwarding_rules() == []


@pytest.mark.parametrize(
    "program, rule",
    [
        ("iptables", f"-i eth0 -p tcp -m tcp --dport 25 {DNAT}"),
        ("iptables", f"! -i wg0 -p tcp -m multiport ! --dports 22,655 {DNAT}"),
        ("iptables", "-p tcp -m tcp --dport 25 -j REDIRECT --to-ports 2525"),
        ("iptables-legacy", f"-i eth+ -p tcp -m multiport --dports 993,23:80 {DNAT}"),
        ("iptables-legacy", f"-d 203.0.113.22/32 {DNAT}"),
        ("ip6tables", "-d 2001:db8::22/128 -j DNAT --to-destination fd07::2"),
        ("ip6tables-legacy", "-p tcp -m tcp --dport 25 -j DNAT --to-destination [fd07::2]:25"),
    ],
)
def test_names_an_iptables_rule_until_the_port_is_exempt(forwarding_rules, program, rule):
    sandbox.run(program, *f"-t nat -A PREROUTING {rule}".split())
    assert forwarding_rules() == [f"{program}: -A PREROUTING {rule}"]
    sandbox.run(program, *"-t nat -I PREROUTING -p tcp --dport 25 -j ACCEPT".split())
    assert forwarding_rules() == []


@pytest.mark.parametrize(
    "rule",
    [
        f"-p udp {DNAT}",
        f"-p tcp -m multiport --dports 465,993 {DNAT}",
        f"-p tcp -m multiport ! --dports 22,25 {DNAT}",
        "! -i docker0 -p tcp --dport 25 -j DNAT --to-destination 172.17.0.2:25",
    ],
)
def test_ignores_harmless_iptables_rules(forwarding_rules, rule):
    sandbox.run(*f"iptables -t nat -A PREROUTING {rule}".split())
    assert forwarding_rules() == []


def test_names_a_rule_for_a_container_on_a_machine_without_mailboxes(forwarding_rules):
    rule = "tcp dport 25 dnat ip to 172.17.0.2"
    sandbox.run("nft", TABLE % rule)
    assert forwarding_rules(domains="") == [f"nft: {rule}"]
