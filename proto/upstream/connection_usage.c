/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/upstream/connection_usage.h"

#include <stdlib.h>
#include <string.h>

static int by_longest_pause(const void *a, const void *b)
{
	const struct upstream_usage *left = a, *right = b;

	return (left->paused_ms < right->paused_ms) - (left->paused_ms > right->paused_ms);
}

static int by_relay(const void *a, const void *b)
{
	const struct upstream_usage *left = a, *right = b;

	return memcmp(left->relay, right->relay, KEY_SIZE);
}

unsigned connection_usage_find_excess_idle(struct upstream_usage *uses, unsigned count)
{
	unsigned idle = 0;

	if (count <= IDLE_CONNECTIONS_MAX)
		return 0;
	qsort(uses, count, sizeof *uses, by_longest_pause);
	while (idle < count && uses[idle].paused_ms >= IDLE_AFTER_MS)
		idle++;
	return idle > IDLE_CONNECTIONS_MAX ? idle - IDLE_CONNECTIONS_MAX : 0;
}

static struct occupant find_top_relay(struct upstream_usage *uses, unsigned count)
{
	struct occupant largest = {.connections = 0};
	unsigned run = 0;

	qsort(uses, count, sizeof *uses, by_relay);
	for (unsigned i = 0; i < count; i++) {
		run = i > 0 && by_relay(&uses[i - 1], &uses[i]) == 0 ? run + 1 : 1;
		if (run > largest.connections) {
			memcpy(largest.relay, uses[i].relay, KEY_SIZE);
			largest.connections = run;
		}
	}
	return largest;
}

bool connection_usage_update_top_relay(struct occupant *occupant, int64_t *seen_ms, int64_t now_ms,
        struct upstream_usage *uses, unsigned count)
{
	const struct occupant before = *occupant;

	if (count > IDLE_CONNECTIONS_MAX) {
		*occupant = find_top_relay(uses, count);
		*seen_ms = now_ms;
	} else if (now_ms - *seen_ms >= TOP_RELAY_LINGER_MS) {
		*occupant = (struct occupant){.connections = 0};
	}
	return (before.connections == 0) != (occupant->connections == 0) ||
	       memcmp(before.relay, occupant->relay, KEY_SIZE) != 0;
}
