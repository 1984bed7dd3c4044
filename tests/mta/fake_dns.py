# SPDX-License-Identifier: GPL-3.0-or-later
"""A resolver at 127.0.0.1 that knows a few A, AAAA and MX records, and answers NXDOMAIN for other names."""

import socket
import struct
import threading
from ipaddress import ip_address

from tests.support import sandbox

A, MX, AAAA = 1, 15, 28
_HEADER_BYTES = 12
_NXDOMAIN = 3


def _encode_name(name):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def _answer(query, records):
    end, labels = _HEADER_BYTES, []
    while length := query[end]:
        labels.append(query[end + 1 : end + 1 + length].decode(errors="replace"))
        end += 1 + length
    name, record_type = ".".join(labels).lower(), query[end + 2]
    question = query[_HEADER_BYTES : end + 5]
    value = records.get((name, record_type))
    rcode = 0 if any(name == owner for owner, _ in records) else _NXDOMAIN
    reply = query[:2] + struct.pack(">HHHHH", 0x8580 | rcode, 1, value is not None, 0, 0) + question
    if value is None:
        return reply
    data = struct.pack(">H", 10) + _encode_name(value) if record_type == MX else ip_address(value).packed
    return reply + struct.pack(">HHHIH", 0xC000 | _HEADER_BYTES, record_type, 1, 60, len(data)) + data


def serve(records):
    """Serves {(name, type): value} until the sandbox ends, and points /etc/resolv.conf there."""
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind(("127.0.0.1", 53))

    def loop():
        while True:
            query, client = server.recvfrom(512)
            server.sendto(_answer(query, records), client)

    threading.Thread(target=loop, daemon=True).start()
    sandbox.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
