/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/dead_relay.h"

#include "proto/core_view.h"
#include "tests/simulation/node.h"

enum {
	DEATH_MS = 2 * HOUR,
	RESTART_INTERVAL_MS = 13 * HOUR + 10 * MINUTE,
};

static bool selects(const struct node *home, const struct node *relay)
{
	const struct card *card = core_view_member(home->core, home->key).card;

	return sorted_set_contains(card->selected, KEY16_SIZE, relay->key, KEY16_SIZE);
}

static void on_check(struct world *world, void *subject, uint64_t relay_index)
{
	const struct node *home = subject, *relay = &world->nodes[relay_index];

	if (world->now_ms >= world->heal_ms)
		return;
	if (rule_fails(world, RULE_DEAD_RELAY_REPORTED, home->alert_count == 1))
		violation(world, RULE_DEAD_RELAY_REPORTED, "%s got %u alerts and recovery notices about %s",
		        home->name, home->alert_count, relay->name);
	if (home->core != NULL && !selects(home, relay))
		violation(
		        world, RULE_DEAD_RELAY_REPORTED, "%s no longer selects %s", home->name, relay->name);
	schedule_in(world, HOUR, on_check, subject, relay_index);
}

/* Checks any member, whether or not it uses the relay. Domains that break together share one message. */
static void on_count(struct world *world, void *subject, uint64_t unused)
{
	const struct node *node = subject;
	unsigned domains = 0;

	if (world->now_ms >= world->heal_ms)
		return;
	for (unsigned i = 0; i < WORLD_DOMAINS_MAX; i++)
		domains += node->is_alerted[i];
	if (rule_fails(world, RULE_DEAD_RELAY_REPORTED, node->alert_count <= (domains > 0 ? domains : 1)))
		violation(world, RULE_DEAD_RELAY_REPORTED, "%s got %u alerts and recovery notices",
		        node->name, node->alert_count);
	schedule_in(world, HOUR, on_count, subject, unused);
}

static void on_restart(struct world *world, void *subject, uint64_t unused)
{
	if (world->now_ms >= world->heal_ms)
		return;
	node_inject_fault(world, subject, FAULT_AGENT_DOWN, SECOND);
	schedule_in(world, RESTART_INTERVAL_MS, on_restart, subject, unused);
}

/* Returns true if `home` uses `relay` and has a spare. Otherwise the alert would be about its domains. */
static bool uses_with_spare(const struct node *home, const struct node *relay)
{
	struct node_view view = core_view_node(home->core);

	return selects(home, relay) && view.domain_count > 0 &&
	       view.relay_count >= (selects(home, home) ? 3U : 2U);
}

static void on_death(struct world *world, void *subject, uint64_t unused)
{
	struct node *relay = subject;

	for (struct node *home = world->nodes; home < world->nodes + world->node_count; home++) {
		if (home == relay || home->core == NULL)
			continue;
		schedule_in(world, RESTART_INTERVAL_MS, on_restart, home, unused);
		home->alert_count = 0;
		schedule_in(world, HOUR, on_count, home, unused);
		if (uses_with_spare(home, relay))
			schedule_in(world, HOUR, on_check, home, relay->index);
	}
	node_inject_fault(world, relay, FAULT_POWER_OFF, world->heal_ms - world->now_ms);
}

void dead_relay_init(struct world *world)
{
	schedule_at(world, DEATH_MS, on_death, &world->nodes[0], 0);
}
