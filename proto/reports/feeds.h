/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Feeds: the schedule by which state is pushed to friends. A relay feeds its
 * status to the members that select it, and a member its recipient lists to its
 * relays.
 *
 * A feed is sent when the session opens, after each change of its source but at
 * most every 5 s, and every 10 min in any case. The receiver drops what is not
 * repeated within FEED_EXPIRY_MS.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/peer/peers.h"

enum {
	FEED_REPEAT_MS = 10 * 60 * 1000,
	FEED_EXPIRY_MS = 3 * FEED_REPEAT_MS,
	FEED_CHANNELS = 3,
};

/* What one friend was sent in its current session. */
struct feed {
	uint8_t member[KEY_SIZE];
	uint32_t session;
	uint64_t version; /* of the source, when it was last sent */
	bool is_behind;   /* the source has changed since it was last sent */
	int64_t not_before_ms, repeat_ms;
	uint8_t digests[FEED_CHANNELS][HASH_SIZE]; /* see feed_send_if_changed() */
};

/* All zeroes is an empty set. */
struct feeds {
	struct feed *list; /* sorted by member */
	unsigned count;
	uint64_t inputs_generation; /* of the sessions and the members, at the latest pass */
	uint64_t version;           /* of the source, at that pass */
	int64_t next_ms;            /* monotonic: when the first feed is due */
};

/* What is fed, and to whom. */
struct feed_source {
	uint64_t version; /* changes whenever there may be something else to send */
	bool (*is_subscriber)(const struct members *members, const struct member *friend);
	void (*send)(const void *data, struct context *ctx, struct feed *feed, struct peer *peer,
	        const struct member *friend);
	const void *data; /* for send() */
};

/*
 * Callbacks for `is_subscriber`. The first returns true for the relays that we select, the second for the
 * members that select us.
 */
bool feed_is_for_relay(const struct members *members, const struct member *friend);
bool feed_is_for_member(const struct members *members, const struct member *friend);

/* Frees the set and leaves it empty. */
void feeds_fini(struct feeds *feeds);

/* Returns the monotonic time (ms) at which a feed is next due, or NEVER_MS. */
int64_t feeds_deadline(const struct feeds *feeds);

/* Keeps one feed for each connected friend that subscribes, and calls send() for those that are due. */
void feeds_run(struct feeds *feeds, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct feed_source *source);

/* Makes the periodic repetition for `member` due now, within the rate limit, if it has a feed. */
void feeds_repeat(struct feeds *feeds, const uint8_t member[KEY_SIZE]);

/*
 * Sends `message` if it differs from the last one on this `channel` (below
 * FEED_CHANNELS), or if the periodic repetition is due.
 */
void feed_send_if_changed(struct feed *feed, unsigned channel, struct context *ctx, struct peer *peer,
        const struct message *message);
