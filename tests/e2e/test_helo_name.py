# SPDX-License-Identifier: GPL-3.0-or-later
"""The names that a relay with no pool and no FQDN presents to a strict server (SPEC 8.16)."""

import email
import re

import pytest

from tests.support import smtp
from tests.support.community import INGRESS, RELAY_CONFIG, RELAY_LOG, SECONDS, Community
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, PUBLIC_NETWORK, provider_hostname

pytestmark = [pytest.mark.sandbox(seconds=30), pytest.mark.ordered]

LUZ = "luz.example"


@pytest.fixture(scope="module")
def community(build):
    """ana has a bare VPS, and is the only MX of luz."""
    community = Community(build, vpn="bridge")
    ana, luz = community.add_machine("ana", 11, "bridge"), community.add_machine("luz", 21, "bridge")
    ana.unconfigure_postfix()
    ana.sh("hostname debian; echo '127.0.0.1 localhost debian' >/etc/hosts")
    community.add_mailboxes("luz", LUZ)
    for machine, public in (ana, ana.public), (luz, "''"):
        machine.install(build)
        machine.sh(
            f"meshctl --net {NET} init --yes --name {machine.name} --vpn-address {machine.vpn} "
            f"--public-address {public} --test-networks {PUBLIC_NETWORK}"
        )
    host = community.status("luz")["mx_label"]
    community.set_zone(LUZ, f"@ MX 10 {host}\n{host} A {ana.public}")
    community.befriend("ana", "luz")
    community.run("luz", f"meshctl domain add {LUZ}")
    community.setup_relay("ana")
    return community


def wait_for_banner(community, name):
    def has_name():
        community["ana"].sh("meshctl relay-config")  # as its timer would
        (greeting,) = smtp.converse(to=community["ana"].public, machine=community.external)
        settings = community["ana"].read(f"{RELAY_CONFIG}/main.cf")
        assert greeting == f"220 {name} ESMTP", (greeting, re.findall("meshd_helo_name = .*", settings))
        return True

    wait_until(f"ana greets as {name}", has_name, SECONDS, interval=1)


def take_message(community):
    """Waits for a message at the external server, and deletes it there."""
    (text,) = wait_until("a message arrives", community.mail.inbox, SECONDS)
    community.external.sh("rm /var/home/nico/Maildir/new/*")
    assert "invalid" not in text
    return email.message_from_string(text)


def take_bounce(community):
    """Expires a message in ana's queue and returns the bounce."""
    community["luz"].sh(f"systemctl stop {INGRESS}")
    community.mail.send(f"marta@{LUZ}")
    wait_until("ana has deferred it", lambda: '"deferred"' in community.queue("ana"), SECONDS, interval=1)
    community["ana"].sh(f"postsuper -c {RELAY_CONFIG} -e ALL; postqueue -c {RELAY_CONFIG} -f")
    return take_message(community)


def test_alert_uses_ptr_name(community):
    name = provider_hostname(community["ana"].public)
    wait_for_banner(community, name)
    community.run("ana", f"meshctl config set alert_to {EXTERNAL_SENDER}")
    alert = take_message(community)
    assert alert["Received"].startswith(f"from {name} ") and alert["From"] == f"meshd <meshd@{name}>"
    community.run("ana", "meshctl config unset alert_to")


def test_shared_helo_name_is_not_a_loop(community):
    """SPEC 8.16. This happens when the relay runs in front of a containerized mail server."""
    community.configure("ana", "helo_name", community.external.host)
    wait_for_banner(community, community.external.host)
    community.mail.deliver(f"marta@{LUZ}")
    assert take_bounce(community)["From"].endswith(f"<MAILER-DAEMON@{community.external.host}>")
    community.configure("ana", "helo_name", None)


def test_bounce_uses_only_ptr_name(community):
    name = provider_hostname(community["ana"].public)
    wait_for_banner(community, name)
    bounce = take_bounce(community)
    assert bounce["Received"].startswith(f"from {name} ")
    assert bounce["From"].endswith(f"<MAILER-DAEMON@{name}>") and bounce["Message-ID"].endswith(f"@{name}>")
    assert f"Reporting-MTA: dns; {name}" in str(bounce) and "in-addr" not in str(bounce)


def test_bounce_falls_back_to_address_literal(community):
    ana = community["ana"]
    ana.sh(f"systemctl stop meshd@{NET}; rm /var/lib/meshd/{NET}/helo-name")
    wait_for_banner(community, f"[{ana.public}]")
    assert take_bounce(community)["Received"].startswith(f"from [{ana.public}] ")
    assert not re.search("fatal|panic", ana.read(RELAY_LOG))
