/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/reports/feeds.h"

#include <stdlib.h>

#include "proto/util/sorted.h"

enum { SEND_INTERVAL_MS = 5 * 1000 };

bool feed_is_for_relay(const struct members *members, const struct member *friend)
{
	return member_selects(members->self, friend);
}

bool feed_is_for_member(const struct members *members, const struct member *friend)
{
	return member_selects(friend, members->self);
}

void feeds_fini(struct feeds *feeds)
{
	free(feeds->list);
	*feeds = (struct feeds){.count = 0};
}

static int64_t due_ms(const struct feed *feed)
{
	return feed->is_behind ? feed->not_before_ms : max_ms(feed->not_before_ms, feed->repeat_ms);
}

int64_t feeds_deadline(const struct feeds *feeds)
{
	return feeds->count > 0 ? feeds->next_ms : NEVER_MS;
}

static void send_feed(struct feed *feed, struct context *ctx, struct peer *peer, const struct member *friend,
        const struct feed_source *source)
{
	if (ctx->now.mono_ms >= feed->repeat_ms) {
		memset(feed->digests, 0, sizeof feed->digests);
		feed->repeat_ms = ctx->now.mono_ms + FEED_REPEAT_MS;
	}
	feed->version = source->version;
	feed->is_behind = false;
	feed->not_before_ms = ctx->now.mono_ms + SEND_INTERVAL_MS;
	source->send(source->data, ctx, feed, peer, friend);
}

void feeds_run(struct feeds *feeds, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct feed_source *source)
{
	struct feeds current = {.inputs_generation = peers->generation + members->generation,
	        .version = source->version,
	        .next_ms = NEVER_MS};

	if (current.inputs_generation == feeds->inputs_generation && current.version == feeds->version &&
	        ctx->now.mono_ms < feeds->next_ms)
		return;
	for (unsigned i = 0; i < peers->count; i++) {
		struct peer *peer = peers->list[i];
		const struct member *friend = peer->is_up ? members_find(members, peer->key) : NULL;
		const struct feed *old;
		struct feed *feed;

		if (friend == NULL || !member_is_friend(friend) || !source->is_subscriber(members, friend))
			continue;
		old = sorted_find(feeds->list, feeds->count, sizeof *old, peer->key, by_key);
		feed = sorted_get_or_insert(&current.list, &current.count, sizeof *feed, peer->key);
		if (old != NULL && old->session == peer->id)
			*feed = *old;
		feed->session = peer->id;
		feed->is_behind = feed->version != source->version;
		if (ctx->now.mono_ms >= due_ms(feed))
			send_feed(feed, ctx, peer, friend, source);
		current.next_ms = min_ms(current.next_ms, due_ms(feed));
	}
	feeds_fini(feeds);
	*feeds = current;
}

void feeds_repeat(struct feeds *feeds, const uint8_t member[KEY_SIZE])
{
	struct feed *feed = sorted_find(feeds->list, feeds->count, sizeof *feed, member, by_key);

	if (feed == NULL)
		return;
	feed->repeat_ms = 0;
	feeds->next_ms = min_ms(feeds->next_ms, due_ms(feed));
}

void feed_send_if_changed(struct feed *feed, unsigned channel, struct context *ctx, struct peer *peer,
        const struct message *message)
{
	struct buffer writer = {.max = MESSAGE_SIZE_MAX};
	uint8_t digest[HASH_SIZE];

	message_write(&writer, message);
	document_hash(buffer_bytes(&writer), digest);
	buffer_fini(&writer);
	if (memcmp(digest, feed->digests[channel], HASH_SIZE) == 0)
		return;
	memcpy(feed->digests[channel], digest, HASH_SIZE);
	peer_send(peer, ctx, message);
}
