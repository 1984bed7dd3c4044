/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides which of a member's relays a publisher lists under that member's name (SPEC 10.4).
 *
 * The decision depends only on the member's card and the publisher's own probes. Reports from relays and
 * other publishers are ignored, so no one can remove a relay from DNS by lying about it or withholding its
 * beacons.
 *
 * No state, no I/O.
 */
#pragma once

#include <stdbool.h>

struct member; /* proto/membership/members.h */

/* The reachability of one relay address, according to our own probes (SPEC 11.3). */
enum reach {
	REACH_UNPROBED,
	REACH_REACHED,
	REACH_SILENT,    /* no connection, 4xx or wrong TLS key; senders try the next address */
	REACH_WRONG_HOST /* a server answers without the relay's key, so mail would bounce */
};

/* Whether a relay is listed, and why. */
enum listing {
	LISTING_REACHED,     /* listed because it is reachable */
	LISTING_FAIL_OPEN,   /* listed although it is silent, because fewer than half would remain */
	LISTING_LAST_RESORT, /* listed although the card excludes it, because no other is reachable */
	LISTING_EXCLUDED,    /* not listed, because the card excludes it */
	LISTING_SILENT,      /* not listed; this and the next two mirror enum reach */
	LISTING_UNPROBED,
	LISTING_WRONG_HOST,
	LISTINGS
};

/* The filter's input and result for one of a member's relays. */
struct relay_verdict {
	const struct member *relay; /* not read by the filter */
	bool is_excluded;           /* excluded by the member's card */
	bool has_dynamic_address;
	enum reach reach; /* reachability of its IPv4 address */

	enum listing listing; /* set by relay_filter() */
};

/* Sets `listing` in each of the `count` relays of one member. */
void relay_filter(struct relay_verdict *relays, unsigned count);

/*
 * Returns true if an address is eligible for the zone (SPEC 10.3). An unresponsive dynamic address may have
 * been reassigned.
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
