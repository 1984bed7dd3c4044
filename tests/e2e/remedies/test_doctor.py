# SPDX-License-Identifier: GPL-3.0-or-later
"""Remedies for problems that `meshctl doctor` detects first or exclusively."""

import pytest

from tests.e2e.operator import DETECTION_SECONDS
from tests.e2e.remedies.helpers import FAKE_TIMEDATECTL
from tests.e2e.scenario import LUZ
from tests.support.community import RELAY, RELAY_CONFIG, with_yes_flag
from tests.support.sandbox import wait_until
from tests.support.world import NET, pings

pytestmark = [pytest.mark.sandbox(seconds=250), pytest.mark.usefixtures("fast_clock")]

TINC = f"/etc/tinc/{NET}"


@pytest.fixture
def luz(community):
    return community["luz"]


@pytest.mark.remedy("doctor:wrong_permissions")
def test_friends_file_writable_by_user(luz, operator):
    luz.sh(f"chown marta /etc/meshd/{NET}/friends")
    operator.repair("luz")


@pytest.mark.remedy("doctor:wrong_permissions/key")
def test_key_world_readable(luz, operator):
    luz.sh(f"chmod o+r /etc/meshd/{NET}/key")
    operator.repair("luz")


def test_status_shows_host_checks_only_to_root(community, luz):
    luz.sh(f"chmod o+r /etc/meshd/{NET}/key")
    as_root = luz.sh("meshctl status", check=False)
    as_meshd = luz.sh("setpriv --reuid meshd --regid meshd --clear-groups meshctl status", check=False)
    luz.sh(f"chmod o-r /etc/meshd/{NET}/key")
    assert "chmod o=" in as_root and "chmod o=" not in as_meshd and "mail is arriving" in as_meshd


@pytest.mark.remedy("doctor:meshd_down")
def test_meshd_stopped(luz, operator):
    luz.sh(f"systemctl stop meshd@{NET}")
    operator.repair("luz")


@pytest.mark.remedy("relay_mta_down")
def test_relay_stopped(community, operator):
    community["rosa"].sh(f"systemctl stop {RELAY}")
    operator.repair("rosa")


@pytest.mark.remedy("doctor:setup_missing")
def test_relay_stopped_and_config_missing(community, operator):
    community["rosa"].sh(f"systemctl stop {RELAY}; rm -r {RELAY_CONFIG}")
    operator.repair("rosa")


@pytest.mark.remedy("state_not_writable")
def test_lookup_tables_owned_by_root(community, operator):
    community["ana"].sh(f"chown -R root /var/lib/meshd/{NET}/tables; systemctl restart meshd@{NET}")
    operator.repair("ana")


@pytest.mark.remedy("state_not_writable")
def test_lookup_tables_missing_after_restore(community, operator):
    """The setup journal is missing too, so the tables are not recreated automatically."""
    lost = f"/var/lib/meshd/{NET}/tables /etc/meshd/undo/relay"
    community["ana"].sh(f"rm -r {lost} && systemctl restart meshd@{NET}")
    operator.add_manual_step(
        "state_not_writable", lambda finding: community.run("ana", with_yes_flag(finding.command))
    )
    operator.repair("ana")


def test_restarting_the_relay_restores_access_to_its_tables(community):
    ana = community["ana"]
    ana.sh("chmod -R o-rwx /var/lib/meshd; meshctl service restart relay")
    ana.sh(f"runuser -u postfix -- test -r /var/lib/meshd/{NET}/tables/transport.lmdb")
    community.wait_for_output("ana", "meshctl check", "OK: ")


@pytest.mark.remedy("vpn_down")
def test_unmanaged_vpn_down(luz, operator):
    luz.sh(f"systemctl stop tinc@{NET}; mv {TINC} /etc/tinc/other")
    operator.add_manual_step(
        "vpn_down", lambda _: luz.sh(f"mv /etc/tinc/other {TINC}; systemctl start tinc@{NET}")
    )
    operator.repair("luz")


@pytest.mark.remedy("mta_down")
def test_mta_without_driver_stopped(community, luz, operator):
    community.configure("luz", "mta", "other")
    luz.sh("systemctl stop postfix")
    operator.add_manual_step("mta_down", lambda _: luz.sh("systemctl start postfix"))
    operator.repair("luz")


