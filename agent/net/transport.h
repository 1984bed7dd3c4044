/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * TCP transport for peer sessions (SPEC 5.1), built on libuv. It handles only session IDs and opaque bytes.
 *
 * It limits the resources a peer can consume: connection rate (accept_limit.h), CPU time per connection and
 * unsent data.
 */
#pragma once

#include <uv.h>

#include "proto/peer/disconnect.h"
#include "proto/wire/card.h"

/*
 * Set in the IDs of accepted connections. The core assigns IDs to outgoing connections with this bit clear.
 */
#define TRANSPORT_INCOMING 0x80000000u

enum {
	TRANSPORT_CONNECTIONS_MAX = 512,  /* in any state; excess connections are closed immediately */
	TRANSPORT_DIAL_TIMEOUT_MS = 3500, /* allows two SYN retransmissions */
};

/* Called from the loop, never from within a transport_*() call. */
struct transport_callbacks {
	void (*on_opened)(void *context, uint32_t id, const struct endpoint *remote);
	void (*on_received)(
	        void *context, uint32_t id, struct bytes data); /* `data` is valid during the call */
	void (*on_closed)(
	        void *context, uint32_t id, enum disconnect cause); /* not after transport_close() */
	void *context;
};

struct transport;

/*
 * Returns a new transport, never NULL. `send_queue_bytes` is the send buffer budget shared by all
 * connections. A connection is closed when its unsent data exceeds both its fair share and the remaining
 * budget.
 */
struct transport *transport_create(
        uv_loop_t *loop, const struct transport_callbacks *callbacks, size_t send_queue_bytes);

/* Closes everything, without callbacks; NULL is allowed. The memory is freed as the loop runs. */
void transport_destroy(struct transport *transport);

/* Moves the listener to `local`, unless it is already there. Returns 0 or an errno. */
int transport_listen(struct transport *transport, const struct endpoint *local);

/*
 * Connects from `from` to `to` and later calls on_opened or on_closed. Does nothing if there are already
 * TRANSPORT_CONNECTIONS_MAX connections.
 */
void transport_dial(
        struct transport *transport, uint32_t id, const struct address *from, const struct endpoint *to);

/* Stops listening and ends all connections, with on_closed. Call it when our VPN address is gone. */
void transport_drop_all(struct transport *transport);

/* Queues `data` for sending and takes ownership of it. Drops the data if the connection is not open. */
void transport_send(struct transport *transport, uint32_t id, uint8_t *data, size_t length);

/* Closes a connection once its queued data is sent, waiting at most one second. */
void transport_close(struct transport *transport, uint32_t id);
