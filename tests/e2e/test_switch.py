# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows doc/how-to/switch.md from three working setups, while a real sender keeps writing to each.

luz.example     vps forwards ports 25 and 993 through a WireGuard tunnel, which carries all of luz's traffic
tienda.example  is hosted by a provider, and moves to luz
sol.example     HAProxy on the machine "proxy" forwards the same ports to sol, with the PROXY protocol
"""

import concurrent.futures
import re
import threading

import pytest

from tests.e2e.operator import doctor_findings
from tests.support import dns_table, smtp
from tests.support.build import SOURCE
from tests.support.community import SECONDS, Community
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK

pytestmark = [pytest.mark.sandbox(seconds=240), pytest.mark.ordered]

LUZ, TIENDA, SOL = DOMAINS = "luz.example", "tienda.example", "sol.example"
IMAP_PORT = 993
DNAT = f"-A PREROUTING -i wan -p tcp -m multiport --dports 25,{IMAP_PORT} -j DNAT --to-destination 10.7.0.2"
PROBES_SKIP_TUNNEL = "pref 1 ipproto tcp dport 25 lookup main"
HAPROXY = "global\n  maxconn 50\ndefaults\n  timeout connect 5s\n  timeout client 1m\n  timeout server 1m\n"


def documented(start):
    """Returns the guide's command that begins with `start`."""
    return re.search(rf"^\w+# ({start}.*)", (SOURCE / "doc/how-to/switch.md").read_text(), re.M)[1]


def start_tunnel(home, vps):
    keys = {machine: machine.sh("wg genkey").strip() for machine in (home, vps)}
    for machine, peer, number, routing in (
        (vps, home, 1, "AllowedIPs = 10.7.0.2/32"),
        (home, vps, 2, f"AllowedIPs = 0.0.0.0/0\nEndpoint = {vps.public}:51820\nPersistentKeepalive = 5"),
    ):
        machine.write(
            "/etc/wireguard/wg0.conf",
            f"[Interface]\nPrivateKey = {keys[machine]}\nAddress = 10.7.0.{number}/24\nListenPort = 51820\n"
            f"[Peer]\nPublicKey = {peer.run('wg', 'pubkey', input=keys[peer])}{routing}\n",
            0o600,
        )
        machine.sh("systemctl start wg-quick@wg0")
    vps.sh(f"sysctl net.ipv4.ip_forward=1 && iptables -t nat {DNAT}")
    vps.sh("iptables -t nat -A POSTROUTING -s 10.7.0.0/24 -o wan -j MASQUERADE")


def run_haproxy(community, *ports):
    home = community["sol"].public
    listeners = (f"listen p{port}\n  bind :{port}\n  server sol {home}:{port} send-proxy\n" for port in ports)
    community["proxy"].write("/etc/haproxy/haproxy.cfg", HAPROXY + "".join(listeners))
    community["proxy"].sh("systemctl restart haproxy")


@pytest.fixture(scope="module")
def community(build):
    community = Community(build)
    luz, vps, sol, proxy, _ = (
        community.add_machine(name, number, "none")
        for number, name in enumerate(("luz", "vps", "sol", "proxy", "provider"), start=21)
    )
    proxy.add_packages("haproxy")
    for home, front, domain in (luz, vps, LUZ), (sol, proxy, SOL):
        home.install(build)
        home.sh(f"postconf -M '{IMAP_PORT}/inet={IMAP_PORT} inet n - n - - smtpd'")  # any greeting will do
        home.sh("postconf -e smtpd_relay_restrictions=reject_unauth_destination")
        front.install(build)
        front.unconfigure_postfix()
        community.set_zone(domain, f"@ MX 10 mail\nmail A {front.public}")
    sol.sh("postconf -e smtpd_upstream_proxy_protocol=haproxy")
    community.add_mailboxes("luz", LUZ, TIENDA)
    community.add_mailboxes("sol", SOL)
    community.host_domains("provider", TIENDA)
    Router(luz)
    start_tunnel(luz, vps)
    run_haproxy(community, 25, IMAP_PORT)
    community.mail.deliver(*(f"marta@{domain}" for domain in DOMAINS))
    return community


def imap_greeting(community, front):
    return smtp.converse(to=community[front].public, port=IMAP_PORT, machine=community.external)[0]


@pytest.fixture(scope="module", autouse=True)
def stop_traffic(community):
    """Keeps sending mail and using the tunnel's other port, until the function that it returns is called."""
    is_stopped = threading.Event()

    def run():
        while not is_stopped.wait(5):
            community.mail.send(*(f"marta@{domain}" for domain in DOMAINS))
            assert LUZ in imap_greeting(community, "vps")

    def stop():
        is_stopped.set()
        traffic.result()

    with concurrent.futures.ThreadPoolExecutor() as executor:
        traffic = executor.submit(run)
        yield stop
        is_stopped.set()


def set_up(community, name, command, address="''"):
    options = f"--yes --name {name} --vpn tinc --public-address {address} --test-networks {PUBLIC_NETWORK}"
    return community[name].sh(f"meshctl --net {NET} {command} {options}", check=command == "init")


