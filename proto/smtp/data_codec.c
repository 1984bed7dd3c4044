/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/smtp/data_codec.h"

/* Decodes one byte in the middle of a line. Returns the bytes written, 0 or 1. */
static size_t decode_in_line(enum data_state *state, uint8_t c, uint8_t *out)
{
	if (c == '\r') {
		*state = DATA_CR;
		return 0;
	}
	*state = DATA_IN_LINE;
	*out = c;
	return 1;
}

/* Decodes one byte in any state. Returns the bytes written, at most 2. */
static size_t decode_byte(enum data_state *state, uint8_t c, uint8_t *out)
{
	bool is_after_cr = *state == DATA_CR || *state == DATA_DOT_CR;

	if (*state == DATA_LINE_START && c == '.') {
		*state = DATA_DOT;
		return 0;
	}
	if (*state == DATA_DOT && c == '\r') {
		*state = DATA_DOT_CR;
		return 0;
	}
	if (*state == DATA_DOT_CR && c == '\n') {
		*state = DATA_END;
		return 0;
	}
	if (!is_after_cr)
		return decode_in_line(state, c, out);
	if (c == '\n') {
		*state = DATA_LINE_START;
		*out = '\n';
		return 1;
	}
	*out = ' '; /* replaces the bare CR */
	return 1 + decode_in_line(state, c, out + 1);
}

size_t data_decode(enum data_state *state, struct bytes *input, uint8_t *out)
{
	size_t used = 0, written = 0;

	while (used < input->length && *state != DATA_END)
		written += decode_byte(state, input->data[used++], out + written);
	*input = bytes_of(input->data + used, input->length - used);
	return written;
}

size_t data_encode(struct data_encoder *encoder, struct bytes input, uint8_t *out)
{
	size_t written = 0;

	for (size_t i = 0; i < input.length; i++) {
		uint8_t c = input.data[i];

		if (c == '.' && !encoder->is_in_line)
			out[written++] = '.';
		if (c == '\n' && !encoder->is_after_cr)
			out[written++] = '\r';
		out[written++] = c;
		encoder->is_in_line = c != '\n';
		encoder->is_after_cr = c == '\r';
	}
	return written;
}

struct bytes data_encode_end(const struct data_encoder *encoder)
{
	if (encoder->is_after_cr)
		return text_bytes("\n.\r\n");
	return text_bytes(encoder->is_in_line ? "\r\n.\r\n" : ".\r\n");
}

void header_counter_feed(struct header_counter *counter, struct bytes chunk)
{
	for (size_t i = 0; i < chunk.length && !counter->is_in_body; i++) {
		uint8_t c = chunk.data[i];

		/* `counter->line` ends in LF, so this never reads past its end. */
		counter->differs = counter->differs || c != (uint8_t)counter->line[counter->column];
		counter->column++;
		if (c != '\n')
			continue;
		counter->count += !counter->differs;
		counter->is_in_body = counter->column == 1;
		counter->column = 0;
		counter->differs = false;
	}
}
