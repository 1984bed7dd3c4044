# SPDX-License-Identifier: GPL-3.0-or-later
"""A home that sends through one exit adds another, and then an exit moves (SPEC 9.11).

The receiver requires an SPF pass, and caches the home's record.
"""

import time

import pytest

from tests.e2e import outbound_setup
from tests.e2e.scenario import LUZ
from tests.support import dns_table
from tests.support.community import CONF, SECONDS, Community
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, add_address

pytestmark = [pytest.mark.sandbox(seconds=150), pytest.mark.ordered]

TTL_SECONDS = 20  # of all records in the lab
NEW_ADDRESS = "203.0.113.112"


@pytest.fixture(scope="module")
def community(build):
    community = Community(build)
    community.require_spf()
    community.join("luz", 21, "--public-address 203.0.113.21 --relay no --publish no")
    community.host_domains("luz", LUZ)
    host = f"{community.status('luz')['mx_label']}.{LUZ}"
    records = [f"@ MX 10 {host}.", '@ TXT "v=spf1 -all"']
    for number, name in enumerate(("ana", "rosa"), start=11):
        community.add_relay(name, number, "luz")
        community.run(name, "meshctl setup exit --yes")
        records.append(f"{host}. A {community[name].public}")
    community.set_zone(LUZ, "\n".join(records))
    community.run("luz", f"meshctl domain add {LUZ}")
    return community


def test_second_exit_is_added_only_once_the_old_spf_record_has_expired(community):
    luz = community["luz"]

    def set_up(exits):
        return luz.sh(f"{outbound_setup.SETUP} {exits}", check=False)

    def has_added_rosa():
        output = set_up("ana rosa")
        assert ("exit rosa" in luz.read(CONF)) != ("Nothing was changed" in output), output
        return "exit rosa" in luz.read(CONF)

    outbound_setup.publish_spf(community, set_up("ana"))
    outbound_setup.run_printed_commands(luz, set_up("ana"))
    output = set_up("ana rosa")
    started = time.monotonic()
    outbound_setup.publish_spf(community, output)
    wait_until("a rerun succeeds", has_added_rosa, SECONDS, interval=2)
    assert time.monotonic() - started > TTL_SECONDS - 1  # meshd counts whole seconds


def publish(community, terms):
    outbound_setup.publish_spf(community, f'{LUZ}. TXT "v=spf1 {terms}"')


def send(community, subject, count):
    for _ in range(count):
        community["luz"].run(
            "sendmail", "-f", f"marta@{LUZ}", EXTERNAL_SENDER, input=f"Subject: {subject}\n\n"
        )


def wait_for_arrival(community, subject, count):
    def have_arrived():
        return sum(f"\nSubject: {subject}\n" in text for text in community.mail.inbox()) == count

    wait_until(f"{count} messages {subject!r} arrive", have_arrived, SECONDS, interval=0.5)


def test_following_our_advice_after_a_change_of_exits_bounces_nothing(community):
    """SPEC 9.11. rosa holds two messages when she is dropped, and one of them has no such recipient."""
    luz, rosa, receiver = community["luz"], community["rosa"], community.external

    def follow_dns_advice():
        community.check("luz")
        community.set_zone(
            LUZ, dns_table.apply(community.zones[LUZ], luz.sh("meshctl dns", check=False), LUZ)
        )
        community.registrar.sh("systemctl restart unbound")
        return rosa.public in "".join(line for line in community.zones[LUZ].splitlines() if "v=spf1" in line)

    community.run("luz", "meshctl config unset exit ana")
    receiver.sh("postconf -e 'smtpd_client_restrictions=defer'; systemctl reload postfix")
    wait_until("only rosa is used", lambda: len(community.check("luz")["outbound"]["exits"]) == 1, SECONDS, 1)
    send(community, "held by rosa", 1)
    luz.run("sendmail", "-f", f"marta@{LUZ}", "nadie@outside.example", input="Subject: mistyped\n\n")
    wait_until("both wait", lambda: community.queue("rosa").count('"outbound: ') == 2, SECONDS, 1)
    assert "Keep it running" in community.run("luz", f"{outbound_setup.SETUP} ana")
    assert follow_dns_advice()  # before rosa has listed her queue
    rosa.sh("meshctl check", check=False)
    assert follow_dns_advice() and "former exit" not in luz.sh("meshctl status", check=False)

    receiver.sh("postconf -X smtpd_client_restrictions; systemctl reload postfix")
    rosa.sh("meshctl queue flush luz")
    wait_for_arrival(community, "held by rosa", 1)
    community.wait_for_output("luz", "meshctl trace nadie@outside.example", "Bounced: the exit rosa")
    community.run("luz", "meshctl config add exit rosa")


def test_an_added_exit_that_spf_rejects_gets_no_mail(community):
    community.run("luz", "meshctl config unset exit rosa")
    publish(community, f"ip4:{community['ana'].public} -all")
    community.run("luz", "meshctl config add exit rosa")
    assert "detail" not in community.wait_for_finding("luz", "spf_lacks_exit")
    send(community, "one of two exits", 12)
    wait_for_arrival(community, "one of two exits", 12)


def test_an_exit_that_only_mx_lists_still_gets_mail(community):
    community.run("luz", "meshctl config unset exit rosa")
    publish(community, "mx -all")
    assert community.check("luz")["outbound"]["spf"][0]["state"] == "broken"
    send(community, "passes by mx", 3)
    wait_for_arrival(community, "passes by mx", 3)


def test_mail_waits_from_the_move_of_the_only_exit_until_the_old_record_expires(community):
    luz, ana = community["luz"], community["ana"]
    publish(community, f"ip4:{ana.public} a mx -all")
    community.check("luz")
    add_address(ana, "wan", NEW_ADDRESS)
    ana.sh(f"meshctl config set public_address {NEW_ADDRESS} && meshctl relay-config")
    wait_until(
        "luz knows the new address",
        lambda: any(each.get("address") == NEW_ADDRESS for each in community.status("luz")["warnings"]),
        SECONDS,
        interval=1,
    )
    send(community, "after the move", 3)
    wait_until("all are deferred", lambda: luz.sh("postqueue -j").count("451 4.4.1") == 3, SECONDS, 1)
    luz.sh(f"systemctl restart meshd@{NET}; postqueue -f")
    community.wait_for_finding("luz", "spf_lacks_exit/waiting")
    assert "outbound_stuck" not in [each["code"] for each in community.check("luz")["warnings"]]

    started = time.monotonic()
    publish(community, f"ip4:{NEW_ADDRESS} -all")
    community.check("luz")
    community.wait_for_finding("luz", "spf_lacks_exit/waiting")
    # A check only brings forward the next lookup, which is up to two minutes away.
    wait_until(
        "the queue is empty", lambda: community.check("luz") and not luz.sh("postqueue -j"), SECONDS, 2
    )
    assert time.monotonic() - started > TTL_SECONDS - 1
    wait_for_arrival(community, "after the move", 3)
