# SPDX-License-Identifier: GPL-3.0-or-later
"""meshctl with the VPN that `init` creates. vpn.sh is a stub that prints its arguments."""

import base64
import contextlib
import hashlib
import ipaddress
import itertools
import os
import re
import shutil
import subprocess
import textwrap

import pytest

from tests.cli.server import NET
from tests.cli.test_scripts import fake_root
from tests.support import sandbox
from tests.support.control import ControlSocket
from tests.support.terminal import Terminal

POOL = "mx.libre.example"
TINC_KEY = "MIIBCgKCAQEA" + "ab/+" * 87
WIREGUARD_KEY = base64.b64encode(bytes(range(32))).decode()
LUZ_ADDRESS = "fd42:6d65:7368:1::21"
LUZ_HOST = LUZ_ADDRESS.replace(":", "_")


def derived_address(key_line):
    key = base64.b32decode(key_line.split()[2].upper() + "======")[:32]
    digest = hashlib.blake2b(b"correomesh vpn address" + key, digest_size=32).digest()
    return str(ipaddress.IPv6Address(bytes.fromhex("fd426d6573680001") + digest[:8]))


def host_file_of(tinc, key_line):
    return tinc / "hosts" / derived_address(key_line).replace(":", "_")


@pytest.fixture
def tinc(blank):
    """The directory of luz's tinc network."""
    directory = blank.prefix / "etc/tinc" / NET
    pem = f"-----BEGIN RSA PUBLIC KEY-----\n{textwrap.fill(TINC_KEY, 64)}\n-----END RSA PUBLIC KEY-----\n"
    blank.init("--public-address", "203.0.113.21", address=LUZ_ADDRESS)
    blank.stub_script("vpn.sh", 'echo "$tinc"; for argument; do echo "<$argument>"; done\n')
    (directory / "hosts").mkdir(parents=True)
    (directory / "tinc.conf").write_text(f"# Made by meshctl init.\nName = {LUZ_HOST}\n")
    (directory / "hosts" / LUZ_HOST).write_text(f"Subnet = {LUZ_ADDRESS}/128\n\n{pem}")
    return directory


@pytest.fixture
def ana(key_line_of):
    """The first six key line fields for a member of a managed VPN."""
    line = key_line_of("ana")
    return line.replace("10.66.0.11", derived_address(line))


def test_key_line_includes_tinc_fields(blank, tinc):
    assert blank.key_line().split()[6:] == ["203.0.113.21", TINC_KEY]


def test_friend_adds_the_peer_from_a_wrapped_line(blank, tinc, ana):
    wrapped = "".join(f"> {part}\n" for part in [*ana.split(), "-", *re.findall(".{1,60}", TINC_KEY)])
    output = blank.ok("friend", "add", stdin=wrapped)
    assert f"{tinc}\n<add-peer>\n<{derived_address(ana)}>\n<{TINC_KEY}>\n<>\n" in output
    assert blank.read("friends").split()[-1] == "-"


def test_friend_refuses_an_address_that_is_not_derived_from_the_key(blank, tinc, key_line_of):
    """SPEC 3.6"""
    output = blank.refuses("friend", "add", f"{key_line_of('ana', 'fd42:6d65:7368:1::11')} - {TINC_KEY}")
    assert "<add-peer>" not in output
    assert blank.read("friends") == ""


def test_block_removes_the_peer(blank, tinc, ana):
    assert f"{tinc}\n<remove-peer>\n<{derived_address(ana)}>\n" in blank.ok("block", ana.split()[2])


@pytest.mark.namespaces(seconds=5)  # vpn.sh requires root
def test_block_warns_when_removing_last_peer(build, blank, tinc, key_line_of):
    stubs = "systemctl() { :; }; sleep() { :; }"
    blank.stub_script("vpn.sh", f"{stubs}; share={build.share}; . $share/vpn.sh\n")
    lines = [key_line_of("ana"), key_line_of("rosa")]
    for line in lines:
        host_file_of(tinc, line).touch()
    first, last = (blank.run("block", line.split()[2])[1] for line in lines)
    assert "meshctl friend add" not in first
    assert "meshctl friend add" in last


@pytest.fixture
def interrupted(blank):
    """luz, after init was killed while it was creating a WireGuard VPN."""
    blank.stub_script("vpn.sh", "kill -KILL $PPID\n")
    options = ("--name=luz", "--vpn=wireguard", "--port=7000", f"--pool={POOL}", "--pool=mx.b.example")
    blank.fails("--net", NET, "init", "--yes", *options, status=-9)
    blank.stub_script("vpn.sh", 'echo "<$*>"\n')
    return blank


@pytest.mark.parametrize("command", ["status", "doctor", "key", "domain add luz.example", "setup outbound"])
def test_other_commands_lead_back_to_an_interrupted_init(interrupted, command):
    status, output = interrupted.run(*command.split())
    assert status != 0 and output.endswith("\n  meshctl init\n")


