/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Sybil attacks on the member table, as ana sees them (SPEC 7.2, 7.3). eva is hostile and invents members.
 *
 *	ana - luz - paz - rosa - teo
 *	       |
 *	      eva - invented members
 */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/membership/grace_period.h"
#include "tests/unit/support/fixtures.h"

enum {
	OTHER_FRIENDS = 3, /* ana's other friends */
	BRANCHES = 8,
	LEAVES = 12,
	SYBILS_MAX = 512,
};

static struct person ana, luz, paz, rosa, teo, eva;
static struct person *sybils[SYBILS_MAX];
static unsigned sybil_count;
static struct settings settings;
static struct context ctx;
static struct members members;

static struct person *add_sybil(struct person *friend)
{
	struct person *person = person_generate(sybil_count);

	assert_true(sybil_count < SYBILS_MAX);
	sybils[sybil_count++] = person;
	persons_befriend(friend, person);
	return person;
}

static void announce(struct person *person)
{
	static uint64_t seq;

	ctx.now.mono_ms += 60000;
	assert_int_equal(person_send_card(person, ++seq, &members, &ctx), RESULT_OK);
}

static bool is_member(const struct person *person)
{
	const struct member *member = members_find(&members, person->key);

	return member != NULL && member_is_admitted(member);
}

static int setup(void **state)
{
	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	person_init(&paz, 'p', "paz");
	person_init(&rosa, 'r', "rosa");
	person_init(&teo, 't', "teo");
	person_init(&eva, 'e', "eva");
	persons_befriend(&ana, &luz);
	persons_befriend(&luz, &paz);
	persons_befriend(&paz, &rosa);
	persons_befriend(&rosa, &teo);
	persons_befriend(&luz, &eva);
	for (unsigned i = 0; i < OTHER_FRIENDS; i++)
		add_sybil(&ana);
	settings = settings_of(&ana);
	settings.publish = true;
	node_init(&ctx, &members, &ana, &settings);
	announce(&luz);
	announce(&eva);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_fini(&ctx, &members);
	while (sybil_count > 0)
		free(sybils[--sybil_count]);
	return 0;
}

static void announce_honest_members(void)
{
	announce(&paz);
	announce(&rosa);
	announce(&teo);
}

/* eva creates two levels of fake members. */
static void announce_sybils(void)
{
	unsigned first = sybil_count;

	for (unsigned i = 0; i < BRANCHES; i++) {
		struct person *branch = add_sybil(&eva);

		for (unsigned k = 0; k < LEAVES; k++)
			add_sybil(branch);
	}
	announce(&eva);
	for (unsigned i = first; i < sybil_count; i++)
		announce(sybils[i]);
}

/* eva creates more than MEMBERS_MAX fake members. To save time, the graph is walked once per branch. */
static void fill_table(void)
{
	for (unsigned i = 0; i < BRANCHES; i++) {
		struct person *branch = add_sybil(&eva);

		announce(&eva);
		members.walk_ms = members.walk_allowed_ms = NEVER_MS;
		for (unsigned k = 0; k < MEMBERS_MAX / BRANCHES; k++) {
			struct person *leaf = person_generate(SYBILS_MAX + i * MEMBERS_MAX / BRANCHES + k);

			persons_befriend(branch, leaf);
			members_get_or_add(&members, leaf->key)->distance = 4;
			announce(leaf);
			free(leaf);
		}
		members.walk_allowed_ms = 0;
		announce(branch);
	}
}

/* SPEC 7.2 */
static void sybils_do_not_evict_members(void **state)
{
	(void)state;
	announce_honest_members();
	fill_table();
	assert_true(members.ranked_count >= MEMBERS_MAX);
	assert_true(is_member(&paz) && is_member(&rosa) && is_member(&teo));
}

static void sybils_do_not_lock_out_a_newcomer(void **state)
{
	(void)state;
	fill_table();
	announce_honest_members();
	assert_true(is_member(&teo));
}

/* SPEC 7.5. The Sybil defense does not protect shares below 1 / MEMBERS_MAX. */
static void member_displaced_by_sybils_keeps_dns_name(void **state)
{
	enum { HOPS = 12 };
	struct person *last = &teo;
	unsigned first = sybil_count;

	(void)state;
	for (unsigned i = 0; i < HOPS; i++)
		last = add_sybil(last);
	announce_honest_members();
	for (unsigned i = first; i < sybil_count; i++)
		announce(sybils[i]);
	assert_true(is_member(last));
	ctx.now.wall_ms += 3600000;
	fill_table();
	assert_true(members_find(&members, last->key)->in_grace_period);

	/* luz drops everyone, which exceeds the publisher's limit on grace periods. */
	ctx.now.wall_ms += 60000;
	luz.friend_count = 0;
	announce(&luz);
	assert_int_equal(members.ranked_count, 2 + OTHER_FRIENDS + GRACE_MEMBERS_MAX);
	assert_true(members_find(&members, last->key)->in_grace_period);
}

static void listed_keys_do_not_lock_out_a_newcomer(void **state)
{
	(void)state;
	while (eva.friend_count < CARD_FRIENDS_MAX)
		add_sybil(&eva); /* they never sign a card */
	announce(&eva);
	announce_honest_members();
	assert_true(is_member(&teo));
}

/* Sends a card every 5 s for an hour, and returns how many are accepted immediately. */
static unsigned count_accepted_cards(struct person *person)
{
	static uint64_t seq = 1000000;
	unsigned count = 0;

	ctx.now.mono_ms += INT64_C(24) * 3600 * 1000;
	for (unsigned second = 0; second < 3600; second += 5) {
		ctx.now.mono_ms += 5000;
		count += person_send_card(person, ++seq, &members, &ctx) == RESULT_OK;
	}
	return count;
}

static void sybils_do_not_lower_the_rate_limit_of_others(void **state)
{
	unsigned before;

	(void)state;
	announce_honest_members();
	before = count_accepted_cards(&paz);
	announce_sybils();
	assert_int_equal(count_accepted_cards(&paz), before);
}

/* eva offers the shortest path to rosa, and fills it with invented members. */
static void hostile_shortcut_does_not_starve_members(void **state)
{
	(void)state;
	persons_befriend(&eva, &rosa);
	announce_sybils();
	announce(&rosa);
	announce_honest_members();
	assert_true(is_member(&rosa) && is_member(&teo));
}

static void long_friend_lists_throttle_graph_walks(void **state)
{
	unsigned first = sybil_count;

	(void)state;
	for (unsigned i = 0; i < 200; i++) {
		struct person *sybil = add_sybil(&eva);

		for (unsigned k = first; k + 1 < sybil_count; k++)
			persons_befriend(sybil, sybils[k]);
	}
	announce(&eva);
	for (unsigned i = first; i < sybil_count; i++)
		announce(sybils[i]);
	assert_int_equal(person_send_card(&paz, 1, &members, &ctx), RESULT_OK);
	assert_false(is_member(&paz));
	ctx.now.mono_ms += 500;
	trust_graph_run(&members, &ctx);
	assert_true(is_member(&paz));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(long_friend_lists_throttle_graph_walks), CASE(sybils_do_not_evict_members),
        CASE(sybils_do_not_lock_out_a_newcomer), CASE(member_displaced_by_sybils_keeps_dns_name),
        CASE(listed_keys_do_not_lock_out_a_newcomer), CASE(sybils_do_not_lower_the_rate_limit_of_others),
        CASE(hostile_shortcut_does_not_starve_members))
