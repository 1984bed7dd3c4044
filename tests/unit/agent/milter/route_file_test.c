/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parsing of the milter's route table.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "agent/milter/route_file.h"

#define PIN "0707070707070707070707070707070707070707070707070707070707070707"

static const char table[] = "# Written by meshd.\n"
                            "sub.luz.test over-quota any 10.66.0.3 25 " PIN " 10240000\n"
                            "size.test open any 10.66.0.3 25 " PIN " big\n"
                            "long.test open any 10.66.0.3 25 " PIN " 1 2\n"
                            "luz.test open listed 10.66.0.2 2525 " PIN "," PIN "\n"
                            "cut.test open any 10.66.0.4\n"
                            "marta@luz.test\n"
                            "a+b@luz.test\n"
                            "pepe@luz.test.example\n";
static struct milter_route route;

static bool find(const char *local_part, const char *domain)
{
	return route_file_parse(text_bytes(table), local_part, domain, &route);
}

static bool is_listed(const char *local_part)
{
	assert_true(find(local_part, "luz.test"));
	return route.is_listed;
}

static void parses_next_hop_and_quota_state(void **state)
{
	(void)state;
	assert_true(find("marta", "luz.test") && !route.is_over_quota);
	assert_string_equal(address_text(&route.next_hop.address).text, "10.66.0.2");
	assert_true(route.next_hop.home.port == 2525 && route.next_hop.home.pin_count == 2);
	assert_true(find("anybody", "sub.luz.test") && route.is_over_quota && route.is_listed);
	assert_int_equal(route.size_limit, 10240000);
}

static void route_requires_a_complete_line(void **state)
{
	(void)state;
	assert_false(find("marta", "uz.test"));
	assert_false(find("marta", "luz"));
	assert_false(find("marta", "cut.test"));
	assert_false(find("marta", "size.test"));
	assert_false(find("marta", "long.test"));
}

/* SPEC 8.10 */
static void a_listed_recipient_may_have_an_extension(void **state)
{
	(void)state;
	assert_true(is_listed("marta") && is_listed("marta+shop") && is_listed("a+b"));
	assert_false(is_listed("arta") || is_listed("a") || is_listed("pepe") || is_listed("+marta"));
	assert_true(is_listed("marta-shop") && is_listed("marta_x+y") && is_listed("marta=") &&
	            is_listed("a+b-c"));
	assert_false(is_listed("martas") || is_listed("marta2") || is_listed("pepe-marta"));
}

/* SPEC 8.10 */
static void a_name_that_no_list_can_hold_counts_as_listed(void **state)
{
	(void)state;
	assert_true(is_listed("josé") && is_listed("#ops") && is_listed("a b"));
}

/* Looks a name up in a list of marta, gauss and a-b. The other domains' statements must not apply to it. */
static bool is_listed_with(const char *statements, const char *local_part)
{
	char text[1024];

	snprintf(text, sizeof text,
	        "#\nluz.test open listed 10.66.0.2 25 " PIN "\n"
	        "sub.luz.test#delimiters=.\nluz.test.example#complete\n"
	        "%smarta@luz.test\ngauss@luz.test\na-b@luz.test\n",
	        statements);
	assert_true(route_file_parse(text_bytes(text), local_part, "luz.test", &route));
	return route.is_listed;
}

/* SPEC 8.10 */
static void only_a_stated_delimiter_starts_an_extension(void **state)
{
	static const char two[] = "luz.test#delimiters=+=\n", none[] = "luz.test#delimiters=\n";

	(void)state;
	assert_true(is_listed_with(two, "marta") && is_listed_with(two, "marta+x.y"));
	assert_true(is_listed_with(two, "marta=") && is_listed_with(two, "a-b+c"));
	assert_false(is_listed_with(two, "marta.typo") || is_listed_with(two, "marta-x+y"));
	assert_true(is_listed_with(none, "marta") && is_listed_with(none, "josé"));
	assert_false(is_listed_with(none, "marta+x") || is_listed_with(none, "marta.typo"));
	assert_true(is_listed_with("", "marta-x") && is_listed_with("luz.test#complete\n", "marta#x"));
}

/* SPEC 8.10 */
static void a_complete_list_admits_only_spellings_of_its_names(void **state)
{
	static const char both[] = "luz.test#delimiters=+\nluz.test#complete\n";
	static const char *const known[] = {"\"marta\"", "\"marta+a b\"", "marta+ñ", "marta+\xff", "marta+#",
	        ("marta+" PIN), "gauß", "gauß+x"};
	static const char *const unknown[] = {"ñ1x1", "martañ", "marta.ñ", "\"pepe\"", "\"marta x\"", "#ops",
	        "#complete", "\"\"", "\xff", ("x" PIN)};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(known); i++)
		assert_true(is_listed_with(both, known[i]));
	for (size_t i = 0; i < ARRAY_COUNT(unknown); i++)
		assert_true(!is_listed_with(both, unknown[i]) && is_listed_with("", unknown[i]));
}

static void missing_file_means_no_route(void **state)
{
	(void)state;
	assert_false(route_file_find(&(struct paths){.var = "/nonexistent"}, "marta", "luz.test", &route));
}

UNIT_MAIN(T(parses_next_hop_and_quota_state), T(route_requires_a_complete_line),
        T(a_listed_recipient_may_have_an_extension), T(a_name_that_no_list_can_hold_counts_as_listed),
        T(only_a_stated_delimiter_starts_an_extension), T(a_complete_list_admits_only_spellings_of_its_names),
        T(missing_file_means_no_route))
