/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Kept mail: how many messages the relays have queued during the home's last outage, and brought since.
 *
 * The home cannot tell when an outage began, since it may have had no power. But the ingress sees which
 * messages come from a queue, and they come in a run. As in a relay's queue, each recipient counts as a
 * message. The counts are only shown; they decide nothing. Times are seconds since 1970.
 *
 * No I/O, clock, global state or allocation.
 */
#pragma once

#include "proto/jobs/ingress_status.h"

enum {
	BACKLOG_GAP_S = 2 * 3600,     /* a longer pause ends a run; relays retry about hourly */
	BACKLOG_DISPLAY_S = 24 * 3600 /* after its last message */
};

/* Counts a message that has arrived from a relay's queue. `count` is that relay's, among those of `status`.
 */
void backlog_record(struct ingress_status *status, struct relay_count *count, int64_t now_s);

/* Returns how many messages of the latest run `relay` has brought; 0 if that run is no longer shown. */
uint64_t backlog_count(const struct ingress_status *status, const uint8_t relay[KEY_SIZE], int64_t now_s);
