# SPDX-License-Identifier: GPL-3.0-or-later
"""A resolver and fake name servers from the root down to a pool, all on the sandbox's loopback device.

The root servers have their real addresses, so the members read the system's root hints as usual.
"""

import itertools
import re
import socket
import threading

import dns.flags
import dns.message
import dns.name
import dns.query
import dns.rdatatype
import dns.rrset

from tests.support import sandbox
from tests.support.world import POOL, POOL_PARENT, RESOLVER, ROOT_HINTS

NETWORK = "203.0.113.0/24"  # members must list it in `test_networks`
# The server of each zone below the root. Each zone delegates the next.
_SERVERS = {
    f"{POOL_PARENT.partition('.')[2]}.": "203.0.113.11",
    f"{POOL_PARENT}.": "203.0.113.12",
    f"{POOL}.": "203.0.113.13",
}


def _record(name, kind, data):
    return dns.rrset.from_text(name, 60, "IN", kind, data)


def _reply(query, zone, child):
    """Answers as the server of `zone`, which delegates `child`. Without a zone, answers as a resolver."""
    reply, question = dns.message.make_response(query, recursion_available=not zone), query.question[0]
    if (
        child
        and question.name.is_subdomain(dns.name.from_text(child))
        and question.rdtype != dns.rdatatype.DS
    ):
        reply.authority.append(_record(child, "NS", f"ns.{child}"))
        reply.additional.append(_record(f"ns.{child}", "A", _SERVERS[child]))
        return reply
    if zone:
        reply.flags |= dns.flags.AA
    if question.rdtype == dns.rdatatype.SOA:
        reply.answer.append(_record(question.name, "SOA", "ns.example. hostmaster.example. 1 60 60 60 60"))
    elif question.rdtype == dns.rdatatype.A:
        reply.answer.append(_record(question.name, "A", _SERVERS[f"{POOL}."]))
    return reply


def _serve_udp(server, zone, child):
    while True:
        wire, client = server.recvfrom(512)
        server.sendto(_reply(dns.message.from_wire(wire), zone, child).to_wire(), client)


def _serve_tcp(server, zone, child):
    while True:
        with server.accept()[0] as client:
            query, _ = dns.query.receive_tcp(client)
            dns.query.send_tcp(client, _reply(query, zone, child))


def _start_server(address, zone=None, child=None):
    # Only a route, since a member would take an interface's public address for its own.
    sandbox.run("ip", "route", "add", "local", address, "dev", "lo")
    udp, tcp = socket.socket(type=socket.SOCK_DGRAM), socket.create_server((address, 53), backlog=200)
    udp.bind((address, 53))
    for serve, server in (_serve_udp, udp), (_serve_tcp, tcp):
        threading.Thread(target=serve, args=(server, zone, child), daemon=True).start()


def start():
    """Starts the resolver at RESOLVER, and the name servers. They run until the process ends."""
    _start_server(RESOLVER)
    zones = list(_SERVERS)
    for root in re.findall(r"\sA\s+([\d.]+)$", sandbox.read(ROOT_HINTS), re.M):
        _start_server(root, ".", zones[0])
    for zone, child in itertools.zip_longest(zones, zones[1:]):
        _start_server(_SERVERS[zone], zone, child)
