# SPDX-License-Identifier: GPL-3.0-or-later
"""Covers every trait, combining several per machine. dev/hosts passes other combinations with --host."""

import pytest

from tests.hosts.oracle import try_host
from tests.hosts.traits import TRAITS, are_compatible, traits_named

MACHINES = (
    # These have to work without any remedy.
    "mailcow,resolved,host_name_not_in_dns,postscreen,container_bans_a_client,small_mtu",
    "docker_mailserver,ipv6,wildcard_spf,oracle_cloud,server_requires_ptr",
    "mailu,hardened_system,new_domain,server_checks_helo",
    "mail_in_a_box,ipv6_switched_off,nat_without_hairpin,resolver_answers_for_the_host",
    "mox,server_requires_tls",
    "docker_without_proxy,tunnel_for_all_traffic",
    # These need remedies.
    "debian_postfix,only_127_on_lo,backup_mx_for_third_party,cloudflare,certificate_goes_missing",
    "yunohost",
    "upgrade_restores_port_25,floating_address,only_127_on_lo_in_nftables",
    "stalwart,certificate_does_not_match,resolver_dies",
    "mailcow,carrier_grade_nat,front_outlives_postfix,firewall_reload_flushes_nat",
    "published_without_an_address,ufw",
    "published_at_loopback",
    "open_relay_by_ipv6",
    "docker_without_iptables",
    # This cannot work.
    "mailcow,exim_preinstalled",
)


def pytest_generate_tests(metafunc):
    if "names" in metafunc.fixturenames:
        metafunc.parametrize("names", metafunc.config.getoption("--host") or MACHINES)


@pytest.mark.sandbox(seconds=300)
def test_getting_started(build, pytestconfig, names):
    try_host(build, traits_named(names.split(",")), pytestconfig.getoption("--dockerd"))


def test_machines_cover_all_traits_without_conflicts():
    assert {name for names in MACHINES for name in names.split(",")} == set(TRAITS)
    assert all(are_compatible(traits_named(names.split(","))) for names in MACHINES)
