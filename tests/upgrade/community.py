# SPDX-License-Identifier: GPL-3.0-or-later
"""Three members running the package, each under a real systemd on an overlay of this host.

ana is a home with a relay in front, luz is only a home, and rosa is only a relay. ana and rosa publish a
signed pool. The VPN is tinc, as created by `meshctl init`. The external sender checks DANE.
"""

import contextlib
import json
import re
import shutil
from concurrent.futures import ThreadPoolExecutor

from tests.package.system import System, clear_host_config
from tests.support import dnssec, sandbox
from tests.support.community import SECONDS, Community
from tests.support.sandbox import wait_until
from tests.support.world import NET, POOL_PARENT, attach

NUMBERS = {"ana": 11, "luz": 12, "rosa": 13}
DOMAINS = {"ana": "ana.example", "luz": "luz.example"}
RELAYS = ("ana", "rosa")
ZONES = (POOL_PARENT, *DOMAINS.values())  # zones that members edit by hand
STATE_DB = f"/var/lib/meshd/{NET}/state.db"


class Member(System):
    def __init__(self, name):
        super().__init__(name, f"mail.{name}.example", "/", prepare=clear_host_config)
        self.public = f"203.0.113.{NUMBERS[name]}"
        self.package = None  # the path of the installed one

    def install(self, package):
        """Installs the package at this path, or upgrades to it."""
        shutil.copy(package, self.path("/root/meshd.deb"))
        self.sh("dpkg --no-triggers --install /root/meshd.deb")
        self.package = package


def for_each(names, function):
    """Calls the function for all names in parallel."""
    with ThreadPoolExecutor() as threads:
        list(threads.map(function, names))


class PackagedCommunity(Community):
    def __init__(self, package):
        super().__init__(package, vpn="none")
        dnssec.sign_world(self)
        dnssec.make_postfix_check_dane(self.external)

    def boot(self, *names):
        """Adds machines without correomesh."""
        for name in names:
            self.members[name] = Member(name)
        for_each(names, self._prepare)

    def _prepare(self, name):
        machine = self[name]
        machine.wait_until_booted()
        attach(machine, "wan", machine.public)
        machine.write(dnssec.ROOT_KEY, self.signer.ds("."))
        machine.sh("rm -f /usr/sbin/policy-rc.d /etc/postfix/main.cf")
        if name in DOMAINS:
            machine.configure_postfix(DOMAINS[name])
            self.add_mailboxes(name, DOMAINS[name], system_users=True)
            machine.sh("systemctl restart postfix")

    def setup_roles(self, name):
        if name in RELAYS:
            self.setup_relay(name)
            self.setup_publisher(name, "nsd")

    def setup_roles_with_old_release(self, name):
        """The shared helpers expect the current wording."""
        machine = self[name]
        output = machine.sh("meshctl setup relay --yes", check=False)
        steps, must_continue, _ = output.partition("To continue setup")
        if must_continue:
            machine.run("sh", "-ec", "\n".join(re.findall(r"^  (.*)$", steps, re.M)))
            output = machine.sh("meshctl setup relay --yes")
        assert "Done." in output or "No changes are needed." in output, output
        assert "nsd is serving" in machine.sh("systemctl start nsd; meshctl setup publisher --yes")

    def plain_status(self, name):
        """Returns `status --json` as a script sees it, without explanations."""
        return json.loads(self[name].sh("meshctl --json status"))

    def wait_until_healthy(self):
        """Waits until all are connected, and both publishers list both relays for each home."""
        for name in NUMBERS:
            wait_until(
                f"{name} is connected", lambda: self.status(name)["friends_connected"] == 2, SECONDS, 1
            )
        for name in DOMAINS:
            for publisher in RELAYS:
                self.wait_for_relays(name, RELAYS, self[publisher].public)
            self.wait_for_output(name, "meshctl check", "mail is arriving")

    def diagnostics(self):
        line = "meshctl status; meshctl queue; systemctl --failed; journalctl -n 40 -u 'meshd*'"
        parts = [f"=== {name}\n{machine.sh(line, check=False)}" for name, machine in self.members.items()]
        return "\n".join([*parts, self.external.sh("mailq; tail -n 15 /var/log/mail.log", check=False)])

    def destroy(self, name):
        self.members.pop(name).shut_down()
        sandbox.run("ip", "link", "delete", f"wan-{name}", check=False)


@contextlib.contextmanager
def booted(package):
    """Yields a PackagedCommunity with all machines. `package` is what its init() installs."""
    c = PackagedCommunity(package)
    try:
        c.boot(*NUMBERS)
        yield c
    finally:
        for name in list(c.members):
            c.destroy(name)
