# SPDX-License-Identifier: GPL-3.0-or-later
"""TCP settings for the links between test machines.

They are set on routes, because a network namespace inherits the host's congestion control, and the host's
settings are not ours to change.
"""

import socket

CONGESTION_CONTROL = "cubic"  # Debian's default. BBR paces a message's packets, which adds milliseconds.


def set_route_option(machine, option, address=None):
    """Adds an ip-route(8) option for new connections on the link that has this address, or on all links."""
    for route in machine.sh("ip -4 route show proto kernel").splitlines():
        if address is None or address in route.split():
            machine.sh(f"ip route change {route.replace('linkdown', '')} proto kernel {option}")


def set_congestion_control(machine):
    set_route_option(machine, f"congctl {CONGESTION_CONTROL}")


def assert_congestion_control(client, server, address):
    """Connects one machine to an address of another, and asks the kernel what both ends use."""
    with server.network():
        listener = socket.create_server((address, 0))
    with client.network():
        near = socket.create_connection(listener.getsockname(), 10)
    with listener, near, listener.accept()[0] as far:
        for machine, end in (client, near), (server, far):
            name = end.getsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, 16).rstrip(b"\0").decode()
            assert name == CONGESTION_CONTROL, f"{machine.name} uses {name} on the link of {address}"
