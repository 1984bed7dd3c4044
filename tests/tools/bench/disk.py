# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk for a test machine, whose files are otherwise in memory: ext4 on a loop device.

The device's file is in the build directory, so each fsync reaches the host's disk.
"""

import collections
import contextlib
import os
import tempfile
from pathlib import Path

from tests.support import sandbox

_MOUNT_POINT, _SIZE = "/var/disk", "4G"
_COPIED = ("/var/spool", "/var/home", "/var/lib/postfix", "/etc/postfix")
_EMPTY = (
    *("/var/log", "/var/tmp", "/tmp", "/etc/meshd", "/etc/meshd-relay"),
    *("/var/lib/meshd", "/var/lib/meshd-ingress", "/var/lib/meshd-relay"),
)
_SECTORS_WRITTEN, _SECTOR_BYTES = 6, 512  # the field of /sys/block/DEVICE/stat, from 0


class Disk:
    """Holds every directory that the mail servers and our programs write to, except /run."""

    def __init__(self, machine, build):
        self._root = machine.path(_MOUNT_POINT)
        with tempfile.NamedTemporaryFile(dir=build.directory) as file:
            sandbox.run("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_journal_init=1", file.name, _SIZE)
            self._device = sandbox.run("losetup", "--find", "--show", file.name).stdout.strip()
        try:
            machine.sh(f"mkdir {_MOUNT_POINT} && mount -o noinit_itable {self._device} {_MOUNT_POINT}")
        finally:
            sandbox.run("losetup", "--detach", self._device)  # takes effect when the sandbox has ended
        for path in _COPIED + _EMPTY:
            copy = _MOUNT_POINT + path
            fill = f"cp -a {path}/. {copy}" if path in _COPIED else f"chmod --reference={path} {copy}"
            machine.sh(f"mkdir -p {path} {copy} && {fill} && mount --bind {copy} {path}")

    def written_bytes(self):
        """Returns the bytes written to the device, including the ext4 journal."""
        fields = Path("/sys/block", os.path.basename(self._device), "stat").read_text().split()
        return int(fields[_SECTORS_WRITTEN]) * _SECTOR_BYTES

    def commit(self):
        """Commits the journal, as ext4 does within 5 s of a change."""
        directory = os.open(self._root, os.O_RDONLY)
        os.fsync(directory)
        os.close(directory)

    def write_back(self):
        """Flushes dirty pages, as Linux does after 30 s."""
        sandbox.run("sync", "--file-system", self._root)

    def change_times(self):
        """Maps each path on the machine to its ctime."""
        times = {}
        for directory, _, files in os.walk(self._root):
            for path in (f"{directory}/", *(f"{directory}/{file}" for file in files)):
                with contextlib.suppress(FileNotFoundError):
                    times[path.removeprefix(self._root)] = os.lstat(path).st_ctime_ns
        return times


def changed_paths(before, after):
    """Compares two results of change_times(). Created and deleted files count under their directory."""
    changed = {path for path, time in after.items() if before.get(path, time) != time}
    parents = {f"{os.path.dirname(path)}/" for path in changed if not path.endswith("/")}
    return collections.Counter(changed - parents)
