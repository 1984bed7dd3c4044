/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for the publisher's relay filter. Each character is a relay: r reached, s silent, u unprobed, w wrong
 * host, d silent at a dynamic address. Uppercase means that the member's card excludes it.
 */
#include "tests/unit/support/unit.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "proto/pool/relay_filter.h"

enum { RELAYS_MAX = 8 };

static unsigned decide(const char *text, struct relay_verdict relays[RELAYS_MAX])
{
	unsigned count = (unsigned)strlen(text);

	for (unsigned i = 0; i < count; i++) {
		int kind = tolower(text[i]);

		relays[i] = (struct relay_verdict){.is_excluded = kind != text[i],
		        .has_dynamic_address = kind == 'd',
		        .reach = REACH_SILENT};
		if (kind == 'r')
			relays[i].reach = REACH_REACHED;
		else if (kind == 'u')
			relays[i].reach = REACH_UNPROBED;
		else if (kind == 'w')
			relays[i].reach = REACH_WRONG_HOST;
	}
	relay_filter(relays, count);
	return count;
}

static void expect(const char *text, const char *listings)
{
	struct relay_verdict relays[RELAYS_MAX];
	unsigned count = decide(text, relays);
	char found[128] = "";

	for (unsigned i = 0; i < count; i++)
		snprintf(found + strlen(found), sizeof found - strlen(found), " %s",
		        listing_name(relays[i].listing));
	assert_string_equal(found + 1, listings);
}

/* SPEC 10.4 */
static void withdraws_silent_relays_if_half_remain(void **state)
{
	(void)state;
	expect("rs", "reached silent");
	expect("rrs", "reached reached silent");
	expect("rss", "reached kept kept");
	expect("s", "kept");
	expect("rsw", "reached kept wrong_host");
}

/* SPEC 10.4 */
static void lists_excluded_relays_only_as_last_resort(void **state)
{
	(void)state;
	expect("rsR", "reached silent left_out");
	expect("ssRS", "kept kept last_resort left_out");
	expect("wR", "wrong_host last_resort");
	expect("rrsR", "reached reached silent left_out");
	expect("rswR", "reached kept wrong_host left_out");
}

/* SPEC 10.3 */
static void an_address_where_mail_might_bounce_is_never_listed(void **state)
{
	(void)state;
	expect("ww", "wrong_host wrong_host");
	expect("uU", "unprobed unprobed");
	expect("sWd", "kept wrong_host silent");
}

/*
 * Tries every combination of five relays. Wrong hosts and unprobed or silent dynamic addresses are always
 * withdrawn. SPEC 10.4
 */
static void fail_open_keeps_half_of_wanted_relays(void **state)
{
	enum { RELAYS = 5 };
	static const char kinds[] = "rsRS";

	(void)state;
	for (unsigned number = 0; number < 1U << 2 * RELAYS; number++) {
		struct relay_verdict relays[RELAYS_MAX];
		char text[RELAYS + 1] = "";
		unsigned wanted = 0, listed = 0;

		for (unsigned i = 0; i < RELAYS; i++)
			text[i] = kinds[number >> 2 * i & 3];
		decide(text, relays);
		for (unsigned i = 0; i < RELAYS; i++) {
			wanted += !relays[i].is_excluded;
			listed += !relays[i].is_excluded && relay_is_listed(&relays[i]);
			assert_true(text[i] != 'r' || relay_is_listed(&relays[i]));
		}
		assert_true(2 * listed >= wanted);
	}
}

UNIT_MAIN(T(withdraws_silent_relays_if_half_remain), T(lists_excluded_relays_only_as_last_resort),
        T(an_address_where_mail_might_bounce_is_never_listed), T(fail_open_keeps_half_of_wanted_relays))
