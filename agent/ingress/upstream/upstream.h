/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * SMTP client connection from the ingress to the mail server.
 *
 * For a server on this machine or in a container, we connect to the upstream address
 * (proto/upstream/upstream_addr.h) from the original client's address, and check for NAT and proxies before
 * sending anything. A remote server requires STARTTLS, verified by pin or host name. A PROXY header is sent
 * first if the `home` setting enables it.
 */
#pragma once

#include "agent/ingress/ingress.h"

struct upstream_request {
	struct exchange_plan plan; /* an empty HELO name marks a probe, which picks its own */
	struct address client;     /* client address to present; length 0: a local address */
	struct address fallback;   /* used if connecting from `client` fails; length 0: none */
	struct address server;     /* for checks: overrides the upstream address and allows proxies */
	int message_fd;            /* spool file if `plan.has_message`; must stay open until `done` */
};

/* Receives the result, borrowed. A failure to connect has code 0 and STEP_GREETING. */
typedef void upstream_done_fn(void *context, const struct exchange_result *result);

typedef void upstream_closed_fn(void *context);

/* Returns true if the server is on this machine or in one of its containers. */
bool upstream_is_local(const struct settings *settings);

/* Runs one exchange. `done` is called once from the event loop, never synchronously. */
void upstream_start(struct ingress *ingress, const struct upstream_request *request, upstream_done_fn *done,
        void *context);

/* Returns a handle for one transaction. Its exchanges reuse a connection when possible. */
struct upstream *upstream_open(struct ingress *ingress);

/* Runs the next exchange, like upstream_start(). The previous one must have completed. */
void upstream_send(struct upstream *upstream, const struct upstream_request *request, upstream_done_fn *done,
        void *context);

/* Returns true while an exchange is in progress. */
bool upstream_is_busy(const struct upstream *upstream);

/* Returns true if an idle connection is being held open for the next exchange. */
bool upstream_is_held(const struct upstream *upstream);

/* Sends QUIT and frees the handle once any running exchange completes. NULL is allowed. */
void upstream_close(struct upstream *upstream);

/* Has `closed` called from the event loop after upstream_close(), once the connection has ended. */
void upstream_notify_closed(struct upstream *upstream, upstream_closed_fn *closed, void *context);

/* Returns a request that probes postmaster at `domain` from a local address. */
struct upstream_request upstream_probe_of(const char *domain);
