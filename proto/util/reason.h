/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reasons: why something did not work. No I/O.
 *
 * A reason either quotes another party or a tool, such as an SMTP reply; or it names a failure that left
 * nothing to quote, such as a timeout. The text is for display only, and no decision depends on it. A failure
 * stays typed all the way to meshctl, which words it in the operator's language (cli/render/failure_text.c).
 */
#pragma once

#include "proto/util/bytes.h"

enum { REASON_SIZE = 200 }; /* of a text, with the NUL */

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
	FAILURE_PORT_PROXY,
	FAILURE_PORT_SHARED,
	FAILURE_PORT_DIVERTED,
	FAILURE_OWN_RELAY,
	FAILURE_RESCUE_RUNNING,

	/* SMTP and TLS */
	FAILURE_NOT_SMTP,
	FAILURE_BAD_COMMAND,
	FAILURE_NO_STARTTLS,
	FAILURE_TLS_FAILED,
	FAILURE_TEXT_AFTER_STARTTLS,
	FAILURE_WRONG_TLS_KEY,
	FAILURE_BAD_CERTIFICATE,
	FAILURE_NO_OWN_TLS_KEY,
	FAILURE_POSTMASTER_ONLY,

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
	FAILURE_ALIAS,
	FAILURE_PROXIED,
	FAILURE_NO_ROOT_KEY,

	FAILURES
};

/* Zeroed, it is empty. */
struct reason {
	enum failure failure;
	/* Printable ASCII. The quotation; or with a failure, the host or address that has failed, or "". */
	char text[REASON_SIZE];
};

#define NO_REASON ((struct reason){.failure = FAILURE_NONE})

/* The stable name of each failure, such as "no-route". NULL for FAILURE_NONE. */
extern const char *const failure_names[FAILURES];

/* Returns a reason that names `failure`. */
struct reason failure_reason(enum failure failure);

/* Returns a reason that quotes `text`, which may have any bytes. */
struct reason text_reason(const char *text);

/* Returns `reason` as said of `subject`, a host or an address. */
struct reason reason_about(const char *subject, struct reason reason);

/* Returns false if the reason is empty. */
bool reason_is_set(const struct reason *reason);

/* Returns true if both have the same failure and the same text. */
bool reason_equal(const struct reason *a, const struct reason *b);

/* For tables with many rows, few of which have a reason: a pointer to `no_reason`, or to an owned copy. */
extern const struct reason no_reason;

/* Replaces such a pointer, which may be NULL, by one to a copy of `reason`. Storing &no_reason frees it. */
void reason_store(const struct reason **stored, const struct reason *reason);

/* Returns the reason as text only, untranslated, for a line that only people read. */
struct reason reason_as_text(struct reason reason);

/* Copies as much of `text` as fits, and replaces each byte that is not printable ASCII by "?". */
void sanitize_text(struct bytes text, char out[REASON_SIZE]);
