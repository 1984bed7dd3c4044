# SPDX-License-Identifier: GPL-3.0-or-later
"""`init`, `setup` and `undo` can be killed at any point, and the same command then finishes the job.

Each command is killed after its first change, run again and killed after the next one, and so on until it
ends. A step that depends on an earlier step of the same run is therefore never performed.
"""

import fcntl
import re

import pytest

from tests.e2e import outbound_setup
from tests.e2e.remedies.helpers import send_through
from tests.e2e.scenario import LUZ
from tests.support import acme, apparmor
from tests.support.community import INGRESS, RELAY, SECONDS, Community
from tests.support.machine import Machine
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, POOL, PUBLIC_NETWORK

ETC = f"/etc/meshd/{NET}"
NEW_SERVER = f"--net {NET} --yes --test-networks {PUBLIC_NETWORK}"
RUNS_MAX = 50
CONTROL = "Package: tinc\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: test\n"

# Runs the real program. Then kills the whole command, unless an earlier run was killed at this point.
WRAPPER = r"""#!/bin/sh
PATH=${PATH#*:}
point="${0##*/} $*"
case $point in
*/tmp/* | *is-active* | *--version* | */dynamicmaps.cf | */received-checks) exec "${0##*/}" "$@" ;;
'mv -T '*/.meshd-*) point="$3 $(cksum <"$2")" ;;
rm*) for file; do :; done; [ -e "$file" ] || exec rm "$@" ;;
esac
setsid -w "${0##*/}" "$@" || exit
[ -w /run/points ] && ! grep -qFx -e "$point" /run/points || exit 0
echo "$point" >>/run/points
kill -s KILL -- "-$COMMAND_GROUP"
"""


def run_until_killed(machine, line):
    """Returns the command's output, or None if it was killed."""
    script = f"export COMMAND_GROUP=$$ PATH=/run/wrappers:$PATH; {line}; echo status $?"
    output = machine.run("setsid", "-w", "sh", "-c", script, check=False)
    return output if re.search(r"status \d+\n\Z", output) else None


def run_with_interruptions(machine, line, tested_points=""):
    """Returns the output of the last run, which must succeed or find nothing left to undo."""
    machine.write("/run/points", tested_points)
    for program in ("mv", "rm", "systemctl", "tincd"):
        machine.write(f"/run/wrappers/{program}", WRAPPER, 0o755)
    for _ in range(RUNS_MAX):
        if output := run_until_killed(machine, line):
            break
    points = machine.read("/run/points")
    print(f"{machine.name}# {line}\nKilled after:\n{points}Last run:\n{output}")
    assert points != tested_points and output
    assert output.endswith("status 0\n") or "nothing to undo" in output
    return output


def is_listening(machine, port):
    return bool(machine.sh(f"ss -Hlnt 'sport = :{port}'"))


def leave(machine):
    """Stops relaying, and deletes any test message that is still queued."""
    machine.sh(f"meshctl leave && systemctl stop {RELAY}")
    machine.sh(f"cd /var/spool/meshd-relay/{NET} && find incoming active deferred -type f -delete")


def wait_for_certificate(machine):
    """Waits until the relay presents the certificate in mx.pem. Returns it, with its issuer."""
    expected = machine.sh(f"openssl x509 -issuer -in {ETC}/mx.pem")
    fetch = "openssl s_client -starttls smtp -connect 127.0.0.1:25 2>/dev/null | openssl x509 -issuer"
    wait_until("the relay presents its current certificate", lambda: machine.sh(fetch) == expected)
    return expected


