# SPDX-License-Identifier: GPL-3.0-or-later
"""A machine outside the community. It sends junk, and its mail server gets addresses that a relay vacates."""

import contextlib
import smtplib

from tests.e2e import homes
from tests.mta import fake_smtp
from tests.support.machine import Machine
from tests.support.world import add_address, attach

ADDRESS = "203.0.113.7"
REFUSAL = "554 5.7.1 This address was reassigned"
REFUSED_SENDER, DEFERRED_SENDER = "junk@outside.example", "later@outside.example"
_SMTP_SECONDS = 20


class Outsider:
    def __init__(self):
        self.addresses = frozenset()  # addresses taken over from relays
        self._machine = Machine("outsider", "junk.outside.example")
        attach(self._machine, "wan", ADDRESS)
        with self._machine.network():
            server = fake_smtp.Server("0.0.0.0", certificate=fake_smtp.Certificate("outsider"))
        server.replies["RCPT"] = REFUSAL

    def take(self, address):
        add_address(self._machine, "wan", address)
        self.addresses |= {address}

    def give_up(self, address):
        if address in self.addresses:
            self.addresses -= {address}
            self._machine.sh(f"ip address delete {address}/24 dev wan")

    def send_junk(self, address, sender, recipient):
        """Tries once, as a bot does. Returns the code of the verdict, or None if there was none."""
        text = f"From: {sender}\nTo: {recipient}\nSubject: junk\n\n{homes.GTUBE}\n"
        with self._machine.network(), contextlib.suppress(OSError):
            with contextlib.closing(smtplib.SMTP(address, 25, self._machine.host, _SMTP_SECONDS)) as smtp:
                smtp.ehlo()
                if smtp.mail(sender)[0] == 250:
                    code, _ = smtp.rcpt(recipient)
                    return smtp.data(text)[0] if code == 250 else code
        return None
