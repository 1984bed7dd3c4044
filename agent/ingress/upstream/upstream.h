/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The ingress' connection to the home's server: runs exchanges with it.
 *
 * We connect to a server on this machine or in a container from the original client's address, by the one way
 * that was found (proto/upstream/upstream_addr.h), and check each connection before we send anything. With
 * any other server we use STARTTLS, verified by pin or by name, after a PROXY header if the setting `home`
 * asks for one.
 */
#pragma once

#include "agent/ingress/ingress.h"

struct upstream_request {
	struct exchange_plan plan; /* without a HELO name it is a probe of ours, and one is chosen */
	struct address client;     /* the client address to present; length 0: this machine's own */
	struct address fallback;   /* presented if no connection from `client` succeeds; length 0: none */
	struct address server;     /* for a test: this address in place of the way, also through a proxy */
	int message_fd;            /* if `plan.has_message`: its file, open until the result */
};

/* Receives the result, borrowed. A failure to connect has code 0 and STEP_GREETING. */
typedef void upstream_done_fn(void *context, const struct exchange_result *result);

/* Returns true if the server is on this machine or in one of its containers. */
bool upstream_is_local(const struct settings *settings);

/* Returns the server's port. */
uint16_t upstream_port(const struct settings *settings);

/* Runs one exchange. `done` is called once, from the loop, and never from within this call. */
void upstream_start(struct ingress *ingress, const struct upstream_request *request, upstream_done_fn *done,
        void *context);

/* Returns a handle for the exchanges of one transaction, which share a connection while it lasts. */
struct upstream *upstream_open(struct ingress *ingress);

/* Runs the next exchange, as upstream_start() does. The previous one must have its result. */
void upstream_send(struct upstream *upstream, const struct upstream_request *request, upstream_done_fn *done,
        void *context);

/* Returns true until the last exchange has its result. */
bool upstream_is_busy(const struct upstream *upstream);

/* Returns true if a connection is open, and waits for the next exchange. */
bool upstream_is_held(const struct upstream *upstream);

/* Says QUIT and frees the handle, once a running exchange has its result. NULL is allowed. */
void upstream_close(struct upstream *upstream);

/* Returns a request that probes postmaster at `domain` from this machine's own address. */
struct upstream_request upstream_probe_of(const char *domain);
