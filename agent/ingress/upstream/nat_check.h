/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Finds out whether this machine's firewall rewrites the source of a transparent connection.
 *
 * MASQUERADE without an output interface also applies to loopback. Every client then has an address of this
 * machine, which the server trusts. Asking conntrack would need CAP_NET_ADMIN, so we look at the server's end
 * of the connection. A container's sockets can't be seen; for those a datagram to ourselves has to do.
 */
#pragma once

#include <stdbool.h>

#include "proto/types/address.h"

/* Returns true if the server is found to see another source than the connection from `client` has. */
bool nat_check_rewrites(const struct endpoint *client, const struct endpoint *server);
