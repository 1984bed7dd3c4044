/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/delegation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

_Static_assert((int)POOLS_MAX <= (int)DELEGATION_POOLS_MAX, "one job covers all pools");

enum { ASK_MS = 60000, ASK_SILENT_MS = 15000, ASK_FIRST_MS = 5000 };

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
		bool is_new = delegation->list[i].address.length != 0;

		for (unsigned k = 0; k < i; k++)
			is_new &= address_compare(
			                  &delegation->list[k].address, &delegation->list[i].address) != 0;
		count += is_new;
	}
	return count;
}

void delegation_run(struct delegation *delegation, struct context *ctx)
{
	struct job_request request = {.type = JOB_DELEGATION};

	if (delegation->asked != 0 || ctx->settings->pool_count == 0 ||
	        !context_is_time(ctx, delegation->ask_ms))
		return;
	for (unsigned i = 0; i < ctx->settings->pool_count; i++) {
		struct delegation_query *query = &request.delegation.pools[request.delegation.count++];

		memcpy(query->pool, ctx->settings->pools[i].text, sizeof query->pool);
		if (snprintf(query->own_name, sizeof query->own_name, "%s.%s", key16_text(ctx->key).text,
		            ctx->settings->pools[i].text) > DOMAIN_LENGTH_MAX)
			query->own_name[0] = '\0';
	}
	delegation->asked = context_start_job(ctx, &request);
}

static const uint8_t nobody[KEY_SIZE];

static void add(struct delegation *now, const struct name_server *server)
{
	*(struct name_server *)array_add(&now->list, &now->count, sizeof *server) = *server;
	if (memcmp(server->key, nobody, KEY_SIZE) != 0)
		memcpy(array_add(&now->publishers, &now->publisher_count, KEY_SIZE), server->key, KEY_SIZE);
}

static void add_answer(const struct delegation *before, struct delegation *now,
        const struct pool_answer *pool, const struct name_server_answer *answer)
{
	struct name_server server = {
	        .address = answer->address,
	        .answers = answer->is_authoritative,
	        .lacks_us = answer->lacks_own_name,
	        .serial = answer->serial,
	        .own_address_count = answer->own_address_count,
	};

	memcpy(server.pool, pool->pool, sizeof server.pool);
	memcpy(server.name, answer->name, sizeof server.name);
	memcpy(server.key, answer->publisher, KEY_SIZE);
	memcpy(server.reason, answer->reason, sizeof server.reason);
	memcpy(server.own_addresses, answer->own_addresses, sizeof server.own_addresses);
	/* Who doesn't answer now is still a publisher, as long as the zone above names its server. */
	for (unsigned i = 0; i < before->count && !server.answers; i++) {
		if (address_compare(&before->list[i].address, &server.address) == 0 &&
		        memcmp(server.key, nobody, KEY_SIZE) == 0)
			memcpy(server.key, before->list[i].key, KEY_SIZE);
	}
	add(now, &server);
}

static void add_pool(const struct delegation *before, struct delegation *now, const struct pool_answer *pool)
{
	now->is_none |= pool->status == POOL_NOT_DELEGATED;
	for (unsigned i = 0; i < pool->server_count; i++)
		add_answer(before, now, pool, &pool->servers[i]);
	if (pool->status != POOL_LOOKUP_FAILED)
		return;
	/* A failed lookup changes nothing. */
	memcpy(now->reason, pool->reason, sizeof now->reason);
	for (unsigned i = 0; i < before->count; i++) {
		if (strcmp(before->list[i].pool, pool->pool) == 0)
			add(now, &before->list[i]);
	}
}

/* Servers that copy from the same publisher have the same serial, but for a moment. */
static void find_old(const struct delegation *before, struct delegation *now, int64_t now_ms)
{
	for (unsigned i = 0; i < now->count; i++) {
		struct name_server *server = &now->list[i];

		for (unsigned k = 0; k < now->count && server->answers; k++) {
			if (strcmp(now->list[k].pool, server->pool) == 0 &&
			        memcmp(now->list[k].key, server->key, KEY_SIZE) == 0 &&
			        now->list[k].answers &&
			        (int32_t)(uint32_t)(now->list[k].serial - server->serial) > 0)
				server->stale_ms = now_ms;
		}
		for (unsigned k = 0; k < before->count && server->stale_ms != 0; k++) {
			const struct name_server *was = &before->list[k];

			if (strcmp(was->pool, server->pool) == 0 &&
			        address_compare(&was->address, &server->address) == 0 &&
			        was->serial == server->serial && was->stale_ms != 0)
				server->stale_ms = was->stale_ms;
		}
	}
}

void delegation_on_result(struct delegation *delegation, struct context *ctx, const struct job_result *result)
{
	struct delegation now = {.count = 0};

	if (!claim_pending(&delegation->asked, result->id))
		return;
	if (result->error != JOB_OK)
		now.resolver_down_ms = delegation->resolver_down_ms != 0 ? delegation->resolver_down_ms
		                                                         : max_ms(ctx->now.mono_ms, 1);
	for (unsigned i = 0; i < result->delegation.count; i++)
		add_pool(delegation, &now, &result->delegation.pools[i]);
	if (now.count == 0 && !now.is_none) {
		memcpy(delegation->reason, now.reason, sizeof delegation->reason);
		delegation->resolver_down_ms = now.resolver_down_ms;
		delegation->ask_ms = ctx->now.mono_ms + ASK_FIRST_MS;
		return;
	}
	find_old(delegation, &now, max_ms(ctx->now.mono_ms, 1));
	now.is_none = now.count == 0;
	now.publisher_count = sorted_dedupe(now.publishers, now.publisher_count, KEY_SIZE, by_key);
	now.seen_ms = max_ms(ctx->now.mono_ms, 1);
	now.ask_ms = ctx->now.mono_ms + (now.reason[0] == '\0' ? ASK_MS : ASK_FIRST_MS);
	/* Who mends a server wants to see it. */
	for (unsigned i = 0; i < now.count; i++) {
		if (!now.list[i].answers || now.list[i].lacks_us)
			now.ask_ms = min_ms(now.ask_ms, ctx->now.mono_ms + ASK_SILENT_MS);
	}
	delegation_fini(delegation);
	*delegation = now;
}
