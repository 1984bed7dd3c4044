/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Questions to the kernel about the TCP sockets of this machine (sock_diag(7)). Nothing here blocks, and only
 * socket_table_reset() needs a privilege. If the kernel cannot be asked, the answer is false.
 */
#pragma once

#include <sys/types.h>

#include "proto/relay/overload.h"
#include "proto/types/address.h"

/* Returns true if a socket would accept connections to `server`. */
bool socket_table_has_listener(const struct endpoint *server);

/* Returns the id of that socket, its inode number; or 0. */
uint32_t socket_table_listener(const struct endpoint *server);

/* Does the same for one client. Among sockets that share a port, the kernel chooses by the client. */
uint32_t socket_table_find_listener(const struct endpoint *client, const struct endpoint *server);

/*
 * Returns true if `port` has more listeners than one server makes with a wildcard socket for each family.
 * Listeners at loopback addresses don't count.
 */
bool socket_table_is_shared(uint16_t port);

/* Returns true if `port` has a listener at an address other than loopback. */
bool socket_table_is_open(uint16_t port);

/*
 * Returns true if this machine holds the server's end of the TCP connection from `client` to `server`. Once
 * a process has accepted that, `user` is set to its user.
 */
bool socket_table_find_connection(const struct endpoint *client, const struct endpoint *server, uid_t *user);

/*
 * Returns true if `user` has a connection that has received exactly `bytes`, and has sent nothing. Those to
 * `own_port` of this machine don't count.
 */
bool socket_table_has_greeted_client(uid_t user, uint64_t bytes, uint16_t own_port);

/* Returns true if this machine holds a connection to `port` from an address of its own, and a port below
 * 1024. */
bool socket_table_has_privileged_local_client(uint16_t port);

/* Returns the number of connections that wait for a wildcard listener at `port` to accept them. */
unsigned socket_table_backlog(uint16_t port);

/* Returns the accepted connections at `port`, except those to loopback. The caller frees the array. */
struct client_session *socket_table_copy_sessions(uint16_t port, unsigned *count);

/* Resets a connection. Needs CAP_NET_ADMIN. On failure, errno is ENOENT or ESTALE if it has already ended. */
bool socket_table_reset(const struct endpoint *client, const struct endpoint *server);
