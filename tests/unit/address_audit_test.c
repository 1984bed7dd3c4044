/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include "proto/health/address_audit.h"

enum { MINUTE_MS = 60000 };

static struct address_audit audit;

static struct address address_of(unsigned number)
{
	return (struct address){ADDRESS_V4_BYTES, {198, 51, (uint8_t)(number >> 8), (uint8_t)number}};
}

static void expect_at(int64_t minute, unsigned number)
{
	struct address address = address_of(number);

	address_audit_expect(&audit, &address, minute * MINUTE_MS);
}

/* ns1 gives the expected address 1; ns2 gives that and `number`. Returns what is confirmed then. */
static const struct foreign_address *lookup_at(int64_t minute, unsigned number)
{
	struct address addresses[] = {address_of(1), address_of(number)};
	struct audit_answer answers[] = {
	        {"ns1.test", "mx.test", addresses, 1}, {"ns2.test", "mx.test", addresses, 2}};

	expect_at(minute, 1);
	address_audit_compare(&audit, answers, 2, minute * MINUTE_MS);
	return address_audit_get_confirmed(&audit);
}

static int teardown(void **state)
{
	(void)state;
	address_audit_fini(&audit);
	return 0;
}

static void a_foreign_address_among_good_ones_is_confirmed_by_a_later_lookup(void **state)
{
	struct address expected = address_of(66);
	const struct foreign_address *foreign;

	(void)state;
	assert_null(lookup_at(1, 66));
	assert_null(lookup_at(1, 66));
	assert_null(lookup_at(2, 66));
	foreign = lookup_at(3, 66);
	assert_non_null(foreign);
	assert_string_equal(foreign->server, "ns2.test");
	assert_int_equal(address_compare(&foreign->address, &expected), 0);
	assert_null(lookup_at(4, 1));
}

static void a_server_cannot_hide_by_changing_the_foreign_address(void **state)
{
	(void)state;
	assert_null(lookup_at(1, 66));
	assert_null(lookup_at(2, 67));
	assert_non_null(lookup_at(3, 68));
}

static void an_address_that_we_learn_of_late_is_not_foreign(void **state)
{
	(void)state;
	assert_null(lookup_at(1, 2));
	expect_at(2, 2);
	assert_null(lookup_at(3, 2));
}

static void a_former_relay_is_tolerated_for_an_hour(void **state)
{
	(void)state;
	expect_at(0, 2);
	assert_null(lookup_at(58, 2));
	assert_null(lookup_at(60, 2));
	assert_null(lookup_at(61, 2));
	assert_non_null(lookup_at(63, 2));
}

static void a_relay_that_keeps_moving_displaces_no_current_address(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 4 * AUDIT_EXPECTED_MAX; i++) {
		expect_at(i, 1000 + i);
		assert_null(lookup_at(i, 1000 + i));
	}
	assert_int_equal(audit.expected_count, AUDIT_EXPECTED_MAX);
}

#define TEST(test) cmocka_unit_test_teardown(test, teardown)
UNIT_MAIN(TEST(a_foreign_address_among_good_ones_is_confirmed_by_a_later_lookup),
        TEST(a_server_cannot_hide_by_changing_the_foreign_address),
        TEST(an_address_that_we_learn_of_late_is_not_foreign), TEST(a_former_relay_is_tolerated_for_an_hour),
        TEST(a_relay_that_keeps_moving_displaces_no_current_address))
