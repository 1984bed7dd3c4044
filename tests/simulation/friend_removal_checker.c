/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/friend_removal_checker.h"

#include "proto/core_view.h"
#include "proto/util/alloc.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/network.h"
#include "tests/simulation/node.h"
#include "tests/simulation/preconditions.h"

enum {
	LINK_END_MS = 30 * MINUTE,
	/* a publisher keeps routes while senders may use them (SPEC 8.5) */
	PUBLISHER_LINK_END_MS = 4 * HOUR,
	ISOLATION_REPORT_MS = 15 * MINUTE,
};

/* State for an ordered pair of honest members. */
struct pair {
	int64_t connected_ms;  /* when they were last known to be connected */
	bool knows_of_removal; /* the first has had time to learn that the second removed it */
	bool was_relayed_for;  /* the second accepted the first's mail until the removal */
	int64_t idle_ms;       /* fault-free time since the removal with nothing queued */
};

struct records {
	struct pair pairs[WORLD_NODES_MAX][WORLD_NODES_MAX];
	int64_t isolated_ms[WORLD_NODES_MAX]; /* time detectably cut off from the publishers */
};

static bool has_removed(const struct node *node, const struct node *other)
{
	return node->unfriended_ms[other->index] > 0 && !node->friends[other->index];
}

static bool is_blocked(const struct node *a, const struct node *b)
{
	return a->blocks[b->index] || b->blocks[a->index];
}

/* Returns true if neither node was recently affected by a fault, block or configuration change. */
static bool are_undisturbed(const struct world *world, const struct node *a, const struct node *b)
{
	int64_t since_ms = world->now_ms - RECOVERY_MS;

	return is_healthy(world, a) && is_healthy(world, b) && !is_blocked(a, b) &&
	       world->cut_until_ms[a->index][b->index] <= since_ms &&
	       max_ms(a->configured_ms, b->configured_ms) <= since_ms;
}

/* Excuses a pair whose TLS pins or state may be stale, since they have no session left to refresh them. */
static enum excuse excuse_stale(const struct pair *pair, const struct node *a, const struct node *b)
{
	return max_ms(a->reset_ms, b->reset_ms) > pair->connected_ms - RECOVERY_MS ? EXCUSE_STALE_PEER_STATE
	                                                                           : EXCUSE_NONE;
}

/* --- Former friends --- */

static void check_nothing_more_is_queued(
        struct world *world, const struct pair *pair, const struct node *relay, const struct node *home)
{
	int64_t since_ms = world->now_ms - SETUP_MS;
	bool can_know = has_removed(relay, home) ? relay->unfriended_ms[home->index] <= since_ms
	                                         : pair->knows_of_removal;
	enum excuse excuse =
	        can_know && frozen_until_ms(relay) <= since_ms ? EXCUSE_NONE : EXCUSE_REMOVAL_UNSEEN;

	if (rule_applies(world, RULE_FORMER_NOT_QUEUED, excuse) && mta_accepts_for(relay, home))
		violation(world, RULE_FORMER_NOT_QUEUED, "%s still accepts mail for its former friend %s",
		        relay->name, home->name);
}

/*
 * A home cannot admit a new relay while its disk is full. It has to catch up afterward, unless meshd stopped
 * in between and lost the roster that it couldn't write.
 */
static bool may_have_stale_roster(const struct world *world, const struct pair *pair, const struct node *home)
{
	const int64_t *until_ms = home->fault_until_ms;
	int64_t stopped_ms = max_ms(until_ms[FAULT_POWER_OFF], until_ms[FAULT_AGENT_DOWN]);

	return until_ms[FAULT_DISK_FULL] > world->now_ms - RECOVERY_MS ||
	       min_ms(until_ms[FAULT_DISK_FULL], stopped_ms) > pair->connected_ms;
}

static void check_nothing_is_stranded(
        struct world *world, const struct pair *pair, const struct node *relay, const struct node *home)
{
	unsigned count = mta_count_queued_for(world, relay, home);
	enum excuse excuse = is_blocked(relay, home) ? EXCUSE_RELAY_CUT_OFF : excuse_stale(pair, relay, home);

	if (excuse == EXCUSE_NONE && network_has_link(world, relay, home) &&
	        may_have_stale_roster(world, pair, home))
		excuse = EXCUSE_ROSTER_UNWRITTEN;
	if (count == 0 || !rule_applies(world, RULE_NOTHING_STRANDED, excuse))
		return;
	if (!network_has_link(world, relay, home))
		violation(world, RULE_NOTHING_STRANDED, "%s has %u messages for %s, but their link has ended",
		        relay->name, count, home->name);
	else if (!mta_admits(world, home, relay))
		violation(world, RULE_NOTHING_STRANDED,
		        "%s has %u messages for %s, whose ingress does not admit it", relay->name, count,
		        home->name);
}

/* A member that wasn't relaying may end the link at once, and the other cannot tell that from an outage. */
static bool awaits_farewell_in_vain(
        const struct world *world, const struct pair *pair, const struct node *node, const struct node *other)
{
	return !pair->was_relayed_for && mta_admits(world, node, other) && has_removed(other, node) &&
	       !other->former[node->index].has_link;
}

static void check_link_ends(
        struct world *world, struct pair *pair, const struct node *node, const struct node *other)
{
	int64_t limit_ms = node->publishes || other->publishes ? PUBLISHER_LINK_END_MS : LINK_END_MS;
	bool is_idle = are_undisturbed(world, node, other) && mta_count_queued_for(world, node, other) == 0 &&
	               mta_count_queued_for(world, other, node) == 0;
	enum excuse excuse = awaits_farewell_in_vain(world, pair, node, other)
	                             ? EXCUSE_NO_FAREWELL_OWED
	                             : excuse_stale(pair, node, other);

