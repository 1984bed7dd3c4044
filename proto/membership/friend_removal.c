/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/friend_removal.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/sorted.h"
#include "proto/wire/schema.h"

/* Time allowed for FAREWELL to arrive. If the link went down first, the peer would wait 16 days for it. */
enum { FAREWELL_TRANSIT_MS = 5000 };

static const struct field record_fields[] = {
        FIELD(FIELD_COPY, struct friend_removal, key, 0),
        FIELD(FIELD_FLAG, struct friend_removal, has_refused_us, 0),
        FIELD(FIELD_FLAG, struct friend_removal, was_mutual, 0),
        FIELD(FIELD_FLAG, struct friend_removal, was_removed, 0),
        FIELD(FIELD_FLAG, struct friend_removal, was_its_relay, 0),
        FIELD(FIELD_FLAG, struct friend_removal, has_received_farewell, 0),
        FIELD(FIELD_FLAG, struct friend_removal, has_sent_farewell, 0),
};
static const struct schema record_schema = {SCHEMA(struct friend_removal, record_fields)};

/* --- The list --- */

void friend_removals_fini(struct friend_removals *removals)
{
	free(removals->list);
	*removals = (struct friend_removals){.count = 0};
}

static struct friend_removal *find(const struct friend_removals *removals, const uint8_t key[KEY_SIZE])
{
	return sorted_find(removals->list, removals->count, sizeof *removals->list, key, by_key);
}

const struct friend_removal *friend_removals_get(
        const struct friend_removals *removals, const uint8_t key[KEY_SIZE])
{
	return find(removals, key);
}

static struct friend_removal *get_or_add(struct friend_removals *removals, const uint8_t key[KEY_SIZE])
{
	struct friend_removal *removal = find(removals, key);

	if (removal != NULL)
		return removal;
	removal = sorted_get_or_insert(&removals->list, &removals->count, sizeof *removal, key);
	removal->refs.may_have_route = true; /* assumed until friend_removals_run() checks */
	return removal;
}

void friend_removals_restore(struct friend_removals *removals, struct bytes value)
{
	struct friend_removal record = {.refs.may_have_route = true};
	struct reader reader;

	reader_init(&reader, value);
	if (schema_read(&reader, &record_schema, &record) && reader_end(&reader) == RESULT_OK)
		*get_or_add(removals, record.key) = record;
}

/* Persists the record for `key`. An empty `value` deletes it. */
static void store(struct context *ctx, const uint8_t key[KEY_SIZE], struct bytes value)
{
	char name[sizeof PERSIST_FRIEND_REMOVAL + KEY_TEXT_LENGTH];

	snprintf(name, sizeof name, PERSIST_FRIEND_REMOVAL "%s", key_text(key).text);
	context_persist(ctx, name, value);
}

/* Sets `flag`, a field of `removal`, and persists the record if it changed. */
static void set_flag(
        struct friend_removals *removals, struct context *ctx, struct friend_removal *removal, bool *flag)
{
	struct buffer record = {.max = SIZE_MAX};

	if (*flag)
		return;
	*flag = true;
	removals->generation++;
	schema_write(&record, &record_schema, removal);
	store(ctx, removal->key, buffer_bytes(&record));
	buffer_fini(&record);
}

static void forget(struct friend_removals *removals, struct context *ctx, struct friend_removal *removal)
{
	const struct friend_removal *last = &removals->list[--removals->count];

	store(ctx, removal->key, text_bytes(""));
	memmove(removal, removal + 1, (size_t)(last - removal) * sizeof *removal);
	removals->generation++;
}

/* --- Settings and references --- */

static bool is_or_was_friend(const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	return settings_friend_or_former(ctx->settings, key) != NULL;
}

/* Saves what we know about the friendship, since the card and routes go away before removal completes. */
static void record_friendship(struct friend_removals *removals, struct context *ctx,
        struct friend_removal *removal, const struct members *members)
{
	const struct member *member = members_find(members, removal->key);
	bool is_its_relay =
	        removal->refs.has_route || (member != NULL && member_selects(member, members->self));
	bool lists_us = member != NULL && member_lists_friend(member, ctx->key);

	if (is_its_relay)
		set_flag(removals, ctx, removal, &removal->was_its_relay);
	if (is_its_relay || removal->refs.is_on_roster || lists_us)
		set_flag(removals, ctx, removal, &removal->was_mutual);
	if (settings_former(ctx->settings, removal->key) != NULL)
		set_flag(removals, ctx, removal, &removal->was_removed);
}

static bool has_ended(const struct friend_removal *removal)
{
	return removal->has_refused_us || removal->has_sent_farewell;
}