def set_up_relay(community, name):
    return set_up(community, name, "setup relay", community[name].public)


def follow_dns(community, home, domain, mx_state):
    """Waits until the list of records has an MX row in this state, then makes all of its changes."""

    def read():
        screen = community[home].sh(documented("meshctl dns").replace(LUZ, domain))
        assert (mx_state, "MX") in [(row.state, row.type) for row in dns_table.rows(screen, domain)], screen
        return screen

    screen = wait_until(f"an MX record for {domain} is marked {mx_state}", read, SECONDS, interval=3)
    community.set_zone(domain, dns_table.apply(community.zones[domain], screen, domain))


def add_domain(community, home, relay, domain):
    def is_routed():
        community.check(home)
        return re.search(rf"{domain} .*active", community[relay].sh(documented("meshctl route")))

    community.run(home, documented("meshctl domain add").replace(LUZ, domain))
    follow_dns(community, home, domain, "missing")
    wait_until(f"{relay} routes {domain}", is_routed, SECONDS, interval=3)


def test_setup_names_the_nat_rule_and_continues(community):
    screen = set_up_relay(community, "vps")
    assert DNAT in screen and "Done." in screen and "allow port 25" not in screen, screen
    set_up(community, "luz", "init")
    community.befriend("luz", "vps")


def test_the_relay_gets_its_route_while_probes_are_forwarded_back_home(community):
    community["luz"].sh(f"ip rule add {PROBES_SKIP_TUNNEL}")
    community.wait_for_output("luz", "meshctl members", "connected relay")
    add_domain(community, "luz", "vps", LUZ)
    community.wait_for_finding("luz", "relay_unreached")
    assert "own-server" in community["luz"].sh("meshctl log")


def test_a_probe_inside_the_tunnel_leaves_the_relay_untested(community):
    """SPEC 11.3"""
    community["luz"].sh(f"ip rule delete {PROBES_SKIP_TUNNEL}")
    community.check("luz")
    community.wait_for_status("luz", "waiting for its first message")
    assert "internal" in community["luz"].sh("meshctl log").rpartition("own-server")[2]
    assert not dns_table.follow(community, community["luz"])


@pytest.mark.remedy("doctor:port25_forwarded")
def test_mail_reaches_the_relay_once_port_25_is_out_of_the_rule(community):
    (finding,) = doctor_findings(community, "vps")
    assert finding.code == "doctor:port25_forwarded" and DNAT in finding.text
    assert LUZ in community["vps"].sh(finding.command)
    community["vps"].sh(documented("iptables"))
    community["vps"].sh("iptables -A FORWARD -i wan -p tcp --syn --dport 25")  # only counts
    community.wait_until_mail_arrives("luz")
    assert not doctor_findings(community, "vps") and not doctor_findings(community, "luz")


def test_status_lists_the_provider_once_the_relay_comes_first(community):
    add_domain(community, "luz", "vps", TIENDA)
    community.wait_until_mail_arrives("luz")
    missing = community["luz"].sh("meshctl status").partition("Still missing")[2]
    assert f"mail.{TIENDA}" in missing and f"mail.{LUZ}" not in missing, missing


def test_haproxy_gives_up_only_port_25(community):
    screen = set_up_relay(community, "proxy")
    assert "TCP proxy (haproxy)" in screen and "Done." not in screen, screen
    run_haproxy(community, IMAP_PORT)
    assert "Done." in set_up_relay(community, "proxy")
    set_up(community, "sol", "init")
    community.befriend("sol", "proxy")
    community["sol"].sh(documented("meshctl setup home") + " --yes")
    add_domain(community, "sol", "proxy", SOL)
    community.wait_until_mail_arrives("sol")
    assert SOL in imap_greeting(community, "proxy")


def test_the_providers_mx_is_removed(community):
    follow_dns(community, "luz", TIENDA, "remove")
    wait_until("the old MX has expired", lambda: len(community.dig(TIENDA, "MX")) == 1, SECONDS, interval=1)
    assert "old MX" not in community["luz"].sh(documented("meshctl check"))


def test_the_relays_queue_new_mail_and_the_old_paths_get_none(community, stop_traffic):
    mail = community.mail
    stop_traffic()
    mail.wait(mail.sent)
    for home in "luz", "sol":
        community[home].sh("systemctl stop postfix")
    numbers = mail.send(*(f"pepe@{domain}" for domain in DOMAINS))
    mail.wait_until_relayed()
    queued = community.queue("vps") + community.queue("proxy")
    assert all(f"pepe@{domain}" in queued for domain in DOMAINS), queued
    for home in "luz", "sol":
        community[home].sh("systemctl start postfix")
    mail.wait(numbers)
    assert [mail.delivered()[number] for number in numbers] == [["luz/pepe"], ["luz/pepe"], ["sol/pepe"]]
    assert "[0:0] -A FORWARD" in community["vps"].sh("iptables-save -c")
