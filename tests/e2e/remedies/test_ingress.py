# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for the ingress. The last tests move luz's server into a container, then treat it as remote."""

import shlex

import pytest

from tests.e2e import homes
from tests.e2e.homes import CONTAINER_ADDRESS
from tests.e2e.scenario import LUZ, SHOP
from tests.support.community import INGRESS
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, NET, mailbox_messages

pytestmark = [pytest.mark.sandbox(seconds=180), pytest.mark.ordered]

TLS_KEY = f"/etc/meshd/{NET}/tls.pem"
PROXY_PORT = 10025
DOCKER_PROXY = f"""
import select, socket, socketserver

class Proxy(socketserver.BaseRequestHandler):
    def handle(self):
        server = socket.create_connection(("{CONTAINER_ADDRESS}", 25))
        other_end = {{self.request: server, server: self.request}}
        while data := (ready := select.select(other_end, [], [])[0][0]).recv(4096):
            other_end[ready].sendall(data)

socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 25), Proxy).serve_forever()
"""


@pytest.fixture
def luz(community):
    return community["luz"]


@pytest.mark.remedy("ingress_down")
def test_ingress_stopped(luz, operator):
    luz.sh(f"systemctl stop {INGRESS}")
    operator.repair("luz")


@pytest.mark.remedy("ingress_down/no_rule")
def test_the_routing_rule_is_lost(luz, operator):
    """Under systemd the ingress restarts by itself."""
    luz.sh("ip rule del table 109")
    operator.repair("luz")


@pytest.mark.remedy("client_rewritten")
def test_the_firewall_masquerades_on_all_interfaces(luz, operator):
    luz.run("nft", "add table ip vpn; add chain ip vpn out { type nat hook postrouting priority 100; }")
    luz.run("nft", "add rule ip vpn out masquerade")
    limited = "flush chain ip vpn out; add rule ip vpn out oifname eth9 masquerade"
    operator.add_manual_step("client_rewritten", lambda _: luz.run("nft", limited))
    operator.repair("luz")
    luz.run("nft", "delete table ip vpn")


@pytest.mark.remedy("mta_no_postmaster")
def test_mail_server_not_configured_for_added_domain(community, luz, operator):
    """From loopback, Postfix accepts any domain."""

    def remove_the_domain(finding):
        assert SHOP in finding.command
        luz.sh(finding.command)

    community.run("luz", f"meshctl domain add {SHOP}")
    operator.add_manual_step("mta_no_postmaster", remove_the_domain)
    operator.repair("luz")


@pytest.mark.remedy("ingress_down", "doctor:port_in_use")
def test_ingress_port_in_use(luz, operator):
    """The other program disconnects immediately so that deliveries do not wait for a timeout."""
    listen = f"import socket; s = socket.create_server(('{luz.vpn}', 2525))\nwhile True: s.accept()"
    luz.sh(f'systemctl stop {INGRESS}; setsid /usr/bin/python3 -c "{listen}" </dev/null >/dev/null 2>&1 &')
    wait_until("the other program listens", lambda: luz.sh("ss -Hlnt 'sport = :2525'"))
    luz.sh(f"systemctl start {INGRESS}")
    operator.repair("luz")


@pytest.mark.remedy("doctor:wrong_permissions/tls_key")
def test_tls_key_world_readable(luz, operator):
    luz.sh(f"chmod o+r {TLS_KEY}")
    operator.repair("luz")


@pytest.mark.remedy("no_tls_key")
def test_the_tls_key_is_lost(luz, operator):
    luz.sh(f"rm {TLS_KEY}")
    operator.repair("luz")
    certificate = luz.sh(f"openssl x509 -in {TLS_KEY}")
    client = f"openssl s_client -connect {luz.vpn}:2535 </dev/null"
    assert certificate in luz.sh(client, check=False)


@pytest.mark.remedy("state_not_writable/roster")
def test_root_owns_the_state_directory(community, luz, operator):
    luz.sh(f"chown root /var/lib/meshd/{NET}")
    community.configure("rosa", "relay", "no")
    operator.repair("luz")
    community.configure("rosa", "relay", "yes")


