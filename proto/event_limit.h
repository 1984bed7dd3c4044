/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Rate-limits the event log, so that a hostile peer cannot flood it or drown out other events.
 *
 * There is one token bucket per event code and source. A source is this node, one friend, or all other keys
 * combined, so the local configuration bounds the number of buckets. Dropped events are counted and
 * summarized later. No I/O, clock or global state.
 */
#pragma once

#include <stdbool.h>

#include "proto/event.h"
#include "proto/util/token_bucket.h"

enum {
	EVENT_BURST = 50,          /* events that one bucket admits in a burst */
	EVENT_INTERVAL_MS = 60000, /* after the burst, one event is admitted per interval */
	EVENT_SUMMARY_MS = 300000, /* delay from the first dropped event to the summary */
};

enum event_source {
	EVENT_SOURCE_LOCAL,  /* not about another member */
	EVENT_SOURCE_FRIEND, /* about a friend */
	EVENT_SOURCE_OTHERS, /* about any other key */
};

struct event_bucket {
	enum event_code code;
	enum event_source source;
	uint8_t friend[KEY_SIZE]; /* zeroes unless EVENT_SOURCE_FRIEND */
	struct token_bucket tokens;
	uint64_t dropped;   /* events dropped since the last summary */
	int64_t summary_ms; /* monotonic time at which `dropped` is due to be logged */
};

/* Zero-initialize before use. */
struct event_limit {
	struct event_bucket *buckets;
	unsigned count;
	unsigned dropping_count; /* number of buckets whose `dropped` is not 0 */
};

/* Frees the buckets. */
void event_limit_fini(struct event_limit *limit);

/*
 * Charges one event to its bucket. Returns false if it must be dropped.
 * `friend` (KEY_SIZE bytes) is read only for EVENT_SOURCE_FRIEND.
 */
bool event_limit_admit(struct event_limit *limit, int64_t now_ms, enum event_code code,
        enum event_source source, const uint8_t *friend);

/* Returns the monotonic time at which the next summary is due, or NEVER_MS. */
int64_t event_limit_deadline(const struct event_limit *limit);

/* Copies a bucket whose summary is due to *out and resets its count. Returns false if none is due. */
bool event_limit_take_summary(struct event_limit *limit, int64_t now_ms, struct event_bucket *out);
