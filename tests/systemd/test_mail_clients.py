# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows doc/how-to/mail-clients.md, with its commands and the installed example files.

home  runs Debian's Dovecot, Postfix and fail2ban behind NAT, and a web server behind DNAT like a container
vps   is its relay

Both run ufw.
"""

import http.client
import imaplib
import smtplib
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.package.member import SECONDS, Member, step
from tests.package.system import add_unpacked, allow_network_sysctls, clear_host_config
from tests.support import dns_table, dnssec, sandbox
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, World, add_address

pytestmark = [pytest.mark.sandbox(seconds=150), pytest.mark.ordered]

MARTA, PASSWORD = "marta@home.example", "only-for-this-test"
VPS, PHONE, GUESSER = "203.0.113.22", "203.0.113.77", "203.0.113.66"
TUNNEL_HOME = "10.109.0.2"
CONF, RULES = "/etc/wireguard/clients.conf", "/etc/wireguard/clients.nft"
KEY, CERTIFICATE = "/etc/dovecot/private/dovecot.key", "/etc/dovecot/private/dovecot.pem"
DOVECOT = """log_path = /var/log/dovecot.log
service auth {
  unix_listener /var/spool/postfix/private/auth {
    user = postfix
  }
}
"""
SUBMISSION = "587/inet=587 inet n - y - - smtpd -o smtpd_sasl_auth_enable=yes"
# Debian 13's stock filter does not recognize the log lines of Dovecot 2.4.
JAILS = """[sshd]
enabled = false
[dovecot]
enabled = true
backend = polling
filter =
failregex = auth failed.* rip=<ADDR>,
logpath = /var/log/dovecot.log
banaction = nftables
maxretry = 1
"""
CONTAINER = """set -e
ip netns add web
ip link add web up type veth peer eth0 netns web
ip address add 172.17.0.1/16 dev web
ip -n web address add 172.17.0.2/16 dev eth0
ip -n web link set eth0 up
ip -n web route add default via 172.17.0.1
sysctl -q net.ipv4.ip_forward=1
iptables -t nat -A PREROUTING -p tcp --dport 80 -j DNAT --to 172.17.0.2
iptables -I FORWARD -o web -j ACCEPT
head -c 1000000 /dev/zero >/srv/page
systemd-run -u web ip netns exec web /usr/bin/python3 -m http.server -d /srv 80
"""


def prepare(root):
    clear_host_config(root)
    allow_network_sysctls(root)
    for package in ("ufw", "fail2ban"):
        add_unpacked(root, package)


class Vps(Member):
    def start_server(self):
        self.unconfigure_postfix()


class Home(Member):
    def connect(self):
        sandbox.run("ip", "link", "delete", "wan-home-r", check=False)  # the router of the previous boot
        super().connect()
        Router(self)

    def start_server(self):
        self.sh(f"rm -f {KEY} {CERTIFICATE}")
        self.sh(f"openssl req -x509 -newkey rsa -nodes -subj /CN=imap -keyout {KEY} -out {CERTIFICATE}")
        self.write("/etc/dovecot/local.conf", DOVECOT)
        self.write("/etc/fail2ban/jail.local", JAILS)
        self.run("chpasswd", input=f"marta:{PASSWORD}\n")
        self.sh("postconf -e home_mailbox= smtpd_sasl_type=dovecot smtpd_sasl_path=private/auth")
        self.sh(f"postconf -e smtpd_tls_security_level=may smtpd_tls_chain_files={KEY},{CERTIFICATE}")
        self.run("postconf", "-M", SUBMISSION)
        self.restart_postfix()
        self.sh("touch /var/log/dovecot.log; systemctl enable --now postfix dovecot fail2ban")


def join(world, build):
    """Makes the VPS the home's relay."""
    vps, home = world.members["vps"], world.members["home"]
    for member, address in ((vps, VPS), (home, "")):
        member.log_in()
        member.install(build)
        member.sh("cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw")
        member.sh("ufw allow 25,655,2525,10655/tcp && ufw allow 655/udp")
        member.sh("ufw --force enable && systemctl enable ufw")  # as its package does
        member.type(f"meshctl init --yes --name {member.name} --vpn tinc --public-address '{address}'")
    vps.run("meshctl", "friend", "add", "--deny", home.key_line)
    home.run("meshctl", "friend", "add", "--allow", vps.key_line)
    vps.type("meshctl setup relay", "Done.")
    world.set_zone(home.domain, f"mail A {home.public}")
    home.type(f"meshctl domain add {home.domain}")
    home.type_until("meshctl status", "meshctl dns")
    dns_table.follow(world, home)
    home.type("meshctl check")


@pytest.fixture(scope="module")
def world(build):
    world = World()
    dnssec.sign_world(world)
    for address in (PHONE, GUESSER):
        add_address(world.external, "wan", address)
    state = "wg; ip rule; journalctl -n 40; tail /var/log/dovecot.log /var/log/fail2ban.log"
    sandbox.on_failure(lambda: "".join(each.sh(state, check=False) for each in world.members.values()))
    try:
        Vps(world, "vps", 22, "/", prepare=prepare)
        Home(world, "home", 21, "/", prepare=prepare)
        join(world, build)
        yield world
    finally:
        for member in world.members.values():
            member.shut_down()


@pytest.fixture
def home(world):
    return world.members["home"]


@pytest.fixture
def vps(world):
    return world.members["vps"]


def follow(world, title):
    """Runs a section's commands for an installation from source. Returns each machine's last output."""
    return {
        name: world.members[name].sh(line.replace("/usr/share", "/usr/local/share"))
        for name, line in step(f"### {title}", "doc/how-to/mail-clients.md")
    }


