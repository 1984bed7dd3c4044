# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the recipients that ana's relay accepts for luz before and during an outage."""

from tests.e2e.scenario import LUZ
from tests.support import recipient_configs
from tests.support.community import INGRESS, SECONDS
from tests.support.recipient_configs import UNRELATED
from tests.support.sandbox import wait_until


def accepted(community, local_parts):
    addresses = [f"{each}@{LUZ}" for each in local_parts]
    found = recipient_configs.accepted(addresses, to=community["ana"].public, machine=community.external)
    return {address.partition("@")[0] for address in found}


def assert_outage_changes_nothing(community, local_parts):
    """The relay queues mail for those local parts that luz's server accepts, but not for an unrelated one."""
    luz = community["luz"]
    luz.sh("meshctl check", check=False)
    live = accepted(community, [*local_parts, UNRELATED])
    assert "postmaster" in live and UNRELATED not in live
    luz.sh(f"systemctl stop {INGRESS}")

    def has_the_new_list():
        assert accepted(community, [*live, UNRELATED]) == live
        return True

    try:
        wait_until("the relay accepts the same recipients", has_the_new_list, SECONDS, interval=1)
    finally:
        luz.sh(f"systemctl start {INGRESS}")
