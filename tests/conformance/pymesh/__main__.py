# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a member until SIGTERM: as a home if it has a domain, and as a relay if it has a public address.

It writes its key line to DIRECTORY/key-line. Add the key lines of its friends to DIRECTORY/friends.
"""

import argparse
import ipaddress
import logging
import os
import signal
import time
from pathlib import Path

from . import names, tls
from .agent import Agent, Role
from .home import Home
from .publisher import Publisher
from .relay import Relay


def parse_settings():
    parser = argparse.ArgumentParser(prog="python3 -m pymesh", description=__doc__)
    add, several = parser.add_argument, {"action": "append", "default": []}
    add("directory", type=Path, help="for keys, friends, the queue and the quarantine")
    add("--name", required=True, help="the member's name")
    add("--host-name", required=True, help="its name in SMTP")
    add("--vpn-address", required=True)
    add("--port", type=int, default=10655)
    add("--pool", required=True, **several)
    add("--relay", metavar="PUBLIC_IPV4_ADDRESS", help="relay for friends on port 25")
    add("--publish", action="store_true", help="as a relay, also write DIRECTORY/POOL.zone")
    add("--domain", **several, help="a domain whose mailboxes are here")
    add("--user", **several, help="a local part at each domain")
    add("--mailboxes", type=Path, default="/home", help="mail goes to MAILBOXES/USER/Maildir")
    add("--test-network", type=ipaddress.ip_network, **several, help="counts as public")
    return parser.parse_args()


class TlsClient(Role):
    """Pins our TLS key, which is used both by our ingress and to connect to friends' ingresses (SPEC 9.1)."""

    def __init__(self, key):
        self._key = key

    def card_values(self):
        return {"home_pins": (self._key.pin,)}


def roles_of(agent, settings):
    tls_key = tls.Key(settings.directory / "tls.pem")
    roles = [TlsClient(tls_key)]
    if settings.domain:
        roles.append(Home(agent, settings, tls_key))
    if settings.relay:
        roles.append(Relay(agent, settings, tls_key, tls.Key(settings.directory / "mx.pem")))
        if settings.publish:
            roles.append(Publisher(agent, settings))
    return roles


def main():
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(name)s: %(message)s")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    settings = parse_settings()
    settings.directory.mkdir(exist_ok=True)
    friends = settings.directory / "friends"
    friends.touch()
    identity = names.Identity(tls.load_or_create_secret(settings.directory / "key", lambda: os.urandom(32)))
    own = names.KeyLine(settings.name, identity.key, settings.vpn_address, settings.port)
    agent = Agent(identity, own, settings.pool)
    agent.friends = {line.key: line for line in map(names.KeyLine.parse, friends.read_text().splitlines())}
    agent.start(roles_of(agent, settings))
    (settings.directory / "key-line").write_text(f"{own}\n")
    try:
        while True:
            agent.tick(map(names.KeyLine.parse, friends.read_text().splitlines()))
            time.sleep(1)
    except KeyboardInterrupt:
        with agent.lock:
            agent.peers.stop()


main()
