# SPDX-License-Identifier: GPL-3.0-or-later
"""Covers every trait, combining several per machine. dev/hosts passes other combinations with --host."""

import pytest

from tests.hosts.oracle import try_host
from tests.hosts.traits import TRAITS, are_compatible, traits_named

MACHINES = (
    # These have to work without any remedy.
    "mailcow,resolved,host_name_not_in_dns,postscreen,container_bans_a_client,small_mtu",
    "mailu,hardened_system,new_domain,server_checks_helo",
    "mox,server_requires_tls",
    # These need remedies.
    "debian_postfix,only_127_on_lo,backup_mx_for_third_party,cloudflare,certificate_goes_missing",
    "yunohost",
    "upgrade_restores_port_25,floating_address,only_127_on_lo_in_nftables",
    "mailcow,carrier_grade_nat,front_outlives_postfix,firewall_reload_flushes_nat,port_53_redirected",
    "published_without_an_address,ufw",
    "published_at_loopback",
    "open_relay_by_ipv6",
    # This cannot work.
    "mailcow,exim_preinstalled",
)

# Only `dev/platforms hosts` runs these, because they mostly repeat other tests.
EXTRA_MACHINES = (
    # Like the mailcow and mailu machines, and e2e/test_verdicts.py.
    "docker_mailserver,ipv6,wildcard_spf,oracle_cloud,server_requires_ptr",
    # Like e2e/test_verdicts.py, e2e/test_networks.py and systemd/test_stock_host.py.
    "mail_in_a_box,ipv6_switched_off,nat_without_hairpin,resolver_answers_for_the_host",
    # Like the other containers, and ingress/test_upstream_checks.py.
    "docker_without_proxy,tunnel_for_all_traffic",
    # Like mox, certificate_goes_missing and e2e/remedies/test_domain_dns.py.
    "stalwart,certificate_does_not_match,resolver_dies",
    # Like published_at_loopback and firewall_reload_flushes_nat.
    "docker_without_iptables",
)


def pytest_generate_tests(metafunc):
    if "names" in metafunc.fixturenames:
        machines = EXTRA_MACHINES if metafunc.config.getoption("--extra-hosts") else MACHINES
        metafunc.parametrize("names", metafunc.config.getoption("--host") or machines)


@pytest.mark.sandbox(seconds=300)
def test_getting_started(build, pytestconfig, names):
    try_host(build, traits_named(names.split(",")), pytestconfig.getoption("--dockerd"))


def test_machines_cover_all_traits_without_conflicts():
    assert {name for names in MACHINES + EXTRA_MACHINES for name in names.split(",")} == set(TRAITS)
    assert all(are_compatible(traits_named(names.split(","))) for names in MACHINES + EXTRA_MACHINES)


def test_a_host_that_already_rejects_all_mail_is_not_drawn():
    assert not are_compatible(traits_named(["docker_without_iptables", "server_requires_ptr"]))
