/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/delegation.h"

#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "proto/util/lines.h"
#include "proto/util/sorted.h"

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
	struct writer w = {.max = 2048};

	if (delegation->asked != 0 || ctx->settings->pool_count == 0 ||
	        !context_is_time(ctx, delegation->ask_ms))
		return;
	for (unsigned i = 0; i < ctx->settings->pool_count; i++)
		writer_format(&w, "%s %s.%s\n", ctx->settings->pools[i].text, key16_text(ctx->key).text,
		        ctx->settings->pools[i].text);
	delegation->asked = context_start_job(ctx, JOB_DELEGATION, &w);
}

static bool read_name(const struct line *line, unsigned field, char out[DOMAIN_LENGTH_MAX + 1])
{
	if (line->count <= field ||
	        domain_check((const char *)line->fields[field].data, line->fields[field].length) != RESULT_OK)
		return false;
	memcpy(out, line->fields[field].data, line->fields[field].length);
	return true;
}

static const uint8_t nobody[KEY_SIZE];

static void add(struct delegation *now, const struct name_server *server)
{
	*(struct name_server *)array_add(&now->list, &now->count, sizeof *server) = *server;
	if (memcmp(server->key, nobody, KEY_SIZE) != 0)
		memcpy(array_add(&now->publishers, &now->publisher_count, KEY_SIZE), server->key, KEY_SIZE);
}

/* POOL server NAME ADDRESS SERIAL KEY, or POOL silent NAME ADDRESS WORDS. */
static void read_server(const struct delegation *before, struct delegation *now, const struct line *line)
{
	struct name_server server = {.serial = 0};

	server.answers = field_is(line->fields[1], "server");
	if (line->count < 4 || !read_name(line, 0, server.pool) || !read_name(line, 2, server.name) ||
	        (address_parse((const char *)line->fields[3].data, line->fields[3].length, &server.address) !=
	                        RESULT_OK &&
	                !field_is(line->fields[3], "-")))
		return;
	if (!server.answers)
		sanitize_text(line_rest(line, 4), server.reason);
	else if (line->count > 4)
		field_number(line->fields[4], UINT32_MAX, &server.serial);
	if (server.answers && line->count > 5)
		key_parse((const char *)line->fields[5].data, line->fields[5].length, server.key);
	server.lacks_us = server.answers && line->count > 6 && field_is(line->fields[6], "lacks");
	/* Who doesn't answer now is still a publisher, as long as the zone above names its server. */
	for (unsigned i = 0; i < before->count && !server.answers; i++) {
		if (address_compare(&before->list[i].address, &server.address) == 0 &&
		        memcmp(server.key, nobody, KEY_SIZE) == 0)
			memcpy(server.key, before->list[i].key, KEY_SIZE);
	}
	add(now, &server);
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

bool delegation_on_result(
        struct delegation *delegation, struct context *ctx, uint64_t id, bool ok, struct bytes data)
{
	struct delegation now = {.resolver_down_ms = ok ? 0
	                                             : delegation->resolver_down_ms != 0
	                                                     ? delegation->resolver_down_ms
	                                                     : max_ms(ctx->now.mono_ms, 1)};
	struct lines lines = lines_of(ok ? data : bytes_of(NULL, 0));
	struct line line;

	if (!claim_pending(&delegation->asked, id))
		return false;
	while (lines_next(&lines, &line)) {
		if (line.count < 2)
			continue;
		if (field_is(line.fields[1], "none"))
			now.is_none = true;
		else if (field_is(line.fields[1], "error"))
			sanitize_text(line_rest(&line, 2), now.reason);
		else
			read_server(delegation, &now, &line);
		/* No answer changes nothing. */
		for (unsigned i = 0; i < delegation->count && field_is(line.fields[1], "error"); i++) {
			if (field_is(line.fields[0], delegation->list[i].pool))
				add(&now, &delegation->list[i]);
		}
	}
	if (now.count == 0 && !now.is_none) {
		memcpy(delegation->reason, now.reason, sizeof delegation->reason);
		delegation->resolver_down_ms = now.resolver_down_ms;
		delegation->ask_ms = ctx->now.mono_ms + ASK_FIRST_MS;
		return true;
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
	return true;
}
