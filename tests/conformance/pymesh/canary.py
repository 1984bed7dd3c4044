# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends canaries: real messages that test whether a relay delivers a member's mail (SPEC 11.4, 11.5)."""

import email.utils
import re

from . import smtp

LOCAL_PART, QUEUED_LOCAL_PART, PROBE_LOCAL_PART = "mesh-canary", "mesh-canary+queue", "mesh-probe"
LOCAL_PARTS = (LOCAL_PART, QUEUED_LOCAL_PART)
TOKEN_BYTES = 16


def content_of(token, domain):
    lines = (
        f"From: <{LOCAL_PART}@correomesh.invalid>",
        f"To: <{LOCAL_PART}@{domain}>",
        "Subject: mesh-canary",
        f"Date: {email.utils.formatdate()}",
        f"Message-ID: {email.utils.make_msgid(domain='correomesh.invalid')}",
        "",
        f"mesh-canary {token.hex()}",
    )
    return "".join(f"{line}\r\n" for line in lines).encode()


def token_in(content):
    """Returns the token of a canary, or None."""
    match = re.search(rb"^mesh-canary ([0-9a-f]{32})", content[: 32 * 1024], re.MULTILINE)
    return match and bytes.fromhex(match[1].decode())


def send(address, source, mx_pins, mx_host, recipient, token):
    """Sends a canary to the relay at the VPN address `address`. Returns the last reply, or the error."""
    try:
        with smtp.Client(address, 25, source) as client:
            client.reply()
            reply = client.command(f"EHLO {mx_host}", "STARTTLS")
            if not reply.is_positive or client.start_tls(None, mx_host) not in mx_pins:
                return "no pinned key"
            client.command(f"EHLO {mx_host}")
            return str(client.submit("", recipient, content_of(token, recipient.partition("@")[2])))
    except OSError as error:
        return str(error)
