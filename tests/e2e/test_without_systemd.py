# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the instructions in meshd(8) verbatim on machines without systemd or apt.

luz runs Postfix behind a relay. ana runs only a relay. `meshctl init` creates their VPN.
"""

import re

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE
from tests.support.community import SECONDS, Community
from tests.support.sandbox import wait_until
from tests.support.world import PUBLIC_NETWORK, Mail

LUZ = "luz.example"
BLOCKS = ("build", "users", "tinc", "monitor", "meshd", "ingress", "relay", "guard", "config", "web")

NOT_DEBIAN = """
rm -r /run/systemd /usr/local/bin/systemctl /usr/local/bin/journalctl
for program in systemctl journalctl service dpkg-query apt-get; do
    ! path=$(command -v $program) || mount --bind /dev/null $path
done
sed -i '/^meshd/d' /etc/passwd /etc/shadow /etc/group /etc/gshadow
"""


def recipe(manual):
    """Returns {name: text} for the code blocks in the manual's second-to-last section."""
    section = sandbox.read(SOURCE / manual).split("\n.Sh ")[-2]
    blocks = re.findall(r"^\.Bd -literal\n(.*?)^\.Ed$", section, re.M | re.S)
    return dict(
        zip(BLOCKS, (text.replace(r"\(aq", "'").replace(r"\e", "\\") for text in blocks), strict=True)
    )


RECIPE = recipe("doc/meshd.8")


def supervise(machine, *services):
    """Runs each of these blocks, restarting it whenever it exits."""
    for name in services:
        machine.write(f"/etc/run-{name}", RECIPE[name])
        machine.start("sh", "-c", f"while :; do sh /etc/run-{name} >>/var/log/run-{name} 2>&1; sleep 1; done")


def join(community, name, number, options):
    machine = community.add_machine(name, number, "none")
    machine.install(community.build)
    if name == "luz":
        community.host_domains(name, LUZ)
    else:
        machine.unconfigure_postfix()
    machine.run("sh", "-ec", NOT_DEBIAN + RECIPE["users"])
    sandbox.on_failure(lambda: machine.sh("tail -n 20 /var/log/run-*", check=False))
    output = machine.sh(
        f"meshctl init --yes --name {name} --public-address {machine.public} "
        f"--test-networks {PUBLIC_NETWORK} {options}"
    )
    assert "start the VPN yourself" in output and "see meshd(8)" in output
    supervise(machine, "tinc", "monitor", "meshd", "ingress", "web")
    return machine


def set_up_relay(machine):
    output = machine.sh("meshctl setup relay --yes", check=False)
    assert "start the relay yourself" in output, output
    supervise(machine, "relay", "guard", "config")
    wait_until("the relay listens", lambda: machine.sh("ss -Hlnt 'sport = :27'"))
    assert "Done." in machine.sh("meshctl setup relay --yes")


@pytest.fixture(scope="module")
def community(build):
    community = Community(build)
    ana = join(community, "ana", 11, "--vpn tinc")
    join(community, "luz", 12, f"--allow '{community.key_line('ana')}'")
    ana.sh(f"meshctl friend add --deny '{community.key_line('luz')}'")
    return community


@pytest.mark.translation
def test_both_languages_have_the_same_commands():
    assert recipe("doc/es/meshd.8") == RECIPE


@pytest.mark.sandbox(seconds=60)
@pytest.mark.ordered
class TestRecipe:
    def test_sets_up_relay_standalone_and_in_front_of_postfix(self, community):
        luz = community["luz"]
        set_up_relay(community["ana"])
        luz.sh(f"meshctl domain add {LUZ}")
        change = luz.sh("meshctl setup relay --yes", check=False).partition("To continue setup")[0]
        for line in re.findall(r"^  (.*)$", change, re.M):
            luz.sh(line.replace("systemctl restart postfix", "postfix stop; postfix start"))
        set_up_relay(luz)

    @pytest.mark.parametrize("relay", ["ana", "luz"])
    def test_mail_arrives_through_each_relay(self, community, relay):
        host = f"{community.status('luz')['mx_label']}.{LUZ}."
        community.set_zone(LUZ, f"@ MX 10 {host}\n{host} A {community[relay].public}")
        community.registrar.sh("systemctl restart unbound")

        def has_route():
            community["luz"].sh("meshctl check", check=False)
            return [route for route in community.query(relay, "route list") if route["state"] == "active"]

        wait_until(f"{relay} has the route", has_route, SECONDS)
        mail = Mail(community)
        community["luz"].sh("rm -f /var/home/*/Maildir/new/*")
        mail.deliver(f"marta@{LUZ}")

    def test_the_relay_is_reloaded_and_restarted(self, community):
        ana = community["ana"]
        ana.sh("meshctl config set helo_name relay.ana.example; meshctl relay-config")
        wait_until("it is reloaded", lambda: "reload -- " in ana.read("/var/log/run-relay"))
        ana.sh("rm -r /var/lib/meshd-relay; meshctl relay-config")
        wait_until("it is restarted", lambda: ana.read("/var/log/run-relay").count("daemon started") == 2)

    def test_tincd_records_addresses_as_its_own_user(self, community):
        assert community["luz"].sh("stat -c %U /run/meshd-vpn/mesh/seen/*") == "meshd-tinc\n"

    def test_the_other_services_run(self, community):
        luz = community["luz"]
        assert 'meshd_up{net="mesh"} 1' in luz.sh("curl -s http://127.0.0.1:10656/metrics")
        for name in ("monitor", "guard", "config"):
            assert not re.search("not found|usage|denied", luz.read(f"/var/log/run-{name}"))
