# SPDX-License-Identifier: GPL-3.0-or-later
"""`setup exit` turns DANE on (SPEC 8.15).

luz's Postfix sends through vps, which runs the host's release of systemd, unbound and systemd-resolved. Its
provider's resolver does not validate. Each case is judged by where real mail ends up.
"""

import contextlib
import itertools
import json
import socket
import threading

import pytest

from tests.e2e import outbound_setup
from tests.package.system import add_unpacked, clear_host_config
from tests.support import dnssec, sandbox
from tests.support.community import INGRESS, RELAY_CONFIG, SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import NET, POOL, RESOLVER, add_address
from tests.systemd.exit_lab import LUZ, MARTA, ExitLab
from tests.systemd.sts_receivers import SIGNED, UNSIGNED, Receivers

pytestmark = [pytest.mark.sandbox(seconds=400), pytest.mark.ordered]

PROVIDER = "203.0.113.53"
RESOLV_CONF, STOCK = "/etc/resolv.conf", f"search hoster.example\nnameserver\t{PROVIDER}\n"
STUB, UPLINK = "/run/systemd/resolve/stub-resolv.conf", "/run/systemd/resolve/resolv.conf"
UNBOUND_FILE = "/etc/unbound/unbound.conf.d/meshd.conf"
RESOLVED_FILE = "/etc/systemd/resolved.conf.d/meshd.conf"
DHCLIENT_HOOKS = "/etc/dhcp/dhclient-enter-hooks.d"
BLOCK_PORT_53 = f"""add table ip provider
add chain ip provider output {{ type filter hook output priority filter; }}
add rule ip provider output oifname wan ip daddr != {PROVIDER} th dport 53 drop"""
HEADER_SIZE, AD, CD = 12, 0x20, 0x10


class Provider:
    """A resolver that never validates. It passes signatures on, unless `strips_signatures` is set."""

    def __init__(self, machine):
        self._machine, self.strips_signatures = machine, False
        add_address(machine, "wan", PROVIDER)
        with machine.network():
            self._socket = socket.socket(type=socket.SOCK_DGRAM)
        self._socket.bind((PROVIDER, 53))
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self):
        while True:
            threading.Thread(target=self._answer, args=self._socket.recvfrom(4096), daemon=True).start()

    def _answer(self, packet, client):
        query = bytearray(packet)
        if self.strips_signatures:  # removes the OPT record, which has the DO bit
            query[10:12] = bytes(2)
            del query[query.index(0, HEADER_SIZE) + 5 :]
        query[3] |= CD
        with self._machine.network():
            upstream = socket.socket(type=socket.SOCK_DGRAM)
        with upstream, contextlib.suppress(TimeoutError):
            upstream.settimeout(5)
            upstream.sendto(query, (RESOLVER, 53))
            response = bytearray(upstream.recv(4096))
            response[3] = response[3] & ~(AD | CD) | packet[3] & CD
            self._socket.sendto(response, client)


def prepare(root):
    clear_host_config(root)
    add_unpacked(root, "systemd-resolved")  # but it is not enabled
    sandbox.write(f"{root}/etc/systemd/resolved.conf.d/dhcp.conf", f"[Resolve]\nDNS={PROVIDER}\n")
    sandbox.run("systemd-sysusers", f"--root={root}")
    sandbox.run("mkdir", "-p", f"{root}{DHCLIENT_HOOKS}")


