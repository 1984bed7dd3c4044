# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak test's outbound mail: a home writes to external recipients through its exits.

Each recipient is out.MESSAGE.INDEX@outside.example, so that the ledger can follow every copy.
"""

import contextlib
import glob
import itertools
import random
import re
import smtplib

from tests.soak.community import HOMES, SENDING_HOME
from tests.soak.record import OutboundCopy
from tests.support import sandbox

_SENDER = f"marta@{HOMES[SENDING_HOME]}"
_BODY = "".join(f"{'.' * (line % 3)}{line:>60}\n" for line in range(200))  # some lines need dot-stuffing


class Outbound:
    """Appends an OutboundCopy to the list `copies` for each recipient."""

    def __init__(self, community, seed, copies):
        self._community, self._copies = community, copies
        self._chance, self._numbers = random.Random(f"outbound {seed}"), itertools.count(1)
        self._seen_files = set()

    def send(self, second):
        """Hands the next message to the home's mail server, unless a fault keeps that from accepting it."""
        number = next(self._numbers)
        (count,) = self._chance.choices((1, 3, 60), (14, 5, 1))
        recipients = [f"out.{number}.{index}@outside.example" for index in range(count)]
        with contextlib.suppress(OSError), self._community[SENDING_HOME].network():
            with smtplib.SMTP("127.0.0.1", 25, "localhost", sandbox.COMMAND_SECONDS) as smtp:
                refused = smtp.sendmail(_SENDER, recipients, f"From: {_SENDER}\nSubject: out\n\n{_BODY}")
                self._copies += [OutboundCopy(each, second) for each in recipients if each not in refused]

    def trace(self):
        """Records the copies that have arrived since the last call."""
        c = self._community
        by_recipient = {copy.recipient: copy for copy in list(self._copies)}
        for path in set(glob.glob(c.external.path("/var/home/*/Maildir/new/*"))) - self._seen_files:
            head, _, body = sandbox.read(path).partition("\n\n")
            recipient = re.search(r"^X-Original-To: (out\..*)", head, re.M)
            if not recipient:
                self._seen_files.add(path)
            elif copy := by_recipient.get(recipient[1]):  # otherwise send() has not recorded it yet
                self._seen_files.add(path)
                copy.clients.append(c.owner_of(re.search(r"^Received: from .*?\[(.*?)\]", head, re.M)[1]))
                copy.is_intact &= body == _BODY
