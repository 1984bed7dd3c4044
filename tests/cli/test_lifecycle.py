# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl drain and leave."""

import json

import pytest


def test_only_a_relay_can_drain(server):
    assert "is not a relay" in server.fails("drain")
    assert "drain" not in server.read("meshd.conf")
    assert "is not a relay" in server.ok("drain", "off")


def test_drain_is_switched_on_and_off(server):
    server.append("meshd.conf", "public_address 203.0.113.21\nrelay yes\n")
    server.ok("drain")
    assert "\ndrain yes\n" in server.read("meshd.conf")
    server.ok("drain", "off")
    assert "drain" not in server.read("meshd.conf")
    assert server.ok("drain", "off") == "Nothing to change.\n"


def test_an_exit_asks_before_leaving(server):
    server.append("meshd.conf", "public_address 9.9.9.9\nrelay yes\noutbound_limit 9\n")
    before = server.snapshot()
    for answer in ("", "n\n"):
        assert "stop accepting outbound mail" in server.fails("leave", stdin=answer)
        assert server.snapshot() == before
    server.ok("leave", "--yes")
    assert "\ndrain yes\n" in server.read("meshd.conf")
    assert "stop accepting outbound mail" not in server.ok("leave")


def test_leave_stops_relaying_and_lists_the_remaining_steps(server):
    server.ok("domain", "add", "luz.example")
    assert "MX for luz.example" in server.ok("leave")
    assert "\nrelay no\n" in server.read("meshd.conf")
    server.ok("leave")


def test_drain_and_leave_mention_outbound_mail(server):
    server.append("meshd.conf", "public_address 9.9.9.9\noutbound_limit 9\nexit ana\n")
    server.ok("config", "set", "relay", "yes")
    assert "defers new outbound mail" in server.ok("drain")
    output = server.ok("leave")
    assert "defers new outbound mail" in output and "1. Stop sending through your exits" in output


def test_publisher_that_leaves_relays_until_it_stops_publishing(server):
    for setting in ("public_address 9.9.9.9", "pool mx.libre.example", "relay yes", "publish yes"):
        server.ok("config", "set", *setting.split())
    assert "config set publish no" in " ".join(server.ok("leave").split())
    assert server.ok("config", "get", "relay").split()[-1] == "yes"
    assert "\ndrain yes\n" in server.read("meshd.conf")


@pytest.mark.parametrize(
    "pool, host, stays",
    [
        ("mx.libre.example", "aoqqpp7tzyil4hlq.ana.example", True),
        ("mx.libre.example", "aoqqpp7tzyil4hlq.mx.libre.example", False),
        ("mx.libre.example", None, False),
        (None, "mail.ana.example", False),
        (None, None, True),
    ],
)
def test_keeps_relaying_while_friends_static_mx_may_point_here(server, daemon, pool, host, stays):
    """If `host` is None, the lookup fails and its output must be ignored."""
    records = [{"preference": 1, "host": host}] if host else []
    answer = dict(domain="ana.example", status="ok", sts="absent", records=records)
    server.stub_script("mx-lookup.sh", f"echo '{json.dumps({'answers': [answer]})}'; exit {int(not host)}\n")
    server.append("meshd.conf", "public_address 9.9.9.9\nrelay yes\nhome localhost 26\n")
    server.append("meshd.conf", f"pool {pool}\n" if pool else "")
    server.append("domains", "luz.example\n")
    daemon.answer([{"domain": name} for name in ("ana.example", "luz.example", "no domain")])
    output = server.ok("leave")
    assert ("will keep relaying" in output) == ("relay yes" in server.read("meshd.conf")) == stays
    assert ("ana.example" in output) == (stays or not host)
    assert "name server" not in output


def test_leave_names_the_name_server_that_still_lists_the_relay(server, daemon):
    records = [{"preference": 1, "host": "kx4t7m2qv5wd3ayz.ana.example"}]
    answer = dict(domain="ana.example", status="ok", reason="ns2.ana.example", sts="absent", records=records)
    reply = json.dumps({"answers": [answer]})
    server.stub_script("mx-lookup.sh", f"""grep -q '"asks_every_server": *true' && echo '{reply}'\n""")
    server.append("meshd.conf", "public_address 9.9.9.9\nrelay yes\n")
    daemon.answer([{"domain": "ana.example"}])
    assert "name server ns2.ana.example" in server.ok("leave")
    assert "relay yes" in server.read("meshd.conf")
