# SPDX-License-Identifier: GPL-3.0-or-later
"""`doctor` asks the server about domains that have not been added. That must get no real address banned."""

import pytest

from tests.ingress.test_upstream_address import (  # noqa: F401 (fixtures)
    DENIED,
    Proxy,
    container,
    machine,
    nft,
    report,
    start,
)

pytestmark = pytest.mark.namespaces(seconds=30)

OTHERS = [f"other{number}.test" for number in range(16)]


def rejected_clients(server):
    """Returns the client of each rejection, which fail2ban's postfix and exim jails would count."""
    return [
        seen.client
        for seen in server.dialogues
        for line in seen.commands
        if line.startswith("RCPT TO:<postmaster@other")
    ]


def results(home, server):
    server.replies["RCPT TO:<postmaster@other"] = DENIED
    found = report(home, *OTHERS, "club.test", "luz.test")["domains"]
    assert found[-1]["postmaster"]["result"] == "passed"
    return [each["stranger"]["result"] for each in found]


def test_only_throwaway_addresses_are_rejected(home, start, container):  # noqa: F811
    start(Proxy, "::")
    assert results(home, container) == ["failed"] * len(OTHERS) + ["passed", "passed"]
    clients = rejected_clients(container)
    assert len(clients) == len(OTHERS)
    assert {client.rpartition(".")[0] for client in clients} == {"192.0.2"}
    assert len(set(clients)) > len(OTHERS) / 2


def test_a_server_that_sees_only_its_gateway_is_not_asked(home, start, container):  # noqa: F811
    nft("flush ruleset")
    start(Proxy, "::ffff:127.0.0.1")
    assert results(home, container) == ["not_run"] * (len(OTHERS) + 1) + ["passed"]
    assert rejected_clients(container) == []
