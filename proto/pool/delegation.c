/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/delegation.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

_Static_assert((int)POOLS_MAX <= (int)DELEGATION_POOLS_MAX, "one job covers all pools");

enum {
	POLL_INTERVAL_MS = 60000,
	FAULT_POLL_INTERVAL_MS = 15000, /* so that a repair shows soon */
	RETRY_MS = 5000,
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

/* --- Requests --- */

int64_t delegation_deadline(const struct delegation *delegation, const struct context *ctx)
{
	return delegation->job_id != 0 || ctx->settings->pool_count == 0 ? NEVER_MS : delegation->next_ms;
}

void delegation_refresh(struct delegation *delegation)
{
	delegation->next_ms = 0;
}

void delegation_run(struct delegation *delegation, struct context *ctx)
{
	if (delegation_deadline(delegation, ctx) > ctx->now.mono_ms)
		return;

	struct job_request request = {.type = JOB_DELEGATION};

	for (unsigned i = 0; i < ctx->settings->pool_count; i++) {
		struct delegation_query *query = &request.delegation.pools[request.delegation.count++];
		const char *pool = ctx->settings->pools[i].text;

		memcpy(query->pool, pool, sizeof query->pool);
		if (snprintf(query->own_name, sizeof query->own_name, "%s.%s", key16_text(ctx->key).text,
		            pool) > DOMAIN_LENGTH_MAX)
			query->own_name[0] = '\0';
	}
	delegation->job_id = context_start_job(ctx, &request);
	delegation->next_ms = NEVER_MS; /* the job's result sets it, unless a refresh comes first */
}

/* --- Results --- */

static bool has_publisher(const struct name_server *server)
{
	static const uint8_t no_key[KEY_SIZE];

	return memcmp(server->key, no_key, KEY_SIZE) != 0;
}

static void add_server(struct delegation *updated, const struct name_server *server)
{
	struct name_server *added = array_add(&updated->list, &updated->count, sizeof *added);

	*added = *server;
	if (has_publisher(server))
		sorted_get_or_insert(&updated->publishers, &updated->publisher_count, KEY_SIZE, server->key);
}

static void add_answer(struct delegation *updated, const struct delegation *previous,
        const struct pool_answer *pool, const struct name_server_answer *answer)
{
	struct name_server server = {
	        .address = answer->address,
	        .is_authoritative = answer->is_authoritative,
	        .lacks_own_name = answer->lacks_own_name,
	        .serial = answer->serial,
	        .own_address_count = answer->own_address_count,
	};

	memcpy(server.pool, pool->pool, sizeof server.pool);
	memcpy(server.name, answer->name, sizeof server.name);
	memcpy(server.key, answer->publisher, KEY_SIZE);
	memcpy(server.reason, answer->reason, sizeof server.reason);
	memcpy(server.own_addresses, answer->own_addresses, sizeof server.own_addresses);
	/* A server that is down keeps its publisher for as long as the parent zone names it. */
	for (unsigned i = 0; i < previous->count && !server.is_authoritative && !has_publisher(&server);
	        i++) {
		if (address_compare(&previous->list[i].address, &server.address) == 0)
			memcpy(server.key, previous->list[i].key, KEY_SIZE);
	}
	add_server(updated, &server);
}

static void add_pool(
        struct delegation *updated, const struct delegation *previous, const struct pool_answer *pool)
{
	updated->is_undelegated |= pool->status == POOL_NOT_DELEGATED;
	for (unsigned i = 0; i < pool->server_count; i++)
		add_answer(updated, previous, pool, &pool->servers[i]);
	if (pool->status != POOL_LOOKUP_FAILED)
		return;
	memcpy(updated->reason, pool->reason, sizeof updated->reason);
	for (unsigned i = 0; i < previous->count; i++) {
		if (strcmp(previous->list[i].pool, pool->pool) == 0)
			add_server(updated, &previous->list[i]);
	}
}

/* Returns true if another server of the same publisher and pool has a later serial (RFC 1982). */
static bool is_behind(const struct delegation *delegation, const struct name_server *server)
{
	for (unsigned i = 0; i < delegation->count; i++) {
		const struct name_server *other = &delegation->list[i];

		if (other->is_authoritative && strcmp(other->pool, server->pool) == 0 &&
		        memcmp(other->key, server->key, KEY_SIZE) == 0 &&
		        (int32_t)(other->serial - server->serial) > 0)
			return true;
	}
	return false;
}

/* Returns since when `server` has been behind with this serial; `now_ms` if it was not at the last lookup. */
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

static int64_t poll_interval_ms(const struct delegation *delegation)
{
	if (delegation->reason[0] != '\0')
		return RETRY_MS;
	for (unsigned i = 0; i < delegation->count; i++) {
		if (!delegation->list[i].is_authoritative || delegation->list[i].lacks_own_name)
			return FAULT_POLL_INTERVAL_MS;
	}
	return POLL_INTERVAL_MS;
}

void delegation_on_result(struct delegation *delegation, struct context *ctx, const struct job_result *result)
{
	struct delegation updated = {.count = 0};
	int64_t now_ms = max_ms(ctx->now.mono_ms, 1);

	if (!claim_pending(&delegation->job_id, result->id))
		return;
	if (result->error == JOB_OK)
		delegation->resolver_down_ms = 0;
	else if (delegation->resolver_down_ms == 0)
		delegation->resolver_down_ms = now_ms;

	for (unsigned i = 0; i < result->delegation.count; i++)
		add_pool(&updated, delegation, &result->delegation.pools[i]);
	if (updated.count == 0 && !updated.is_undelegated) {
		memcpy(delegation->reason, updated.reason, sizeof delegation->reason);
		delegation->next_ms = min_ms(delegation->next_ms, now_ms + RETRY_MS);
		return;
	}
	for (unsigned i = 0; i < updated.count; i++) {
		struct name_server *server = &updated.list[i];

		if (server->is_authoritative && is_behind(&updated, server))
			server->stale_ms = behind_since_ms(delegation, server, now_ms);
	}
	updated.is_undelegated = updated.count == 0;
	updated.seen_ms = now_ms;
	updated.next_ms = min_ms(delegation->next_ms, now_ms + poll_interval_ms(&updated));
	delegation_fini(delegation);
	*delegation = updated;
}
