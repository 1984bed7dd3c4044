/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * DATA encoding and decoding, and header counting.
 */
#include "tests/unit/support/unit.h"

#include "proto/smtp/data_codec.h"

/* Decodes byte by byte. Returns the spooled form, followed by "|" and the rest if the message has ended. */
static const char *decode(const char *stream)
{
	static char out[128];
	enum data_state state = DATA_LINE_START;
	size_t length = 0;

	for (; *stream != '\0' && state != DATA_END; stream++) {
		struct bytes input = bytes_of(stream, 1);

		length += data_decode(&state, &input, (uint8_t *)out + length);
	}
	snprintf(out + length, sizeof out - length, "%s%s", state == DATA_END ? "|" : "", stream);
	return out;
}

static void crlf_dot_crlf_ends_message(void **state)
{
	(void)state;
	assert_string_equal(decode(".\r\nQUIT"), "|QUIT");
	assert_string_equal(decode("a\r\n..b\r\n..\r\n.\r\nQUIT"), "a\n.b\n.\n|QUIT");
}

static void other_line_endings_do_not_end_message(void **state)
{
	(void)state;
	assert_string_equal(decode("a\n.\r\nb"), "a\n.\nb");
	assert_string_equal(decode("a\r.\r\nb"), "a .\nb");
	assert_null(strchr(decode("a\r\n.\nb"), '|'));
	assert_null(strpbrk(decode("a\r\n.\rb\r\n.\r\r\n"), "|\r"));
}

/* Encodes byte by byte, and appends the final dot. */
static const char *encode(const char *message)
{
	static char out[128];
	struct data_encoder encoder = {};
	size_t length = 0;

	for (; *message != '\0'; message++)
		length += data_encode(&encoder, bytes_of(message, 1), (uint8_t *)out + length);
	struct bytes end = data_encode_end(&encoder);

	snprintf(out + length, sizeof out - length, "%.*s", (int)end.length, (const char *)end.data);
	return out;
}

static void dot_stuffing_spans_chunks(void **state)
{
	(void)state;
	assert_string_equal(encode(".a.\n.\n"), "..a.\r\n..\r\n.\r\n");
	assert_string_equal(encode(".a.\r\n.\r\n"), "..a.\r\n..\r\n.\r\n");
}

static void final_dot_gets_a_line_of_its_own(void **state)
{
	(void)state;
	assert_string_equal(encode(""), ".\r\n");
	assert_string_equal(encode("a"), "a\r\n.\r\n");
	assert_string_equal(encode("a\r"), "a\r\n.\r\n");
}

static void only_whole_lines_of_the_header_are_counted(void **state)
{
	struct header_counter counter = {.line = "X: 1\n"};

	(void)state;
	header_counter_feed(&counter, text_bytes("X: 1\nX: 12\n X: 1\nX: \nX:"));
	header_counter_feed(&counter, text_bytes(" 1\n\nX: 1\n"));
	assert_int_equal(counter.count, 2);
}

UNIT_MAIN(T(crlf_dot_crlf_ends_message), T(other_line_endings_do_not_end_message),
        T(dot_stuffing_spans_chunks), T(final_dot_gets_a_line_of_its_own),
        T(only_whole_lines_of_the_header_are_counted))
