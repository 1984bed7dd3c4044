# SPDX-License-Identifier: GPL-3.0-or-later
"""Root trusts no other account (SPEC 12.2).

No attack is planted here. Root's commands run under strace, and each report from root_trace.py fails the test
unless it is listed below with a reason. Add an exception only if no account can use it to become root.
"""

import re
import shutil

import pytest

from tests.adversarial.root_trace import RootTrace
from tests.e2e.rescue import DESK, READER
from tests.support.build import SOURCE
from tests.support.community import RELAY, Community
from tests.support.machine import Machine
from tests.support.world import NET, POOL, PUBLIC_NETWORK

QUEUE = f"/var/spool/meshd-relay/{NET}"
EXCEPTIONS = {  # a pattern for reports, and why they are harmless
    r"ss \w+ /proc/N/.*": "a process name is only compared with fixed names, or shown; it is never run",
    r"(podman|systemd-detect-virt) open /proc/N/(comm|environ)": "they look at PID 1",
    r"podman open /dev/shm/libpod_lock": "podman's own lock, which any `podman ps` opens",
    r"sh open /proc/N/(comm|cgroup)": "the relay's master, named in root's PID file",
    r"meshd stat /proc/N/cwd": "the same, for the port guard",
    r"(sh|ip) open /proc/N/ns/net|nsenter open /proc/N/fd/N": "the network of root's rescue server",
    rf"meshctl connect /run/meshd/{NET}/control.sock": "the replies are treated as untrusted",
    rf"(sh|stat) stat /var/lib/meshd/{NET}/tables.*": "only decides whether meshd must rebuild its tables",
    rf"rm \w+ /var/lib/meshd/{NET}/last-queue": "rm follows no link in the last name of a path",
    r"(rm \w+|sh stat) /var/lib/powerdns/.*-dnssec.sqlite3": "root only tests for it, or deletes it",
    rf"touch open {QUEUE}/expired": "it is in root's directory, and root does not read it",
    rf"[\w-]+ (connect|bind|unlink) {QUEUE}/(public|private)/\w+": "the postfix account; see SECURITY.md",
}

SQLITE_BACKEND = """
sqlite3 /var/lib/powerdns/pdns.sqlite3 </usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql
rm /etc/powerdns/pdns.d/*
cp /usr/share/doc/pdns-backend-sqlite3/examples/gsqlite3.conf /etc/powerdns/pdns.d/
chown pdns: /var/lib/powerdns /var/lib/powerdns/pdns.sqlite3 # as its postinst and README.Debian do
"""
# Many guides include rndc.key, which belongs to the server's account.
BIND_OPTIONS = """
echo 'options { directory "/var/cache/bind"; dnssec-validation no; recursion no; };
    include "/etc/bind/rndc.key";' >/etc/bind/named.conf.options
"""
NSD_ZONE = r"""
printf 'zone:\n name: own.example\n zonefile: /var/lib/nsd/own\n' >/etc/nsd/nsd.conf.d/own.conf
echo 'own.example. 60 SOA ns.own.example. h.own.example. 1 60 60 60 60' >/var/lib/nsd/own
"""
NAME_SERVERS = {  # the unit, and how its operator has prepared it
    "nsd": ("nsd", NSD_ZONE),
    "knot": ("knot", ""),
    "bind": ("named", BIND_OPTIONS),
    "powerdns-files": ("pdns", ""),
    "powerdns-sqlite": ("pdns", SQLITE_BACKEND),
}


def assert_all_are_exceptions(*traces):
    reports = [
        f"{report}    ({command})"
        for trace in traces
        for report, command in sorted(trace.reports.items())
        if not any(re.fullmatch(pattern, report) for pattern in EXCEPTIONS)
    ]
    assert not reports, "\n".join(reports)


@pytest.mark.sandbox(seconds=60)
class TestNameServers:
    @pytest.fixture(scope="class")
    def ana(self, build):
        community = Community(build, "bridge")
        ana = community.add_relay("ana", 11)
        ana.add_packages("pdns-backend-bind")
        community.delegate("ana")
        return ana

    @pytest.mark.parametrize("server", NAME_SERVERS)
    def test_root_trusts_no_name_server(self, ana, server):
        unit, preparation = NAME_SERVERS[server]
        ana.sh(f"{preparation}\nsystemctl start {unit}")
        root = RootTrace(ana)
        assert f"{unit} is serving" in root.run("meshctl setup publisher --yes")
        root.run("meshctl doctor || :")
        root.run("meshctl undo publisher")
        ana.sh(f"systemctl stop {unit}")
        assert_all_are_exceptions(root)