def test_repeated_init_keeps_the_earlier_answers(interrupted):
    before = interrupted.read("key"), interrupted.read("meshd.conf")
    assert "<create wireguard" in interrupted.ok("init", "--yes")
    assert (interrupted.read("key"), interrupted.read("meshd.conf")) == before
    interrupted.ok("domain", "list")


def test_repeated_init_takes_corrected_answers(interrupted):
    assert "<create tinc" in interrupted.ok("init", "--yes", "--name=sol", "--vpn=tinc", "--port=7001")
    assert [interrupted.ok("config", "get", each) for each in ("name", "port")] == ["sol\n", "7001\n"]


def test_repeated_setup_need_not_name_the_vpn(blank, tinc):
    blank.stub_script("setup/exit.sh", "")
    fake_root(blank)
    blank.ok("setup", "exit", "--yes", "--name=luz")
    assert "a different VPN" in blank.refuses("setup", "exit", "--yes", "--vpn=wireguard")


def test_init_recreates_a_missing_vpn(blank, tinc):
    before = blank.snapshot()
    assert "is already set up" in blank.refuses("--net", NET, "init", "--yes")
    shutil.rmtree(tinc)
    assert "meshctl init" in blank.fails("setup", "exit", "--yes")
    output = blank.ok("--net", NET, "init", "--yes")
    assert f"{tinc}\n<create>\n" in output
    assert "correomesh1 luz " in output
    assert blank.snapshot() == before


@pytest.mark.parametrize(
    "tail",
    [
        "",
        "203.0.113.1",
        f"x {TINC_KEY}",
        f"a.example,- {TINC_KEY}",
        f"- {TINC_KEY[1:]}",
        "- " + "$(id)" * 72,
        f"- {TINC_KEY} more",
    ],
    ids=["none", "no key", "bad host", "host and none", "short key", "not base64", "trailing text"],
)
def test_invalid_tinc_fields_change_nothing(blank, tinc, ana, tail):
    blank.refuses("friend", "add", f"{ana} {tail}")
    assert blank.read("friends") == ""


def test_member_of_another_vpn_is_refused(blank, tinc, key_line_of):
    assert "different VPN" in blank.refuses("friend", "add", key_line_of("ana"))


def test_member_of_the_other_kind_of_vpn_is_refused(blank, tinc, ana):
    assert "init --vpn wireguard" in blank.refuses("friend", "add", f"{ana} - {WIREGUARD_KEY}")


def test_stores_hosts_from_key_line(blank, tinc, ana):
    blank.ok("friend", "add", f"{ana} ana.dyn.example,2001:db8::11 {TINC_KEY}")
    assert blank.read("friends").split()[-2:] == ["ana.dyn.example", "2001:db8::11"]


def test_invitation_selects_vpn_type(blank, ana):
    blank.stub_script("vpn.sh", 'echo "<$*>"; exit 1\n')
    output = blank.fails("init", "--yes", "--name", "luz", f"{ana} - {WIREGUARD_KEY}")
    assert re.search("<create .*wireguard", output)


def test_new_member_is_shown_how_to_join_the_friends_vpn(server, ana):
    assert "init --vpn tinc" in server.refuses("friend", "add", f"{ana} - {TINC_KEY}")
    assert server.read("friends") == ""


def test_operators_own_tinc_network_is_left_alone(blank, tinc, ana):
    (tinc / "tinc.conf").write_text("Name = luz\n")
    assert len(blank.key_line().split()) == 6
    assert "<add-peer>" not in blank.ok("friend", "add", f"{ana} - {TINC_KEY}")
    (blank.etc / "meshd.conf").unlink()
    assert "tinc already has a net" in blank.refuses("init", "--yes", "--vpn", "tinc")


@pytest.mark.namespaces(seconds=5)  # for its own /etc/hosts
def test_monitor_passes_candidate_addresses_for_disconnected_friends(blank, tinc, ana, request):
    def first_round():
        argv = [blank.meshctl, "--prefix", blank.prefix, "vpn-monitor"]
        with subprocess.Popen(
            argv, env={**os.environ, "MESHD_SHARE": blank.share}, stdout=subprocess.PIPE, text=True
        ) as monitor:
            lines = list(itertools.takewhile("follow\n".__ne__, monitor.stdout))
            monitor.kill()
        return "".join(lines).split()

    blank.append("meshd.conf", f"pool {POOL}\n")
    blank.ok("friend", "add", f"{ana} 203.0.113.7 {TINC_KEY}")
    blank.stub_script("vpn.sh", 'cat; echo "$1"\n')
    key, address, daemon = (
        ana.split()[2],
        derived_address(ana),
        ControlSocket(blank.prefix / "run/meshd" / NET),
    )
    request.addfinalizer(daemon.__exit__)
    assert first_round() == []
    card = {
        "key": key,
        "card_name": "ana",
        "public4": "203.0.113.8",
        "public6": "2620:fe::9",
        "offers_relay": True,
    }
    dynamic = {**card, "public4": "203.0.113.7", "public6": "::1", "has_dynamic_address": True}
    publisher = {"key": "other", "connected": True, "public4": "203.0.113.1"}
    sandbox.minimal_etc()
    for entry, pool_answer, places in [
        ({**card, "connected": True}, "203.0.113.9", []),
        (card, "203.0.113.9", [address, "203.0.113.8", "2620:fe::9", "203.0.113.7"]),
        (dynamic, "203.0.113.9", [address, "203.0.113.7", "203.0.113.9"]),
        (dynamic, publisher["public4"], [address, "203.0.113.7"]),  # from the pool's wildcard
    ]:
        sandbox.write("/etc/hosts", f"{pool_answer} ana-{key[:8]}.{POOL}\n")
        daemon.answer([publisher, entry])
        assert first_round() == places
    blank.append("meshd.conf", "a typing error\n")
    assert first_round() == places


