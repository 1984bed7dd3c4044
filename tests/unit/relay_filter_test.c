/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include <string.h>

#include "proto/pool/relay_filter.h"

/*
 * Checks which relays are published ("1") and which are not ("0"). `relays` has four characters and a blank
 * for each: "a" alive, "r" reached, "h" reaches the home; then "w" wrong host, "g" in a grace period, "b"
 * no banner, "d" a dynamic address, "u" not listed by the member, "s" stepped back, or "o" silent for two
 * hours.
 */
static void expect(const char *relays, const char *published)
{
	struct relay_verdict verdicts[8];
	char result[9] = "";
	unsigned count = (unsigned)(strlen(relays) + 1) / 5;

	for (size_t i = 0; i < count; i++) {
		const char *flags = relays + 5 * i;

		verdicts[i] =
		        (struct relay_verdict){.meets = {flags[0] == 'a', flags[1] == 'r', flags[2] == 'h'},
		                .heard_hour = flags[3] == 'o' ? 0 : 2,
		                .is_wrong_host = flags[3] == 'w',
		                .is_unlisted = flags[3] == 'u',
		                .has_stepped_back = flags[3] == 's',
		                .in_grace_period = flags[3] == 'g',
		                .has_dynamic_address = flags[3] == 'd',
		                .lacks_banner = flags[3] == 'b'};
	}
	relay_filter(verdicts, count);
	for (unsigned i = 0; i < count; i++) {
		result[i] = relay_is_published(&verdicts[i]) ? '1' : '0';
		assert_non_null(exclusion_name(verdicts[i].exclusion));
	}
	assert_string_equal(result, published);
}

static void a_dead_relay_is_withdrawn_while_most_are_alive(void **state)
{
	(void)state;
	expect("arh- arh- arh-", "111");
	expect("arh- arh- -rh-", "110");
	expect("arh- -rh- -rh-", "111");
	expect("arh- -rh-", "11"); /* half is not more than half */
}

/* SPEC 10.5 */
static void a_second_failure_does_not_bring_back_a_long_dead_relay(void **state)
{
	(void)state;
	expect("arh- ---- ---o", "110");
	expect("arh- ---- -r-o", "101");
	expect("arh- ---o ---o", "111");
	expect("arh- ---o", "11");
}

/* SPEC 10.7 */
static void a_dynamic_address_that_is_not_reached_needs_no_majority(void **state)
{
	(void)state;
	expect("arh- arhd", "11");
	expect("arh- a-hd", "10");
	expect("a-hd", "0");
}

static void a_publisher_that_is_cut_off_withdraws_nobody(void **state)
{
	(void)state;
	expect("---- ---- ---b", "111");
	expect("arh- ---- ---- ----", "1111");
}

/* SPEC 10.5 */
static void two_relays_of_five_are_never_left_alone(void **state)
{
	(void)state;
	expect("arh- arh- a-h- a-h- a-h-", "11111");
	expect("arh- arh- arh- arh- a-h-", "11110");
}

static void criteria_apply_in_order(void **state)
{
	(void)state;
	expect("arh- arh- arh- a-h- -rh-", "11100");
	expect("arh- arh- a-h- a-h- -rh-", "11110");
	expect("ar-- ar-- arh-", "111");
}

/* SPEC 10.7 */
static void a_wrong_host_is_never_published(void **state)
{
	(void)state;
	expect("arh- arh- arhw", "110");
	expect("arhw", "0");
}

/*
 * Without a banner, a card can name a third party's MTA, and no probe calls that a wrong host.
 * SPEC 10.7
 */
static void a_relay_without_a_banner_must_be_reached(void **state)
{
	(void)state;
	expect("arh- a-hb", "10");
	expect("arh- arhb", "11");
}

/* SPEC 10.7 */
static void a_relay_in_a_grace_period_must_be_reached(void **state)
{
	(void)state;
	expect("a-hg", "0");
	expect("arhg", "1");
}

/* SPEC 10.5 */
static void a_relay_that_the_member_does_not_list_still_counts_in_the_majority(void **state)
{
	(void)state;
	expect("arh- arhu", "10");
	expect("arh- arh- -rh- arhu", "1110");
	expect("arh- arh- arh- -rh- arhu", "11100");
}

static void a_relays_own_word_counts_while_another_is_up(void **state)
{
	(void)state;
	expect("arh- -rhs", "10");
	expect("arh- -rhs -rhs", "100");
	expect("-rh- -rhs", "11");
	expect("arhu -rhs", "01");
}

UNIT_MAIN(T(a_relay_that_the_member_does_not_list_still_counts_in_the_majority),
        T(a_relays_own_word_counts_while_another_is_up), T(a_dead_relay_is_withdrawn_while_most_are_alive),
        T(a_dynamic_address_that_is_not_reached_needs_no_majority),
        T(two_relays_of_five_are_never_left_alone), T(a_publisher_that_is_cut_off_withdraws_nobody),
        T(a_second_failure_does_not_bring_back_a_long_dead_relay), T(criteria_apply_in_order),
        T(a_wrong_host_is_never_published), T(a_relay_without_a_banner_must_be_reached),
        T(a_relay_in_a_grace_period_must_be_reached))
