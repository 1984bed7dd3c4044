# SPDX-License-Identifier: GPL-3.0-or-later
"""How the drivers maintain the MTAs' lookup tables. No server runs."""

import os

import pytest

from tests.mta import servers
from tests.mta.servers import KEY, PROBE_HOST, UNKNOWN_PIN, VAR
from tests.support.sandbox import read, run, write

HOP, OTHER_HOP, OTHER_PIN = "10.66.0.21 25", "10.66.0.22 2525", "cd" * 32


class TablesSuite:
    @pytest.fixture(autouse=True)
    def no_tables(self, mta):
        run("rm", "-rf", f"{VAR}/tables")

    def test_keeps_and_lists_the_routes_that_a_request_leaves_out(self, mta):
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
        assert mta.set_routes(f"sol.test active {OTHER_HOP} {OTHER_PIN}") == [f"luz.test {HOP}"]
        assert mta.set_routes() == [f"luz.test {HOP}", f"sol.test {OTHER_HOP}"]
        assert mta.set_routes("luz.test on-hold - 0 -", "sol.test expired - 0 -") == []
        assert mta.set_routes() == ["luz.test - 0", f"sol.test {OTHER_HOP}"]
        assert mta.set_routes("luz.test deleted - 0 -", "sol.test deleted - 0 -") == []
        assert mta.set_routes() == []
        assert self.routed_domains() == []

    def test_a_bad_route_does_not_stop_the_others(self, mta):
        mta.set_routes(f"denied.test active {OTHER_HOP} {OTHER_PIN}")
        long_host = ".".join(["a" * 63] * 3 + ["b" * 61])
        mta.set_routes(
            *(
                f"{name} active {HOP} {UNKNOWN_PIN}"
                for name in ("*", ".test", "$(id).test", "${run{id}}.test")
            ),
            *(f"host{number}.test active {long_host} 65535 {number:064x}" for number in range(260)),
            f"a.test active x]:25,smtp:[evil 25 {UNKNOWN_PIN}",
            f"b.test active 10.66.0.21 25;rm {UNKNOWN_PIN}",
            f"c.test active {HOP} zz|{UNKNOWN_PIN}",
            f"d.test future-state {HOP} {UNKNOWN_PIN}",
            "e.test unverified",
            "f.test probe a;b",
            f"good.test active {HOP} {UNKNOWN_PIN}",
            "denied.test deleted - 0 -",
        )
        assert self.routed_domains() == ["good.test"]

    def test_a_bad_recipient_does_not_stop_the_others(self, mta):
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
        bad = "a b", "x@y", "#c", '"', "x" * 65, "ñ"
        mta.driver("set-recipients", "@luz.test", *bad, "luz", "@../x", "ana")
        assert self.listed_recipients() == ["luz@luz.test"]

    def test_updates_20000_routes_in_little_processor_time(self, mta):
        routes = [f"d{n}.example.org active 10.1.0.{n % 250} 25 {n % 250:064x}" for n in range(20000)]
        for request in (routes, routes, [route.replace("active", "deleted") for route in routes]):
            before = os.times()
            mta.set_routes(*request)
            after = os.times()
            assert (
                after.children_user + after.children_system - before.children_user - before.children_system
                < 2
            )


