# SPDX-License-Identifier: GPL-3.0-or-later
"""A user of a relay's machine, who may read the status, gets no key and stops no service."""

import pytest

from tests.support.community import RELAY
from tests.support.machine import Machine
from tests.support.sandbox import wait_until
from tests.support.world import NET

pytestmark = [pytest.mark.sandbox(seconds=60), pytest.mark.ordered]

ETC, VAR = f"/etc/meshd/{NET}", f"/var/lib/meshd/{NET}"
OUR_PATHS = "/etc/meshd* /etc/tinc /var/lib/meshd* /var/spool/meshd* /run/meshd*"
AS_USER = "setpriv --reuid nobody --regid nogroup --groups meshd"


@pytest.fixture(scope="module")
def rosa(build):
    """A relay with the VPN of init, and with a next MX key. Its home is another machine."""
    rosa = Machine("rosa", "rosa.test")
    rosa.install(build)
    rosa.sh(
        f"meshctl --net {NET} init --yes --name rosa --vpn tinc --public-address 203.0.113.1 "
        "--test-networks 203.0.113.0/24 --relay yes --pool pool.test --outbound-limit 10"
    )
    rosa.sh("postconf -e inet_interfaces=loopback-only")
    rosa.sh("meshctl config set home 192.0.2.1 25; meshctl domain add rosa.test")
    rosa.sh("meshctl setup relay --yes && meshctl setup mx-key --yes")
    return rosa


def readable_secrets(rosa):
    secrets = rosa.sh(f"grep -rlE -D skip 'PRIVATE KEY|^[0-9a-f]{{64}}$' {OUR_PATHS}", check=False).split()
    assert {f"{ETC}/{name}" for name in ("key", "tls.pem", "mx.pem", "mx-next.pem")} <= set(secrets)
    return rosa.sh(f"find {' '.join(secrets)} -exec {AS_USER} test -r {{}} ';' -print").split()


def test_who_reads_the_status_reads_no_key(rosa):
    """SPEC 12.2"""
    assert "rosa" in rosa.sh(f"{AS_USER} meshctl status", check=False)
    assert readable_secrets(rosa) == []


def test_the_keys_of_version_1_0_are_protected_when_meshd_starts(rosa):
    rosa.sh(f"cd {ETC}; chgrp meshd key mx.pem mx-next.pem")
    assert len(readable_secrets(rosa)) == 3
    rosa.sh(f"systemctl restart meshd@{NET}")
    assert readable_secrets(rosa) == []
    assert "rosa" in rosa.sh(f"{AS_USER} meshctl status", check=False)
