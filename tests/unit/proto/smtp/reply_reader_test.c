/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reading SMTP replies from a byte stream.
 */
#include "tests/unit/support/unit.h"

#include "proto/smtp/reply_reader.h"

static void stops_at_the_end_of_a_reply_wherever_the_input_is_split(void **state)
{
	static const char stream[] = "250-a\r\n250-b\n250 c\r\n354 d\r\n";
	const size_t end = strlen(stream) - strlen("354 d\r\n");

	(void)state;
	for (size_t split = 0; split < end; split++) {
		struct bytes first = bytes_of(stream, split), rest = text_bytes(stream + split);
		struct reply_reader reader = {};
		struct smtp_reply reply = {};

		assert_int_equal(reply_read(&reader, &first, &reply), SMTP_LINE_MORE);
		assert_int_equal(first.length, 0);
		assert_int_equal(reply_read(&reader, &rest, &reply), SMTP_LINE_LAST);
		assert_string_equal(reply.text, "250 a b c");
		assert_true(bytes_equal(rest, text_bytes("354 d\r\n")));
	}
}

static void truncates_a_long_line_and_refuses_an_endless_one(void **state)
{
	static char line[REPLY_LINE_MAX + 1] = "550 ";
	struct bytes input = bytes_of(line, sizeof line);
	struct reply_reader reader = {};
	struct smtp_reply reply = {};

	(void)state;
	memset(line + strlen("550 "), 'x', REPLY_LINE_MAX - strlen("550 "));
	line[REPLY_LINE_MAX] = '\n';
	assert_int_equal(reply_read(&reader, &input, &reply), SMTP_LINE_LAST);
	assert_int_equal(reply.code, 550);
	assert_int_equal(strlen(reply.text), SMTP_REPLY_TEXT_SIZE - 1);

	line[REPLY_LINE_MAX] = 'x';
	input = bytes_of(line, sizeof line);
	assert_int_equal(reply_read(&reader, &input, &reply), SMTP_LINE_MALFORMED);
}

UNIT_MAIN(T(stops_at_the_end_of_a_reply_wherever_the_input_is_split),
        T(truncates_a_long_line_and_refuses_an_endless_one))
