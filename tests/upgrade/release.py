# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixtures of a release, in releases/VERSION. dev/keep-release writes them, and nobody edits them.

commit              the id of its commit, from which package_of() builds it
interface.txt       the names that it has promised; see interface.py
ZONE.zone           the records that it printed for a community (community.py) to set by hand
MEMBER/backup.tar   of `meshctl backup`. These secret keys were made for this test
MEMBER/state.db     meshd's state
MEMBER/status.json  of `meshctl --json status`, while all was well
"""

import os
import tempfile
from pathlib import Path

from tests.support import sandbox
from tests.support.build import SOURCE

DIRECTORY = Path(__file__).parent / "releases"
RELEASES = sorted(DIRECTORY.glob("*"))
PACKAGES = SOURCE / "build/releases"  # COMMIT.deb, so that each is built once


def _commit_of(release):
    commit = sandbox.read(release / "commit").strip()
    is_known = sandbox.run("git", "cat-file", "-e", commit, cwd=SOURCE, check=False).returncode == 0
    assert is_known, f"{release.name} is commit {commit}, which is not here. Use a clone with all history."
    return commit


def build_package(tree, options=""):
    """Builds the package of a source tree, beside that. Returns its path. `options`: DEB_BUILD_OPTIONS."""
    environment = {**os.environ, "DEB_BUILD_OPTIONS": f"nocheck noautodbgsym {options}"}
    environment["DEB_CFLAGS_APPEND"] = "-g0"  # faster, and the package is stripped anyway
    argv = ("dpkg-buildpackage", "--build=binary", "--no-sign", "--no-check-builddeps", "-Zgzip")
    sandbox.run(*argv, cwd=tree, env=environment, timeout=None)
    return next(tree.parent.glob("meshd_*.deb"))


def package_of(release):
    """Returns the path of a release's package for this machine. The first call builds it, for minutes."""
    commit = _commit_of(release)
    package = PACKAGES / f"{commit}.deb"
    if not package.exists():
        PACKAGES.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=PACKAGES) as work:
            sandbox.run("git", "archive", "--prefix=tree/", f"--output={work}/tree.tar", commit, cwd=SOURCE)
            sandbox.run("tar", "-xf", "tree.tar", cwd=work)
            build_package(Path(work, "tree")).rename(package)
    return package
