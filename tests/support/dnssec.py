# SPDX-License-Identifier: GPL-3.0-or-later
"""DNSSEC for the World: a signed root, validating resolvers, and senders that check DANE.

sign_world() can be called at any time. From then on, the registrar signs all its zones and every machine
trusts its root key instead of the real one.
"""

import re
import time

from tests.support import sandbox
from tests.support.community import SECONDS
from tests.support.machine import Machine
from tests.support.sandbox import wait_until
from tests.support.world import POOL, POOL_PARENT, REGISTRAR, RESOLVER, attach

ROOT_KEY = "/usr/share/dns/root.key"
DAY = 86400


class Signer:
    """Signs the registrar's zones. The signatures tolerate two months of clock skew."""

    def __init__(self, registrar):
        self._registrar = registrar
        self._keys = {}  # zone: the base name of its key files
        self.unsigned_zones = set()

    def _key(self, zone):
        if zone not in self._keys:
            name = self._registrar.sh(f"cd /etc/nsd && ldns-keygen -k -a ECDSAP256SHA256 {zone}").strip()
            self._keys[zone] = f"/etc/nsd/{name}"
        return self._keys[zone]

    def ds(self, zone):
        """Returns the zone's DS record, as a line."""
        return self._registrar.read(f"{self._key(zone)}.ds")

    def sign(self, zone, path, children):
        """Adds the children's DS records to a zone file and signs it in place."""
        if zone in self.unsigned_zones:
            return
        children = [child for child in children if child not in self.unsigned_zones]
        self._registrar.write(path, self._registrar.read(path) + "".join(map(self.ds, children)))
        validity = ("-i", str(int(time.time()) - 60 * DAY), "-e", str(int(time.time()) + 60 * DAY))
        self._registrar.run("ldns-signzone", *validity, "-n", "-t", "0", "-f", path, path, self._key(zone))

    def install_anchor(self, machine):
        machine.write("/etc/root.key", self.ds("."))
        machine.run("mount", "--bind", "/etc/root.key", ROOT_KEY)


def install_resolved_anchor(machine, signer):
    """systemd-resolved has the real root key built in."""
    machine.write(
        "/etc/dnssec-trust-anchors.d/lab.positive", f". IN DS {' '.join(signer.ds('.').split()[-4:])}\n"
    )


def sign_world(world):
    """Signs the root and all zones below it except the pool, and enables validation in the resolver."""
    world.signer = Signer(world.registrar)
    for machine in (world.registrar, *world.members.values()):
        world.signer.install_anchor(machine)
    world.add_records(POOL_PARENT)
    conf = world.registrar.read("/etc/unbound/unbound.conf").replace('"iterator"', '"validator iterator"')
    conf += f"server:\n    trust-anchor-file: {ROOT_KEY}\n    val-bogus-ttl: 1\n"
    world.registrar.write("/etc/unbound/unbound.conf", conf)
    world.registrar.sh("systemctl restart nsd unbound")


# --- The pool's DS records ---


def printed_ds(output):
    """Returns the DS records in the output of `meshctl dnssec`."""
    return re.findall(r"^  (\S+ DS .*)$", output, re.M)


def delete_records(world, *records):
    """Deletes records from the pool's parent zone. A comment after a record is ignored."""
    unwanted = [record.partition(";")[0].split() for record in records]
    lines = world.zones[POOL_PARENT].splitlines()
    kept = [line for line in lines if line.partition(";")[0].split() not in unwanted]
    assert len(kept) == len(lines) - len(records), (lines, records)
    world.set_zone(POOL_PARENT, "\n".join(kept))


def pool_state(community, name):
    """Returns the pool's entry in `meshctl --json dnssec`, which triggers a fresh lookup."""
    return community.query(name, "dnssec")["pools"][0]


def wait_for_step(community, name, step):
    def is_due():
        state = pool_state(community, name)
        assert state["step"] == step, state
        return state

    return wait_until(f"{name}'s next step is {step}", is_due, SECONDS, interval=2)


def wait_for_ds(community, name, count):
    """Waits for `meshctl dnssec` to print `count` DS records and returns them. Lookups can time out."""

    def printed():
        output = community.run(name, "meshctl dnssec")
        assert len(printed_ds(output)) == count, output
        return printed_ds(output)

    return wait_until(f"{name} prints {count} DS records", printed, SECONDS, interval=2)


