/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Converts between the DATA stream of SMTP (RFC 5321 4.5.2) and the form in which the ingress spools a
 * message: lines that end in LF, without dot-stuffing and without any CR, as in a Maildir.
 *
 * Only CRLF "." CRLF ends the input. A bare LF becomes a line end, and a bare CR a space. The encoder writes
 * all line ends and dots anew. So no byte sequence can end the message early at the home's server ("SMTP
 * smuggling"). Both directions stream, in pieces of any size. No I/O, no allocation.
 */
#pragma once

#include <stdbool.h>

#include "proto/util/bytes.h"

enum data_state {
	DATA_LINE_START, /* after CRLF, or at the beginning */
	DATA_IN_LINE,
	DATA_CR,
	DATA_DOT,    /* after a dot at the start of a line */
	DATA_DOT_CR, /* after that dot and a CR */
	DATA_END,
};

/*
 * Decodes from `*input`, and advances `*input` to its end, or past the final dot; then `*state` is DATA_END.
 * `*state` begins as DATA_LINE_START. `out` has space for input->length + 1 bytes. Returns the bytes written.
 */
size_t data_decode(enum data_state *state, struct bytes *input, uint8_t *out);

/*
 * Encodes a piece of a spooled message. `*is_line_start` begins as true. `out` has space for twice the
 * input. Returns the bytes written.
 */
size_t data_encode(bool *is_line_start, struct bytes input, uint8_t *out);

/*
 * Counts how often one line occurs in a message's header, for loop detection. To start, set `line` and zero
 * the other fields.
 */
struct header_counter {
	const char *line; /* with its LF; borrowed */
	unsigned count;
	size_t column; /* bytes of the current line so far */
	bool differs;  /* the current line does not match `line` */
	bool is_in_body;
};

/* Scans the next piece of a spooled message. */
void header_counter_feed(struct header_counter *counter, struct bytes chunk);
