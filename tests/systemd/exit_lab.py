# SPDX-License-Identifier: GPL-3.0-or-later
"""A community in which luz can send through vps, a machine with a real systemd."""

from tests.package.system import System
from tests.support import sandbox
from tests.support.community import Community
from tests.support.world import NET, attach

LUZ, MARTA = "luz.example", "marta@luz.example"


class ExitLab(Community):
    def __init__(self, build, prepare):
        super().__init__(build, vpn="bridge")
        self.vps = System("vps", "vps.example", "/", prepare=prepare)

    def connect_machines(self):
        """Waits for vps to boot. Returns luz and vps, neither of which has our programs yet."""
        luz, vps = self.add_machine("luz", 21, "bridge"), self.vps
        self.members["vps"], vps.public, vps.vpn = vps, "203.0.113.22", "10.66.0.22"
        vps.wait_until_booted()
        sandbox.on_failure(
            lambda: vps.sh("cat /etc/resolv.conf; journalctl --namespace=+meshd-relay -n 80", check=False)
        )
        attach(vps, "wan", vps.public)
        attach(vps, NET, vps.vpn)
        self.signer.install_anchor(vps)
        return luz, vps

    def point_domain_to_vps(self):
        """Gives luz its mailboxes, makes vps its friend, and names vps in the MX and SPF records."""
        self.add_mailboxes("luz", LUZ, system_users=True)
        self.befriend("luz", "vps")
        host, address = f"{self.status('luz')['mx_label']}.{LUZ}", self.vps.public
        self.set_zone(LUZ, f'@ MX 10 {host}.\n{host}. A {address}\n@ TXT "v=spf1 ip4:{address} -all"')

    def use(self):
        """Sets up the members and yields the lab, for a fixture."""
        try:
            self.set_up_members()
            yield self
        finally:
            self.vps.shut_down()
