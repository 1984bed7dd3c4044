/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/answer_audit.h"

#include "proto/membership/fail_open.h"

enum { CONFIRM_MS = 90000 }; /* longer than the 60 s between lookups of the name servers */

/* Returns the relay that our card selects and that has `address` in its card, or NULL. */
static const struct member *relay_at(const struct health_inputs *inputs, const struct address *address)
{
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned count = health_selected_relays(inputs, relays);

	for (unsigned i = 0; i < count; i++) {
		if (health_has_address(relays[i], address))
			return relays[i];
	}
	return NULL;
}

static bool is_publisher_address(const struct health_inputs *inputs, const struct address *address)
{
	for (unsigned i = 0; i < inputs->delegation->count; i++) {
		const struct name_server *server = &inputs->delegation->list[i];
		const struct member *publisher = members_find(inputs->members, server->key);

		/* We may lack a publisher's card, but the parent zone vouches for its name server. */
		if (address_compare(&server->address, address) == 0 ||
		        (publisher != NULL && health_has_address(publisher, address)))
			return true;
	}
	return false;
}

/* Returns true if `server` gave the fallback answer for a member without relays (SPEC 10.5). */
static bool returns_only_publishers(const struct health_inputs *inputs, const struct name_server *server)
{
	for (unsigned i = 0; i < server->own_address_count; i++) {
		if (!is_publisher_address(inputs, &server->own_addresses[i]))
			return false;
	}
	return true;
}

/* Returns what is wrong with the answer of `server`, or FINDING_NONE. */
static struct finding check_answer(const struct context *ctx, const struct health_inputs *inputs,
        const struct name_server *server, const struct relay_health *serving, unsigned serving_count)
{
	struct finding finding = finding_make(FINDING_NONE, NULL, NULL);
	bool has_fallback_address = false; /* the answer includes a host that would defer our mail */
	unsigned missing = 0;

	finding_set_name(finding.host, server->name);
	finding_set_name(finding.pool, server->pool);
	for (unsigned i = 0; i < server->own_address_count; i++) {
		const struct member *relay = relay_at(inputs, &server->own_addresses[i]);

		if (relay != NULL
		                ? health_has_lost_given_address(ctx, inputs, relay, &server->own_addresses[i])
		                : !returns_only_publishers(inputs, server)) {
			finding.code = FINDING_NS_MISLEADS;
			finding.address = server->own_addresses[i];
			return finding;
		}
		has_fallback_address |=
		        relay == NULL || (!health_is_served_by(inputs, relay) &&
		                                 member_excludes_relay(inputs->members->self, relay));
	}
	for (unsigned i = 0; i < serving_count; i++)
		missing += !name_server_returns(server, &serving[i].relay->public[FAMILY_IPV4]);
	if (serving_count > 0 && (has_fallback_address || !can_exclude_failing(serving_count, missing)))
		finding.code = FINDING_POOL_RELAYS_MISSING;
	return finding;
}

/* Returns true if a name server of the same pool, other than the one in `wrong`, answers correctly. */
static bool other_server_is_correct(const struct context *ctx, const struct health_inputs *inputs,
        const struct finding *wrong, const struct relay_health *serving, unsigned serving_count)
{
	for (unsigned i = 0; i < inputs->delegation->count; i++) {
		const struct name_server *server = &inputs->delegation->list[i];

		if (strcmp(server->pool, wrong->pool) == 0 && strcmp(server->name, wrong->host) != 0 &&
		        server->own_address_count > 0 &&
		        check_answer(ctx, inputs, server, serving, serving_count).code == FINDING_NONE)
			return true;
	}
	return false;
}

void answer_audit_run(struct answer_audit *audit, const struct context *ctx,
        const struct health_inputs *inputs, const struct relay_health *serving, unsigned serving_count)
{
	const struct delegation *delegation = inputs->delegation;
	struct finding *worst = &audit->finding;

	*worst = finding_make(FINDING_NONE, NULL, NULL);
	for (unsigned i = 0; i < delegation->count && worst->code != FINDING_NS_MISLEADS; i++) {
		struct finding finding =
		        check_answer(ctx, inputs, &delegation->list[i], serving, serving_count);

		/* An empty answer is reported elsewhere. */
		if (delegation->list[i].own_address_count > 0 && finding.code != FINDING_NONE)
			*worst = finding;
	}
	if (worst->code == FINDING_NONE) {
		audit->wrong_ms = 0;
		return;
	}
	if (audit->wrong_ms == 0)
		audit->wrong_ms = max_ms(ctx->now.mono_ms, 1);
	if (delegation->seen_ms < audit->wrong_ms + CONFIRM_MS) {
		worst->code = FINDING_PENDING;
		worst->detail = "answers";
	} else {
		worst->is_removable = other_server_is_correct(ctx, inputs, worst, serving, serving_count);
	}
}
