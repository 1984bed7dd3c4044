/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The `recipients` file, as people write it.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "store/codec/route_lines.h"
#include "store/config/recipients_file.h"

#define ANA_AND_EVA "@luz.test\nana\neva\npostmaster\n"

/* Checks the lists, in the format of route_lines.h, or "PROBLEM LINE". */
static void expect(const char *text, const char *expected)
{
	struct domain_list domains = {.count = 0};
	char problem[32];

	domain_list_add(&domains, text_bytes("xn--and-6ma2c.test"));
	domain_list_add(&domains, text_bytes("luz.test"));
	domain_list_add(&domains, text_bytes("mar.test"));
	struct recipients_result result = recipients_file_parse(text_bytes(text), &domains);
	char *lists = route_lines_render_recipients(&result.listed);

	snprintf(problem, sizeof problem, "%s %u", recipients_problem_names[result.problem], result.line);
	if (strcmp(result.problem == RECIPIENTS_OK ? lists : problem, expected) != 0)
		fail_msg("%s\ngave %s\n%s", text, problem, lists);
	assert_true(result.problem == RECIPIENTS_OK || result.listed.count == 0);
	free(lists);
	recipient_lists_fini(&result.listed);
	domain_list_fini(&domains);
}

static void ordinary_forms_give_the_same_list_as_a_clean_file(void **state)
{
	static const char *const texts[] = {
	        "ana@luz.test\neva@luz.test\n",
	        "\ufeffana@luz.test\r\neva@luz.test",
	        "eva@luz.test\rana@luz.test\r",
	        "# old@luz.test\n\n Ana@LUZ.test# note\neva@luz.test\nana@luz.test\npostmaster@luz.test",
	        "ana@luz.test, eva@luz.test,\n,,,\n-----",
	        "ana@luz.test;Ana\nEva Ruiz,eva@luz.test,2024",
	        "ana@luz.test eva@luz.test",
	        "Ana <ana@luz.test>, \"Ruiz, Eva\" <eva@luz.test>",
	        "Jos\xe9 <ana@luz.test>\nEva Núñez eva@luz.test",
	        "<ana@luz.test> (Ana)\n[eva@luz.test]",
	        "\"ana@luz.test\"\n'eva@luz.test'",
	        "“ana@luz.test”\n\"eva\"@luz.test",
	        "‘ana@luz.test’, ‘eva@luz.test’",
	        "ana@luz.test.\neva@luz.test\u00a0",
	        "a\u200bna@luz.test\u200b\n\u202aeva@luz.test\u202c",
	        "ana@luz.test: marta\nmailto:eva@luz.test",
	        "- ana@luz.test\n•eva@luz.test",
	        "ana@luz.test\neva@luz.test\nx@other.test\njosé@luz.test",
	        "1 2 3 4 5 6 7 8 9 10 11 12 13 <ana@luz.test>\t<eva@luz.test>",
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(texts); i++)
		expect(texts[i], ANA_AND_EVA);
}

static void keeps_punctuation_that_is_part_of_a_name(void **state)
{
	(void)state;
	expect("o'neil@luz.test\na.b+c@luz.test\nx\u2011y@luz.test",
	        "@luz.test\na.b+c\no'neil\npostmaster\nx-y\n");
}

static void each_domain_that_is_mentioned_gets_a_list(void **state)
{
	(void)state;
	expect("'ana@luz.test, o’neil@luz.test", "@luz.test\n'ana\nana\no'neil\npostmaster\n");
	expect("# nothing yet\n", "");
	expect("ana@Ñandú.test, @mar.test",
	        "@mar.test\n*\npostmaster\n@xn--and-6ma2c.test\nana\npostmaster\n");
}

static void a_table_value_starts_no_list(void **state)
{
	(void)state;
	expect("luz.test OK\nana@luz.test pepe@mar.test, rosa@mar.test, root@localhost\neva@luz.test "
	       "luz/eva/",
	        ANA_AND_EVA);
}

static void a_doubtful_line_is_an_error_that_names_it(void **state)
{
	static const char *const lines[] = {"eva", "eva@", "eva @luz.test", "eva@ luz.test",
	        "eva at luz.test", "luz.test", "info eva@luz.test", "info: eva@luz.test", "eva@luz,test",
	        "eva@@luz.test", "eva@luz.test/ana@luz.test", "\xe9va@luz.test", "eva@\xf1.test", "'@'"};
	char text[128];

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(lines); i++) {
		snprintf(text, sizeof text, "ana@luz.test\n\n%s\nbad\n", lines[i]);
		expect(text, "bad_line 3");
	}
	expect("\xff\xfe"
	       "a\1",
	        "utf16 0");
}

UNIT_MAIN(T(ordinary_forms_give_the_same_list_as_a_clean_file), T(keeps_punctuation_that_is_part_of_a_name),
        T(each_domain_that_is_mentioned_gets_a_list), T(a_table_value_starts_no_list),
        T(a_doubtful_line_is_an_error_that_names_it))
