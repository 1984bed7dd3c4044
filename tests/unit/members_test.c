/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/fixtures.h"

static struct person ana, luz, paz, rosa;
static struct context ctx;
static struct members members;

/* ana - luz - paz - rosa, seen by ana. */
static void begin(const struct settings *settings)
{
	node_begin(&ctx, &members, &ana, settings);
	person_tell(&luz, 1, &members, &ctx);
	person_tell(&paz, 1, &members, &ctx);
	person_tell(&rosa, 1, &members, &ctx);
}

static void people(void)
{
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	person_init(&paz, 'p', "paz");
	person_init(&rosa, 'r', "rosa");
	persons_befriend(&ana, &luz);
	persons_befriend(&luz, &paz);
	persons_befriend(&paz, &rosa);
}

static bool is_member(const struct person *person)
{
	const struct member *member = members_find(&members, person->key);

	return member != NULL && member->is_member;
}

static void friends_bring_friends(void **state)
{
	struct settings settings;

	(void)state;
	people();
	settings = settings_of(&ana);
	begin(&settings);
	assert_true(is_member(&luz) && is_member(&paz) && is_member(&rosa));
	assert_int_equal(members_find(&members, rosa.key)->distance, 3);
	assert_memory_equal(members_find(&members, rosa.key)->sponsor, luz.key, KEY_SIZE);
	node_end(&ctx, &members);
}

/* luz builds a new server, and her card names no home. ana's program begins anew meanwhile, with what it has
 * kept. */
static void a_restart_forgets_no_home(void **state)
{
	struct settings settings;
	struct effect effect;
	struct member *whose;
	struct bytes kept = {.length = 0};

	(void)state;
	people();
	settings = settings_of(&ana);
	begin(&settings);
	luz.card.home.pin_count = 0;
	person_tell(&luz, 2, &members, &ctx);
	while (context_effect_next(&ctx, &effect)) {
		if (effect.type == EFFECT_PERSIST && strstr(effect.name, key_text(luz.key).text) != NULL) {
			free((void *)(uintptr_t)kept.data);
			kept = bytes_of(effect.data, effect.length);
		} else {
			effect_fini(&effect);
		}
	}
	node_end(&ctx, &members);
	node_begin(&ctx, &members, &ana, &settings);
	assert_int_equal(members_accept_card(&members, &ctx, kept, true, &whose), RESULT_OK);
	person_tell(&luz, 3, &members, &ctx);
	assert_int_equal(members_find(&members, luz.key)->card.home.pin_count, 1);
	free((void *)(uintptr_t)kept.data);
	node_end(&ctx, &members);
}

static void a_friendship_needs_both(void **state)
{
	struct settings settings;
	struct person eva;

	(void)state;
	people();
	person_init(&eva, 'e', "eva");
	persons_befriend(&luz, &eva);
	eva.friend_count = 0;
	settings = settings_of(&ana);
	node_begin(&ctx, &members, &ana, &settings);
	person_tell(&luz, 1, &members, &ctx);
	assert_int_equal(person_tell(&eva, 1, &members, &ctx), RESULT_OK);
	assert_false(is_member(&eva));
	node_end(&ctx, &members);
}

/* eva is ana's friend. She says that paz and rosa are hers. */
static void whom_a_liar_names_is_still_brought_by_his_friends(void **state)
{
	struct settings settings;
	struct person eva;

	(void)state;
	people();
	person_init(&eva, 'e', "eva");
	persons_befriend(&ana, &eva);
	memcpy(eva.friends[1], paz.key, KEY_SIZE);
	memcpy(eva.friends[2], rosa.key, KEY_SIZE);
	eva.friend_count = 3;
	settings = settings_of(&ana);
	node_begin(&ctx, &members, &ana, &settings);
	assert_int_equal(person_tell(&eva, 1, &members, &ctx), RESULT_OK);
	person_tell(&rosa, 1, &members, &ctx);
	person_tell(&luz, 1, &members, &ctx);
	person_tell(&paz, 1, &members, &ctx);
	assert_true(is_member(&paz) && is_member(&rosa));
	assert_int_equal(members_find(&members, rosa.key)->distance, 3);
	assert_memory_equal(members_find(&members, paz.key)->sponsor, luz.key, KEY_SIZE);
	node_end(&ctx, &members);
}

static void who_is_denied_brings_nobody_after_two_weeks(void **state)
{
	struct settings settings;
	struct denied denied = {.since_s = 1800000000 - 86400};

	(void)state;
	people();
	settings = settings_of(&ana);
	begin(&settings);
	memcpy(denied.key, luz.key, KEY_SIZE);
	settings.denied = &denied;
	settings.denied_count = 1;
	settings_destroy(ctx.settings);
	ctx.settings = settings_copy(&settings);
	members.walk_ms = 0;
	members_run(&members, &ctx);
	assert_false(is_member(&luz));
	assert_true(is_member(&paz) && members_find(&members, paz.key)->in_grace_period);
	/* paz denies her, too, and she says that she knows nobody. */
	paz.friend_count--;
	memmove(paz.friends, paz.friends + (memcmp(paz.friends[0], luz.key, KEY_SIZE) == 0),
	        sizeof *paz.friends * paz.friend_count);
	person_tell(&paz, 2, &members, &ctx);
	luz.friend_count = 0;
	person_tell(&luz, 2, &members, &ctx);
	assert_true(is_member(&paz) && is_member(&rosa));
	/* Her letters are let go. Her card says where to, and nothing else. */
	denied.is_released = true;
	settings_destroy(ctx.settings);
	ctx.settings = settings_copy(&settings);
	luz.card.home.port = 26;
	person_tell(&luz, 3, &members, &ctx);
	assert_int_equal(members_find(&members, luz.key)->card.home.port, 26);
	assert_true(is_member(&paz) && is_member(&rosa));
	ctx.now.wall_ms += INT64_C(14) * 86400000;
	members.walk_ms = 0;
	members_run(&members, &ctx);
	assert_false(is_member(&paz));
	node_end(&ctx, &members);
}

