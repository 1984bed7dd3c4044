/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads the failed recipients from a delivery status notification (RFC 3464), as an exit's Postfix writes it.
 * The result is only reported; it never affects delivery. No I/O or allocation.
 */
#pragma once

#include "proto/util/reason.h"

enum { DSN_SCANNED_MAX = 1280 * 1024 }; /* bytes; covers the report for OUTBOUND_RECIPIENTS_MAX */

/* The strings are printable ASCII, truncated to fit. */
struct dsn_failure {
	char recipient[REASON_SIZE];
	struct reason diagnostic;
	bool is_routine; /* any sender would have failed, as with a mistyped address or a full mailbox */
};

/* Returns the delivery-status part of `message`, whose lines end in LF. It is empty if there is none. */
struct bytes dsn_find_report(struct bytes message);

/* Returns the failed message, or just its header, which follows the report in `message`. May be empty. */
struct bytes dsn_find_returned(struct bytes message);

/* Returns the ID that the failed message had in the exit's queue, or nothing. It is not sanitized. */
struct bytes dsn_queue_id(struct bytes report);

/*
 * Reads the next failed recipient and advances `*report`. Returns false at the end. Skips recipients without
 * a Diagnostic-Code, which a relay omits when it bounces inbound mail (SPEC 8.11).
 */
bool dsn_next_failure(struct bytes *report, struct dsn_failure *failure);
