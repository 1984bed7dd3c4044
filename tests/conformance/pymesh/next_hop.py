# SPDX-License-Identifier: GPL-3.0-or-later
"""The relay's side of a session with a friend's ingress (SPEC 8.10, 9.2, 9.3)."""

import contextlib
import re
from typing import NamedTuple

from . import smtp, tls
from .ingress import PROBE_HELO


def _xtext(value):
    return re.sub(r"[^!-*,-<>-~]", lambda match: f"+{ord(match[0]):02X}", value)


class NextHop(NamedTuple):
    """`address` is from the friend's key line, never from its card: that could name any host.

    Methods return the home's smtp.Reply, or raise OSError if there is no session with it.
    """

    address: str
    port: int
    pins: tuple
    own_address: str
    own_key: tls.Key

    @contextlib.contextmanager
    def session(self, helo):
        """Yields an smtp.Client. Nothing is heard or said before the home has shown a pinned key."""
        with smtp.Client(self.address, self.port, self.own_address) as client:
            if client.start_tls(self.own_key) not in self.pins:
                raise ConnectionError("the home shows no pinned key")
            if not (reply := client.reply()).is_positive or not client.command(f"EHLO {helo}").is_positive:
                raise ConnectionError(f"the home greets with {reply}")
            yield client

    def probe(self, recipient):
        with self.session(PROBE_HELO) as client:
            mail = "MAIL FROM:<>" + ("" if recipient.isascii() else " SMTPUTF8")
            return client.command(mail, f"RCPT TO:<{recipient}>")

    def deliver(self, helo, envelope, content):
        address = f"IPv6:{envelope.client}" if ":" in envelope.client else envelope.client
        with self.session(helo) as client:
            reply = client.command(f"XFORWARD ADDR={address} HELO={_xtext(envelope.helo)}")
            return client.submit(envelope.sender, envelope.recipient, content) if reply.is_positive else reply
