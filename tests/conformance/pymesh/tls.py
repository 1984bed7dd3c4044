# SPDX-License-Identifier: GPL-3.0-or-later
"""TLS between members. Only the key pin is checked, not names, dates or issuers (SPEC 9.1)."""

import datetime
import hashlib
import io
import os
import socket
import ssl
import struct

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding
from OpenSSL import SSL


def pin_of(certificate):
    """Returns the SHA-256 of a certificate's public key, in DER."""
    spki = certificate.public_key().public_bytes(
        Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo
    )
    return hashlib.sha256(spki).digest()


def _generate():
    key = ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "pymesh")])
    validity = datetime.datetime(2020, 1, 1), datetime.datetime(9999, 12, 31)
    builder = x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number(), *validity)
    secret = key.private_bytes(Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return secret + builder.sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)


def load_or_create_secret(path, generate):
    """Returns the contents of a private file, creating it with `generate` if it is missing."""
    if not os.path.exists(path):
        with open(path, "xb", opener=lambda name, flags: os.open(name, flags, 0o600)) as file:
            file.write(generate())
    with open(path, "rb") as file:
        return file.read()


class Key:
    """A key with a self-signed certificate, in the file `path`."""

    def __init__(self, path):
        self.path = str(path)
        self.pin = pin_of(x509.load_pem_x509_certificate(load_or_create_secret(path, _generate)))


def connect(connection, own_key=None, server_name=None):
    """Starts TLS as a client. Returns the new socket, and the server's pin for the caller to check."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if own_key:
        context.load_cert_chain(own_key.path)
    secured = context.wrap_socket(connection, server_hostname=server_name)
    return secured, pin_of(x509.load_der_x509_certificate(secured.getpeercert(binary_form=True)))


class Accepted(io.RawIOBase):
    """The server side of a TLS connection, as a file object. `pin` is the client's pin, or None.

    Uses pyOpenSSL because the ssl module rejects client certificates that it cannot verify.
    """

    def __init__(self, connection, own_key, asks_for_certificate):
        timeout = struct.pack("ll", int(connection.gettimeout()), 0)
        connection.settimeout(None)  # pyOpenSSL needs kernel timeouts instead
        for option in (socket.SO_RCVTIMEO, socket.SO_SNDTIMEO):
            connection.setsockopt(socket.SOL_SOCKET, option, timeout)
        context = SSL.Context(SSL.TLS_SERVER_METHOD)
        context.set_min_proto_version(SSL.TLS1_2_VERSION)
        context.set_session_id(b"pymesh")
        context.use_certificate_file(own_key.path)
        context.use_privatekey_file(own_key.path)
        if asks_for_certificate:
            context.set_verify(SSL.VERIFY_PEER, lambda *_: True)
        self._tls = SSL.Connection(context, connection)
        self._tls.set_accept_state()
        self._call(self._tls.do_handshake)
        certificate = self._tls.get_peer_certificate()
        self.pin = certificate and pin_of(certificate.to_cryptography())

    @staticmethod
    def _call(function, *arguments):
        try:
            return function(*arguments)
        except SSL.Error as error:
            raise ConnectionError(f"TLS: {error!r}") from None

    def readable(self):
        return True

    def readinto(self, buffer):
        return self._call(self._tls.recv_into, buffer)

    def sendall(self, data):
        self._call(self._tls.sendall, data)

    def makefile(self, _mode):
        return io.BufferedReader(self)
