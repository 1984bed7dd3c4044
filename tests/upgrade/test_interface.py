# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's commands, settings, metrics and JSON of `status` include those of each release."""

import re

import pytest

from tests.support import sandbox, schema
from tests.upgrade import interface
from tests.upgrade.community import NUMBERS
from tests.upgrade.release import RELEASES

pytestmark = pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)

# What 2.0 renamed, as patterns and their replacements. CHANGELOG.md lists each.
RENAMED = {
    "way_out": "outbound",
    r"(setup|undo) out\b": r"\1 outbound",
}


def read_renamed(path):
    text = sandbox.read(path)
    for old, new in RENAMED.items():
        text = re.sub(old, new, text)
    return text


def test_no_promised_name_is_gone(build, release):
    promised = set(read_renamed(release / "interface.txt").splitlines())
    assert {line.split()[0] for line in promised} == {"command", "metric", "status"}
    assert sorted(promised - interface.describe(build.meshctl)) == []


@pytest.mark.parametrize("name", NUMBERS)
def test_the_schema_still_describes_its_status(release, name):
    schema.check("status", read_renamed(release / name / "status.json"))
