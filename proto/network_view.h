/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The addresses that the agent observes: this machine's own public ones, and those that friends' VPN packets
 * come from. The agent passes them to core_set_network().
 */
#pragma once

#include "proto/wire/card.h"

/* The address from which a friend's VPN packets arrive here. Behind NAT it is that of the friend's router. */
struct sighting {
	uint8_t friend[KEY_SIZE];
	struct address address;
};

/* Has no padding, and unused entries are zero, so memcmp() can detect a change. */
struct network_view {
	struct address local4, local6; /* public addresses of this machine itself; length 0: none */
	struct sighting sightings[CARD_FRIENDS_MAX]; /* the first with an empty address ends the list */
};
