/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/friend_removal.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/sorted.h"
#include "proto/wire/schema.h"

/* For a FAREWELL to arrive. If the link ended under it, the other side would wait for it for 16 days. */
enum { FAREWELL_TRANSIT_MS = 5000 };

static const struct field record_fields[] = {
        FIELD(FIELD_COPY, struct friend_removal, key, 0),
        FIELD(FIELD_FLAG, struct friend_removal, has_refused_us, 0),
        FIELD(FIELD_FLAG, struct friend_removal, was_mutual, 0),
        FIELD(FIELD_FLAG, struct friend_removal, was_removed, 0),
        FIELD(FIELD_FLAG, struct friend_removal, was_its_relay, 0),
        FIELD(FIELD_FLAG, struct friend_removal, has_said_farewell, 0),
        FIELD(FIELD_FLAG, struct friend_removal, is_told, 0),
};
static const struct schema record_schema = {SCHEMA(struct friend_removal, record_fields)};

/* --- The list --- */

void friend_removals_fini(struct friend_removals *friend_removals)
{
	free(friend_removals->list);
	*friend_removals = (struct friend_removals){.count = 0};
}

static struct friend_removal *find(const struct friend_removals *friend_removals, const uint8_t key[KEY_SIZE])
{
	return sorted_find(
	        friend_removals->list, friend_removals->count, sizeof *friend_removals->list, key, by_key);
}

const struct friend_removal *friend_removals_get(
        const struct friend_removals *friend_removals, const uint8_t key[KEY_SIZE])
{
	return find(friend_removals, key);
}

static struct friend_removal *get_or_add(struct friend_removals *friend_removals, const uint8_t key[KEY_SIZE])
{
	struct friend_removal *friend_removal = find(friend_removals, key);

	if (friend_removal != NULL)
		return friend_removal;
	friend_removal = sorted_get_or_insert(
	        &friend_removals->list, &friend_removals->count, sizeof *friend_removal, key);
	friend_removal->ties.may_have_route = true; /* until friend_removals_run() has looked */
	return friend_removal;
}

void friend_removals_restore(struct friend_removals *friend_removals, struct bytes value)
{
	struct friend_removal record = {.ties.may_have_route = true};
	struct reader reader;

	reader_init(&reader, value);
	if (schema_read(&reader, &record_schema, &record) && reader_end(&reader) == RESULT_OK)
		*get_or_add(friend_removals, record.key) = record;
}

/* Stores `value` as the record of `key`. An empty one deletes it. */
static void store(struct context *ctx, const uint8_t key[KEY_SIZE], struct bytes value)
{
	char name[sizeof PERSIST_FRIEND_REMOVAL + KEY_TEXT_LENGTH];

	snprintf(name, sizeof name, PERSIST_FRIEND_REMOVAL "%s", key_text(key).text);
	context_persist(ctx, name, value);
}

/* Sets `flag`, which is a field of `parting`, and stores the record if that has changed it. */
static void raise_flag(struct friend_removals *friend_removals, struct context *ctx,
        struct friend_removal *friend_removal, bool *flag)
{
	struct buffer record = {.max = SIZE_MAX};

	if (*flag)
		return;
	*flag = true;
	friend_removals->generation++;
	schema_write(&record, &record_schema, friend_removal);
	store(ctx, friend_removal->key, buffer_bytes(&record));
	buffer_fini(&record);
}

static void forget(
        struct friend_removals *friend_removals, struct context *ctx, struct friend_removal *friend_removal)
{
	const struct friend_removal *last = &friend_removals->list[--friend_removals->count];

	store(ctx, friend_removal->key, text_bytes(""));
	memmove(friend_removal, friend_removal + 1, (size_t)(last - friend_removal) * sizeof *friend_removal);
	friend_removals->generation++;
}

/* --- Settings and ties --- */

static bool is_or_was_friend(const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	return settings_friend_or_former(ctx->settings, key) != NULL;
}

/* Notes what the card and the ties say of the friendship, since they end before the parting does. */
static void note_ties(struct friend_removals *friend_removals, struct context *ctx,
        struct friend_removal *friend_removal, const struct members *members)
{
	const struct member *member = members_find(members, friend_removal->key);
	bool is_its_relay =
	        friend_removal->ties.has_route || (member != NULL && member_selects(member, members->self));
	bool names_us = member != NULL && member_names(member, ctx->key);

	if (is_its_relay)
		raise_flag(friend_removals, ctx, friend_removal, &friend_removal->was_its_relay);
	if (is_its_relay || friend_removal->ties.is_on_roster || names_us)
		raise_flag(friend_removals, ctx, friend_removal, &friend_removal->was_mutual);
	if (settings_former(ctx->settings, friend_removal->key) != NULL)
		raise_flag(friend_removals, ctx, friend_removal, &friend_removal->was_removed);
}

/* If our operator has removed the friend and added it again, that is a new request, and no news. */
static bool has_left(const struct friend_removal *friend_removal)
{
	return friend_removal->has_refused_us && friend_removal->was_mutual && !friend_removal->was_removed;
}

