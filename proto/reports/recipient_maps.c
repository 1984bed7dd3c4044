/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/recipient_maps.h"

#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	WRITE_INTERVAL_MS = 5 * 1000,
	RETRY_MS = 60 * 1000,
	SWEEP_INTERVAL_MS = 60 * 1000,
	FRIEND_BYTES_MAX = 1024 * 1024, /* about 40,000 addresses of 25 characters */
	TOTAL_BYTES_MAX = 16 * FRIEND_BYTES_MAX,
	LIST_OVERHEAD_BYTES = 256, /* charged for each list, so that the number of lists is bounded too */
};

struct stored_recipients {
	struct bytes domain;
	const uint8_t *member;
	struct bytes local_parts;
};

static const struct field recipients_fields[] = {
        FIELD(FIELD_DOMAIN, struct stored_recipients, domain, 0),
        FIELD(FIELD_FIXED, struct stored_recipients, member, KEY_SIZE),
        FIELD(FIELD_STR, struct stored_recipients, local_parts, RECIPIENTS_BYTES_MAX),
};
static const struct schema recipients_schema = {SCHEMA(struct stored_recipients, recipients_fields)};

void recipient_maps_fini(struct recipient_maps *maps)
{
	for (unsigned i = 0; i < maps->count; i++)
		free(maps->list[i].local_parts);
	free(maps->list);
	*maps = (struct recipient_maps){.count = 0};
}

static struct bytes local_parts_of(const struct friend_recipients *list)
{
	return bytes_of(list->local_parts, list->length);
}

/* Returns true if each line is "*" or a local part that may stand in a lookup table. */
static bool are_valid_local_parts(struct bytes local_parts)
{
	struct bytes local_part;

	while (domains_next(&local_parts, &local_part)) {
		if (local_part_check((const char *)local_part.data, local_part.length) != RESULT_OK)
			return false;
	}
	return local_parts.length == 0;
}

/* Returns the size of a list in the MTA's tables, where each entry repeats the domain. */
static size_t table_bytes_of(const char *domain, struct bytes local_parts)
{
	size_t domain_bytes = strlen("@") + strlen(domain);
	size_t bytes = LIST_OVERHEAD_BYTES + local_parts.length;
	struct bytes local_part;

	while (domains_next(&local_parts, &local_part))
		bytes += domain_bytes;
	return bytes;
}

static struct friend_recipients *find_list(const struct recipient_maps *maps, const char *domain)
{
	return sorted_find(maps->list, maps->count, sizeof *maps->list, domain, by_name);
}

static struct friend_recipients *put_list(struct recipient_maps *maps, const struct domain_name *domain,
        const uint8_t member[KEY_SIZE], struct bytes local_parts)
{
	struct friend_recipients *list = find_list(maps, domain->text);

	if (list == NULL) {
		unsigned index =
		        sorted_lower_bound(maps->list, maps->count, sizeof *list, domain->text, by_name);

		list = array_insert(&maps->list, &maps->count, index, sizeof *list);
		memcpy(list->domain, domain->text, sizeof list->domain);
	} else if (memcmp(list->member, member, KEY_SIZE) == 0 &&
	           bytes_equal(local_parts_of(list), local_parts)) {
		return list;
	}
	memcpy(list->member, member, KEY_SIZE);
	text_set(&list->local_parts, local_parts);
	list->length = local_parts.length;
	list->table_bytes = table_bytes_of(domain->text, local_parts);
	list->is_persisted = false;
	maps->needs_write = true;
	return list;
}

/* Frees a list and deletes its stored copy. The caller takes it out of the array. */
static void release_list(struct recipient_maps *maps, struct context *ctx, struct friend_recipients *list)
{
	persist_delete(ctx, PERSIST_RECIPIENTS, text_bytes(list->domain));
	free(list->local_parts);
	maps->needs_write = true;
}

static void delete_list(struct recipient_maps *maps, struct context *ctx, const char *domain)
{
	struct friend_recipients *list = find_list(maps, domain);

	if (list == NULL)
		return;
	release_list(maps, ctx, list);
	maps->count--;
	memmove(list, list + 1, (size_t)(maps->list + maps->count - list) * sizeof *list);
}

void recipient_maps_restore(struct recipient_maps *maps, struct bytes value)
{
	struct stored_recipients stored;
	struct domain_name domain;

	if (!persist_decode(value, &recipients_schema, &stored) || !are_valid_local_parts(stored.local_parts))
		return;
	domain = domain_name_of(stored.domain);
	put_list(maps, &domain, stored.member, stored.local_parts)->is_persisted = true;
}

/*
 * Returns true if the member's lists stay within its size limit when `local_parts` replaces the list of
 * `domain`.
 */
static bool list_fits(const struct recipient_maps *maps, const struct settings *settings,
        const uint8_t member[KEY_SIZE], const char *domain, struct bytes local_parts)
{
	size_t share = TOTAL_BYTES_MAX / (settings->friend_count + 1);
	size_t bytes = table_bytes_of(domain, local_parts);

	for (unsigned i = 0; i < maps->count; i++) {
		const struct friend_recipients *list = &maps->list[i];

		if (memcmp(list->member, member, KEY_SIZE) == 0 && strcmp(list->domain, domain) != 0)
			bytes += list->table_bytes;
	}
	return bytes <= share && bytes <= FRIEND_BYTES_MAX;
}