static void only_a_newer_card_replaces_one(void **state)
{
	struct settings settings;

	(void)state;
	people();
	settings = settings_of(&ana);
	begin(&settings);
	assert_int_equal(person_tell(&luz, 1, &members, &ctx), RESULT_STALE);
	assert_int_equal(person_tell(&luz, 0, &members, &ctx), RESULT_STALE);
	assert_int_equal(person_tell(&luz, 2, &members, &ctx), RESULT_OK);
	node_end(&ctx, &members);
}

/* The file has no other check, and others leave who passes on a wrong signature. */
static void a_kept_card_that_was_damaged_is_forgotten(void **state)
{
	struct settings settings;
	struct member *whose;
	struct raw_document *held;

	(void)state;
	people();
	settings = settings_of(&ana);
	begin(&settings);
	held = &members_find(&members, luz.key)->card_raw;
	((char *)memmem(held->data, held->length, "luz", 3))[2] = 's';
	assert_int_equal(
	        members_accept_card(&members, &ctx, bytes_of(held->data, held->length), true, &whose),
	        RESULT_BAD_SIGNATURE);
	node_end(&ctx, &members);
}

static void nobodys_card_is_taken_that_no_friend_names(void **state)
{
	struct settings settings;
	struct person eva;

	(void)state;
	people();
	person_init(&eva, 'e', "eva");
	settings = settings_of(&ana);
	begin(&settings);
	assert_int_equal(person_tell(&eva, 1, &members, &ctx), RESULT_UNKNOWN_SIGNER);
	node_end(&ctx, &members);
}

/* luz signs new cards without end. Nobody has to hear all of them, and paz, whom luz brings, is heard as
 * before. */
static void who_signs_without_end_is_heard_now_and_then(void **state)
{
	struct settings settings;
	unsigned taken = 0;

	(void)state;
	people();
	settings = settings_of(&ana);
	begin(&settings);
	for (uint64_t seq = 2; seq < 1000; seq++)
		taken += person_tell(&luz, seq, &members, &ctx) == RESULT_OK;
	assert_in_range(taken, 20, 40);
	assert_int_equal(person_tell(&luz, 1000, &members, &ctx), RESULT_FULL);
	assert_int_equal(person_tell(&paz, 2, &members, &ctx), RESULT_OK);
	/* Whoever makes her sign cards can't hide that she is alive. */
	assert_int_equal(
	        person_beacon(&luz, 1, &(struct beacon){.mail_up = true}, &members, &ctx), RESULT_OK);
	ctx.now.mono_ms = members_next_allowed_ms(&members, members_find(&members, luz.key));
	assert_in_range(ctx.now.mono_ms, 1000001, 1010000);
	assert_int_equal(person_tell(&luz, 1000, &members, &ctx), RESULT_OK);
	node_end(&ctx, &members);
}

/* ana has many friends, and luz brings a crowd, or a member who has much to say. */
static void a_friend_brings_only_so_much(void **state)
{
	static struct friend friends[1000];
	struct person crowd = {.friend_count = 0};
	struct settings settings;
	unsigned subtree_size = 0;

	(void)state;
	people();
	for (crowd.key[1] = 1; crowd.key[1] < 50; crowd.key[1]++)
		persons_befriend(&luz, &crowd);
	settings = settings_of(&ana);
	friends[0] = settings.friends[0];
	for (unsigned i = 1; i < 1000; i++)
		memcpy(friends[i].key, (uint8_t[]){255, 255, (uint8_t)(i >> 8), (uint8_t)i}, 4);
	settings.friends = friends;
	settings.friend_count = 40;
	begin(&settings);
	for (unsigned i = 0; i < members.count; i++)
		subtree_size += members.list[i]->distance == 2;
	assert_int_equal(subtree_size, MEMBERS_EACH_MIN);
	node_end(&ctx, &members);
	people();
	settings.friend_count = 1000;
	begin(&settings);
	for (unsigned i = 0; i < 6400; i++)
		sprintf(&paz.domains[i * strlen("d0000.test\n")], "d%04u.test\n", i);
	assert_int_equal(person_tell(&paz, 2, &members, &ctx), RESULT_FULL);
	paz.domains[strlen("d0000.test\n")] = '\0';
	assert_int_equal(person_tell(&paz, 2, &members, &ctx), RESULT_OK);
	node_end(&ctx, &members);
}

UNIT_MAIN(T(friends_bring_friends), T(a_restart_forgets_no_home), T(a_friendship_needs_both),
        T(whom_a_liar_names_is_still_brought_by_his_friends), T(who_is_denied_brings_nobody_after_two_weeks),
        T(only_a_newer_card_replaces_one), T(nobodys_card_is_taken_that_no_friend_names),
        T(who_signs_without_end_is_heard_now_and_then), T(a_kept_card_that_was_damaged_is_forgotten),
        T(a_friend_brings_only_so_much))
