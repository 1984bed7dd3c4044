/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/preconditions.h"

#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"

bool is_healthy(const struct world *world, const struct node *node)
{
	return node_is_healthy_since(node, world->now_ms - RECOVERY_MS);
}

int64_t frozen_until_ms(const struct node *node)
{
	const int64_t *until_ms = node->fault_until_ms;

	return max_ms(
	        until_ms[FAULT_POWER_OFF], max_ms(until_ms[FAULT_AGENT_DOWN], until_ms[FAULT_DISK_FULL]));
}

bool is_home_healthy_since(const struct node *node, int64_t since_ms)
{
	for (unsigned fault = 0; fault < FAULT_COUNT; fault++) {
		if (fault != FAULT_RELAY_REJECTS && fault != FAULT_RELAY_DISCARDS &&
		        node->fault_until_ms[fault] > since_ms)
			return false;
	}
	return true;
}

bool are_connected(const struct world *world, const struct node *a, const struct node *b)
{
	int64_t since_ms = world->now_ms - RECOVERY_MS;

	if (a->is_byzantine || b->is_byzantine || (a != b && !nodes_are_friends(a, b)))
		return false;
	return !a->blocks[b->index] && !b->blocks[a->index] && is_home_healthy_since(a, since_ms) &&
	       is_home_healthy_since(b, since_ms) &&
	       (a == b || world->cut_until_ms[a->index][b->index] <= since_ms);
}

/* Returns true if the member has mailboxes for all its claims. */
static bool has_all_mailboxes(const struct world *world, const struct node *member)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		const struct domain *domain = &world->domains[i];

		if (domain->is_claimed[member->index] && !domain->has_mailbox[member->index])
			return false;
	}
	return true;
}

bool can_relay(const struct world *world, const struct node *relay, const struct node *member)
{
	bool offers =
	        relay->relays && !relay->drains && relay->public.length > 0 && is_address_current(relay);
	bool is_allowed = !member->denies[relay->index];
	bool is_set_up = relay->setup_steps_left == 0 &&
	                 max_ms(relay->setup_ms, member->setup_ms) <= world->now_ms - SETUP_MS;

	return offers && is_allowed && is_set_up && is_healthy(world, relay) &&
	       are_connected(world, relay, member) && has_all_mailboxes(world, member);
}

bool selects_all_offers(const struct world *world, const struct node *member)
{
	unsigned offers = 1; /* its own server */

	for (unsigned i = 0; i < world->node_count; i++)
		offers += member->friends[i] && world->nodes[i].relays;
	return offers <= CARD_SELECTED_MAX;
}

bool is_established(const struct world *world, const struct domain *domain)
{
	int64_t polled_ms = world->now_ms - MX_POLL_MS;

	return domain_is_set_up(world, domain) && domain->outage_until_ms < polled_ms &&
	       domain->forged_until_ms < polled_ms;
}

bool mx_points_only_to_home(const struct world *world, const struct domain *domain)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *node = &world->nodes[i];

		if (node != domain->home && domain_points_to_node(world, domain, node))
			return false;
	}
	return true;
}

bool has_connected_friend(const struct world *world, const struct node *node)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		if (i != node->index && world->nodes[i].is_installed &&
		        are_connected(world, node, &world->nodes[i]))
			return true;
	}
	return false;
}

bool is_address_current(const struct node *node)
{
	return address_compare(&node->public, &node->configured_public) == 0;
}

bool can_probe_since(const struct node *node, int64_t since_ms)
{
	return !node->is_port25_blocked && node->fault_until_ms[FAULT_SMTP_OUT_BLOCKED] <= since_ms &&
	       node->fault_until_ms[FAULT_SMTP_INTERCEPTED] <= since_ms;
}

bool blocks_an_honest_member(const struct world *world, const struct node *node)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		if (node->blocks[i] && !world->nodes[i].is_byzantine)
			return true;
	}
	return false;
}

bool forwards_gossip(const struct world *world, const struct node *node)
{
	return node->is_installed && !blocks_an_honest_member(world, node) &&
	       node->configured_ms < world->now_ms - RECOVERY_MS;
}

void find_gossip_reachable(
        const struct world *world, const struct node *node, bool reachable[WORLD_NODES_MAX])
{
	reachable[node->index] = true;
	if (!forwards_gossip(world, node))
		return;
	for (unsigned i = 0; i < world->node_count; i++) {
		if (!reachable[i] && are_connected(world, node, &world->nodes[i]))
			find_gossip_reachable(world, &world->nodes[i], reachable);
	}
}

bool is_unusable(struct world *world, const struct address *address, const struct domain *domain)
{
	const struct node *node = node_at_public(world, address);

	if (node == NULL)
		return true;
	if (node->is_byzantine)
		return false;
	if (node_has_fault(world, node, FAULT_POWER_OFF))
		return true;
	if (node_has_fault(world, node, FAULT_DISK_FULL)) /* it answers 4xx, and senders go on */
		return false;
	if (node_has_fault(world, node, FAULT_MTA_DOWN) || node_has_fault(world, node, FAULT_VPN_DOWN) ||
	        node_has_fault(world, node, FAULT_SMTP_IN_BLOCKED))
		return true;
	return node != domain->home &&
	       (node->mta.accepts_since_ms[domain->index] == 0 ||
	               world->cut_until_ms[node->index][domain->home->index] > world->now_ms);
}

unsigned count_byzantine_friends(const struct world *world, const struct node *member)
{
	unsigned count = 0;

	for (unsigned i = 0; i < world->node_count; i++)
		count += member->friends[i] && world->nodes[i].is_byzantine;
	return count;
}

unsigned count_byzantine_addresses(struct world *world, const struct address_set *addresses)
{
	unsigned count = 0;

	for (unsigned i = 0; i < addresses->count; i++) {
		const struct node *node = node_at_public(world, &addresses->list[i]);

		count += node != NULL && node->is_byzantine;
	}
	return count;
}