@contextlib.contextmanager
def monitor_writing(build, server, tinc, friend):
    """The block runs while the monitor writes a friend's new address, 203.0.113.8, to a slow disk."""
    server.ok("friend", "add", f"{friend} 203.0.113.7 {TINC_KEY}")
    host_file_of(tinc, friend).write_text(f"Subnet = {derived_address(friend)}/128\n")
    stubs = "systemctl() { :; }; nft() { :; }; ip() { echo up; }; trap 'echo ended' EXIT"
    slow_disk = "sync() { case $verb:$1 in follow:*/hosts/.new) sleep 1 ;; esac; }"
    server.stub_script("vpn.sh", f"{stubs}; {slow_disk}; share={build.share}; . $share/vpn.sh\n")
    argv = (server.meshctl, "--prefix", server.prefix, "vpn-monitor")
    environment = {**os.environ, "MESHD_SHARE": server.share}
    with ControlSocket(server.prefix / "run/meshd" / NET) as daemon:
        daemon.answer([{"key": friend.split()[2], "public4": "203.0.113.8"}])
        with subprocess.Popen(argv, env=environment, stdout=subprocess.PIPE, text=True) as monitor:
            try:
                assert monitor.stdout.readline().startswith("looking for")
                yield
                assert monitor.stdout.readline() == "ended\n"
            finally:
                monitor.kill()


@pytest.mark.namespaces(seconds=5)  # vpn.sh requires root
def test_monitor_does_not_restore_blocked_peer(build, blank, tinc, ana):
    with monitor_writing(build, blank, tinc, ana):
        blank.ok("block", ana.split()[2])
    assert not host_file_of(tinc, ana).exists()
    assert "ConnectTo" not in (tinc / "tinc.conf").read_text()


@pytest.mark.namespaces(seconds=5)  # vpn.sh requires root
def test_concurrent_monitor_and_friend_add_keep_host_files_separate(build, blank, tinc, ana, key_line_of):
    line = key_line_of("rosa")
    rosa = line.replace("10.66.0.11", derived_address(line))
    with monitor_writing(build, blank, tinc, ana):
        blank.run("friend", "add", f"{rosa} 203.0.113.9 {TINC_KEY}")  # the last step fails without systemd
    assert "203.0.113.8" in host_file_of(tinc, ana).read_text()
    assert "203.0.113.9" in host_file_of(tinc, rosa).read_text()


def test_leave_numbers_the_steps_that_this_machine_still_needs(blank, tinc):
    blank.append("domains", "a.example\nb.example\n")
    sandbox.write(f"{blank.prefix}/etc/meshd/undo/relay", "")
    (blank.etc / "port-25.txt").write_text("The way back.\n")
    for has_other_net, last_step in ((False, "stop meshd ingress"), (True, f"rm -r /etc/meshd/{NET}")):
        if has_other_net:
            sandbox.write(f"{blank.prefix}/etc/meshd/other/meshd.conf", "")
        text = " ".join(blank.ok("--net", NET, "leave").split())
        for words in ("Remaining steps", "2. Point the MX for b.example", "3. Wait at least ten", " 4. "):
            assert words in text
        assert text.endswith(
            f"{last_step} The way back. Mail still needs the VPN, so it stays up until the last step."
        )


@pytest.mark.parametrize(
    "command, answer, stops",
    [
        ("undo", "", False),
        ("undo vpn", "stop", False),
        ("undo", "y", True),
        ("undo --yes", None, True),
        ("leave", None, True),
    ],
)
def test_undo_asks_before_it_stops_the_vpn(build, blank, tinc, command, answer, stops):
    stopped = blank.prefix / "stopped"
    stubs = f"id() {{ echo 0; }}; systemctl() {{ touch {stopped}; }}"
    blank.stub_script("undo.sh", f"{stubs}; . {build.share}/undo.sh\n")
    argv = [blank.meshctl, "--prefix", blank.prefix, *command.split()]
    with Terminal(argv, MESHD_SHARE=blank.share) as terminal:
        if answer is not None:
            assert "stops the VPN" in terminal.read_until("[y/N]")
            terminal.type(f"{answer}\n")
        assert (terminal.wait() == 0) == stopped.exists() == stops
