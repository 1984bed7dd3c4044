# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's commands, settings, metrics and JSON of `status` include those of each release."""

import pytest

from tests.support import sandbox, schema
from tests.upgrade import interface
from tests.upgrade.community import NUMBERS
from tests.upgrade.release import RELEASES

pytestmark = pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)


def test_no_promised_name_is_gone(build, release):
    promised = set(sandbox.read(release / "interface.txt").splitlines())
    assert {line.split()[0] for line in promised} == {"command", "metric", "status"}
    assert sorted(promised - interface.describe(build.meshctl)) == []


@pytest.mark.parametrize("name", NUMBERS)
def test_the_schema_still_describes_its_status(release, name):
    schema.check("status", sandbox.read(release / name / "status.json"))
