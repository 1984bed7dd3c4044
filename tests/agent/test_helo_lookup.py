# SPDX-License-Identifier: GPL-3.0-or-later
"""HELO name selection (SPEC 8.16), against scripted name servers."""

import json
import shlex

import pytest

from tests.agent.dns_rig import DOMAIN, POOL, configure, failing, failure, name_servers
from tests.agent.scripted_dns import ONE, LOCAL, LOCAL6, REGISTRY, RESOLVER, THREE, TWO, Zone
from tests.support import sandbox

pytestmark = [pytest.mark.namespaces(seconds=3), pytest.mark.usefixtures("net")]

STORED = f"{sandbox.SCRATCH}/var/lib/meshd/test/helo-name"
KEY = "aoqqpp7tzyil4hlq3umoos6atft6jvrqtosq2xy53sdgiesvgg4insunsq"
KEY16, HOST_LABEL = KEY[:16], f"ana-{KEY[:8]}"
ADDRESS = "203.0.113.77"  # public, behind NAT
REVERSE = "77.113.0.203.in-addr"
RELAY = f"public_address {ADDRESS}\nrelay yes"
MAIL, VPS = f"mail.{DOMAIN}", f"vps.{DOMAIN}"


@pytest.fixture(autouse=True)
def fresh(net):
    configure(RELAY)
    sandbox.write(STORED, "")


def publish(net, records="", pointer="", pool=""):
    """ONE serves DOMAIN, TWO the reverse names, and THREE the pool."""
    net.register(name_servers(DOMAIN, ONE) + name_servers(POOL, THREE), in_root=name_servers("arpa", TWO))
    net.zones[ONE] = [Zone(DOMAIN, name_servers(DOMAIN, ONE) + records)]
    net.zones[TWO] = [Zone("arpa", name_servers("arpa", TWO) + (f"{REVERSE} {pointer}" if pointer else ""))]
    net.zones[THREE] = [Zone(POOL, name_servers(POOL, THREE) + pool)]


@pytest.fixture
def look_up(build, job):
    """Returns a function that runs the job on a machine with this host name. It returns the HELO name."""

    def run(host="debian", hosts="", result=None, friend_domains=()):
        sandbox.write("/etc/hosts", f"127.0.1.1 {hosts or host}\n")
        meshd = shlex.join((str(build.meshd), "--prefix", str(sandbox.SCRATCH), "--net", "test"))
        name = f"import socket; socket.sethostname({host!r})"
        script = f"/usr/bin/python3 -ISc {shlex.quote(name)} && exec {meshd} --job helo-lookup"
        request = json.dumps({"own_key": KEY, "domains": friend_domains})
        output = sandbox.run("unshare", "--uts", "sh", "-c", script, input=request, check=False).stdout
        assert result is None or output.startswith("{") and json.loads(output) == result, output
        return job("helo-name")["helo_name"]

    return run


@pytest.mark.parametrize("host, hosts", [(MAIL, ""), (MAIL.upper(), ""), ("mail", f"{MAIL} mail")])
def test_prefers_host_name(net, look_up, host, hosts):
    publish(net, f"mail A {ADDRESS}\nvps A {ADDRESS}", f"PTR {VPS}.")
    assert look_up(host, hosts, result={}) == MAIL


@pytest.mark.parametrize(
    "host",
    ["debian", "localhost.localdomain", "vps1.local", "ip-10-0-0-1.ec2.internal"]
    + [f"{label}.{DOMAIN}" for label in ("none", "lan", "far", "a_b")],
)
def test_falls_back_to_reverse_dns(net, look_up, host):
    publish(net, f"vps A {ADDRESS}\nlan A 10.0.0.1\nfar A {TWO}\na_b A {ADDRESS}", f"PTR {VPS.upper()}.")
    assert look_up(host) == VPS


@pytest.mark.parametrize(
    "host, pointer, friend_domain, expected",
    [
        (f"box.{POOL}", VPS, DOMAIN, VPS),
        (VPS, f"box.{POOL}", DOMAIN, VPS),
        (MAIL, VPS, DOMAIN, MAIL),
        (f"box.{POOL}", f"far.{DOMAIN}", DOMAIN, f"box.{POOL}"),
        (f"box.{POOL}", VPS, DOMAIN[1:], f"box.{POOL}"),
    ],
)
def test_exit_prefers_its_name_in_a_friends_domain(net, look_up, host, pointer, friend_domain, expected):
    publish(net, f"mail A {ADDRESS}\nvps A {ADDRESS}\nfar A {TWO}", f"PTR {pointer}.", f"box A {ADDRESS}")
    assert look_up(host, friend_domains=[friend_domain]) == expected


def test_reverse_name_may_be_an_alias(net, look_up):
    publish(net, f"vps A {ADDRESS}\n77 PTR vps", f"CNAME 77.{DOMAIN}.")
    assert look_up() == VPS


def test_ignores_names_known_only_to_resolver(net, look_up):
    publish(net, f"vps A {ADDRESS}", f"PTR {VPS}.")
    net.cache = [Zone(MAIL, f"@ A {ADDRESS}"), Zone(f"{REVERSE}.arpa", "@ PTR mail.")]
    assert look_up(MAIL) == VPS


def test_prefers_name_that_points_here(net, look_up):
    pool = f"{KEY16} A {TWO}\n"
    publish(net, f"vps A {TWO}", f"PTR {VPS}.", f"{pool}{HOST_LABEL} A {TWO}")
    assert look_up() == f"{KEY16}.{POOL}"
    publish(net, f"mail A {TWO}", "", pool)
    assert look_up(MAIL) == MAIL
    publish(net, f"mail A {TWO}", "", f"{pool}{HOST_LABEL} A {ADDRESS}")
    assert look_up(MAIL) == f"{HOST_LABEL}.{POOL}"


def test_uses_dynamic_dns_or_static_mx_name(net, look_up):
    publish(net, f"dyn A {TWO}\n{KEY16} A {TWO}")
    configure(f"public_address dyn.{DOMAIN}")
    assert look_up() == f"dyn.{DOMAIN}"
    configure(domains=f"{DOMAIN}\n")
    conf = f"{sandbox.SCRATCH}/etc/meshd/test/meshd.conf"
    sandbox.write(conf, sandbox.read(conf).replace(f"pool {POOL}\n", ""))
    assert look_up() == f"{KEY16}.{DOMAIN}"


@pytest.mark.parametrize("broken", [RESOLVER, REGISTRY, ONE, TWO])
def test_keeps_name_during_dns_failure_and_drops_deleted_name(net, look_up, broken):
    publish(net, f"vps A {ADDRESS}", f"PTR {VPS}.")
    assert look_up() == VPS
    net.tamper[broken] = failing("A", "NS", "PTR", "SOA")
    assert look_up() == VPS
    net.tamper = {}
    publish(net, "", f"PTR {VPS}.")
    assert look_up(result=failure("no-address")) == f"[{ADDRESS}]"


def test_setting_overrides_lookup_and_address_literal_is_fallback(job):
    sandbox.write(STORED, f"{VPS}\n")
    configure(f"helo_name {MAIL}")
    assert job("helo-name") == {"helo_name": MAIL}
    sandbox.write(STORED, "not a name\n")
    for line, literal in (f"public_address {LOCAL6}", f"[IPv6:{LOCAL6}]"), ("", f"[{LOCAL}]"):
        configure(line)
        assert job("helo-name") == {"helo_name": literal}