def edit(machine, path, replacements):
    text = machine.read(path)
    for old, new in replacements.items():
        assert old in text
        text = text.replace(old, new)
    machine.write(path, text)


def connects(machine, source=PHONE, to=VPS, port=993):
    with machine.network(), socket.socket() as client:
        client.bind((source, 0))
        client.settimeout(2)
        return client.connect_ex((to, port)) == 0


def wait_until_open(world, port=993):
    wait_until(f"port {port} is forwarded", lambda: connects(world.external, port=port), SECONDS)


class Imap(imaplib.IMAP4_SSL):
    def __init__(self, world, source):
        self._source = source
        with world.external.network():
            super().__init__(VPS, timeout=SECONDS)

    def _create_socket(self, timeout):
        connection = socket.create_connection((self.host, self.port), timeout, (self._source, 0))
        return self.ssl_context.wrap_socket(connection)


def receive_and_read(world):
    """A message arrives through the relay, and the phone reads it. The home must see both real addresses."""
    (number,) = world.mail.send(MARTA)
    wait_until_open(world)
    with Imap(world, PHONE) as imap:
        imap.login("marta", PASSWORD)
        assert f"({PHONE})" in world.members["home"].sh("doveadm who")

        def find():
            imap.select()
            return imap.search(None, "SUBJECT", f'"message {number}"')[1][0].split()

        found = wait_until("the message arrives", find, SECONDS, interval=1)
        assert f"[{EXTERNAL}])\r\n" in imap.fetch(found[0], "RFC822")[1][0][1].decode().partition("\tby ")[0]


def test_follow_the_guide(world, home, vps):
    follow(world, "1. Copy")
    keys = follow(world, "2. Fill")
    (vps_private, vps_public), (home_private, home_public) = keys["vps"].split(), keys["home"].split()
    edit(vps, CONF, {"VPS_PRIVATE_KEY": vps_private, "HOME_PUBLIC_KEY": home_public})
    edit(vps, RULES, {"eth0": "wan"})
    edit(home, CONF, {"HOME_PRIVATE_KEY": home_private, "VPS_PUBLIC_KEY": vps_public, "VPS_ADDRESS": VPS})
    follow(world, "3. Open")
    follow(world, "4. Start")


def test_webmail_in_a_container_sees_the_client_address(world, home):
    home.sh(CONTAINER)
    wait_until_open(world, 80)
    browser = http.client.HTTPConnection(VPS, timeout=SECONDS, source_address=(PHONE, 0))
    with world.external.network():
        browser.request("GET", "/page")
    assert len(browser.getresponse().read()) == 1_000_000
    wait_until("the log has the phone", lambda: PHONE in home.sh("journalctl -u web"))


def test_ports_on_the_host_are_closed_until_they_are_listed(world, home):
    assert not connects(world.external)
    edit(home, RULES, {"HOST_PORTS = { 0 }": "HOST_PORTS = { 465, 587, 993 }"})
    follow(world, "If clients time out")
    receive_and_read(world)


def test_submission_relays_only_after_a_login(world):
    with world.external.network():
        client = smtplib.SMTP(VPS, 587, "phone.example", SECONDS, (PHONE, 0))
    with client:
        client.starttls()
        with pytest.raises(smtplib.SMTPRecipientsRefused, match="Relay access denied"):
            client.sendmail(MARTA, EXTERNAL_SENDER, "Subject: spam\n\n")
        client.login("marta", PASSWORD)
        client.sendmail(MARTA, EXTERNAL_SENDER, "Subject: from the phone\n\n")
    (message,) = wait_until("the message arrives", world.mail.inbox, SECONDS)
    assert f"[{PHONE}]" in message


def test_the_vps_can_neither_claim_a_private_address_nor_reach_port_25(vps):
    private = ("10.1.2.3", "100.64.2.3", "169.254.2.3", "172.20.2.3", "192.168.200.3")
    vps.sh(" && ".join(f"ip address add {address}/32 dev lo" for address in private))
    wait_until("its public address connects", lambda: connects(vps, VPS, TUNNEL_HOME, 587))
    with ThreadPoolExecutor(len(private)) as pool:
        assert not any(pool.map(lambda source: connects(vps, source, TUNNEL_HOME, 587), private))
    assert not connects(vps, VPS, TUNNEL_HOME, 25)


def test_the_vps_is_not_a_router_even_if_ufw_allows_it(world, vps):
    vps.sh("iptables -I FORWARD -j ACCEPT")
    world.external.sh(f"ip route add {TUNNEL_HOME} via {VPS}")
    assert not connects(world.external, PHONE, TUNNEL_HOME, 587)
    vps.sh("iptables -D FORWARD 1")


def test_a_ban_hits_only_the_guesser(world):
    with Imap(world, GUESSER) as imap, pytest.raises(imaplib.IMAP4.error):
        imap.login("marta", "a guess")
    wait_until("the guesser is banned", lambda: not connects(world.external, GUESSER), interval=1)
    receive_and_read(world)


@pytest.mark.parametrize("name", ["home", "vps"])
def test_a_flushed_ruleset_closes_the_ports_until_a_restart(world, vps, name):
    world.members[name].sh("nft flush ruleset")
    assert not connects(world.external)
    assert not connects(vps, "10.1.2.3", TUNNEL_HOME, 587)
    follow(world, "If clients time out")
    wait_until_open(world)


def test_it_works_after_a_reboot(world, home, vps):
    vps.reboot()
    home.reboot()
    receive_and_read(world)


def test_removal_leaves_no_rules(world):
    follow(world, "Remove")
    assert not connects(world.external)
    for member in world.members.values():
        assert "clients" not in member.sh("nft list tables; ip link") and not member.sh(
            "ip rule list pref 110"
        )
