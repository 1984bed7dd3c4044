/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The one rate limiter: a token bucket in the form of the generic cell rate algorithm (GCRA). Pure.
 *
 * Tokens are milliseconds. Each use has a cost, which the passing of time pays off. So uses that cost
 * `cost_ms` are admitted once per `cost_ms`, after a first burst of `burst_ms / cost_ms`. Times are
 * monotonic.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* All zeroes is a full bucket. */
struct token_bucket {
	int64_t full_ms; /* when all costs are paid off */
};

/* Charges `cost_ms`, unless more than `burst_ms` would then be unpaid. Returns true if it has charged. */
bool token_bucket_admit(struct token_bucket *bucket, int64_t now_ms, int64_t cost_ms, int64_t burst_ms);

/* Charges `cost_ms` in any case: for work whose cost is known only when it is done. Negative: a refund. */
void token_bucket_charge(struct token_bucket *bucket, int64_t now_ms, int64_t cost_ms);

/* Returns the time from which no more than `burst_ms` is unpaid. It may be in the past. */
int64_t token_bucket_ready_ms(const struct token_bucket *bucket, int64_t burst_ms);

/* Returns how much is unpaid, or 0. */
int64_t token_bucket_debt_ms(const struct token_bucket *bucket, int64_t now_ms);
