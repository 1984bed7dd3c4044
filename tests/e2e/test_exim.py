# SPDX-License-Identifier: GPL-3.0-or-later
"""A home, luz, runs Exim. She receives and sends through ana's relay."""

import pytest

from tests.e2e import scenario
from tests.e2e.scenario import LUZ
from tests.support.community import SECONDS, UNITS, Community
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET

pytestmark = [pytest.mark.sandbox(seconds=90), pytest.mark.ordered]

NOTES = "/var/spool/meshd-exim"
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
    community.type("luz", f"meshctl domain add {LUZ}")
    community.type("luz", "meshctl setup home --yes")
    community.wait_for_finding("luz", "mx_elsewhere")
    community.set_mx(LUZ, f"10 {community.mx('luz')}.")
    community.type("luz", "meshctl check")
    community.wait_for_relays("luz", ["ana"])
    community.wait_until_mail_arrives("luz")


def test_mail_arrives_at_exim(community):
    community.mail.deliver(*RECIPIENTS)
    wait_until("luz counts ana's deliveries", lambda: community.delivering_relays("luz") == ["ana"])


def test_the_relay_queues_while_the_home_is_down(community):
    scenario.wait_until_dequeued(community, "ana")
    community["luz"].sh(f"systemctl stop exim4 {UNITS}")
    numbers = community.mail.send(*RECIPIENTS)
    community.mail.wait_until_relayed()
    community["luz"].sh(f"systemctl start exim4 meshd@{NET}")
    community.mail.wait(numbers)


def test_exim_sends_through_the_relay_and_stuck_mail_is_noticed(community):
    luz = community["luz"]
    community.type("ana", "meshctl config set outbound_limit 200; meshctl setup relay")
    wait_until("luz learns of ana's offer", lambda: luz.sh("meshctl outbound-pins"), SECONDS)
    community.type("luz", "meshctl setup out")
    text = f"From: marta@{LUZ}\nSubject: from luz\n\nHello!\n"
    luz.run(
        "nft", "table ip shut { chain out { type filter hook output priority 0; tcp dport 2587 reject; }; }"
    )
    luz.run("exim4", "-odi", "-f", f"marta@{LUZ}", EXTERNAL_SENDER, input=text)
    luz.sh(f"touch -h -d '6 minutes ago' {NOTES}/*; meshctl check")
    assert community.wait_for_finding("luz", "outbound_stuck")["count"] == 1
    luz.sh("nft delete table ip shut")

    def received():
        luz.sh("exim4 -qff")  # the pool may not have named the smarthost yet
        return [message for message in community.mail.inbox() if "\nSubject: from luz\n" in message]

    (message,) = wait_until("luz's message arrives", received, SECONDS, interval=3)
    assert community["ana"].public in message and luz.vpn not in message and luz.public not in message
    wait_until("its note is gone", lambda: not luz.sh(f"ls {NOTES}"))


@pytest.mark.remedy("mta_down")
def test_remedy_for_a_stopped_exim(community, operator):
    community["luz"].sh("systemctl stop exim4")
    operator.repair("luz")


def test_nothing_was_lost(community):
    scenario.nothing_was_lost(community)
