/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/smtp/smtp_command.h"

#include <stdio.h>
#include <strings.h>

#include "proto/types/idn.h"

bool command_skip(struct bytes *text, const char *prefix)
{
	size_t length = strlen(prefix);

	if (text->length < length || strncasecmp((const char *)text->data, prefix, length) != 0)
		return false;
	*text = bytes_of(text->data + length, text->length - length);
	return true;
}

bool command_is(struct bytes text, const char *word)
{
	return command_skip(&text, word) && text.length == 0;
}

struct bytes command_take_word(struct bytes *text, char separator)
{
	const uint8_t *end = memchr(text->data, separator, text->length);
	struct bytes word = bytes_of(text->data, end != NULL ? (size_t)(end - text->data) : text->length);
	size_t used = word.length + (end != NULL);

	*text = bytes_of(text->data + used, text->length - used);
	return word;
}

enum command_line command_read(struct command_reader *reader, struct bytes *input, struct bytes *line)
{
	size_t available = input->length, space = COMMAND_LINE_MAX - reader->length;
	struct bytes part = command_take_word(input, '\n');
	size_t length = part.length < space ? part.length : space;

	memcpy(reader->line + reader->length, part.data, length);
	reader->length += length;
	if (part.length == available)
		return COMMAND_INCOMPLETE;
	length = reader->length;
	reader->length = 0;
	if (length == 0 || length == COMMAND_LINE_MAX || reader->line[length - 1] != '\r')
		return COMMAND_MALFORMED;
	*line = bytes_of(reader->line, length - 1);
	return COMMAND_COMPLETE;
}

static bool parse_path_argument(struct bytes *text, const char *keyword, char mailbox[MAILBOX_SIZE])
{
	if (!command_skip(text, keyword))
		return false;
	command_skip(text, " ");
	return path_parse(text, mailbox);
}

bool command_parse_mail(struct bytes arguments, struct envelope *envelope)
{
	if (!parse_path_argument(&arguments, "FROM:", envelope->sender))
		return false;
	while (arguments.length > 0) {
		struct bytes parameter = command_take_word(&arguments, ' ');

		envelope->is_8bit |= command_is(parameter, "BODY=8BITMIME");
		envelope->is_utf8 |= command_is(parameter, "SMTPUTF8");
		if (command_skip(&parameter, "SIZE="))
			envelope->size = envelope_parse_size(parameter);
	}
	return true;
}

bool command_parse_rcpt(struct bytes arguments, struct envelope *envelope)
{
	return parse_path_argument(&arguments, "TO:", envelope->recipient);
}

bool command_to_ascii(const char *command, char out[COMMAND_LINE_MAX])
{
	struct bytes rest = text_bytes(command);
	char mailbox[MAILBOX_SIZE];

	if (rest.length >= COMMAND_LINE_MAX)
		return false;
	if (!command_skip(&rest, "MAIL FROM:") && !command_skip(&rest, "RCPT TO:"))
		return false;
	command_skip(&rest, " ");
	if (!path_parse(&rest, mailbox) || strchr(mailbox, '@') == NULL)
		return false;
	const char *tail = (const char *)rest.data - 1; /* the closing bracket and the parameters */

	snprintf(out, COMMAND_LINE_MAX, "%.*s", (int)(tail - command), command);
	if (!idn_to_ascii(out, COMMAND_LINE_MAX - strlen(tail)))
		return false;
	memcpy(out + strlen(out), tail, strlen(tail) + 1);
	return true;
}
