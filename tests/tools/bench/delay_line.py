# SPDX-License-Identifier: GPL-3.0-or-later
"""delay_line.py NEAR FAR MS MBIT: forwards frames between two new TAP devices, like a link with a delay of
MS ms and a rate of MBIT Mbit/s in each direction.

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
QUEUE_SECONDS = 0.05  # a frame that would wait longer for its turn is dropped


def open_tap(name):
    tap = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return tap


class Direction:
    def __init__(self, destination, delay_ms, mbit):
        self._destination, self._delay, self._bytes_per_second = destination, delay_ms / 1000, mbit * 1e6 / 8
        self._busy_until = 0
        self.in_flight = collections.deque()  # (time of arrival, frame)

    def accept(self, frame):
        now = time.monotonic()
        if self._busy_until < now + QUEUE_SECONDS:
            self._busy_until = max(self._busy_until, now) + len(frame) / self._bytes_per_second
            self.in_flight.append((self._busy_until + self._delay, frame))

    def deliver(self):
        while self.in_flight and self.in_flight[0][0] <= time.monotonic():
            with contextlib.suppress(OSError):  # the device is not up yet
                os.write(self._destination, self.in_flight.popleft()[1])


def main(near_name, far_name, delay_ms, mbit):
    near, far = open_tap(near_name), open_tap(far_name)
    link = float(delay_ms), float(mbit)
    directions = {near: Direction(far, *link), far: Direction(near, *link)}  # by source
    print(flush=True)
    while True:
        arrivals = [each.in_flight[0][0] for each in directions.values() if each.in_flight]
        timeout = max(min(arrivals) - time.monotonic(), 0) if arrivals else None
        for tap in select.select([near, far], [], [], timeout)[0]:
            directions[tap].accept(os.read(tap, FRAME_BYTES))
        for direction in directions.values():
            direction.deliver()


if __name__ == "__main__":
    main(*sys.argv[1:])
