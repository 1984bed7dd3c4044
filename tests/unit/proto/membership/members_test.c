/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/fixtures.h"

static struct person ana, luz;
static struct context ctx;
static struct members members;

static int setup(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	persons_befriend(&ana, &luz);
	settings = settings_of(&ana);
	node_init(&ctx, &members, &ana, &settings);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_fini(&ctx, &members);
	return 0;
}

static void key16_lookup_requires_signed_card(void **state)
{
	uint8_t phantom[KEY_SIZE] = {0}; /* sorts before luz's key */

	(void)state;
	memcpy(phantom, luz.key, KEY16_SIZE);
	members_get_or_add(&members, phantom);
	assert_null(members_find16(&members, luz.key));
	assert_int_equal(person_send_card(&luz, 1, &members, &ctx), RESULT_OK);
	members_get_or_add(&members, phantom);
	assert_ptr_equal(members_find16(&members, luz.key), members_find(&members, luz.key));
}

static void pruning_deletes_the_persisted_card(void **state)
{
	struct effect effect;

	(void)state;
	assert_int_equal(person_send_card(&luz, 1, &members, &ctx), RESULT_OK);
	count_events(&ctx, EVENT_CODES);
	members_find(&members, luz.key)->distance = DISTANCE_INFINITE;
	members_find(&members, luz.key)->is_member = false;
	members_prune(&members, &ctx);
	assert_null(members_find(&members, luz.key));
	assert_true(context_effect_next(&ctx, &effect));
	assert_true(effect.type == EFFECT_PERSIST && effect.length == 0);
	assert_non_null(strstr(effect.name, key_text(luz.key).text));
	effect_fini(&effect);
}

static void message_marks_member_alive_for_five_minutes(void **state)
{
	struct member *member = members_find(&members, luz.key);

	(void)state;
	assert_false(member_is_alive(member, 1));
	member->last_seen_ms = 1000;
	assert_true(member_is_alive(member, 1000 + ALIVE_MS - 1));
	assert_false(member_is_alive(member, 1000 + ALIVE_MS));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(key16_lookup_requires_signed_card), CASE(pruning_deletes_the_persisted_card),
        CASE(message_marks_member_alive_for_five_minutes))
