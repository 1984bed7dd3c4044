/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reasons: descriptions of why something failed. No I/O.
 *
 * A reason holds either quoted text from a peer or tool, such as an SMTP reply, or a failure code when there
 * is nothing to quote, such as a timeout. The text is for display only and never affects decisions. Failure
 * codes are passed unchanged to meshctl, which renders them in the operator's language
 * (cli/render/failure_text.c).
 */
#pragma once

#include "proto/util/bytes.h"

enum { REASON_SIZE = 200 }; /* text size, including the NUL */

enum failure {
	FAILURE_NONE,

	/* Connections */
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
	FAILURE_LOCAL_RELAY,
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
	FAILURE_EXITS_SKIPPED,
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
	FAILURE_PORT_53_BLOCKED,

	FAILURES
};

/* A zeroed reason is empty. */
struct reason {
	enum failure failure;
	/*
	 * Printable ASCII. The quoted text or, if `failure` is set, the affected host or address (may be "").
	 */
	char text[REASON_SIZE];
};

#define NO_REASON ((struct reason){.failure = FAILURE_NONE})

/* The stable name of each failure, such as "no-route". NULL for FAILURE_NONE. */
extern const char *const failure_names[FAILURES];

/* Returns a reason with the given failure code. */
struct reason failure_reason(enum failure failure);

/* Returns a reason that quotes a sanitized copy of `text`. */
struct reason text_reason(const char *text);

/* Returns `reason` with its text prefixed by `subject`, a host or address. */
struct reason reason_about(const char *subject, struct reason reason);

/* Returns false if the reason is empty. */
bool reason_is_set(const struct reason *reason);

/* Returns true if both have the same failure and the same text. */
bool reason_equal(const struct reason *a, const struct reason *b);

/* Shared empty reason. To save memory, rows in large tables point either here or to an owned copy. */
extern const struct reason no_reason;

/* Points `*stored` (which may be NULL) at a copy of `reason`. Store &no_reason to free it. */
void reason_store(const struct reason **stored, const struct reason *reason);

/* Flattens the reason to untranslated text, for display only. */
struct reason reason_as_text(struct reason reason);

/* Returns true if `text` has only printable ASCII. */
bool is_printable_ascii(const char *text);

/* Replaces anything but printable ASCII with "?". */
void make_printable(char *text);

/* Copies as much of `text` as fits, replacing anything but printable ASCII with "?". */
void sanitize_text(struct bytes text, char out[REASON_SIZE]);
