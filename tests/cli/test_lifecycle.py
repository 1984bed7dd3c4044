# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl drain and leave."""


def test_drain_is_switched_on_and_off(server):
    server.ok("drain")
    assert "\ndrain yes\n" in server.read("meshd.conf")
    server.ok("drain", "off")
    assert "drain" not in server.read("meshd.conf")


def test_leave_stops_relaying_and_lists_the_remaining_steps(server):
    server.ok("domain", "add", "luz.example")
    assert "MX of luz.example" in server.ok("leave")
    assert "\nrelay no\n" in server.read("meshd.conf")
    server.ok("leave")


def test_a_publisher_that_leaves_relays_until_it_stops_publishing(server):
    for setting in ("public_address 9.9.9.9", "pool mx.libre.example", "relay yes", "publish yes"):
        server.ok("config", "set", *setting.split())
    assert "config set publish no" in " ".join(server.ok("leave").split())
    assert server.ok("config", "get", "relay").split()[-1] == "yes"
    assert "\ndrain yes\n" in server.read("meshd.conf")
