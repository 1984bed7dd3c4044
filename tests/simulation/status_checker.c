/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/status_checker.h"

#include <string.h>

#include "proto/core_view.h"
#include "proto/util/alloc.h"
#include "tests/simulation/byzantine.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/mta.h"
#include "tests/simulation/node.h"
#include "tests/simulation/premises.h"

enum {
	GREEN_MAX_MS = 15 * MINUTE,
	MOVE_MS = 7 * HOUR, /* an hour each for the TTL, the lookup and a retry; four on hold (SPEC 8.8) */
};

enum trouble {
	TROUBLE_STRANGER,
	TROUBLE_BROKEN_RELAY,
	TROUBLE_BYZANTINE_RELAY,
	TROUBLE_DISGUISED_RELAY,
	TROUBLE_NO_ENTRANCE,
	TROUBLE_QUEUED,
	TROUBLE_COUNT
};

static const char *const trouble_texts[TROUBLE_COUNT] = {
        [TROUBLE_STRANGER] = "bounces at the former address of",
        [TROUBLE_BROKEN_RELAY] = "is refused or discarded by",
        [TROUBLE_BYZANTINE_RELAY] = "is stopped, as canaries are, by",
        [TROUBLE_DISGUISED_RELAY] = "is stopped, unlike canaries, by",
        [TROUBLE_NO_ENTRANCE] = "is accepted nowhere for",
        [TROUBLE_QUEUED] = "is stuck in the queue of",
};

/* Where a trouble happens. */
struct culprit {
	const struct node *node;      /* NULL: there is no such trouble */
	const struct node *publisher; /* whose name server leads there; NULL: does not apply */
	struct address address;       /* set if `publisher` is */
};

/* What goes wrong with one domain's mail now, by the index of the node that causes it. */
struct prospect {
	struct culprit culprits[WORLD_NODES_MAX][TROUBLE_COUNT];
	struct culprit deferring; /* a Byzantine relay that defers; it matters only if no other accepts */
};

/* How long one trouble of one domain at one node has lasted. */
struct spell {
	int64_t troubled_ms; /* while meshd ran */
	int64_t green_ms;    /* the last part of that, during which the screen was green */
};

struct spells {
	struct spell of[WORLD_DOMAINS_MAX][WORLD_NODES_MAX][TROUBLE_COUNT];
};

/* --- What a sender would meet --- */

static void note(struct prospect *prospect, enum trouble trouble, struct culprit culprit)
{
	prospect->culprits[culprit.node->index][trouble] = culprit;
}

static enum trouble byzantine_trouble(const struct world *world, const struct node *node)
{
	return byzantine_canary_reply(world, node) == CANARY_ARRIVED ? TROUBLE_DISGUISED_RELAY
	                                                             : TROUBLE_BYZANTINE_RELAY;
}

/* Notes the trouble at one address. Returns true if a sender's attempt ends there, for better or worse. */
static bool try_address(
        struct world *world, const struct domain *domain, struct culprit at, struct prospect *prospect)
{
	struct node *node = node_at_public(world, &at.address);
	const struct internet_host *host = internet_host(world, &at.address);

	at.node = node;
	if (node == NULL) {
		if (host == NULL || host->foreign_since_ms == 0)
			return false;
		at.node = host->owner;
		note(prospect, TROUBLE_STRANGER, at);
	} else if (node->is_byzantine) {
		if (byzantine_defers(world, node)) {
			prospect->deferring = at;
			return false;
		}
		note(prospect, byzantine_trouble(world, node), at);
	} else if (!mta_is_reachable(world, node)) {
		return false;
	} else if (mta_loses_mail(world, node, domain)) {
		note(prospect, TROUBLE_BROKEN_RELAY, at);
	} else {
		return !mta_defers(world, node, domain->name);
	}
	return true;
}

/* Tries all addresses that the name server of publisher number `index` gives for an MX host. */
static bool try_host(struct world *world, const struct domain *domain, const char *host, unsigned index,
        struct prospect *prospect)
{
	bool ends = strcmp(host, PROVIDER_MX) == 0;

	for (unsigned pool = 0; pool < world->pool_count; pool++) {
		const struct served_zone *zone =
		        pool_server_zone(world, pool, &world->pools[pool].servers[index]);
		struct address_set addresses;

		if (zone == NULL || served_zone_lookup(zone, host, &addresses) != DNS_OK)
			continue;
		for (unsigned i = 0; i < addresses.count; i++) {
			struct culprit at = {.publisher = zone->node, .address = addresses.list[i]};

			ends |= try_address(world, domain, at, prospect);
		}
	}
	return ends;
}

/* Tries the MX hosts in the order of preference, until an attempt ends. Returns false if none does. */
static bool try_domain(
        struct world *world, const struct domain *domain, unsigned index, struct prospect *prospect)
{
	bool is_tried[WORLD_MX_MAX] = {false};
	unsigned ended_at = UINT16_MAX; /* a preference */

	for (unsigned round = 0; round < domain->mx_count; round++) {
		unsigned best = WORLD_MX_MAX;

		for (unsigned i = 0; i < domain->mx_count; i++) {
			if (!is_tried[i] && (best == WORLD_MX_MAX ||
			                            domain->mx[i].preference < domain->mx[best].preference))
				best = i;
		}
		is_tried[best] = true;
		if (domain->mx[best].preference <= ended_at &&
		        try_host(world, domain, domain->mx[best].host, index, prospect))
			ended_at = domain->mx[best].preference;
	}
	return ended_at != UINT16_MAX;
}

