# SPDX-License-Identifier: GPL-3.0-or-later
"""A friend's home, as a relay meets it: an SMTP server that knows some users, may speak TLS, and keeps every command
and message. What it refuses, and in which words, is the test's to say."""
import socket
import socketserver
import ssl
import subprocess
import threading


class Certificate:
    """A key with a certificate that nobody has signed but itself; SHA-256 of both, as a head names them. `renews`: an
    older one, whose key stays."""

    def __init__(self, path, renews=None):
        self.key, self.cert = renews.key if renews else path + ".key", path + ".pem"
        if not renews:
            self._run("openssl", "genrsa", "-out", self.key, "2048")
        self._run("openssl", "req", "-x509", "-key", self.key, "-days", "30", "-subj", "/CN=home", "-out", self.cert)
        public = self._run("openssl", "x509", "-in", self.cert, "-noout", "-pubkey")
        self.key_digest = self._digest(self._run("openssl", "pkey", "-pubin", "-outform", "DER", input=public))
        self.cert_digest = self._digest(self._run("openssl", "x509", "-in", self.cert, "-outform", "DER"))

    def _digest(self, der):
        return self._run("openssl", "dgst", "-sha256", "-r", input=der).split()[0].decode()

    @staticmethod
    def _run(*argv, input=None):
        return subprocess.run(argv, input=input, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, check=True).stdout


class Message:
    def __init__(self, sender, recipients, text, tls):
        self.sender, self.recipients, self.text, self.tls = sender, recipients, text, tls


class Home(socketserver.ThreadingTCPServer):
    """answers: {b"RCPT": b"450 ..."}: what it says instead of 250 to a command, where it knows the recipient."""
    allow_reuse_address = daemon_threads = True

    class Session(socketserver.BaseRequestHandler):
        def handle(self):
            self.stream, self.tls = self.request.makefile("rb"), False
            self._say(b"220 home ESMTP")
            while True:
                line = self.stream.readline().strip()
                if not line:
                    return
                self.server.commands.append(line.decode("utf-8"))
                verb = line[:4].upper()
                if verb == b"QUIT":
                    self._say(b"221 bye")
                    return
                getattr(self, "_" + verb.decode().lower(), self._fine)(line)

        def _say(self, *lines):
            for number, line in enumerate(lines, 1):
                self.request.sendall((line if number == len(lines) else line[:3] + b"-" + line[4:]) + b"\r\n")

        def _answer(self, verb, otherwise):
            self._say(self.server.answers.get(verb, otherwise))
            return verb not in self.server.answers

        def _fine(self, _line):
            self._say(b"250 ok")

        def _ehlo(self, _line):
            words = [b"250 home", b"250 PIPELINING", b"250 8BITMIME", b"250 SMTPUTF8", b"250 SIZE %d" % self.server.limit,
                     b"250 AUTH PLAIN LOGIN"]
            if self.server.certificate and not self.tls:
                words.append(b"250 STARTTLS")
            self._say(*(word for word in words if word[4:] != self.server.lacks))

        def _star(self, _line):
            if not self.server.certificate:
                self._say(b"502 no")
                return
            self._say(b"220 go on")
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.server.certificate.cert, self.server.certificate.key)
            self.request = context.wrap_socket(self.request, server_side=True)
            self.stream, self.tls = self.request.makefile("rb"), True

        def _auth(self, _line):
            self._say(b"235 welcome")

        def _mail(self, line):
            self.recipients, sender = [], line.split(b"<")[1].split(b">")[0].decode()
            self.sender = sender if self._answer(b"MAIL", b"250 ok") else None

        def _rcpt(self, line):
            recipient = line.split(b"<")[1].split(b">")[0].decode()
            if self.sender is None:
                self._say(b"503 5.5.1 MAIL first")
            elif self.server.users is not None and recipient.split("@")[0] not in self.server.users:
                self._say(b"550 5.1.1 <" + recipient.encode() + b">: Recipient address rejected: User unknown")
            elif self._answer(b"RCPT", b"250 ok"):
                self.recipients.append(recipient)

        def _data(self, _line):
            if not self.recipients:
                self._say(b"554 nobody")
                return
            self._say(b"354 go on")
            text = b"\r\n"
            while not text.endswith(b"\r\n.\r\n"):
                line = self.stream.readline()
                if not line:
                    return
                text += line
            if self._answer(b"DATA", b"250 taken"):
                self.server.messages.append(Message(self.sender, self.recipients, text[2:].decode("utf-8"), self.tls))

    def __init__(self, address, users=None, port=25, certificate=None):
        self.users, self.certificate, self.answers, self.commands, self.messages = users, certificate, {}, [], []
        self.limit, self.lacks = 50000000, None  # of its extensions
        self.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
        super().__init__((address, port), Home.Session)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        """A relay that hangs up is no news."""

    def close(self):
        self.shutdown()
        self.server_close()
