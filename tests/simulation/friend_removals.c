/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/friend_removals.h"

#include "proto/core_view.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"
#include "tests/simulation/operators.h"

enum {
	MONITOR_MS = 10 * SECOND,
	FORWARD_STRANDED_MS = 30 * MINUTE, /* after all faults have ended */
};

static bool can_unfriend(const struct node *node, const struct node *other)
{
	return !other->is_byzantine && other->setup_steps_left == 0 && nodes_are_friends(node, other);
}

/* Returns an honest friend whose setup is complete, or NULL. */
static struct node *random_friend(struct world *world, const struct node *node)
{
	unsigned first = random_index(world, world->node_count);

	for (unsigned i = 0; i < world->node_count; i++) {
		struct node *other = &world->nodes[(first + i) % world->node_count];

		if (can_unfriend(node, other))
			return other;
	}
	return NULL;
}

/* --- New friends --- */

static void mark_planned(const struct world *world, const struct node *node, bool linked[WORLD_NODES_MAX])
{
	linked[node->index] = true;
	for (unsigned i = 0; i < world->node_count; i++) {
		if (node->planned_friends[i] && !linked[i])
			mark_planned(world, &world->nodes[i], linked);
	}
}

static bool needs_a_friend(const struct world *world, const struct node *node)
{
	bool linked[WORLD_NODES_MAX] = {false}, has_relay = false;

	mark_planned(world, node, linked);
	for (unsigned i = 0; i < world->node_count; i++)
		has_relay |= node->planned_friends[i] && operator_can_use(world, &world->nodes[i]);
	return !has_relay || !linked[0];
}

/* The first two nodes are relays with fixed addresses, and the publishers if there is a pool. */
static struct node *choose_founder(struct world *world, const struct node *node)
{
	return &world->nodes[node->index < WORLD_PUBLISHERS ? 1 - node->index
	                                                    : random_index(world, WORLD_PUBLISHERS)];
}

void friend_removals_plan_friends(struct world *world)
{
	for (struct node *node = world->nodes; node < world->nodes + world->node_count; node++) {
		struct node *founder;

		if (node->is_byzantine || !needs_a_friend(world, node))
			continue;
		founder = choose_founder(world, node);
		if (node->is_installed || world->now_ms > 0) /* its setup may be past adding friends */
			operator_request_friendship(world, node, founder);
		else
			operator_plan_friendship(node, founder);
	}
}

static void on_looking_for_friends(struct world *world, void *subject, uint64_t unused)
{
	(void)subject;
	(void)unused;
	friend_removals_plan_friends(world);
}

static void look_for_friends_later(struct world *world)
{
	schedule_in(world, random_duration(world), on_looking_for_friends, NULL, 0);
}

/* --- friend remove --- */

/* Removes a former friend's link as `meshctl vpn-monitor` does. Its 16-day timeout outlasts any seed. */
static void on_vpn_monitor(struct world *world, void *subject, uint64_t index)
{
	struct node *node = subject;
	const struct node *other = &world->nodes[index];

	if (node_former(node, other) == NULL || !node->former[index].has_link)
		return;
	if (node->core != NULL && core_friend_removal_is_over(node->core, other->key)) {
		trace(world, node, "ends its link to %s", other->name);
		node->former[index].has_link = false;
		return;
	}
	schedule_in(world, MONITOR_MS, on_vpn_monitor, node, index);
}

static void on_friend_remove(struct world *world, void *subject, uint64_t index)
{
	struct node *node = subject, *other = &world->nodes[index];

	if (!node->friends[index] || node->planned_friends[index]) /* already removed, or being re-added */
		return;
	trace(world, node, "removes the friend %s", other->name);
	node->friends[index] = node->denies[index] = false;
	node->unfriended_ms[index] = world->now_ms;
	if (!node->blocks[index])
		node->former[index] =
		        (struct former){.removed_s = node_wall_ms(node, world->now_ms) / DAY * (DAY / SECOND),
		                .has_link = true};
	schedule_in(world, MONITOR_MS, on_vpn_monitor, node, index);
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (world->domains[i].home == other)
			world->domains[i].has_static_route[node->index] = false;
	}
	node_reload(world, node);
}