class Lab(ExitLab):
    def __init__(self, build):
        super().__init__(build, prepare)
        self._numbers = itertools.count()
        receivers = Receivers(self)
        self.provider = Provider(receivers.machine)
        self.domains = {
            label: receivers.add_domain(label, SIGNED)
            for label in ("dane", "stripped", "impostor", "no_tlsa")
        }
        self.domains["unsigned"] = receivers.add_domain("unsigned", UNSIGNED)
        for domain in self.domains.values():
            domain.announcement = []  # no MTA-STS
        self.domains["dane"].add_mx(tlsa="3 1 1 {pin}")
        self.domains["stripped"].add_mx(certificate=None, tlsa=f"3 1 1 {'ab' * 32}")
        self.domains["impostor"].add_mx(tlsa=f"3 1 1 {'ab' * 32}")
        self.domains["no_tlsa"].add_mx(certificate=None)
        self.domains["unsigned"].add_mx(certificate=None)
        dnssec.sign_world(self)
        self.signer.unsigned_zones |= {UNSIGNED, "root-servers.net"}
        self.set_zone("net", "")
        self.set_zone("root-servers.net", "a A 192.0.2.1")
        receivers.publish()

    def set_up_members(self):
        luz, vps = self.connect_machines()
        dnssec.install_resolved_anchor(vps, self.signer)
        vps.write(RESOLV_CONF, STOCK)
        vps.sh("rm -f /etc/postfix/main.cf")
        for machine, public in (luz, "''"), (vps, vps.public):
            self.init(machine.name, f"--vpn-address {machine.vpn} --public-address {public}")
        self.point_domain_to_vps()

    def set_up_exit(self):
        return self.vps.sh("meshctl setup exit --yes")

    def set_up_exit_at_a_terminal(self, answer, end):
        with self.vps.terminal("meshctl", "setup", "exit") as terminal:
            terminal.read_until("resolver? [y/N]")
            terminal.type(f"{answer}\n")
            terminal.read_until(end)
            assert terminal.wait() == 0

    def empty_queue(self):
        self.vps.sh(f"postsuper -c {RELAY_CONFIG} -d ALL")

    def undo_exit(self):
        self.empty_queue()
        return self.vps.sh("meshctl undo exit")

    def held_labels(self):
        """Sends a message to each domain. Returns the labels of those that the exit holds back."""
        user = f"bob{next(self._numbers)}"
        recipients = {label: f"{user}@{domain.name}" for label, domain in self.domains.items()}
        self["luz"].run("sendmail", "-f", MARTA, *recipients.values(), input="Subject: x\n\n")

        def find():
            self["luz"].sh("postqueue -f")  # the exit may only just have been turned on
            deferred = {
                recipient["address"]
                for message in map(json.loads, self.queue("vps").splitlines())
                for recipient in message["recipients"]
                if "delay_reason" in recipient
            }
            held = {label for label, recipient in recipients.items() if recipient in deferred}
            for label in recipients.keys() - held:
                assert any(recipients[label] in each.recipients for each in self.domains[label].messages())
            return [held]

        return wait_until("each message is delivered or deferred", find, SECONDS, interval=1)[0]

    def assert_dane_is_on(self):
        assert self.held_labels() == {"stripped", "impostor"}

    def assert_dane_is_off(self):
        assert self.held_labels() == set()

    def is_unbound_in_use(self):
        return self.vps.sh(
            "systemctl is-active unbound; systemctl is-enabled unbound", check=False
        ).split() != [
            "inactive",
            "disabled",
        ]

    @contextlib.contextmanager
    def network(self, blocks_port_53=False, strips_signatures=False):
        self.provider.strips_signatures = strips_signatures
        if blocks_port_53:
            self.vps.run("nft", "-f", "-", input=BLOCK_PORT_53)
        yield
        self.vps.sh("nft delete table ip provider", check=False)
        self.provider.strips_signatures = False


@pytest.fixture(scope="module")
def lab(build):
    yield from Lab(build).use()


def warnings(status):
    return [warning["code"] for warning in status["warnings"]]


# --- Without systemd-resolved ---


def test_a_dry_run_only_plans_the_change(lab):
    assert "local unbound" in lab.vps.sh("meshctl setup exit --dry-run", check=False)
    assert lab.vps.read(RESOLV_CONF) == STOCK and not lab.is_unbound_in_use()


def test_first_setup_turns_dane_on_although_the_provider_strips_signatures(lab):
    """SPEC 8.15"""
    with lab.network(strips_signatures=True):
        assert "DANE is on" in lab.set_up_exit()
        lab.run("luz", f"meshctl domain add {LUZ}")
        outbound_setup.set_up(lab, "luz")
        lab.assert_dane_is_on()
    assert lab.check("vps")["exit"]["dane"] == "on"
    assert lab.vps.sh("meshctl setup exit --dry-run").strip() == "No changes are needed."
    assert lab.vps.sh("systemctl is-enabled unbound").strip() == "enabled"


