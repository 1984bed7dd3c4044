# SPDX-License-Identifier: GPL-3.0-or-later
"""A scriptable SMTP server. It plays an ingress, an impostor at its address, a home's server or an MX."""

import base64
import dataclasses
import hashlib
import socket
import socketserver
import ssl
import subprocess
import threading

from tests.support import sandbox

EXTENSIONS = ("PIPELINING", "8BITMIME", "SMTPUTF8", "DSN", "SIZE", "AUTH PLAIN LOGIN")
NO_SUCH_RECIPIENT = "550 5.1.1 No such recipient"


def _openssl(*arguments):
    return subprocess.run(("openssl", *arguments), capture_output=True, check=True).stdout


class Certificate:
    """A new key with a self-signed certificate. `pin` is the SHA-256 of the public key."""

    def __init__(self, name, *options):
        self.key, self.chain = f"{sandbox.SCRATCH}/{name}.key", f"{sandbox.SCRATCH}/{name}.pem"
        _openssl("ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", self.key)
        _openssl(
            "req",
            "-x509",
            "-key",
            self.key,
            "-days",
            "30",
            "-subj",
            f"/CN={name}",
            "-out",
            self.chain,
            *options,
        )
        self.pin = hashlib.sha256(_openssl("pkey", "-in", self.key, "-pubout", "-outform", "DER")).hexdigest()

    def save(self, path):
        """Writes key and certificate into one file, as `meshctl init` does."""
        sandbox.write(path, sandbox.read(self.key) + sandbox.read(self.chain), mode=0o640)

    def append_malformed_certificate(self):
        """Adds one whose two signature algorithms differ. OpenSSL sends it; GnuTLS cannot import it."""
        ecdsa_sha256, ecdsa_sha384 = bytes.fromhex("2a8648ce3d040302"), bytes.fromhex("2a8648ce3d040303")
        der = _openssl("x509", "-in", self.chain, "-outform", "DER").replace(ecdsa_sha256, ecdsa_sha384, 1)
        pem = f"-----BEGIN CERTIFICATE-----\n{base64.encodebytes(der).decode()}-----END CERTIFICATE-----\n"
        sandbox.write(self.chain, sandbox.read(self.chain) + pem)
        return self


@dataclasses.dataclass
class Message:
    sender: str
    recipients: list
    text: str
    is_encrypted: bool
    client: str
    helo: str


def _context_for(certificate):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate.chain, certificate.key)
    return context


class _Session(socketserver.BaseRequestHandler):
    def handle(self):
        self.stream, self.is_encrypted = self.request.makefile("rb"), False
        self.helo, self.sender, self.recipients = None, None, []
        if self.server.has_implicit_tls and self.server.certificate:
            self._start_tls()
        self._reply("greeting", "220 fake ESMTP")
        while line := self.stream.readline().decode(errors="replace").strip():
            self.server.commands.append(line)
            verb = line.split()[0].upper()
            if verb == "QUIT":
                self._send("221 bye")
                return
            getattr(self, f"_on_{verb.lower()}", self._on_other)(line)

    def _send(self, reply):
        for part in [reply] if isinstance(reply, str) else reply:
            self.request.sendall(part.replace("\n", "\r\n").encode() + b"\r\n")

    def _reply(self, stage, default):
        """Sends the scripted reply for a stage, or else the default. Returns whether it was the default."""
        self._send(self.server.replies.get(stage, default))
        return stage not in self.server.replies

    def _on_other(self, line):
        self._reply(line.split()[0].upper(), "250 ok")

    def _on_xforward(self, line):
        if "SOURCE=LIVE" in line and self.server.is_down_for_milter:
            self._send("421 4.4.1 Away")
            raise ConnectionAbortedError
        self._send("250 ok")

    def _on_ehlo(self, line):
        self.helo = line.partition(" ")[2]
        lines = ["fake", *self.server.extensions]
        if self.server.certificate and not self.is_encrypted:
            lines.append("STARTTLS")
        reply = "".join(f"250-{line}\n" for line in lines[:-1]) + f"250 {lines[-1]}"
        self._reply("EHLO in TLS" if self.is_encrypted else "EHLO", reply)

    def _on_starttls(self, _):
        if self._reply("STARTTLS", "220 go ahead"):
            self._start_tls()

    def _start_tls(self):
        context = _context_for(self.server.certificate)
        context.sni_callback = self._choose_certificate
        if self.server.refuses_client_certificates:
            context.verify_mode = ssl.CERT_OPTIONAL  # asks for one, but trusts none
        self.request = context.wrap_socket(self.request, server_side=True)
        self.stream, self.is_encrypted = self.request.makefile("rb"), True

    def _choose_certificate(self, connection, name, _):
        if name in self.server.certificates_by_name:
            connection.context = _context_for(self.server.certificates_by_name[name])

    def _on_mail(self, line):
        self.recipients = []
        self.sender = line[line.index("<") + 1 : line.rindex(">")] if self._reply("MAIL", "250 ok") else None

    def _on_rcpt(self, line):
        recipient = line[line.index("<") + 1 : line.rindex(">")]
        if self.sender is None:
            self._send("503 5.5.1 MAIL first")
        elif recipient.startswith("nobody"):
            self._send(NO_SUCH_RECIPIENT)
        elif self._reply("RCPT", "250 ok"):
            self.recipients.append(recipient)

    def _on_data(self, _):
        if not self.recipients:
            self._send("554 no valid recipients")
            return
        self._send("354 go ahead")
        lines = []
        while (line := self.stream.readline()) != b".\r\n":
            if not line:
                return
            lines.append(line)
        self.server.before_verdict()
        scripted = self.server.replies.get("end of DATA")
        if scripted is None:  # record it first: a test looks as soon as its client has the reply
            text, client = b"".join(lines).decode(errors="replace"), self.client_address[0]
            message = Message(self.sender, self.recipients, text, self.is_encrypted, client, self.helo)
            self.server.messages.append(message)
        self._send("250 queued" if scripted is None else scripted)


class Server(socketserver.ThreadingTCPServer):
    """Accepts every recipient that does not begin with "nobody", and records `commands` and `messages`.

    If it has a certificate it offers STARTTLS or, with `has_implicit_tls`, begins with TLS. `replies`
    overrides its reply at a stage: "greeting", "EHLO", "HELO", "STARTTLS", "EHLO in TLS", "MAIL", "RCPT" or
    "end of DATA". A reply is a string, or an iterator over its lines.
    """

    has_implicit_tls = False
    is_down_for_milter = False  # if set, accept only mail from the relay's queue
    refuses_client_certificates = False
    certificates_by_name = {}  # for clients that send one of these names (SNI)
    request_queue_size = 64
    allow_reuse_address = daemon_threads = True
    allow_reuse_port = True  # the relay listens on the wildcard address

    def __init__(self, address, port=25, certificate=None):
        self.certificate, self.extensions = certificate, EXTENSIONS
        self.replies, self.commands, self.messages = {}, [], []
        self.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
        super().__init__((address, port), _Session)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.close()

    def before_verdict(self):
        """Called at the end of DATA, while the client waits. Tests may replace it."""

    def handle_error(self, request, client_address):
        """Stays silent: clients that hang up are part of the tests."""

    def close(self):
        self.shutdown()
        self.server_close()

    def wait_for_message(self, number=1):
        """Returns the message with this number, counted from 1, as soon as it has arrived."""
        sandbox.wait_until(f"message {number} has arrived", lambda: len(self.messages) >= number, 60, 0.05)
        return self.messages[number - 1]
