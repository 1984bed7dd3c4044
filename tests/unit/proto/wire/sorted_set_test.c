/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/util/alloc.h"
#include "proto/wire/sorted_set.h"

static void entries_are_whole_ascending_and_unique(void **state)
{
	(void)state;
	assert_true(sorted_set_is_valid(bytes_of(NULL, 0), 2));
	assert_true(sorted_set_is_valid(text_bytes("aaabba"), 2));
	assert_false(sorted_set_is_valid(text_bytes("aaabb"), 2));
	assert_false(sorted_set_is_valid(text_bytes("aaabab"), 2));
	assert_false(sorted_set_is_valid(text_bytes("abaa"), 2));
}

static void an_entry_is_found_by_its_prefix(void **state)
{
	struct bytes set = text_bytes("b1d2f3h4");

	(void)state;
	for (const char *letter = "abcdefghi"; *letter != '\0'; letter++)
		assert_int_equal(sorted_set_contains(set, 2, letter, 1), strchr("bdfh", *letter) != NULL);
	assert_false(sorted_set_contains(set, 2, "d3", 2));
	assert_false(sorted_set_contains(set, 2, "1d", 2));
}

static void domains_are_valid_names_in_ascending_order(void **state)
{
	static const char *const invalid[] = {
	        "a.b\na.b\n", "b.b\na.b\n", "a.b", "*\n", "A.b\n", "a.b\n\n", "a b.c\n", "10.66.0.1\n"};

	(void)state;
	assert_true(domains_are_valid(bytes_of(NULL, 0)));
	assert_true(domains_are_valid(text_bytes("a.b\na.b.c\n")));
	for (size_t i = 0; i < ARRAY_COUNT(invalid); i++)
		assert_false(domains_are_valid(text_bytes(invalid[i])));
}

static void a_domain_is_found_only_as_a_whole_line(void **state)
{
	static const char *const absent[] = {"", "a.a", "a.b.", "long.example", "a.b\na.b.c", "z.z"};
	struct bytes domains = text_bytes("a.b\na.b.c\nrather.long.example\nx.y\n"), rest = domains;
	struct domain_name name;
	unsigned count = 0;

	(void)state;
	for (; domains_next_name(&rest, &name); count++)
		assert_true(domains_contain(domains, name.text));
	assert_int_equal(count, 4);
	for (size_t i = 0; i < ARRAY_COUNT(absent); i++)
		assert_false(domains_contain(domains, absent[i]));
}

UNIT_MAIN(T(entries_are_whole_ascending_and_unique), T(an_entry_is_found_by_its_prefix),
        T(domains_are_valid_names_in_ascending_order), T(a_domain_is_found_only_as_a_whole_line))
