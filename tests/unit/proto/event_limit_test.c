/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/event_limit.h"
#include "proto/util/clock.h"

static const uint8_t ana[KEY_SIZE] = {1}, teo[KEY_SIZE] = {2};

/* Submits `count` simultaneous events and returns how many are admitted. */
static unsigned flood(struct event_limit *limit, int64_t now_ms, enum event_code code,
        enum event_source source, const uint8_t *key, unsigned count)
{
	unsigned passed = 0;

	for (unsigned i = 0; i < count; i++)
		passed += event_limit_admit(limit, now_ms, code, source, key);
	return passed;
}

static void admits_one_burst_then_one_event_per_minute(void **state)
{
	struct event_limit limit = {.count = 0};

	(void)state;
	assert_int_equal(flood(&limit, 1000, EVENT_PEER_UP, EVENT_SOURCE_FRIEND, teo, 10000), 50);
	assert_int_equal(flood(&limit, 60999, EVENT_PEER_UP, EVENT_SOURCE_FRIEND, teo, 10000), 0);
	assert_int_equal(flood(&limit, 61000, EVENT_PEER_UP, EVENT_SOURCE_FRIEND, teo, 10000), 1);
	event_limit_fini(&limit);
}

static void flood_does_not_affect_other_friends_or_codes(void **state)
{
	struct event_limit limit = {.count = 0};

	(void)state;
	flood(&limit, 1000, EVENT_PEER_UP, EVENT_SOURCE_FRIEND, teo, 10000);
	flood(&limit, 1000, EVENT_PEER_UP, EVENT_SOURCE_OTHERS, teo, 10000);
	assert_true(event_limit_admit(&limit, 1000, EVENT_PEER_UP, EVENT_SOURCE_FRIEND, ana));
	assert_true(event_limit_admit(&limit, 1000, EVENT_PEER_DOWN, EVENT_SOURCE_FRIEND, teo));
	assert_true(event_limit_admit(&limit, 1000, EVENT_PEER_UP, EVENT_SOURCE_LOCAL, NULL));
	event_limit_fini(&limit);
}

static void unknown_keys_share_one_bucket(void **state)
{
	struct event_limit limit = {.count = 0};
	uint8_t key[KEY_SIZE] = {0};
	unsigned passed = 0;

	(void)state;
	for (key[0] = 0; key[0] < 200; key[0]++)
		passed += flood(&limit, 1000, EVENT_PEER_REFUSED, EVENT_SOURCE_OTHERS, key, 1);
	assert_int_equal(passed, 50);
	assert_int_equal(limit.count, 1);
	event_limit_fini(&limit);
}

static void summarizes_dropped_events_after_five_minutes(void **state)
{
	struct event_limit limit = {.count = 0};
	struct event_bucket summary;

	(void)state;
	flood(&limit, 1000, EVENT_PEER_UP, EVENT_SOURCE_FRIEND, teo, 50);
	assert_int_equal(event_limit_deadline(&limit), NEVER_MS);
	flood(&limit, 2000, EVENT_PEER_UP, EVENT_SOURCE_FRIEND, teo, 70);
	assert_int_equal(event_limit_deadline(&limit), 302000);
	assert_false(event_limit_take_summary(&limit, 301999, &summary));
	assert_true(event_limit_take_summary(&limit, 302000, &summary));
	assert_int_equal(summary.dropped, 70);
	assert_int_equal(summary.code, EVENT_PEER_UP);
	assert_memory_equal(summary.friend, teo, KEY_SIZE);
	assert_int_equal(event_limit_deadline(&limit), NEVER_MS);
	event_limit_fini(&limit);
}

UNIT_MAIN(T(admits_one_burst_then_one_event_per_minute), T(flood_does_not_affect_other_friends_or_codes),
        T(unknown_keys_share_one_bucket), T(summarizes_dropped_events_after_five_minutes))