def trace_rescue(root, arguments):
    """Runs `sudo meshctl rescue` until it is waiting for relays."""
    root.machine.sh(f"install -d -o {READER} {DESK}")
    root.run(
        f"SUDO_UID={READER} SUDO_GID={READER} meshctl rescue {arguments} {DESK}/Maildir >/run/rescue 2>&1 &"
        " until grep -q Ctrl-C /run/rescue; do kill -0 $! || { cat /run/rescue; exit 1; }; sleep 0.2; done;"
        " kill $!; wait"
    )


@pytest.mark.sandbox(seconds=60)
@pytest.mark.parametrize("vpn", ["tinc", "wireguard"])
def test_root_trusts_none_of_our_accounts(build, vpn):
    community = Community(build, "none")
    for number, name in enumerate(("rosa", "spare", "ana"), 11):
        community.add_machine(name, number, "none").install(build)
        community[name].unconfigure_postfix()
    root, spare = RootTrace(community["rosa"]), RootTrace(community["spare"])

    def init(name):
        options = f"--vpn {vpn} --public-address {community[name].public} --test-networks {PUBLIC_NETWORK}"
        return f"meshctl --net {NET} init --yes --name {name} --pool {POOL} {options}"

    community.run("ana", init("ana"))
    for line in (
        init("rosa"),
        f"meshctl friend add --allow '{community.key_line('ana')}'",
        "meshctl setup relay --yes",
        "meshctl config set home 192.0.2.1 25 && meshctl domain add rosa.test",
        "meshctl setup mx-key --yes && meshctl setup vpn --yes && meshctl setup web --yes",
        "meshctl setup exit --dry-run; meshctl relay-config",
        "meshctl status; meshctl doctor; meshctl dns || :",
        "for action in list 'hold ana' 'release ana' flush; do meshctl queue $action; done; :",
        "meshctl quarantine list && meshctl trace a@luz.test; meshctl service log relay; :",
        f"systemctl restart meshd@{NET} meshd-ingress@{NET} {RELAY}",
        f"sh /usr/local/share/meshd/vpn/confine-tinc.sh {NET}",
        "meshctl backup /run/backup",
    ):
        root.run(line)
    trace_rescue(root, "")

    shutil.copy(root.machine.path("/run/backup"), spare.machine.path("/run/backup"))
    trace_rescue(spare, "/run/backup")
    spare.run("meshctl restore --yes /run/backup")

    root.run("meshctl config set relay no && meshctl undo")
    root.run(f"systemctl stop meshd@{NET} meshd-ingress@{NET}")  # as prerm does before any purge
    root.run(f"sh {SOURCE}/debian/meshd.postrm purge")
    assert_all_are_exceptions(root, spare)


@pytest.mark.sandbox(seconds=5)
def test_the_trace_reports_each_kind_of_trust_and_no_harmless_twin():
    machine = Machine("rosa", "rosa.test")
    machine.sh(
        "cd /run; install -d -o nobody theirs; install -o nobody /dev/null file;"
        " install -m 644 /dev/null own; ln -s theirs/missing link"
    )
    as_nobody = "setpriv --reuid nobody --regid nogroup --clear-groups"
    for command, expected in {
        "cat /run/theirs/missing": "cat open /run/theirs/missing",
        "cd /run; cat link": "cat open /run/link",
        "cat /run/file": "cat open /run/file",
        "touch /tmp/predictable": "touch open /tmp/predictable",
        "cat /proc/1/cmdline": "cat open /proc/N/cmdline",
        f"{as_nobody} true": "setpriv shares-terminal true",
        "cat /run/own /proc/self/cmdline $(mktemp); stat /run/file": None,
        f"setsid -w {as_nobody} cat /run/file /run/link": None,
    }.items():
        root = RootTrace(machine)
        root.run(f"{command}; :")
        assert expected in root.reports if expected else not root.reports, (command, root.reports)
