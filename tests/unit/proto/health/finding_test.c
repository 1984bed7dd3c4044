/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for comparing and logging findings.
 */
#include "tests/unit/support/unit.h"

#include "proto/health/finding.h"

static const struct finding whole = {.code = FINDING_NS_FAULTY,
        .has_member = true,
        .domain = "domain",
        .pool = "pool",
        .host = "host",
        .variant = VARIANT_DOWN};

static void findings_with_different_subjects_differ(void **state)
{
	struct finding other = whole;
	char *const subjects[] = {(char *)other.member, other.domain, other.pool, other.host};

	(void)state;
	other.count++;
	assert_true(finding_is_same(&whole, &other) && finding_explains(&whole, true, &other));
	for (size_t i = 0; i < sizeof subjects / sizeof *subjects; i++) {
		++*subjects[i];
		assert_false(finding_is_same(&whole, &other) || finding_explains(&whole, true, &other));
		--*subjects[i];
	}
	other.address.length = ADDRESS_V4_BYTES;
	assert_false(finding_is_same(&whole, &other));
}

static void a_diagnosis_explains_a_warning_only_with_the_same_detail(void **state)
{
	struct finding bare = {.code = whole.code, .member = {1}};

	(void)state;
	assert_true(finding_explains(&bare, true, &bare));
	assert_false(finding_explains(&bare, true, &whole) || finding_explains(&whole, true, &bare));
	bare.detail = "expiring";
	assert_false(finding_explains(&bare, true, &whole));
	bare.detail = NULL;
	bare.variant = VARIANT_DOWN;
	assert_true(finding_explains(&bare, true, &whole) && finding_explains(&whole, true, &bare));
}

static void only_a_broken_stage_counts_as_a_broken_domain(void **state)
{
	const struct finding home = {.code = FINDING_HOME_UNREACHABLE}, pending = {.code = FINDING_PENDING};

	(void)state;
	assert_true(finding_explains(&whole, true, &home));
	assert_false(finding_explains(&whole, false, &home) || finding_explains(&pending, true, &home));
	assert_int_equal(finding_worse(pending, home).code, home.code);
	assert_int_equal(finding_worse(whole, home).code, whole.code);
}

static void logs_domain_with_fallback_to_host_or_pool(void **state)
{
	struct finding finding = whole;

	(void)state;
	assert_string_equal(finding_event(&finding, EVENT_WARNING_RAISED).domain, "domain");
	finding.domain[0] = '\0';
	assert_string_equal(finding_event(&finding, EVENT_WARNING_RAISED).domain, "host");
	finding.host[0] = '\0';
	assert_string_equal(finding_event(&finding, EVENT_WARNING_RAISED).domain, "pool");
}

UNIT_MAIN(T(findings_with_different_subjects_differ),
        T(a_diagnosis_explains_a_warning_only_with_the_same_detail),
        T(only_a_broken_stage_counts_as_a_broken_domain), T(logs_domain_with_fallback_to_host_or_pool))
