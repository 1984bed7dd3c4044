/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay filter: a publisher's decision which of a member's relays it lists under that member's name
 * (SPEC 10.4).
 *
 * It rests on the member's card and on the publisher's own probes. Nothing that a relay or another publisher
 * says enters it, so nobody can take a relay out of DNS by lying about it, or by withholding its beacons.
 *
 * No state, no I/O.
 */
#pragma once

#include <stdbool.h>

struct member; /* proto/membership/members.h */

/* What our own probes say about one address of a relay (SPEC 11.3). */
enum reach {
	REACH_UNPROBED,
	REACH_REACHED,
	REACH_SILENT,    /* senders go on to the next address: no connection, 4xx, or no pinned TLS key */
	REACH_WRONG_HOST /* a server answers without the relay's key, so mail would bounce */
};

/* Whether a relay is listed, and why. */
enum listing {
	LISTING_REACHED,     /* listed */
	LISTING_FAIL_OPEN,   /* listed although it is silent, because fewer than half would remain */
	LISTING_LAST_RESORT, /* listed although the card leaves it out, because no other is reached */
	LISTING_EXCLUDED,    /* not listed, because the card leaves it out */
	LISTING_SILENT,      /* this and the following are not listed, because of `enum reach` */
	LISTING_UNPROBED,
	LISTING_WRONG_HOST,
	LISTINGS
};

/* What a publisher knows of one relay of a member, and what follows from that. */
struct relay_verdict {
	const struct member *relay; /* not read by the filter */
	bool is_left_out;           /* by the member's card */
	bool has_dynamic_address;
	enum reach reach; /* at its IPv4 address */

	enum listing listing; /* the result */
};

/* Sets `listing` in each of the `count` relays of one member. */
void relay_filter(struct relay_verdict *relays, unsigned count);

/*
 * Returns true if an address may be in the zone at all (SPEC 10.3). A dynamic address that is silent may be
 * another party's by now.
 */
static inline bool address_may_be_listed(enum reach reach, bool is_dynamic)
{
	return reach == REACH_REACHED || (reach == REACH_SILENT && !is_dynamic);
}

/* Returns true if relay_filter() has put the relay into DNS. */
static inline bool relay_is_listed(const struct relay_verdict *verdict)
{
	return verdict->listing < LISTING_EXCLUDED;
}

/* Returns the name of `listing` in the log and in JSON, such as "left_out". Static storage. */
const char *listing_name(enum listing listing);
