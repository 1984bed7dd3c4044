/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Whom ana chooses for her own mail.
 */
#include "tests/unit/unit.h"

#include "proto/membership/relay_selection.h"
#include "tests/unit/fixtures.h"

enum { PEOPLE = 10, DAY_MS = 86400000 };

static struct person ana, people[PEOPLE];
static struct context ctx;
static struct members members;
static uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE];

static void begin(void)
{
	person_init(&ana, 'a', "ana");
	for (unsigned i = 0; i < PEOPLE; i++)
		person_init(&people[i], (char)('b' + i), "x");
}

static void tell_all(void)
{
	struct settings settings = settings_of(&ana);

	node_begin(&ctx, &members, &ana, &settings);
	for (unsigned round = 0; round < 2; round++) {
		for (unsigned i = 0; i < PEOPLE; i++)
			person_tell(&people[i], 1, &members, &ctx);
	}
}

static bool has_chosen(unsigned count, const struct person *person)
{
	return sorted_set_contains(
	        bytes_of(selected, count * (size_t)KEY16_SIZE), KEY16_SIZE, person->key, KEY16_SIZE);
}

static void only_mutual_friends_are_selected(void **state)
{
	(void)state;
	begin();
	persons_befriend(&ana, &people[0]);
	persons_befriend(&ana, &people[1]);
	people[1].friend_count = 0; /* ana names this one, but is not named in return */
	for (unsigned i = 2; i < PEOPLE; i++)
		persons_befriend(&people[0], &people[i]);
	tell_all();
	assert_int_equal(relays_select(&members, &ctx, false, selected), 1);
	assert_true(has_chosen(1, &people[0]));
	assert_int_equal(relays_select(&members, &ctx, true, selected), 2);
	assert_true(has_chosen(2, &people[0]) && has_chosen(2, &ana));
	node_end(&ctx, &members);
}

static void who_was_away_for_two_days_is_left_out(void **state)
{
	(void)state;
	begin();
	persons_befriend(&ana, &people[0]);
	persons_befriend(&ana, &people[1]);
	tell_all();
	ctx.now.mono_ms += 2 * DAY_MS;
	assert_int_equal(relays_select(&members, &ctx, false, selected), 2);
	ctx.now.mono_ms++;
	members_find(&members, people[1].key)->heard_ms = ctx.now.mono_ms;
	assert_int_equal(relays_select(&members, &ctx, false, selected), 1);
	assert_true(has_chosen(1, &people[1]));
	node_end(&ctx, &members);
}

static void of_many_friends_others_are_drawn_each_week(void **state)
{
	unsigned weeks[PEOPLE] = {0};

	(void)state;
	begin();
	for (unsigned i = 0; i < PEOPLE; i++)
		persons_befriend(&ana, &people[i]);
	tell_all();
	for (unsigned week = 0; week < 30; week++) {
		assert_int_equal(relays_select(&members, &ctx, false, selected), CARD_SELECTED_MAX);
		for (unsigned i = 0; i < PEOPLE; i++)
			weeks[i] += has_chosen(CARD_SELECTED_MAX, &people[i]);
		ctx.now.wall_ms += INT64_C(7) * DAY_MS;
	}
	for (unsigned i = 0; i < PEOPLE; i++)
		assert_in_range(weeks[i], 15, 29);
	node_end(&ctx, &members);
}

UNIT_MAIN(T(only_mutual_friends_are_selected), T(who_was_away_for_two_days_is_left_out),
        T(of_many_friends_others_are_drawn_each_week))
