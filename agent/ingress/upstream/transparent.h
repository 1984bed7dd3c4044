/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Connects to a local server from the original client's address (IP_TRANSPARENT).
 *
 * The server's replies must stay on this machine, so ingress-rules.sh adds a routing rule that matches the
 * server's port and our source port range. The rule would break a real remote client using one of those
 * source ports, so we use privileged ports, which MTAs do not connect from. Needs CAP_NET_RAW and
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

/* Returns a non-blocking socket bound to `source`, which need not be local, or -1 with errno set. */
int transparent_open(int type, const struct address *source, uint16_t port);

/*
 * Starts a non-blocking connect from the nonlocal address `source`. Returns the socket, or -1 with errno set
 * (EADDRINUSE if all source ports for that client are in use).
 */
int transparent_connect(const struct address *source, const struct address *server, uint16_t port);

/* Like transparent_connect(), but from a local address (length 0: any) and an ephemeral port. */
int plain_connect(const struct address *source, const struct address *server, uint16_t port);
