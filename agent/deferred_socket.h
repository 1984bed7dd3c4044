/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The socket at which the relay's milter names each domain that Postfix has deferred for lack of a route
 * (proto/monitors/unclaimed_domains.h). A datagram is one domain, and gets no answer.
 *
 * It lies beside the milter's table, whose directory gives it the milter's group. No other user may write to
 * it: a datagram can carry a lingering TCP socket, and the reader then waits until that is closed.
 */
#pragma once

#include "agent/agent.h"

/* All zeroes is closed. */
struct deferred_socket {
	struct agent *agent; /* NULL: it is closed */
	uv_poll_t poll;
	int fd;
};

/*
 * Opens the socket once its directory exists, and closes it if that was deleted. Call it regularly, at most
 * once in a turn of the loop. It takes over the socket's name, so the caller must have the control socket.
 */
void deferred_socket_update(struct deferred_socket *deferred, struct agent *agent);

/* Closes it, if it is open. `deferred` must live until the loop has run once more. */
void deferred_socket_close(struct deferred_socket *deferred);
