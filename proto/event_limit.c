/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/event_limit.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/clock.h"

void event_limit_fini(struct event_limit *limit)
{
	free(limit->buckets);
	*limit = (struct event_limit){.count = 0};
}

static struct event_bucket *get_or_add_bucket(
        struct event_limit *limit, enum event_code code, enum event_source source, const uint8_t *friend)
{
	struct event_bucket *bucket;

	for (unsigned i = 0; i < limit->count; i++) {
		bucket = &limit->buckets[i];
		if (bucket->code != code || bucket->source != source)
			continue;
		if (source != EVENT_SOURCE_FRIEND || memcmp(bucket->friend, friend, KEY_SIZE) == 0)
			return bucket;
	}
	bucket = array_add(&limit->buckets, &limit->count, sizeof *bucket);
	bucket->code = code;
	bucket->source = source;
	if (source == EVENT_SOURCE_FRIEND)
		memcpy(bucket->friend, friend, KEY_SIZE);
	return bucket;
}

bool event_limit_admit(struct event_limit *limit, int64_t now_ms, enum event_code code,
        enum event_source source, const uint8_t *friend)
{
	struct event_bucket *bucket = get_or_add_bucket(limit, code, source, friend);

	if (token_bucket_admit(
	            &bucket->tokens, now_ms, EVENT_INTERVAL_MS, (int64_t)EVENT_BURST * EVENT_INTERVAL_MS))
		return true;
	if (bucket->dropped++ == 0) {
		bucket->summary_ms = now_ms + EVENT_SUMMARY_MS;
		limit->dropping_count++;
	}
	return false;
}

int64_t event_limit_deadline(const struct event_limit *limit)
{
	int64_t deadline_ms = NEVER_MS;

	for (unsigned i = 0; i < limit->count && limit->dropping_count > 0; i++) {
		if (limit->buckets[i].dropped > 0)
			deadline_ms = min_ms(deadline_ms, limit->buckets[i].summary_ms);
	}
	return deadline_ms;
}

bool event_limit_take_summary(struct event_limit *limit, int64_t now_ms, struct event_bucket *out)
{
	for (unsigned i = 0; i < limit->count && limit->dropping_count > 0; i++) {
		struct event_bucket *bucket = &limit->buckets[i];

		if (bucket->dropped > 0 && bucket->summary_ms <= now_ms) {
			*out = *bucket;
			bucket->dropped = 0;
			limit->dropping_count--;
			return true;
		}
	}
	return false;
}
