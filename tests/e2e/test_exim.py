# SPDX-License-Identifier: GPL-3.0-or-later
"""A community in which a relay, paz, and a home, luz, run Exim. ana runs Postfix."""

import pytest

from tests.e2e import scenario
from tests.e2e.remedies.relay_faults import wait_for_state
from tests.e2e.scenario import LUZ
from tests.support.community import UNITS, Community
from tests.support.sandbox import wait_until
from tests.support.world import NET

pytestmark = [pytest.mark.sandbox(seconds=150), pytest.mark.ordered]

RECIPIENTS = [f"marta@{LUZ}", f"pepe@{LUZ}"] * 4


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    scenario.ana_founds_the_community(community)
    return community


def test_paz_sets_up_a_relay(community):
    paz = community.join("paz", 13, "--public-address 203.0.113.13 --relay yes --publish no --mta exim")
    paz.install_exim()
    paz.sh("systemctl start exim4")
    community.befriend("ana", "paz")
    community.type("paz", "meshctl setup relay --yes")


def test_luz_sets_up_a_home(community):
    luz = community.join("luz", 21, "--relay no --publish no --mta exim")
    luz.install_exim(LUZ)
    luz.sh("systemctl start exim4; for user in marta pepe; do useradd -m -d /var/home/$user $user; done")
    community.set_zone(LUZ, f"@ MX 10 mail\nmail A {luz.public}\n")
    community.befriend("luz", "ana", "paz")
    community.type("luz", f"meshctl domain add {LUZ}")
    community.type("luz", "meshctl setup home --yes")
    community.wait_for_finding("luz", "mx_elsewhere")
    wait_for_state(community, "paz", "proven")  # by a canary to her name in the pool
    community.set_mx(LUZ, f"10 {community.mx('luz')}.")
    community.type("luz", "meshctl check")
    community.wait_for_relays("luz", ["ana", "paz"])
    community.wait_until_mail_arrives("luz")


def test_mail_arrives_through_exim(community):
    community["ana"].sh("systemctl stop postfix")
    community.mail.deliver(*RECIPIENTS)
    wait_until("luz counts paz's deliveries", lambda: "paz" in community.delivering_relays("luz"))


def test_exim_queues_while_the_home_is_down(community):
    scenario.wait_until_dequeued(community, "paz", listing="exim4 -bp")
    community["luz"].sh(f"systemctl stop exim4 {UNITS}")
    numbers = community.mail.send(*RECIPIENTS)
    community.mail.wait_until_relayed()
    community["luz"].sh(f"systemctl start exim4 meshd@{NET}")
    community.mail.wait(numbers)
    community["ana"].sh("systemctl start postfix")


@pytest.mark.remedy("relay_mta_down", "doctor:mta_down")
def test_remedy_for_a_stopped_exim(community, operator):
    community["paz"].sh("systemctl stop exim4")
    operator.repair("paz")


@pytest.mark.remedy("relay_mta_down", "doctor:mta_loopback_only")
def test_remedy_for_a_relay_that_listens_on_loopback_only(community, operator):
    conf = "/etc/exim4/update-exim4.conf.conf"
    community["paz"].sh(f"sed -i \"s/^dc_local_interfaces=.*/dc_local_interfaces='127.0.0.1'/\" {conf}")
    community["paz"].sh("systemctl restart exim4")
    operator.repair("paz")


def test_nothing_was_lost(community):
    scenario.nothing_was_lost(community)
