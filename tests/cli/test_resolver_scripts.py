# SPDX-License-Identifier: GPL-3.0-or-later
"""How `setup exit` and `undo exit` revert the resolver, with temporary files and stubs for the services."""

import re
import shutil
import subprocess

import pytest

from tests.cli.test_undo import Undo

PROVIDER, OURS = "nameserver 192.0.2.1\n", "nameserver 127.0.0.153\n"
RESTORED = "Restored this machine's resolver."

# Runs the resolver step on a host that is not dedicated. The host's resolver needs a change at first, and a
# test of the change runs $on_test.
SETUP = """
set -eu
. "$share/lib.sh"
. "$share/setup/resolver.sh"
has_systemd() { :; }
exposed_paths() { :; }
is_resolv_conf_managed() { false; }
needs_resolver_change() { :; }
ask_to_change_resolver() { [ "$agrees" = yes ]; }
is_validating() { eval "$on_test"; }
is_dedicated=no is_interactive=no forwarders=''
set_up_resolver
"""
INTERRUPT = "sh -c 'kill -INT $PPID'"


class Host(Undo):
    """The scripts, with every path of the resolver moved into a temporary directory."""

    def __init__(self, share, directory):
        super().__init__(shutil.copytree(share, directory / "share"), directory)
        for script in self.share / "lib.d/resolver.sh", self.share / "setup/resolver.sh":
            script.write_text(re.sub("(?m)^([A-Z_]+=)/", rf"\1{directory}/", script.read_text()))
        self.journal, self.resolv_conf = directory / "undo/resolver", directory / "etc/resolv.conf"
        self.unbound_files = directory / "etc/unbound/unbound.conf.d"
        self.unbound_files.mkdir(parents=True)
        (self.unbound_files / "packaged.conf").touch()
        (directory / "libre").mkdir()
        self.resolv_conf.write_text(PROVIDER)
        for program in "apt-get", "dhcpcd", "dpkg", "postfix", "service", "ss", "unbound":
            self.stub(program, "")
        self.stub("dpkg-query", "case $* in -S*/packaged.conf) ;; *) exit 1 ;; esac")
        self.stub("postconf", f"echo {directory}/chroot")
        self.stub(
            "systemctl",
            """case $* in
            "enable --quiet unbound") touch unbound-runs ;;
            "disable --now unbound") rm unbound-runs ;;
            "is-active --quiet unbound") test -e unbound-runs ;;
            "is-active --quiet systemd-resolved") ;;
            is-*) exit 1 ;;
            esac""",
        )

    def _sh(self, *arguments, **variables):
        environment = {
            "PATH": f"{self.directory}/bin:/usr/bin:/bin",
            "etc": f"{self.directory}/libre",
            "share": str(self.share),
            **variables,
        }
        command = ["env", "--default-signal", "sh", *arguments]
        done = subprocess.run(command, cwd=self.directory, env=environment, capture_output=True, text=True)
        assert (done.returncode, done.stderr) == (0, "")
        return done.stdout

    def set_up(self, kind="plain", on_test="true", agrees="yes"):
        return self._sh("-c", SETUP, resolv_conf_kind=kind, on_test=on_test, agrees=agrees)

    def undo(self):
        return self._sh(f"{self.share}/undo.sh", "exit")

    def runs_unbound(self):
        return (self.directory / "unbound-runs").exists()

    def restart_postfix(self):
        copy = self.directory / f"chroot{self.resolv_conf}"
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(self.resolv_conf, copy)

    def assert_undo_keeps_unbound(self, reason):
        output = self.undo()
        assert str(reason) in output and "meshctl undo exit" in output and RESTORED not in output
        assert self.runs_unbound() and self.journal.exists()

    def assert_undo_finishes(self):
        assert RESTORED in self.undo()
        assert not self.runs_unbound() and not self.journal.exists()
        assert self.resolv_conf.read_text() == PROVIDER
        assert not (self.directory / "etc/dhcpcd.enter-hook").exists()


@pytest.fixture
def host(build, tmp_path):
    return Host(build.share, tmp_path)


