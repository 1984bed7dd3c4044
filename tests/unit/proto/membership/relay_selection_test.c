/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The relays that ana selects among ten others.
 */
#include "tests/unit/support/unit.h"

#include "proto/membership/relay_selection.h"
#include "tests/unit/support/fixtures.h"

enum { OTHERS = 10, DAY_MS = 24 * 3600 * 1000 };

static struct person ana, others[OTHERS];
static struct context ctx;
static struct members members;
static uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE];
static unsigned selected_count;

static int setup(void **state)
{
	(void)state;
	person_init(&ana, 'a', "ana");
	for (unsigned i = 0; i < OTHERS; i++)
		person_init(&others[i], (char)('b' + i), "other");
	persons_befriend(&ana, &others[0]);
	persons_befriend(&ana, &others[1]);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_fini(&ctx, &members);
	return 0;
}

static void start(void)
{
	struct settings settings = settings_of(&ana);

	node_init(&ctx, &members, &ana, &settings);
	for (unsigned i = 0; i < OTHERS; i++)
		(void)person_send_card(&others[i], 1, &members, &ctx); /* some are not members */
}

static unsigned select_relays(bool include_self)
{
	selected_count = relays_select(&members, &ctx, include_self, selected);
	return selected_count;
}

static bool is_selected(const struct person *person)
{
	struct bytes list = bytes_of(selected, selected_count * (size_t)KEY16_SIZE);

	return sorted_set_contains(list, KEY16_SIZE, person->key, KEY16_SIZE);
}

/* SPEC 9.8 */
static void only_mutual_friends_are_selected(void **state)
{
	(void)state;
	others[1].friend_count = 0; /* ana lists this member, but not vice versa */
	for (unsigned i = 2; i < OTHERS; i++)
		persons_befriend(&others[0], &others[i]);
	start();
	assert_int_equal(select_relays(false), 1);
	assert_true(is_selected(&others[0]));
	assert_int_equal(select_relays(true), 2);
	assert_true(is_selected(&others[0]) && is_selected(&ana));
}

static void silent_relay_stays_selected(void **state)
{
	(void)state;
	start();
	ctx.now.mono_ms += INT64_C(365) * DAY_MS;
	assert_int_equal(person_send_beacon(&others[1], 1, &(struct beacon){.mail_up = true}, &members, &ctx),
	        RESULT_OK);
	assert_int_equal(select_relays(false), 2);
}

static void sample_does_not_change_with_time(void **state)
{
	uint8_t first[sizeof selected];

	(void)state;
	for (unsigned i = 2; i < OTHERS; i++)
		persons_befriend(&ana, &others[i]);
	start();
	assert_int_equal(select_relays(false), CARD_SELECTED_MAX);
	memcpy(first, selected, sizeof first);
	for (unsigned week = 0; week < 30; week++) {
		ctx.now.wall_ms += INT64_C(7) * DAY_MS;
		select_relays(false);
		assert_memory_equal(selected, first, sizeof first);
	}
}

/* Restarts ana with `person` as her exit. */
static void start_with_exit(const struct person *person, bool is_allowed)
{
	struct settings settings = settings_of(&ana);
	struct friend *exit = unconst(settings_friend(&settings, person->key));

	exit->is_allowed = is_allowed;
	memcpy(settings.exits[settings.exit_count++].text, exit->name, sizeof exit->name);
	node_fini(&ctx, &members);
	node_init(&ctx, &members, &ana, &settings);
	for (unsigned i = 0; i < OTHERS; i++)
		assert_int_equal(person_send_card(&others[i], 1, &members, &ctx), RESULT_OK);
}

/* SPEC 9.8 */
static void exit_is_selected_first_but_only_if_eligible(void **state)
{
	(void)state;
	for (unsigned i = 2; i < OTHERS; i++)
		persons_befriend(&ana, &others[i]);
	start();
	for (unsigned i = 0; i < OTHERS; i++) {
		start_with_exit(&others[i], true);
		assert_int_equal(select_relays(true), CARD_SELECTED_MAX);
		assert_true(is_selected(&others[i]) && is_selected(&ana));
	}
	start_with_exit(&others[0], false);
	assert_int_equal(select_relays(false), CARD_SELECTED_MAX);
	assert_false(is_selected(&others[0]));
	others[0].card.relays = false;
	start_with_exit(&others[0], true);
	assert_int_equal(select_relays(false), CARD_SELECTED_MAX);
	assert_false(is_selected(&others[0]));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(only_mutual_friends_are_selected), CASE(silent_relay_stays_selected),
        CASE(sample_does_not_change_with_time), CASE(exit_is_selected_first_but_only_if_eligible))
