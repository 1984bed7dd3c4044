# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes files atomically and durably."""

import os
import time


def store(directory, data):
    """Adds a file to the Maildir `directory`, which is created if need be."""
    for part in ("tmp", "new", "cur"):
        (directory / part).mkdir(parents=True, exist_ok=True)
    name = f"{time.time_ns()}.{os.urandom(4).hex()}"
    with open(directory / "tmp" / name, "xb") as file:
        file.write(data)
        file.flush()
        os.fsync(file.fileno())
    path = (directory / "tmp" / name).rename(directory / "new" / name)
    descriptor = os.open(path.parent, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)
    return path
