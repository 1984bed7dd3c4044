# SPDX-License-Identifier: GPL-3.0-or-later
"""The relay's queue: a file for each recipient, with a line of JSON before the message."""

import json
import threading
from typing import NamedTuple

from . import maildir, smtp


class Envelope(NamedTuple):
    sender: str
    recipient: str
    client: str
    helo: str
    arrival: int  # seconds since 1970
    size: int

    @property
    def domain(self):
        return smtp.split_address(self.recipient)[1]


class Spool:
    def __init__(self, directory):
        self._directory, self._lock, self._envelopes = directory, threading.Lock(), {}
        for path in sorted(directory.glob("new/*")):
            with open(path, "rb") as file:
                self._envelopes[path] = Envelope(*json.loads(file.readline()))

    def add(self, envelope, content):
        path = maildir.store(self._directory, json.dumps(envelope).encode() + b"\n" + content)
        with self._lock:
            self._envelopes[path] = envelope

    def envelopes(self):
        """Returns {path: Envelope}, the oldest first."""
        with self._lock:
            return dict(self._envelopes)

    @staticmethod
    def content(path):
        return path.read_bytes().partition(b"\n")[2]

    def remove(self, path):
        with self._lock:
            del self._envelopes[path]
        path.unlink()
