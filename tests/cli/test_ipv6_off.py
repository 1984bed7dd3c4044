# SPDX-License-Identifier: GPL-3.0-or-later
"""The real vpn.sh where IPv6 is switched off. A veth is the tunnel; nft and systemctl only keep a log."""

import json
import os
import shutil
from pathlib import Path

import pytest

from tests.support import sandbox

pytestmark = pytest.mark.namespaces(seconds=2)

HERE, ADDRESS = Path(sandbox.SCRATCH), "fd42:6d65:7368:1::21"


def switch_ipv6(is_on):
    Path("/proc/sys/net/ipv6/conf/all/disable_ipv6").write_text("0" if is_on else "1")


def addresses(interface):
    [shown] = json.loads(sandbox.run("ip", "-json", "address", "show", interface).stdout)
    return [each["local"] for each in shown["addr_info"] if not each["local"].startswith(("fe80", "127"))]


@pytest.fixture(scope="module", autouse=True)
def machine():
    sandbox.tmpfs("/run")
    sandbox.run("ip", "link", "add", "libre", "up", "type", "veth", "peer", "wan")
    for program in ("nft", "systemctl", "wg"):
        sandbox.write(f"{HERE}/bin/{program}", f'#!/bin/sh\necho {program} "$@" >>{HERE}/log\n', 0o755)


@pytest.fixture
def run(build):
    """Returns a function that runs a command as root would, after the commands in `before`."""

    def run_(line, before=":", vpn="tinc"):
        variables = dict(
            net="libre", vpn=vpn, vpn_address=ADDRESS, tinc=f"{HERE}/tinc", wireguard=f"{HERE}/wg"
        )
        variables |= dict(share=str(build.share), MESHD_SHARE=str(build.share), LC_ALL="C")
        variables |= dict(port="10655", ingress_port="2525")
        environment = variables | {"PATH": f"{HERE}/bin:{os.environ['PATH']}"}
        argv = ("unshare", "--mount", "sh", "-c", f"{before} && {line}")
        return sandbox.run(*argv, input="", env=environment, check=False)

    for directory in ("tinc/hosts", "wg/libre.d/peers"):
        os.makedirs(HERE / directory, exist_ok=True)
    shutil.rmtree("/run/meshd-vpn", ignore_errors=True)
    sandbox.run("ip", "link", "set", "libre", "up")
    switch_ipv6(False)
    return run_


FOLLOW = 'sh "$share/vpn.sh" follow'


def test_only_the_tunnel_gets_an_address_and_it_comes_back(run):
    for _ in range(2):
        switch_ipv6(False)
        assert run(FOLLOW).stdout == ""
        assert list(map(addresses, ("libre", "lo", "wan"))) == [[ADDRESS], [], []]
        assert sandbox.read("/proc/sys/net/ipv6/conf/lo/disable_ipv6") == "0\n"
    switch_ipv6(True)
    run(FOLLOW)
    assert addresses("lo") == ["::1"]


def test_stopped_vpn_changes_nothing(run):
    sandbox.run("ip", "link", "set", "libre", "down")
    assert run(FOLLOW).stdout == ""
    assert addresses("libre") == []
    assert sandbox.read("/proc/sys/net/ipv6/conf/lo/disable_ipv6") == "1\n"


def test_there_is_no_address_without_the_firewall(run):
    run(FOLLOW, before=f"mount --bind /bin/false {HERE}/bin/nft")
    assert addresses("libre") == []


@pytest.mark.parametrize(
    "fault, advice",
    [
        ("mount -t tmpfs none /proc/sys/net", "update-grub"),
        ("mount --bind -o ro /proc/sys/net /proc/sys/net", "sysctl -p"),
        ("{ [ ! -d /dev/net ] || mount -t tmpfs none /dev/net; }", "/dev/net/tun"),
    ],
)
def test_machine_that_cannot_run_the_vpn_is_told_what_to_do(run, fault, advice):
    done = run('sh "$share/vpn.sh" check tinc', before=fault)
    assert done.returncode == 1 and advice in done.stdout


def test_init_refuses_before_it_writes_anything(run, build):
    sandbox.minimal_etc()
    sandbox.write("/etc/group", "meshd-keys:x:0:\nmeshd-ingress:x:0:\n")
    done = run(
        f"{build.meshctl} init --yes --name luz --vpn tinc", before="mount -t tmpfs none /proc/sys/net"
    )
    assert done.returncode == 1 and "update-grub" in done.stdout
    assert not os.path.exists("/etc/meshd")
