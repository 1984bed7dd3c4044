/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The socket at which the relay's milter names each domain that Postfix has deferred for lack of a route
 * (proto/health/unclaimed_domains.h). A datagram is one domain, and gets no answer.
 *
 * The milter must not have the control socket, and meshd cannot give a file to the milter's group. So every
 * local user may write here. That gives away nothing: anybody can name any domain at port 25.
 */
#pragma once

#include "agent/agent.h"

/* All zeroes is closed. */
struct deferred_socket {
	struct agent *agent; /* NULL: it is closed */
	uv_poll_t poll;
	int fd;
};

/* Takes over the socket's name, so the caller must have the control socket. Stays closed if it fails. */
void deferred_socket_open(struct deferred_socket *deferred, struct agent *agent);

/* Closes it, if it is open. `deferred` must live until the loop has run once more. */
void deferred_socket_close(struct deferred_socket *deferred);