/* Returns true if the peer ended the friendship. A friend we removed and re-added is just a new request. */
static bool has_left(const struct friend_removal *removal)
{
	return removal->has_refused_us && removal->was_mutual && !removal->was_removed;
}

/*
 * Keeps a re-added friend out of our card until we see that its card has dropped us. Otherwise members
 * holding its old card would conclude that the friendship is mutual.
 */
static bool is_unlisted(
        const struct members *members, const struct member *member, const struct friend_removal *removal)
{
	bool may_list_us = !member_has_card(member) || member_lists_friend(member, members->self->key);

	return has_left(removal) || (removal->has_refused_us && removal->was_mutual && may_list_us);
}

/* Once sent, FAREWELL stays in effect until the next session, even if the operator re-adds the friend. */
static void update_member_flags(const struct friend_removals *removals, struct members *members)
{
	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[i];
		const struct friend_removal *removal = find(removals, member->key);
		bool is_friendship_over = removal != NULL && has_ended(removal);
		bool is_gone = removal != NULL && has_left(removal);
		bool is_omitted = removal != NULL && is_unlisted(members, member, removal);

		members->is_stale |= member->is_friendship_over != is_friendship_over ||
		                     member->has_left != is_gone || member->is_unlisted != is_omitted;
		member->is_friendship_over = is_friendship_over;
		member->has_left = is_gone;
		member->is_unlisted = is_omitted;
	}
}

void friend_removals_run(struct friend_removals *removals, struct context *ctx, struct members *members,
        friend_removal_refs_fn find_removal_refs, const void *data)
{
	const struct settings *settings = ctx->settings;

	for (unsigned i = 0; i < settings->former_count; i++)
		get_or_add(removals, settings->former[i].friend.key);
	for (unsigned i = removals->count; i-- > 0;) {
		struct friend_removal *removal = &removals->list[i];

		removal->refs = find_removal_refs(data, removal->key);
		if (is_or_was_friend(ctx, removal->key))
			record_friendship(removals, ctx, removal, members);
		else if (!has_ended(removal)) /* or a stale card could revive the friendship later */
			forget(removals, ctx, removal);
	}
	if (removals->count > 0 || removals->marked_generation != removals->generation)
		update_member_flags(removals, members);
	removals->marked_generation = removals->generation;
}

/* --- Peer messages --- */

void friend_removals_on_refusal(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct friend_removal *removal = is_or_was_friend(ctx, key) ? get_or_add(removals, key) : NULL;

	if (removal != NULL)
		set_flag(removals, ctx, removal, &removal->has_refused_us);
}

void friend_removals_on_farewell(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct friend_removal *removal = is_or_was_friend(ctx, key) ? get_or_add(removals, key) : NULL;

	if (removal != NULL)
		set_flag(removals, ctx, removal, &removal->has_received_farewell);
}

void friend_removals_on_session(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct friend_removal *removal = find(removals, key);

	if (removal != NULL)
		forget(removals, ctx, removal);
}

bool friend_removals_take_farewell(
        struct friend_removals *removals, struct context *ctx, const uint8_t key[KEY_SIZE])
{
	struct friend_removal *removal = find(removals, key);

	if (removal == NULL || removal->refs.may_have_route)
		return false;
	if (!removal->has_refused_us && settings_former(ctx->settings, key) == NULL)
		return false;
	if (!removal->has_sent_farewell)
		removal->farewell_arrival_ms = ctx->now.mono_ms + FAREWELL_TRANSIT_MS;
	set_flag(removals, ctx, removal, &removal->has_sent_farewell);
	return true;
}

/* --- Completion --- */

static bool is_recent(const struct context *ctx, const struct former_friend *former)
{
	return former_friend_is_recent(former, ctx->now.wall_ms / 1000);
}

bool friend_removals_await_farewell(
        const struct friend_removals *removals, const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	const struct former_friend *former = settings_former(ctx->settings, key);
	const struct friend_removal *removal = find(removals, key);

	return former != NULL && is_recent(ctx, former) && removal != NULL && removal->refs.is_on_roster &&
	       !removal->has_received_farewell;
}

bool friend_removals_is_complete(
        const struct friend_removals *removals, const struct context *ctx, const uint8_t key[KEY_SIZE])
{
	const struct former_friend *former = settings_former(ctx->settings, key);
	const struct friend_removal *removal = find(removals, key);

	if (former == NULL || removal == NULL)
		return false;
	if (!is_recent(ctx, former))
		return true;
	if (removal->refs.may_have_route || friend_removals_await_farewell(removals, ctx, key))
		return false;
	return !removal->was_its_relay ||
	       (removal->has_sent_farewell && ctx->now.mono_ms >= removal->farewell_arrival_ms);
}
