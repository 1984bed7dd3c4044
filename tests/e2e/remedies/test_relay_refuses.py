# SPDX-License-Identifier: GPL-3.0-or-later
"""One of luz's two relays turns mail away. Half of her mail would bounce or wait, so it must leave DNS."""

import pytest

from tests.e2e.remedies.relay_faults import expect_withdrawal, postconf, relay_path, wait_for_state
from tests.e2e.scenario import LUZ
from tests.support.sandbox import wait_until
from tests.support.world import NET, RESOLVER

pytestmark = [pytest.mark.sandbox(seconds=330), pytest.mark.ordered]

# Dovecot's quota-status answers so for an address without a mailbox, such as any of a friend's.
QUOTA_SERVICE = """#!/bin/sh
while read -r line; do
    [ -n "$line" ] || printf 'action=550 5.1.1 Unknown user in quota service\\n\\n'
done
"""


@pytest.fixture(scope="module")
def blocklist(community):
    """A list that answers for every address on the Internet, as Spamhaus does to an open resolver."""
    community.set_zone("zen.example", '*.203 A 127.255.255.254\n*.203 TXT "Error: open resolver"')
    return "zen.example"


@pytest.fixture
def restrictions(community):
    """Returns a function that puts a rule before rosa's smtpd_recipient_restrictions, or with None none."""
    rosa = community["rosa"]
    before = rosa.sh("postconf -h smtpd_recipient_restrictions").strip()
    return lambda rule: postconf(
        rosa, "-e", f"smtpd_recipient_restrictions = {f'{rule}, ' if rule else ''}{before}"
    )


@pytest.mark.remedy("relay_withdrawn", "canaries_fail_here")
def test_a_blocklist_refuses_everybody(community, operator, blocklist, restrictions):
    def mend():
        community.wait_for_relays("luz", ["ana"], RESOLVER)
        community.mail.deliver(*[f"marta@{LUZ}"] * 6)
        restrictions(None)

    restrictions(f"reject_rbl_client {blocklist}")
    expect_withdrawal(community, operator, "refused", "open resolver", mend)


@pytest.mark.remedy("relay_withdrawn", "canaries_fail_here")
def test_a_quota_service_refuses_addresses_without_a_mailbox(community, operator, restrictions):
    rosa = community["rosa"]
    rosa.write("/usr/local/bin/quota-status", QUOTA_SERVICE, 0o755)
    service = "quota unix - n n - 0 spawn user=nobody argv=/usr/local/bin/quota-status"
    rosa.run("postconf", "-M", f"quota/unix={service}")
    restrictions("check_policy_service unix:private/quota")
    expect_withdrawal(community, operator, "refused", "quota service", lambda: restrictions(None))


@pytest.mark.remedy("port25_refuses")
def test_a_blocklist_that_stops_the_probes_is_not_blamed_on_the_router(community, operator, blocklist):
    rosa = community["rosa"]
    rules = rosa.sh("postconf -h smtpd_client_restrictions").strip()

    def mend(finding):
        assert "open resolver" in finding.text
        assert "port25_unreachable" not in [each["code"] for each in community.findings("rosa")]
        assert "router" not in rosa.sh("meshctl doctor", check=False)
        postconf(rosa, "-e", f"smtpd_client_restrictions = {rules}")
        community.type("ana", "meshctl check")

    postconf(rosa, "-e", f"smtpd_client_restrictions = reject_rbl_client {blocklist}, {rules}")
    community.type("ana", f"systemctl restart meshd@{NET}")  # or her last attestation lasts five minutes
    operator.by_hand("port25_refuses", mend)
    operator.repair("rosa")


def test_a_relay_that_says_it_is_draining_leaves_dns(community):
    def has_stepped_back():
        path = relay_path(community, "rosa")
        assert path.get("exclusion") == "stepped-back", path
        return True

    community.wait_for_relays("luz", ["ana", "rosa"])  # the last test may have had rosa withdrawn
    community.configure("rosa", "drain", "yes")
    community.wait_for_relays("luz", ["ana"])
    wait_until("luz knows that rosa has stepped back", has_stepped_back)
    community.configure("rosa", "drain", None)
    community.wait_for_relays("luz", ["ana", "rosa"])


def test_a_relay_that_was_never_reached_never_enters_dns(community):
    community.type("luz", "meshctl friend remove rosa")
    community.wait_for_relays("luz", ["ana"])
    community["rosa"].run(
        "nft", "add table ip shut; add chain ip shut in { type filter hook input priority 0; }"
    )
    community["rosa"].run("nft", "add rule ip shut in iifname wan tcp dport 25 reject with tcp reset")
    community.type("luz", f"meshctl friend add '{community.key_line('rosa')}'")
    assert not wait_for_state(community, "rosa", "untested")["in_dns"]
    assert wait_for_state(community, "rosa", "broken")["failure"]["outcome"] == "unreachable"
    assert wait_until("ana's name server answers", lambda: community.published_relays("luz")) == ["ana"]
    community.wait_until_mail_arrives("luz")
    assert not community.mail.bounces()


@pytest.mark.remedy("canaries_cannot_connect", "doctor:public_port_blocked")
def test_its_operator_is_sent_to_the_firewall_and_not_to_the_log(community, operator):
    def open_port_25(_):
        assert "canaries_fail_here" not in [each["code"] for each in community.findings("rosa")]
        community["rosa"].run("nft", "delete table ip shut")

    operator.by_hand("doctor:public_port_blocked", open_port_25)
    operator.repair("rosa")
