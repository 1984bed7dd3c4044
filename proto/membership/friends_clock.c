/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/membership/friends_clock.h"

#include <stdlib.h>

bool friends_clock_differs(const struct members *members, const struct context *ctx, int64_t tolerance_s,
        int64_t *friends_time_s)
{
	unsigned heard = 0, disagreeing = 0;

	for (unsigned i = 0; i < ctx->settings->friend_count; i++) {
		const struct member *friend = members_find(members, ctx->settings->friends[i].key);
		int64_t time_s;

		if (friend == NULL || !member_is_friend(friend) || !member_has_beacon(friend))
			continue;
		/*
		 * Use only fresh beacons. The monotonic clock stands still while this machine is suspended,
		 * so the time extrapolated from an old beacon may be wrong.
		 */
		if (!member_is_alive(friend, ctx->now.mono_ms))
			continue;
		heard++;
		time_s = (int64_t)(friend->beacon.seq / 1000) + (ctx->now.mono_ms - friend->beacon_ms) / 1000;
		if (llabs(time_s - ctx->now.wall_ms / 1000) > tolerance_s) {
			disagreeing++;
			*friends_time_s = time_s;
		}
	}
	return disagreeing >= 2 && 2 * disagreeing > heard;
}
