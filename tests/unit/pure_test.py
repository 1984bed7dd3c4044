# SPDX-License-Identifier: GPL-3.0-or-later
"""pure_test.py SOURCE_ROOT LIBPROTO_A: the core is pure, and its rooms stand in an order."""

import pathlib
import re
import subprocess
import sys

# Each room includes only itself and those before it.
ROOMS = ["util", "types", "wire", "", "membership", "peer", "mta", "relay", "pool", "announce", "health", "core"]
# All that the core wants of others: memory, text, addresses as text, and libsodium without its chance.
PURE = re.compile(r"""_GLOBAL_OFFSET_TABLE_|__stack_chk_fail|malloc|calloc|realloc|free|qsort|tsearch|tdelete|bcmp|(__)?mem(chr|cmp|cpy|mem|move|set)(_chk)?
    |(__)?str(case|c|n|r|s)?[a-z]+(_chk)?|(__)?v?snprintf(_chk)?|inet_[np]to[np]|ntoh[ls]|(__isoc(99|23)_)?(sscanf|strtoul)
    |sodium_(memzero|increment|bin2hex|hex2bin)|crypto_(?!.*(keypair|keygen|random|seal))\w+|__(asan|ubsan|sanitizer)_\w+""", re.X)
LAST_WORDS = {"_Exit", "abort", "stderr", "fprintf", "__fprintf_chk", "fwrite"}  # of a broken invariant


def impure(library):
    wants, has = set(), set()
    for row in subprocess.run(["nm", library], check=True, capture_output=True, text=True).stdout.splitlines():
        fields = row.split()
        if len(fields) > 1:
            (wants if fields[-2] in "Uw" else has).add(fields[-1])
    assert len(has) > 100, "nm found nothing"
    return sorted(name for name in wants - has - LAST_WORDS if not PURE.fullmatch(name))


def layer_of(path):
    return path.parent.name if path.parent.name != "proto" else "core" if path.name.startswith("core") else ""


def disorder(root):
    for path in sorted((root / "proto").rglob("*.[ch]")):
        room = layer_of(path)
        for include in re.findall(r'#include "([^"]+)"', path.read_text(encoding="utf-8")):
            folder = layer_of(pathlib.Path(include))
            if not include.startswith("proto/") or ROOMS.index(folder) > ROOMS.index(room):
                yield f"{path.relative_to(root)} includes {include}"


print("1..3")
faults = [("the core has no clock, file, socket or chance", impure(sys.argv[2])),
          ("clocks, files, sockets and chance would be found", [name for name in ("time", "open", "socket", "getrandom", "randombytes_buf") if PURE.fullmatch(name)]),
          ("a room includes only those before it", list(disorder(pathlib.Path(sys.argv[1]))))]
for number, (name, found) in enumerate(faults, 1):
    print("not ok" if found else "ok", number, "-", name, *(f"\n# {fault}" for fault in found))
sys.exit(any(found for _, found in faults))
