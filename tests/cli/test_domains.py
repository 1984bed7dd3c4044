# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl claim, release and accept."""

import pytest

from tests.cli.server import EXIT_USAGE


def test_a_domain_is_normalised_claimed_once_and_released(server):
    server.ok("claim", "Luz.Example.", "tienda.example")
    server.ok("claim", "luz.example")
    assert server.read("domains") == "luz.example\ntienda.example\n"
    server.ok("release", "luz.example")
    assert server.read("domains") == "tienda.example\n"
    assert "is not claimed" in server.fails("release", "luz.example")


@pytest.mark.parametrize(
    "domain, reason",
    [
        ("", "is empty"),
        ("luz", "only one label"),
        ("luz example.org", "a space"),
        ("luz.example\nevil.example", "control character"),
        ("-x.example", "hyphen"),
        ("a..b", "two dots"),
        ("10.66.0.21", "IP address"),
        ("*.example", "wildcard"),
        ("peña.example", "xn--"),
        pytest.param("x" * 300 + ".example", "longer than 253", id="long"),
    ],
)
def test_one_invalid_domain_cancels_the_whole_claim(server, domain, reason):
    assert reason in server.fails("claim", "--", "good.example", domain)
    assert server.read("domains") == ""


def test_the_pool_cannot_be_claimed(server):
    server.append("meshd.conf", "pool mx.libre.example\n")
    assert "cannot have mailboxes" in server.fails("claim", "mx.libre.example")
    assert server.read("domains") == ""


def test_accept_needs_a_friend(server):
    assert "no friend rosa" in server.fails("accept", "rosa.example", "from", "rosa")
    output = server.fails("accept", "rosa.example", "of", "rosa", status=EXIT_USAGE)
    assert "usage: meshctl accept DOMAIN from NAME" in output
