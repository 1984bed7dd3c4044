/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Operator actions: founding a community, joining it with the setup steps in any order, changing settings,
 * and making mistakes that are corrected hours later. Operators record alerts but never act on them, since
 * prompt repairs would hide how long the product takes to recover by itself.
 */
#pragma once

#include "proto/event.h"
#include "tests/simulation/world.h"

/* An operator action or a fault that can hit an honest node whose setup is complete. */
struct incident {
	const char *name; /* for the trace */
	unsigned percent; /* chance of happening once drawn */
	void (*run)(struct world *world, struct node *node);
};

extern const struct incident operator_actions[];
extern const unsigned operator_action_count;

/* Adds `count` honest members with their domains, and any pools, and schedules each member's setup. */
void operators_init(struct world *world, unsigned count, bool has_pool);

/* Schedules the next step of an operator's task within three hours. */
void operator_schedule_soon(struct world *world, timer_fn *callback, void *subject, uint64_t argument);

/* Returns true if an MX host can point to `relay`. Without a pool, that requires a fixed address. */
bool operator_can_use(const struct world *world, const struct node *relay);

/* Records that two operators will exchange keys during setup. */
void operator_plan_friendship(struct node *a, struct node *b);

/* Runs `meshctl friend add NAME`. The other operator sees the request in `meshctl status`, and accepts it. */
void operator_request_friendship(struct world *world, struct node *node, struct node *other);

/* Runs `meshctl route remove DOMAIN`, if the node has such a route. */
void operator_remove_route(struct world *world, struct node *node, struct domain *domain);

/* Blocks an honest member. Later the operator lifts the block, and adds a former friend again. */
void operator_block_for_a_while(struct world *world, struct node *node);

/* Reassigns the node's address to an unrelated MTA while a publisher cannot probe or update its zone. */
void operator_lose_address_unseen(struct world *world, struct node *node);

/* Adds an unclaimed domain with no MX record and `node` as its home. */
struct domain *operator_add_domain(struct world *world, struct node *node, const char *prefix);

/* Records raised and cleared alerts from a log event. */
void operator_on_log(struct world *world, struct node *node, const struct event_record *event);

/* Gives the node a previously unused public address. An unrelated MTA may take over the old one. */
void operator_assign_address(struct world *world, struct node *node);
