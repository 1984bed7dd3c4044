# SPDX-License-Identifier: GPL-3.0-or-later
"""The story of the loopback and quick demos. Each step verifies what its docstring narrates."""

from tests.tools.demo.agents import MEMBERS, PROGRAMS
from tests.tools.demo.servers import RELAYS, public_address

# --- both demos ---


def three_members_start(agents):
    """ana, rosa and luz each create a key and start meshd, the agent. A key line identifies each member."""
    agents.set_up()
    for name in MEMBERS:
        agents.start_agent(name)
        agents.sh(name, f"meshctl key >../{name}.key")
    agents.show("luz", "meshctl key", "correomesh1 luz ")


def friends_exchange_keys(agents):
    """ana and rosa each exchange key lines with luz. They are not friends with each other, but luz's gossip
    tells ana about rosa."""
    for friend in ("ana", "rosa"):
        agents.run("luz", f"meshctl friend add --allow <../{friend}.key")
        agents.run(friend, "meshctl friend add --allow <../luz.key")
    agents.show("ana", "meshctl members", "luz +connected", r"rosa \(via luz\) +heard")


def a_claim_spreads(agents):
    """luz signs a claim to her domain, and gossip carries it to the others."""
    agents.run("luz", "meshctl domain add luz.example")
    agents.show("rosa", "meshctl members", r"luz +connected .* luz\.example")


# --- without mail ---


def the_mesh_splits(agents):
    """luz's agent is killed. rosa claims a domain too, but nobody can pass the claim on to ana."""
    agents.kill("luz", *PROGRAMS)
    agents.run("rosa", "meshctl domain add rosa.example")
    assert "rosa.example" not in agents.show("ana", "meshctl members", "luz +not connected")


def the_mesh_heals(agents):
    """luz's agent restarts, and ana catches up."""
    agents.start_agent("luz")
    agents.show("ana", "meshctl members", r"rosa \(via luz\) .* rosa\.example")


# --- with mail ---


def _show_dns(servers, *relays):
    addresses = "".join(f"{public_address(relay)}\n" for relay in relays)
    servers.show("external", f"dig +short {servers.mx} | sort", rf"\A{addresses}\Z")


def _send_two_through(servers, *relays):
    for relay in relays * 2:
        assert servers.send(relay).startswith("250 ")


def _show_mailbox(servers, count):
    servers.show("luz", "ls mail/marta/new | wc -l", rf"\A{count}\n")


def the_claim_becomes_a_route(servers):
    """luz's MX record names her key, which proves the claim. Each relay's meshd adds a Postfix route to her
    VPN address."""
    servers.show("external", "dig +short MX luz.example", f"10 {servers.mx}")
    servers.show("ana", "meshctl route list", rf"luz\.example +luz .*{servers.vpn_address('luz')}")
    for relay in RELAYS:
        table = f"lmdb:/var/lib/meshd/{relay}/tables/transport"
        route = rf"mesh:\[{servers.vpn_address('luz')}\]"
        servers.show(relay, f"postmap -c /etc/meshd-relay/{relay} -q luz.example {table}", route)


def the_relays_enter_dns(servers):
    """ana's name server serves a zone that her meshd generates. It lists both relays under luz's MX host
    name: ana (203.0.113.11) and rosa (203.0.113.12)."""
    servers.wait("luz", "meshctl status", "OK: mail is arriving", "ana +OK +yes", "rosa +OK +yes")
    _show_dns(servers, *RELAYS)


def mail_arrives(servers):
    """A sender at 203.0.113.4 writes to marta, one of luz's users, twice through each relay. luz's Postfix
    sees the sender's address, not the relay's."""
    _send_two_through(servers, *RELAYS)
    _show_mailbox(servers, 4)
    received = rf"(Received: .*\[{public_address('external')}\].*\n){{4}}"
    servers.show("luz", "grep -h -m 1 ^Received mail/marta/new/*", received)
    servers.run("luz", "meshctl check")  # otherwise, the counts can be a minute old
    rows = (rf"{relay} +OK +yes .* 2 \(50%\)" for relay in RELAYS)
    servers.show("luz", "meshctl status", "OK: mail is arriving", *rows)