@pytest.fixture
def with_unbound(host):
    assert "DANE is on" in host.set_up()
    assert host.runs_unbound() and host.resolv_conf.read_text() == f"#meshd: {PROVIDER}{OURS}"
    return host


@pytest.mark.parametrize("name", ["local.conf", "meshd.conf"])
def test_keeps_an_unbound_that_the_operator_has_configured(with_unbound, name):
    host, own = with_unbound, with_unbound.unbound_files / name
    own.write_text("server:\n\tinterface: 127.0.0.1\n")
    host.resolv_conf.write_text("nameserver 127.0.0.1\n")
    assert "does not change your own configuration" in host.set_up(on_test="false")
    host.assert_undo_keeps_unbound(own)
    assert host.resolv_conf.read_text() == "nameserver 127.0.0.1\n"
    own.unlink()
    host.resolv_conf.write_text(PROVIDER)
    host.assert_undo_finishes()


def test_an_edited_file_of_the_package_keeps_unbound_but_a_missing_one_does_not(with_unbound):
    with_unbound.stub("dpkg", "echo '??5?????? c /etc/unbound/unbound.conf'")
    with_unbound.assert_undo_keeps_unbound("edited /etc/unbound/unbound.conf.")
    with_unbound.stub("dpkg", "echo 'missing   c /etc/unbound/unbound.conf'")
    with_unbound.assert_undo_finishes()


def test_never_removes_the_last_name_server(with_unbound):
    host = with_unbound
    host.resolv_conf.write_text(OURS)
    host.assert_undo_keeps_unbound("no other name server")
    for on_test in "false", "true":
        assert RESTORED not in host.set_up(on_test=on_test)
        assert host.runs_unbound() and host.resolv_conf.read_text() == OURS
    host.resolv_conf.write_text(OURS + PROVIDER)
    host.assert_undo_finishes()


def test_undo_keeps_unbound_until_a_chrooted_postfix_is_restarted(with_unbound):
    with_unbound.restart_postfix()
    with_unbound.assert_undo_keeps_unbound("systemctl restart postfix")
    with_unbound.restart_postfix()
    with_unbound.assert_undo_finishes()


def test_the_copy_of_a_stopped_postfix_is_no_obstacle(with_unbound):
    with_unbound.restart_postfix()
    with_unbound.stub("postfix", "exit 1")
    with_unbound.assert_undo_finishes()


def test_a_repeated_setup_keeps_unbound_for_a_chrooted_postfix(with_unbound):
    host = with_unbound
    host.restart_postfix()
    output = host.set_up()
    assert "DANE is on" in output and "undo exit" not in output
    output = host.set_up(on_test="false")
    assert "systemctl restart postfix" in output and RESTORED not in output and host.runs_unbound()
    assert "without --yes" in host.set_up(agrees="no")
    host.restart_postfix()
    host.assert_undo_finishes()


def test_a_repeated_setup_links_to_the_stub_again(host):
    uplink = host.directory / "run/systemd/resolve/resolv.conf"
    host.resolv_conf.unlink()
    host.resolv_conf.symlink_to(uplink)
    for kind in "uplink", "stub":
        assert "DANE is on" in host.set_up(kind)
        assert host.resolv_conf.readlink().name == "stub-resolv.conf"
    assert RESTORED in host.undo() and host.resolv_conf.readlink() == uplink


def test_undo_names_an_edited_file_of_systemd_resolved(host):
    host.set_up("stub")
    edited = host.directory / "etc/systemd/resolved.conf.d/meshd.conf"
    edited.write_text("[Resolve]\nDNSSEC=yes\nCache=no\n")
    output = host.undo()
    assert f"Kept {edited}" in output and RESTORED not in output and host.journal.exists()
    edited.unlink()
    host.assert_undo_finishes()


@pytest.mark.parametrize("on_test", ["false", INTERRUPT])
def test_a_change_that_was_rolled_back_is_not_resumed(host, on_test):
    assert RESTORED in host.set_up(on_test=on_test)
    assert "without --yes" in host.set_up(agrees="no")
    assert not host.runs_unbound() and host.resolv_conf.read_text() == PROVIDER
