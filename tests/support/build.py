# SPDX-License-Identifier: GPL-3.0-or-later
"""Locates the sources and the programs under test."""

import os
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
UNPACKED = SOURCE / "build/beside"  # the packages of dev/packages.beside, one directory each
CORES = len(os.sched_getaffinity(0))  # available to this process


class Build:
    """A meson build directory. All paths are absolute strings."""

    def __init__(self, directory):
        self.directory = str(Path(directory).resolve())

    def path(self, name):
        """Returns the path of a build product, such as "agent/meshd". Fails if it is not built."""
        path = Path(self.directory, name)
        assert path.exists(), f"{path} is missing: build it, or select another directory with --build"
        return str(path)

    @property
    def meshd(self):
        return self.path("agent/meshd")

    @property
    def ingress(self):
        return self.path("agent/meshd-ingress")

    @property
    def milter(self):
        return self.path("agent/meshd-milter")

    @property
    def meshctl(self):
        return self.path("cli/meshctl")

    @property
    def share(self):
        """Drivers and scripts, laid out as they are installed. The value for MESHD_SHARE."""
        return self.path("share")
