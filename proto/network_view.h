/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the agent sees of this machine's place in the Internet. It passes this to core_set_network().
 */
#pragma once

#include "proto/wire/card.h"

/* The address from which a friend's VPN packets arrive here. Behind NAT it is that of the friend's router. */
struct sighting {
	uint8_t friend[KEY_SIZE];
	struct address address;
};

/* Consists of bytes only, and is zero where unused, so memcmp() tells whether it has changed. */
struct network_view {
	struct address local4, local6; /* public addresses of this machine itself; length 0: none */
	struct sighting sightings[CARD_FRIENDS_MAX]; /* the first with an empty address ends the list */
};