def a_rejection_reaches_the_sender(servers):
    """The sender mistypes the address. luz's Postfix rejects it, and ana passes that reply straight back, so
    nobody has to send a bounce."""
    reply = servers.send("ana", "mrata@luz.example")
    assert reply.startswith("550 5.1.1 "), reply
    assert reply in servers.wait("luz", "cat postfix.log", "reject: .*mrata@")


def the_relays_queue_mail(servers):
    """luz's Postfix is killed. The relays queue four more messages, and report them to her."""
    servers.kill("luz", "postfix")
    _send_two_through(servers, *RELAYS)
    servers.show(
        "luz", "meshctl status", "CRITICAL: your mail server", "4 messages are waiting at ana and rosa"
    )
    _show_mailbox(servers, 4)


def the_relays_flush_their_queues(servers):
    """luz's Postfix restarts. The relays learn that she is back, and flush their queues."""
    servers.start_again("luz", "postfix")
    _show_mailbox(servers, 8)  # times out before Postfix's own first retry, which takes five minutes
    servers.show("luz", "meshctl status", "OK: mail is arriving", "delivered 4 queued messages")


def a_dead_relay_leaves_dns(servers):
    """Both relays are in DNS when rosa's Postfix is killed. The news spreads by gossip, and the name server
    withdraws her address. Mail keeps arriving through ana."""
    _show_dns(servers, *RELAYS)
    servers.kill("rosa", "relay")
    _show_dns(servers, "ana")
    servers.show("luz", "meshctl status", r"ana +OK +yes .* 4 \(50%\)", r"rosa +failing +no .* 4 \(50%\)")
    _send_two_through(servers, "ana")
    _show_mailbox(servers, 10)


def no_mail_was_lost(servers):
    """Every message to marta was delivered exactly once."""
    arrived = servers.arrived()
    assert arrived == list(range(1, servers.sent + 1)), arrived
    servers.screen.quote(f"{servers.sent} sent, {len(arrived)} arrived")


# --- for --play ---


def _eva_joins_through_rosa(agents):
    agents.init("eva", "--public-address ''")
    agents.start_agent("eva")
    agents.sh("eva", "meshctl key >../eva.key; meshctl friend add <../rosa.key")
    agents.sh("rosa", "meshctl friend add <../eva.key")
    agents.wait("eva", "meshctl members", r"luz \(via rosa\) +heard")


def _rosa_offers_to_relay(agents):
    """Only a relay can be drained."""
    for setting in ("test_networks 203.0.113.0/24", f"public_address {public_address('rosa')}", "relay yes"):
        agents.sh("rosa", f"meshctl config set {setting}")


def _every_status_is_ok(servers):
    for name in MEMBERS:
        servers.wait(name, "meshctl status", r"\AOK: ")


# A claim would only make luz's status critical in the quick demo, which has no mail server.
_JOINING = (three_members_start, friends_exchange_keys, _eva_joins_through_rosa)
QUICK_SET_UP = (*_JOINING, _rosa_offers_to_relay)
MAIL_SET_UP = (*_JOINING, a_claim_spreads, the_relays_enter_dns, _every_status_is_ok)

_OPENING = {"Friends exchange keys": (three_members_start, friends_exchange_keys, a_claim_spreads)}
QUICK_CHAPTERS = {**_OPENING, "Gossip catches up after an outage": (the_mesh_splits, the_mesh_heals)}
MAIL_CHAPTERS = {
    **_OPENING,
    "Gossip updates Postfix and DNS": (the_claim_becomes_a_route, the_relays_enter_dns),
    "Two relays share the mail": (mail_arrives, a_rejection_reaches_the_sender),
    "Friends queue mail during an outage": (the_relays_queue_mail, the_relays_flush_their_queues),
    "Gossip removes a failed relay from DNS": (a_dead_relay_leaves_dns,),
    "No mail was lost": (no_mail_was_lost,),
}