@pytest.mark.remedy("doctor:tinc_address_stale")
def test_stale_tinc_address(luz, operator):
    def correct_address(finding):
        path, line = finding.extract(r"(/etc/tinc/\S+) .*\n  (Address = .*)")
        luz.sh(f"sed -i 's/^Address.*/{line}/' {path}")

    luz.sh(f"sed -i 's/^Address.*/Address = 203.0.113.99/' {TINC}/hosts/luz")
    operator.add_manual_step("doctor:tinc_address_stale", correct_address)
    operator.repair("luz")


def exchange_host_files(community):
    for one, other in (("luz", "rosa"), ("rosa", "luz")):
        community[other].write(f"{TINC}/hosts/{one}", community[one].read(f"{TINC}/hosts/{one}"))


def run_while_ana_is_down(community, command):
    """Checks that the command connects luz to the VPN without going through ana."""
    ana, luz = community["ana"], community["luz"]
    ana.sh(f"systemctl stop tinc@{NET}")
    luz.sh(command)
    wait_until("luz reaches rosa", lambda: pings(luz, community["rosa"].vpn))
    ana.sh(f"systemctl start tinc@{NET}")
    # A message sent during an outage too short to detect would stay queued for five minutes.
    wait_until("ana reaches luz", lambda: pings(ana, luz.vpn))


@pytest.mark.remedy("doctor:tinc_single_link")
def test_tinc_has_single_peer(community, luz, operator):
    def add_rosa(finding):
        exchange_host_files(community)
        run_while_ana_is_down(community, finding.command.replace("NAME", "rosa"))

    luz.sh(f"sed -i /^Address/d {TINC}/hosts/luz")
    operator.add_manual_step("doctor:tinc_single_link", add_rosa)
    operator.repair("luz")


@pytest.mark.remedy("doctor:tinc_single_link")
def test_tinc_connects_to_one_of_two_peers(community, luz, operator):
    luz.sh(f"sed -i /^Address/d {TINC}/hosts/luz; sed -i '/^ConnectTo = rosa/d' {TINC}/tinc.conf")
    exchange_host_files(community)
    operator.add_manual_step(
        "doctor:tinc_single_link", lambda finding: run_while_ana_is_down(community, finding.command)
    )
    operator.repair("luz")


@pytest.mark.remedy("doctor:spf_mx")
def test_the_spf_record_relies_on_the_mx(community, operator):
    community.add_records(LUZ, '@ TXT "v=spf1 mx -all"')
    wait_until("the resolver has the record", lambda: community.dig(LUZ, "TXT"), interval=1)
    community.check("luz")
    operator.repair("luz")
    assert f'"v=spf1 ip4:{community["luz"].public} -all"' in community.zones[LUZ]


@pytest.fixture
def bare_metal(luz):
    """Hides the container that the tests may be running in."""
    luz.sh("ln -s /bin/false /usr/local/bin/systemd-detect-virt")
    yield
    luz.sh("rm /usr/local/bin/systemd-detect-virt")


@pytest.mark.remedy("doctor:ntp_off")
def test_ntp_is_off(luz, operator, bare_metal):
    luz.write("/usr/local/bin/timedatectl", FAKE_TIMEDATECTL, 0o755)
    operator.repair("luz")


@pytest.mark.remedy("doctor:ntp_off")
def test_no_ntp_client_is_installed(luz, operator, bare_metal):
    apt = '#!/bin/sh\n[ "$*" = "install systemd-timesyncd" ] && rm /usr/local/bin/timedatectl $0\n'
    luz.write("/usr/local/bin/timedatectl", "#!/bin/sh\nprintf 'no\\nno\\n'\n", 0o755)
    luz.write("/usr/local/bin/apt", apt, 0o755)
    operator.repair("luz")


@pytest.mark.remedy("relay_not_connected", "doctor:meshd_down")
def test_name_server_running_without_meshd(community, operator):
    """This is reported after three minutes."""
    community["ana"].sh(f"systemctl stop meshd@{NET}")
    assert "goes stale" in community.wait_for_finding("luz", "relay_not_connected", DETECTION_SECONDS)["text"]
    operator.repair("luz")