void recipient_maps_on_message(struct recipient_maps *maps, struct context *ctx, const struct routes *routes,
        const struct member *sender, const struct message *message)
{
	struct domain_name domain = domain_name_of(message->domain);
	struct event rejection = {
	        .code = EVENT_MESSAGE_REJECTED, .member = sender->key, .domain = domain.text};

	/* Ignore the list without logging: members send their lists even before their MX names them. */
	if (routes_find_owned(routes, domain.text, sender->key) == NULL)
		return;

	if (!are_valid_local_parts(message->text)) {
		rejection.cause = "bad-recipient";
	} else if (!list_fits(maps, ctx->settings, sender->key, domain.text, message->text)) {
		rejection.cause = "too-many-recipients";
	} else {
		put_list(maps, &domain, sender->key, message->text)->expires_ms =
		        ctx->now.mono_ms + FEED_EXPIRY_MS;
		return;
	}
	context_event(ctx, &rejection);
	delete_list(maps, ctx, domain.text); /* the old list would defer the mail of new users */
}

/*
 * Returns true if the list's owner can be expected to resend it: it is connected, and selects us as a relay.
 */
static bool can_repeat(
        const struct friend_recipients *list, const struct peers *peers, const struct members *members)
{
	const struct member *owner = members_find(members, list->member);

	return owner != NULL && member_selects(owner, members->self) && peers_up(peers, list->member) != NULL;
}

/* Drops the lists that have expired or lost their route. Extends those whose owner cannot resend them. */
static void sweep(struct recipient_maps *maps, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct routes *routes)
{
	unsigned count = 0;

	for (unsigned i = 0; i < maps->count; i++) {
		struct friend_recipients *list = &maps->list[i];

		if (list->expires_ms == 0 || !can_repeat(list, peers, members))
			list->expires_ms = ctx->now.mono_ms + FEED_EXPIRY_MS;
		if (routes_find_owned(routes, list->domain, list->member) == NULL ||
		        ctx->now.mono_ms >= list->expires_ms)
			release_list(maps, ctx, list);
		else
			maps->list[count++] = *list;
	}
	maps->count = count;
	maps->routes_generation = routes->generation;
	maps->next_sweep_ms = ctx->now.mono_ms + SWEEP_INTERVAL_MS;
}

/*
 * Starts writing all lists to the MTA's tables. Changed lists are persisted only here, so that writes to the
 * state DB are rate-limited too.
 */
static void start_write(struct recipient_maps *maps, struct context *ctx, const struct routes *routes,
        const struct recipient_lists *own)
{
	struct job_request request = {.type = JOB_RECIPIENT_MAPS};

	for (unsigned i = 0; i < maps->count; i++) {
		struct friend_recipients *list = &maps->list[i];
		struct stored_recipients stored = {
		        text_bytes(list->domain), list->member, local_parts_of(list)};

		recipient_lists_add(&request.recipients, list->domain, stored.local_parts);
		if (!list->is_persisted)
			persist_put(ctx, PERSIST_RECIPIENTS, stored.domain, &recipients_schema, &stored);
		list->is_persisted = true;
	}
	for (unsigned i = 0; i < own->count; i++) {
		const struct recipient_list *list = &own->lists[i];

		if (routes_find_owned(routes, list->domain, ctx->key) != NULL)
			recipient_lists_add(
			        &request.recipients, list->domain, bytes_of(list->local_parts, list->length));
	}
	maps->job_id = context_start_job(ctx, &request);
	maps->needs_write = false;
}

static int64_t write_due_ms(const struct recipient_maps *maps, const struct context *ctx)
{
	bool has_maps = settings_has_relay_mta(ctx->settings) && !ctx->settings->observe;

	return has_maps && maps->needs_write && maps->job_id == 0 ? maps->next_write_ms : NEVER_MS;
}

int64_t recipient_maps_deadline(const struct recipient_maps *maps, const struct context *ctx)
{
	return min_ms(write_due_ms(maps, ctx), maps->count > 0 ? maps->next_sweep_ms : NEVER_MS);
}

void recipient_maps_run(struct recipient_maps *maps, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct routes *routes, const struct local_recipients *own)
{
	const struct route_owner *self = routes_find_owner(routes, ctx->key);
	uint64_t own_generation = self != NULL ? self->generation + own->generation : 0;

	maps->needs_write |= maps->own_generation != own_generation;
	maps->own_generation = own_generation;
	if (maps->routes_generation != routes->generation || ctx->now.mono_ms >= maps->next_sweep_ms)
		sweep(maps, ctx, peers, members, routes);
	if (ctx->now.mono_ms >= write_due_ms(maps, ctx))
		start_write(maps, ctx, routes, &own->lists);
}

void recipient_maps_on_result(
        struct recipient_maps *maps, struct context *ctx, const struct job_result *result)
{
	bool is_failing = result->error != JOB_OK;

	if (!claim_pending(&maps->job_id, result->id))
		return;
	if (!is_failing)
		context_event(ctx,
		        &(struct event){
		                .code = EVENT_MAPS_WRITTEN, .cause = "recipients", .count = maps->count});
	else if (!maps->is_failing)
		context_event(ctx,
		        &(struct event){
		                .code = EVENT_MAPS_FAILED, .cause = "recipients", .reason = result->reason});
	maps->is_failing = is_failing;
	maps->needs_write |= is_failing;
	maps->next_write_ms = ctx->now.mono_ms + (is_failing ? RETRY_MS : WRITE_INTERVAL_MS);
}
