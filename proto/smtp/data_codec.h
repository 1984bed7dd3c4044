/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Converts between the SMTP DATA stream (RFC 5321 4.5.2) and the ingress's spool format, which is like
 * Maildir's: LF line endings, no CRs and no dot-stuffing.
 *
 * Only CRLF "." CRLF ends the input. A bare LF becomes a line ending and a bare CR becomes a space. The
 * encoder regenerates all line endings and dot-stuffing, so no byte sequence can end the message early at the
 * mail server ("SMTP smuggling"). Both directions accept chunks of any size. No I/O, no allocation.
 */
#pragma once

#include <stdbool.h>

#include "proto/util/bytes.h"

enum data_state {
	DATA_LINE_START, /* after CRLF, or at the beginning */
	DATA_IN_LINE,
	DATA_CR,
	DATA_DOT,    /* after a dot at the start of a line */
	DATA_DOT_CR, /* after a leading dot and a CR */
	DATA_END,
};

/*
 * Decodes and consumes `*input`. After the final dot, stops and sets `*state` to DATA_END. Initialize
 * `*state` to DATA_LINE_START. `out` must hold input->length + 1 bytes. Returns the number of bytes written.
 */
size_t data_decode(enum data_state *state, struct bytes *input, uint8_t *out);

/* Zero-initialize for each message. */
struct data_encoder {
	bool is_in_line, is_after_cr;
};

/*
 * Encodes a chunk of a message whose lines end in LF or CRLF. `out` must be twice the size of the input.
 * Returns the number of bytes written.
 */
size_t data_encode(struct data_encoder *encoder, struct bytes input, uint8_t *out);

/* Returns the final dot, preceded by a line ending if the last line lacks one. The bytes are static. */
struct bytes data_encode_end(const struct data_encoder *encoder);

/*
 * Counts how often one line occurs in a message's header, for loop detection. To start, set `line` and zero
 * the other fields.
 */
struct header_counter {
	const char *line; /* the line to count, including LF; borrowed */
	unsigned count;
	size_t column; /* bytes of the current line so far */
	bool differs;  /* the current line does not match `line` */
	bool is_in_body;
};

/* Scans the next chunk of a spooled message. */
void header_counter_feed(struct header_counter *counter, struct bytes chunk);
