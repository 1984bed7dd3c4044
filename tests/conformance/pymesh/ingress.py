# SPDX-License-Identifier: GPL-3.0-or-later
"""Receives mail from the home's relays (SPEC 9) and delivers it to per-user Maildirs."""

import email.utils
import logging
import re

from . import canary, maildir, smtp, tls

RECIPIENTS_MAX = 100

OK = "250 2.0.0 Ok"
NO_SUCH_RECIPIENT = "550 5.1.1 No such recipient"
NOT_ADMITTED = "421 4.4.1 Not a relay of this home"

log = logging.getLogger("ingress")


def _parse_attributes(words):
    """Returns {NAME: value} for the words NAME=value. Values are xtext (RFC 3461)."""
    pairs = (word.partition("=") for word in words)
    return {
        name.upper(): re.sub(r"[^!-~]", "?", re.sub(r"\+([0-9A-F]{2})", lambda m: chr(int(m[1], 16)), value))
        for name, _, value in pairs
    }


def _is_canary(recipient):
    return smtp.split_address(recipient)[0] in canary.LOCAL_PARTS


class Ingress(smtp.Server):
    """One connection from a relay."""

    EXTENSIONS = (*smtp.Server.EXTENSIONS, "XFORWARD ADDR HELO IDENT")

    def __init__(self, connection, home):
        super().__init__(connection, home.host_name)
        self._home, self._pin, self._forwarded = home, None, {}

    def greet(self):
        secured = tls.Accepted(self.connection, self._home.tls_key, asks_for_certificate=True)
        self.use(secured)
        self._pin = secured.pin
        if not self._relay():
            raise ConnectionError("dropped without a greeting")
        return super().greet()

    def _relay(self):
        """Returns the relay's key, if it is still admitted (SPEC 9.1)."""
        return self._home.admitted_relay(self._pin, self.client_address)

    # --- the original client (SPEC 9.3) ---

    def do_XFORWARD(self, argument):
        if self.transaction:
            return self.bad_command()
        self._forwarded.update(_parse_attributes(argument.split()))
        return OK

    def reset(self):
        super().reset()
        self._forwarded = {}

    # --- verdicts (SPEC 9.2, 9.6, 11.4) ---

    def do_NOOP(self, _):
        return OK if self._relay() else NOT_ADMITTED

    def _user_of(self, recipient):
        """Returns the owner of the recipient's mailbox, or None."""
        local_part, domain = smtp.split_address(recipient)
        user = smtp.mailbox_of(local_part)
        return user if domain in self._home.domains and user in self._home.users else None

    def check_recipient(self, recipient):
        _, domain = smtp.split_address(recipient)
        earlier = self.transaction.recipients
        if not self._relay():
            return NOT_ADMITTED
        if domain not in self._home.domains:
            return "451 4.1.2 Not a domain of this home"
        if len(earlier) >= (1 if any(map(_is_canary, [recipient, *earlier])) else RECIPIENTS_MAX):
            return "452 4.5.3 Too many recipients"
        is_live = self._forwarded.get("SOURCE", "").upper() == "LIVE"
        return OK if self._user_of(recipient) or _is_canary(recipient) or not is_live else NO_SUCH_RECIPIENT

    def handle_message(self, content):
        if not (relay := self._relay()):
            return NOT_ADMITTED
        for recipient in self.transaction.recipients:
            if _is_canary(recipient):
                self._home.canary_arrived(relay, canary.token_in(content or b""))
            elif content is not None and (user := self._user_of(recipient)):
                self._store(self._home.mailboxes / user / "Maildir", recipient, content)
            else:  # A bounce would go to an address that may be forged.
                self._store(self._home.quarantine, recipient, content or b"")
        return OK

    def _store(self, directory, recipient, content):
        client = self._forwarded
        trace = (
            f"Return-Path: <{self.transaction.sender}>\r\n"
            f"Received: from {client.get('HELO', 'unknown')} ([{client.get('ADDR', 'unknown')}])\r\n"
            f"\tby {self.host_name} (pymesh) via [{self.client_address}]\r\n"
            f"\tfor <{recipient}>; {email.utils.formatdate()}\r\n"
        )
        maildir.store(directory, (trace.encode(errors="surrogateescape") + content).replace(b"\r\n", b"\n"))
        log.info("message for %r stored in %s", recipient, directory)
