# SPDX-License-Identifier: GPL-3.0-or-later
"""Each release's commands, settings, metrics and status fields still exist, or the changelog lists them."""

import pytest

from tests.support import sandbox
from tests.support.schema import SCHEMA
from tests.upgrade import interface
from tests.upgrade.release import RELEASES


@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_changelog_lists_every_removed_name(build, release):
    promised = set(sandbox.read(release / "interface.txt").splitlines())
    assert {line.split()[0] for line in promised} == {"command", "metric", "status"}
    gone, listed = promised - interface.describe(build.meshctl), interface.retired_names(release.name)
    assert sorted(line for line in gone if not interface.is_retired(line, listed)) == []


def test_the_promised_fields_of_key_and_dns_exist():
    key, dns = (interface.resolve(SCHEMA["properties"][name])["properties"] for name in ("key", "dns"))
    record = interface.resolve(dns["dns_records"])["items"]["properties"]
    assert {interface.type_of(key[name]) for name in ("net", "name", "key", "key_line")} == {"string"}
    assert "MX" in record["type"]["enum"] and "spf" in record["purpose"]["enum"]
    assert {"ok", "missing", "change", "later", "untested"} <= set(record["state"]["enum"])
    assert interface.type_of(record["wait_s"]) == "integer"


@pytest.mark.parametrize(
    "line, name, is_covered",
    [
        ("command meshctl friend add --allow", "friend add", True),
        ("command meshctl friend address", "friend add", False),
        ("command meshctl status --json", "status", False),
        ("command meshctl config set port", "config set port", False),
        ("metric meshd_up net", "meshd_up", True),
        ("metric meshd_up net", "net", False),
        ("status .relays[].name is always there", "relays", True),
        ("status .relays[].name is always there", "relays[].state", False),
        ('status .state can be "ok"', "ok", True),
    ],
)
def test_a_listed_name_covers_only_its_own_lines(line, name, is_covered):
    assert interface.is_retired(line, {name}) == is_covered
