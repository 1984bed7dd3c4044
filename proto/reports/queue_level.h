/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The queue summary in a relay's beacon (SPEC 4.5). The message count and oldest age are rounded down to a
 * few coarse steps, so that the beacon rarely changes and does not reveal individual messages. No state, no
 * I/O.
 */
#pragma once

#include "proto/relay/routes.h"

struct queue_level {
	uint8_t queued_step, oldest_step;
	bool is_full; /* the disk is nearly full, or a friend's quota is used up */
};

/* Returns the level of the latest queue listing, without the mail for local domains. */
struct queue_level queue_level_of(
        const struct context *ctx, const struct queue_monitor *queue, const struct routes *routes);

/* Return the lower bound of a step, as a message count or an age. Out-of-range steps are clamped. */
uint64_t queue_level_messages(uint8_t queued_step);
uint64_t queue_level_age_s(uint8_t oldest_step);
