/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The rate limiter.
 */
#include "tests/unit/support/unit.h"

#include "proto/util/token_bucket.h"

static void admits_a_burst_and_then_a_rate(void **state)
{
	struct token_bucket bucket = {0};

	(void)state;
	for (unsigned i = 0; i < 3; i++)
		assert_true(token_bucket_admit(&bucket, 5000, 100, 300));
	assert_false(token_bucket_admit(&bucket, 5000, 100, 300));
	assert_false(token_bucket_admit(&bucket, 5099, 100, 300));
	assert_true(token_bucket_admit(&bucket, 5100, 100, 300));
	assert_false(token_bucket_admit(&bucket, 5100, 100, 300));
}

static void idle_credit_is_capped_at_burst(void **state)
{
	struct token_bucket bucket = {0};

	(void)state;
	assert_true(token_bucket_admit(&bucket, 5000, 300, 300));
	assert_int_equal(token_bucket_debt_ms(&bucket, 900000), 0);
	assert_false(token_bucket_admit(&bucket, 900000, 301, 300));
}

static void debt_beyond_burst_delays_next_use(void **state)
{
	struct token_bucket bucket = {0};

	(void)state;
	token_bucket_charge(&bucket, 5000, 1000);
	assert_int_equal(token_bucket_debt_ms(&bucket, 5200), 800);
	assert_int_equal(token_bucket_ready_ms(&bucket, 300), 5700);
}

UNIT_MAIN(T(admits_a_burst_and_then_a_rate), T(idle_credit_is_capped_at_burst),
        T(debt_beyond_burst_delays_next_use))
