# SPDX-License-Identifier: GPL-3.0-or-later
"""story_test.py BUILD [VPN]: the story with real servers, as a test (TAP). VPN: tinc, or bridge, which is faster. When a step
fails, everything that helps is printed, and the story ends."""

import contextlib
import os
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e import machine, story  # noqa: E402
from tests.e2e.community import Community  # noqa: E402


def main(steps, build, vpn="tinc"):
    if os.getuid() != 0:
        print("1..0 # SKIP it needs root")
        return 0
    machine.enter()
    community, status = Community(build, vpn), 0
    for number, step in enumerate(steps, 1):
        start = time.monotonic()
        try:
            step(community)
        except Exception as error:
            status = 1
            print(f"not ok {number} {step.__name__}", flush=True)
            with contextlib.redirect_stdout(sys.stderr):
                print(f"{type(error).__name__}: {error}")
                community.explain()
            break
        print(f"ok {number} {step.__name__}\n# {time.monotonic() - start:.0f} s", flush=True)
    print(f"1..{number}")
    return status


if __name__ == "__main__":
    sys.exit(main(story.STEPS + story.SLOW_STEPS, *sys.argv[1:]))
