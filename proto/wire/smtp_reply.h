/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parses the lines of an SMTP reply (RFC 5321 4.2) into codes. Decisions use the
 * codes; the text is only for people. No I/O, no allocation.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "proto/types/domain.h"
#include "proto/util/reason.h"

enum {
	SMTP_REPLY_LINES_MAX = 64,
	SMTP_REPLY_TEXT_SIZE = 1024,
};

/* The subject of an enhanced status code, X.SUBJECT.DETAIL (RFC 3463 2). */
enum {
	SMTP_SUBJECT_ADDRESSING = 1,
	SMTP_SUBJECT_MAILBOX = 2,
	SMTP_SUBJECT_SYSTEM = 3,
};

/* A parsed reply. Zero it before adding the first line. */
struct smtp_reply {
	unsigned code; /* of the last line, 200 to 599 */
	bool has_enhanced_code;
	unsigned subject, detail;

	/* `code`, and all lines joined into one. Printable ASCII; cut if it is too long. */
	char text[SMTP_REPLY_TEXT_SIZE];
	unsigned line_count;
	enum failure failure; /* a client may note here why it has no reply, or does not accept this one */

	/* For a reply to EHLO: the extensions that the server offers. */
	bool offers_starttls, offers_8bitmime, offers_smtputf8, offers_size;
	uint32_t size_limit; /* in bytes, from SIZE (RFC 1870); 0: there is none, or it is above 32 bits */
};

enum smtp_line {
	SMTP_LINE_MORE, /* another line follows */
	SMTP_LINE_LAST,
	SMTP_LINE_MALFORMED, /* not a valid reply line, or more than SMTP_REPLY_LINES_MAX lines */
};

/* Adds one line, without its CRLF, to `reply`. The line may hold any bytes. */
enum smtp_line smtp_reply_add_line(struct smtp_reply *reply, struct bytes line);

/* Returns the failure of `reply` if it has one, or else its text. */
struct reason smtp_reply_reason(const struct smtp_reply *reply);

/* Tests whether `reply` is a 4xx by which the server reports trouble of its own: 4.3.x, or a bare 421 or 452.
 */
bool smtp_reply_is_system_error(const struct smtp_reply *reply);
