# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the --deb package under systemd, from installation to purge.

Runs on an overlay of --debian, or of the host by default. That system must have Postfix installed.
"""

import json
import shutil
import time

import pytest

from tests.package.system import System
from tests.support import sandbox, smtp
from tests.support.sandbox import wait_until

pytestmark = [pytest.mark.package, pytest.mark.sandbox(seconds=120), pytest.mark.ordered]

UNIT = "meshd@libre"
INGRESS = "meshd-ingress@libre"
RELAY = "meshd-relay@libre"
WEB = "meshd-web@libre"
EXPOSURE_MAX = 2.0  # on the scale of `systemd-analyze security`, from 0 to 10
WATCHDOG_SECONDS = 5
DIAGNOSTICS = "meshctl status; ss -lntp; journalctl -n 100 -u 'meshd*' -u 'postfix*'"


def postfix_settings(debian):
    return debian.sh("postconf -n; postconf -M; postconf -P")


@pytest.fixture(scope="module")
def debian(pytestconfig):
    deb = pytestconfig.getoption("--deb")
    if not deb:
        pytest.skip("needs --deb; dev/package --test passes it")
    (root,) = pytestconfig.getoption("--debian") or ["/"]
    system = System("ana", "ana", root, "basic.target")
    try:
        system.wait_until_booted()
        sandbox.on_failure(lambda: system.sh(DIAGNOSTICS, check=False))
        system.sh("ip address add 10.66.0.11/24 dev lo; rm -rf /etc/meshd /var/lib/meshd")
        # The public address belongs to a router, as with NAT.
        system.sh("ip link add lan up type veth peer name router; ip link set router up")
        system.sh("ip route add 203.0.113.11 dev lan")
        system.configure_postfix("ana.example")
        system.sh("postconf -e 'mydestination = ana.example, localhost'; systemctl restart postfix")
        system.original_settings = postfix_settings(system)
        shutil.copy(deb, system.path("/home/meshd.deb"))
        yield system
    finally:
        system.shut_down()


def test_installing_does_not_change_the_mta(debian):
    debian.sh("apt-get -qq -y install /home/meshd.deb")
    assert postfix_settings(debian) == debian.original_settings
    assert "meshctl init" in debian.sh("meshctl status", check=False)


def test_the_documents_and_the_completions_are_installed(debian):
    files = debian.sh("dpkg -L meshd").split()
    for name in ("README.md", "doc/reference/spam.md", "doc/es/how-to/vpn.md", "doc/meshctl.schema.json"):
        assert f"/usr/share/doc/meshd/{name}" in files
    assert "/usr/sbin/meshd-milter" in files and "/usr/share/man/man8/meshd-milter.8.gz" in files
    debian.sh("which nsupdate && test -x /usr/share/meshd/dns-update-rfc2136.sh")
    assert "/usr/share/doc/meshd/doc/examples/dns-update-lexicon.sh" in files
    assert "/usr/share/bash-completion/completions/meshctl" in files
    assert "/usr/share/zsh/vendor-completions/_meshctl" in files


def test_an_exit_gets_what_it_needs_for_mta_sts(debian):
    assert {"ca-certificates", "curl"} <= set(debian.sh("dpkg-query -Wf '${Depends}' meshd").split(", "))
    assert debian.sh("id -Gn meshd-sts") == "meshd-sts\n"


def test_init_starts_the_unit(debian):
    debian.sh(
        "meshctl --net libre init --yes --name ana --vpn-address 10.66.0.11 --public-address 203.0.113.11 "
        "--pool mx.libre.example --test-networks 203.0.113.0/24"
    )
    assert "next   Exchange key lines" in debian.sh("meshctl status")
    assert debian.sh(f"systemctl is-enabled {UNIT}") == "enabled\n"


def test_the_translation_is_installed(debian):
    assert debian.sh("LC_ALL=es_ES.UTF-8 meshctl --help") != debian.sh("meshctl --help")


@pytest.mark.parametrize("unit", [UNIT, INGRESS, WEB])
def test_the_unit_is_hardened(debian, unit):
    summary = debian.sh(f"systemd-analyze security --no-pager {unit}").split("exposure level")[-1]
    assert float(summary.split()[2]) <= EXPOSURE_MAX


def test_meshd_feeds_the_watchdog(debian):
    debian.write(
        f"/run/systemd/system/{UNIT}.service.d/x.conf", f"[Service]\nWatchdogSec={WATCHDOG_SECONDS}\n"
    )
    debian.sh(f"systemctl daemon-reload; systemctl restart {UNIT}")
    time.sleep(2.5 * WATCHDOG_SECONDS)  # nothing should happen, so we cannot poll
    assert debian.sh(f"systemctl show -p NRestarts {UNIT}") == "NRestarts=0\n"


def test_the_relay_gets_port_25_once_the_operator_has_moved_postfix(debian):
    debian.sh("meshctl domain add ana.example")
    output = debian.sh("meshctl setup relay --yes", check=False)
    assert postfix_settings(debian) == debian.original_settings
    with smtp.Session("127.0.0.1", machine=debian):  # this smtpd(8) would hold the port across a reload
        debian.run_postfix_change(output)
        settings = postfix_settings(debian)
        debian.sh("meshctl setup relay --yes")
    debian.sh("meshctl setup relay --dry-run")
    assert debian.sh(f"systemctl is-active {RELAY}") == "active\n"
    assert postfix_settings(debian) == settings


def test_meshd_may_listen_for_zone_transfers(debian):
    debian.sh("echo publish yes >>/etc/meshd/libre/meshd.conf")
    wait_until("meshd listens on port 42", lambda: "127.0.0.1:42 " in debian.sh("ss -lnt"), 240)


def test_meshd_writes_the_lookup_tables(debian):
    debian.sh(f"rm -r /var/lib/meshd/libre/tables/*; systemctl restart {UNIT}")
    probe_table = "lmdb:/var/lib/meshd/libre/tables/probe"
    wait_until("the tables are written", lambda: "carried by" in debian.sh(f"postmap -s {probe_table}"))
    assert "state_not_writable" not in debian.sh("meshctl --json status")


def test_events_reach_the_journal(debian):
    assert "started" in debian.sh(f"journalctl -q -o cat -u {UNIT}.service _COMM=meshd")
    assert "started" in debian.sh("meshctl log")


def test_group_meshd_may_query_but_not_configure(debian):
    debian.sh("useradd -m pepe; usermod -aG meshd pepe")
    assert '"name":"ana"' in debian.sh("su - pepe -c 'meshctl --json status'")
    assert "as root" in debian.sh("su - pepe -c 'meshctl domain add ana.example'", check=False)
    assert debian.sh("su - pepe -c 'find /etc/meshd/libre/key /etc/meshd/libre/*.pem -readable'") == ""
    assert "meshd group" in debian.sh("su - nobody -s /bin/sh -c 'meshctl status'", check=False)


def test_user_meshd_can_write_nothing_that_root_reads(debian):
    paths = "/etc/meshd /usr/share/meshd /usr/sbin/meshd* /etc/meshd-relay /etc/postfix"
    as_meshd = "setpriv --reuid meshd --regid meshd --init-groups"
    debian.sh(f"{as_meshd} test -w /var/lib/meshd/libre")
    assert debian.sh(f"find {paths} ! -type l -exec {as_meshd} test -w {{}} ';' -print") == ""


def test_the_web_unit_serves_the_metrics_and_cannot_read_the_key(debian):
    debian.sh(f"systemctl enable --now {WEB}")
    metrics = wait_until("it answers", lambda: debian.sh("curl -fsS http://127.0.0.1:10656/metrics"))
    assert 'meshd_up{net="libre"} 1' in metrics
    pid = debian.sh(f"systemctl show --value -p MainPID {WEB}").strip()
    assert debian.sh(f"stat -c %u /proc/{pid}") != "0\n"
    assert debian.sh(f"find /proc/{pid}/root/etc/meshd /proc/{pid}/root/var/lib/meshd -mindepth 1") == ""


def ingress_status(debian):
    return json.loads(debian.sh("cat /run/meshd-ingress/libre/status.json"))


def test_the_ingress_reaches_the_mail_server(debian):
    expected = {"is_listening": True, "server": "ok", "visibility": "visible"}
    wait_until("the ingress is healthy", lambda: expected.items() <= ingress_status(debian).items())
    assert debian.sh("meshctl quarantine") == "The quarantine is empty.\n"


def test_relay_passes_mail_server_replies_to_sender(debian):
    def reply_to(recipient):
        return smtp.rcpt(recipient, to="10.66.0.11", machine=debian)

    wait_until("postmaster is accepted", lambda: reply_to("postmaster@ana.example").startswith("250"))
    assert reply_to("nadie@ana.example").startswith("550 5.1.1")


@pytest.mark.parametrize("user", ["meshd-ingress", "meshd-milter"])
def test_ingress_and_milter_cannot_read_secret_key(debian, user):
    as_user = f"setpriv --reuid {user} --regid {user} --init-groups"
    for path in ("/etc/meshd/libre/key", "/var/lib/meshd/libre/state.db"):
        debian.sh(f"test -e {path} && {as_user} test ! -r {path}")


def test_the_ingress_outlives_meshd_and_restores_its_routing_rule(debian):
    debian.sh(f"systemctl stop {UNIT}; while ip rule del lookup 109; do :; done")
    wait_until("the rule is back", lambda: "lookup 109" in debian.sh("ip rule"))
    wait_until("the ingress runs", lambda: debian.sh(f"systemctl is-active {INGRESS}"))
    debian.sh(f"systemctl start {UNIT}")


def test_an_upgrade_restarts_meshd(debian):
    pid = debian.sh(f"systemctl show -p MainPID {UNIT}")
    debian.sh("apt-get -qq -y install --reinstall /home/meshd.deb")
    assert debian.sh(f"systemctl is-active {UNIT}") == "active\n"
    assert debian.sh(f"systemctl show -p MainPID {UNIT}") != pid


def test_the_mta_works_after_a_purge(debian):
    settings = postfix_settings(debian)
    assert "sh /etc/meshd/undo.sh" in debian.sh("apt-get -y remove meshd")
    assert postfix_settings(debian) == settings
    assert "lookup 109" not in debian.sh("ip rule")
    released = "/var/lib/meshd-ingress/old/quarantine/released-envelopes/1"
    debian.sh(f"install -D /dev/null {released}")
    assert "sh /etc/meshd/undo.sh" in debian.sh("apt-get -y purge meshd")
    debian.sh(f"rm {released}")  # fails if the purge has deleted it
    assert debian.sh("find /run/log /var/log -path '*.meshd-relay/*'") == ""
    debian.sh("systemctl restart postfix; echo hola | sendmail root@localhost")
    read_mail = "cat /var/mail/root /var/mail/nobody /root/Maildir/new/*"
    wait_until("the message is delivered", lambda: "hola" in debian.sh(read_mail, check=False))


def test_undo_removes_relay_and_prints_rollback(debian):
    debian.run_postfix_change(debian.sh("sh /etc/meshd/undo.sh"))
    assert debian.sh("find /etc /var/spool -maxdepth 1 -name meshd-relay") == ""
    assert postfix_settings(debian) == debian.original_settings
