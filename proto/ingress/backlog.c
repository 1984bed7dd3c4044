/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/backlog.h"

#include <string.h>

/* Tests whether the last backlog message is within `limit_s` of now, even if the clock was set back. */
static bool is_within(const struct ingress_status *status, int64_t now_s, int64_t limit_s)
{
	return status->kept_last_s >= now_s - limit_s && status->kept_last_s <= now_s + limit_s;
}

void backlog_record(
        struct ingress_status *status, struct relay_count *count, bool is_quarantined, int64_t now_s)
{
	if (!is_within(status, now_s, BACKLOG_GAP_S)) {
		for (unsigned i = 0; i < status->count_count; i++)
			status->counts[i].kept = 0;
		status->kept_quarantined = 0;
	}
	count->kept++;
	status->kept_quarantined += is_quarantined;
	status->kept_last_s = now_s;
}

uint64_t backlog_delivered_count(
        const struct ingress_status *status, const uint8_t relay[KEY_SIZE], int64_t now_s)
{
	uint64_t messages = 0;

	if (!is_within(status, now_s, BACKLOG_DISPLAY_S))
		return 0;
	for (unsigned i = 0; i < status->count_count; i++) {
		if (memcmp(status->counts[i].key, relay, KEY_SIZE) == 0)
			messages += status->counts[i].kept;
	}
	return messages;
}
