/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Finds out who has accepted a connection to this machine: the server, a container behind DNAT, or a port
 * proxy, which hides the client's address.
 *
 * docker-proxy takes the connections that no DNAT rule matches: those to loopback, all of IPv6 by default,
 * and IPv4 too after the firewall was flushed. Like socat or a plain HAProxy, it has then a second connection
 * that has received just the greeting that we have. The proxy of a rootless container has that connection in
 * another network namespace, so it is known by its name.
 */
#pragma once

#include "proto/smtp/exchange.h"

struct proxy_check {
	struct endpoint client, server; /* the ends of our socket, which has sent nothing yet */
	uint64_t greeting_bytes;        /* all that it has received */
	bool is_container; /* the server is known to be in one, so whatever accepts on the host is a proxy */
};

/*
 * Returns the passage of a connection whose greeting has just arrived; never LOCAL_PATH_NONE. To look for a
 * proxy means to read all sockets and processes. That is left out if `direct_listener` has accepted: the id
 * of a listening socket (socket_table.h) that is known to be none, or 0.
 */
enum local_path proxy_check_passage(const struct proxy_check *check, uint32_t direct_listener);
