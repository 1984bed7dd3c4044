/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Assembles SMTP replies from a byte stream, for all of our SMTP clients. The stream may be split anywhere.
 * No I/O, no allocation.
 */
#pragma once

#include "proto/wire/smtp_reply.h"

/* RFC 5321 4.5.3.1.5 allows 512 bytes, but replies that quote others are longer. */
enum { REPLY_LINE_MAX = 16384 };

/* Holds an incomplete line. Zero-initialize before use. */
struct reply_reader {
	uint8_t line[SMTP_REPLY_TEXT_SIZE]; /* the rest of a longer line is dropped */
	size_t length;                      /* including the dropped bytes */
};

/*
 * Adds lines from `*input` to `reply`, and consumes nothing beyond the end of that reply. Returns
 * SMTP_LINE_MORE if the input ran out first. A line of more than REPLY_LINE_MAX bytes is malformed.
 */
enum smtp_line reply_read(struct reply_reader *reader, struct bytes *input, struct smtp_reply *reply);
