/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/smtp/reply_reader.h"

static enum smtp_line end_line(struct reply_reader *reader, struct smtp_reply *reply)
{
	size_t length = reader->length < sizeof reader->line ? reader->length : sizeof reader->line;

	reader->length = 0;
	while (length > 0 && reader->line[length - 1] == '\r')
		length--;
	return smtp_reply_add_line(reply, bytes_of(reader->line, length));
}

enum smtp_line reply_read(struct reply_reader *reader, struct bytes *input, struct smtp_reply *reply)
{
	enum smtp_line kind = SMTP_LINE_MORE;

	while (kind == SMTP_LINE_MORE && input->length > 0) {
		uint8_t byte = input->data[0];

		*input = bytes_of(input->data + 1, input->length - 1);
		if (byte == '\n')
			kind = end_line(reader, reply);
		else if (reader->length < sizeof reader->line)
			reader->line[reader->length++] = byte;
		else if (++reader->length > REPLY_LINE_MAX)
			kind = SMTP_LINE_MALFORMED;
	}
	return kind;
}
