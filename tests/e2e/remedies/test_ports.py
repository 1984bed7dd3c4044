# SPDX-License-Identifier: GPL-3.0-or-later
"""Port conflicts with the relay, and a mail server on an unprivileged port.

ana and luz each run a relay in front of Postfix. Their manually configured MX hosts point to both relays.
"""

import contextlib
import re

import pytest

from tests.support import smtp
from tests.support.community import RELAY, SECONDS, Community, finding_names
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK, mailbox_messages

pytestmark = [pytest.mark.sandbox(seconds=200), pytest.mark.ordered]

NAMES = ("ana", "luz")
NOBODY = ("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups")
# Binds its port exclusively and rejects every client.
SERVER = """
import contextlib, os, socket, sys
listener = socket.create_server((sys.argv[1], int(sys.argv[2])))
open(sys.argv[3], "w").write(str(os.getpid()))
while True:
    with contextlib.suppress(OSError), listener.accept()[0] as client:
        while client.send(b"554 5.7.1 No\\r\\n") and client.recv(999):
            pass
"""


@contextlib.contextmanager
def other_program(machine, address, port, user=()):
    pid_file = f"/tmp/other-{port}.pid"
    machine.start(*user, "/usr/bin/python3", "-c", SERVER, address, str(port), pid_file)
    pid = wait_until("the other program listens", lambda: machine.sh(f"cat {pid_file} 2>&- || :"))
    yield
    machine.sh(f"kill {pid}; rm {pid_file}")
    wait_until("the other program exits", lambda: f"pid={pid}," not in machine.sh("ss -Hlntp"))


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    invitation = ""
    for number, name in enumerate(NAMES, 11):
        machine = community.add_machine(name, number, "bridge")
        machine.install(build)
        community.run(
            name,
            f"meshctl --net {NET} init --yes --name {name} --vpn-address {machine.vpn} "
            f"--public-address {machine.public} --test-networks {PUBLIC_NETWORK} {invitation}",
        )
        invitation = f"--allow '{community.key_line(name)}'"
        community.host_domains(name, f"{name}.example")
        community.run(name, f"meshctl domain add {name}.example")
        host = f"{community.status(name)['mx_label']}.{name}.example."
        addresses = [f"{host} A 203.0.113.{each}" for each in (11, 12)]
        community.set_zone(f"{name}.example", "\n".join([f"@ MX 10 {host}", *addresses]))
    community.run("ana", f"meshctl friend add {invitation}")
    return community


@pytest.fixture
def luz(community):
    return community["luz"]


def check_until(community, name, condition):
    """Repeats the timer's job and `meshctl check`, until `condition` accepts the member's findings."""

    def holds():
        community[name].sh("meshctl relay-config; meshctl check", check=False)
        findings = community.findings(name)
        result = condition(findings)
        assert result, findings
        return result

    return wait_until(f"{name}'s findings are as expected", holds, SECONDS, interval=5)


def check_for(community, name, code):
    return check_until(community, name, lambda all: [each for each in all if code in finding_names(each)])[0]


def check_until_green(community):
    for name in reversed(NAMES):
        check_until(
            community,
            name,
            lambda all: {each["code"] for each in all} <= {"single_name_server"},
        )


def loopback_ports(machine):
    return set(re.findall(r"127\.0\.0\.1:(27|2527) ", machine.sh("ss -Hlnt")))


def replies_for_ana(community):
    """Returns the first digits of the replies that senders get at luz's port 25."""
    connection = {"to": community["luz"].public, "machine": community.external}
    return {smtp.rcpt("marta@ana.example", "nico@outside.example", **connection)[0] for _ in range(12)}


def send_to_ana(community, subject):
    """Sends from luz's Postfix, which finds that ana's MX resolves to its own address."""
    community["luz"].sh(f"echo 'Subject: {subject}' | sendmail -f marta@luz.example marta@ana.example")
    wait_until(
        "mail arrives", lambda: any(subject in each.text for each in mailbox_messages(community["ana"]))
    )


def test_setup_avoids_port_in_use(community):
    ana = community["ana"]
    with other_program(ana, "0.0.0.0", 27):
        assert "needs port 27" in ana.sh("meshctl setup relay --yes", check=False)
    with other_program(ana, "0.0.0.0", 2587):
        assert "Move that service" in ana.sh("! meshctl setup exit --dry-run")
    assert "outbound_limit 200" in ana.sh("! meshctl setup exit --dry-run")
    with other_program(ana, "0.0.0.0", 26):
        community.setup_relay("ana")
    assert ana.sh("meshctl config get home").split() == ["localhost", "28"]


