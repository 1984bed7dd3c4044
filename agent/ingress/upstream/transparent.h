/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Connections to a server on this machine that come from another host's address (IP_TRANSPARENT).
 *
 * The server's packets to that address must stay on this machine. ingress-rules.sh adds a routing rule that
 * matches them by the server's port and by our source ports. A real remote client with one of these source
 * ports would get no answer, so we use privileged ports, from which no MTA connects. Needs CAP_NET_RAW and
 * CAP_NET_BIND_SERVICE.
 */
#pragma once

#include "proto/ingress/admission.h"

enum { TRANSPARENT_PORT_FIRST = 954, TRANSPARENT_PORT_LAST = 988 };

/*
 * Returns true if a connection from `client` to `server_port` would work: we have the capabilities, and the
 * kernel would route the replies to this machine. Without the rule they would go to the real client.
 */
bool transparent_is_ready(const struct address *client, uint16_t server_port);

/* Returns a non-blocking socket of `type` that is bound to any address; or -1 with errno. */
int transparent_open(int type, const struct address *source, uint16_t port);

/*
 * Starts a non-blocking connect from the foreign address `source`. Returns the socket, or -1 with errno;
 * EADDRINUSE if all source ports of that client are in use.
 */
int transparent_connect(const struct address *source, const struct address *server, uint16_t port);

/* Does the same from an address of this machine, and any port. `source` of length 0: the kernel chooses. */
int plain_connect(const struct address *source, const struct address *server, uint16_t port);

/* Returns the addresses and prefix lengths of all interfaces. The caller frees `prefixes`. */
struct local_networks local_networks_read(void);
