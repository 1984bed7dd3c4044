/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/siege.h"

#include "tests/simulation/adversary.h"
#include "tests/simulation/operators.h"
#include "tests/simulation/preconditions.h"

enum { START_MS = 2 * HOUR, ROUND_MS = 2 * HOUR, CHECK_INTERVAL_MS = MINUTE };

static bool is_patient(const struct world *world)
{
	return world->seed % 2 == 1;
}

/* The honest relays are the nodes before `home`. A cut link does not make one broken. */
static void check_zone(
        struct world *world, const struct node *home, const struct node *publisher, unsigned pool)
{
	struct address_set addresses = {.count = 0};
	unsigned working = 0, listed = 0;
	enum excuse excuse = EXCUSE_NONE;

	served_zone_lookup(&publisher->zones[pool], member_host(world, pool, home->key).text, &addresses);
	for (const struct node *relay = world->nodes; relay < home; relay++) {
		working += is_healthy(world, relay);
		listed += is_healthy(world, relay) && address_set_contains(&addresses, &relay->public);
	}
	if (!is_healthy(world, publisher))
		excuse = EXCUSE_ZONE_FROZEN;
	else if (2 * working <= home->index + count_byzantine_friends(world, home))
		excuse = EXCUSE_TOO_FEW_RELAYS;
	if (rule_applies(world, RULE_NO_MINORITY_TAKEOVER, excuse) && listed == 0)
		violation(world, RULE_NO_MINORITY_TAKEOVER,
		        "%s is under siege, and %s lists none of its %u working relays", home->name,
		        publisher->name, working);
}

static void on_check(struct world *world, void *home, uint64_t unused)
{
	for (unsigned i = 0; i < WORLD_PUBLISHERS * world->pool_count; i++)
		check_zone(world, home, &world->nodes[i / world->pool_count], i % world->pool_count);
	schedule_in(world, CHECK_INTERVAL_MS, on_check, home, unused);
}

static void on_round(struct world *world, void *subject, uint64_t unused)
{
	const struct node *home = subject;

	if (world->now_ms >= world->heal_ms)
		return;
	for (unsigned i = 0; i < home->index; i++) {
		int64_t until_ms = min_ms(world->now_ms + ROUND_MS + MINUTE, world->heal_ms);

		if (!is_patient(world) && random_chance(world, 30))
			continue;
		trace(world, home, "the adversary cuts its link to %s", world->nodes[i].name);
		world->cut_until_ms[i][home->index] = world->cut_until_ms[home->index][i] = until_ms;
		for (unsigned kind = 0; kind < DOCUMENT_KINDS; kind++)
			world->adversary->channels[i][kind].frozen_until_ms = until_ms;
	}
	schedule_in(world, ROUND_MS, on_round, subject, unused);
}

/* Makes the attacker a relay of `home` that looks healthy, and a path to the publishers. */
static void place_attacker(struct world *world, struct persona *attacker, const struct node *home)
{
	struct node *host = attacker->host;

	for (unsigned i = 0; i <= home->index; i++) {
		if (i < WORLD_PUBLISHERS || i == home->index)
			host->friends[i] = world->nodes[i].friends[host->index] = true;
	}
	world->adversary->machines[host->index].passes_canaries = true;
	persona_publish_plausible(world, attacker, CARD);
}

void siege_init(struct world *world)
{
	struct node *home = &world->nodes[world->node_count - BYZANTINE_MEMBERS - 1];

	home->relays = false;
	for (struct node *relay = world->nodes; relay < home; relay++) {
		relay->relays = true;
		if (relay->public.length == 0)
			operator_assign_address(world, relay);
		operator_plan_friendship(home, relay);
	}
	for (unsigned i = 0; i < BYZANTINE_MEMBERS; i++)
		place_attacker(world, world->adversary->personas[i], home);
	if (is_patient(world))
		world->adversary->enabled_steps = 0;
	schedule_at(world, START_MS, on_round, home, 0);
	schedule_at(world, START_MS, on_check, home, 0);
}