def test_setup_warns_if_any_user_can_bind_ports(community, luz):
    warning = "ip_unprivileged_port_start is 25"
    luz.sh("sysctl -qw net.ipv4.ip_unprivileged_port_start=25")
    assert warning in luz.sh("meshctl setup relay --dry-run", check=False)
    luz.sh("sysctl -qw net.ipv4.ip_unprivileged_port_start=1024")
    assert "any local user" not in community.setup_relay("luz").lower()
    assert loopback_ports(luz) == {"27"}
    check_until_green(community)


def test_a_high_home_port_works_with_a_warning(community, luz):
    luz.sh("postconf -F 26/inet/service=2526")
    luz.sh("systemctl restart postfix; meshctl setup home localhost 2526 --yes")
    check_for(community, "luz", "own_server_unsafe/high_port")
    assert loopback_ports(luz) == {"27"}
    luz.sh("meshctl setup relay --dry-run")
    community.mail.deliver("marta@luz.example")


def test_a_local_user_does_not_keep_the_relay_from_starting(community, luz):
    luz.sh(f"meshctl config set outbound_limit 9; systemctl stop {RELAY}")
    with other_program(luz, "127.0.0.1", 27):
        with other_program(luz, "127.0.0.1", 2527, NOBODY), other_program(luz, "0.0.0.0", 2587, NOBODY):
            luz.sh(f"systemctl start {RELAY}")
            assert replies_for_ana(community) == {"2"}
        luz.sh("meshctl config set outbound_limit no; meshctl relay-config")
        wait_until("the relay has the spare port", lambda: "2527" in loopback_ports(luz))
    luz.sh("meshctl relay-config")
    wait_until("the relay has port 27 again", lambda: loopback_ports(luz) == {"27"})


@pytest.mark.remedy("own_server_unsafe")
def test_the_printed_change_closes_the_high_port(community, luz):
    master = luz.read(f"/run/{RELAY}.pid")
    assert check_for(community, "luz", "own_server_unsafe")["remedy"].endswith("  meshctl setup relay")
    community.setup_relay("luz")
    check_until_green(community)
    assert luz.sh("meshctl config get home").split() == ["localhost", "26"]
    assert luz.sh("ss -Hlnt 'sport = :2526 or sport = :2527'") == ""
    assert "2526" not in luz.read(f"/etc/meshd/{NET}/port-25.txt")
    assert luz.read(f"/run/{RELAY}.pid") == master
    send_to_ana(community, "by the new port")
    community.mail.deliver("marta@luz.example")


def test_reports_missing_best_mx_transport(community, luz):
    luz.sh("postconf -X best_mx_transport; systemctl reload postfix")
    remedy = check_for(community, "luz", "own_server_unsafe/mail_loop")["remedy"]
    output = luz.sh(f"{fix_commands(remedy)[0]} --yes", check=False)
    luz.sh(re.search(r"^  (.*best_mx_transport=.*)$", output, re.M)[1])
    check_until_green(community)


def test_server_that_bound_port_25_first_gets_no_mail(community, luz):
    def relay_answers():
        with contextlib.suppress(ConnectionRefusedError):  # the guard is waiting for the relay
            return replies_for_ana(community) == {"2"}

    luz.sh(f"systemctl stop {RELAY} postfix")
    with other_program(luz, "0.0.0.0", 25):
        luz.sh(f"systemctl start {RELAY}")
        wait_until("the relay gets all connections", relay_answers)
        assert check_for(community, "luz", "relay_mta_down")["failure"] == "port-shared"
        check_for(community, "ana", "relay_fails/mta_down")
        assert "Move it to port 26" in luz.sh("meshctl setup relay --yes", check=False)
    luz.sh("systemctl start postfix")
    community.setup_relay("luz")
    check_until_green(community)


def test_reports_dnat_rule_that_bypasses_relay(community, luz):
    rule = f"ip daddr {luz.public} tcp dport 25 dnat to {luz.public}:26"
    chains = (
        f"chain {hook} {{ type nat hook {hook} priority -100; {rule}; }}" for hook in ("prerouting", "output")
    )
    luz.run("nft", f"table ip other {{ {'; '.join(chains)}; }}")
    finding = check_for(community, "luz", "relay_mta_down")
    assert finding["failure"] == "port-diverted"
    assert rule in luz.sh(re.search(r"Find the rule:\n  (.*)", finding["remedy"])[1])
    luz.run("nft", "delete table ip other")
    check_until_green(community)


def test_snat_is_not_reported_as_bypass(community, luz):
    chain = f"type nat hook postrouting priority 100; ip daddr {luz.public} tcp dport 25 snat to {luz.vpn}"
    luz.run("nft", f"table ip other {{ chain source {{ {chain}; }}; }}")
    luz.sh("meshctl check")
    assert "relay_mta_down" not in {each["code"] for each in community.findings("luz")}
    assert not community.mail.bounces()