def wait_for_keys(community, publishers, count):
    """Waits until the name server of each publisher serves this many DNSKEY records."""
    for name in publishers:
        pool_state(community, name)  # forces an immediate lookup
    for name in publishers:
        server = community[name].public
        wait_until(f"{name} serves {count} keys", lambda: len(community.dig(POOL, "DNSKEY", server)) == count)


def turn_on(community, *publishers):
    """Adds the DS record that each publisher prints, and waits until all have exchanged keys."""
    for name in publishers:
        wait_for_step(community, name, "turn-on")
    community.add_records(POOL_PARENT, *(wait_for_ds(community, name, 1)[0] for name in publishers))
    wait_for_keys(community, publishers, len(publishers))
    community.registrar.sh("systemctl restart unbound")


# --- Resolvers ---


class Resolvers:
    """Unbound, BIND and PowerDNS Recursor on one machine, each validating independently."""

    ADDRESSES = {"unbound": "203.0.113.51", "named": "203.0.113.52", "pdns-recursor": "203.0.113.53"}

    def __init__(self, world):
        self.machine = machine = Machine("resolvers", "resolvers.outside.example")
        attach(machine, "wan", *self.ADDRESSES.values())
        tag, algorithm, digest_type, digest = world.signer.ds(".").split()[-4:]
        machine.write("/etc/root.key", world.signer.ds("."))
        machine.write("/etc/hints", f". 3600 NS ns.example.\nns.example. 3600 A {REGISTRAR}\n")
        machine.write(
            "/etc/unbound/unbound.conf",
            f'server:\n interface: {self.ADDRESSES["unbound"]}\n access-control: 0.0.0.0/0 allow\n'
            ' chroot: ""\n use-syslog: no\n root-hints: /etc/hints\n trust-anchor-file: /etc/root.key\n',
        )
        machine.write(
            "/etc/bind/named.conf",
            f'options {{ directory "/var/cache/bind"; listen-on {{ {self.ADDRESSES["named"]}; }};\n'
            "listen-on-v6 { none; }; allow-query { any; }; dnssec-validation yes; };\n"
            'zone "." { type hint; file "/etc/hints"; };\n'
            f'trust-anchors {{ . static-ds {tag} {algorithm} {digest_type} "{digest}"; }};\n',
        )
        anchor = f"{tag} {algorithm} {digest_type} {digest}"
        machine.write("/etc/powerdns/recursor.lua", f'clearTA()\naddTA(".", "{anchor}")\n')
        machine.write(
            "/etc/powerdns/recursor.conf",
            f"local-address={self.ADDRESSES['pdns-recursor']}\nallow-from=0.0.0.0/0\ndont-query=\n"
            "hint-file=/etc/hints\nlua-config-file=/etc/powerdns/recursor.lua\ndnssec=validate\n"
            "security-poll-suffix=\nsocket-dir=/run\nthreads=1\n",
        )

    def restart(self):
        """Restarts the resolvers with empty caches."""
        self.machine.sh(f"systemctl restart {' '.join(self.ADDRESSES)}")

    def secure_answers(self, questions):
        """Asks each resolver for each (name, type). Returns {resolver: number of validated answers}."""
        words = [word for question in questions for word in question]
        options = ("+adflag", "+noall", "+comments", "+time=8", "+tries=2")
        return {
            resolver: len(
                re.findall(
                    r"status: (?:NOERROR|NXDOMAIN),.*\n;; flags:[^;]* ad[ ;]",
                    self.machine.run("dig", f"@{address}", *options, *words, check=False),
                )
            )
            for resolver, address in self.ADDRESSES.items()
        }


# --- Senders ---


def _trust_resolver(machine, *paths):
    for path in ("/etc/resolv.conf", *paths):
        machine.write(path, f"nameserver {RESOLVER}\noptions trust-ad\n")


def make_postfix_check_dane(machine):
    _trust_resolver(machine, "/var/spool/postfix/etc/resolv.conf")
    machine.sh(
        "postconf -e smtp_tls_security_level=dane smtp_dns_support_level=dnssec smtp_tls_loglevel=1 && "
        "systemctl reload postfix"
    )


def add_exim_sender(address):
    """Returns a machine with Debian's default Exim configuration, which checks DANE."""
    machine = Machine("exim", "exim.outside.example")
    attach(machine, "wan", address)
    machine.install_exim()
    _trust_resolver(machine)
    machine.sh("update-exim4.conf")
    sandbox.show_logs_on_failure(machine.path("/var/log/exim4/mainlog"))
    return machine