def test_a_renewed_lease_keeps_the_resolver(lab):
    """Runs the hooks as dhclient-script does."""
    hooks = f"for hook in $(run-parts --list {DHCLIENT_HOOKS}); do . $hook; done"
    assert lab.vps.sh(f"make_resolv_conf() {{ echo overwritten; }}; {hooks}; make_resolv_conf") == ""


@pytest.mark.remedy("exit_dane_stopped")
def test_a_second_server_is_a_warning_until_setup_removes_it(lab):
    lab.vps.sh(f"echo nameserver {PROVIDER} >>{RESOLV_CONF}; systemctl restart meshd@{NET}")
    assert "exit_dane_stopped" in warnings(lab.check("vps"))
    assert "meshctl setup exit" in lab.wait_for_status("vps", "stopped checking DANE")
    lab.set_up_exit_at_a_terminal("y", "Done.")
    assert "exit_dane_stopped" not in warnings(lab.check("vps"))
    lab.assert_dane_is_on()


def test_a_publisher_can_be_added_beside_unbound(lab):
    lab.setup_publisher("vps", "nsd")
    assert lab.dig(POOL, "SOA", lab.vps.public)
    lab.assert_dane_is_on()


def test_undo_waits_for_queued_mail_and_preserves_later_edits(lab):
    """SPEC 8.15"""
    vps = lab.vps
    vps.sh(f"echo options timeout:3 >>{RESOLV_CONF}")
    before = vps.read(RESOLV_CONF)
    assert "Kept the validating resolver" in vps.sh("meshctl undo exit")
    assert vps.read(RESOLV_CONF) == before and lab.is_unbound_in_use()
    assert "outbound_limit" not in vps.read(f"/etc/meshd/{NET}/meshd.conf")

    lab.empty_queue()
    lab["luz"].sh(f"systemctl stop {INGRESS}")
    inbound = lab.mail.send(MARTA)
    wait_until("inbound mail is queued", lambda: MARTA in lab.queue("vps"), SECONDS)
    wait_until("it is no obstacle", lambda: "Restored" in vps.sh("meshctl undo exit"), interval=1)
    lab["luz"].sh(f"systemctl start {INGRESS}")
    vps.sh(f"postqueue -c {RELAY_CONFIG} -f")
    lab.mail.wait(inbound)
    assert vps.read(RESOLV_CONF) == f"{STOCK}nameserver {PROVIDER}\noptions timeout:3\n"
    assert not lab.is_unbound_in_use()
    assert vps.sh(f"ls {UNBOUND_FILE} {DHCLIENT_HOOKS}/meshd 2>/dev/null", check=False) == ""
    assert "nothing to undo" in vps.sh("meshctl undo exit", check=False)
    vps.write(RESOLV_CONF, STOCK)


def test_unbound_forwards_beside_a_publisher_if_port_53_is_blocked(lab):
    with lab.network(blocks_port_53=True):
        assert "DANE is on" in lab.set_up_exit()
        lab.vps.sh("systemctl stop unbound")  # a repeated setup has to find the provider's resolver again
        lab.set_up_exit_at_a_terminal("y", "DANE is on")
        lab.assert_dane_is_on()
    assert lab.dig(POOL, "SOA", lab.vps.public)
    lab.undo_exit()


def test_rolls_back_if_no_configuration_works(lab):
    """SPEC 8.15"""
    with lab.network(blocks_port_53=True, strips_signatures=True):
        assert "DANE is off" in lab.set_up_exit()
        assert lab.vps.read(RESOLV_CONF) == STOCK and not lab.is_unbound_in_use()
        lab.assert_dane_is_off()
    status = lab.check("vps")
    assert status["exit"]["dane"] == "off" and "exit_dane_stopped" not in warnings(status)
    assert "Note: DANE is off" in lab.vps.sh("meshctl status", check=False)


def test_a_later_setup_asks_and_defaults_to_no(lab):
    """SPEC 8.15"""
    assert lab.vps.sh("meshctl setup exit --dry-run").strip() == "No changes are needed."
    assert "DANE is off" in lab.set_up_exit()
    lab.set_up_exit_at_a_terminal("", "No changes are needed")
    assert lab.vps.read(RESOLV_CONF) == STOCK and not lab.is_unbound_in_use()


