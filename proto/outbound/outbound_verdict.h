/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Request and verdict types of the outbound policy (outbound_policy.h), for callers of the core.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Local part of the sender address used by probes. submission.cf blocks messages from this sender. */
#define OUTBOUND_PROBE_USER "mesh-probe"

/* The EHLO name that tells meshd's alerts from forwarded mail, which has the same sender. */
#define OUTBOUND_ALERT_HELO "alert.invalid"

enum outbound_verdict {
	OUTBOUND_OK,
	OUTBOUND_OK_STATIC,         /* deliver to local port 25 instead of the recipient's MX */
	OUTBOUND_OK_LITERAL,        /* greet with our address literal instead of our HELO name */
	OUTBOUND_OK_STATIC_LITERAL, /* both of the above */
	OUTBOUND_TESTING,           /* outgoing port 25 is being tested: ask again in a moment */

	/* The MTA defers the command (4xx) for all remaining verdicts. */
	OUTBOUND_DISABLED,            /* `outbound_limit` is 0, or the setting `observe` or `drain` is on */
	OUTBOUND_UNKNOWN_KEY,         /* no friend's card pins the client's TLS key */
	OUTBOUND_NULL_SENDER,         /* MAIL FROM:<>, without the setting `outbound_bounces` */
	OUTBOUND_UNAUTHORIZED_SENDER, /* the sender's domain is not routed to this friend */
	OUTBOUND_LIMIT_REACHED,       /* the friend has used up its recipients for the day */
	OUTBOUND_BOUNCE_LIMIT,        /* bounces and forwards have used their half of the limit */
	OUTBOUND_OVER_QUOTA,          /* the friend's deferred outbound mail has reached its queue quota */
	OUTBOUND_OTHER_PATH,          /* needs a different transport than earlier recipients */
	OUTBOUND_PORT_BLOCKED,        /* our outgoing port 25 is blocked */
	OUTBOUND_NO_RESOLVER,         /* the system's resolver keeps failing */
	OUTBOUND_VERDICTS
};

/* One RCPT or final dot. The addresses are as the client gave them, without angle brackets. */
struct outbound_request {
	const uint8_t *pin; /* client certificate pin (PIN_SIZE bytes); NULL: no certificate */
	const char *sender;
	const char *recipient;         /* ignored if `is_data` */
	const char *helo_name;         /* the MTA's HELO name; "": unknown */
	const char *earlier_recipient; /* a recipient already accepted in this transaction; "": none */
	unsigned accepted;             /* recipients already accepted in this transaction */
	bool is_data;                  /* the client has sent the message */
	bool is_alert;                 /* the client greeted with OUTBOUND_ALERT_HELO */
};
