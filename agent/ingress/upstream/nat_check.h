/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Detects whether the local firewall rewrites the source address of a transparent connection.
 *
 * A MASQUERADE rule without an output interface also applies to loopback, making every client look local and
 * therefore trusted. Querying conntrack needs CAP_NET_ADMIN, so we inspect the server's end of the connection
 * instead. Sockets in containers are not visible; for those we send ourselves a test datagram. That test
 * misses rules that match only TCP to the container, or only its bridge.
 */
#pragma once

#include <stdbool.h>

#include "proto/types/address.h"

/* Returns true if the server is found to see a source address other than `client`. */
bool nat_check_rewrites(const struct endpoint *client, const struct endpoint *server);