@pytest.mark.sandbox(seconds=250)
@pytest.mark.ordered
class TestHomeAndVps:
    @pytest.fixture(scope="class")
    def community(self, build):
        community = Community(build)
        for name, number in (("luz", 21), ("vps", 22)):
            community.add_machine(name, number, "none").install(build)
        community["vps"].unconfigure_postfix()
        community.host_domains("luz", LUZ, system_users=True)
        return community

    def test_setup_relay_on_a_new_server(self, community):
        run_with_interruptions(community["vps"], f"meshctl setup relay {NEW_SERVER} --name vps --pool {POOL}")
        assert is_listening(community["vps"], 25) and is_listening(community["vps"], 655)
        community.relay_points = community["vps"].read("/run/points")

    def test_init_with_a_key_line(self, community):
        line = f"meshctl init {NEW_SERVER} --allow {community.key_line('vps')}"
        assert "correomesh1 luz" in run_with_interruptions(community["luz"], line)
        community.run("vps", f"meshctl friend add --deny {community.key_line('luz')}")
        wait_until("they connect", lambda: community.member("luz", "vps")["connected"], SECONDS, 1)

    def test_setup_and_undo_home(self, community):
        luz = community["luz"]
        luz.sh(f"meshctl domain add {LUZ}")
        run_with_interruptions(luz, "meshctl setup home localhost 28 --yes")
        assert "sport 28" in luz.sh(f"systemctl is-active {INGRESS} && ip rule")
        run_with_interruptions(luz, "meshctl undo home")
        assert "port 25 on this machine" in luz.sh("meshctl setup home --dry-run")

    def test_setup_exit(self, community):
        run_with_interruptions(community["vps"], "meshctl setup exit --yes")
        wait_until("the exit's port is open", lambda: is_listening(community["vps"], 2587))

    def test_setup_and_undo_web(self, community):
        vps = community["vps"]
        run_with_interruptions(vps, "meshctl setup web --yes")
        assert is_listening(vps, 10656)
        run_with_interruptions(vps, "meshctl undo web")
        assert not is_listening(vps, 10656)

    def test_setup_publisher(self, community):
        community["vps"].sh("systemctl start nsd")
        community.delegate("vps")
        run_with_interruptions(community["vps"], "meshctl setup publisher --yes")
        community.set_mx(LUZ, f"10 {community.mx('luz')}.")
        community.registrar.sh("systemctl restart unbound")
        community.wait_for_relays("luz", ["vps"], community["vps"].public)
        community.check("vps")
        send_through(community, "vps")

    def test_setup_and_undo_outbound(self, community):
        luz = community["luz"]
        outbound_setup.publish_spf(community, luz.sh(outbound_setup.SETUP, check=False))
        outbound_setup.run_printed_commands(luz, run_with_interruptions(luz, outbound_setup.SETUP))
        luz.run("sendmail", "-f", f"marta@{LUZ}", EXTERNAL_SENDER, input="Subject: out\n\n")
        (message,) = wait_until("the message arrives", community.mail.inbox, SECONDS)
        assert f"[{community['vps'].public}]" in message
        outbound_setup.run_printed_commands(luz, luz.sh("! meshctl undo outbound --yes"))
        run_with_interruptions(luz, "meshctl undo outbound")
        wait_until("the smarthost port closes", lambda: not is_listening(luz, 925))
        assert not luz.sh("ls /etc/meshd/undo")

    def test_setup_and_undo_certificate(self, community):
        vps = community["vps"]
        acme.start(community)
        vps.write(f"{ETC}/acme-options", f"--accept-tos --email a@{LUZ} --http --server {acme.DIRECTORY_URL}")
        run_with_interruptions(vps, "meshctl setup certificate --yes")
        assert "Pebble" in wait_for_certificate(vps)
        run_with_interruptions(vps, "meshctl undo certificate")
        assert "Pebble" not in wait_for_certificate(vps)

    def test_setup_mx_key(self, community):
        old = wait_for_certificate(community["vps"])
        run_with_interruptions(community["vps"], "meshctl setup mx-key --force --yes")
        assert wait_for_certificate(community["vps"]) != old

    def test_setup_relay_in_front_of_postfix(self, community):
        luz = community["luz"]
        luz.sh("meshctl config set certificate none")
        move = luz.sh("meshctl setup relay --yes", check=False).partition("To continue setup")[0]
        luz.run("sh", "-ec", "\n".join(re.findall(r"^  (.*)$", move, re.M)))
        run_with_interruptions(luz, "meshctl setup relay --yes", community.relay_points)
        send_through(community, "luz")

    def test_setup_vpn(self, community):
        luz = community["luz"]
        luz.sh("rm -r /etc/systemd/system/tinc@*.d; meshctl service restart vpn")
        luz.sh(f"pgrep -u root -F /run/tinc@{NET}.pid")
        run_with_interruptions(luz, "meshctl setup vpn --yes")
        wait_until("tincd drops root", lambda: luz.sh(f"pgrep -u meshd-tinc -F /run/tinc@{NET}.pid"))

    def test_undo_publisher_exit_and_relay(self, community):
        vps = community["vps"]
        run_with_interruptions(vps, "meshctl undo publisher")
        assert not community.dig(POOL, "SOA", vps.public)
        run_with_interruptions(vps, "meshctl undo exit")
        assert "outbound" not in vps.read(f"{ETC}/meshd.conf")
        leave(vps)
        vps.sh(f"systemctl stop meshd-vpn@{NET}")  # the monitor would repair the firewall
        run_with_interruptions(vps, "meshctl undo relay")
        assert not is_listening(vps, 25) and "2587" not in vps.sh("nft list ruleset")
        assert not vps.sh("ls /etc/meshd/undo")

    def test_undo_everything(self, community):
        luz = community["luz"]
        leave(luz)
        run_with_interruptions(luz, "meshctl undo")
        assert not is_listening(luz, 655) and not luz.sh("ls /etc/meshd/undo")


