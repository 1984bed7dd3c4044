# SPDX-License-Identifier: GPL-3.0-or-later
"""The home of luz.test: the real meshd-ingress in front of a scripted mail server, in the relay's sandbox."""

import contextlib
import json
import os
import subprocess

from tests.mta import fake_smtp
from tests.mta.servers import VALID_KEY, VPN, wait_until
from tests.support import sandbox
from tests.support.sandbox import read, run, write

NET, DOMAIN, USER = "home", "luz.test", "luz@luz.test"
ADDRESS, PORT, SERVER_PORT = "10.66.0.200", 2525, 2626
RELAY_PUBLIC = "203.0.113.2"  # as seen by the home; the real address is also local to the home
ETC, VAR, STATE = f"/etc/meshd/{NET}", f"/var/lib/meshd/{NET}", f"/var/lib/meshd-ingress/{NET}"
SETTINGS = f"""name luz
vpn_address {ADDRESS}
home 127.0.0.1 {SERVER_PORT}
quarantine forever 1
test_networks 198.51.100.0/24 203.0.113.0/24
"""


class Ingress:
    """Admits the relay by its certificate, and gives it a route. `server` is the home's mail server."""

    def __init__(self, relay):
        self._relay = relay
        self.certificate = fake_smtp.Certificate("luz")
        self.server = fake_smtp.Server("127.0.0.1", SERVER_PORT)
        for directory in (ETC, VAR, STATE):
            os.makedirs(directory)
        self.certificate.save(f"{ETC}/tls.pem")
        files = {
            "meshd.conf": SETTINGS,
            "domains": DOMAIN,
            "friends": f"rosa {VALID_KEY} {VPN} allowed",
            "blocked": "",
        }
        for name, text in files.items():
            write(f"{ETC}/{name}", text + "\n")
        admitted = {"key": VALID_KEY, "pin": relay.certificate.pin, "public4": RELAY_PUBLIC, "public6": None}
        write(f"{VAR}/ingress-relays.json", json.dumps({"relays": [{**admitted, "until_s": 0}]}))
        run("sh", f"{relay.share}/ingress-rules.sh", NET)

        log_path = f"{sandbox.SCRATCH}/ingress.log"
        sandbox.show_logs_on_failure(log_path)
        with open(log_path, "ab") as log:
            self._process = subprocess.Popen(["meshd-ingress", "--net", NET], stderr=log)
        wait_until("the ingress is ready", self._is_ready)

    @staticmethod
    def _is_ready():
        status = json.loads(read(f"{STATE}/status.json")) if os.path.exists(f"{STATE}/status.json") else {}
        return status.get("is_listening") and status["server"] == "ok"

    def route(self, state):
        self._relay.set_routes(f"{DOMAIN} {state} {ADDRESS} {PORT} {self.certificate.pin}")

    @contextlib.contextmanager
    def offline(self):
        """Temporarily points the route at a closed port. The `with` block must queue a message."""
        self._relay.set_routes(f"{DOMAIN} active {ADDRESS} {PORT + 1} {self.certificate.pin}")
        yield
        self._relay.wait_for_deferral(DOMAIN)
        self.route("active")
        self._relay.reload()  # the queue manager remembers the route of its last recipient

    @staticmethod
    def outcomes(recipient):
        """Returns what the ingress has logged about this recipient's messages."""
        path = f"{STATE}/messages.log"
        records = map(json.loads, read(path).splitlines() if os.path.exists(path) else [])
        return [record["outcome"] for record in records if record["recipient"] == recipient]

    def close(self):
        self._process.kill()
        self._process.wait()
        self.server.close()
