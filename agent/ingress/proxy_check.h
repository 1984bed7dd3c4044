/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Finds out whether a container's port proxy stands between the ingress and the mail server.
 *
 * Docker passes a published port on in two ways. DNAT keeps the client's address. docker-proxy takes the
 * connections that no DNAT rule matches, and hides the client's address. That affects all of IPv6 by default,
 * and IPv4 too after the firewall was flushed.
 */
#pragma once

#include <stdbool.h>

#include "proto/types/address.h"

/*
 * Returns true if a port proxy runs for `port`, and a connection to `server`, an address of this machine, is
 * accepted on the host (by that proxy) and not in a container. Reads /proc, and blocks for 100 ms at most.
 *
 * `is_container`: the server is known to be in a container, so whatever accepts on the host is a proxy. An
 * ingress that runs in a container itself cannot see the proxy's process.
 */
bool proxy_check_intercepts(const struct address *server, uint16_t port, bool is_container);
