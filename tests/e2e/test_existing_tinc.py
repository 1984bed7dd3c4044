# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows doc/how-to/vpn.md on a network like LibreVPN: switch mode, a hub, a global IPv6 prefix.

gateway  a public Postfix that trusts the VPN, and becomes a relay
paz      the hub. It never runs meshd, and sends and receives its mail through the gateway
luz      a home behind NAT, with no direct link to the gateway
"""

import pytest

from tests.package.member import step
from tests.support.community import Community
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, PUBLIC_NETWORK, PUBLIC_NETWORK6, pings

pytestmark = [pytest.mark.sandbox(seconds=120), pytest.mark.ordered]

PAGE = "doc/how-to/vpn.md"
DIRECTORY = f"/etc/tinc/{NET}"
NUMBERS = {"paz": 13, "gateway": 11, "luz": 12}
TINC_UP = """#!/bin/sh
ip link set dev "$INTERFACE" up
ip address add 10.66.0.{0}/24 dev "$INTERFACE"
ip address add 2001:db8::{0}/64 dev "$INTERFACE" nodad
"""


def start_tinc(machine, hub):
    link = "" if machine is hub else f"ConnectTo = {hub.name}\n"
    machine.write(f"{DIRECTORY}/tinc.conf", f"Name = {machine.name}\nMode = switch\n{link}")
    machine.write(f"{DIRECTORY}/hosts/{machine.name}", f"Address = {machine.public}\n")
    machine.write(f"{DIRECTORY}/tinc-up", TINC_UP.format(NUMBERS[machine.name]), 0o755)
    machine.run("tincd", "-n", NET, "-K1024")
    for one, other in ((machine, hub), (hub, machine)):
        other.write(f"{DIRECTORY}/hosts/{one.name}", one.read(f"{DIRECTORY}/hosts/{one.name}"))
    machine.sh(f"systemctl start tinc@{NET}")
    wait_until(f"{machine.name} reaches the hub", lambda: pings(machine, hub.vpn))


@pytest.fixture(scope="module")
def c(build):
    c = Community(build, vpn="none")
    paz, gateway, luz = (c.add_machine(name, number, "none") for name, number in NUMBERS.items())
    Router(luz)
    no_link = f"ip saddr {luz.public} meta l4proto {{ tcp, udp }} th dport 655 drop"
    gateway.run("nft", f"table ip lab {{ chain input {{ type filter hook input priority 0; {no_link}; }}; }}")
    gateway.sh(
        "postconf -e 'mynetworks = 127.0.0.0/8 [::1]/128 10.66.0.0/24 203.0.113.11/32' "
        f"relay_domains=paz.example 'transport_maps = inline:{{paz.example=smtp:[{paz.vpn}]}}'"
    )
    paz.sh(f"postconf -e 'relayhost = [{gateway.vpn}]'")
    for name in NUMBERS:
        start_tinc(c[name], paz)
        c.host_domains(name, f"{name}.example")
    c.set_mx("paz.example", "10 mail.gateway.example.")
    return c


@pytest.mark.parametrize("name, public", [("gateway", "203.0.113.11"), ("luz", "")])
def test_init_finds_the_network_and_no_public_address_on_it(c, name, public):
    c[name].install(c.build)
    options = f"--yes --test-networks '{PUBLIC_NETWORK} {PUBLIC_NETWORK6}'"
    for _, line in step("### Set up each node", PAGE):
        c.run(name, line.replace("init", f"init {options}"))
    status = c.status(name)
    assert (status["net"], status["name"], status["vpn_address"]) == (NET, name, c[name].vpn)
    assert c[name].sh("meshctl config get public_address 2>/dev/null").strip() == public


def test_the_plan_names_the_hosts_and_domains_that_depend_on_the_gateway(c):
    plan = c["gateway"].sh("meshctl setup relay --dry-run", check=False)
    assert "(mynetworks): 10.66.0.0/24\n" in plan and "must switch to port 26" in plan
    assert "gateway for: paz.example" in plan


def test_setup_points_to_the_switch_guide_before_offering_a_forwarded_domain(c):
    screen = c["gateway"].sh("! meshctl setup relay --yes")
    assert screen.index("switch.md") < screen.index("meshctl domain add paz.example")


def test_the_gateway_keeps_its_mail_paths(c):
    add_domains, setup, change_port = step("### Make a gateway", PAGE)
    c.run(*add_domains)
    assert setup == ("gateway", "meshctl setup relay")
    c.setup_relay("gateway")
    c["paz"].run("sendmail", "-f", "marta@paz.example", EXTERNAL_SENDER, input="Subject: from paz\n\n")
    wait_until("the relay defers it", lambda: '"deferred"' in c["paz"].sh("postqueue -j"))
    c.run(*change_port)
    wait_until("paz's queue is empty", lambda: not c["paz"].sh("postqueue -f; postqueue -j"))
    wait_until("it arrives", lambda: any("Subject: from paz" in text for text in c.mail.inbox()))
    c.mail.deliver("marta@gateway.example", "marta@paz.example")


def test_mail_reaches_a_friend_through_the_hub(c):
    c.befriend("luz", "gateway")
    label = c.status("luz")["mx_label"]
    c.set_zone("luz.example", f"@ MX 5 {label}\n{label} A {c['gateway'].public}")
    c.run("luz", "meshctl domain add luz.example")
    c.mail.deliver("marta@luz.example")


def test_mail_is_queued_until_the_hub_returns(c):
    c["paz"].sh(f"systemctl stop tinc@{NET}")
    numbers = c.mail.send("marta@luz.example")
    wait_until("it is queued", lambda: "marta@luz.example" in c.queue("gateway"))
    c["paz"].sh(f"systemctl start tinc@{NET}")
    c.mail.wait(numbers)


def test_creating_a_vpn_with_tinc_1_1_changes_nothing(c):
    paz = c["paz"]
    paz.install(c.build)
    paz.write("/usr/local/sbin/tincd", "#!/bin/sh\necho 'tinc version 1.1pre18 (protocol 17.7)'\n", 0o755)
    files = paz.sh("find /etc/tinc /etc/meshd", check=False)
    assert "needs tinc 1.0" in paz.sh("! meshctl --net other init --yes --vpn tinc")
    assert paz.sh("find /etc/tinc /etc/meshd", check=False) == files
