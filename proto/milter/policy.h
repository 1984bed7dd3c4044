/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The policy of a relay's milter: what the client hears, given what the home said (SPEC 8.9).
 *
 * While the home is up, the client hears its verdict and the relay keeps nothing. Only while the home is away
 * does the relay queue, and only then do the recipient list, the size limit and the quota apply. A home that
 * is slow or busy is not away: otherwise a client could make it so, and fill the quota with mail that the
 * home defers.
 *
 * No state, no I/O.
 */
#pragma once

#include "proto/wire/card.h"

/* Bytes by which a message may grow on its way, by header lines; a server may count the envelope too. */
enum { MILTER_SIZE_MARGIN = 4096 };

/* What the relay's tables say about a recipient. */
struct milter_route {
	struct next_hop next_hop;
	bool is_over_quota;
	bool is_listed;      /* on the home's recipient list; true if it has none, or a catch-all */
	uint32_t size_limit; /* of the home's server, in bytes; 0: unknown */
};

/* What the relay knows of the message. */
struct milter_mail {
	/*
	 * The client must be named by the dummy address (SPEC 9.3). From the queue, Postfix would name its
	 * private one, for which the home lets the relay's public address stand in.
	 */
	bool is_masked;
	uint64_t size; /* in bytes: as declared, until the message has come; 0: unknown */
};

/* What came of a step with the home's ingress. */
enum home_answer {
	HOME_ACCEPTS,     /* 2xx, or 354 to DATA */
	HOME_DECLINES,    /* 4xx or 5xx, but not 421 */
	HOME_IS_DOWN,     /* no connection, not the pinned key, 421, or a link too slow for the message */
	HOME_LINK_FAILED, /* it has shown the pinned key, and then closed, kept silent or made no sense */
};

enum milter_decision {
	MILTER_FORWARD_REPLY, /* the client hears the home's answer */
	MILTER_QUEUE,         /* the client hears 250, and the relay keeps the message */
	MILTER_RETRY,         /* 451 */
	MILTER_NOT_LISTED,    /* 450: the list may be out of date */
	MILTER_OVER_QUOTA,    /* 452 */
	MILTER_TOO_LARGE,     /* 452: the home may have raised its limit when it is back */
	MILTER_MASKED,        /* 451 */
};

/* Decides about a recipient or a message. A message's route is listed if all its recipients are. */
enum milter_decision milter_decide(
        const struct milter_route *route, struct milter_mail mail, enum home_answer answer);

/*
 * Decides about the recipient of a member's own canary (SPEC 11.5). It is queued only on request, and only
 * once the home has accepted it, so that none pile up. While the quota is used up it passes live instead: a
 * full quota fails no canary, and canaries are no way around the quota.
 */
enum milter_decision milter_decide_canary(
        const struct milter_route *route, enum home_answer answer, bool wants_queue);
