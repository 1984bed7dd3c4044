/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/addresses.h"

#include <string.h>

#include "tests/simulation/network.h"
#include "tests/simulation/node.h"
#include "tests/simulation/operators.h"
#include "tests/simulation/preconditions.h"

enum {
	DYNAMIC_PERCENT = 25,
	LEASE_MAX_MS = DAY,
	REDIAL_MAX_MS = MINUTE,           /* until the VPN is back after a change */
	NAME_UPDATE_MAX_MS = 10 * MINUTE, /* dynamic DNS update delay */
	VOTES_MIN = 2,
};

void addresses_observe(const struct world *world, const struct node *node, struct network_view *view)
{
	unsigned count = 0;

	if (node->address_mode == PUBLIC_ON_INTERFACE)
		view->local4 = node->public;
	for (const struct node *other = world->nodes; other < world->nodes + world->node_count; other++) {
		if (other->address_mode != PUBLIC_BEHIND_NAT || other == node ||
		        !network_reaches(world, node, other))
			continue;
		memcpy(view->observed_sources[count].friend, other->key, KEY_SIZE);
		view->observed_sources[count++].address = other->public;
	}
}

/* Returns true if enough friends can report the node's address and none of its friends is Byzantine. */
static bool has_witnesses(const struct world *world, const struct node *node)
{
	unsigned friends = 0, witnesses = 0;

	for (const struct node *other = world->nodes; other < world->nodes + world->node_count; other++) {
		friends += node->friends[other->index] && !node->blocks[other->index];
		if (other != node && other->is_installed && are_connected(world, node, other))
			witnesses += other->publishes ? VOTES_MIN : 1;
	}
	return count_byzantine_friends(world, node) == 0 && witnesses >= (friends == 1 ? 1 : VOTES_MIN);
}

static bool can_find_address(const struct world *world, const struct node *node)
{
	if (node->address_mode == PUBLIC_DYNAMIC_DNS)
		return address_compare(&node->dynamic_dns_address, &node->public) == 0;
	return node->address_mode == PUBLIC_ON_INTERFACE || has_witnesses(world, node);
}

static void on_name_update(struct world *world, void *subject, uint64_t unused)
{
	struct node *node = subject;

	(void)world;
	(void)unused;
	node->dynamic_dns_address = node->public;
}

/* Once meshd can discover the address, the checkers treat it as newly configured. */
static void follow_address(struct world *world, struct node *node)
{
	if (node->core == NULL) { /* it may start without its last card */
		node->configured_public = (struct address){.length = 0};
	} else if (!is_address_current(node) && can_find_address(world, node)) {
		trace(world, node, "can find its address %s", address_text(&node->public).text);
		node->configured_public = node->public;
		node->configured_ms = world->now_ms;
		world->edited_ms = max_ms(world->edited_ms, world->now_ms);
	}
	if (node->address_mode == PUBLIC_DYNAMIC_DNS && !can_find_address(world, node))
		schedule_in(world, random_up_to(world, NAME_UPDATE_MAX_MS), on_name_update, node, 0);
}

static void on_poll(struct world *world, void *subject, uint64_t unused)
{
	for (struct node *node = world->nodes; node < world->nodes + world->node_count; node++) {
		node_poll_network(world, node);
		if (node->address_mode != PUBLIC_FIXED)
			follow_address(world, node);
	}
	schedule_in(world, MINUTE, on_poll, subject, unused);
}

static void on_lease_end(struct world *world, void *subject, uint64_t unused)
{
	struct node *node = subject;

	if (world->now_ms + REDIAL_MAX_MS >= world->heal_ms || world->last_public + 1 == INTERNET_SPARE_FIRST)
		return;
	operator_assign_address(world, node);
	trace(world, node, "gets the address %s from its provider", address_text(&node->public).text);
	node_inject_fault(world, node, FAULT_VPN_DOWN, 1 + random_up_to(world, REDIAL_MAX_MS));
	schedule_in(world, random_up_to(world, LEASE_MAX_MS), on_lease_end, node, unused);
}

void addresses_init(struct world *world)
{
	static const enum address_mode modes[] = {PUBLIC_ON_INTERFACE, PUBLIC_DYNAMIC_DNS, PUBLIC_BEHIND_NAT};
	/* Only a managed VPN tells the agent where a friend's packets come from. */
	unsigned choices = world->vpn_links_friends_only ? COUNT_OF(modes) : COUNT_OF(modes) - 1;

	for (unsigned i = WORLD_PUBLISHERS; i < world->node_count; i++) {
		struct node *node = &world->nodes[i];

		if (node->is_byzantine || node->public.length == 0 || !random_chance(world, DYNAMIC_PERCENT))
			continue;
		node->address_mode = modes[random_index(world, choices)];
		if (node->address_mode == PUBLIC_BEHIND_NAT) /* unknown until friends report it */
			node->configured_public = (struct address){.length = 0};
		trace(world, node, "has a dynamic address, mode %d", (int)node->address_mode);
		schedule_in(world, HOUR + random_up_to(world, LEASE_MAX_MS / 2), on_lease_end, node, 0);
	}
	schedule_in(world, MINUTE, on_poll, NULL, 0);
}
