/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/expired_mail.h"

#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum { HOUR_MS = 3600 * 1000 };

static const struct field record_fields[] = {
        FIELD(FIELD_COPY, struct expiry, relay, KEY_SIZE),
        FIELD(FIELD_COPY, struct expiry, owner, KEY_SIZE),
        RECORD_FIELD(struct expiry, counter, &expiry_counter_schema),
        FIELD(FIELD_UINT, struct expiry, new_count, UINT32_MAX),
        FIELD(FIELD_UINT, struct expiry, hours_left, EXPIRY_SHOWN_HOURS),
};
static const struct schema record_schema = {SCHEMA(struct expiry, record_fields)};

void expired_mail_fini(struct expired_mail *expired)
{
	free(expired->list);
	feeds_fini(&expired->feeds);
	*expired = (struct expired_mail){.count = 0};
}

/* Returns the bytes that identify a record: both keys and the domain. */
static struct bytes identity_of(const struct expiry *expiry)
{
	_Static_assert(offsetof(struct expiry, counter.domain) == 2 * KEY_SIZE, "the three are adjacent");
	return bytes_of(expiry, offsetof(struct expiry, counter.domain) + strlen(expiry->counter.domain));
}

/* Returns the record with the identity of `wanted`, or else a new one that is zeroed. */
static struct expiry *get_or_add(struct expired_mail *expired, const struct expiry *wanted)
{
	for (unsigned i = 0; i < expired->count; i++) {
		if (bytes_equal(identity_of(&expired->list[i]), identity_of(wanted)))
			return &expired->list[i];
	}
	return array_add(&expired->list, &expired->count, sizeof *expired->list);
}

void expired_mail_restore(struct expired_mail *expired, struct bytes value)
{
	struct expiry record = {.new_count = 0};

	if (persist_decode(value, &record_schema, &record))
		*get_or_add(expired, &record) = record;
}

/* --- Counting --- */

static void store_counter(struct expired_mail *expired, struct context *ctx, const uint8_t relay[KEY_SIZE],
        const uint8_t owner[KEY_SIZE], const struct expiry_counter *counter)
{
	struct expiry update = {.counter = *counter, .hours_left = EXPIRY_SHOWN_HOURS};
	struct expiry *expiry;
	uint32_t known;

	if (counter->count == 0)
		return;
	memcpy(update.relay, relay, KEY_SIZE);
	memcpy(update.owner, owner, KEY_SIZE);
	expiry = get_or_add(expired, &update);
	known = counter->first_s == expiry->counter.first_s ? expiry->counter.count : 0;
	if (counter->count <= known)
		return;
	update.new_count = expiry->new_count + (counter->count - known);
	*expiry = update;
	expired->generation++;
	persist_put(ctx, PERSIST_EXPIRY, identity_of(expiry), &record_schema, expiry);
}

void expired_mail_on_listing(struct expired_mail *expired, struct context *ctx, const struct routes *routes,
        const struct queue_result *listing)
{
	for (unsigned i = 0; i < listing->expired_count; i++) {
		const struct route *route = routes_find(routes, listing->expired[i].domain);

		if (route != NULL && route_has_owner(route))
			store_counter(expired, ctx, ctx->key, route->member, &listing->expired[i]);
	}
}

bool expired_mail_on_message(struct expired_mail *expired, const struct received *received)
{
	struct context *ctx = received->ctx;
	struct cursor cursor = cursor_of(received->message->list);
	uint64_t generation = expired->generation;
	struct expiry_counter counter;

	while (message_next_entry(MESSAGE_EXPIRED, &cursor, &counter)) {
		if (settings_claims(ctx->settings, counter.domain))
			store_counter(expired, ctx, received->peer->key, ctx->key, &counter);
	}
	return expired->generation != generation;
}

/* --- Reporting --- */

static bool is_any_friend(const struct members *members, const struct member *friend)
{
	(void)members;
	(void)friend;
	return true;
}

static void send_counters(const void *data, struct context *ctx, struct feed *feed, struct peer *peer,
        const struct member *friend)
{
	const struct expired_mail *expired = data;
	struct expiry_counter *counters = allocate(expired->count, sizeof *counters);
	struct message message = {.type = MESSAGE_EXPIRED, .entries = counters};

	for (unsigned i = 0; i < expired->count && message.count < LIST_ENTRIES_MAX; i++) {
		if (by_key(expired->list[i].owner, friend->key) == 0)
			counters[message.count++] = expired->list[i].counter;
	}
	if (message.count > 0)
		feed_send_if_changed(feed, 0, ctx, peer, &message);
	free(counters);
}

/* --- Aging out --- */

static void count_down(struct expiry *expiry, struct context *ctx, const struct peers *peers)
{
	bool is_owner_absent = settings_friend(ctx->settings, expiry->owner) != NULL &&
	                       peers_up(peers, expiry->owner) == NULL;

	if (expiry->hours_left == 0 || is_owner_absent)
		return;
	if (--expiry->hours_left == 0)
		expiry->new_count = 0;
	persist_put(ctx, PERSIST_EXPIRY, identity_of(expiry), &record_schema, expiry);
}

/* Returns true while the record is still displayed or sent, or is needed to recognize a repeated counter. */
static bool is_needed(const struct expiry *expiry, const struct context *ctx, const struct routes *routes)
{
	return expiry->hours_left > 0 || settings_friend(ctx->settings, expiry->owner) != NULL ||
	       settings_friend(ctx->settings, expiry->relay) != NULL ||
	       routes_find_owned(routes, expiry->counter.domain, expiry->owner) != NULL;
}

static void run_hourly(struct expired_mail *expired, struct context *ctx, const struct peers *peers,
        const struct routes *routes)
{
	unsigned count = 0;

	for (unsigned i = 0; i < expired->count; i++) {
		struct expiry *expiry = &expired->list[i];

		count_down(expiry, ctx, peers);
		if (is_needed(expiry, ctx, routes))
			expired->list[count++] = *expiry;
		else
			persist_delete(ctx, PERSIST_EXPIRY, identity_of(expiry));
	}
	expired->count = count;
}

int64_t expired_mail_deadline(const struct expired_mail *expired)
{
	return expired->count > 0 ? min_ms(expired->next_hour_ms, feeds_deadline(&expired->feeds)) : NEVER_MS;
}

void expired_mail_run(struct expired_mail *expired, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct routes *routes)
{
	struct feed_source source = {.version = expired->generation,
	        .is_subscriber = is_any_friend,
	        .send = send_counters,
	        .data = expired};

	if (expired->count == 0)
		return;
	feeds_run(&expired->feeds, ctx, peers, members, &source);
	if (ctx->now.mono_ms < expired->next_hour_ms)
		return;
	if (expired->next_hour_ms != 0)
		run_hourly(expired, ctx, peers, routes);
	expired->next_hour_ms = ctx->now.mono_ms + HOUR_MS;
}
