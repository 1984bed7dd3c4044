# SPDX-License-Identifier: GPL-3.0-or-later
"""A home, luz, runs Exim. She receives and sends through ana's relay."""

import contextlib
import threading

import pytest

from tests.e2e import scenario, outbound_setup, recipient_lists
from tests.e2e.scenario import LUZ
from tests.support import recipient_configs, smtp
from tests.support.community import SECONDS, UNITS, Community
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET

pytestmark = [pytest.mark.sandbox(seconds=90), pytest.mark.ordered]

RECIPIENTS = [f"marta@{LUZ}", f"pepe@{LUZ}"] * 2


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    scenario.ana_founds_the_community(community)
    return community


def test_luz_sets_up_a_home(community):
    luz = community.join("luz", 21, "--relay no --publish no --mta exim")
    luz.install_exim(LUZ)
    luz.sh("systemctl start exim4; for user in marta pepe; do useradd -m -d /var/home/$user $user; done")
    community.set_zone(LUZ, f"@ MX 10 mail\nmail A {luz.public}\n")
    community.befriend("luz", "ana")
    community.run("luz", f"meshctl domain add {LUZ}")
    community.run("luz", "meshctl setup home --yes")
    community.wait_for_finding("luz", "mx_elsewhere")
    community.set_mx(LUZ, f"10 {community.mx('luz')}.")
    community.run("luz", "meshctl check")
    community.wait_for_relays("luz", ["ana"])
    community.wait_until_mail_arrives("luz")


def test_mail_arrives_at_exim(community):
    community.mail.deliver(*RECIPIENTS)
    wait_until("luz counts ana's deliveries", lambda: community.delivering_relays("luz") == ["ana"])


def at_relay(community):
    """Returns an outsider's session with ana's relay, after EHLO."""
    session = smtp.Session(community["ana"].public, machine=community.external)
    session.command("EHLO mail.outside.example")
    return session


def begin(session, parameters=""):
    """Starts a new transaction and returns the reply to RCPT."""
    session.command("RSET")
    session.command(f"MAIL FROM:<{EXTERNAL_SENDER}>{parameters}")
    return session.command(f"RCPT TO:<postmaster@{LUZ}>")


def test_idle_relay_clients_do_not_exhaust_exim(community):
    """SPEC 9.4. Exim allows 20 connections."""
    with contextlib.ExitStack() as stack:
        for _ in range(30):
            session = stack.enter_context(at_relay(community))
            wait_until("the recipient is accepted", lambda each=session: begin(each).startswith("250"))
        with at_relay(community) as honest:
            wait_until("a connection slot is free", lambda: begin(honest).startswith("250"))
        community.mail.deliver(*RECIPIENTS)


def test_status_identifies_relay_that_saturates_exim(community):
    is_over = threading.Event()

    def keep_busy(session):
        with session:
            while not is_over.wait(1):
                begin(session)

    def finding():
        community["luz"].sh("meshctl check", check=False)
        return [each for each in community.findings("luz") if each.get("detail") == "occupied"]

    threads = [threading.Thread(target=keep_busy, args=[at_relay(community)]) for _ in range(30)]
    for thread in threads:
        thread.start()
    try:
        (occupied,) = wait_until("Exim is occupied", finding, SECONDS)
    finally:
        is_over.set()
    assert occupied["member"]["name"] == "ana" and "restart" not in occupied["remedy"]
    for thread in threads:
        thread.join()
    community.mail.deliver(*RECIPIENTS)  # ends the run of deferrals
    community.wait_until_mail_arrives("luz")


def test_the_relay_queues_while_the_home_is_down(community):
    scenario.wait_until_dequeued(community, "ana")
    community["luz"].sh(f"systemctl stop exim4 {UNITS}")
    numbers = community.mail.send(*RECIPIENTS)
    community.mail.wait_until_relayed()
    with at_relay(community) as session:
        assert begin(session, " SIZE=60000000").startswith("452 4.3.4")  # Exim's limit is 50 MiB
    community["luz"].sh(f"systemctl start exim4 meshd@{NET}")
    community.mail.wait(numbers)


def test_the_relay_queues_for_every_alias(community):
    """SPEC 8.10"""
    configuration = recipient_configs.exim("relay")
    community["luz"].sh(f"cp /etc/aliases /tmp\n{configuration.script}")
    recipient_lists.assert_outage_changes_nothing(community, configuration.local_parts)
    community["luz"].sh("cp /tmp/aliases /etc")
    community.mail.deliver(*RECIPIENTS)


def test_exim_sends_through_an_exit(community):
    luz = community["luz"]
    community.run("ana", "meshctl config set outbound_limit 200; meshctl setup relay")
    outbound_setup.set_up(community, "luz")
    luz.run("exim4", "-odi", "-f", f"marta@{LUZ}", EXTERNAL_SENDER, input="Subject: from luz\n\n")

    def received():
        return [message for message in community.mail.inbox() if "\nSubject: from luz\n" in message]

    (message,) = wait_until("luz's message arrives", received, SECONDS)
    assert community["ana"].public in message and luz.vpn not in message and luz.public not in message


@pytest.mark.remedy("mta_down")
def test_remedy_for_a_stopped_exim(community, operator):
    community["luz"].sh("systemctl stop exim4")
    operator.repair("luz")


def test_nothing_was_lost(community):
    scenario.nothing_was_lost(community)
