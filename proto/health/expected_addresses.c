/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/expected_addresses.h"

#include <stdlib.h>

#include "proto/util/alloc.h"

/* The arguments of expected_addresses_audit(). */
struct facts {
	const struct health_inputs *inputs;
	const struct relay_health *serving;
	unsigned serving_count;
	int64_t now_ms;
};

/*
 * Tests whether `address` belongs to a relay that we have withdrawn because a different server now answers
 * there.
 */
static bool is_lost(const struct facts *facts, const struct address *address)
{
	const struct reachability *reachability = facts->inputs->reachability;

	for (unsigned i = 0; i < facts->serving_count; i++) {
		const struct member *relay = facts->serving[i].relay;
		const struct canary_failure *failure = facts->serving[i].failure;

		if (failure == NULL || member_publishes(facts->inputs->members->self, relay) ||
		        address_compare(&relay->card.public4, address) != 0)
			continue;
		if (failure->outcome == CANARY_WRONG_HOST ||
		        reachability_get(reachability, relay, FAMILY_IPV4)->wrong_host_ms != 0)
			return !reachability->is_intercepted;
	}
	return false;
}

static bool is_in_a_card(const struct members *members, const struct address *address)
{
	for (unsigned i = 0; i < members->ranked_count; i++) {
		if (address_compare(&members->ranked[i]->card.public4, address) == 0 ||
		        address_compare(&members->ranked[i]->card.public6, address) == 0)
			return true;
	}
	return false;
}

static void expect_address(
        struct address_audit *audit, const struct facts *facts, const struct address *address)
{
	if (!is_lost(facts, address))
		address_audit_expect(audit, address, facts->now_ms);
}

static void expect_member(struct address_audit *audit, const struct facts *facts, const struct member *member)
{
	expect_address(audit, facts, &member->card.public4);
	expect_address(audit, facts, &member->card.public6);
}

/* Sets `is_vacated` on formerly expected addresses at which no member's server is left. */
static void mark_vacated(struct address_audit *audit, const struct facts *facts)
{
	int64_t now_ms = facts->now_ms;

	for (unsigned i = 0; i < audit->expected_count; i++) {
		struct expected_address *former = &audit->expected[i];

		if (former->is_vacated || former->last_ms == now_ms ||
		        now_ms > former->last_ms + AUDIT_MEMORY_MS)
			continue;
		former->is_vacated = is_lost(facts, &former->address) ||
		                     !is_in_a_card(facts->inputs->members, &former->address);
	}
}

static void expect_publishers(struct address_audit *audit, const struct facts *facts)
{
	const struct delegation *delegation = facts->inputs->delegation;

	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];
		const struct member *publisher = members_find(facts->inputs->members, server->key);

		if (publisher != NULL)
			expect_member(audit, facts, publisher);
		/* We may lack a publisher's card, but the parent zone vouches for its name server. */
		expect_address(audit, facts, &server->address);
	}
}

void expected_addresses_audit(struct address_audit *audit, const struct health_inputs *inputs,
        const struct relay_health *serving, unsigned serving_count, int64_t now_ms)
{
	const struct facts *facts = &(struct facts){inputs, serving, serving_count, now_ms};
	const struct delegation *delegation = inputs->delegation;
	struct audit_answer *answers = allocate(delegation->count + 1, sizeof *answers);
	bool is_any_in_dns = false;

	for (unsigned i = 0; i < facts->serving_count; i++) {
		expect_member(audit, facts, facts->serving[i].relay);
		is_any_in_dns |= facts->serving[i].is_in_dns;
	}
	if (!is_any_in_dns)
		expect_publishers(audit, facts);
	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *server = &delegation->list[i];

		answers[i] = (struct audit_answer){
		        server->name, server->pool, server->own_addresses, server->own_address_count};
	}
	mark_vacated(audit, facts);
	address_audit_compare(audit, answers, delegation->count, delegation->seen_ms);
	free(answers);
}
