/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/static_mx.h"

#include <string.h>

#include "proto/core_view.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/friend_removals.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/operators.h"

enum {
	READING_GAP_MAX_MS = 4 * HOUR,
	HEALED_GAP_MS = 10 * MINUTE, /* operators check more often once all faults have ended */
	UPDATE_BURST = 10,
	UPDATE_INTERVAL_MS = 10 * MINUTE,
};

static bool asks_for_other_addresses(const struct node_view *view)
{
	bool asks = false;

	for (unsigned i = 0; i < view->domain_count; i++)
		asks |= view->domains[i].diagnosis.code == FINDING_MX_ADDRESSES_WRONG;
	for (unsigned i = 0; i < view->warning_count; i++)
		asks |= view->warnings[i].code == FINDING_MX_ADDRESSES_WRONG;
	return asks;
}

static void follow_status(struct world *world, struct node *node)
{
	struct node_view view = core_view_node(node->core);

	if (!asks_for_other_addresses(&view))
		return;
	node->static_address_count = view.mx_address_count;
	memcpy(node->static_addresses, view.mx_addresses, sizeof node->static_addresses);
	for (unsigned i = 0; i < view.mx_address_count; i++)
		trace(world, node, "publishes the static address %s",
		        address_text(&view.mx_addresses[i]).text);
}

static void on_reading_status(struct world *world, void *subject, uint64_t unused)
{
	struct node *node = subject;
	int64_t next_ms = world->now_ms + random_up_to(world, READING_GAP_MAX_MS);

	if (node->core != NULL)
		follow_status(world, node);
	schedule_at(world, min_ms(next_ms, max_ms(world->heal_ms, world->now_ms) + HEALED_GAP_MS),
	        on_reading_status, node, unused);
}

static void list_planned_relays(const struct world *world, struct node *node)
{
	node->static_address_count = 0; /* replaces anything that dns_command has written */
	for (const struct node *relay = world->nodes; relay < world->nodes + world->node_count; relay++) {
		if ((relay == node || node->planned_friends[relay->index]) &&
		        operator_can_use(world, relay) && node->static_address_count < CARD_SELECTED_MAX)
			node->static_addresses[node->static_address_count++] = relay->public;
	}
}

void static_mx_publish(struct world *world, struct node *node)
{
	enum stream before = random_switch(world, STREAM_COMMANDS);

	list_planned_relays(world, node);
	if (node->static_address_count ==
	        0) { /* they have all left, and nobody adds an MX without addresses */
		friend_removals_plan_friends(world);
		list_planned_relays(world, node);
	}
	schedule_in(world, HOUR, on_reading_status, node, 0);
	random_switch(world, before);
}

static void check_update(struct world *world, struct node *node, const struct dns_update_request *request)
{
	struct provider *provider = &node->provider;
	bool is_own_name = strcmp(request->name.text, member_host(world, 0, node->key).text) == 0;
	int64_t debt_ms;

	if (rule_fails(world, RULE_NEVER_EMPTIED, is_own_name && request->count > 0))
		violation(world, RULE_NEVER_EMPTIED, "%s writes %u addresses at %s", node->name,
		        request->count, request->name.text);
	if (provider->incarnation != node->incarnation)
		provider->full_ms = 0;
	provider->incarnation = node->incarnation;
	provider->full_ms = max_ms(provider->full_ms, world->now_ms) + UPDATE_INTERVAL_MS;
	debt_ms = provider->full_ms - world->now_ms - MINUTE; /* jobs start after a random delay */
	if (rule_fails(world, RULE_FEW_UPDATES, debt_ms <= UPDATE_BURST * UPDATE_INTERVAL_MS))
		violation(world, RULE_FEW_UPDATES, "%s runs dns_command too often", node->name);
}

bool static_mx_update(struct world *world, struct node *node, const struct dns_update_request *request)
{
	bool is_down;

	check_update(world, node, request);
	if (random_chance(world, 10))
		node->provider.down_until_ms =
		        max_ms(node->provider.down_until_ms, world->now_ms + random_duration(world));
	is_down = world->now_ms < node->provider.down_until_ms;
	trace(world, node, "runs dns_command with %u addresses%s", request->count,
	        is_down ? ", in vain" : "");
	if (!is_down) {
		node->static_address_count = request->count;
		memcpy(node->static_addresses, request->addresses, sizeof node->static_addresses);
	}
	return random_chance(world, 20) ? is_down : !is_down; /* the exit status may be wrong */
}

bool static_mx_points_to(const struct world *world, const struct node *relay)
{
	for (const struct domain *domain = world->domains; domain < world->domains + world->domain_count;
	        domain++) {
		const struct node *home = domain->home;

		if (home == relay || !mta_has_transport(relay, domain))
			continue;
		for (unsigned i = 0; i < home->static_address_count; i++) {
			if (address_compare(&home->static_addresses[i], &relay->public) == 0)
				return true;
		}
	}
	return false;
}
