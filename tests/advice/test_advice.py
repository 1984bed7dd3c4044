# SPDX-License-Identifier: GPL-3.0-or-later
"""Following `meshctl dns` does no harm and reaches the operator's goal. Each class has its own home."""

import contextlib
import json
import re

import pytest

from tests.advice import cases
from tests.advice.cases import MOVE, Case, signed, spf
from tests.advice.judge import HOME, WAITS
from tests.advice.lab import Lab
from tests.advice.operator import Operator
from tests.e2e import outbound_setup
from tests.support.community import RELAY, SECONDS, UNITS
from tests.support.sandbox import wait_until

pytestmark = pytest.mark.sandbox(seconds=500)


@pytest.fixture(scope="module")
def lab(build):
    return Lab(build)


def for_each(zones):
    return pytest.mark.parametrize("case", zones, ids=lambda case: case.name)


def selected(request, zones):
    """Returns the zones whose tests will run, and always the first, which gets the exit's name."""
    items = [item for item in request.session.items if item.cls is request.cls and hasattr(item, "callspec")]
    wanted = [zones[0], *(item.callspec.params["case"] for item in items)]
    return [case for case in zones if case in wanted]


class TestBehindNat:
    @pytest.fixture(scope="class")
    def operator(self, request, lab):
        with Operator(lab, "nat", is_public=False, can_send=False) as operator:
            operator.add_domains(*selected(request, cases.BEHIND_NAT))
            operator.follow_advice()
            yield operator

    @for_each(cases.BEHIND_NAT)
    def test_zone(self, operator, case):
        operator.domains[case.name].assert_well_advised()


class TestPublic:
    @pytest.fixture(scope="class")
    def operator(self, request, lab):
        with Operator(lab, "pub", has_ipv6=True) as operator:
            operator.hide_zones(cases.PUBLIC)
            operator.add_domains(*selected(request, cases.PUBLIC))
            operator.follow_advice()
            yield operator

    @for_each(cases.PUBLIC)
    def test_zone(self, operator, case):
        operator.domains[case.name].assert_well_advised()


class TestFriendWhoOnlyReceives:
    @pytest.fixture(scope="class")
    def operator(self, request, lab):
        with Operator(lab, "pal", has_ipv6=True) as operator:
            operator.add_relay("amy", has_ipv6=True)
            operator.add_domains(*selected(request, cases.WITH_FRIEND))
            operator.follow_advice()
            yield operator

    @for_each(cases.WITH_FRIEND)
    def test_zone(self, lab, operator, case):
        operator.domains[case.name].assert_well_advised()
        records = lab.status(operator.name)["dns_records"]
        notes = [each.get("note") for each in records if each["zone"] == case.domain]
        assert ("mx_passes_relays" in notes) == bool(case.known_harm)


class TestPool:
    @pytest.fixture(scope="class")
    def operator(self, request, lab):
        with Operator(lab, "paz", has_pool=True) as operator:
            lab.start_pool(operator.vps.name, operator.name)
            operator.add_domains(*selected(request, cases.IN_POOL))
            while operator.visit_panels():
                pass
            lab.sign_pool(operator.vps.name)
            operator.follow_advice()
            yield operator

    @for_each(cases.IN_POOL)
    def test_zone(self, operator, case):
        operator.domains[case.name].assert_well_advised()


def follow(operator):
    operator.follow_advice()
    operator.assert_well_advised()


def assert_defers_to_the_list(screen):
    """A zone file line would be a second source of records, and a panel would append the zone to its name."""
    assert "meshctl dns" in screen and not re.search(r"^ +\S+\. (A|AAAA|MX|TLSA|TXT) ", screen, re.M), screen


