/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/delegation.h"

#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "proto/util/lines.h"
#include "proto/util/sorted.h"

enum { ASK_MS = 60000, ASK_SILENT_MS = 15000, ASK_FIRST_MS = 5000 };

void name_servers_fini(struct name_servers *servers)
{
	free(servers->list);
	free(servers->publishers);
	*servers = (struct name_servers){.count = 0};
}

struct bytes name_servers_publishers(const struct name_servers *servers)
{
	return bytes_of(servers->publishers, servers->publisher_count * (size_t)KEY_SIZE);
}

unsigned name_servers_places(const struct name_servers *servers)
{
	unsigned count = 0;

	for (unsigned i = 0; i < servers->count; i++) {
		bool is_new = servers->list[i].address.length != 0;

		for (unsigned k = 0; k < i; k++)
			is_new &= address_compare(&servers->list[k].address, &servers->list[i].address) != 0;
		count += is_new;
	}
	return count;
}

void name_servers_step(struct name_servers *servers, struct node *node)
{
	struct writer w = {.max = 2048};

	if (servers->asked != 0 || node->settings->pool_count == 0 || !node_is_time(node, servers->ask_ms))
		return;
	for (unsigned i = 0; i < node->settings->pool_count; i++)
		writer_format(&w, "%s %s.%s\n", node->settings->pools[i].text, key16_text(node->key).text, node->settings->pools[i].text);
	servers->asked = node_job(node, JOB_SERVERS, &w);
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

static void add(struct name_servers *now, const struct name_server *server)
{
	*(struct name_server *)array_add(&now->list, &now->count, sizeof *server) = *server;
	if (memcmp(server->key, nobody, KEY_SIZE) != 0)
		memcpy(array_add(&now->publishers, &now->publisher_count, KEY_SIZE), server->key, KEY_SIZE);
}

/* POOL server NAME ADDRESS SERIAL KEY, or POOL silent NAME ADDRESS WORDS. */
static void read_server(const struct name_servers *before, struct name_servers *now, const struct line *line)
{
	struct name_server server = {.serial = 0};

	server.answers = field_is(line->fields[1], "server");
	if (line->count < 4 || !read_name(line, 0, server.pool) || !read_name(line, 2, server.name) ||
	        (address_parse((const char *)line->fields[3].data, line->fields[3].length, &server.address) != RESULT_OK &&
	                !field_is(line->fields[3], "-")))
		return;
	if (!server.answers)
		words_copy(line_rest(line, 4), server.words);
	else if (line->count > 4)
		field_number(line->fields[4], UINT32_MAX, &server.serial);
	if (server.answers && line->count > 5)
		key_parse((const char *)line->fields[5].data, line->fields[5].length, server.key);
	server.lacks_us = server.answers && line->count > 6 && field_is(line->fields[6], "lacks");
	/* Who doesn't answer now is still a publisher, as long as the zone above names its server. */
	for (unsigned i = 0; i < before->count && !server.answers; i++) {
		if (address_compare(&before->list[i].address, &server.address) == 0 && memcmp(server.key, nobody, KEY_SIZE) == 0)
			memcpy(server.key, before->list[i].key, KEY_SIZE);
	}
	add(now, &server);
}

/* Servers that copy from the same publisher have the same serial, but for a moment. */
static void find_old(const struct name_servers *before, struct name_servers *now, int64_t now_ms)
{
	for (unsigned i = 0; i < now->count; i++) {
		struct name_server *server = &now->list[i];

		for (unsigned k = 0; k < now->count && server->answers; k++) {
			if (strcmp(now->list[k].pool, server->pool) == 0 && memcmp(now->list[k].key, server->key, KEY_SIZE) == 0 &&
			        now->list[k].answers && (int32_t)(uint32_t)(now->list[k].serial - server->serial) > 0)
				server->old_ms = now_ms;
		}
		for (unsigned k = 0; k < before->count && server->old_ms != 0; k++) {
			const struct name_server *was = &before->list[k];

			if (strcmp(was->pool, server->pool) == 0 && address_compare(&was->address, &server->address) == 0 &&
			        was->serial == server->serial && was->old_ms != 0)
				server->old_ms = was->old_ms;
		}
	}
}

bool name_servers_answered(struct name_servers *servers, struct node *node, uint64_t id, bool ok, struct bytes data)
{
	struct name_servers now = {.deaf_ms = ok ? 0 : servers->deaf_ms != 0 ? servers->deaf_ms : later(node->now.mono_ms, 1)};
	struct lines lines = lines_of(ok ? data : bytes_of(NULL, 0));
	struct line line;

	if (!is_answer(&servers->asked, id))
		return false;
	while (lines_next(&lines, &line)) {
		if (line.count < 2)
			continue;
		if (field_is(line.fields[1], "none"))
			now.is_none = true;
		else if (field_is(line.fields[1], "error"))
			words_copy(line_rest(&line, 2), now.words);
		else
			read_server(servers, &now, &line);
		/* No answer changes nothing. */
		for (unsigned i = 0; i < servers->count && field_is(line.fields[1], "error"); i++) {
			if (field_is(line.fields[0], servers->list[i].pool))
				add(&now, &servers->list[i]);
		}
	}
	if (now.count == 0 && !now.is_none) {
		memcpy(servers->words, now.words, sizeof servers->words);
		servers->deaf_ms = now.deaf_ms;
		servers->ask_ms = node->now.mono_ms + ASK_FIRST_MS;
		return true;
	}
	find_old(servers, &now, later(node->now.mono_ms, 1));
	now.is_none = now.count == 0;
	now.publisher_count = sorted_once(now.publishers, now.publisher_count, KEY_SIZE, by_key);
	now.seen_ms = later(node->now.mono_ms, 1);
	now.ask_ms = node->now.mono_ms + (now.words[0] == '\0' ? ASK_MS : ASK_FIRST_MS);
	/* Who mends a server wants to see it. */
	for (unsigned i = 0; i < now.count; i++) {
		if (!now.list[i].answers || now.list[i].lacks_us)
			now.ask_ms = earlier(now.ask_ms, node->now.mono_ms + ASK_SILENT_MS);
	}
	name_servers_fini(servers);
	*servers = now;
	return true;
}
