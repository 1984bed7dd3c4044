/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Conversion of internationalized domains (SPEC 3.1).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/types/idn.h"
#include "proto/util/alloc.h"

#define NANDU "xn--and-6ma2c.example"

static void every_spelling_gives_the_same_domain(void **state)
{
	static const char *const cases[][2] = {
	        {"ñandú.example", NANDU},
	        {"ÑANDÚ.Example.", NANDU},
	        {"n\u0303andu\u0301.example", NANDU}, /* NFD */
	        {"ñandú\u3002example", NANDU},        /* an ideographic full stop */
	        {"XN--AND-6MA2C.example", NANDU},
	        {"пример.рф", "xn--e1afmkfd.xn--p1ai"},
	        {"пример.xn--p1ai", "xn--e1afmkfd.xn--p1ai"},
	        {"straße.example", "xn--strae-oqa.example"},
	        {"ſtrasse.example", "strasse.example"},
	        {"xn--ls8h.example", "xn--ls8h.example"}, /* an emoji */
	};
	struct domain_name domain;

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		assert_int_equal(idn_parse_domain(cases[i][0], &domain), DOMAIN_VALID);
		assert_string_equal(domain.text, cases[i][1]);
	}
}

static void leaves_ascii_and_invalid_domains_unchanged(void **state)
{
	static const char *const addresses[] = {"", "a@", "Peña@Luz.Example.", "a@ñ", "a@ñ..example",
	        "a@☃.example", "a@STRAẞE.example", "a@\xf1.example", "a@a\u00a0b.example", "a@a＞＠b.example",
	        "a@＊.example", "a@１２７.０.０.１", "a@\u00ad"};
	char text[64];

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(addresses); i++) {
		snprintf(text, sizeof text, "%s", addresses[i]);
		assert_false(idn_to_ascii(text, sizeof text));
		assert_string_equal(text, addresses[i]);
	}
}

static void converts_only_the_domain_and_only_if_it_fits(void **state)
{
	char text[sizeof "\"Ñ@ú\"@" NANDU] = "\"Ñ@ú\"@ñandú.example";

	(void)state;
	assert_false(idn_to_ascii(text, sizeof text - 1));
	assert_true(idn_to_ascii(text, sizeof text));
	assert_string_equal(text, "\"Ñ@ú\"@" NANDU);
}

static void recognizes_names_that_cannot_be_converted(void **state)
{
	(void)state;
	assert_int_equal(idn_classify("axn--b.example"), IDN_NONE);
	assert_int_equal(idn_classify(NANDU), IDN_CONVERTIBLE);
	assert_int_equal(idn_classify("luz.xn--p1ai"), IDN_CONVERTIBLE);
	assert_int_equal(idn_classify("xn--strae-oqa.example"), IDN_CONVERTIBLE);
	assert_int_equal(idn_classify("xn--ls8h.example"), IDN_UNCONVERTIBLE);
	assert_int_equal(idn_classify("xn--a.example"), IDN_UNCONVERTIBLE);
}

UNIT_MAIN(T(every_spelling_gives_the_same_domain), T(leaves_ascii_and_invalid_domains_unchanged),
        T(converts_only_the_domain_and_only_if_it_fits), T(recognizes_names_that_cannot_be_converted))
