/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The question to the outbound policy (outbound_policy.h) and its verdicts, for callers of the core.
 */
#pragma once

#include <stdint.h>

/* The local part of a probe's sender. submission.cf lets no message follow such a sender. */
#define OUTBOUND_PROBE_USER "mesh-probe"

/* One recipient. The addresses are as the client gave them, without angle brackets. */
struct outbound_request {
	const uint8_t *pin; /* PIN_SIZE bytes: of the client's certificate; NULL: it showed none */
	const char *sender;
	const char *recipient;
};

enum outbound_verdict {
	OUTBOUND_OK,
	OUTBOUND_OK_STATIC, /* a static route takes the place of the recipient's MX: deliver to our port 25 */
	OUTBOUND_TESTING,   /* outgoing port 25 is being tested: ask again in a moment */

	/* After each of these the MTA defers the recipient (4xx). */
	OUTBOUND_DISABLED,       /* `outbound_limit` is 0, or the setting `observe` or `drain` is on */
	OUTBOUND_UNKNOWN_KEY,    /* no friend's card pins the client's TLS key */
	OUTBOUND_NULL_SENDER,    /* MAIL FROM:<>, without the setting `outbound_bounces` */
	OUTBOUND_FOREIGN_SENDER, /* the sender's domain is not routed to this friend */
	OUTBOUND_LIMIT_REACHED,  /* the friend has used up its recipients for the day */
	OUTBOUND_PORT_BLOCKED,   /* our outgoing port 25 is blocked */
	OUTBOUND_VERDICTS
};