@pytest.mark.sandbox(seconds=20)
class TestOneMachine:
    @pytest.fixture
    def machine(self, build):
        machine = Machine("eva", "eva.example")
        machine.install(build)
        return machine

    def test_init_with_wireguard(self, machine):
        apparmor.confine_wireguard(machine)
        output = run_with_interruptions(machine, f"meshctl init {NEW_SERVER} --vpn wireguard")
        assert machine.sh(f"wg show {NET} public-key") in output and "eva" in machine.sh("meshctl members")
        assert machine.sh("ss -Hlnu 'sport = :655'")

    def test_init_can_switch_to_an_existing_vpn(self, machine):
        machine.write("/run/points", "")
        machine.write("/run/wrappers/systemctl", WRAPPER, 0o755)
        assert run_until_killed(machine, f"meshctl init {NEW_SERVER} --vpn tinc") is None
        machine.sh("ip address add 10.66.0.5 dev lo; meshctl init --yes --vpn-address 10.66.0.5")
        assert "10.66.0.5" in machine.sh("meshctl key") and not machine.sh("ls /etc/tinc")

    @pytest.mark.parametrize("program, prefix", [("postconf", ""), ("apt-cache", "Version: ")])
    def test_setup_relay_refuses_an_old_postfix_before_any_change(self, machine, program, prefix):
        line = f"meshctl setup relay {NEW_SERVER} --public-address 203.0.113.22"
        machine.write("/usr/local/sbin/postconf", "#!/bin/sh\nexit 127\n", 0o755)
        machine.write(f"/usr/local/sbin/{program}", f"#!/bin/sh\necho {prefix}3.6.4\n", 0o755)
        files = machine.sh("find /etc")
        assert "Postfix 3.7 or later" in machine.sh(f"! {line}")
        assert machine.sh("find /etc") == files
        machine.sh(f"sed -i s/3.6.4/3.10.2/ /usr/local/sbin/{program}")
        plan = machine.sh(line.replace("--yes", "--dry-run"), check=False)
        assert "Receive mail on port 25" in plan
        assert ("Install Postfix" in plan) == (program != "postconf")

    @staticmethod
    def offer_tinc(machine):
        """Gives the real apt and dpkg a substitute for the tinc package, built from /run/tinc."""
        machine.write("/run/tinc/DEBIAN/control", CONTROL)
        machine.sh(
            """set -e
            install -D /usr/sbin/tincd /run/tinc/usr/local/sbin/tincd
            mount --bind /dev/null /usr/sbin/tincd
            for each in /etc/apt /var/lib/dpkg /var/lib/apt/lists; do mount -t tmpfs none $each; done
            mkdir /run/archive; cd /run/archive; touch /var/lib/dpkg/status
            dpkg-deb -Znone --build /run/tinc tinc.deb
            { dpkg-deb --field tinc.deb; stat --printf 'Filename: ./%n\\nSize: %s\\n' tinc.deb; } >Packages
            echo "SHA256: $(sha256sum tinc.deb | cut -c -64)" >>Packages
            echo 'deb [trusted=yes] file:/run/archive ./' >/etc/apt/sources.list
            apt-get update"""
        )

    @staticmethod
    def unpack_another_package(machine):
        machine.write("/run/other/DEBIAN/control", CONTROL.replace("tinc", "other"))
        machine.sh("dpkg-deb -Znone --build /run/other && dpkg --unpack /run/other.deb")

    def test_init_waits_for_an_upgrade_that_is_still_running(self, machine):
        self.offer_tinc(machine)
        self.unpack_another_package(machine)
        with open(machine.path("/var/lib/dpkg/lock-frontend"), "w") as lock:
            fcntl.lockf(lock, fcntl.LOCK_EX)
            init = machine.start("sh", "-c", f"meshctl init {NEW_SERVER} --vpn tinc >/run/output 2>&1")
            wait_until("init says that it is waiting", lambda: machine.sh("grep Waiting /run/output"))
            machine.sh("DPKG_FRONTEND_LOCKED=1 dpkg --configure other")
        assert init.wait(SECONDS) == 0 and is_listening(machine, 655), machine.read("/run/output")

    def test_init_finishes_only_its_own_package_installation(self, machine):
        """Each of the package's scripts kills apt and dpkg."""
        killer = '#!/bin/sh\n! mkdir "/run/{}" || kill -s KILL -- "-$COMMAND_GROUP" $PPID\n'
        for script in ("preinst", "postinst"):
            machine.write(f"/run/tinc/DEBIAN/{script}", killer.format(script), 0o755)
        self.offer_tinc(machine)
        self.unpack_another_package(machine)
        line = f"meshctl init {NEW_SERVER} --vpn tinc"
        output = machine.sh(f"! {line}")
        assert "install ok unpacked" in machine.sh("dpkg --status other")
        outbound_setup.run_printed_commands(machine, output.partition("Then run")[0])
        for _ in ("preinst", "postinst"):
            assert run_until_killed(machine, line) is None
        machine.sh(line)
        assert "install ok installed" in machine.sh("dpkg --status tinc") and is_listening(machine, 655)
