/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Operator actions: people found a community, join it by taking the setup steps in any order, change their
 * minds, and make mistakes that they correct some hours later. They hear of alerts, but repair
 * nothing: a remedy applied in minutes would hide for how long the product leaves a fault standing.
 */
#pragma once

#include "proto/event.h"
#include "tests/simulation/world.h"

/* An operator action or a fault that can hit an honest node whose setup is complete. */
struct incident {
	const char *name; /* for the trace */
	unsigned percent; /* how often it happens when it is drawn */
	void (*run)(struct world *world, struct node *node);
};

extern const struct incident operator_actions[];
extern const unsigned operator_action_count;

/* Adds `count` honest members with their domains, and any pools, and schedules each member's setup. */
void operators_init(struct world *world, unsigned count, bool has_pool);

/* Schedules the next part of a task. People finish what they begin on the same evening. */
void operator_schedule_soon(struct world *world, timer_fn *callback, void *subject, uint64_t argument);

/* Returns true if an MX can lead to `relay`. Without a pool that takes a fixed address. */
bool operator_can_use(const struct world *world, const struct node *relay);

/* Lets two operators agree to exchange keys, which they do in their setup. */
void operator_plan_friendship(struct node *a, struct node *b);

/* Runs `meshctl friend add NAME`. The other operator sees the request in `meshctl status`, and accepts it. */
void operator_request_friendship(struct world *world, struct node *node, struct node *other);

/* Runs `meshctl route remove DOMAIN`, if the node has such a route. */
void operator_remove_route(struct world *world, struct node *node, struct domain *domain);

/* Blocks an honest member. Later the operator lifts the block, and adds a former friend again. */
void operator_block_for_a_while(struct world *world, struct node *node);

/* Gives the address to an unrelated MTA while a publisher cannot change its zone, or cannot probe. */
void operator_lose_address_unseen(struct world *world, struct node *node);

/* Adds a domain whose home is `node`. Nobody claims it yet, and it has no MX record. */
struct domain *operator_add_domain(struct world *world, struct node *node, const char *prefix);

/* Lets the operator learn from an event of the log for which domains meshd has alerted. */
void operator_on_log(struct world *world, struct node *node, const struct event_record *event);

/* Gives the node a public address that nobody had before. An unrelated MTA may take over the old one. */
void operator_assign_address(struct world *world, struct node *node);
