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

static struct recipients_result parse(const char *text)
{
	struct domain_list domains = {.count = 0};

	domain_list_add(&domains, text_bytes("xn--and-6ma2c.test"));
	domain_list_add(&domains, text_bytes("luz.test"));
	domain_list_add(&domains, text_bytes("mar.test"));
	struct recipients_result result = recipients_file_parse(text_bytes(text), &domains);

	domain_list_fini(&domains);
	return result;
}

static void release(struct recipients_result *result)
{
	recipient_lists_fini(&result->listed);
	domain_list_fini(&result->other_domains);
}

/* Checks the lists, in the format of route_lines.h, or "PROBLEM LINE". */
static void expect(const char *text, const char *expected)
{
	char problem[32];
	struct recipients_result result = parse(text);
	char *lists = route_lines_render_recipients(&result.listed);

	snprintf(problem, sizeof problem, "%s %u", recipients_problem_names[result.problem], result.line);
	if (strcmp(result.problem == RECIPIENTS_OK ? lists : problem, expected) != 0)
		fail_msg("%s\ngave %s\n%s", text, problem, lists);
	assert_true(result.problem == RECIPIENTS_OK || result.listed.count == 0);
	free(lists);
	release(&result);
}

/* Checks which domain is reported as a typo, and the only domain that is not local. */
static void expect_other(const char *text, const char *misspelled, const char *other)
{
	struct recipients_result result = parse(text);

	assert_string_equal(result.misspelled.text, misspelled);
	assert_int_equal(result.other_domains.count, other != NULL);
	assert_true(other == NULL || domain_list_contains(&result.other_domains, other));
	release(&result);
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
	        "ana@luz.test (Ruiz, Ana, sales), eva@luz.test, María",
	        "ana@luz.test marta, pepe\n“Ruiz, Eva” <eva@luz.test>",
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
	        "a#b@luz.test,ana@luz.test\npepe#ext#@luz.test, eva@luz.test",
	        "ana@luz.test#pepe@luz.test\neva@luz.test,#rosa@luz.test\n#marta@luz.test",
	        "ana@luz.test Ana#old pepe@luz.test\neva@luz.test Eva#old",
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
	expect("ana@luz.test pepe, rosa@mar.test\neva@luz.test", ANA_AND_EVA);
}

static void an_address_with_a_typo_in_its_domain_stays_in_the_list(void **state)
{
	(void)state;
	expect("ana@luz.test\neva@luz.tset", ANA_AND_EVA);
	expect_other("ana@luz.test\neva@luz.tset", "luz.tset", "luz.tset");
}

static void another_domain_is_named_but_is_no_typo(void **state)
{
	(void)state;
	expect_other("ana@luz.test\neva@old.test", "", "old.test");
	expect_other("ana@luz.test\nana@lux.test", "", "lux.test");
	expect_other("@luz.test\neva@lux.test", "", "lux.test");
	expect_other("ana@mar.test\neva@lux.test", "", "lux.test");
	expect_other("ana@luz.test ana@far.test", "", NULL);
}

static void a_doubtful_line_is_an_error_that_names_it(void **state)
{
	static const char *const lines[] = {"eva", "eva@", "eva @luz.test", "eva@ luz.test",
	        "eva at luz.test", "luz.test", "info eva@luz.test", "info: eva@luz.test", "eva@luz,test",
	        "eva@@luz.test", "eva@luz.test/ana@luz.test", "\xe9va@luz.test", "eva@\xf1.test", "'@'",
	        "pepe@luz.test, eva", "eva; pepe@luz.test", "\"pepe@luz.test\",\"eva\"",
	        "Pepe <pepe@luz.test>, eva, rosa@luz.test"};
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
        T(an_address_with_a_typo_in_its_domain_stays_in_the_list), T(another_domain_is_named_but_is_no_typo),
        T(a_doubtful_line_is_an_error_that_names_it))
