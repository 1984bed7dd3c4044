/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/accept_limit.h"

#include "proto/util/clock.h"

bool accept_limit_admit_any(struct accept_limit *limit, int64_t now_ms)
{
	if (now_ms - limit->window_start_ms >= ACCEPT_WINDOW_MS) {
		limit->window_start_ms = now_ms;
		limit->window_count = 0;
	}
	if (limit->window_count == ACCEPT_WINDOW_MAX)
		return false;
	limit->window_count++;
	return true;
}

/* Returns the entry of `address`. A new one takes a free slot, or else that of the quietest source. */
static struct accept_source *get_source(struct accept_limit *limit, const struct address *address)
{
	struct accept_source *slot = &limit->sources[0];

	for (unsigned i = 0; i < limit->source_count; i++) {
		if (address_compare(&limit->sources[i].address, address) == 0)
			return &limit->sources[i];
		if (limit->sources[i].refilled_ms < slot->refilled_ms)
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
	int64_t refilled_ms = max_ms(source->refilled_ms, now_ms) + ACCEPT_INTERVAL_MS;

	if (refilled_ms > now_ms + ACCEPT_BURST * ACCEPT_INTERVAL_MS)
		return false;
	source->refilled_ms = refilled_ms;
	return true;
}
