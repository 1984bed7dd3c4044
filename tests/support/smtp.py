# SPDX-License-Identifier: GPL-3.0-or-later
"""An SMTP client that, unlike smtplib, sends commands verbatim even if they are malformed.

All functions accept Session's keyword arguments.
"""

import contextlib
import socket
import ssl

HELO_NAME = "sender.example"
SENDER = f"x@{HELO_NAME}"
REPLY_SECONDS = 60


def connect(to, source=None, port=25, machine=None):
    """Returns a socket, without waiting for the greeting."""
    with machine.network() if machine else contextlib.nullcontext():
        return socket.create_connection((to, port), REPLY_SECONDS, source and (source, 0))


class Session:
    """One connection to `to`, from the address `source`, or from the network of the Machine `machine`.

    A reply is a string with all its lines, and empty if the server has closed the connection.
    """

    def __init__(self, to, source=None, port=25, machine=None):
        self._socket = connect(to, source, port, machine)
        self._stream = self._socket.makefile("rb")
        self.greeting = self._read_reply()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._stream.close()
        self._socket.close()

    def _read_reply(self):
        lines = [self._stream.readline()]
        while lines[-1][3:4] == b"-":
            lines.append(self._stream.readline())
        return b"".join(lines).decode(errors="replace").strip()

    def command(self, line):
        """Sends a line, and returns the reply."""
        self._socket.sendall(line.encode() + b"\r\n")
        return self._read_reply()

    def pipeline(self, *lines):
        """Sends the lines at once, and returns their replies."""
        self._socket.sendall("".join(f"{line}\r\n" for line in lines).encode())
        return [self._read_reply() for _ in lines]

    def start_tls(self):
        """Runs STARTTLS, accepting any certificate as MTAs do. The caller must send EHLO next."""
        reply = self.command("STARTTLS")
        assert reply.startswith("220"), reply
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        self._stream.close()
        self._socket = context.wrap_socket(self._socket)
        self._stream = self._socket.makefile("rb")

    def submit(self, recipient, body="x", sender=SENDER, subject="x"):
        """Runs one transaction, after EHLO. Returns the first negative reply, or else the final one."""
        return self.submit_text(sender, recipient, f"Subject: {subject}\r\n\r\n{body}\r\n")

    def submit_text(self, sender, recipient, text):
        """Like submit(), for a whole message whose lines end in CRLF."""
        for line in (f"MAIL FROM:<{sender}>", f"RCPT TO:<{recipient}>", "DATA", f"{text}."):
            reply = self.command(line)
            if not reply.startswith(("2", "3")):
                with contextlib.suppress(OSError):
                    self.command("RSET")
                break
        return reply


def converse(*commands, **connection):
    """Returns the greeting, followed by the reply to each command."""
    with Session(**connection) as session:
        return [session.greeting, *map(session.command, commands)]


def rcpt(recipient, sender="", **connection):
    """Returns the reply to RCPT TO. Sends no message."""
    commands = f"EHLO {HELO_NAME}", f"MAIL FROM:<{sender}>", f"RCPT TO:<{recipient}>"
    return converse(*commands, **connection)[-1]


def send(recipient, body="x", sender=SENDER, **connection):
    """Sends a message, and fails unless the server accepts it."""
    with Session(**connection) as session:
        session.command(f"EHLO {HELO_NAME}")
        reply = session.submit(recipient, body, sender)
    assert reply.startswith("250"), reply
