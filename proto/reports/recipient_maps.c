/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/recipient_maps.h"

#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/types/recipient_list.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	SWEEP_INTERVAL_MS = 60 * 1000,
	TOTAL_BYTES_MAX = 16 * RECIPIENTS_TABLE_BYTES_MAX,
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

/* Returns the lines that we understand, which are safe for a lookup table. The caller frees them. */
static struct buffer valid_local_parts(struct bytes lines)
{
	struct buffer valid = {.max = SIZE_MAX};
	struct bytes line;

	while (domains_next(&lines, &line)) {
		if (recipient_list_check_line((const char *)line.data, line.length) == RESULT_OK)
			buffer_append(&valid, line.data, line.length + 1);
	}
	return valid;
}

static struct friend_recipients *find_list(const struct recipient_maps *maps, const char *domain)
{
	return sorted_find(maps->list, maps->count, sizeof *maps->list, domain, by_name);
}

enum list_state recipient_maps_state(const struct recipient_maps *maps, const char *domain)
{
	const struct friend_recipients *list = find_list(maps, domain);

	return list == NULL || local_parts_have_catch_all(list->local_parts) ? LIST_NONE : LIST_IN_USE;
}

static struct friend_recipients *put_list(struct recipient_maps *maps, const struct domain_name *domain,
        const uint8_t member[KEY_SIZE], struct bytes local_parts)
{
	struct friend_recipients *list = find_list(maps, domain->text);

	if (list == NULL) {
		list = sorted_insert(&maps->list, &maps->count, sizeof *list, domain->text, by_name);
		memcpy(list->domain, domain->text, sizeof list->domain);
	} else if (memcmp(list->member, member, KEY_SIZE) == 0 &&
	           bytes_equal(local_parts_of(list), local_parts)) {
		return list;
	}
	memcpy(list->member, member, KEY_SIZE);
	text_set(&list->local_parts, local_parts);
	list->length = local_parts.length;
	list->table_bytes = recipients_table_bytes(domain->text, local_parts);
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

	if (!persist_decode(value, &recipients_schema, &stored))
		return;
	struct buffer valid = valid_local_parts(stored.local_parts);

	domain = domain_name_of(stored.domain);
	put_list(maps, &domain, stored.member, buffer_bytes(&valid))->is_persisted = true;
	buffer_fini(&valid);
}

/*
 * Returns true if the member's lists stay within its size limit when `local_parts` replaces the list of
 * `domain`.
 */
static bool list_fits(const struct recipient_maps *maps, const struct settings *settings,
        const uint8_t member[KEY_SIZE], const char *domain, struct bytes local_parts)
{
	size_t share = TOTAL_BYTES_MAX / (settings->friend_count + 1);
	size_t bytes = recipients_table_bytes(domain, local_parts);

	for (unsigned i = 0; i < maps->count; i++) {
		const struct friend_recipients *list = &maps->list[i];

		if (memcmp(list->member, member, KEY_SIZE) == 0 && strcmp(list->domain, domain) != 0)
			bytes += list->table_bytes;
	}
	return bytes <= share && bytes <= RECIPIENTS_TABLE_BYTES_MAX;
}

void recipient_maps_on_message(struct recipient_maps *maps, struct context *ctx, const struct routes *routes,
        const struct member *sender, const struct message *message)
{
	struct domain_name domain = domain_name_of(message->domain);

	/* Not worth logging: members send their lists even before their MX points to them. */
	if (routes_find_owned(routes, domain.text, sender->key) == NULL)
		return;
	struct buffer valid = valid_local_parts(message->text);

	if (list_fits(maps, ctx->settings, sender->key, domain.text, buffer_bytes(&valid))) {
		put_list(maps, &domain, sender->key, buffer_bytes(&valid))->expires_ms =
		        ctx->now.mono_ms + FEED_EXPIRY_MS;
	} else {
		context_event(ctx, &(struct event){.code = EVENT_MESSAGE_REJECTED,
		                           .member = sender->key,
		                           .domain = domain.text,
		                           .cause = "too-many-recipients"});
		delete_list(maps, ctx, domain.text); /* a stale list would defer mail to new users */
	}
	buffer_fini(&valid);
}

/*
 * Returns true if the list's owner can be expected to resend it: it is connected, and selects us as a relay.
 */
static bool owner_can_resend(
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

		if (list->expires_ms == 0 || !owner_can_resend(list, peers, members))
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

/* Changed lists are persisted only here, so that writes to the state DB are rate-limited too. */
bool recipient_maps_prepare(struct recipient_maps *maps, struct context *ctx, const struct routes *routes,
        const struct recipient_lists *own, struct job_request *request)
{
	if (!settings_has_relay_mta(ctx->settings) || ctx->settings->observe)
		return false;
	for (unsigned i = 0; i < maps->count; i++) {
		struct friend_recipients *list = &maps->list[i];
		struct stored_recipients stored = {
		        text_bytes(list->domain), list->member, local_parts_of(list)};

		recipient_lists_add(&request->recipients, list->domain, stored.local_parts);
		if (!list->is_persisted)
			persist_put(ctx, PERSIST_RECIPIENTS, stored.domain, &recipients_schema, &stored);
		list->is_persisted = true;
	}
	for (unsigned i = 0; i < own->count; i++) {
		const struct recipient_list *list = &own->lists[i];

		if (routes_find_owned(routes, list->domain, ctx->key) != NULL)
			recipient_lists_add(
			        &request->recipients, list->domain, text_bytes(list->local_parts));
	}
	maps->needs_write = false;
	return true;
}

int64_t recipient_maps_deadline(const struct recipient_maps *maps)
{
	return maps->count > 0 ? maps->next_sweep_ms : NEVER_MS;
}

void recipient_maps_run(struct recipient_maps *maps, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct routes *routes, const struct local_recipients *own)
{
	const struct route_owner *self = routes_find_owner(routes, ctx->key);
	uint64_t local_generation = self != NULL ? self->generation + own->generation : 0;

	maps->needs_write |= maps->local_generation != local_generation;
	maps->local_generation = local_generation;
	if (maps->routes_generation != routes->generation || ctx->now.mono_ms >= maps->next_sweep_ms)
		sweep(maps, ctx, peers, members, routes);
	if (maps->needs_write)
		task_want(ctx, JOB_RECIPIENT_MAPS, NO_SUBJECT);
}

bool recipient_maps_on_result(
        struct recipient_maps *maps, struct context *ctx, const struct observation *seen)
{
	if (seen->failures == 0)
		context_event(ctx,
		        &(struct event){
		                .code = EVENT_MAPS_WRITTEN, .cause = "recipients", .count = maps->count});
	else if (seen->failures == 1)
		context_event(ctx,
		        &(struct event){
		                .code = EVENT_MAPS_FAILED, .cause = "recipients", .reason = *seen->reason});
	maps->needs_write |= seen->failures > 0;
	return seen->failures == 0;
}
