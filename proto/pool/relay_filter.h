/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay filter: decides which of a member's relays are published under its name (SPEC 10.4 to 10.7).
 *
 * A relay at whose address mail would bounce is left out in any case, and so is one that the member's card
 * does not publish. A relay whose own beacon says that it is down or draining is left out if another relay is
 * up. The others are tested against three criteria, in order. Those that fail a criterion are withdrawn, but
 * only if more than half of the member's relays remain in DNS; else the criterion is ignored. That total
 * includes the relays that the card does not publish. So one silent relay of three is withdrawn, and one of
 * two stays until the member withdraws it. One that has been silent for hours longer than most stays out,
 * also when most have failed since.
 *
 * Hence a minority cannot remove the others, by lies or by silence. A publisher that is cut off hears nobody,
 * uses no criterion, and publishes all that it heard until then. No state, no I/O.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct member; /* proto/membership/members.h */

enum criterion {
	CRITERION_ALIVE,        /* heard in the last five minutes, MTA up, not draining */
	CRITERION_REACHED,      /* a publisher has reached it from the Internet in the last five minutes */
	CRITERION_REACHES_HOME, /* its beacon does not list the member's home as unreachable */
	CRITERIA
};

/* Why a relay is not published. */
enum exclusion {
	EXCLUSION_NONE,
	EXCLUSION_NOT_LISTED,   /* the member's card does not publish it */
	EXCLUSION_STEPPED_BACK, /* its own beacon says "MTA down" or "draining" */
	EXCLUSION_NOT_ALIVE,
	EXCLUSION_NOT_REACHED,
	EXCLUSION_HOME_UNREACHABLE,
	EXCLUSION_WRONG_HOST, /* another MTA answers at its address */
	/*
	 * No probe has reached it, and it is in a grace period (SPEC 7.3), has a dynamic address, or lacks a
	 * banner.
	 */
	EXCLUSION_UNVERIFIED,
	EXCLUSIONS
};

/* What a publisher knows of one relay of a member, and what follows from that. */
struct relay_verdict {
	const struct member *relay; /* not read by the filter */
	bool meets[CRITERIA];
	int64_t heard_hour;    /* when it was last alive, in hours of the monotonic clock */
	bool is_unlisted;      /* the member's card does not publish it */
	bool has_stepped_back; /* its latest beacon says that its MTA is down, or that it is draining */
	bool is_wrong_host;
	bool in_grace_period; /* only a blocked member vouches for it, so it may be fake (SPEC 7.3) */
	/* Its card lacks its SMTP greeting name, so another MTA at its address would go unnoticed. */
	bool lacks_banner;
	bool has_dynamic_address; /* the address may be another party's by now */

	enum exclusion exclusion; /* the result */
};

/* Sets `exclusion` in each of the `count` relays of one member. */
void relay_filter(struct relay_verdict *relays, unsigned count);

/* Returns true if relay_filter() has left the relay in DNS. */
static inline bool relay_is_published(const struct relay_verdict *verdict)
{
	return verdict->exclusion == EXCLUSION_NONE;
}

/* Returns the name of `exclusion` in the log, such as "not-alive". Static storage. */
const char *exclusion_name(enum exclusion exclusion);
