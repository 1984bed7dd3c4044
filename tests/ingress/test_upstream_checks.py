# SPDX-License-Identifier: GPL-3.0-or-later
"""The ingress's checks of its path to the mail server: firewall, routing rules and domains."""

import pytest

from tests.ingress import rig
from tests.ingress.rig import evidence, probe_again
from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=30)

EXTERNAL_PROBES = [f"192.0.2.{host}" for host in range(256)]


@pytest.fixture
def nat():
    """A function that replaces the source NAT rule."""
    sandbox.run("nft", "add table ip t; add chain ip t out { type nat hook postrouting priority 100; }")
    yield lambda rule: sandbox.run("nft", f"flush chain ip t out; add rule ip t out {rule}")
    sandbox.run("nft", "delete table ip t")


@pytest.mark.parametrize("rule", ["masquerade", "tcp dport 25 masquerade random"])
def test_no_message_arrives_under_a_masqueraded_address(home, server, nat, rule):
    client = f"203.0.113.{len(rule)}"  # unique, since conntrack remembers earlier tests' clients
    nat(f"tcp dport != 2525 {rule}")
    assert home.connect().send(client=client).startswith("421")
    assert not any("MAIL FROM:<x@out.test>" in seen.commands for seen in server.dialogues)
    home.wait_for(visibility="rewritten")
    nat("oifname eth0 masquerade")
    assert home.connect().send().startswith("250")
    assert [seen.client for seen in server.deliveries] == [rig.CLIENT]
    home.wait_for(visibility="visible")


def test_probes_detect_masquerading_in_front_of_container(home, server, nat):
    """DNAT hides the server's end of the connection, just as a container does."""
    sandbox.run("nft", "add chain ip t docker { type nat hook output priority -100; }")
    sandbox.run("nft", "add rule ip t docker tcp dport 2626 dnat to :25")
    home.configure("home localhost 2626")
    home.add_rules()
    for rule, expected in (("masquerade", "rewritten"), ("oifname eth0 masquerade", "visible")):
        nat(rule)
        probe_again(home)
        home.wait_for(visibility=expected)
    assert any(seen.client in EXTERNAL_PROBES for seen in server.dialogues)


def test_routing_rule_takes_priority_over_tunnel_rules(home, server):
    """The rules have no explicit priority, as with wg-quick, so the second is evaluated first."""
    rules = ["not fwmark 51820 table 51820", "table main suppress_prefixlength 0"]
    sandbox.run("ip", *"route add unreachable default table 51820".split())
    for _ in range(2):
        for rule in rules:
            sandbox.run("ip", "rule", "add", *rule.split())
        home.wait_for(visibility="no-rule")
        home.add_rules()
        assert home.connect().send().startswith("250")
        listed = sandbox.run("ip", "rule").stdout
        assert listed.index("lookup 109") < listed.index("suppress") < listed.index("lookup 51820")
        assert listed.count(" sport 25 ") == 1
        home.wait_for(visibility="visible")
        for rule in rules:
            sandbox.run("ip", "rule", "del", *rule.split())


def rejected_domains():
    return [each["domain"] for each in evidence()["domains"] if each.get("is_rejected")]


@pytest.mark.parametrize(
    "clients, reply, is_lacking",
    [
        (EXTERNAL_PROBES, "454 4.7.1 <postmaster@shop.test>: Relay access denied", True),
        (EXTERNAL_PROBES, "550 relay not permitted", True),
        (EXTERNAL_PROBES, "550 Unrouteable address", True),
        ([*EXTERNAL_PROBES, rig.LOOPBACK], "550 Invalid recipient", True),
        (EXTERNAL_PROBES, "450 4.2.0 Greylisted", False),
        (EXTERNAL_PROBES, "554 5.7.1 Client host blocked using relays.test", False),
    ],
    ids=["postfix", "exim", "no postmaster", "trusts nobody", "greylisting", "blocklist"],
)
def test_detects_domain_missing_from_server(home, server, clients, reply, is_lacking):
    server.replies_to = {client: {"RCPT TO:<postmaster@shop": reply} for client in clients}
    sandbox.replace(rig.ETC / "domains", "luz.test\nshop.test\n")
    probe_again(home)
    assert rejected_domains() == is_lacking * ["shop.test"]
    assert home.connect().send().startswith("250")
    if is_lacking:
        server.replies_to = {}
        probe_again(home)
        assert not rejected_domains()


def test_rejected_domains_do_not_mark_server_as_failed(home, server):
    sandbox.replace(rig.ETC / "domains", "art.test\nluz.test\nshop.test\n")
    probe_again(home)
    server.replies = {f"RCPT TO:<postmaster@{name}": "550 No" for name in ("art", "shop")}
    probe_again(home)
    assert rejected_domains() == ["art.test", "shop.test"] and evidence()["server"] == "ok"
    assert home.connect().command("NOOP").startswith("250")


def test_healthy_server_is_left_alone_until_mail_fails_or_it_stops(home, server, build):
    clock = rig.Clock(home, build)
    server.dialogues.clear()
    clock.skip(minutes=45)
    assert home.connect().send(live=True).startswith("250")
    assert home.connect().command("NOOP").startswith("250")
    clock.skip(minutes=6)
    clock.skip(minutes=2)
    assert [seen.client for seen in server.dialogues] == [rig.CLIENT]

    # Only the domain scan can tell this from an unknown user.
    server.replies, server.replies_to = {"RCPT": "550 5.1.1 No"}, {rig.LOOPBACK: {"RCPT": "250 Ok"}}
    assert home.connect().send(live=True).startswith("550")
    clock.wait_for_probes()
    assert home.connect().send(live=True).startswith("451")

    server.replies = {}
    for _ in ("recovery", "steady state"):
        clock.skip(minutes=61)
        clock.wait_for_probes()
    server.stop()
    home.wait_for(server="down")
