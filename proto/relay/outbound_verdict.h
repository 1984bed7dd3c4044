/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The verdicts of the outbound policy (outbound_policy.h), for callers of the core.
 */
#pragma once

/* The MTA defers the recipient (4xx) after every verdict but OUTBOUND_OK. */
enum outbound_verdict {
	OUTBOUND_OK,
	OUTBOUND_DISABLED,       /* `outbound_limit` is 0, or the setting `observe` or `drain` is on */
	OUTBOUND_UNKNOWN_KEY,    /* no friend's card pins the client's TLS key */
	OUTBOUND_NULL_SENDER,    /* MAIL FROM:<> */
	OUTBOUND_FOREIGN_SENDER, /* the sender's domain is not routed to this friend */
	OUTBOUND_LIMIT_REACHED,  /* the friend has used up its recipients for the day */
	OUTBOUND_VERDICTS
};