	pair->idle_ms = is_idle ? pair->idle_ms + MINUTE : 0;
	if (pair->idle_ms != limit_ms || !rule_applies(world, RULE_LINK_ENDS, excuse))
		return;
	if (node->former[other->index].has_link)
		violation(world, RULE_LINK_ENDS,
		        "%s keeps its link to %s, with nothing queued for %d minutes", node->name,
		        other->name, (int)(limit_ms / MINUTE));
}

static void check_pair(
        struct world *world, struct pair *pair, const struct node *node, const struct node *other)
{
	if (!has_removed(node, other) && !has_removed(other, node)) {
		bool is_connected = are_connected(world, node, other) && are_undisturbed(world, node, other);

		*pair = (struct pair){.connected_ms = is_connected ? world->now_ms : pair->connected_ms,
		        .was_relayed_for = mta_accepts_for(other, node)};
		return;
	}
	if (node->reset_ms > world->now_ms - MINUTE)
		pair->knows_of_removal = false;
	pair->knows_of_removal |=
	        are_undisturbed(world, node, other) && excuse_stale(pair, node, other) == EXCUSE_NONE;
	if (node->relays || node->has_relay_queue) {
		check_nothing_more_is_queued(world, pair, node, other);
		check_nothing_is_stranded(world, pair, node, other);
	}
	if (has_removed(node, other) && world->vpn_links_friends_only)
		check_link_ends(world, pair, node, other);
}

/* --- The path to the publishers --- */

static void mark_linked(const struct world *world, const struct node *node, bool linked[WORLD_NODES_MAX])
{
	linked[node->index] = true;
	for (const struct node *other = world->nodes; other < world->nodes + world->node_count; other++) {
		if (!linked[other->index] && nodes_are_friends(node, other) && !is_blocked(node, other))
			mark_linked(world, other, linked);
	}
}

/* Returns true if `node` knows which of its friends have dropped it. Blocks are never announced. */
static bool knows_its_friends(
        const struct world *world, const struct records *records, const struct node *node)
{
	for (const struct node *other = world->nodes; other < world->nodes + world->node_count; other++) {
		if (!node->friends[other->index] || node->blocks[other->index])
			continue;
		if (other->blocks[node->index] ||
		        (has_removed(other, node) &&
		                !records->pairs[node->index][other->index].knows_of_removal))
			return false;
	}
	return true;
}

/* Excuses a member whose gossip from the `linked` nodes may be missing or stale. */
static enum excuse excuse_isolated(const struct world *world, const struct records *records,
        const struct node *member, const bool linked[WORLD_NODES_MAX])
{
	bool reachable[WORLD_NODES_MAX] = {false};

	if (!is_healthy(world, member))
		return EXCUSE_HOME_FAULT;
	if (member->configured_ms > world->now_ms - SETUP_MS) /* a new friend's answer may be pending */
		return EXCUSE_JUST_CONFIGURED;
	find_gossip_reachable(world, member, reachable);
	for (unsigned i = 0; i < world->node_count; i++) {
		if (linked[i] && !reachable[i])
			return EXCUSE_NO_GOSSIP;
		if (linked[i] && !knows_its_friends(world, records, &world->nodes[i]))
			return EXCUSE_REMOVAL_UNSEEN;
	}
	return EXCUSE_NONE;
}

static bool depends_on_pool(const struct world *world, const struct node *member)
{
	for (const struct domain *domain = world->domains; domain < world->domains + world->domain_count;
	        domain++) {
		if (domain->home == member && domain_is_set_up(world, domain))
			return world->pool_count > 0;
	}
	return false;
}

static void check_path(struct world *world, struct records *records, const struct node *member)
{
	int64_t *isolated_ms = &records->isolated_ms[member->index];
	bool linked[WORLD_NODES_MAX] = {false}, has_path = false;
	enum excuse excuse;

	mark_linked(world, member, linked);
	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++)
		has_path |= linked[i];
	if (has_path || !depends_on_pool(world, member)) {
		*isolated_ms = 0;
		return;
	}
	excuse = excuse_isolated(world, records, member, linked);
	*isolated_ms = excuse == EXCUSE_NONE ? *isolated_ms + MINUTE : 0;
	if (excuse == EXCUSE_NONE && *isolated_ms <= ISOLATION_REPORT_MS)
		return;
	if (rule_applies(world, RULE_ISOLATION_REPORTED, excuse) &&
	        core_view_node(member->core).health.state != HEALTH_FAILING)
		violation(world, RULE_ISOLATION_REPORTED,
		        "%s has had no path to a publisher for %d minutes but reports no failure",
		        member->name, (int)(*isolated_ms / MINUTE));
}

static void on_check(struct world *world, void *subject, uint64_t unused)
{
	struct records *records = subject;

	for (const struct node *node = world->nodes; node < world->nodes + world->node_count; node++) {
		if (node->is_byzantine)
			continue;
		for (const struct node *other = world->nodes; other < world->nodes + world->node_count;
		        other++) {
			if (other != node && !other->is_byzantine)
				check_pair(world, &records->pairs[node->index][other->index], node, other);
		}
		check_path(world, records, node);
	}
	schedule_in(world, MINUTE, on_check, subject, unused);
}

void friend_removal_checker_init(struct world *world)
{
	schedule_at(world, MINUTE, on_check, allocate(1, sizeof(struct records)), 0);
}
