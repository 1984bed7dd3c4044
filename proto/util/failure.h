/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Failures: why a test has no reply that could be quoted, such as a timeout. No I/O.
 *
 * A failure takes the place of the reply, so it travels as a reason (reason.h): through a worker's output,
 * the report of the ingress, a message to a friend, and the log. Its form is "(NAME)" or "SUBJECT: (NAME)",
 * where SUBJECT is a host or an address. No SMTP reply has that form. The control socket gives NAME as a
 * code, and meshctl words it in the operator's language (cli/render/failure_text.c).
 */
#pragma once

#include "proto/util/reason.h"

enum failure {
	FAILURE_NONE,

	/* A connection */
	FAILURE_CONNECTION_REFUSED,
	FAILURE_TIMEOUT,
	FAILURE_NO_ROUTE,
	FAILURE_NO_VPN_ADDRESS,
	FAILURE_SILENT,
	FAILURE_CLOSED,
	FAILURE_LARGE_PACKETS_LOST,
	FAILURE_NO_ROUTING_RULE,
	FAILURE_SOURCE_REWRITTEN,
	FAILURE_PORT_SHARED,
	FAILURE_OWN_RELAY,

	/* SMTP and TLS */
	FAILURE_NOT_SMTP,
	FAILURE_BAD_COMMAND,
	FAILURE_NO_STARTTLS,
	FAILURE_TLS_FAILED,
	FAILURE_TEXT_AFTER_STARTTLS,
	FAILURE_WRONG_TLS_KEY,
	FAILURE_BAD_CERTIFICATE,
	FAILURE_NO_OWN_TLS_KEY,

	/* DNS */
	FAILURE_NO_SYSTEM_RESOLVER,
	FAILURE_NO_CONFIGURED_RESOLVER,
	FAILURE_BAD_NAME,
	FAILURE_NO_ADDRESS,
	FAILURE_NO_IPV4_ADDRESS,
	FAILURE_PRIVATE_ADDRESS,
	FAILURE_NO_NAME_SERVERS,
	FAILURE_BAD_REFERRAL,
	FAILURE_NOT_AUTHORITATIVE,
	FAILURE_BAD_RESPONSE,
	FAILURE_TOO_MANY_QUERIES,
	FAILURE_SERVERS_DISAGREE,
	FAILURE_NO_MX,
	FAILURE_NULL_MX,
	FAILURE_NO_ROOT_KEY,

	/* The MTA driver */

	FAILURES
};

/* A reason, taken apart. */
struct parsed_reason {
	enum failure failure;      /* FAILURE_NONE: the reason is another party's text */
	char subject[REASON_SIZE]; /* what has failed; may be "" */
};

/* Returns the stable name of a failure other than FAILURE_NONE, such as "no-route". Static storage. */
const char *failure_name(enum failure failure);

/* Returns the failure as a reason without a subject: "(no-route)". Static storage. */
const char *failure_reason(enum failure failure);

/* Parses "(NAME)" or "SUBJECT: (NAME)". Any other `reason` gives FAILURE_NONE. */
struct parsed_reason reason_parse(const char *reason);
