/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads the commands of an SMTP client (RFC 5321 4.1), for both of the ingress' servers: relay_session.h and
 * submission.h. Words are compared without regard to case. No I/O, no allocation.
 */
#pragma once

#include "proto/smtp/envelope.h"

enum { COMMAND_LINE_MAX = 8192 }; /* holds the longest address that an MTA accepts, with all quoting */

/* Collects one line. Zero is the initial state. */
struct command_reader {
	char line[COMMAND_LINE_MAX];
	size_t length; /* COMMAND_LINE_MAX: too long; the rest is skipped */
};

enum command_line {
	COMMAND_INCOMPLETE,
	COMMAND_COMPLETE,
	COMMAND_MALFORMED, /* it is too long, or ends in a bare LF */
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

/* Removes and returns what stands before the next `separator`. */
struct bytes command_take_word(struct bytes *text, char separator);

/*
 * Parses the arguments of MAIL into `envelope`; returns false if they are malformed. Of the parameters it
 * keeps only SIZE, BODY and SMTPUTF8: those of DSN would cause backscatter.
 */
bool command_parse_mail(struct bytes arguments, struct envelope *envelope);

/* Parses the arguments of RCPT into `envelope->recipient`; returns false if they are malformed. */
bool command_parse_rcpt(struct bytes arguments, struct envelope *envelope);
