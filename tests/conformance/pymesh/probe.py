# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests whether a relay's address is reachable from the Internet (SPEC 11.1 to 11.3)."""

import enum
from typing import NamedTuple

from . import canary, names, smtp

SILENCE_SECONDS = 30


class Reach(enum.Enum):
    """The state of an address. The outcome of one probe is REACHED, WRONG_HOST or SILENT."""

    UNPROBED, REACHED, SILENT, WRONG_HOST = range(4)


def probe(address, card, pool, own_name):
    """Probes the relay that has this card. Returns the outcome."""
    host, pin = names.host_name(card.name, card.key, pool), None
    try:
        with smtp.Client(address, 25) as client:
            reply = client.reply()
            if reply.is_positive:
                reply = client.command(f"EHLO {own_name}")
            if reply.is_positive:
                if "STARTTLS" in map(str.upper, reply.lines) and client.command("STARTTLS").is_positive:
                    pin = client.start_tls(None, host)
                    client.command(f"EHLO {own_name}")
                reply = client.command("MAIL FROM:<>")
            if reply.is_positive:
                reply = client.command(f"RCPT TO:<{canary.PROBE_LOCAL_PART}@{host}>")
                if names.key_text(card.key) in " ".join(reply.lines):
                    return Reach.REACHED if pin in card.mx_pins else Reach.SILENT
    except OSError:
        return Reach.SILENT
    return Reach.SILENT if reply.code // 100 == 4 else Reach.WRONG_HOST


class State(NamedTuple):
    """Accumulated probe results for one address."""

    reach: Reach = Reach.UNPROBED
    silent_since: float | None = None

    def after(self, outcome, is_dynamic, now):
        """Returns the next state."""
        if outcome is not Reach.SILENT:
            return State(outcome)
        since = now if self.silent_since is None else self.silent_since
        is_patient = self.reach is Reach.REACHED and not is_dynamic and now < since + SILENCE_SECONDS
        return State(self.reach if is_patient or self.reach is Reach.WRONG_HOST else Reach.SILENT, since)
