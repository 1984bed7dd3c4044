/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * TCP connections in the VPN. Bytes arrive in order or not at all; while two nodes cannot reach each other,
 * segments stall and are retransmitted.
 *
 * A node knows each of its connections by a session number, as in core.h. What happens to a connection is
 * reported through node_on_opened(), node_on_received() and node_on_closed(), never during a call below.
 */
#pragma once

#include "tests/simulation/world.h"

/* Returns true if the VPN links `a` and `b`. On a managed VPN, each must list the other as a peer. */
bool network_has_link(const struct world *world, const struct node *a, const struct node *b);

/* Returns true if packets pass between the two nodes now. */
bool network_reaches(const struct world *world, const struct node *a, const struct node *b);

/* Starts a connection from `node` to `to`. Nodes listen on MESH_PORT at their VPN address. */
void network_dial(struct world *world, struct node *node, uint32_t session, const struct endpoint *to);

/* Sends a copy of `bytes`, which must not be empty. Ignores a session that is closed. */
void network_send(struct world *world, struct node *node, uint32_t session, struct bytes bytes);

/* Closes a session after what was sent on it. Ignores a session that is closed. */
void network_close(struct world *world, struct node *node, uint32_t session);

/* Drops all connections of a process that has died. The peers notice unless the machine is off. */
void network_abort_all(struct world *world, struct node *node);
