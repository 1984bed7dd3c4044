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

/* Adds `count` honest members with their domains, and the pools, and schedules each member's setup. */
void operators_init(struct world *world, unsigned count);

/* Adds a domain whose home is `node`. Nobody claims it yet, and it has no MX record. */
struct domain *operator_add_domain(struct world *world, struct node *node, const char *prefix);

/* Lets the operator learn from an event of the log for which domains meshd has alerted. */
void operator_on_log(struct world *world, struct node *node, const struct event_record *event);

/* Gives the node a public address that nobody had before. An unrelated MTA may take over the old one. */
void operator_assign_address(struct world *world, struct node *node);
