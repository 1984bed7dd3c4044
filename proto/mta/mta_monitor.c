/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/mta/mta_monitor.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum { ASK_MS = 60000, ASK_DOWN_MS = 15000 };

void mta_monitor_fini(struct mta_monitor *server)
{
	free(server->local);
	server->local = NULL;
	server->local_count = 0;
}

void mta_monitor_restore(struct mta_monitor *server, const struct card *last)
{
	memcpy(server->banner, last->banner, sizeof server->banner);
	server->port = last->home.port;
	server->key_count = last->home.pin_count;
	memcpy(server->keys, last->home.pins, sizeof server->keys);
}

bool mta_has_domain(const struct mta_monitor *server, const char *domain)
{
	return sorted_find(server->local, server->local_count, sizeof *server->local, domain, by_name) !=
	       NULL;
}

/* Our own domains, and those of members who want mail to be taken here. */
static void put_names(const struct context *ctx, const struct members *members, struct domain_list *names)
{
	for (unsigned i = 0; i < ctx->settings->domain_count; i++)
		domain_list_add(names, text_bytes(ctx->settings->domains[i].text));
	for (unsigned i = 0; i < members->count; i++) {
		const struct card *card = &members->list[i]->card;
		struct bytes domains = card->domains, name;

		if (members->list[i]->distance == 0 || !members->list[i]->is_member || card->key == NULL ||
		        !sorted_set_contains(card->selected, KEY16_SIZE, ctx->key, KEY16_SIZE))
			continue;
		while (domains_next(&domains, &name))
			domain_list_add(names, name);
	}
}

static void hash_names(const struct domain_list *names, uint8_t hash[HASH_SIZE])
{
	struct writer w = {.max = SIZE_MAX};

	for (unsigned i = 0; i < names->count; i++)
		writer_raw(&w, names->names[i], strlen(names->names[i]) + 1);
	document_hash(writer_bytes(&w), hash);
	writer_fini(&w);
}

void mta_monitor_run(struct mta_monitor *server, struct context *ctx, const struct members *members)
{
	struct job_request request = {.type = JOB_MTA_PROBE};
	bool is_new = server->members_generation != members->generation;
	uint8_t names[HASH_SIZE];

	if (server->asked != 0 || (!is_new && !context_is_time(ctx, server->ask_ms)))
		return;
	server->members_generation = members->generation;
	put_names(ctx, members, &request.domains);
	hash_names(&request.domains, names);
	/* Most cards change no name. */
	if (memcmp(names, server->names, HASH_SIZE) == 0 && !context_is_time(ctx, server->ask_ms)) {
		job_request_fini(&request);
		return;
	}
	memcpy(server->names, names, HASH_SIZE);
	server->asked = context_start_job(ctx, &request);
}

static void copy_probe(struct mta_monitor *now, const struct mta_probe_result *probe)
{
	now->is_up = probe->is_up;
	memcpy(now->reason, probe->reason, sizeof now->reason);
	memcpy(now->banner, probe->banner, sizeof now->banner);
	now->port = probe->port;
	now->key_count = probe->pin_count;
	memcpy(now->keys, probe->pins, sizeof probe->pins);
	for (unsigned i = 0; i < probe->local.count; i++) {
		struct domain_name *name = array_add(&now->local, &now->local_count, sizeof *name);

		snprintf(name->text, sizeof name->text, "%s", probe->local.names[i]);
	}
}

/* Handles a probe without the local domains. At most it shows whether the MTA is up. */
static void on_incomplete_probe(
        struct mta_monitor *server, const struct context *ctx, const struct job_result *result)
{
	const struct mta_probe_result *probe = &result->mta_probe;
	bool was_up = server->is_up;

	if (result->error == JOB_OK)
		server->is_up = probe->is_up && server->is_known;
	if (!server->is_known)
		memcpy(server->reason, result->error == JOB_OK ? probe->driver_reason : result->reason,
		        REASON_SIZE);
	else if (result->error == JOB_OK && !probe->is_up)
		memcpy(server->reason, probe->reason, REASON_SIZE);
	if (server->is_up != was_up) {
		server->since_ms = ctx->now.mono_ms;
		server->generation++;
	}
	server->ask_ms = ctx->now.mono_ms + ASK_DOWN_MS;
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

void mta_monitor_on_result(struct mta_monitor *server, struct context *ctx, const struct job_result *result)
{
	struct mta_monitor now = {
	        .is_known = true, .generation = server->generation, .since_ms = server->since_ms};

	if (!claim_pending(&server->asked, result->id))
		return;
	if (result->error != JOB_OK || result->mta_probe.driver_failed) {
		on_incomplete_probe(server, ctx, result);
		return;
	}
	copy_probe(&now, &result->mta_probe);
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
}
