/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The question to the outbound policy (outbound_policy.h) and its verdicts, for callers of the core.
 */
#pragma once

#include <stdint.h>

/* The local part of a probe's sender. submission.cf lets no message follow such a sender. */
#define OUTBOUND_PROBE_USER "mesh-probe"

enum outbound_verdict {
	OUTBOUND_OK,
	OUTBOUND_OK_STATIC,         /* deliver to our own port 25 instead of the recipient's MX */
	OUTBOUND_OK_LITERAL,        /* greet with our address literal instead of our HELO name */
	OUTBOUND_OK_STATIC_LITERAL, /* both */
	OUTBOUND_TESTING,           /* outgoing port 25 is being tested: ask again in a moment */

	/* After each of these the MTA defers the recipient (4xx). */
	OUTBOUND_DISABLED,       /* `outbound_limit` is 0, or the setting `observe` or `drain` is on */
	OUTBOUND_UNKNOWN_KEY,    /* no friend's card pins the client's TLS key */
	OUTBOUND_NULL_SENDER,    /* MAIL FROM:<>, without the setting `outbound_bounces` */
	OUTBOUND_FOREIGN_SENDER, /* the sender's domain is not routed to this friend */
	OUTBOUND_LIMIT_REACHED,  /* the friend has used up its recipients for the day */
	OUTBOUND_BOUNCE_LIMIT,   /* MAIL FROM:<>, and the friend has used up half of them */
	OUTBOUND_OVER_QUOTA,     /* the friend's deferred outbound mail has reached its queue quota */
	OUTBOUND_OTHER_PATH,     /* the MTA sends all recipients of a message by the same path */
	OUTBOUND_PORT_BLOCKED,   /* our outgoing port 25 is blocked */
	OUTBOUND_VERDICTS
};

/* One recipient. The addresses are as the client gave them, without angle brackets. */
struct outbound_request {
	const uint8_t *pin; /* PIN_SIZE bytes: of the client's certificate; NULL: it showed none */
	const char *sender;
	const char *recipient;
	const char *helo_name;         /* the MTA's; "": unknown */
	const char *earlier_recipient; /* one that was accepted in this transaction; "": none */
};
