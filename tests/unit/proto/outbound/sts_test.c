/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * When an exit fetches an MTA-STS policy, and what it then tells Postfix.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/outbound/sts.h"

#define SECURE "secure servername=hostname match=unlisted.invalid"

enum { NOW_S = 1800000000, DAY_S = 86400, WEEK_S = 7 * DAY_S };

static const struct tls_audit failure = {.sts_mode = STS_MODE_UNKNOWN};

static void fetch(struct sts_entry *entry, const char *id, enum sts_mode mode, uint32_t max_age_s)
{
	struct tls_host hosts[] = {{.name = "mx.far.test"}, {.name = "*.in.far.test"}};
	const struct tls_audit fetched = {
	        .sts_mode = mode, .hosts = hosts, .host_count = 2, .max_age_s = max_age_s};

	sts_note_fetch(entry, id, &fetched, NOW_S);
}

static void assert_policy(const char *expected, const struct sts_mx *hosts, unsigned count)
{
	struct sts_entry entry = {.id = ""};

	fetch(&entry, "1", STS_MODE_ENFORCE, WEEK_S);
	char *policy = sts_postfix_policy(&entry, hosts, count);

	assert_string_equal(policy, expected);
	free(policy);
}

static void reads_the_id_from_a_record(void **state)
{
	static const struct {
		const char *text, *id; /* NULL: not an MTA-STS record */
	} cases[] = {
	        {"v=STSv1; id=20190429T010101;", "20190429T010101"},
	        {"v=STSv1;id=1", "1"},
	        {"v=STSv1\t;\tid=1\t;", "1"},
	        {"v=STSv1 ; other=x ;  id=2 ; id=3", "2"},
	        {"v=STSv1; id=12345678901234567890123456789012", "12345678901234567890123456789012"},
	        {"v=STSv1; id=123456789012345678901234567890123", ""},
	        {"v=STSv1; id=a/b", ""},
	        {"v=STSv1;;", ""},
	        {"v=STSv10; id=1", NULL},
	        {"v=spf1 -all", NULL},
	        {"", NULL},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		char text[100], id[STS_ID_MAX + 1] = "unchanged";

		snprintf(text, sizeof text, "%s", cases[i].text);
		assert_int_equal(sts_read_record(text, id), cases[i].id != NULL);
		assert_string_equal(id, cases[i].id != NULL ? cases[i].id : "unchanged");
	}
}

static void refreshes_a_policy_before_it_expires(void **state)
{
	struct sts_entry entry = {.id = ""};

	(void)state;
	assert_false(sts_needs_fetch(&entry, "", nullptr, 0, NOW_S));
	fetch(&entry, "1", STS_MODE_ENFORCE, WEEK_S);
	assert_false(sts_needs_fetch(&entry, "1", nullptr, 0, NOW_S + DAY_S - 1));
	assert_true(sts_needs_fetch(&entry, "1", nullptr, 0, NOW_S + DAY_S));
	fetch(&entry, "1", STS_MODE_ENFORCE, 100);
	assert_false(sts_needs_fetch(&entry, "1", nullptr, 0, NOW_S + 49));
	assert_true(sts_needs_fetch(&entry, "1", nullptr, 0, NOW_S + 50));
	fetch(&entry, "1", STS_MODE_ENFORCE, 0);
	assert_false(sts_is_enforced(&entry, NOW_S) || sts_needs_fetch(&entry, "1", nullptr, 0, NOW_S));
}

/* SPEC 8.15 */
static void a_failed_fetch_keeps_the_policy_and_delays_only_the_same_id(void **state)
{
	struct sts_entry entry = {.id = ""};

	(void)state;
	fetch(&entry, "1", STS_MODE_ENFORCE, WEEK_S);
	sts_note_fetch(&entry, "2", &failure, NOW_S);
	assert_true(sts_is_enforced(&entry, NOW_S + WEEK_S - 1));
	assert_false(sts_is_enforced(&entry, NOW_S + WEEK_S));
	assert_false(sts_needs_fetch(&entry, "2", nullptr, 0, NOW_S + 299));
	assert_true(sts_needs_fetch(&entry, "2", nullptr, 0, NOW_S + 300));
	assert_true(sts_needs_fetch(&entry, "3", nullptr, 0, NOW_S));
	fetch(&entry, "3", STS_MODE_TESTING, WEEK_S);
	assert_false(sts_is_enforced(&entry, NOW_S));
}

static void passes_only_listed_and_safe_names_to_postfix(void **state)
{
	const struct sts_mx hosts[] = {{.name = {"mx.far.test"}}, {.name = {"a.in.far.test"}},
	        {.name = {"a.b.in.far.test"}}, {.name = {"in.far.test"}},
	        {.name = {"x:hostname:y.in.far.test"}}};

	(void)state;
	assert_policy(SECURE ":mx.far.test:a.in.far.test", hosts, ARRAY_COUNT(hosts));
	assert_policy(SECURE, hosts + 2, 3);
	assert_policy(SECURE ":mx.far.test:.in.far.test", NULL, 0);
	assert_false(sts_name_is_safe("../far.test") || sts_name_is_safe("hostname") || sts_name_is_safe(""));
}

static void uses_dane_unless_a_listed_host_without_it_comes_first(void **state)
{
	struct sts_mx hosts[] = {{{"mx.far.test"}, 10, STS_MX_PLAIN}, {{"a.in.far.test"}, 10, STS_MX_DANE}};

	(void)state;
	assert_policy("dane-only", hosts, 2);
	hosts[1].preference = 20;
	assert_policy(SECURE ":mx.far.test", hosts, 2);
	hosts[0].name = (struct domain_name){"unlisted.far.test"};
	assert_policy("dane-only", hosts, 2);
}

