/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Which MTA-STS policies are well formed, and what is read from the others.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "agent/jobs/sts_policy.h"

/* Reads a policy with one good host and `lines`. An audit always gets at least that host. */
static bool is_well_formed(const char *lines)
{
	struct tls_audit tls = {};
	char text[200];

	snprintf(text, sizeof text, "version: STSv1\nmode: enforce\nmx: good.test\n%s", lines);
	bool result = sts_policy_read(&tls, text, TLS_HOSTS_MAX, true);

	assert_int_equal(tls.sts_mode, STS_MODE_ENFORCE);
	assert_non_null(tls_audit_find_host(&tls, "good.test"));
	free(tls.hosts);
	return result;
}

static void tolerates_what_has_only_one_meaning(void **state)
{
	static const char *const cases[] = {"max_age:1", "MAX_AGE: 1 \r\nMX:\t*.A--B.test\t\r\n\r\n",
	        "max_age: 99999999999999999999999", "max_age: 1\nmax_age: soon", "max_age: 1 # a second",
	        "max_age: 1\nmx: a.test # new", "max_age: 1\nmx:\r\nmx", "max_age: 1;",
	        "max_age: 1\nmx: 192.0.2.1\nmx: localhost",
	        "max_age: 1\n# mx: 10 a.test\nmxs: 10 a\nnot a field"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		if (!is_well_formed(cases[i]))
			fail_msg("%s", cases[i]);
	}
}

static void reports_a_value_that_cannot_be_read(void **state)
{
	static const char *const ages[] = {"", "-1", "1 week", "1w", "86,400", "\"1\""};
	static const char *const hosts[] = {"mx: 10 a.test", "mx: a.test b.test", " mx 10 a.test", "mx: *"};
	char lines[100];

	(void)state;
	assert_false(is_well_formed(""));
	for (size_t i = 0; i < ARRAY_COUNT(ages); i++) {
		snprintf(lines, sizeof lines, "max_age: %s\n", ages[i]);
		if (is_well_formed(lines))
			fail_msg("%s", lines);
	}
	for (size_t i = 0; i < ARRAY_COUNT(hosts); i++) {
		snprintf(lines, sizeof lines, "max_age: 1\n%s\n", hosts[i]);
		if (is_well_formed(lines))
			fail_msg("%s", lines);
	}
}

static bool enforces_host(const char *policy, const char *host, bool is_at_exit)
{
	struct tls_audit tls = {};
	char text[200];

	snprintf(text, sizeof text, "%s", policy);
	bool result = sts_policy_read(&tls, text, TLS_HOSTS_MAX, is_at_exit) &&
	              tls.sts_mode == STS_MODE_ENFORCE && tls_audit_find_host(&tls, host) != nullptr;

	free(tls.hosts);
	return result;
}

static void only_an_exit_reads_what_breaks_the_grammar(void **state)
{
	static const struct {
		const char *policy, *host;
	} cases[] = {
	        {"\xef\xbb\xbfversion: STSv1\r\nmode: enforce\r\nmx: a.test\r\nmax_age: 1", "a.test"},
	        {"\xef\xbb\xbfmx: a.test\nmx: b.test\nversion: STSv1\nmode: enforce\nmax_age: 1", "a.test"},
	        {"version: STSv1\nmode: enforce\nmx: a.test\nmx: b.test. \r\nmax_age: 1", "b.test"},
	        {"version: STSv1\nmode: enforce\nmax_age: 1\nmx: *.a.test.", "*.a.test"},
	        {"version: STSv1\nmode: enforce\nmax_age: 1\nmx: a.test\n\t mx: b.test", "b.test"},
	        {"version: STSv1\nmode: enforce\nmax_age: 1\nmx : a.test", "a.test"},
	        {"version: STSv1\nmode: enforce\nmax_age: 1\nmx a.test", "a.test"},
	        {"version: STSv1\nmode: enforce\nmax_age: 1\nmx: .a.test", "*.a.test"},
	        {"version: STSv1\nmode: enforce\nmax_age: 1\nmx: _a_b.test", "_a_b.test"},
	        {"  version: STSv1\n  mode: enforce\n  max_age: 1\n  mx: a.test", "a.test"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		assert_true(enforces_host(cases[i].policy, cases[i].host, true));
		assert_false(enforces_host(cases[i].policy, cases[i].host, false));
	}
}

UNIT_MAIN(T(tolerates_what_has_only_one_meaning), T(reports_a_value_that_cannot_be_read),
        T(only_an_exit_reads_what_breaks_the_grammar))
