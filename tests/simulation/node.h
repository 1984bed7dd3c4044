/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A member's machine. In place of meshd, this module starts and kills the core, feeds it input and applies
 * its effects. It also checks that no core busy-loops or floods the log.
 */
#pragma once

#include "tests/simulation/world.h"

/* Adds a node with a new key and a VPN address, but without a public address or meshd. */
struct node *node_add(struct world *world, const char *name);

/* Return the node that has this address now, or NULL. */
struct node *node_at_public(struct world *world, const struct address *address);
struct node *node_at_vpn(struct world *world, const struct address *address);

/* Returns true if each of the two operators has the other's key in the `friends` file. */
bool nodes_are_friends(const struct node *a, const struct node *b);

/* Returns the node's former-friend entry for `other`, or NULL. */
const struct former *node_former(const struct node *node, const struct node *other);

/* Converts a time of the simulation to the node's wall clock, as that clock is set now. */
int64_t node_wall_ms(const struct node *node, int64_t at_ms);

/* Reads the node's clocks. The monotonic one starts at 1, because the core uses 0 for "never". */
struct timestamp node_now(const struct world *world, const struct node *node);

/* Starts meshd, unless it is running, not installed, or kept down by a fault. */
void node_start(struct world *world, struct node *node);

/* Hands the operator's current configuration to the core, if it is running. Call it after each change. */
void node_reload(struct world *world, struct node *node);

/* Calls a function such as core_check() on the core, if it is running. */
void node_call(struct world *world, struct node *node, void (*call)(struct core *core, struct timestamp now));

/* Notifies the core, if running, that the MTA or ingress started or stopped listening. */
void node_hint_server(struct world *world, struct node *node, bool has_begun);

/* Passes any change in the observed addresses to the core, if running. */
void node_poll_network(struct world *world, struct node *node);

/* Returns true if `fault` is in effect, or the machine is off. */
bool node_has_fault(const struct world *world, const struct node *node, enum fault fault);

/* Returns true if no fault has been in effect since `since_ms`. */
bool node_is_healthy_since(const struct node *node, int64_t since_ms);

/* Puts `fault` into effect for at least `duration_ms`. Kills and restarts meshd where the fault implies it.
 */
void node_inject_fault(struct world *world, struct node *node, enum fault fault, int64_t duration_ms);

/* Ends all faults of the node now. */
void node_heal(struct world *world, struct node *node);

/* Replaces the content of `to` with a copy of `from`. */
void disk_copy(struct disk *to, const struct disk *from);

/* For network.c: whether the node accepts connections, and input for it as in core.h. */
bool node_is_listening(const struct node *node);
void node_on_opened(struct world *world, struct node *node, uint32_t session, const struct endpoint *peer);
void node_on_received(struct world *world, struct node *node, uint32_t session, struct bytes bytes);
void node_on_closed(struct world *world, struct node *node, uint32_t session, enum disconnect cause);
