# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps for an internationalized domain, shared by the tests of the systemd units and of the image."""

import json

from tests.package.member import SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import mailbox_messages

UNICODE, ASCII = "ñandú.example", "xn--and-6ma2c.example"


def add_domain(world, home, relay):
    """Makes `relay` the domain's only MX. The home's Postfix knows only the xn-- spelling."""
    label = json.loads(home.sh("meshctl --json status", check=False))["mx_label"]
    world.set_zone(ASCII, f"@ MX 5 {label}\n{label} A {relay.public}")
    world.registrar.sh("systemctl restart unbound")  # it may have cached proof that the zone doesn't exist
    home.sh(f"postconf -e 'mydestination = $mydomain, localhost, {ASCII}' && postfix reload")
    home.sh(f"meshctl domain add {UNICODE}")
    routes = "cat /var/lib/meshd/*/tables/milter/routes"
    wait_until("the relay has a route", lambda: ASCII in relay.sh_in_meshd_env(routes), SECONDS, 1)


def assert_arrives(machine, sender, recipient, mailbox_host):
    """Sends a message from the Postfix on `machine`. Returns its text as delivered."""
    header = f"From: {sender}\nTo: {recipient}\n"
    machine.run("sendmail", "-f", sender, recipient, input=f"{header}Subject: IDN\n\n")

    def delivered():
        return [each.text for each in mailbox_messages(mailbox_host) if header in each.text]

    return wait_until(f"the message to {recipient} arrives", delivered, SECONDS)[0]
