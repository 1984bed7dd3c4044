# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixtures of a release, in releases/VERSION. dev/keep-release writes them, and nobody edits them.

meshd_VERSION_ARCH.deb  its packages
interface.txt           the names that it has promised; see interface.py
ZONE.zone               the records that it printed for a community (community.py) to set by hand
MEMBER/backup.tar       of `meshctl backup`. These secret keys were made for this test
MEMBER/state.db         meshd's state
MEMBER/status.json      of `meshctl --json status`, while all was well
"""

import json
from pathlib import Path

from tests.support import sandbox

DIRECTORY = Path(__file__).parent / "releases"
RELEASES = sorted(DIRECTORY.glob("*"))


def package_of(release):
    """Returns the path of a release's package for this machine."""
    architecture = sandbox.run("dpkg", "--print-architecture").stdout.strip()
    path = release / f"meshd_{release.name}_{architecture}.deb"
    assert path.exists(), f"{release.name} was not released for {architecture}"
    return path


def schema_of(release):
    """Returns the JSON Schema that a release has shipped."""
    extract = 'dpkg-deb --fsys-tarfile "$0" | tar -xO ./usr/share/doc/meshd/doc/meshctl.schema.json'
    return json.loads(sandbox.run("sh", "-c", extract, package_of(release)).stdout)
