# SPDX-License-Identifier: GPL-3.0-or-later
"""delay_line.py NEAR FAR MS: forwards frames between two new TAP devices with a delay of MS ms.

Replaces tc-netem(8), which some kernels lack. Prints an empty line once the devices exist.
"""

import collections
import contextlib
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x0002, 0x1000
FRAME_BYTES = 2048


def open_tap(name):
    tap = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return tap


def main(near_name, far_name, delay_ms):
    near, far = open_tap(near_name), open_tap(far_name)
    other_end, delay = {near: far, far: near}, float(delay_ms) / 1000
    in_flight = collections.deque()  # (time of arrival, device, frame)
    print(flush=True)
    while True:
        timeout = max(in_flight[0][0] - time.monotonic(), 0) if in_flight else None
        for tap in select.select([near, far], [], [], timeout)[0]:
            in_flight.append((time.monotonic() + delay, other_end[tap], os.read(tap, FRAME_BYTES)))
        while in_flight and in_flight[0][0] <= time.monotonic():
            _, tap, frame = in_flight.popleft()
            with contextlib.suppress(OSError):  # the device is not up yet
                os.write(tap, frame)


if __name__ == "__main__":
    main(*sys.argv[1:])