static void forward_queue(struct world *world, struct node *relay, const struct node *home)
{
	trace(world, relay, "forwards its queue for %s", home->name);
	relay->former[home->index].is_forwarded = true;
	for (unsigned i = 0; i < world->mail->pending_count; i++) {
		struct mail *mail = world->mail->pending[i];

		mail->was_held |= mail->holder == relay && mail->domain->home == home;
	}
	node_reload(world, relay);
}

void friend_removals_forward_queue(struct world *world, struct node *node)
{
	(void)node;
	for (struct node *relay = world->nodes; relay < world->nodes + world->node_count; relay++) {
		for (const struct node *home = world->nodes; home < world->nodes + world->node_count;
		        home++) {
			if (node_former(relay, home) != NULL && mta_count_queued_for(world, relay, home) > 0)
				forward_queue(world, relay, home);
		}
	}
}

/* Forwards any mail that is still stranded. The nothing-stranded rule checks whether that was avoidable. */
static void on_forward_stranded(struct world *world, void *subject, uint64_t index)
{
	struct node *relay = subject;

	if (relay->planned_friends[index] || mta_count_queued_for(world, relay, &world->nodes[index]) == 0)
		return;
	on_friend_remove(world, relay, index);
	forward_queue(world, relay, &world->nodes[index]);
}

/* Removes `other` as a friend of `node`. The other operator follows suit immediately, later or never. */
static void unfriend(struct world *world, struct node *node, struct node *other)
{
	node->planned_friends[other->index] = other->planned_friends[node->index] = false;
	on_friend_remove(world, node, other->index);
	if (random_chance(world, 30))
		on_friend_remove(world, other, node->index);
	else if (random_chance(world, 50))
		operator_schedule_soon(world, on_friend_remove, other, node->index);
	schedule_at(world, world->heal_ms + FORWARD_STRANDED_MS, on_forward_stranded, node, other->index);
	schedule_at(world, world->heal_ms + FORWARD_STRANDED_MS, on_forward_stranded, other, node->index);
}

void friend_removals_remove_friend(struct world *world, struct node *node)
{
	struct node *other = random_friend(world, node);

	if (other == NULL)
		return;
	unfriend(world, node, other);
	look_for_friends_later(world);
}

static void on_removal_during_outage(struct world *world, void *subject, uint64_t unused)
{
	struct node *home = subject, *relay = random_friend(world, home);

	(void)unused;
	if (relay == NULL || world->now_ms >= world->heal_ms)
		return;
	if (node_has_fault(world, home, FAULT_POWER_OFF) || random_chance(world, 50))
		unfriend(world, relay, home);
	else
		unfriend(world, home, relay);
	look_for_friends_later(world);
}

void friend_removals_remove_offline_friend(struct world *world, struct node *node)
{
	static const enum fault outages[] = {FAULT_POWER_OFF, FAULT_VPN_DOWN, FAULT_INGRESS_DOWN};
	int64_t duration_ms = random_duration(world);

	node_inject_fault(world, node, outages[random_index(world, COUNT_OF(outages))], duration_ms);
	schedule_in(world, duration_ms / 2, on_removal_during_outage, node, 0);
}

static void unfriend_all_except(struct world *world, struct node *node, const struct node *companion)
{
	for (struct node *other = world->nodes; other < world->nodes + world->node_count; other++) {
		if (other != companion && can_unfriend(node, other))
			unfriend(world, other, node);
	}
}

void friend_removals_isolate_pair(struct world *world, struct node *node)
{
	struct node *companion = &world->nodes[WORLD_PUBLISHERS];

	while (companion < world->nodes + world->node_count && !can_unfriend(node, companion))
		companion++;
	if (node->publishes || companion == world->nodes + world->node_count)
		return;
	unfriend_all_except(world, node, companion);
	unfriend_all_except(world, companion, node);
	look_for_friends_later(world);
}

/* --- friend deny --- */

static void on_friend_allow(struct world *world, void *subject, uint64_t other)
{
	struct node *node = subject;

	trace(world, node, "allows %s", world->nodes[other].name);
	node->denies[other] = false;
	node_reload(world, node);
}

void friend_removals_deny_friend(struct world *world, struct node *node)
{
	const struct node *other = random_friend(world, node);

	if (other == NULL)
		return;
	trace(world, node, "denies %s", other->name);
	node->denies[other->index] = true;
	node_reload(world, node);
	schedule_in(world, random_duration(world), on_friend_allow, node, other->index);
}
