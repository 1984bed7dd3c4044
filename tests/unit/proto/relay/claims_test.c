/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The sorted list of claims, and which of them have to be checked again.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/relay/claims.h"

static struct claims claims;

/* Returns each claim's domain and claimant, with "?" if it is pending, and clears the pending flags. */
static const char *check_all(void)
{
	static char text[128];
	FILE *out = fmemopen(text, sizeof text, "w+");

	for (struct claim *claim = claims.list; claim < claims.list + claims.count; claim++) {
		fprintf(out, "%c%u%s ", claim->domain.data[0], claim->member->key[0],
		        claim->is_pending ? "?" : "");
		claim->is_pending = false;
	}
	fclose(out);
	return text;
}

static void only_the_claims_of_a_new_card_are_pending(void **state)
{
	struct member one = {.key = {1}, .card.domains = text_bytes("b.test\nc.test\n")};
	struct member two = {.key = {2}, .card.domains = text_bytes("a.test\nb.test\n")};
	const struct member *const both[] = {&one, &two};

	(void)state;
	claims_update(&claims, both + 1, 1);
	assert_string_equal(check_all(), "a2? b2? ");
	claims_update(&claims, both, 2);
	assert_string_equal(check_all(), "a2 b1? b2 c1? ");
	assert_true(claims_are_unchanged(&claims, two.key) && !claims_are_unchanged(&claims, one.key));
	claims_update(&claims, both, 2);
	claims_mark_pending(&claims, "b.test");
	assert_string_equal(check_all(), "a2 b1? b2? c1 ");
	assert_int_equal(claims.generation, 2);
	two.card_counter++;
	claims_update(&claims, both, 2);
	assert_string_equal(check_all(), "a2? b1 b2? c1 ");
	claims_update(&claims, both, 1);
	assert_string_equal(check_all(), "b1 c1 ");
	assert_true(claims.generation == 4 && !claims_are_unchanged(&claims, two.key));
	claims_fini(&claims);
}

UNIT_MAIN(T(only_the_claims_of_a_new_card_are_pending))
