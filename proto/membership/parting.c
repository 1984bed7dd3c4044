/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/parting.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/sorted.h"
#include "proto/wire/schema.h"

/* For a FAREWELL to arrive. If the link ended under it, the other side would wait for it for 16 days. */
enum { FAREWELL_TRANSIT_MS = 5000 };

static const struct field record_fields[] = {
        FIELD(FIELD_COPY, struct parting, key, 0),
        FIELD(FIELD_FLAG, struct parting, has_refused_us, 0),
        FIELD(FIELD_FLAG, struct parting, was_mutual, 0),
        FIELD(FIELD_FLAG, struct parting, was_removed, 0),
        FIELD(FIELD_FLAG, struct parting, was_its_relay, 0),
        FIELD(FIELD_FLAG, struct parting, has_said_farewell, 0),
        FIELD(FIELD_FLAG, struct parting, is_told, 0),
};
static const struct schema record_schema = {SCHEMA(struct parting, record_fields)};

/* --- The list --- */

void partings_fini(struct partings *partings)
{
	free(partings->list);
	*partings = (struct partings){.count = 0};
}

static struct parting *find(const struct partings *partings, const uint8_t key[KEY_SIZE])
{
	return sorted_find(partings->list, partings->count, sizeof *partings->list, key, by_key);
}

const struct parting *partings_get(const struct partings *partings, const uint8_t key[KEY_SIZE])
{
	return find(partings, key);
}

static struct parting *get_or_add(struct partings *partings, const uint8_t key[KEY_SIZE])
{
	struct parting *parting = find(partings, key);

	if (parting != NULL)
		return parting;
	parting = sorted_get_or_insert(&partings->list, &partings->count, sizeof *parting, key);
	parting->ties.may_have_route = true; /* until partings_run() has looked */
	return parting;
}

void partings_restore(struct partings *partings, struct bytes value)
{
	struct parting record = {.ties.may_have_route = true};
	struct reader reader;

	reader_init(&reader, value);
	if (schema_read(&reader, &record_schema, &record) && reader_end(&reader) == RESULT_OK)
		*get_or_add(partings, record.key) = record;
}

/* Stores `value` as the record of `key`. An empty one deletes it. */
static void store(struct context *ctx, const uint8_t key[KEY_SIZE], struct bytes value)
{
	char name[sizeof PERSIST_PARTING + KEY_TEXT_LENGTH];

	snprintf(name, sizeof name, PERSIST_PARTING "%s", key_text(key).text);
	context_persist(ctx, name, value);
}

/* Sets `flag`, which is a field of `parting`, and stores the record if that has changed it. */
static void raise_flag(struct partings *partings, struct context *ctx, struct parting *parting, bool *flag)
{
	struct buffer record = {.max = SIZE_MAX};

	if (*flag)
		return;
	*flag = true;
	partings->generation++;
	schema_write(&record, &record_schema, parting);
	store(ctx, parting->key, buffer_bytes(&record));
	buffer_fini(&record);
}

static void forget(struct partings *partings, struct context *ctx, struct parting *parting)
{
	const struct parting *last = &partings->list[--partings->count];

	store(ctx, parting->key, text_bytes(""));
	memmove(parting, parting + 1, (size_t)(last - parting) * sizeof *parting);
	partings->generation++;
}

/* --- Settings and ties --- */

static bool is_or_was_friend(const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	return settings_friend_or_former(ctx->settings, key) != NULL;
}

/* Notes what the card and the ties say of the friendship, since they end before the parting does. */
static void note_ties(struct partings *partings, struct context *ctx, struct parting *parting,
        const struct members *members)
{
	const struct member *member = members_find(members, parting->key);
	bool is_its_relay =
	        parting->ties.has_route || (member != NULL && member_selects(member, members->self));
	bool names_us = member != NULL && member_names(member, ctx->key);

	if (is_its_relay)
		raise_flag(partings, ctx, parting, &parting->was_its_relay);
	if (is_its_relay || parting->ties.is_on_roster || names_us)
		raise_flag(partings, ctx, parting, &parting->was_mutual);
	if (settings_former(ctx->settings, parting->key) != NULL)
		raise_flag(partings, ctx, parting, &parting->was_removed);
}

