/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/secondary.h"

#include <stdio.h>
#include <string.h>

#include "proto/core_view.h"
#include "proto/util/alloc.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/node.h"

enum {
	STALL_DELAY_MS = 30 * MINUTE,
	CHECK_INTERVAL_MS = 2 * MINUTE,
	NAMED_MS = HOUR + 30 * MINUTE, /* allows for an audit at each end of the hour */
	CLEARED_MS = 30 * MINUTE,
};

enum failure_mode { KEEPS_UP, STALLS, STALLS_BEHIND, FAILURE_MODES };

bool secondary_is_stalled(const struct world *world, const struct node *node, unsigned index)
{
	return index == SECONDARY_INDEX && node->secondary.count > 0 && world->now_ms < world->heal_ms;
}

static void on_stall(struct world *world, void *subject, uint64_t mode)
{
	struct node *node = subject;

	trace(world, node, "has a secondary that stops transferring");
	memcpy(node->secondary.addresses, node->static_addresses, sizeof node->static_addresses);
	node->secondary.count = node->static_address_count;
	if (mode == STALLS_BEHIND && node->secondary.count > 1)
		node->secondary.count--;
}

/* Restarts the checker's clock if the secondary has begun or ceased to differ from the primary. */
static void compare_servers(struct world *world, struct node *node)
{
	struct secondary *secondary = &node->secondary;
	bool differs = secondary->count != node->static_address_count;

	for (unsigned i = 0; i < secondary->count; i++)
		differs |= !addresses_contain(
		        node->static_addresses, node->static_address_count, &secondary->addresses[i]);
	differs &= secondary_is_stalled(world, node, SECONDARY_INDEX);
	if (differs != secondary->differs)
		secondary->steady_ms = world->now_ms;
	secondary->differs = differs;
}

void secondary_audit(struct world *world, struct node *node, struct audited_host *host)
{
	compare_servers(world, node);
	for (unsigned index = WORLD_PUBLISHERS; index-- > 0;) { /* the secondary comes first */
		struct host_answer *answer = array_add(&host->answers, &host->answer_count, sizeof *answer);
		struct address_set addresses;

		snprintf(answer->server, sizeof answer->server, "ns%u.registrar.example", index);
		answer->serial = secondary_is_stalled(world, node, index) ? UINT32_MAX : 1;
		dns_query_server(world, 0, index, host->name, &addresses);
		answer->address_count = addresses.count;
		memcpy(answer->addresses, addresses.list, addresses.count * sizeof *addresses.list);
	}
}

/* Returns true if nothing has kept the member from timing its name servers since the previous check. */
static bool could_watch(struct world *world, const struct node *node)
{
	const struct domain *domain = world_find_domain(world, node->first_domain);
	int64_t checked_ms = world->now_ms - CHECK_INTERVAL_MS;

	return node->core != NULL && node_is_healthy_since(node, checked_ms) &&
	       node->configured_ms < checked_ms && node->skew_ms == node->secondary.skew_ms &&
	       domain->is_claimed[node->index] && domain->outage_until_ms < checked_ms &&
	       domain_points_to_node(world, domain, node);
}

static bool names_secondary(const struct node *node)
{
	const struct node_view view = core_view_node(node->core);

	for (unsigned i = 0; i < view.warning_count; i++) {
		if (view.warnings[i].variant == VARIANT_STALE)
			return strcmp(view.warnings[i].host, "ns1.registrar.example") == 0;
	}
	return false;
}

static void on_check(struct world *world, void *subject, uint64_t unused)
{
	struct node *node = subject;
	struct secondary *secondary = &node->secondary;

	compare_servers(world, node);
	if (!could_watch(world, node))
		secondary->steady_ms = world->now_ms;
	secondary->skew_ms = node->skew_ms;
	if (world->now_ms > secondary->steady_ms + (secondary->differs ? NAMED_MS : CLEARED_MS) &&
	        rule_fails(world, RULE_STALE_SERVER_NAMED, names_secondary(node) == secondary->differs))
		violation(world, RULE_STALE_SERVER_NAMED, "%s %s", node->name,
		        secondary->differs ? "does not name its stale secondary"
		                           : "calls a current secondary stale");
	schedule_in(world, CHECK_INTERVAL_MS, on_check, subject, unused);
}

void secondary_init(struct world *world, struct node *node)
{
	/* Drawing a random number would change the incidents of the saved seeds. */
	enum failure_mode mode = (world->seed / 4 + node->index) % FAILURE_MODES;

	if (mode != KEEPS_UP)
		schedule_in(world, STALL_DELAY_MS, on_stall, node, mode);
	node->secondary.steady_ms = world->now_ms;
	schedule_in(world, CHECK_INTERVAL_MS, on_check, node, 0);
}
