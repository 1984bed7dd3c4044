/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/rate_limit.h"

enum {
	/* A friend that introduces no members gets one document of each kind per second, and 16 kB/s. */
	DOCUMENT_COST_MS = 1000,
	BYTES_PER_MS = 16,
	/*
	 * The cost of a document grows as its author's share shrinks, up to this factor. The cap ensures that
	 * the routine beacon every two minutes leaves credit for beacons that report a change.
	 */
	COST_FACTOR_MAX = 60,
	BURST_DOCUMENTS = 30,
};

static int64_t cost_factor(const struct members *members, const struct member *author)
{
	/* The factor is 1 for our share, which equals the share of a friend that introduces no members. */
	if (author->share * COST_FACTOR_MAX <= members->self->share)
		return COST_FACTOR_MAX;
	return max_ms(1, (int64_t)(members->self->share / author->share + 0.5));
}

int64_t rate_limit_next_allowed_ms(const struct member *author, const struct document_limit *limit)
{
	if (member_is_self(author))
		return 0;
	return token_bucket_ready_ms(&limit->bucket, limit->cost_factor * BURST_DOCUMENTS * DOCUMENT_COST_MS);
}

void rate_limit_charge(const struct members *members, const struct context *ctx, const struct member *author,
        struct document_limit *limit, size_t length)
{
	int64_t factor = cost_factor(members, author);
	int64_t cost_ms = DOCUMENT_COST_MS + (int64_t)length / BYTES_PER_MS;
	int64_t debt_ms = token_bucket_debt_ms(&limit->bucket, ctx->now.mono_ms);

	/* Rescale the debt to the new factor, so that it stands for the same number of documents. */
	if (limit->cost_factor != 0)
		debt_ms = debt_ms * factor / limit->cost_factor;
	limit->cost_factor = factor;
	limit->bucket = (struct token_bucket){0};
	token_bucket_charge(&limit->bucket, ctx->now.mono_ms, debt_ms + factor * cost_ms);
}

int64_t rate_limit_release_ms(const struct member *author, const struct document_limit *limit)
{
	return limit->deferred.data != NULL ? rate_limit_next_allowed_ms(author, limit) : NEVER_MS;
}