/* If our operator has removed the friend and added it again, that is a new request, and no news. */
static bool has_left(const struct parting *parting)
{
	return parting->has_refused_us && parting->was_mutual && !parting->was_removed;
}

/*
 * A new request goes into our card only once the other's card is known to have dropped us. Others may still
 * hold its old one, and would take the two for friends.
 */
static bool is_unlisted(
        const struct members *members, const struct member *member, const struct parting *parting)
{
	bool may_name_us = !member_has_card(member) || member_names(member, members->self->key);

	return has_left(parting) || (parting->has_refused_us && parting->was_mutual && may_name_us);
}

/* A FAREWELL that we have said holds until the next session, also if the operator adds the friend again. */
static void mark_members(const struct partings *partings, struct members *members)
{
	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];
		const struct parting *parting = find(partings, member->key);
		bool has_parted = parting != NULL && (parting->has_refused_us || parting->is_told);
		bool is_gone = parting != NULL && has_left(parting);
		bool is_omitted = parting != NULL && is_unlisted(members, member, parting);

		members->is_stale |= member->has_parted != has_parted || member->has_left != is_gone ||
		                     member->is_unlisted != is_omitted;
		member->has_parted = has_parted;
		member->has_left = is_gone;
		member->is_unlisted = is_omitted;
	}
}

void partings_run(struct partings *partings, struct context *ctx, struct members *members,
        parting_ties_fn find_ties, const void *data)
{
	const struct settings *settings = ctx->settings;

	for (unsigned i = 0; i < settings->former_count; i++)
		get_or_add(partings, settings->former[i].friend.key);
	for (unsigned i = partings->count; i-- > 0;) {
		struct parting *parting = &partings->list[i];

		parting->ties = find_ties(data, parting->key);
		if (is_or_was_friend(ctx, parting->key))
			note_ties(partings, ctx, parting, members);
		else
			forget(partings, ctx, parting);
	}
	if (partings->count > 0 || partings->marked_generation != partings->generation)
		mark_members(partings, members);
	partings->marked_generation = partings->generation;
}

/* --- What the two sides say --- */

void partings_on_refusal(struct partings *partings, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct parting *parting = is_or_was_friend(ctx, key) ? get_or_add(partings, key) : NULL;

	if (parting != NULL)
		raise_flag(partings, ctx, parting, &parting->has_refused_us);
}

void partings_on_farewell(struct partings *partings, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct parting *parting = is_or_was_friend(ctx, key) ? get_or_add(partings, key) : NULL;

	if (parting != NULL)
		raise_flag(partings, ctx, parting, &parting->has_said_farewell);
}

void partings_on_session(struct partings *partings, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct parting *parting = find(partings, key);

	if (parting != NULL)
		forget(partings, ctx, parting);
}

bool partings_take_farewell(struct partings *partings, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct parting *parting = find(partings, key);

	if (parting == NULL || parting->ties.may_have_route)
		return false;
	if (!parting->has_refused_us && settings_former(ctx->settings, key) == NULL)
		return false;
	if (!parting->is_told)
		parting->heard_ms = ctx->now.mono_ms + FAREWELL_TRANSIT_MS;
	raise_flag(partings, ctx, parting, &parting->is_told);
	return true;
}

/* --- The end --- */

static bool is_recent(const struct context *ctx, const struct former_friend *former)
{
	return former_friend_is_recent(former, ctx->now.wall_ms / 1000);
}

bool partings_await_farewell(
        const struct partings *partings, const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	const struct former_friend *former = settings_former(ctx->settings, key);
	const struct parting *parting = find(partings, key);

	return former != NULL && is_recent(ctx, former) && parting != NULL && parting->ties.is_on_roster &&
	       !parting->has_said_farewell;
}

bool partings_is_over(const struct partings *partings, const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	const struct former_friend *former = settings_former(ctx->settings, key);
	const struct parting *parting = find(partings, key);

	if (former == NULL || parting == NULL)
		return false;
	if (!is_recent(ctx, former))
		return true;
	if (parting->ties.may_have_route || partings_await_farewell(partings, ctx, key))
		return false;
	return !parting->was_its_relay || (parting->is_told && ctx->now.mono_ms >= parting->heard_ms);
}
