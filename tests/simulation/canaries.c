/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/canaries.h"

#include <string.h>

#include "tests/simulation/byzantine.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/network.h"
#include "tests/simulation/node.h"

/* Returns true if the node's ingress accepts canaries for `domain`. */
static bool accepts_canary_domain(struct world *world, const struct node *node, const char *domain)
{
	const struct domain *known = world_find_domain(world, domain);

	return known != NULL && known->is_claimed[node->index];
}

/* Delivers a canary token to the home's ingress, authenticated as `relay`. */
static void canary_deliver(struct world *world, const struct node *relay, struct node *home,
        const uint8_t token[CANARY_TOKEN_SIZE])
{
	struct mta *mta = &home->mta;
	struct canary_arrival *arrival;

	if (home->is_byzantine || !mta_passes_live_mail(world, relay, home))
		return;
	arrival = &mta->canaries[mta->canary_count++ % COUNT_OF(mta->canaries)];
	memcpy(arrival->relay, relay->key, KEY_SIZE);
	memcpy(arrival->token, token, CANARY_TOKEN_SIZE);
}

static enum canary_outcome offer_to_byzantine(
        struct world *world, const struct node *relay, const struct canary_request *canary)
{
	enum canary_outcome outcome = byzantine_canary_reply(world, relay);

	for (unsigned i = 0; i < world->node_count && outcome == CANARY_NONE; i++) {
		if (accepts_canary_domain(world, &world->nodes[i], canary->domain))
			canary_deliver(world, relay, &world->nodes[i], canary->token);
	}
	return outcome == CANARY_NONE ? CANARY_ACCEPTED : outcome;
}

enum canary_outcome canary_send(
        struct world *world, struct node *sender, struct node *relay, const struct canary_request *canary)
{
	struct node *home;

	if (relay == NULL || (relay != sender && !network_reaches(world, sender, relay)) ||
	        node_has_fault(world, relay, FAULT_MTA_DOWN) || relay->has_undone_relay)
		return CANARY_UNREACHABLE;
	if (relay->is_byzantine)
		return offer_to_byzantine(world, relay, canary);
	if (node_has_fault(world, relay, FAULT_RELAY_REJECTS))
		return CANARY_REFUSED;
	home = mta_next_hop(world, relay, canary->domain);
	if (home == NULL || !mta_passes_live_mail(world, relay, home))
		return CANARY_DEFERRED;
	if (!node_has_fault(world, relay, FAULT_RELAY_DISCARDS) &&
	        accepts_canary_domain(world, home, canary->domain))
		canary_deliver(world, relay, home, canary->token);
	return CANARY_ACCEPTED;
}

void canaries_block_port25(struct world *world)
{
	static const unsigned percents[] = {0, 0, 0, 0, 30, 60, 100};
	unsigned percent = percents[random_index(world, COUNT_OF(percents))];

	for (unsigned i = 0; i < world->node_count; i++) {
		struct node *node = &world->nodes[i];

		/* Setup does not let a member without outgoing port 25 publish. */
		node->is_port25_blocked =
		        !node->is_byzantine && !node->publishes && random_chance(world, percent);
		if (node->is_port25_blocked)
			trace(world, node, "cannot connect to port 25");
	}
}
