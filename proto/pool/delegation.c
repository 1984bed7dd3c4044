/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/delegation.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

_Static_assert((int)POOLS_MAX <= (int)DELEGATION_POOLS_MAX, "one job covers all pools");

enum {
	FAILING_POLL_INTERVAL_MS = 15000, /* detect recovery quickly */
	CHANGE_DELAY_MS = 2000,           /* about the time a publisher needs to apply a new card */
};

void delegation_fini(struct delegation *delegation)
{
	free(delegation->list);
	free(delegation->publishers);
	*delegation = (struct delegation){.count = 0};
}

struct bytes delegation_publishers(const struct delegation *delegation)
{
	return bytes_of(delegation->publishers, delegation->publisher_count * (size_t)KEY_SIZE);
}

unsigned delegation_address_count(const struct delegation *delegation)
{
	unsigned count = 0;

	for (unsigned i = 0; i < delegation->count; i++) {
		const struct address *address = &delegation->list[i].address;
		bool is_new = address->length != 0;

		for (unsigned k = 0; k < i; k++)
			is_new &= address_compare(&delegation->list[k].address, address) != 0;
		count += is_new;
	}
	return count;
}

bool name_server_returns(const struct name_server *server, const struct address *address)
{
	return addresses_contain(server->own_addresses, server->own_address_count, address);
}

unsigned delegation_count_answers(const struct delegation *delegation, const struct address *address)
{
	unsigned count = 0;

	for (unsigned i = 0; i < delegation->count; i++)
		count += name_server_returns(&delegation->list[i], address);
	return count;
}

bool delegation_can_spare(const struct delegation *delegation, const struct name_server *server)
{
	static const uint8_t nobody[KEY_SIZE];
	bool has_other_publisher = false;

	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *other = &delegation->list[i];

		if (!other->is_authoritative || strcmp(other->pool, server->pool) != 0)
			continue;
		if (strcmp(other->name, server->name) == 0)
			return false;
		has_other_publisher |= !other->lacks_own_name && memcmp(other->key, nobody, KEY_SIZE) != 0 &&
		                       memcmp(other->key, server->key, KEY_SIZE) != 0;
	}
	return has_other_publisher;
}

/*
 * Returns the member whose card has the address of `server`, or NULL. If several match, prefers the one whose
 * KEY8 is in the server's name, then the one with the largest trust share.
 */
static const struct member *find_publisher(const struct members *members, const struct name_server *server)
{
	const struct member *found = NULL;

	for (unsigned i = 0; i < members->ranked_count && server->address.length != 0; i++) {
		const struct member *member = members->ranked[i];
		char key8[sizeof "-12345678."];

		if (address_compare(&member->card.public4, &server->address) != 0 &&
		        address_compare(&member->card.public6, &server->address) != 0)
			continue;
		snprintf(key8, sizeof key8, "-%.8s.", key_text(member->key).text);
		if (strstr(server->name, key8) != NULL)
			return member;
		if (found == NULL)
			found = member;
	}
	return found;
}

void delegation_find_publishers(struct delegation *delegation, const struct members *members)
{
	if (delegation->members_generation == members->generation)
		return;
	delegation->members_generation = members->generation;
	free(delegation->publishers);
	delegation->publishers = NULL;
	delegation->publisher_count = 0;
	for (unsigned i = 0; i < delegation->count; i++) {
		struct name_server *server = &delegation->list[i];
		const struct member *publisher = find_publisher(members, server);

		memset(server->key, 0, KEY_SIZE);
		if (publisher == NULL)
			continue;
		memcpy(server->key, publisher->key, KEY_SIZE);
		sorted_get_or_insert(
		        &delegation->publishers, &delegation->publisher_count, KEY_SIZE, server->key);
	}
}

/* --- Requests --- */

void delegation_apply_settings(struct delegation *delegation, const struct settings *settings)
{
	if (settings->pool_count == 0 && delegation->seen_ms != 0)
		delegation_fini(delegation);
}

void delegation_on_card(struct delegation *delegation, const struct context *ctx, uint64_t card_seq)
{
	if (card_seq == delegation->card_seq)
		return;
	delegation->card_seq = card_seq;
	delegation->card_ms = ctx->now.mono_ms;
	task_schedule(ctx, JOB_DELEGATION, NO_SUBJECT, ctx->now.mono_ms + CHANGE_DELAY_MS);
}

void delegation_prepare(const struct context *ctx, struct job_request *request)
{
	for (unsigned i = 0; i < ctx->settings->pool_count; i++) {
		struct delegation_query *query = &request->delegation.pools[request->delegation.count++];
		const char *pool = ctx->settings->pools[i].text;

		memcpy(query->pool, pool, sizeof query->pool);
		if (snprintf(query->own_name, sizeof query->own_name, "%s.%s", key16_text(ctx->key).text,
		            pool) > DOMAIN_LENGTH_MAX)
			query->own_name[0] = '\0';
	}
}