@pytest.mark.sandbox(seconds=5)
class TestPostfix(TablesSuite):
    mta_class = servers.Postfix

    @staticmethod
    def table(name):
        lines = run("postmap", "-s", f"lmdb:{VAR}/tables/{name}").stdout.splitlines()
        return dict(line.split("\t") for line in lines)

    def routed_domains(self):
        return [key for key in self.table("transport") if ":" not in key]

    def listed_recipients(self):
        return list(self.table("recipients"))

    def test_writes_the_entries_of_a_route(self, mta):
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN},{OTHER_PIN}")
        assert self.table("transport") == {
            "luz.test": "mesh-1:[10.66.0.21]:25",
            "[10.66.0.21]:25": f"fingerprint match={':'.join(['AB'] * 32)}|{':'.join(['CD'] * 32)}",
            "dsn:luz.test": "minimal",
        }
        assert self.table("verify") == {"luz.test": "mesh-verify:[10.66.0.21]:25"}
        assert list(self.table("relay_domains")) == ["luz.test"]
        assert self.table("access")["luz.test"].endswith("reject_unverified_recipient")
        assert self.table("probe") == {f"mesh-probe@{PROBE_HOST}": f"550 5.1.1 carried by {KEY}"}

    def test_gives_each_friend_a_transport_and_homes_that_are_down_another(self, mta):
        routes = [f"d{n}.test active 10.66.0.{n} 25 {n:064x}" for n in range(1, 9)]
        mta.set_routes(*routes, f"more.test active 10.66.0.1 26 {OTHER_PIN}")
        mta.set_routes(routes[1].replace("active", "unverified"))
        transports = {domain: entry.split(":")[0] for domain, entry in self.table("transport").items()}
        expected = ["mesh-1", "mesh-away", *(f"mesh-{n}" for n in range(3, 9))]
        assert [transports[f"d{n}.test"] for n in range(1, 9)] == expected
        assert transports["more.test"] == "mesh-1"

    def test_holds_an_old_route_whose_next_hop_has_another_owner(self, mta):
        mta.set_routes(f"old.test active {HOP} {UNKNOWN_PIN}")
        mta.set_routes("old.test expired - 0 -", f"new.test active {HOP} {OTHER_PIN}")
        transport = self.table("transport")
        assert transport["old.test"].startswith("retry:")
        assert transport["[10.66.0.21]:25"].startswith("fingerprint match=CD:")

    def test_a_new_friend_changes_no_other_transport_until_there_are_eight(self, mta):
        def route(number, state="active"):
            return f"d{number}.test {state} 10.66.0.{number} 25 {number:064x}"

        def transports():
            return [self.table("transport")[f"d{number}.test"].split(":")[0] for number in (1, 2, 9)]

        mta.set_routes(*map(route, range(2, 10)))
        mta.set_routes(route(1))
        assert transports() == ["mesh-1", "mesh-1", "mesh-8"]
        mta.set_routes(route(5, "deleted"))
        assert transports() == ["mesh-1", "mesh-4", "mesh-8"]

    def test_a_patch_gives_the_same_tables_as_a_rebuild(self, mta):
        def tables():
            names = "access", "transport", "verify", "recipients", "over_quota", "probe", "relay_domains"
            return {name: self.table(name) for name in names}

        def check(*request):
            patched = tables()
            os.remove(f"{VAR}/tables/written")
            mta.set_routes(*request)
            assert tables() == patched, request

        mta.driver("set-recipients", "@luz.test", "luz")
        mta.set_routes(f"first.test active {HOP} {UNKNOWN_PIN}")
        states = "active", "unverified", "over-quota", "expired", "on-hold", "deleted", "active"
        for route in (
            *(f"luz.test {state} {HOP} {UNKNOWN_PIN}" for state in states),
            f"sol.test unverified {OTHER_HOP} {OTHER_PIN}",
            f"heir.test active {HOP} {OTHER_PIN}",
            "heir.test deleted - 0 -",
        ):
            mta.set_routes(route)
            check(route)
        for lists in ("@luz.test ana luz @sol.test", "@luz.test * @sol.test sol", ""):
            mta.driver("set-recipients", *lists.split())
            check()

    def test_replaces_a_damaged_table(self, mta):
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
        write(f"{VAR}/tables/transport.lmdb", "x" * 10000)
        mta.set_routes()
        assert self.routed_domains() == ["luz.test"]


@pytest.mark.sandbox(seconds=5)
class TestExim(TablesSuite):
    mta_class = servers.Exim

    @staticmethod
    def keys(table):
        return [line.split(":")[0].strip('"') for line in read(f"{VAR}/tables/exim/{table}").splitlines()]

    def routed_domains(self):
        return self.keys("routes")

    def listed_recipients(self):
        return self.keys("recipients")
