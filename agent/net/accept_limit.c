/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/accept_limit.h"

bool accept_limit_admit_any(struct accept_limit *limit, int64_t now_ms)
{
	return token_bucket_admit(
	        &limit->all, now_ms, ACCEPT_ANY_INTERVAL_MS, ACCEPT_ANY_BURST * ACCEPT_ANY_INTERVAL_MS);
}

/* Finds or creates the entry for `address`, evicting the longest idle source if the table is full. */
static struct accept_source *get_source(struct accept_limit *limit, const struct address *address)
{
	struct accept_source *slot = &limit->sources[0];

	for (unsigned i = 0; i < limit->source_count; i++) {
		if (address_compare(&limit->sources[i].address, address) == 0)
			return &limit->sources[i];
		if (limit->sources[i].tokens.full_ms < slot->tokens.full_ms)
			slot = &limit->sources[i];
	}
	if (limit->source_count < ACCEPT_SOURCES_MAX)
		slot = &limit->sources[limit->source_count++];
	*slot = (struct accept_source){.address = *address};
	return slot;
}

bool accept_limit_admit_source(struct accept_limit *limit, int64_t now_ms, const struct address *address)
{
	struct accept_source *source = get_source(limit, address);

	return token_bucket_admit(
	        &source->tokens, now_ms, ACCEPT_INTERVAL_MS, ACCEPT_BURST * ACCEPT_INTERVAL_MS);
}
