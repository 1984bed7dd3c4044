/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The token bucket behind all rate limits, implemented as the generic cell rate algorithm (GCRA). Pure.
 *
 * Tokens are milliseconds: each event adds a debt that is paid off as time passes. Events costing `cost_ms`
 * are allowed once per `cost_ms`, after an initial burst of `burst_ms / cost_ms`. Times are monotonic.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* A zeroed bucket is full. */
struct token_bucket {
	int64_t full_ms; /* when the debt reaches zero */
};

/* Charges `cost_ms` and returns true, unless the debt would exceed `burst_ms`. */
bool token_bucket_admit(struct token_bucket *bucket, int64_t now_ms, int64_t cost_ms, int64_t burst_ms);

/* Charges `cost_ms` unconditionally, for costs known only afterward. A negative cost is a refund. */
void token_bucket_charge(struct token_bucket *bucket, int64_t now_ms, int64_t cost_ms);

/* Returns the time at which the debt drops to `burst_ms`. It may be in the past. */
int64_t token_bucket_ready_ms(const struct token_bucket *bucket, int64_t burst_ms);

/* Returns the current debt, or 0. */
int64_t token_bucket_debt_ms(const struct token_bucket *bucket, int64_t now_ms);
