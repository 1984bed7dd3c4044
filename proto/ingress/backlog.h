/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Backlog counters: how many messages each relay queued during the home's last outage and has since
 * delivered.
 *
 * The home cannot tell when an outage began, since it may have been powered off. Instead, the ingress counts
 * the burst of queued messages that follows. As in a relay's queue, each recipient counts as one message. The
 * counts are for display only. Times are seconds since 1970.
 *
 * No I/O, clock, global state or allocation.
 */
#pragma once

#include "proto/jobs/ingress_status.h"

enum {
	BACKLOG_GAP_S = 2 * 3600,     /* a longer gap ends a burst; relays retry about hourly */
	BACKLOG_DISPLAY_S = 24 * 3600 /* how long a burst is reported after its last message */
};

/* Counts a message received from a relay's queue. `count` is that relay's entry in `status`. */
void backlog_record(
        struct ingress_status *status, struct relay_count *count, bool is_quarantined, int64_t now_s);

/* Returns how many messages `relay` delivered in the latest burst, or 0 if the burst is too old. */
uint64_t backlog_delivered_count(
        const struct ingress_status *status, const uint8_t relay[KEY_SIZE], int64_t now_s);
