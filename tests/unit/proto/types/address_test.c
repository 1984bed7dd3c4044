/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/types/address.h"
#include "proto/util/alloc.h"

static struct address parse(const char *text)
{
	struct address address;

	assert_int_equal(address_parse(text, strlen(text), &address), RESULT_OK);
	return address;
}

static void a_literal_is_printed_in_canonical_form(void **state)
{
	struct address v4 = parse("10.66.0.21"), v6 = parse("FD66:0:0::0021");

	(void)state;
	assert_string_equal(address_text(&v4).text, "10.66.0.21");
	assert_string_equal(address_text(&v6).text, "fd66::21");
}

static void rejects_all_but_plain_literals(void **state)
{
	static const char *const invalid[] = {"", "10.66", "010.0.0.1", " 10.0.0.1", "[::1]", "fe80::1%eth0",
	        "::ffff:10.0.0.1", "mail.example", "1111:2222:3333:4444:5555:6666:7777:8888:9999:aaaa"};
	struct address address = {0};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(invalid); i++)
		assert_int_equal(address_parse(invalid[i], strlen(invalid[i]), &address), RESULT_MALFORMED);
	assert_int_equal(address_parse("10.0.0.1\0x", 10, &address), RESULT_MALFORMED);
	assert_int_equal(address_decode((const uint8_t *)"12345", 5, &address), RESULT_MALFORMED);
	assert_int_equal(address.length, 0);
}

static void ipv4_sorts_before_ipv6(void **state)
{
	struct address ascending[] = {{0}, parse("9.0.0.1"), parse("200.0.0.1"), parse("::2")};

	(void)state;
	for (size_t i = 1; i < ARRAY_COUNT(ascending); i++) {
		assert_true(address_compare(&ascending[i - 1], &ascending[i]) < 0);
		assert_true(address_compare(&ascending[i], &ascending[i - 1]) > 0);
	}
}

/* SPEC 3.2 */
static void classifies_addresses_at_the_edges_of_each_range(void **state)
{
	enum kind { LOOPBACK, UNUSABLE, PRIVATE, GLOBAL };
	static const struct {
		const char *text;
		enum kind kind;
	} cases[] = {{"127.255.0.1", LOOPBACK}, {"::1", LOOPBACK}, {"0.1.2.3", UNUSABLE},
	        {"224.0.0.1", UNUSABLE}, {"255.255.255.255", UNUSABLE}, {"::", UNUSABLE},
	        {"::10.0.0.1", UNUSABLE}, {"febf::1", UNUSABLE}, {"ff02::1", UNUSABLE},
	        {"10.66.0.21", PRIVATE}, {"100.127.0.1", PRIVATE}, {"169.254.0.1", PRIVATE},
	        {"172.31.255.1", PRIVATE}, {"192.168.1.5", PRIVATE}, {"198.19.0.1", PRIVATE},
	        {"203.0.113.21", PRIVATE}, {"fd42::1", PRIVATE}, {"2001:db8::1", PRIVATE},
	        {"2002::1", PRIVATE}, {"100.128.0.1", GLOBAL}, {"172.32.0.1", GLOBAL},
	        {"223.255.255.1", GLOBAL}, {"2001:200::1", GLOBAL}};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
		struct address address = parse(cases[i].text);

		assert_int_equal(address_is_loopback(&address), cases[i].kind == LOOPBACK);
		assert_int_equal(address_is_usable_host(&address), cases[i].kind >= PRIVATE);
		assert_int_equal(address_is_global(&address), cases[i].kind == GLOBAL);
	}
}

static void a_prefix_contains_only_addresses_of_its_family(void **state)
{
	struct address inside = parse("10.66.127.1"), outside = parse("10.66.128.1"), v6 = parse("a42::");
	struct prefix prefix;

	(void)state;
	assert_int_equal(prefix_parse("10.66.0.0/17", 12, &prefix), RESULT_OK);
	assert_true(prefix_contains(&prefix, &inside));
	assert_false(prefix_contains(&prefix, &outside));
	assert_false(prefix_contains(&prefix, &v6));
	assert_int_equal(prefix_parse("::/0", 4, &prefix), RESULT_OK);
	assert_true(prefix_contains(&prefix, &v6));
}

static void rejects_malformed_prefixes(void **state)
{
	static const char *const invalid[] = {"", "10.0.0.0", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/08",
	        "10.0.0.0/-8", "10.0.0.1/8", "x/8", "::/129", "::/4294967297"};
	struct prefix prefix;

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(invalid); i++)
		assert_int_equal(prefix_parse(invalid[i], strlen(invalid[i]), &prefix), RESULT_MALFORMED);
}

UNIT_MAIN(T(a_literal_is_printed_in_canonical_form), T(rejects_all_but_plain_literals),
        T(ipv4_sorts_before_ipv6), T(classifies_addresses_at_the_edges_of_each_range),
        T(a_prefix_contains_only_addresses_of_its_family), T(rejects_malformed_prefixes))
