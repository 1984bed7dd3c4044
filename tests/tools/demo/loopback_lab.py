# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects the prompt to the quick and loopback demos."""

import contextlib
import http.client
import re
from pathlib import Path

from tests.tools.demo.agents import ADDRESSES
from tests.tools.demo.prompt import Lab
from tests.tools.demo.servers import RELAYS, public_address

GUARDS = Path(__file__).with_name("bin")
# These meshctl commands examine or change the host, even with --prefix.
REFUSED = ("doctor", "init", "rescue", "restore", "service", "setup", "undo")
REFUSED_HIDDEN = ("relay-config", "vpn-monitor")
LIMITS = f"""The members share this host, without a VPN or systemd, so systemctl, journalctl and these \
meshctl commands are not available: {", ".join(REFUSED)}. Other commands run with your own rights, in the \
member's directory. "meshctl domain add" warns that it cannot look up MX records here, which is harmless."""


class QuickLab(Lab):
    notes = f"""luz is friends with ana and rosa. eva is friends only with rosa, so she is two hops from \
luz. The quick demo has no mail servers or DNS, so send, mailbox and pool are not available, rosa's relay \
is down, and status reports every domain as broken.

{LIMITS}"""

    def __init__(self, agents):
        self._agents = agents
        self.members = {name: agents.daemons(name) for name in ADDRESSES}

    def command(self, name, line):
        directory, environment = self._agents.directory / name, self._agents.environment(name)
        guarded = {
            "PATH": f"{GUARDS}:{environment['PATH']}",
            "DEMO_MESHCTL": str(self._agents.build.meshctl),
            "DEMO_PREFIX": str(directory),
            "DEMO_REFUSED": " ".join(REFUSED + REFUSED_HIDDEN),
            "HOME": str(directory),
            "TERM": "xterm",
        }
        script = self._agents.shell_functions + line
        return {"args": ("sh", "-c", script), "cwd": directory, "env": environment | guarded}

    def is_running(self, name, daemon):
        return self._agents.is_running(name, daemon)

    def start(self, name, daemon):
        self._agents.start_again(name, daemon)

    def stop(self, name, daemon):
        self._agents.kill(name, daemon)

    def log(self, name, daemon):
        return self._agents.log(name, daemon).name

    def serve_page(self, name):
        agents, address = self._agents, r"http://127\.0\.0\.1:(\d+)/"
        if not agents.is_running(name, "web"):  # on the host's own localhost, and on any free port
            agents.start(name, "web", 'env -u LD_PRELOAD meshctl --prefix "$PWD" serve 0', address)
        port = re.findall(address, agents.log(name, "web").read_text("utf-8"))[-1]
        snapshot = agents.directory / name / "status.html"
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", int(port))) as connection:
            connection.request("GET", "/")
            snapshot.write_bytes(connection.getresponse().read())
        return (
            f"{name}'s status page is at http://127.0.0.1:{port}/\n"
            f"If the demo is in a container that your browser cannot reach, copy out {snapshot}"
        )


class MailLab(QuickLab):
    relays, name_servers = RELAYS, {"ana": "nsd"}
    notes = f"""luz is a home, with the mail server for luz.example. Her friends ana and rosa are relays, \
and ana also publishes the pool, a DNS zone that lists the working relays. eva has no mail server and is \
friends only with rosa, so she is two hops from luz. The MX record for tienda.example points to luz too, but \
she has not added that domain yet.

{LIMITS}"""

    def __init__(self, servers):
        super().__init__(servers)
        self.mx = servers.mx

    def connect(self, relay):
        return self._agents.connect(relay)

    def maildirs(self):
        return {f"luz/{path.name}": path for path in self._agents.directory.glob("luz/mail/*")}

    def ask_pool(self, publisher):
        answer = self._agents.ask_name_server(publisher, self.mx)
        for relay in RELAYS:
            answer = answer.replace(public_address(relay), f"{public_address(relay)}  <- {relay}")
        return answer
