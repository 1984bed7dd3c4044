/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/mta/mta_monitor.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/lines.h"
#include "proto/util/sorted.h"

enum { ASK_MS = 60000, ASK_DOWN_MS = 15000, NAMES_MAX = 64 * 1024 * 1024 };

void mta_monitor_fini(struct mta_monitor *server)
{
	free(server->local);
	server->local = NULL;
	server->local_count = 0;
}

void mta_monitor_restore(struct mta_monitor *server, const struct card *last)
{
	memcpy(server->banner, last->banner, sizeof server->banner);
	if (strcmp(last->home.host, address_text(&last->vpn.address).text) != 0)
		return;
	server->port = last->home.port;
	server->key_count = last->home.key_count;
	memcpy(server->keys, last->home.keys, sizeof server->keys);
}

bool mta_has_domain(const struct mta_monitor *server, const char *domain)
{
	return sorted_find(server->local, server->local_count, sizeof *server->local, domain, by_name) !=
	       NULL;
}

/* Our own domains, and those of members who want mail to be taken here. */
static void put_names(const struct context *ctx, const struct members *members, struct writer *w)
{
	for (unsigned i = 0; i < ctx->settings->domain_count; i++)
		writer_format(w, "%s\n", ctx->settings->domains[i].text);
	for (unsigned i = 0; i < members->count; i++) {
		const struct card *card = &members->list[i]->card;

		if (members->list[i]->distance > 0 && members->list[i]->is_member && card->key != NULL &&
		        sorted_set_contains(card->selected, KEY16_SIZE, ctx->key, KEY16_SIZE))
			writer_raw(w, card->domains.data, card->domains.length);
	}
}

void mta_monitor_run(struct mta_monitor *server, struct context *ctx, const struct members *members)
{
	struct writer w = {.max = NAMES_MAX};
	bool is_new = server->members_generation != members->generation;
	uint8_t names[HASH_SIZE];

	if (server->asked != 0 || (!is_new && !context_is_time(ctx, server->ask_ms)))
		return;
	server->members_generation = members->generation;
	put_names(ctx, members, &w);
	document_hash(writer_bytes(&w), names);
	/* Most cards change no name. */
	if (memcmp(names, server->names, HASH_SIZE) == 0 && !context_is_time(ctx, server->ask_ms)) {
		writer_fini(&w);
		return;
	}
	memcpy(server->names, names, HASH_SIZE);
	server->asked = context_start_job(ctx, JOB_MTA_PROBE, &w);
}

static void read_line(struct mta_monitor *now, const struct line *line)
{
	struct bytes value = line->count > 1 ? line->fields[1] : bytes_of("", 0);
	struct domain_name *name;
	uint64_t number;

	if (field_is(line->fields[0], "up"))
		now->is_up = true;
	else if (field_is(line->fields[0], "down"))
		sanitize_text(line_rest(line, 1), now->reason);
	else if (field_is(line->fields[0], "greets") &&
	         domain_check((const char *)value.data, value.length) == RESULT_OK)
		snprintf(
		        now->banner, sizeof now->banner, "%.*s", (int)value.length, (const char *)value.data);
	else if (field_is(line->fields[0], "port") && field_number(value, UINT16_MAX, &number))
		now->port = (uint16_t)number;
	else if (field_is(line->fields[0], "key") && now->key_count < PINS_MAX - 1)
		now->key_count += pin_parse(value, now->keys[now->key_count]);
	else if (field_is(line->fields[0], "local") &&
	         domain_check((const char *)value.data, value.length) == RESULT_OK) {
		name = array_add(&now->local, &now->local_count, sizeof *name);
		memcpy(name->text, value.data, value.length);
	}
}

/* The key of before stays beside the new one until the next change: relays may not have heard yet. */
static void keep_old_key(const struct mta_monitor *before, struct mta_monitor *now)
{
	if (now->key_count == 0) {
		now->key_count = before->key_count;
		memcpy(now->keys, before->keys, sizeof now->keys);
		return;
	}
	for (unsigned i = 0; i < before->key_count && now->key_count < PINS_MAX; i++) {
		bool is_there = false;

		for (unsigned k = 0; k < now->key_count; k++)
			is_there |= memcmp(now->keys[k], before->keys[i], PIN_SIZE) == 0;
		if (!is_there)
			memcpy(now->keys[now->key_count++], before->keys[i], PIN_SIZE);
	}
}

static bool is_same(const struct mta_monitor *a, const struct mta_monitor *b)
{
	return a->is_known == b->is_known && a->is_up == b->is_up && a->port == b->port &&
	       strcmp(a->banner, b->banner) == 0 && a->key_count == b->key_count &&
	       memcmp(a->keys, b->keys, sizeof a->keys) == 0 && a->local_count == b->local_count &&
	       (a->local_count == 0 || memcmp(a->local, b->local, a->local_count * sizeof *a->local) == 0);
}

bool mta_monitor_on_result(
        struct mta_monitor *server, struct context *ctx, uint64_t id, bool ok, struct bytes data)
{
	struct mta_monitor now = {
	        .is_known = true, .generation = server->generation, .since_ms = server->since_ms};
	struct lines lines = lines_of(data);
	struct line line;

	if (!claim_pending(&server->asked, id))
		return false;
	/* A failed look proves only whether it is up. Its other words say why nothing is known. */
	if (!ok) {
		bool was_up = server->is_up;

		while (lines_next(&lines, &line)) {
			bool is_up = field_is(line.fields[0], "up"),
			     is_down = field_is(line.fields[0], "down");

			if (is_up || is_down)
				server->is_up = is_up && server->is_known;
			if (is_down || (!is_up && !server->is_known))
				sanitize_text(line_rest(&line, is_down), server->reason);
		}
		if (server->is_up != was_up) {
			server->since_ms = ctx->now.mono_ms;
			server->generation++;
		}
		server->ask_ms = ctx->now.mono_ms + ASK_DOWN_MS;
		return true;
	}
	while (lines_next(&lines, &line))
		read_line(&now, &line);
	now.local_count = sorted_dedupe(now.local, now.local_count, sizeof *now.local, by_name);
	keep_old_key(server, &now);
	if (!server->is_known || server->is_up != now.is_up)
		now.since_ms = ctx->now.mono_ms;
	if (now.banner[0] == '\0')
		memcpy(now.banner, server->banner, sizeof now.banner);
	now.port = now.port > 0 ? now.port : server->port;
	now.generation += !is_same(server, &now);
	now.members_generation = server->members_generation;
	memcpy(now.names, server->names, HASH_SIZE);
	now.ask_ms = ctx->now.mono_ms + (now.is_up ? ASK_MS : ASK_DOWN_MS);
	mta_monitor_fini(server);
	*server = now;
	return true;
}