/* SPEC 8.15 */
static void a_host_that_postfix_skips_has_no_say(void **state)
{
	struct sts_mx hosts[] = {
	        {{"mx.far.test"}, 5, STS_MX_UNREACHABLE}, {{"a.in.far.test"}, 10, STS_MX_DANE}};

	(void)state;
	assert_policy("dane-only", hosts, 2);
	assert_policy(SECURE, hosts, 1);
	hosts[0].kind = STS_MX_UNKNOWN;
	assert_policy("dane-only", hosts, 2);
	assert_policy("dane-only", hosts, 1);
	hosts[1].kind = STS_MX_PLAIN;
	assert_policy(SECURE ":a.in.far.test", hosts, 2);
}

static void fetches_every_five_minutes_while_no_host_is_listed(void **state)
{
	const struct sts_mx hosts[] = {{.name = {"new.far.test"}}, {.name = {"mx.far.test"}}};
	struct sts_entry entry = {};

	(void)state;
	assert_false(sts_needs_fetch(&entry, "", hosts, 1, NOW_S));
	fetch(&entry, "1", STS_MODE_ENFORCE, WEEK_S);
	assert_false(sts_needs_fetch(&entry, "1", hosts, 1, NOW_S + 299));
	assert_true(sts_needs_fetch(&entry, "1", hosts, 1, NOW_S + 300));
	assert_true(sts_needs_fetch(&entry, "", hosts, 1, NOW_S + 300));
	assert_false(sts_needs_fetch(&entry, "1", hosts, 2, NOW_S + 300));
	assert_false(sts_needs_fetch(&entry, "1", hosts, 0, NOW_S + 300));
	sts_note_fetch(&entry, "1", &failure, NOW_S + 300);
	assert_false(sts_needs_fetch(&entry, "1", hosts, 1, NOW_S + 599));
	fetch(&entry, "1", STS_MODE_TESTING, WEEK_S);
	assert_false(sts_needs_fetch(&entry, "1", hosts, 1, NOW_S + 300));
}

/* The cache's files outlast an upgrade. */
static void the_cache_layout_is_stable(void **state)
{
	(void)state;
	assert_int_equal(offsetof(struct sts_entry, next_fetch_s), 40);
	assert_int_equal(offsetof(struct sts_entry, patterns), 56 + sizeof(size_t));
}

static void reads_a_pattern_that_has_only_one_meaning(void **state)
{
	static const struct {
		const char *value, *pattern; /* the pattern is nullptr if the value is unclear */
	} cases[] = {
	        {"a.test", "a.test"},
	        {"*.a--b.test\t\r", "*.a--b.test"},
	        {"", ""},
	        {"\r", ""},
	        {"# was a.test", ""},
	        {".a.test", "*.a.test"},
	        {"a_b.test", "a_b.test"},
	        {"a.test. \r", "a.test"},
	        {"a.test;", "a.test"},
	        {"a.test# was b.test", "a.test"},
	        {"a.test (primary)", "a.test"},
	        {"a.test 10", "a.test"},
	        {"10 a.test", nullptr},
	        {"10 host", nullptr},
	        {"a.test b.test", nullptr},
	        {"a.test, b.test", nullptr},
	        {"a.test,b.test", nullptr},
	        {"a.test\rmx: b.test", nullptr},
	        {"a.test:25", nullptr},
	        {"a.test..", nullptr},
	        {"-a.test", nullptr},
	        {"mx*.a.test", nullptr},
	        {".", nullptr},
	        {"*", nullptr},
	        {"*.", nullptr},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		struct domain_name pattern;

		if (sts_read_pattern(cases[i].value, &pattern) != (cases[i].pattern != nullptr))
			fail_msg("%s", cases[i].value);
		if (cases[i].pattern != nullptr)
			assert_string_equal(pattern.text, cases[i].pattern);
	}
}

static void max_age_is_clear_unless_the_rest_could_change_the_number(void **state)
{
	static const char *const clear[] = {"0", "86400\r", "86400;", "86400.", "86400s", "86400 seconds",
	        "86400junk", "86400# 1 day", "86400 (1 day)", "86400 // 1 day"};
	static const char *const unclear[] = {"", "soon", "-1", "\"1\"", "1 week", "1w", "30d", "24 hours",
	        "86,400", "86 400", "1e6", "7 * 86400"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(clear); i++) {
		if (!sts_max_age_is_clear(clear[i]))
			fail_msg("%s", clear[i]);
	}
	for (size_t i = 0; i < ARRAY_COUNT(unclear); i++) {
		if (sts_max_age_is_clear(unclear[i]))
			fail_msg("%s", unclear[i]);
	}
}

UNIT_MAIN(T(reads_a_pattern_that_has_only_one_meaning),
        T(max_age_is_clear_unless_the_rest_could_change_the_number), T(reads_the_id_from_a_record),
        T(refreshes_a_policy_before_it_expires),
        T(a_failed_fetch_keeps_the_policy_and_delays_only_the_same_id),
        T(passes_only_listed_and_safe_names_to_postfix),
        T(uses_dane_unless_a_listed_host_without_it_comes_first), T(a_host_that_postfix_skips_has_no_say),
        T(fetches_every_five_minutes_while_no_host_is_listed), T(the_cache_layout_is_stable))
