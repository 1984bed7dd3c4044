# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes a scripted exit offer PIPELINING and, like Postfix, hold back its replies until it needs more input.

Each TLS record from the ingress is one group of commands, so a test can count round trips without a clock.
"""

import socketserver

from tests.ingress import rig


def enable(exit, extension="PIPELINING"):
    """Adds to a rig.Server:

    groups   the verbs of each group that it has answered since EHLO, with "." for a message
    release  a function of the socket and the replies to an envelope, which sends them
    """
    exit.RequestHandlerClass, exit.extension, exit.groups = _Handler, extension, []
    exit.release = lambda connection, replies: connection.sendall(replies)
    return exit


class _Handler(socketserver.BaseRequestHandler):
    def setup(self):
        self.dialogue = rig.Dialogue(self.client_address[0], self.request)
        self.server.dialogues.append(self.dialogue)
        self.has_sender = self.has_recipient = False
        self.message = None

    def finish(self):
        self.request.close()

    def scripted(self, line, default):
        replies = self.server.replies.items()
        return next((reply for start, reply in replies if line.startswith(start)), default)

    def answer(self, line):
        self.dialogue.commands.append(line)
        if line.startswith("MAIL"):
            reply = self.scripted(line, "250 Ok")
            self.has_sender, self.has_recipient = reply.startswith("2"), False
        elif line.startswith("RCPT"):
            reply = self.scripted(line, f"250 {line[8:]}") if self.has_sender else "503 Need MAIL"
            self.has_recipient |= reply.startswith("2")
        elif line == "DATA":
            reply = self.scripted(line, "354 Go on" if self.has_recipient else "554 No valid recipients")
            self.message = b"" if reply.startswith("354") else None
        else:
            raise ConnectionAbortedError
        return reply

    def exchange(self, reply, expected):
        self.request.sendall(reply)
        assert self.request.recv(16384) == expected

    def handle(self):
        self.exchange(b"220 exit.test\r\n", b"EHLO ingress.invalid\r\n")
        self.exchange(b"250-exit.test\r\n250-PIPELINING\r\n250 STARTTLS\r\n", b"STARTTLS\r\n")
        self.request.sendall(b"220 Go on\r\n250 Not protected by TLS\r\n")
        self.request = self.server.tls.wrap_socket(self.request, server_side=True)
        assert self.request.recv(16384) == b"EHLO ingress.invalid\r\n"
        self.request.sendall(f"250-exit.test\r\n250 {self.server.extension}\r\n".encode())
        while record := self.request.recv(16384):
            if self.message is None:
                lines = record.decode().splitlines()
                replies = "".join(f"{self.answer(line)}\r\n" for line in lines)
                self.server.groups.append([line[:4] for line in lines])
                self.server.release(self.request, replies.encode())
                continue
            self.message += record
            if self.message.endswith(b"\r\n.\r\n"):
                self.dialogue.messages.append(self.message.removesuffix(b".\r\n"))
                self.server.groups.append(["."])
                self.message = None
                self.request.sendall(b"250 Queued\r\n")
