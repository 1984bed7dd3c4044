# SPDX-License-Identifier: GPL-3.0-or-later
"""The relay's process limits, computed from /proc/meminfo and cgroup memory limits."""

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE

pytestmark = pytest.mark.namespaces(seconds=1)

MIB = 1 << 20
UNIT = "0::/system.slice/relay.service"
V1 = "5:cpu:/other\n4:hugetlb,memory:/docker/a:b\n0::/"
V1_UNLIMITED = 9223372036854771712


@pytest.mark.parametrize(
    "total_mib, cgroup, limits, sessions",
    [
        (4096, UNIT, {"system.slice/relay.service/memory.max": "max"}, 100),
        (470, UNIT, {"system.slice/memory.max": 4096 * MIB}, 58),
        (470, None, {}, 58),
        (4096, UNIT, {"system.slice/relay.service/memory.max": 400 * MIB}, 50),
        (4096, UNIT, {"system.slice/relay.service/memory.max": 400 * MIB, "memory.max": 200 * MIB}, 25),
        (4096, UNIT, {"user.slice/memory.max": 200 * MIB}, 100),
        (4096, "0::/", {"memory.max": 32 * MIB}, 10),
        (4096, V1, {"memory/memory.limit_in_bytes": 400 * MIB}, 50),
        (4096, V1, {"memory/docker/a:b/memory.limit_in_bytes": V1_UNLIMITED}, 100),
    ],
)
def test_session_limit_follows_lowest_memory_limit(tmp_path, total_mib, cgroup, limits, sessions):
    assert compute("session_limit", tmp_path, total_mib, cgroup, limits) == sessions


@pytest.mark.parametrize(
    "total_mib, limit_mib, deliveries", [(64, 64, 4), (960, 4096, 20), (4096, 480, 10), (8192, 8192, 100)]
)
def test_delivery_limit_follows_lowest_memory_limit(tmp_path, total_mib, limit_mib, deliveries):
    assert compute("delivery_limit", tmp_path, total_mib, UNIT, {"memory.max": limit_mib * MIB}) == deliveries


def compute(function, tmp_path, total_mib, cgroup, limits):
    sandbox.write(f"{tmp_path}/proc/meminfo", f"MemTotal:  {total_mib * 1024} kB\nMemFree: 1 kB\n")
    if cgroup:
        sandbox.write(f"{tmp_path}/proc/7/cgroup", f"{cgroup}\n")
    (tmp_path / "sys").mkdir()
    for name, limit in limits.items():
        sandbox.write(f"{tmp_path}/sys/fs/cgroup/{name}", f"{limit}\n")
    script = 'mount --bind "$1/sys" /sys; mount --bind "$1/proc" /proc; . "$2"; "$3" 7'
    library = SOURCE / "cli/scripts/instance/memory.sh"
    done = sandbox.run("unshare", "--mount", "sh", "-euc", script, "-", tmp_path, library, function)
    return int(done.stdout)
