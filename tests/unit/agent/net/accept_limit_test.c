/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The rate limits of incoming sessions.
 */
#include "tests/unit/support/unit.h"

#include "agent/net/accept_limit.h"

enum { NOW_MS = 1000000 };

static bool admit(struct accept_limit *limit, int64_t now_ms, uint8_t host)
{
	return accept_limit_admit_source(
	        limit, now_ms, &(struct address){ADDRESS_V4_BYTES, {10, 66, 0, host}});
}

static void allows_burst_then_limits_rate_per_source(void **state)
{
	struct accept_limit limit = {.source_count = 0};

	(void)state;
	for (unsigned i = 0; i < ACCEPT_BURST; i++)
		assert_true(admit(&limit, NOW_MS, 1));
	assert_false(admit(&limit, NOW_MS + ACCEPT_INTERVAL_MS - 1, 1));
	assert_true(admit(&limit, NOW_MS + ACCEPT_INTERVAL_MS, 1));
	assert_false(admit(&limit, NOW_MS + ACCEPT_INTERVAL_MS, 1));
}

static void many_sources_do_not_reset_a_busy_one(void **state)
{
	struct accept_limit limit = {.source_count = 0};

	(void)state;
	while (admit(&limit, NOW_MS, 0))
		continue;
	for (unsigned host = 1; host <= UINT8_MAX; host++)
		assert_true(admit(&limit, NOW_MS, (uint8_t)host));
	assert_false(admit(&limit, NOW_MS, 0));
}

static void applies_global_rate_limit(void **state)
{
	struct accept_limit limit = {.source_count = 0};

	(void)state;
	for (unsigned i = 0; i < ACCEPT_ANY_BURST; i++)
		assert_true(accept_limit_admit_any(&limit, NOW_MS));
	assert_false(accept_limit_admit_any(&limit, NOW_MS + ACCEPT_ANY_INTERVAL_MS - 1));
	assert_true(accept_limit_admit_any(&limit, NOW_MS + ACCEPT_ANY_INTERVAL_MS));
}

UNIT_MAIN(T(allows_burst_then_limits_rate_per_source), T(many_sources_do_not_reset_a_busy_one),
        T(applies_global_rate_limit))
