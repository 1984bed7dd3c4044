/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/types/domain.h"
#include "proto/util/alloc.h"

#define X61 "a234567890123456789012345678901234567890123456789012345678901"
#define X63 X61 "23"
#define WITH_LENGTH(text) text, sizeof(text) - 1

/* SPEC 3.1 */
static void each_domain_rule_has_an_error_code(void **state)
{
	static const struct {
		const char *name;
		enum domain_error error;
	} cases[] = {
	        {"a.b", DOMAIN_VALID},
	        {"3com.xn--p1ai", DOMAIN_VALID},
	        {"a.0xg", DOMAIN_VALID},
	        {X63 "." X63 "." X63 "." X61, DOMAIN_VALID},
	        {X63 "." X63 "." X63 "." X61 "x", DOMAIN_TOO_LONG},
	        {"", DOMAIN_EMPTY},
	        {"10.66.0.21", DOMAIN_IS_ADDRESS},
	        {"fd42::1", DOMAIN_IS_ADDRESS},
	        {"Luz.example", DOMAIN_UPPER_CASE},
	        {"a.example\n*", DOMAIN_CONTROL_CHARACTER},
	        {"pe\u00f1a.example", DOMAIN_NOT_ASCII},
	        {"*.example", DOMAIN_WILDCARD},
	        {"luz@a.example", DOMAIN_AT_SIGN},
	        {"_spf.example", DOMAIN_BAD_CHARACTER},
	        {"localhost", DOMAIN_SINGLE_LABEL},
	        {"luz.example.", DOMAIN_TRAILING_DOT},
	        {"127.1", DOMAIN_NUMERIC_TLD},
	        {"a.0x7f", DOMAIN_NUMERIC_TLD},
	        {".example", DOMAIN_EMPTY_LABEL},
	        {"a..example", DOMAIN_EMPTY_LABEL},
	        {X63 "x.example", DOMAIN_LABEL_TOO_LONG},
	        {"-a.example", DOMAIN_HYPHEN_AT_EDGE},
	        {"a.example-", DOMAIN_HYPHEN_AT_EDGE},
	        {"ab--c.example", DOMAIN_RESERVED_HYPHENS},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		size_t length = strlen(cases[i].name);

		assert_int_equal(domain_diagnose(cases[i].name, length), cases[i].error);
		assert_int_equal(
		        domain_check(cases[i].name, length) == RESULT_OK, cases[i].error == DOMAIN_VALID);
	}
	assert_int_equal(domain_diagnose(WITH_LENGTH("a.b\0c")), DOMAIN_CONTROL_CHARACTER);
}

static void member_names_follow_tinc_rules(void **state)
{
	(void)state;
	assert_int_equal(member_name_diagnose(WITH_LENGTH("Luz_2")), MEMBER_NAME_VALID);
	assert_int_equal(member_name_diagnose(X61, 32), MEMBER_NAME_VALID);
	assert_int_equal(member_name_diagnose(X61, 33), MEMBER_NAME_TOO_LONG);
	assert_int_equal(member_name_diagnose(WITH_LENGTH("")), MEMBER_NAME_EMPTY);
	assert_int_equal(member_name_diagnose(WITH_LENGTH("mail-1")), MEMBER_NAME_BAD_CHARACTER);
}

static void a_local_part_cannot_break_a_lookup_table(void **state)
{
	static const char *const invalid[] = {
	        "", "Luz", "a b", "a\nb", "#a", "a:b", "a@b", "\"a\"", X63 "xx"};

	(void)state;
	assert_int_equal(local_part_check(WITH_LENGTH("o'neil+tag.2")), RESULT_OK);
	assert_int_equal(local_part_check(WITH_LENGTH("a\0b")), RESULT_BAD_NAME);
	for (size_t i = 0; i < ARRAY_COUNT(invalid); i++)
		assert_int_equal(local_part_check(invalid[i], strlen(invalid[i])), RESULT_BAD_NAME);
}

static void rejects_mail_addresses_that_need_quoting(void **state)
{
	static const char *const invalid[] = {"luz", "@a.example", "luz@", "a%b@a.example", "a>b@a.example",
	        "a@b@a.example", X63 "xx@a.example"};

	(void)state;
	assert_int_equal(mail_address_check(WITH_LENGTH("Luz.M+x@a.example")), RESULT_OK);
	for (size_t i = 0; i < ARRAY_COUNT(invalid); i++)
		assert_int_equal(mail_address_check(invalid[i], strlen(invalid[i])), RESULT_BAD_NAME);
}

/* SPEC 3.4 */
static void every_member_name_gives_a_valid_host_label(void **state)
{
	static const char *const cases[][2] = {{"Luz", "luz-aaaaaaaa"}, {"_a", "a-aaaaaaaa"},
	        {"ab_", "ab-aaaaaaaa"}, {"ab__c", "ab-c-aaaaaaaa"}, {"__", "aaaaaaaa"}};
	static const uint8_t key[KEY_SIZE];
	char label[HOST_LABEL_BYTES];

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		assert_int_equal(host_label(cases[i][0], strlen(cases[i][0]), key, label), RESULT_OK);
		assert_string_equal(label, cases[i][1]);
	}
	assert_int_equal(host_label(WITH_LENGTH("a.b"), key, label), RESULT_BAD_NAME);
}

UNIT_MAIN(T(each_domain_rule_has_an_error_code), T(member_names_follow_tinc_rules),
        T(a_local_part_cannot_break_a_lookup_table), T(rejects_mail_addresses_that_need_quoting),
        T(every_member_name_gives_a_valid_host_label))
