# SPDX-License-Identifier: GPL-3.0-or-later
"""luz has an MTA-STS policy, three relays and no pool. Only eva's relay has a CA certificate.

luz does whatever `doctor` and `dns` say, which must not give eva all the mail without luz's consent.
"""

import collections
import re

import pytest

from tests.support import acme, dns_table, mta_sts
from tests.support.community import SECONDS, Community
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK

pytestmark = [pytest.mark.sandbox(seconds=120), pytest.mark.ordered]

LUZ, BLOG = "luz.example", "blog.example"
RELAYS = ("ana", "paz", "eva")
MESSAGES = 18  # by chance, eva gets them all once in 400 million runs
WARNING = "All your relayed mail will go through eva,"


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    for number, name in enumerate(("luz", *RELAYS), 11):
        machine = community.add_machine(name, number, "bridge")
        machine.install(build)
        community.run(
            name,
            f"meshctl --net {NET} init --yes --name {name} --vpn-address {machine.vpn} "
            f"--public-address '{machine.public if name in RELAYS else ''}' --test-networks {PUBLIC_NETWORK}",
        )
    for name in RELAYS:
        community[name].unconfigure_postfix()
        community.befriend("luz", name)
        community.setup_relay(name)
    luz, label = community["luz"], community.status("luz")["mx_label"]
    community.host_domains("luz", LUZ, BLOG)
    mta_sts.start_policy_server(luz, LUZ, luz)
    luz.write(mta_sts.POLICY, f"version: STSv1\nmode: testing\nmx: mail.{LUZ}\nmax_age: 600\n")
    records = [f"@ MX 5 {label}", f"mta-sts A {luz.public}", '_mta-sts TXT "v=STSv1; id=1"']
    community.set_zone(LUZ, "\n".join(records + [f"{label} A {community[name].public}" for name in RELAYS]))
    community.set_zone("eva.example", f"mail A {community['eva'].public}")
    community.run("luz", f"meshctl domain add {LUZ}")
    community.external.sh("postconf -e smtp_connection_cache_on_demand=no; systemctl reload postfix")
    community.wait_until_mail_arrives("luz")
    return community


def certify_eva(community, host):
    eva, directory = community["eva"], f"/etc/{host}"
    acme.trust(community["luz"], acme.create_web_certificate(eva, directory, host))
    eva.sh(f"meshctl config set certificate {directory}/key {directory}/cert; meshctl relay-config")


def follow_advice(community):
    """Returns the screens of `doctor` and `dns`."""
    luz = community["luz"]
    doctor = luz.sh("meshctl doctor", check=False)
    if policy := mta_sts.policy_in(doctor):
        luz.write(mta_sts.POLICY, policy)
    table = dns_table.read(luz.sh)
    print(doctor, table)
    community.set_zone(LUZ, dns_table.apply(community.zones[LUZ], table, LUZ))
    return doctor, table


def count_by_relay(community, total):
    """Sends messages with empty caches, and returns how many each relay accepted."""
    names = {community[name].public: name for name in RELAYS}

    def counts():
        log = community.external.read("/var/log/mail.log")
        addresses = re.findall(r"relay=\S+\[(.*?)\].*status=sent", log)
        return len(addresses) == total and collections.Counter(names[each] for each in addresses)

    community.registrar.sh("systemctl restart unbound")
    community.external.sh(": >/var/log/mail.log")
    community.mail.send(*total * [f"marta@{LUZ}"])
    return wait_until("the relays have accepted every message", counts, SECONDS)


def test_relay_cannot_capture_mail_with_its_own_certificate(community):
    certify_eva(community, "mail.eva.example")
    screens = follow_advice(community)
    assert count_by_relay(community, MESSAGES)["eva"] < MESSAGES
    assert "eva.example" not in "".join(screens)


def test_relay_cannot_pass_as_ours_by_announcing_our_address(community):
    """luz takes eva's address, which looks the same to luz as the reverse but keeps eva's relay working."""
    luz, path = community["luz"], f"/etc/meshd/{NET}/meshd.conf"
    original = luz.read(path)
    luz.sh(f"meshctl config set public_address {community['eva'].public}")
    screens = luz.sh("meshctl doctor; meshctl dns", check=False)
    luz.write(path, original)
    luz.sh(f"systemctl reload meshd@{NET}")
    assert "MTA-STS" in screens and "eva.example" not in screens


def test_name_from_the_owner_is_proposed_with_a_warning(community):
    """The name is still recognized as luz's if the `domains` file is not in alphabetical order."""
    community.run("luz", f"meshctl domain add {BLOG}")
    community.add_records(LUZ, f"vps A {community['eva'].public}")
    certify_eva(community, f"vps.{LUZ}")
    doctor, table = follow_advice(community)
    assert WARNING in doctor and WARNING in table
    assert count_by_relay(community, 6) == {"eva": 6}


def test_block_and_dns_say_how_to_get_the_mail_back(community):
    assert "MX record and its line in the policy" in community.run("luz", "meshctl block eva")
    assert "delete its MX record and its line" in " ".join(community["luz"].sh("meshctl dns").split())
    community.set_zone(LUZ, re.sub(".* MX .* vps.*\n", "", community.zones[LUZ]))
    community["luz"].sh(f"sed -i /vps/d {mta_sts.POLICY}")
    assert "vps" not in "".join(follow_advice(community))
    assert "eva" not in count_by_relay(community, 6)
