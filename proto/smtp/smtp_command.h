/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parses SMTP commands (RFC 5321 4.1) for the ingress's two servers, relay_session.h and submission.h.
 * Comparisons are case-insensitive. No I/O.
 */
#pragma once

#include "proto/smtp/envelope.h"

enum { COMMAND_LINE_MAX = 8192 }; /* fits the longest address an MTA accepts, fully quoted */

/* Buffers one command line. Zero-initialize before use. */
struct command_reader {
	char line[COMMAND_LINE_MAX];
	size_t length; /* COMMAND_LINE_MAX means the line overflowed */
};

enum command_line {
	COMMAND_INCOMPLETE,
	COMMAND_COMPLETE,
	COMMAND_MALFORMED, /* too long, or ends in a bare LF */
};

/*
 * Consumes `*input` up to the next LF. With COMMAND_COMPLETE, `*line` is the line without its CRLF, and is
 * valid until the next call.
 */
enum command_line command_read(struct command_reader *reader, struct bytes *input, struct bytes *line);

/* Removes `prefix` from the start of `*text`. Returns false if it isn't there. */
bool command_skip(struct bytes *text, const char *prefix);

/* Returns true if `text` is `word`. */
bool command_is(struct bytes text, const char *word);

/* Consumes `*text` through the next `separator` and returns the part before it. */
struct bytes command_take_word(struct bytes *text, char separator);

/*
 * Parses MAIL arguments into `envelope`; returns false if they are malformed. Only the SIZE, BODY and
 * SMTPUTF8 parameters are kept, since DSN parameters would cause backscatter.
 */
bool command_parse_mail(struct bytes arguments, struct envelope *envelope);

/* Parses the arguments of RCPT into `envelope->recipient`; returns false if they are malformed. */
bool command_parse_rcpt(struct bytes arguments, struct envelope *envelope);

/*
 * Copies a MAIL or RCPT command, given without its CRLF, and converts its address's domain to ASCII
 * (SPEC 8.7). All other bytes are preserved. Returns false, leaving `out` undefined, if there is nothing to
 * convert.
 */
bool command_to_ascii(const char *command, char out[COMMAND_LINE_MAX]);
