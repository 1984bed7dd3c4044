/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/milter/packet.h"

#include "proto/util/assert.h"

enum {
	PROTOCOL_VERSION = 6,
	CODE_DIGITS = 3,
	SMTP_TEXT_MAX = 480, /* leaves Postfix room within the 512-byte limit (RFC 5321 4.5.3.1.5) */

	/* Protocol options that we request from Postfix. */
	NO_REPLY_TO_HEADER = 0x80,
	SKIP_UNKNOWN_COMMANDS = 0x100,
	SKIP_DATA = 0x200,
	SHOW_REJECTED_RECIPIENTS = 0x800,
	NO_REPLY_TO_CONNECT = 0x1000,
	NO_REPLY_TO_HELO = 0x2000,
	NO_REPLY_TO_MAIL = 0x4000,
	NO_REPLY_TO_END_OF_HEADER = 0x40000,
	NO_REPLY_TO_BODY = 0x80000,
	KEEP_LEADING_SPACE = 0x100000, /* in header values, since DKIM may cover it */
	PROTOCOL_FLAGS = NO_REPLY_TO_HEADER | SKIP_UNKNOWN_COMMANDS | SKIP_DATA | SHOW_REJECTED_RECIPIENTS |
	                 NO_REPLY_TO_CONNECT | NO_REPLY_TO_HELO | NO_REPLY_TO_MAIL |
	                 NO_REPLY_TO_END_OF_HEADER | NO_REPLY_TO_BODY | KEEP_LEADING_SPACE,
};

size_t milter_packet_length(const uint8_t start[MILTER_LENGTH_SIZE])
{
	uint32_t length;

	memcpy(&length, start, sizeof length);
	length = be32toh(length);
	return length <= MILTER_PACKET_MAX ? length : 0;
}

struct bytes milter_take_text(struct bytes *data)
{
	const uint8_t *end = data->length > 0 ? memchr(data->data, '\0', data->length) : NULL;
	struct bytes text = bytes_of(data->data, end != NULL ? (size_t)(end - data->data) : data->length);
	size_t used = text.length + (end != NULL);

	*data = bytes_of(data->data + used, data->length - used);
	return text;
}

struct bytes milter_find_macro(struct bytes data, const char *name)
{
	if (data.length > 0)
		data = bytes_of(data.data + 1, data.length - 1);
	while (data.length > 0) {
		bool is_wanted = bytes_equal(milter_take_text(&data), text_bytes(name));
		struct bytes value = milter_take_text(&data);

		if (is_wanted)
			return value;
	}
	return text_bytes("");
}

static struct milter_reply reply_of(char letter, struct bytes data)
{
	struct milter_reply reply = {.length = MILTER_LENGTH_SIZE + 1 + data.length};
	uint32_t length = htobe32((uint32_t)(1 + data.length));

	INVARIANT(reply.length <= sizeof reply.data);
	memcpy(reply.data, &length, sizeof length);
	reply.data[MILTER_LENGTH_SIZE] = (uint8_t)letter;
	memcpy(reply.data + MILTER_LENGTH_SIZE + 1, data.data, data.length);
	return reply;
}

struct milter_reply milter_reply_negotiate(void)
{
	const uint32_t version_actions_flags[] = {htobe32(PROTOCOL_VERSION), 0, htobe32(PROTOCOL_FLAGS)};

	return reply_of(MILTER_NEGOTIATE, bytes_of(version_actions_flags, sizeof version_actions_flags));
}

struct milter_reply milter_reply_continue(void)
{
	return reply_of('c', text_bytes(""));
}

struct milter_reply milter_reply_discard(void)
{
	return reply_of('d', text_bytes(""));
}

struct milter_reply milter_reply_smtp(const char *text)
{
	const char *words = text + CODE_DIGITS + strspn(text + CODE_DIGITS, " ");
	char line[2 * SMTP_TEXT_MAX + sizeof "550 5.0.0 "] = {text[0], text[1], text[2], ' '};
	size_t length = strlen(line);

	/* Postfix parses a leading digit as an enhanced status code, and fails if the class doesn't match. */
	if (words[0] == '\0' || (words[0] >= '0' && words[0] <= '9' && words[0] != text[0])) {
		memcpy(line + length, text[0] == '4' ? "4.0.0 " : "5.0.0 ", sizeof "5.0.0 ");
		length = strlen(line);
	}
	for (size_t i = 0; words[i] != '\0' && i < SMTP_TEXT_MAX; i++) {
		if (words[i] == '%')
			line[length++] = '%'; /* escaped as in printf() */
		line[length++] = words[i];
	}
	return reply_of('y', bytes_of(line, length + 1));
}

const char *milter_reply_text(const struct milter_reply *reply)
{
	const char *packet = (const char *)reply->data + MILTER_LENGTH_SIZE;

	return packet[0] == 'y' ? packet + 1 : nullptr;
}