@pytest.mark.ordered
class TestRelayChanges:
    """The first relay is down while others come and go. The home is behind NAT, but sends its own mail."""

    @pytest.fixture(scope="class")
    def operator(self, lab):
        with Operator(lab, "luz", is_public=False) as operator:
            common = ["@ MX 5 {key}", cases.RELAY_SPF]
            operator.add_domains(
                Case("plain", MOVE, [*common, cases.RELAY_HOST, cases.SELF]),
                signed("pinned", MOVE, [*common, cases.RELAY_DANE]),
            )
            follow(operator)
            lab[operator.vps.name].sh(f"systemctl stop {RELAY} {UNITS}")
            operator.vps.fate = WAITS
            yield operator

    def test_add(self, operator):
        operator.add_relay("eva")
        follow(operator)

    def test_replace(self, lab, operator):
        operator.add_relay("sol")
        assert_defers_to_the_list(operator.remove_relay(lab.servers["eva"]))
        follow(operator)

    def test_remove_the_last_working_relay(self, lab, operator):
        assert_defers_to_the_list(operator.remove_relay(lab.servers["sol"]))
        operator.visit_panels()
        operator.assert_well_advised()

    def test_only_the_first_relay_is_left_when_it_returns(self, lab, operator):
        vps = operator.vps
        lab[vps.name].sh(f"systemctl start {UNITS} {RELAY}")
        vps.fate = HOME
        follow(operator)
        host = f"{operator.label}.pinned.example"
        assert lab.dns.addresses(host) == vps.addresses
        assert lab.dns.resolve(f"_25._tcp.{host}", "TLSA") == [vps.tlsa]


@pytest.mark.ordered
class TestExit:
    @pytest.fixture(scope="class")
    def operator(self, lab):
        with Operator(lab, "mar") as operator:
            records = [cases.SELF, spf("ip4:{web} mx -all"), "marvps A {alt}"]
            operator.add_domains(Case("sender", cases.BACKUP, records))
            follow(operator)
            yield operator

    def change_exit(self, operator, setting, value):
        """Changes a setting on the VPS, and waits until the home has heard of it."""
        lab = operator.lab
        lab.run(operator.vps.name, f"meshctl config set {setting} {value}; meshctl check")
        wait_until(
            f"the exit reports {value}",
            lambda: f'"{value}"' in json.dumps(lab.status(operator.name)["outbound"]["exits"]),
            SECONDS,
        )

    @contextlib.contextmanager
    def claiming(self, operator, server):
        """Makes the VPS claim another server's address for the duration of the block."""
        vps, address = operator.lab[operator.vps.name], operator.lab.servers[server].addresses[0]
        vps.sh(f"ip address add {address}/32 dev lo")
        self.change_exit(operator, "public_address", address)
        yield address
        self.change_exit(operator, "public_address", vps.public)
        vps.sh(f"ip address delete {address}/32 dev lo")

    def test_doctor_accepts_the_listed_spf_record(self, operator):
        assert "SPF" not in operator.run("doctor")

    def test_a_second_domain_is_not_an_outage(self, lab, operator):
        outbound_setup.set_up(lab, operator.name)
        operator.add_domains(
            Case("second", cases.STAY, [cases.PROVIDER, cases.PROVIDER_SPF, "out A {relay}"])
        )
        operator.run("check")
        screen = operator.run("status")
        assert screen.startswith("SETUP") and "failing" not in screen
        follow(operator)

    def test_a_domain_that_keeps_its_provider_stays_in_setup(self, operator):
        assert operator.run("status").startswith("SETUP")

    def test_a_name_that_the_panel_extended_is_not_printed_again(self, operator):
        operator.add_domains(Case("appended", MOVE, ["@ MX 5 {key}; {key}.{zone} A {relay}"]))
        assert_defers_to_the_list(operator.run("check appended.example"))
        follow(operator)

    def test_a_hostile_exit_cannot_take_a_host_that_it_is_named_after(self, lab, operator):
        """The exit keeps up its claim until the operator has added the host's address to SPF."""
        with self.claiming(operator, "alt") as address:
            assert f"ip4:{address}" in operator.run("dns")
            terms = f"ip4:{address} ip4:{operator.vps.addresses[0]} {cases.INCLUDE} -all"
            operator.domains["second"].zone.enter("change", "@", "TXT", f'"v=spf1 {terms}"')
            lab.publish()
        operator.visit_panels()
        operator.assert_well_advised()

    def test_a_hostile_exit_cannot_take_the_web_servers_name_or_pass(self, operator):
        with self.claiming(operator, "web"):
            operator.run("dns")
        self.change_exit(operator, "helo_name", "www.sender.example")
        operator.visit_panels()
        operator.assert_well_advised()

    def test_a_shared_exits_helo_name_gets_no_spf_record(self, lab, operator):
        """The exit's other friend greets with that name too, and would pass SPF as our subdomain."""
        lab.add_member("ivo")
        lab.befriend(operator.vps.name, "ivo")
        wait_until("the home knows the other friend", lambda: lab.member(operator.name, "ivo"), SECONDS)
        self.change_exit(operator, "helo_name", "out.second.example")
        operator.visit_panels()
        assert not lab.dns.resolve("out.second.example", "TXT")
