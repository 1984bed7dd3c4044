/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * SMTP reply parsing.
 */
#include "tests/unit/support/unit.h"

#include "proto/util/alloc.h"
#include "proto/wire/smtp_reply.h"

static struct smtp_reply reply;

/* Parses a new reply from lines separated by "|". Returns the kind of the last line. */
static enum smtp_line parse(const char *lines)
{
	reply = (struct smtp_reply){.code = 0};
	for (;;) {
		size_t length = strcspn(lines, "|");
		enum smtp_line kind = smtp_reply_add_line(&reply, bytes_of(lines, length));

		if (lines[length] == '\0')
			return kind;
		assert_int_equal(kind, SMTP_LINE_MORE);
		lines += length + 1;
	}
}

static void joins_lines_without_repeating_codes(void **state)
{
	(void)state;
	assert_int_equal(parse("550-5.1.10 no such|550 5.1.10 user\x1b"), SMTP_LINE_LAST);
	assert_true(reply.code == 550 && reply.has_enhanced_code && reply.subject == 1 && reply.detail == 10);
	assert_string_equal(reply.text, "550 5.1.10 no such user?");
}

static void ignores_misplaced_enhanced_codes(void **state)
{
	static const char *const lines[] = {
	        "250", "550 No: 5.1.1", "450 5.1.1 No", "550 5.1.1.1", "550 5.1 No"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(lines); i++) {
		assert_int_equal(parse(lines[i]), SMTP_LINE_LAST);
		assert_false(reply.has_enhanced_code);
	}
}

static void other_protocols_are_malformed(void **state)
{
	static const char *const lines[] = {
	        "", "25", "2500 Ok", "150 Ok", "600 No", "250x", "SSH-2.0", " 250 Ok"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(lines); i++)
		assert_int_equal(parse(lines[i]), SMTP_LINE_MALFORMED);
}

static void parses_ehlo_keywords_after_first_line(void **state)
{
	(void)state;
	parse("250-STARTTLS|250-XSTARTTLS|250 HELP STARTTLS");
	assert_false(reply.offers_starttls);
	parse("250-mail.test|250-starttls|250 8BITMIME");
	assert_true(reply.offers_starttls && reply.offers_8bitmime);
}

static void size_limit_must_be_32_bit_number(void **state)
{
	static const char *const without[] = {"250-a|250 SIZE", "250-a|250 SIZE 0", "250-a|250 SIZE 10M",
	        "250-a|250 SIZE 1/", "250-a|250 SIZE 4294967297"};

	(void)state;
	parse("250-a|250-size 4294967295 x|250 HELP");
	assert_int_equal(reply.size_limit, UINT32_MAX);
	for (size_t i = 0; i < ARRAY_COUNT(without); i++) {
		parse(without[i]);
		assert_true(reply.offers_size && reply.size_limit == 0);
	}
}

UNIT_MAIN(T(size_limit_must_be_32_bit_number), T(joins_lines_without_repeating_codes),
        T(ignores_misplaced_enhanced_codes), T(other_protocols_are_malformed),
        T(parses_ehlo_keywords_after_first_line))
