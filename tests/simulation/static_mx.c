/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/static_mx.h"

#include <string.h>

#include "proto/core_view.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/friend_removals.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"
#include "tests/simulation/operators.h"
#include "tests/simulation/secondary.h"

enum {
	READING_GAP_MAX_MS = 4 * HOUR,
	HEALED_GAP_MS = 10 * MINUTE, /* operators check more often once all faults have ended */
	UPDATE_BURST = 10,
	UPDATE_INTERVAL_MS = 10 * MINUTE,
	NOTICED_MS = 10 * MINUTE, /* two rounds of a home's probes */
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

/* Returns true if no operator has touched the node lately, and none of `faults` (a bit mask) has hit it. */
static bool is_spared(const struct world *world, const struct node *node, unsigned faults)
{
	for (enum fault fault = 0; fault < FAULT_COUNT; fault++) {
		if ((faults >> fault & 1) != 0 && node->fault_until_ms[fault] > world->now_ms - NOTICED_MS)
			return false;
	}
	return node->configured_ms < world->now_ms - NOTICED_MS;
}

/* Returns the machine behind one of a home's relays, unless it is the home or isn't open at that address. */
static const struct node *open_remote_relay(struct world *world, const struct relay_health *health)
{
	const struct node *relay = node_at_public(world, &health->relay->public[FAMILY_IPV4]);

	if (relay == NULL || member_is_self(health->relay) ||
	        memcmp(relay->key, health->relay->key, KEY_SIZE) != 0)
		return NULL;
	return relay->address_mode == PUBLIC_FIXED && mta_is_reachable(world, relay) &&
	                       is_spared(world, relay, ~(1U << FAULT_VPN_DOWN))
	               ? relay
	               : NULL;
}

/* Returns true if the home's mail arrives, and nothing has kept it from running dns_command for a while. */
static bool may_run_command(struct world *world, const struct node *node, const struct node_view *view)
{
	const struct domain *domain = world_find_domain(world, node->first_domain);
	bool is_working = false, has_remote = false;

	for (unsigned i = 0; i < view->domain_count; i++)
		is_working |= strcmp(view->domains[i].domain, domain->name) == 0 &&
		              view->domains[i].state == EVIDENCE_VERIFIED;
	for (unsigned i = 0; i < view->relay_count; i++) {
		const struct relay_health *health = &view->relays[i];
		const struct node *relay = open_remote_relay(world, health);

		has_remote |= relay != NULL && is_spared(world, relay, ~0U) && health->is_usable &&
		              health->is_in_dns && !relay->drains && !health->decision.is_excluded;
	}
	return is_working && has_remote && is_spared(world, node, ~0U) &&
	       domain->outage_until_ms < world->now_ms - NOTICED_MS;
}

static void check_tested(struct world *world, const struct node *node)
{
	const struct provider *provider = &node->provider;
	const struct node_view view = core_view_node(node->core);
	bool is_failing = provider->errors >= 2 && provider->run_ms > node->configured_ms &&
	                  provider->run_ms < world->now_ms - MINUTE;
	bool is_shown = false;

	if (!may_run_command(world, node, &view))
		return;
	for (unsigned i = 0; i < view.warning_count; i++)
		is_shown |= view.warnings[i].code == FINDING_DNS_NOT_UPDATED;
	if (rule_fails(world, RULE_COMMAND_TESTED, provider->incarnation == node->incarnation))
		violation(world, RULE_COMMAND_TESTED, "%s has not run dns_command since it started",
		        node->name);
	else if (rule_fails(world, RULE_COMMAND_TESTED, is_shown || !is_failing))
		violation(world, RULE_COMMAND_TESTED, "%s hides %u errors of dns_command", node->name,
		        provider->errors);
}

static void on_checking_tests(struct world *world, void *subject, uint64_t unused)
{
	const struct node *node = subject;

	if (node->core != NULL)
		check_tested(world, node);
	schedule_in(world, 2 * MINUTE, on_checking_tests, subject, unused);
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
	secondary_init(world, node);
	if (world->has_dns_command)
		schedule_in(world, NOTICED_MS, on_checking_tests, node, 0);
	random_switch(world, before);
}

/* Returns true if the home's probes have been reaching one of its relays for a while. */
static bool can_probe(struct world *world, const struct node *node)
{
	const struct node_view view = core_view_node(node->core);
	bool has_witness = false;

	for (unsigned i = 0; i < view.relay_count; i++)
		has_witness |= open_remote_relay(world, &view.relays[i]) != NULL;
	return has_witness && !node->is_port25_blocked &&
	       is_spared(world, node,
	               1U << FAULT_POWER_OFF | 1U << FAULT_SMTP_OUT_BLOCKED | 1U << FAULT_SMTP_INTERCEPTED);
}

/* Returns true if port 25 at `address` has been closed for a while, or was never open. */
static bool is_closed(struct world *world, const struct address *address)
{
	const struct node *relay = node_at_public(world, address);
	const struct internet_host *host = internet_host(world, address);

	if (relay == NULL)
		return host == NULL || (host->owner == NULL && host->reassigned_ms == 0);
	return relay->fault_until_ms[FAULT_SMTP_IN_BLOCKED] > world->now_ms &&
	       relay->fault_since_ms[FAULT_SMTP_IN_BLOCKED] < world->now_ms - NOTICED_MS;
}

static void check_reachable(
        struct world *world, const struct node *node, const struct dns_update_request *request)
{
	bool has_remote = false, adds_closed = false;

	for (const struct address *address = request->addresses;
	        address < request->addresses + request->count; address++) {
		if (address_compare(address, &node->public) == 0)
			continue; /* a member does not probe itself (SPEC 11.3) */
		if (!is_closed(world, address))
			has_remote = true;
		else
			adds_closed |= !addresses_contain(
			        node->static_addresses, node->static_address_count, address);
	}
	if (rule_fails(world, RULE_REACHABLE_ONLY, has_remote && !adds_closed))
		violation(world, RULE_REACHABLE_ONLY, "%s %s whose port 25 is closed", node->name,
		        adds_closed ? "adds an address" : "lists only remote relays");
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
	struct provider *provider = &node->provider;
	bool is_down, is_ok;

	check_update(world, node, request);
	if (node->core != NULL && can_probe(world, node))
		check_reachable(world, node, request);
	if (random_chance(world, 10))
		provider->down_until_ms =
		        max_ms(provider->down_until_ms, world->now_ms + random_duration(world));
	is_down = world->now_ms < provider->down_until_ms;
	trace(world, node, "runs dns_command with %u addresses%s", request->count,
	        is_down ? ", in vain" : "");
	if (!is_down) {
		node->static_address_count = request->count;
		memcpy(node->static_addresses, request->addresses, sizeof node->static_addresses);
	}
	is_ok = random_chance(world, 20) ? is_down : !is_down; /* the exit status may be wrong */
	if (is_ok || provider->run_ms <= node->configured_ms)
		provider->errors = 0;
	provider->errors += !is_ok;
	provider->run_ms = world->now_ms;
	return is_ok;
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
