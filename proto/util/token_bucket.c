/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/token_bucket.h"

#include "proto/util/clock.h"

bool token_bucket_admit(struct token_bucket *bucket, int64_t now_ms, int64_t cost_ms, int64_t burst_ms)
{
	if (token_bucket_debt_ms(bucket, now_ms) + cost_ms > burst_ms)
		return false;
	token_bucket_charge(bucket, now_ms, cost_ms);
	return true;
}

void token_bucket_charge(struct token_bucket *bucket, int64_t now_ms, int64_t cost_ms)
{
	bucket->full_ms = max_ms(bucket->full_ms, now_ms) + cost_ms;
}

int64_t token_bucket_ready_ms(const struct token_bucket *bucket, int64_t burst_ms)
{
	return bucket->full_ms - burst_ms;
}

int64_t token_bucket_debt_ms(const struct token_bucket *bucket, int64_t now_ms)
{
	return max_ms(0, bucket->full_ms - now_ms);
}