/*
 * A new request goes into our card only once the other's card is known to have dropped us. Others may still
 * hold its old one, and would take the two for friends.
 */
static bool is_unlisted(const struct members *members, const struct member *member,
        const struct friend_removal *friend_removal)
{
	bool may_name_us = !member_has_card(member) || member_names(member, members->self->key);

	return has_left(friend_removal) ||
	       (friend_removal->has_refused_us && friend_removal->was_mutual && may_name_us);
}

/* A FAREWELL that we have said holds until the next session, also if the operator adds the friend again. */
static void mark_members(const struct friend_removals *friend_removals, struct members *members)
{
	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];
		const struct friend_removal *friend_removal = find(friend_removals, member->key);
		bool has_parted =
		        friend_removal != NULL && (friend_removal->has_refused_us || friend_removal->is_told);
		bool is_gone = friend_removal != NULL && has_left(friend_removal);
		bool is_omitted = friend_removal != NULL && is_unlisted(members, member, friend_removal);

		members->is_stale |= member->has_parted != has_parted || member->has_left != is_gone ||
		                     member->is_unlisted != is_omitted;
		member->has_parted = has_parted;
		member->has_left = is_gone;
		member->is_unlisted = is_omitted;
	}
}

void friend_removals_run(struct friend_removals *friend_removals, struct context *ctx,
        struct members *members, friend_removal_ties_fn find_ties, const void *data)
{
	const struct settings *settings = ctx->settings;

	for (unsigned i = 0; i < settings->former_count; i++)
		get_or_add(friend_removals, settings->former[i].friend.key);
	for (unsigned i = friend_removals->count; i-- > 0;) {
		struct friend_removal *friend_removal = &friend_removals->list[i];

		friend_removal->ties = find_ties(data, friend_removal->key);
		if (is_or_was_friend(ctx, friend_removal->key))
			note_ties(friend_removals, ctx, friend_removal, members);
		else
			forget(friend_removals, ctx, friend_removal);
	}
	if (friend_removals->count > 0 || friend_removals->marked_generation != friend_removals->generation)
		mark_members(friend_removals, members);
	friend_removals->marked_generation = friend_removals->generation;
}

/* --- What the two sides say --- */

void friend_removals_on_refusal(
        struct friend_removals *friend_removals, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct friend_removal *friend_removal =
	        is_or_was_friend(ctx, key) ? get_or_add(friend_removals, key) : NULL;

	if (friend_removal != NULL)
		raise_flag(friend_removals, ctx, friend_removal, &friend_removal->has_refused_us);
}

void friend_removals_on_farewell(
        struct friend_removals *friend_removals, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct friend_removal *friend_removal =
	        is_or_was_friend(ctx, key) ? get_or_add(friend_removals, key) : NULL;

	if (friend_removal != NULL)
		raise_flag(friend_removals, ctx, friend_removal, &friend_removal->has_said_farewell);
}

void friend_removals_on_session(
        struct friend_removals *friend_removals, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct friend_removal *friend_removal = find(friend_removals, key);

	if (friend_removal != NULL)
		forget(friend_removals, ctx, friend_removal);
}

bool friend_removals_take_farewell(
        struct friend_removals *friend_removals, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct friend_removal *friend_removal = find(friend_removals, key);

	if (friend_removal == NULL || friend_removal->ties.may_have_route)
		return false;
	if (!friend_removal->has_refused_us && settings_former(ctx->settings, key) == NULL)
		return false;
	if (!friend_removal->is_told)
		friend_removal->heard_ms = ctx->now.mono_ms + FAREWELL_TRANSIT_MS;
	raise_flag(friend_removals, ctx, friend_removal, &friend_removal->is_told);
	return true;
}

/* --- The end --- */

static bool is_recent(const struct context *ctx, const struct former_friend *former)
{
	return former_friend_is_recent(former, ctx->now.wall_ms / 1000);
}

bool friend_removals_await_farewell(
        const struct friend_removals *friend_removals, const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	const struct former_friend *former = settings_former(ctx->settings, key);
	const struct friend_removal *friend_removal = find(friend_removals, key);

	return former != NULL && is_recent(ctx, former) && friend_removal != NULL &&
	       friend_removal->ties.is_on_roster && !friend_removal->has_said_farewell;
}

bool friend_removals_is_over(
        const struct friend_removals *friend_removals, const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	const struct former_friend *former = settings_former(ctx->settings, key);
	const struct friend_removal *friend_removal = find(friend_removals, key);

	if (former == NULL || friend_removal == NULL)
		return false;
	if (!is_recent(ctx, former))
		return true;
	if (friend_removal->ties.may_have_route || friend_removals_await_farewell(friend_removals, ctx, key))
		return false;
	return !friend_removal->was_its_relay ||
	       (friend_removal->is_told && ctx->now.mono_ms >= friend_removal->heard_ms);
}