def move_state_to_tmpfs(machine):
    """A test machine's /var is an overlay, which Debian 13's mount(8) cannot remount."""
    machine.sh("mkdir /tmp/disk && mount -t tmpfs disk /tmp/disk")
    machine.sh(f"systemctl stop meshd@{NET} && cp -a /var/lib/meshd /tmp/disk")
    machine.sh(f"mount --bind /tmp/disk/meshd /var/lib/meshd && systemctl start meshd@{NET}")


@pytest.mark.remedy("state_not_writable/roster", "doctor:disk_read_only")
def test_state_is_on_a_read_only_disk(community, luz, operator):
    move_state_to_tmpfs(luz)
    community.wait_until_mail_arrives("luz")
    state = f"/var/lib/meshd/{NET}"
    current = f"jq '.relays[] | select(.until_s == 0).public4' {state}/ingress-relays.json"
    community.wait_for_output("luz", current, community["rosa"].public)  # so that her leaving is a change
    luz.sh(f"mount --bind -o ro {state} {state}")
    community.configure("rosa", "relay", "no")
    operator.repair("luz")
    community.configure("rosa", "relay", "yes")
    luz.sh(f"umount --lazy {state}")


def assert_client_is_visible(community):
    """Checks the client address in the message that Operator.repair() just sent."""
    subject = f"\nSubject: message {len(community.mail.sent)}\n"
    (text,) = (message.text for message in mailbox_messages(community["box"]) if subject in message.text)
    assert f"[{EXTERNAL}]" in text.partition("\nReceived: ")[2].splitlines()[0]


@pytest.mark.remedy("client_hidden_by_proxy")
def test_docker_nat_rule_missing(community, luz, operator):
    luz.sh("systemctl stop postfix")
    community.configure("luz", "mta", "other")
    box = community.members["box"] = homes.postfix_in_a_container(luz, LUZ)
    box.public = CONTAINER_ADDRESS
    luz.sh(f"setsid /usr/bin/python3 -c {shlex.quote(DOCKER_PROXY)} </dev/null >/dev/null 2>&1 &")
    wait_until("the proxy listens", lambda: luz.sh("ss -Hlnt 'sport = :25'"))
    luz.sh("nft flush chain ip nat docker")
    restored = f"add rule ip nat docker iifname != docker0 tcp dport 25 dnat to {CONTAINER_ADDRESS}:25"
    operator.add_manual_step("client_hidden_by_proxy", lambda _: luz.run("nft", restored))
    operator.repair("luz")
    assert_client_is_visible(community)


@pytest.mark.remedy("client_hidden_remote")
def test_the_server_is_on_another_machine(community, operator):
    box = community["box"]
    pin = box.sh(
        "cd /etc/postfix; openssl req -x509 -newkey ed25519 -nodes -subj /CN=box -keyout key -out cert "
        "2>/dev/null; openssl pkey -in key -pubout -outform DER | sha256sum"
    ).split()[0]
    box.sh(
        "postconf -e smtpd_tls_chain_files=/etc/postfix/key,/etc/postfix/cert smtpd_tls_security_level=may"
    )
    box.sh("systemctl restart postfix")

    def use_proxy_protocol(finding):
        service = f"{PROXY_PORT} inet n - y - - smtpd -o smtpd_upstream_proxy_protocol=haproxy"
        box.sh(f"postconf -M '{PROXY_PORT}/inet={service}'; systemctl restart postfix")
        server = f"{CONTAINER_ADDRESS} {PROXY_PORT} pin {pin}"
        community.run("luz", finding.command.replace("HOST PORT", server))

    community.configure("luz", "home", f"{CONTAINER_ADDRESS} 25 pin {pin}")
    operator.add_manual_step("client_hidden_remote", use_proxy_protocol)
    operator.repair("luz")
    assert_client_is_visible(community)

    def count_alerts():
        return sum("\nSubject: [ALERT " in message.text for message in mailbox_messages(box))

    # The remote server also receives the postmaster's alerts.
    box.sh(f"postconf -e myorigin={LUZ}; systemctl reload postfix")  # keeps the postmaster's alias local
    earlier = count_alerts()
    request = '{"subjects": ["vpn_down"], "kind": "firing", "wants_local_copy": true}'
    community["luz"].sh(f"echo '{request}' | meshd --net {NET} --job alert")
    wait_until("the postmaster has the alert", lambda: count_alerts() > earlier)
