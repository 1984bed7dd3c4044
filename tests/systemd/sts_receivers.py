# SPDX-License-Identifier: GPL-3.0-or-later
"""Receiving domains for test_mta_sts.py: their DNS records, policy hosts and mail servers.

The servers are threads of the test, with sockets in the network of one machine in the World.
"""

import collections
import datetime
import hashlib
import http.server
import itertools
import socket
import ssl
import threading
from types import SimpleNamespace

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from tests.mta import fake_smtp
from tests.support import sandbox
from tests.support.machine import Machine
from tests.support.world import add_address, attach

SIGNED, UNSIGNED = "signed.example", "unsigned.example"
WEB, SILENT = "203.0.113.99", "203.0.113.98"  # nothing has the second address
MUTE = "203.0.113.95", "203.0.113.96"  # these take DNS queries and HTTPS connections, and never answer
PEM = serialization.Encoding.PEM


def policy(*patterns, mode="enforce", max_age=86400, newline="\n"):
    lines = "version: STSv1", f"mode: {mode}", *(f"mx: {each}" for each in patterns), f"max_age: {max_age}"
    return "".join(line + newline for line in lines)


def issue(names, issuer=None, days=30):
    """Returns a certificate for fake_smtp.Server. Without an issuer it is a self-signed authority."""
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.datetime.now(datetime.timezone.utc)
    serial = x509.random_serial_number()
    subject = x509.Name([x509.NameAttribute(x509.NameOID.ORGANIZATION_NAME, str(serial))])
    certificate = (
        x509.CertificateBuilder(issuer.subject if issuer else subject, subject, key.public_key(), serial)
        .not_valid_before(now - datetime.timedelta(10))
        .not_valid_after(now + datetime.timedelta(days))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(name) for name in names]), False)
        .add_extension(x509.BasicConstraints(not issuer, None), True)
        .sign(issuer.private_key if issuer else key, hashes.SHA256())
    )
    pem, path = certificate.public_bytes(PEM).decode(), f"{sandbox.SCRATCH}/certificates/{serial}"
    secret = key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    sandbox.write(path, secret.decode() + pem)
    public = key.public_key().public_bytes(
        serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo
    )
    pin = hashlib.sha256(public).hexdigest()
    return SimpleNamespace(key=path, chain=path, pem=pem, pin=pin, subject=subject, private_key=key)


class _PolicyRequest(http.server.BaseHTTPRequestHandler):
    def setup(self):
        self.server.connections += 1
        self.request = self.server.context.wrap_socket(self.request, server_side=True)
        super().setup()

    def do_GET(self):
        domain = self.server.domains[self.headers["Host"].removeprefix("mta-sts.")]
        domain.fetches += 1
        if domain.hangs:
            self.rfile.read()
            return
        if domain.has_endless_trailers:
            self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n")
            while True:
                self.wfile.write(b"X: " + b"y" * 4000 + b"\r\n")
                domain.trailer_bytes += 4000
        self.send_response(200 if self.path == "/moved" else domain.status)
        self.send_header("Content-Type", "text/plain")
        self.send_header("Location", "/moved")
        self.end_headers()
        self.wfile.write(domain.policy.encode())
        self.request.unwrap()  # without a length, only TLS's close_notify shows that the body is whole

    def log_message(self, *_):
        pass


class PolicyHost(http.server.ThreadingHTTPServer):
    """Serves the policies of `domains`, and counts `connections`."""

    request_queue_size = 64

    def __init__(self, machine, address, domains):
        self.domains, self.connections = domains, 0
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.sni_callback = self._choose_certificate
        with machine.network():
            super().__init__((address, 443), _PolicyRequest)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_bind(self):
        self.socket.bind(self.server_address)  # the base class would look up the address's name

    def _choose_certificate(self, connection, name, _):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.domains[name.removeprefix("mta-sts.")].web_certificate.chain)
        connection.context = context

    def handle_error(self, request, client_address):
        """Stays silent: clients that hang up are part of the tests."""


class Domain:
    """A receiving domain. It enforces a policy for mx.NAME, but has no MX host until add_mx() is called."""

    def __init__(self, receivers, name):
        self._receivers, self.name, self.servers, self.records = receivers, name, [], []
        self.announcement = ['TXT "v=STSv1; id=1"']  # the records at _mta-sts.NAME
        self.web_address, self.web_certificate = WEB, receivers.certify(f"mta-sts.{name}")
        self.policy, self.status, self.hangs, self.fetches = policy(f"mx.{name}"), 200, False, 0
        self.has_endless_trailers, self.trailer_bytes = False, 0

    def add_mx(self, label="mx", certificate="valid", preference=10, tlsa=None):
        """Starts a server at LABEL.NAME. With certificate=None, it offers no STARTTLS.

        Without a preference it gets no MX record. `tlsa` may contain {pin}.
        """
        host = f"{label}.{self.name}".lstrip(".")
        if certificate == "valid":
            certificate = self._receivers.certify(host)
        server = self._receivers.start_server(certificate)
        self.servers.append(server)
        self.records.append(f"{host}. A {server.server_address[0]}")
        if preference:
            self.records.append(f"{self.name}. MX {preference} {host}.")
        if tlsa:
            self.records.append(f"_25._tcp.{host}. TLSA {tlsa.format(pin=certificate and certificate.pin)}")
        return server

    def silence(self, label):
        """Delegates LABEL.NAME to a name server that never answers."""
        self.records += [f"{label}.{self.name}. NS ns.{self.name}.", f"ns.{self.name}. A {SILENT}"]

    def break_lookups(self, label):
        """Makes every lookup below LABEL.NAME fail at once."""
        self.records.append(f"{label}.{self.name}. NS nowhere.{self.name}.")

    def zone_lines(self):
        announcement = (f"_mta-sts.{self.name}. {record}" for record in self.announcement)
        return *self.records, *announcement, f"mta-sts.{self.name}. A {self.web_address}"

    def messages(self):
        return [message for server in self.servers for message in server.messages]


class Receivers:
    def __init__(self, world):
        self._world, self.domains, self._numbers = world, {}, itertools.count(100)
        self.machine = Machine("receivers", "receivers.outside.example")
        attach(self.machine, "wan", WEB, *MUTE)
        with self.machine.network():
            self._mute = [socket.create_server((address, 443), backlog=500) for address in MUTE]
            for address in MUTE:
                self._mute.append(socket.socket(type=socket.SOCK_DGRAM))
                self._mute[-1].bind((address, 53))
        self.authority = issue(["authority.example"])
        PolicyHost(self.machine, WEB, self.domains)

    def certify(self, *names, days=30):
        return issue(names, self.authority, days)

    def start_server(self, certificate):
        address = f"203.0.113.{next(self._numbers)}"
        add_address(self.machine, "wan", address)
        with self.machine.network():
            return fake_smtp.Server(address, certificate=certificate)

    def add_domain(self, label, zone=UNSIGNED):
        name = f"{label.replace('_', '-')}.{zone}"
        self.domains[name] = Domain(self, name)
        return self.domains[name]

    def publish(self):
        """Publishes all domains' records, and empties the resolver's cache."""
        lines = collections.defaultdict(list)
        for name, domain in self.domains.items():
            lines[name.partition(".")[2]] += domain.zone_lines()
        for zone in (SIGNED, UNSIGNED):
            self._world.set_zone(zone, "\n".join(lines[zone]))
        self._world.registrar.sh("systemctl restart unbound")
