# SPDX-License-Identifier: GPL-3.0-or-later
"""A certificate authority for the World: Pebble, Let's Encrypt's test server, running on the registrar."""

import json

from tests.support.sandbox import wait_until
from tests.support.world import RESOLVER

DIRECTORY_URL = "https://ns.example:14000/dir"
CERTIFICATE_DAYS = 45
TRUSTED = "/etc/ssl/certs/ca-certificates.crt"

_CONFIG = {
    "listenAddress": ":14000",
    "managementListenAddress": "127.0.0.1:15000",
    "certificate": "cert",
    "privateKey": "key",
    "httpPort": 80,
    "tlsPort": 443,
    "certificateValidityPeriod": CERTIFICATE_DAYS * 86400,
}


def create_web_certificate(machine, directory, host):
    """Writes a self-signed "cert" and its "key" for a web server. Returns the certificate."""
    machine.sh(
        f"mkdir -p {directory} && cd {directory} && openssl req -x509 -newkey ec -noenc -subj /CN={host} "
        f"-pkeyopt ec_paramgen_curve:P-256 -addext subjectAltName=DNS:{host} -keyout key -out cert"
    )
    return machine.read(f"{directory}/cert")


def trust(machine, certificates):
    machine.write(TRUSTED, machine.read(TRUSTED) + certificates)


def start(world):
    """Starts the CA, which uses http-01 validation. The external sender and existing members trust it."""
    registrar = world.registrar
    own = create_web_certificate(registrar, "/etc/pebble", "ns.example")
    registrar.write("/etc/pebble/config", json.dumps({"pebble": _CONFIG}))
    registrar.sh(
        "cd /etc/pebble; PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 PEBBLE_AUTHZREUSE=0 "
        f"setsid pebble -config config -dnsserver {RESOLVER}:53 >/var/log/pebble.log 2>&1 &"
    )
    root = wait_until("Pebble runs", lambda: registrar.sh("curl -fsSk https://127.0.0.1:15000/roots/0"))
    for machine in (world.external, *world.members.values()):
        trust(machine, own + root)
