/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Questions to the kernel about the TCP sockets of this machine (sock_diag(7)). Nothing here blocks, sends a
 * packet or needs a privilege. If the kernel cannot be asked, the answer is false.
 */
#pragma once

#include "proto/types/address.h"

/* Returns true if a socket would accept connections to `server`. */
bool socket_table_has_listener(const struct endpoint *server);

/*
 * Returns true if `port` has more listeners than one server makes with a wildcard socket for each family.
 * Listeners at loopback addresses don't count.
 */
bool socket_table_is_shared(uint16_t port);

/* Returns true if this machine holds the server's end of the TCP connection from `client` to `server`. */
bool socket_table_has_connection(const struct endpoint *client, const struct endpoint *server);

/* Returns true if it holds one to `port` from an address of its own, and a port below 1024. */
bool socket_table_has_privileged_local_client(uint16_t port);