def test_leaves_a_name_server_on_the_wildcard_address_alone(lab):
    """SPEC 8.15"""
    lab.undo_exit()
    lab.run("vps", "meshctl undo publisher")
    lab.setup_publisher("vps", "nsd")
    output = lab.set_up_exit()
    assert "A name server needs port 53" in output and "To turn on DANE" in output
    assert lab.vps.read(RESOLV_CONF) == STOCK and not lab.is_unbound_in_use()
    assert lab.dig(POOL, "SOA", lab.vps.public)
    lab.vps.sh("meshctl undo publisher --yes; systemctl disable --now nsd")
    lab.undo_exit()


def test_leaves_another_programs_file_alone(lab):
    managed = f"# Generated by NetworkManager\n{STOCK}"
    lab.vps.write(RESOLV_CONF, managed)
    assert "Another program manages" in lab.set_up_exit()
    assert lab.vps.read(RESOLV_CONF) == managed and not lab.is_unbound_in_use()
    lab.undo_exit()
    lab.vps.write(RESOLV_CONF, STOCK)


def test_installs_unbound_and_survives_a_failure_of_apt(lab):
    """The second apt-get starts the service, as the package does."""
    vps, apt_get = lab.vps, "/usr/local/bin/apt-get"
    vps.sh("mv /usr/sbin/unbound /root")
    vps.write(apt_get, "#!/bin/sh\necho 'E: Unable to locate package'; exit 100\n", 0o755)
    output = lab.set_up_exit()
    assert "Unable to locate package" in output and "DANE is off" in output
    assert vps.read(RESOLV_CONF) == STOCK and not lab.is_unbound_in_use()

    install = "mv /root/unbound /usr/sbin && systemctl enable --now unbound"
    vps.write(apt_get, f'#!/bin/sh\ncase $* in *"install unbound") {install} ;; esac\n', 0o755)
    lab.set_up_exit_at_a_terminal("y", "DANE is on")
    vps.sh(f"rm {apt_get}")
    lab.undo_exit()


# --- With systemd-resolved ---


def test_rolls_back_systemd_resolved_if_the_provider_strips_signatures(lab):
    lab.vps.sh(f"systemctl start systemd-resolved; ln -sf {STUB} {RESOLV_CONF}")
    with lab.network(strips_signatures=True):
        assert "DANE is off" in lab.set_up_exit()
        lab.assert_dane_is_off()


@pytest.mark.remedy("doctor:exit_without_dane")
def test_an_existing_exit_gets_dane_if_its_operator_agrees(lab):
    """As after an upgrade. Port 53 is blocked, and a publisher's name server is running."""
    lab.setup_publisher("vps", "nsd")
    output = lab.vps.sh("meshctl doctor", check=False)
    assert "127.0.0.53 does not validate" in output and "meshctl setup exit" in output
    with lab.network(blocks_port_53=True):
        lab.set_up_exit_at_a_terminal("y", "Done.")
        lab.assert_dane_is_on()
    assert lab.dig(POOL, "SOA", lab.vps.public) and not lab.is_unbound_in_use()
    lab.undo_exit()
    assert " ad" not in lab.vps.sh("dig +dnssec . SOA | grep ';; flags'")


def test_a_link_that_bypasses_the_stub_is_changed_and_restored(lab):
    vps = lab.vps
    vps.sh(f"ln -sf {UPLINK} {RESOLV_CONF}")
    assert "DANE is on" in lab.set_up_exit()
    lab.assert_dane_is_on()
    vps.sh(f"echo Cache=no >>{RESOLVED_FILE}")
    output = lab.undo_exit()
    assert f"Kept {RESOLVED_FILE}" in output and "Restored" not in output
    assert vps.sh(f"readlink {RESOLV_CONF}").strip() == UPLINK
    assert "Cache=no" in vps.read(RESOLVED_FILE)
    assert "Restored" in vps.sh(f"rm {RESOLVED_FILE}; meshctl undo exit")
