# SPDX-License-Identifier: GPL-3.0-or-later
"""A member's disk, which holds its queues, its mailboxes and our state. It can fill up, and lose power."""

import fcntl
import os
import struct

from tests.support import sandbox

_MOUNT_POINT, _SIZE = "/var/disk", "4G"
_BALLAST, _UNSYNCED = f"{_MOUNT_POINT}/ballast", f"{_MOUNT_POINT}/unsynced"
_MARGIN_BYTES = 8 * 2**20  # allows for concurrent writes while the disk is being filled
_PATHS = ("/var/spool", "/var/home", "/var/lib/meshd", "/var/lib/meshd-ingress", "/var/lib/meshd-relay")
_EXT4_IOC_SHUTDOWN, _EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2


def _mount(machine, arguments):
    """Mounts the disk, and binds its directories to _PATHS. A new disk first gets a copy of those."""
    machine.sh(
        f"set -e; mkdir -p {_MOUNT_POINT}; mount {arguments} {_MOUNT_POINT}; "
        f"for path in {' '.join(_PATHS)}; do copy={_MOUNT_POINT}/${{path##*/}}; "
        "mkdir -p $path; [ -d $copy ] || cp -a $path $copy; mount --bind $copy $path; done"
    )


class MemoryDisk:
    """A tmpfs. Needs no loop device, which containers lack."""

    def __init__(self, machine):
        self._machine = machine
        _mount(machine, f"-t tmpfs -o size={_SIZE},mode=755 disk")

    def fill(self):
        usage = os.statvfs(self._machine.path(_MOUNT_POINT))
        size = (usage.f_blocks - usage.f_bfree) * usage.f_frsize + _MARGIN_BYTES
        self._machine.sh(f"mount -o remount,size={size} {_MOUNT_POINT} && ! cat /dev/zero >{_BALLAST}")

    def make_room(self):
        self._machine.sh(f"rm {_BALLAST} && mount -o remount,size={_SIZE} {_MOUNT_POINT}")

    def lose_power(self):
        """Loses nothing."""


class Ext4Disk:
    """ext4 on a loop device, with the workaround for programs that rename without fsync turned off."""

    def __init__(self, machine):
        self._machine, self._file = machine, f"{machine.directory}/disk"
        self._arguments = f"-o loop,noauto_da_alloc,noinit_itable {self._file}"
        sandbox.run("mkfs.ext4", "-q", "-m", "0", self._file, _SIZE)
        _mount(machine, self._arguments)

    def fill(self):
        usage = os.statvfs(self._machine.path(_MOUNT_POINT))
        size = usage.f_bavail * usage.f_frsize - _MARGIN_BYTES
        self._machine.sh(f"fallocate -l {size} {_BALLAST} && ! cat /dev/zero >>{_BALLAST}")

    def make_room(self):
        self._machine.sh(f"rm {_BALLAST}")

    def lose_power(self):
        """Discards unsynced data and remounts the disk. Kill the machine's processes first."""
        self._machine.write(_UNSYNCED, "never synced")
        directory = os.open(self._machine.path(_MOUNT_POINT), os.O_RDONLY)
        try:
            fcntl.ioctl(directory, _EXT4_IOC_SHUTDOWN, struct.pack("I", _EXT4_GOING_FLAGS_NOLOGFLUSH))
        finally:
            os.close(directory)
        self._machine.run("umount", "--lazy", *_PATHS, _MOUNT_POINT)
        sandbox.wait_until("the disk is unused", lambda: not sandbox.run("losetup", "-j", self._file).stdout)
        _mount(self._machine, self._arguments)
        assert "never synced" not in self._machine.run(
            "cat", _UNSYNCED, check=False
        ), "unsynced data survived"
