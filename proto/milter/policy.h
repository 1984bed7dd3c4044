/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Milter policy: maps the home's response to the relay's reply to the client (SPEC 8.9).
 *
 * While the home is up, the client gets its verdict and the relay stores nothing. The relay only queues while
 * the home is down, and only then do the recipient list, size limit and quota apply. A slow or busy home does
 * not count as down; otherwise a client could overload it and fill the quota with mail that it would defer.
 *
 * No state, no I/O.
 */
#pragma once

#include "proto/wire/card.h"

/* Allowance in bytes for headers added in transit, and for servers that count the envelope. */
enum { MILTER_SIZE_MARGIN = 4096 };

/* Result of looking up a recipient in the relay's tables. */
struct milter_route {
	struct next_hop next_hop;
	bool is_over_quota;
	bool is_listed;      /* on the home's recipient list; also true with no list or a catch-all */
	uint32_t size_limit; /* the mail server's limit in bytes; 0: unknown */
};

/* The message properties that the policy depends on. */
struct milter_mail {
	/*
	 * The client must be reported as the dummy address (SPEC 9.3). Such mail cannot be queued: Postfix
	 * would report the private address, which the home would replace with the relay's public address.
	 */
	bool is_masked;
	bool is_unsafe; /* the ingress would not pass on the sender or this recipient (SPEC 9.5) */
	uint64_t size;  /* bytes; the declared size until the message arrives; 0: unknown */
};

/* Outcome of one SMTP step with the home's ingress. */
enum home_answer {
	HOME_ACCEPTS,     /* 2xx, or 354 to DATA */
	HOME_DECLINES,    /* 4xx or 5xx, but not 421 */
	HOME_IS_DOWN,     /* no connection, pin mismatch, 421, or a link too slow for the message */
	HOME_LINK_FAILED, /* authenticated, then disconnected, timed out or sent an invalid reply */
};

enum milter_decision {
	MILTER_FORWARD_REPLY, /* forward the home's reply to the client */
	MILTER_QUEUE,         /* reply 250 and queue the message */
	MILTER_RETRY,         /* 451 */
	MILTER_NOT_LISTED,    /* 450: the recipient list may be out of date */
	MILTER_OVER_QUOTA,    /* 452 */
	MILTER_TOO_LARGE,     /* 452: the home may come back with a higher limit */
	MILTER_MASKED,        /* 451: see milter_mail.is_masked */
	MILTER_UNSAFE,        /* 451: queued, it could only end up in the quarantine */
};

/* Decides on a recipient or a message. For a message, `route->is_listed` must cover all recipients. */
enum milter_decision milter_decide(
        const struct milter_route *route, struct milter_mail mail, enum home_answer answer);

/*
 * Decides on the recipient of a canary that a member sends to itself (SPEC 11.5). To keep canaries from
 * piling up, one is only queued on request and after the home accepts the recipient. Over quota, it is
 * forwarded live instead, so that it neither fails nor bypasses the quota.
 */
enum milter_decision milter_decide_canary(
        const struct milter_route *route, enum home_answer answer, bool wants_queue);
