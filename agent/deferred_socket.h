/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Socket on which the relay's milter reports domains that Postfix deferred for lack of a route
 * (proto/relay/unclaimed_domains.h). Each datagram holds one domain; there are no replies.
 *
 * The socket is next to the milter's table and inherits the milter's group from that directory. Other users
 * must not have write access: by passing a TCP socket with SO_LINGER set, they could block the reader.
 */
#pragma once

#include "agent/agent.h"

/* A zeroed struct is closed. */
struct deferred_socket {
	struct agent *agent; /* NULL while closed */
	uv_poll_t poll;
	int fd;
};

/*
 * Opens the socket once its directory exists and closes it if its path is deleted. Call periodically, at most
 * once per loop iteration. Replaces any existing socket, so the caller must already own the control socket to
 * rule out a second meshd.
 */
void deferred_socket_update(struct deferred_socket *deferred, struct agent *agent);

/* Closes the socket if open. `deferred` must stay valid for one more loop iteration. */
void deferred_socket_close(struct deferred_socket *deferred);
