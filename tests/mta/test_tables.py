# SPDX-License-Identifier: GPL-3.0-or-later
"""How the relay's driver maintains the lookup tables. No server runs."""

import contextlib
import itertools
import os
from pathlib import Path

import pytest

from tests.mta import servers
from tests.mta.servers import KEY, PROBE_HOST, RELAY_ETC, UNKNOWN_PIN, VAR
from tests.support.sandbox import SCRATCH, read, run, write

HOP, OTHER_HOP, OTHER_PIN = "10.66.0.21 25", "10.66.0.22 2525", "cd" * 32
NO_ROUTES = {"probe_hosts": [], "key": KEY, "routes": []}


def table(name):
    lines = run("postmap", "-c", RELAY_ETC, "-s", f"lmdb:{VAR}/tables/{name}").stdout.splitlines()
    return dict(line.split("\t") for line in lines)


def milter_table():
    return read(f"{VAR}/tables/milter/routes").splitlines()[1:]


def routed_domains():
    return [key for key in table("transport") if ":" not in key]


def store_no_routes():
    run("install", "-m", "600", "-o", str(os.stat(VAR).st_uid), "/dev/null", f"{VAR}/tables/routes")


@pytest.mark.sandbox(seconds=10)
class TestTables:
    mta_class = servers.Relay

    @pytest.fixture(autouse=True)
    def no_tables(self, mta):
        run("rm", "-rf", f"{VAR}/tables")
        run("install", "-d", "-o", str(os.stat(VAR).st_uid), f"{VAR}/tables")
        store_no_routes()

    def test_keeps_and_lists_the_routes_that_a_request_leaves_out(self, mta):
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
        assert mta.set_routes(f"sol.test active {OTHER_HOP} {OTHER_PIN}") == [f"luz.test {HOP}"]
        assert mta.set_routes() == [f"luz.test {HOP}", f"sol.test {OTHER_HOP}"]
        assert mta.set_routes("luz.test on-hold - 0 -", "sol.test expired - 0 -") == [f"sol.test {OTHER_HOP}"]
        assert mta.set_routes() == ["luz.test - 0", f"sol.test {OTHER_HOP}"]
        assert mta.set_routes("luz.test deleted - 0 -", "sol.test deleted - 0 -") == []
        assert mta.set_routes() == []
        assert routed_domains() == []

    def test_bad_route_does_not_stop_the_others(self, mta):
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
            "e.test active - 0 -",
            f"good.test active {HOP} {UNKNOWN_PIN}",
            "denied.test deleted - 0 -",
        )
        assert routed_domains() == ["good.test"]

    def test_bad_recipient_does_not_stop_the_others(self, mta):
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
        bad = "a b", "x@y", "#c", '"', "x" * 65, "ñ"
        mta.set_recipients({"luz.test": [*bad, "luz"], "../x": ["ana"]})
        assert milter_table()[1:] == ["luz@luz.test"]

    def test_updates_20000_routes_in_little_processor_time(self, mta):
        routes = [f"d{n}.example.org active 10.1.0.{n % 250} 25 {n % 250:064x}" for n in range(20000)]
        for request in (routes, routes, [route.replace("active", "deleted") for route in routes]):
            before = os.times()
            mta.set_routes(*request)
            after = os.times()
            seconds = after.children_user + after.children_system
            seconds -= before.children_user + before.children_system
            print(f"{seconds:.2f} s")
            assert seconds < 2

    def test_writes_the_entries_of_a_route(self, mta):
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN},{OTHER_PIN}")
        assert table("transport") == {
            "luz.test": "mesh:[10.66.0.21]:25",
            "[10.66.0.21]:25": f"fingerprint match={':'.join(['AB'] * 32)}|{':'.join(['CD'] * 32)}",
        }
        assert milter_table() == [f"luz.test open any {HOP} {UNKNOWN_PIN},{OTHER_PIN}"]
        assert list(table("relay_domains")) == ["luz.test"]
        assert table("probe") == {f"mesh-probe@{PROBE_HOST}": f"550 5.1.1 carried by {KEY}"}

    def test_lists_pins_of_retained_route(self, mta):
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN},{OTHER_PIN}")
        (kept,) = mta.driver("set-routes", probe_hosts=[], key=KEY, routes=[])["unlisted"]
        assert kept["next_hop"]["home"]["pins"] == [UNKNOWN_PIN, OTHER_PIN]

    @pytest.mark.parametrize("new_pins", [OTHER_PIN, f"{OTHER_PIN},{UNKNOWN_PIN}"], ids=["other", "shared"])
    def test_defers_routes_with_conflicting_pins_until_resolved(self, mta, new_pins):
        mta.set_routes(f"old.test active {HOP} {UNKNOWN_PIN}", f"sol.test active {OTHER_HOP} {OTHER_PIN}")
        mta.set_routes(f"new.test active {HOP} {new_pins}")
        transport = table("transport")
        assert transport["old.test"].startswith("retry:") and transport["new.test"].startswith("retry:")
        assert list(table("relay_domains")) == ["sol.test"]

        mta.set_routes("old.test on-hold - 0 -")
        transport = table("transport")
        assert transport["new.test"] == "mesh:[10.66.0.21]:25"
        assert transport["[10.66.0.21]:25"].startswith("fingerprint match=CD:")

    def test_routes_local_domain_to_loopback(self, mta):
        mta.set_routes(f"rosa.test active 127.0.0.1 2525 {UNKNOWN_PIN}")
        assert table("transport")["rosa.test"] == "mesh:[127.0.0.1]:2525"

    def test_tables_stay_consistent_during_update(self, mta):
        """A postmap wrapper takes a snapshot of the tables after every write."""
        wrapper = f"""#!/bin/sh
            [ "$1" != -s ] || exec /usr/sbin/postmap "$@"
            /usr/sbin/postmap "$@" || exit
            for name in relay_domains transport; do
                /usr/sbin/postmap -s lmdb:{VAR}/tables/$name 2>/dev/null | cut -f 1 | xargs
            done | paste -s >>{SCRATCH}/moments\n"""
        write(f"{SCRATCH}/moments", "", mode=0o666)
        write("/usr/local/bin/postmap", wrapper, mode=0o755)
        mta.set_routes(f"a.test active {HOP} {UNKNOWN_PIN}", f"b.test active {HOP} {UNKNOWN_PIN}")
        mta.set_routes("a.test deleted - 0 -", f"c.test active {OTHER_HOP} {OTHER_PIN}")
        mta.set_routes("c.test on-hold - 0 -", f"a.test over-quota {OTHER_HOP} {OTHER_PIN}")
        os.remove("/usr/local/bin/postmap")

        accepted = []
        for moment in read(f"{SCRATCH}/moments").splitlines():
            domains, *other_tables = (set(keys.split()) for keys in moment.split("\t"))
            assert all(domains <= keys for keys in other_tables), moment
            accepted.append(" ".join(sorted(domains)).replace(".test", ""))
        assert [domains for domains, _ in itertools.groupby(accepted)] == ["", "a b", "b", "b c", "b", "a b"]

    def test_syncs_the_routes_before_they_replace_the_stored_ones(self, mta):
        write(f"{SCRATCH}/synced", "", mode=0o666)
        write("/usr/local/bin/sync", f'#!/bin/sh\nstat -c %i "$@" >>{SCRATCH}/synced\n', mode=0o755)
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
        os.remove("/usr/local/bin/sync")
        assert str(os.stat(f"{VAR}/tables/routes").st_ino) in read(f"{SCRATCH}/synced").split()

    def test_does_not_rewrite_unchanged_table(self, mta):
        def times():
            return {path.stem: path.stat().st_mtime_ns for path in Path(f"{VAR}/tables").glob("*.lmdb")}

        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
        before = times()
        mta.set_recipients({"luz.test": ["luz"]})
        assert times() == before

    def test_reports_missing_configuration(self, mta):
        os.rename(RELAY_ETC, f"{RELAY_ETC}.lost")
        problem = mta.driver("set-routes", fails=True)
        os.rename(f"{RELAY_ETC}.lost", RELAY_ETC)
        assert f"no configuration in {RELAY_ETC}" in problem and "setup relay" in problem

    @pytest.mark.parametrize("lost", ["tables", "tables/routes"])
    def test_writes_nothing_until_lost_routes_are_restored(self, mta, lost):
        """SPEC 12.1. With a table that lacks its route, queued mail would follow the MX."""
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
        run("meshctl", "--net", "libre", "relay-config")
        run("rm", "-r", f"{VAR}/{lost}")
        for verb, request in (("set-recipients", {"lists": []}), ("set-routes", NO_ROUTES)):
            assert "setup relay" in mta.driver(verb, fails=True, **request)
        run("meshctl", "--net", "libre", "relay-config")
        assert mta.set_routes() == [f"luz.test {HOP}"]
        assert routed_domains() == ["luz.test"]

    def test_replaces_a_damaged_table(self, mta):
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
        write(f"{VAR}/tables/transport.lmdb", "x" * 10000)
        mta.set_routes()
        assert routed_domains() == ["luz.test"]

    @pytest.mark.parametrize("name", ["relay_domains", "transport", "probe"])
    def test_empty_table_is_written_again_before_the_relay_starts(self, mta, name):
        mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
        run("meshctl", "--net", "libre", "relay-config")
        entries = table(name)
        os.truncate(f"{VAR}/tables/{name}.lmdb", 0)
        run("meshctl", "--net", "libre", "relay-config")
        assert entries and table(name) == entries

    def test_tables_survive_full_disk(self, mta):
        """proxymap(8) would keep failing even after a lost table was restored. Retries with increasing free
        space.
        """
        owner = os.stat(VAR).st_uid
        run("mount", "-t", "tmpfs", "-o", f"size=1m,uid={owner},mode=755", "small", f"{VAR}/tables")
        try:
            store_no_routes()
            mta.set_routes(f"luz.test active {HOP} {UNKNOWN_PIN}")
            tables = set(Path(f"{VAR}/tables").glob("*.lmdb"))
            for free_pages in range(0, 64, 2):
                run("sh", "-c", f"cat /dev/zero >>{VAR}/tables/ballast", check=False)
                run("truncate", f"--size=-{4 * free_pages}K", f"{VAR}/tables/ballast")
                with contextlib.suppress(AssertionError):
                    mta.set_routes(f"sol.test active {OTHER_HOP} {OTHER_PIN}")
                    break
                assert all(path.exists() for path in tables) and "luz.test" in routed_domains()
                run("rm", "-rf", f"{VAR}/tables/work")
            assert free_pages > 0 and routed_domains() == ["luz.test", "sol.test"]
        finally:
            run("umount", f"{VAR}/tables")