/* --- Results --- */

static void add_server(struct delegation *updated, const struct name_server *server)
{
	struct name_server *added = array_add(&updated->list, &updated->count, sizeof *added);

	*added = *server;
}

static void add_answer(
        struct delegation *updated, const struct pool_answer *pool, const struct name_server_answer *answer)
{
	struct name_server server = {
	        .address = answer->address,
	        .address6 = answer->address6,
	        .is_authoritative = answer->is_authoritative,
	        .lacks_own_name = answer->lacks_own_name,
	        .serial = answer->serial,
	        .key_tag = answer->key_tag,
	        .own_address_count = answer->own_address_count,
	};

	memcpy(server.pool, pool->pool, sizeof server.pool);
	memcpy(server.name, answer->name, sizeof server.name);
	server.reason = answer->reason;
	memcpy(server.own_addresses, answer->own_addresses, sizeof server.own_addresses);
	add_server(updated, &server);
}

static void add_pool(
        struct delegation *updated, const struct delegation *previous, const struct pool_answer *pool)
{
	updated->is_undelegated |= pool->status == POOL_NOT_DELEGATED || pool->status == POOL_UNREGISTERED;
	if (pool->status == POOL_UNREGISTERED)
		updated->unregistered = domain_name_of(text_bytes(pool->pool));
	for (unsigned i = 0; i < pool->server_count; i++)
		add_answer(updated, pool, &pool->servers[i]);
	if (pool->status != POOL_LOOKUP_FAILED)
		return;
	updated->reason = pool->reason;
	for (unsigned i = 0; i < previous->count; i++) {
		if (strcmp(previous->list[i].pool, pool->pool) == 0)
			add_server(updated, &previous->list[i]);
	}
}

/* Returns true if another server of the same pool and signing key has a later serial (RFC 1982). */
static bool is_behind(const struct delegation *delegation, const struct name_server *server)
{
	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *other = &delegation->list[i];

		if (other->is_authoritative && strcmp(other->pool, server->pool) == 0 &&
		        other->key_tag == server->key_tag && server->key_tag != 0 &&
		        (int32_t)(other->serial - server->serial) > 0)
			return true;
	}
	return false;
}

/*
 * Returns when `server` fell behind with this serial, or `now_ms` if it was current at the previous lookup.
 */
static int64_t behind_since_ms(
        const struct delegation *previous, const struct name_server *server, int64_t now_ms)
{
	for (unsigned i = 0; i < previous->count; i++) {
		const struct name_server *old = &previous->list[i];

		if (old->stale_ms != 0 && old->serial == server->serial &&
		        strcmp(old->pool, server->pool) == 0 &&
		        address_compare(&old->address, &server->address) == 0)
			return old->stale_ms;
	}
	return now_ms;
}

static bool has_failing_server(const struct delegation *delegation)
{
	for (unsigned i = 0; i < delegation->count; i++) {
		if (!delegation->list[i].is_authoritative || delegation->list[i].lacks_own_name)
			return true;
	}
	return false;
}

bool delegation_on_result(struct delegation *delegation, struct context *ctx, const struct job_result *result)
{
	struct delegation updated = {.card_seq = delegation->card_seq, .card_ms = delegation->card_ms};
	int64_t now_ms = max_ms(ctx->now.mono_ms, 1);

	if (ctx->settings->pool_count == 0)
		return result->error == JOB_OK;
	for (unsigned i = 0; i < result->delegation.count; i++)
		add_pool(&updated, delegation, &result->delegation.pools[i]);
	if (updated.count == 0 && !updated.is_undelegated) {
		delegation->reason = updated.reason;
		return false;
	}
	for (unsigned i = 0; i < updated.count; i++) {
		struct name_server *server = &updated.list[i];

		if (server->is_authoritative && is_behind(&updated, server))
			server->stale_ms = behind_since_ms(delegation, server, now_ms);
	}
	updated.is_undelegated = updated.count == 0;
	updated.seen_ms = now_ms;
	delegation_fini(delegation);
	*delegation = updated;
	if (delegation->card_seq != 0)
		task_schedule(ctx, JOB_DELEGATION, NO_SUBJECT,
		        now_ms + max_ms(CHANGE_DELAY_MS, (now_ms - delegation->card_ms) / 2));
	if (has_failing_server(delegation))
		task_schedule(ctx, JOB_DELEGATION, NO_SUBJECT, now_ms + FAILING_POLL_INTERVAL_MS);
	return !reason_is_set(&delegation->reason);
}

const struct reason *delegation_lasting_failure(const struct context *ctx)
{
	enum { GRACE_MS = 30000 }; /* three lookups: at 0, 5 and 15 s */
	const struct observation *seen = task_get(ctx, JOB_DELEGATION, NO_SUBJECT);

	return seen->failures > 1 && ctx->now.mono_ms > seen->failing_ms + GRACE_MS ? seen->reason : NULL;
}
