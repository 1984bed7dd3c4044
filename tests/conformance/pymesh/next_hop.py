# SPDX-License-Identifier: GPL-3.0-or-later
"""The relay's side of a session with a friend's ingress (SPEC 8.8, 8.9, 9.2, 9.3)."""

import contextlib
import re
from typing import NamedTuple

from . import names, smtp, tls

DUMMY_ADDRESS = "192.0.0.8"
HEADER_MARGIN = 4096

_size_limits = {}  # home address -> SIZE last announced by its ingress


class HomeDown(OSError):
    """The home is unreachable, did not present a pinned key, or replied 421."""


def _xtext(value):
    return re.sub(r"[^!-*,-<>-~]", lambda match: f"+{ord(match[0]):02X}", value)


def _xforward(address, helo):
    return f"XFORWARD ADDR={'IPv6:' * (':' in address)}{address} HELO={_xtext(helo)}"


def forwarded_address(address, next_hop):
    """Returns the client address to send in XFORWARD (SPEC 9.3). This relay has no containers."""
    is_known = address in (next_hop.address, next_hop.own_address)
    return DUMMY_ADDRESS if names.is_private(address) and not is_known else address


class NextHop(NamedTuple):
    """`address` comes from the friend's key line, never from its card, which could point to any host.

    Methods return the home's smtp.Reply, or raise OSError if the session fails.
    """

    address: str
    port: int
    pins: tuple
    own_address: str
    own_key: tls.Key

    @contextlib.contextmanager
    def session(self, helo):
        """Yields an smtp.Client. No SMTP is exchanged until the home has presented a pinned key."""
        with contextlib.ExitStack() as stack:
            try:
                client = stack.enter_context(smtp.Client(self.address, self.port, self.own_address))
                pin = client.start_tls(self.own_key)
            except OSError as error:
                raise HomeDown(str(error)) from error
            if pin not in self.pins:
                raise HomeDown("the home did not present a pinned key")
            if (reply := client.reply()).is_positive:
                reply = client.command(f"EHLO {helo}")
            if not reply.is_positive:
                raise (HomeDown if reply.code == 421 else ConnectionError)(f"the home greets with {reply}")
            for line in reply.lines[1:]:
                if size := re.fullmatch(r"SIZE ([1-9][0-9]*)", line, re.IGNORECASE):
                    _size_limits[self.address] = int(size[1])
            yield client

    def fits(self, size):
        """Returns whether a message of `size` bytes may be queued (SPEC 8.9)."""
        return size + HEADER_MARGIN <= _size_limits.get(self.address, smtp.MESSAGE_BYTES_MAX)

    def probe(self, helo):
        with self.session(helo) as client:
            return client.command("NOOP")

    def deliver(self, helo, envelope, content):
        with self.session(helo) as client:
            reply = client.command(_xforward(forwarded_address(envelope.client, self), envelope.helo))
            return client.submit(envelope.sender, envelope.recipient, content) if reply.is_positive else reply


class LiveTransaction:
    """Mirrors an MxSession's transaction to a home. Methods return an smtp.Reply, or None if the home is
    down.
    """

    def __init__(self, next_hop, mx):
        self._stack, self._client = contextlib.ExitStack(), None
        self._has_ended, self._last = False, None
        client = forwarded_address(mx.client_address, next_hop)
        origin = f"{_xforward(client, mx.helo)} SOURCE=LIVE PROTO={mx.protocol}"
        mail = f"MAIL FROM:<{mx.transaction.sender}> {mx.transaction.parameters}".rstrip()

        def begin():
            self._client = self._stack.enter_context(next_hop.session(mx.host_name))
            if not (reply := self._client.command(origin, mail)).is_positive:
                raise ConnectionError(f"the home answers {reply}")
            return reply

        self._run(begin)

    def _run(self, step):
        """Runs a step, or repeats the last result if the session has ended."""
        if not self._has_ended:
            try:
                self._last = step()
                if self._last.code == 421:
                    raise HomeDown(str(self._last))
            except OSError as error:
                self._has_ended = True
                self._last = None if isinstance(error, HomeDown) else smtp.Reply(451, ["4.4.2 No answer"])
        return self._last

    def add_recipient(self, recipient):
        return self._run(lambda: self._client.command(f"RCPT TO:<{recipient}>"))

    def send(self, content):
        reply = self._run(lambda: self._client.command("DATA"))
        return self._run(lambda: self._client.send_content(content)) if reply and reply.code == 354 else reply

    def close(self):
        self._stack.close()
