/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Addresses that the agent observes and passes to core_set_network(): this machine's public addresses, and
 * the source addresses of friends' VPN packets.
 */
#pragma once

#include "proto/wire/card.h"

/* The source address of a friend's VPN packets. Behind NAT, this is the friend's router. */
struct observed_source {
	uint8_t friend[KEY_SIZE];
	struct address address;
};

/* Has no padding, and unused entries are zero, so memcmp() can detect a change. */
struct network_view {
	struct address local4, local6; /* public addresses configured on this machine, or empty */
	struct observed_source observed_sources[CARD_FRIENDS_MAX]; /* terminated by an empty address */
};
