# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the recipients that ana's relay accepts for luz before and during an outage."""

from tests.e2e.scenario import LUZ
from tests.support import recipient_configs, smtp
from tests.support.community import INGRESS, SECONDS
from tests.support.recipient_configs import UNRELATED
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER


def accepted(community, local_parts):
    addresses = [f"{each}@{LUZ}" for each in local_parts]
    found = recipient_configs.accepted(addresses, to=community["ana"].public, machine=community.external)
    return {address.partition("@")[0] for address in found}


def submit(community, local_part):
    """Offers ana a message, once. Returns its number in `community.mail`, or None if she defers it."""
    number, recipient = len(community.mail.sent) + 1, f"{local_part}@{LUZ}"
    with smtp.Session(community["ana"].public, machine=community.external) as session:
        session.command(f"EHLO {smtp.HELO_NAME}")
        reply = session.submit(recipient, sender=EXTERNAL_SENDER, subject=f"message {number}")
    if reply.startswith("4"):
        return None
    assert reply.startswith("250"), reply
    community.mail.sent[number] = recipient
    return number


def wait_until_relay_accepts(community, known, unknown):
    def has_the_new_list():
        assert accepted(community, [*known, *unknown]) == set(known)
        return True

    wait_until("the relay accepts the same recipients as the server", has_the_new_list, SECONDS, interval=1)


def assert_outage_changes_nothing(community, local_parts):
    """The relay queues mail for those local parts that luz's server accepts, but not for an unrelated one."""
    luz = community["luz"]
    luz.sh("meshctl check", check=False)
    live = accepted(community, [*local_parts, UNRELATED])
    assert "postmaster" in live and UNRELATED not in live
    luz.sh(f"systemctl stop {INGRESS}")
    try:
        wait_until_relay_accepts(community, live, [UNRELATED])
    finally:
        luz.sh(f"systemctl start {INGRESS}")