static struct prospect find_prospect(struct world *world, const struct domain *domain)
{
	struct prospect prospect = {.deferring.node = NULL};
	bool has_entrance = false;

	for (unsigned i = 0; i < WORLD_PUBLISHERS && domain->outage_until_ms <= world->now_ms; i++)
		has_entrance |= try_domain(world, domain, i, &prospect);
	if (!has_entrance && prospect.deferring.node != NULL)
		note(&prospect, byzantine_trouble(world, prospect.deferring.node), prospect.deferring);
	else if (!has_entrance)
		note(&prospect, TROUBLE_NO_ENTRANCE, (struct culprit){.node = domain->home});
	for (unsigned i = 0; i < world->mail->pending_count; i++) {
		const struct mail *mail = world->mail->pending[i];

		if (mail->domain == domain && mail->holder != NULL &&
		        mail->accepted_ms < world->now_ms - MINUTE)
			note(&prospect, TROUBLE_QUEUED, (struct culprit){.node = mail->holder});
	}
	return prospect;
}

/* --- The screen --- */

static bool is_green(const struct domain *domain)
{
	struct node_view view = core_view_node(domain->home->core);

	for (unsigned i = 0; i < view.domain_count; i++) {
		if (strcmp(view.domains[i].domain, domain->name) == 0)
			return view.domains[i].state == EVIDENCE_PROVEN;
	}
	return false;
}

/* Returns true if senders get an answer for the home's name, but no publisher can keep that up to date. */
static bool are_all_answers_old(struct world *world, const struct domain *domain)
{
	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++) {
		bool heard[WORLD_NODES_MAX] = {false};

		find_heard(world, &world->nodes[i], heard);
		if (is_healthy(world, &world->nodes[i]) && heard[domain->home->index] &&
		        pool_server_zone(world, 0, &world->pools[0].servers[i]) != NULL)
			return false;
	}
	return dns_pool_is_up(world) && domain->outage_until_ms <= world->now_ms &&
	       domain_is_set_up(world, domain) && is_healthy(world, domain->home);
}

static enum known_fault explain_green(
        struct world *world, const struct domain *domain, enum trouble trouble, const struct culprit *culprit)
{
	if (trouble == TROUBLE_STRANGER)
		return explain_unnoticed_stranger(
		        world, domain->home, internet_host(world, &culprit->address));
	if (trouble == TROUBLE_BYZANTINE_RELAY && byzantine_forges_canaries(world))
		return KNOWN_FORGED_CANARY;
	if (trouble == TROUBLE_NO_ENTRANCE && are_all_answers_old(world, domain))
		return KNOWN_RELAYS_NOT_ANSWERED;
	if (trouble == TROUBLE_BROKEN_RELAY && culprit->node == domain->home)
		return KNOWN_OWN_RELAY_UNTESTED;
	if (trouble == TROUBLE_QUEUED && domain->old_home != NULL &&
	        world->now_ms < domain->moved_ms + MOVE_MS)
		return KNOWN_HELD_AFTER_MOVE;
	if (trouble == TROUBLE_QUEUED && culprit->node != domain->home &&
	        !are_connected(world, culprit->node, domain->home))
		return KNOWN_QUEUE_AT_ABSENT_RELAY;
	return KNOWN_NONE;
}

static void check_spell(struct world *world, const struct domain *domain, enum trouble trouble,
        const struct culprit *culprit, struct spell *spell)
{
	/* No test can tell a relay that passes the tests and nothing else. */
	enum excuse excuse = trouble == TROUBLE_DISGUISED_RELAY ? EXCUSE_BYZANTINE_RELAY : EXCUSE_NONE;

	spell->troubled_ms += MINUTE;
	spell->green_ms = is_green(domain) ? spell->green_ms + MINUTE : 0;
	/* The first sample counts as a minute, but may have been a moment. */
	if (spell->troubled_ms <= GREEN_MAX_MS + MINUTE || !rule_applies(world, RULE_GREEN_IS_EARNED, excuse))
		return;
	if (spell->green_ms > GREEN_MAX_MS + MINUTE &&
	        !is_known_fault(world, RULE_GREEN_IS_EARNED, explain_green(world, domain, trouble, culprit)))
		violation(world, RULE_GREEN_IS_EARNED,
		        "%s has been proven for %d minutes, while its mail %s %s", domain->name,
		        (int)(spell->green_ms / MINUTE) - 1, trouble_texts[trouble], culprit->node->name);
}

static void check_domain(struct world *world, const struct domain *domain, struct spells *spells)
{
	struct prospect prospect = {.deferring.node = NULL};

	if (domain->home->core != NULL && domain->is_claimed[domain->home->index])
		prospect = find_prospect(world, domain);
	for (unsigned i = 0; i < world->node_count; i++) {
		for (enum trouble trouble = 0; trouble < TROUBLE_COUNT; trouble++) {
			const struct culprit *culprit = &prospect.culprits[i][trouble];
			struct spell *spell = &spells->of[domain->index][i][trouble];

			if (culprit->node != NULL)
				check_spell(world, domain, trouble, culprit, spell);
			else
				*spell = (struct spell){.troubled_ms = 0};
		}
	}
}

static void on_check(struct world *world, void *subject, uint64_t unused)
{
	for (unsigned i = 0; i < world->domain_count; i++)
		check_domain(world, &world->domains[i], subject);
	schedule_in(world, MINUTE, on_check, subject, unused);
}

void status_checker_init(struct world *world)
{
	schedule_at(world, MINUTE, on_check, allocate(1, sizeof(struct spells)), 0);
}
