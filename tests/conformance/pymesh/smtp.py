# SPDX-License-Identifier: GPL-3.0-or-later
"""A minimal SMTP client and server (RFC 5321).

Library servers reply 5xx to anything they don't understand, and library clients send commands before a pin
can be checked. Between members, an error may cause a retry but never a bounce.
"""

import contextlib
import dataclasses
import logging
import re
import socket
from typing import NamedTuple

from . import tls

MESSAGE_BYTES_MAX = 100 * 2**20
LINE_BYTES_MAX = 4096
COMMAND_SECONDS = 120
ERRORS_MAX = 20

_PLAIN = r"[^<>\x00-\x1f]"
_PATH = re.compile(rf"(?:FROM|TO): ?<(?:@[^:<>]*:)?((?:{_PLAIN}|<{_PLAIN}*>)*)>(?: (.*))?", re.IGNORECASE)

log = logging.getLogger("smtp")


def _decode(line):
    return line.decode(errors="surrogateescape").rstrip("\r\n")


def _encode(line):
    return line.encode(errors="surrogateescape") + b"\r\n"


def split_address(address):
    """Returns the local part and the domain, both in lower case."""
    local_part, _, domain = address.lower().rpartition("@")
    return local_part, domain


def mailbox_of(local_part):
    """Returns a local part without its extension."""
    return local_part.partition("+")[0]


class Reply(NamedTuple):
    code: int
    lines: list

    @property
    def is_positive(self):
        return 200 <= self.code < 400

    def __str__(self):
        return f"{self.code} {self.lines[-1]}"


class Client:
    """Methods raise OSError if the connection fails or the server does not speak SMTP."""

    def __init__(self, address, port, source=None):
        self._use(socket.create_connection((address, port), COMMAND_SECONDS, source and (source, 0)))
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def _use(self, connection):
        self._socket, self._stream = connection, connection.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with contextlib.suppress(OSError):
            self.send(b"QUIT\r\n")
        self._stream.close()
        self._socket.close()

    def start_tls(self, own_key=None, server_name=None):
        """Returns the server's pin."""
        self._stream.close()
        secured, pin = tls.connect(self._socket, own_key, server_name)
        self._use(secured)
        return pin

    def send(self, data):
        self._socket.sendall(data)

    def reply(self):
        lines = []
        while match := re.fullmatch(r"(\d{3})([ -]?)(.*)", _decode(self._stream.readline(LINE_BYTES_MAX))):
            lines.append(match[3])
            if match[2] != "-":
                return Reply(int(match[1]), lines)
        raise ConnectionError("no SMTP reply")

    def command(self, *lines):
        """Sends commands until one fails. Returns the last reply."""
        for line in lines:
            self.send(_encode(line))
            if not (reply := self.reply()).is_positive:
                break
        return reply

    def submit(self, sender, recipient, content):
        """Runs a transaction. `content` has lines that end in CRLF. Returns the last reply."""
        parameters = "" if content.isascii() else " BODY=8BITMIME"
        parameters += "" if (sender + recipient).isascii() else " SMTPUTF8"
        reply = self.command(f"MAIL FROM:<{sender}>{parameters}", f"RCPT TO:<{recipient}>", "DATA")
        return self.send_content(content) if reply.code == 354 else reply

    def send_content(self, content):
        """Sends a message after 354. Returns the reply."""
        self.send(re.sub(rb"(?m)^\.", b"..", content) + b".\r\n")
        return self.reply()


@dataclasses.dataclass
class Transaction:
    sender: str
    parameters: str
    recipients: list = dataclasses.field(default_factory=list)


class Server:
    """One session. Subclasses supply the policy and can add do_VERB methods that return a reply."""

    EXTENSIONS = ("PIPELINING", f"SIZE {MESSAGE_BYTES_MAX}", "8BITMIME", "SMTPUTF8", "ENHANCEDSTATUSCODES")

    def __init__(self, connection, host_name):
        connection.settimeout(COMMAND_SECONDS)
        self.connection, self.host_name = connection, host_name
        self.client_address = connection.getpeername()[0]
        self.helo, self.transaction, self._errors = "", None, 0
        self.use(connection)

    def greet(self):
        return f"220 {self.host_name} ESMTP"

    def check_recipient(self, recipient):
        raise NotImplementedError

    def handle_message(self, content):
        """Handles the current transaction's message. `content` is None if the message is too large."""
        raise NotImplementedError

    def use(self, channel):
        self._channel, self._stream = channel, channel.makefile("rb")

    def send_reply(self, reply):
        self._channel.sendall(_encode(reply))

    def run(self):
        with self.connection, contextlib.suppress(ConnectionError, TimeoutError):
            self.send_reply(reply := self.greet())
            while not reply.startswith(("221", "421")):
                verb, _, argument = _decode(self._read_line(LINE_BYTES_MAX)).partition(" ")
                command = getattr(self, f"do_{verb.upper()}", lambda _: self.bad_command())
                if reply := command(argument.strip()):
                    self.send_reply(reply)

    def _read_line(self, bytes_max):
        if not (line := self._stream.readline(bytes_max)).endswith(b"\n"):
            raise ConnectionError("unterminated line")
        return line

    def _read_content(self):
        """Only CRLF "." CRLF ends a message. A bare LF becomes CRLF, and a bare CR a space (SPEC 9.5)."""
        lines, size, follows_crlf = [], 0, True
        while (line := self._read_line(MESSAGE_BYTES_MAX)) != b".\r\n" or not follows_crlf:
            text = line.removeprefix(b".") if follows_crlf else line
            size, follows_crlf = size + len(text), line.endswith(b"\r\n")
            if size <= MESSAGE_BYTES_MAX:
                lines.append(text[:-1].removesuffix(b"\r").replace(b"\r", b" ") + b"\r\n")
        return b"".join(lines) if size <= MESSAGE_BYTES_MAX else None

    def reset(self):
        self.transaction = None

    def bad_command(self):
        """Returns the reply to a command that is unknown, malformed or out of order."""
        self._errors += 1
        return "451 4.5.1 Bad command" if self._errors < ERRORS_MAX else "421 4.7.0 Too many errors"

    def do_EHLO(self, name):
        self.helo = re.sub(r"[^!-~]", "?", name)[:255]
        self.reset()
        *lines, last = self.host_name, *self.EXTENSIONS
        return "".join(f"250-{line}\r\n" for line in lines) + f"250 {last}"

    def do_MAIL(self, argument):
        if self.transaction or not self.helo:
            return self.bad_command()
        if not (path := _PATH.fullmatch(argument)):
            return self.bad_command()
        self.transaction = Transaction(path[1], path[2] or "")
        return "250 2.1.0 Ok"

    def do_RCPT(self, argument):
        if not self.transaction:
            return self.bad_command()
        if not (path := _PATH.fullmatch(argument)):
            return self.bad_command()
        if (reply := self.check_recipient(path[1])).startswith("2"):
            self.transaction.recipients.append(path[1])
        return reply

    def do_DATA(self, _):
        if not self.transaction or not self.transaction.recipients:
            return self.bad_command()
        self.send_reply("354 Go on")
        content = self._read_content()
        try:
            return self.handle_message(content)
        except OSError as error:
            log.error("message not stored: %s", error)
            return "452 4.3.1 Cannot store the message"
        finally:
            self.reset()

    def do_RSET(self, _):
        self.reset()
        return "250 2.0.0 Ok"

    def do_NOOP(self, _):
        return "250 2.0.0 Ok"

    def do_QUIT(self, _):
        return "221 2.0.0 Bye"
