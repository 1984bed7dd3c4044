/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A feed pushes state to friends on a schedule: a relay's status to the members that select it, or a member's
 * recipient lists to its relays.
 *
 * A feed is sent when the session opens, when its source changes (at most every 5 s), and every 10 minutes
 * regardless. The receiver drops state that is not refreshed within FEED_EXPIRY_MS.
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

/* Feed state for one friend's current session. */
struct feed {
	uint8_t member[KEY_SIZE];
	uint32_t session;
	uint64_t version; /* source version last sent */
	bool is_behind;   /* the source has changed since it was last sent */
	int64_t not_before_ms, repeat_ms;
	uint8_t digests[FEED_CHANNELS][HASH_SIZE]; /* see feed_send_if_changed() */
};

/* Zero-initialize before use. */
struct feeds {
	struct feed *list; /* sorted by member */
	unsigned count;
	uint64_t inputs_generation; /* session and member generation at the last pass */
	uint64_t version;           /* source version at the last pass */
	int64_t next_ms;            /* when the first feed is due (monotonic) */
};

/* Defines a feed's content and subscribers. */
struct feed_source {
	uint64_t version; /* changes whenever the content may have changed */
	bool (*is_subscriber)(const struct members *members, const struct member *friend);
	void (*send)(const void *data, struct context *ctx, struct feed *feed, struct peer *peer,
	        const struct member *friend);
	const void *data; /* passed to send() */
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

/* Schedules a full resend to `member`, if it has a feed, as soon as the rate limit allows. */
void feeds_repeat(struct feeds *feeds, const uint8_t member[KEY_SIZE]);

/*
 * Sends `message` if it differs from the last one on this `channel` (below
 * FEED_CHANNELS), or if the periodic repetition is due.
 */
void feed_send_if_changed(struct feed *feed, unsigned channel, struct context *ctx, struct peer *peer,
        const struct message *message);
