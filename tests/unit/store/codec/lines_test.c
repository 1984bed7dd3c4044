/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/util/alloc.h"
#include "store/codec/lines.h"

static void skips_blank_lines_and_comments_but_counts_them(void **state)
{
	struct lines lines = lines_of(text_bytes("# comment\n\r\n\ta  b#c\r\nlast")),
	             none = lines_of(bytes_of(NULL, 0));
	struct line line;

	(void)state;
	assert_true(lines_next(&lines, &line));
	assert_int_equal(lines.number, 3);
	assert_int_equal(line.count, 2);
	assert_true(field_is(line.fields[1], "b"));
	assert_true(lines_next(&lines, &line));
	assert_true(field_is(line.fields[0], "last"));
	assert_false(lines_next(&lines, &line));
	assert_false(lines_next(&none, &line));
}

static void a_path_or_command_may_contain_a_number_sign(void **state)
{
	static const char *const cases[][2] = {
	        {"relay yes#note", "relay yes"},
	        {"name a\\#b", "name a\\"},
	        {"test_networks 192.0.2.0/24#lab", "test_networks 192.0.2.0/24"},
	        {"#alert_command /a#b", ""},
	        {"alert_command /a #note", "alert_command /a "},
	        {"alert_command /a b# note", "alert_command /a b"},
	        {"alert_command /a b##\tnote", "alert_command /a b"},
	        {"alert_command /c#/a https://a.test/#b\t# note", "alert_command /c#/a https://a.test/#b\t"},
	        {"alert_command /a 12#", "alert_command /a 12#"},
	        {"alert_command /a \\#ops 12\\# b #note", "alert_command /a \\#ops 12\\# b "},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		if (!field_is(line_without_comment(text_bytes(cases[i][0])), cases[i][1]))
			fail_msg("%s", cases[i][0]);
	}
}

static void reads_any_line_end_and_skips_byte_order_marks(void **state)
{
	struct lines lines = lines_of(text_bytes("\ufeffa # comment\rb\r\nc\n\ufeffd\r"));
	struct line line;

	(void)state;
	for (unsigned number = 1; number <= 4; number++) {
		assert_true(lines_next(&lines, &line));
		assert_int_equal(lines.number, number);
		assert_int_equal(line.count, 1);
		assert_true(field_is(line.fields[0], (char[]){"abcd"[number - 1], '\0'}));
	}
	assert_false(lines_next(&lines, &line));
}

static void recognizes_utf16_with_or_without_a_byte_order_mark(void **state)
{
	static const char *const utf16[] = {"\xff\xfe#\1", "\xfe\xff\1#", "#\1 \1", "\1#\1 "};
	static const char *const others[] = {"", "#", "# a", "\ufeff#", "\xf1u", "\1\1\1\1"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(utf16); i++)
		assert_true(lines_are_utf16(text_bytes(utf16[i])));
	for (size_t i = 0; i < ARRAY_COUNT(others); i++)
		assert_false(lines_are_utf16(text_bytes(others[i])));
}

static void the_last_field_takes_the_rest_of_a_long_line(void **state)
{
	static const char text[] = "1 2 3 4 5 6 7 8 9 10 11 12 # 14";
	struct line line;

	(void)state;
	line_split(text, text + strlen(text), &line);
	assert_int_equal(line.count, LINE_FIELDS_MAX);
	assert_true(field_is(line.fields[LINE_FIELDS_MAX - 1], "12 # 14"));
}

static void number_must_be_plain_decimal_and_in_range(void **state)
{
	static const char *const invalid[] = {"", "01", "-1", "+1", "1k", "18446744073709551616"};
	uint64_t number;

	(void)state;
	assert_true(field_number(text_bytes("18446744073709551615"), UINT64_MAX, &number));
	assert_true(number == UINT64_MAX);
	assert_true(field_number(text_bytes("0"), 0, &number));
	assert_false(field_number(text_bytes("1"), 0, &number));
	assert_false(field_number(text_bytes("65536"), 65535, &number));
	for (size_t i = 0; i < ARRAY_COUNT(invalid); i++)
		assert_false(field_number(text_bytes(invalid[i]), UINT64_MAX, &number));
}

static void hex_must_have_exact_length(void **state)
{
	uint8_t bytes[2];

	(void)state;
	assert_true(field_hex(text_bytes("0aFf"), bytes, 2));
	assert_memory_equal(bytes, "\x0a\xff", 2);
	assert_false(field_hex(text_bytes("0a"), bytes, 2));
	assert_false(field_hex(text_bytes("0axx"), bytes, 2));
}

UNIT_MAIN(T(a_path_or_command_may_contain_a_number_sign), T(skips_blank_lines_and_comments_but_counts_them),
        T(reads_any_line_end_and_skips_byte_order_marks),
        T(recognizes_utf16_with_or_without_a_byte_order_mark),
        T(the_last_field_takes_the_rest_of_a_long_line), T(number_must_be_plain_decimal_and_in_range),
        T(hex_must_have_exact_length))
