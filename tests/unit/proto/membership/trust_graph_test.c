/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Membership as seen by ana, with friendships ana - luz - paz - rosa. See sybil_test.c for attacks.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/sorted.h"
#include "tests/unit/support/fixtures.h"

static struct person ana, luz, paz, rosa, eva;
static struct settings settings;
static struct context ctx;
static struct members members;

static int setup(void **state)
{
	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	person_init(&paz, 'p', "paz");
	person_init(&rosa, 'r', "rosa");
	person_init(&eva, 'e', "eva");
	persons_befriend(&ana, &luz);
	persons_befriend(&luz, &paz);
	persons_befriend(&paz, &rosa);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_fini(&ctx, &members);
	return 0;
}

static void deliver_cards(uint64_t seq)
{
	struct person *const people[] = {&luz, &eva, &paz, &rosa, &eva};

	for (size_t i = 0; i < sizeof people / sizeof people[0]; i++)
		(void)person_send_card(people[i], seq, &members, &ctx); /* may be stale or unknown */
}

static void start(void)
{
	settings = settings_of(&ana);
	node_init(&ctx, &members, &ana, &settings);
	deliver_cards(1);
}

static struct member *entry(const struct person *person)
{
	return members_find(&members, person->key);
}

static bool is_member(const struct person *person)
{
	return entry(person) != NULL && entry(person)->is_member;
}

/* Makes `person` list `other` as a friend, but not the other way round. */
static void list_one_sided(struct person *person, const struct person *other)
{
	memcpy(person->friends[person->friend_count++], other->key, KEY_SIZE);
	sorted_sort(person->friends, person->friend_count, KEY_SIZE, by_key);
}

static const struct member *sole_link_to(const struct person *publisher)
{
	return trust_graph_only_link(&members, bytes_of(publisher->key, KEY_SIZE));
}

static void friends_of_friends_are_members(void **state)
{
	(void)state;
	start();
	assert_true(member_is_friend(entry(&luz)) && !member_is_friend(entry(&paz)));
	assert_true(is_member(&rosa));
	assert_int_equal(entry(&rosa)->distance, 3);
	assert_memory_equal(entry(&rosa)->sponsor, luz.key, KEY_SIZE);
	assert_true(entry(&luz)->share == 0.25 && entry(&rosa)->share == 0.125);
	assert_int_equal(count_events(&ctx, EVENT_MEMBER_ADDED), 2);
	assert_true(trust_graph_deadline(&members) > ctx.now.mono_ms);
}

/* SPEC 7.1 */
static void a_friendship_needs_both_cards(void **state)
{
	(void)state;
	list_one_sided(&luz, &eva);
	start();
	assert_true(member_has_card(entry(&eva)));
	assert_false(is_member(&eva));
}

static void one_sided_listing_does_not_change_sponsor(void **state)
{
	(void)state;
	persons_befriend(&ana, &eva);
	list_one_sided(&eva, &paz);
	list_one_sided(&eva, &rosa);
	start();
	assert_int_equal(entry(&rosa)->distance, 3);
	assert_memory_equal(entry(&rosa)->sponsor, luz.key, KEY_SIZE);
}

static void a_disconnected_member_is_removed(void **state)
{
	(void)state;
	start();
	luz.friend_count = 0;
	assert_int_equal(person_send_card(&luz, 2, &members, &ctx), RESULT_OK);
	assert_null(entry(&paz));
	assert_null(entry(&rosa));
	assert_int_equal(count_events(&ctx, EVENT_MEMBER_REMOVED), 2);
	assert_int_equal(members.card_bytes, entry(&luz)->card_raw.length);
}

static void apply_settings(void)
{
	settings_destroy(ctx.settings);
	ctx.settings = settings_copy(&settings);
	members_invalidate(&members);
	trust_graph_run(&members, &ctx);
}

static void start_publishing(void)
{
	start();
	settings.publish = true;
	apply_settings();
}

static void advance_days(int64_t days)
{
	ctx.now.wall_ms += days * 24 * 3600 * 1000;
	ctx.now.mono_ms = trust_graph_deadline(&members);
	trust_graph_run(&members, &ctx);
}

static bool is_in_grace_period(const struct person *person)
{
	return is_member(person) && entry(person)->in_grace_period;
}

/* SPEC 7.1, 7.5 */
static void members_behind_blocked_friend_keep_names_for_14_days(void **state)
{
	struct blocked blocked = {.since_s = 0};

	(void)state;
	start_publishing();
	memcpy(blocked.key, luz.key, KEY_SIZE);
	settings.blocked = &blocked;
	settings.blocked_count = 1;
	apply_settings();
	assert_false(is_member(&luz));
	assert_true(is_in_grace_period(&paz) && is_in_grace_period(&rosa));

	persons_befriend(&paz, &eva); /* eva cannot join through paz */
	deliver_cards(2);
	assert_null(entry(&eva));

	advance_days(13);
	assert_true(is_in_grace_period(&paz));
	advance_days(1);
	assert_true(entry(&paz) == NULL && entry(&rosa) == NULL);
}

static void a_new_path_ends_the_grace_period(void **state)
{
	(void)state;
	start_publishing();
	luz.friend_count = 0;
	assert_int_equal(person_send_card(&luz, 2, &members, &ctx), RESULT_OK);
	advance_days(13);
	assert_true(is_in_grace_period(&paz));

	list_one_sided(&luz, &paz);
	assert_int_equal(person_send_card(&luz, 3, &members, &ctx), RESULT_OK);
	advance_days(2);
	assert_true(member_is_admitted(entry(&paz)));

	luz.friend_count = 0;
	assert_int_equal(person_send_card(&luz, 4, &members, &ctx), RESULT_OK);
	advance_days(13);
	assert_true(is_in_grace_period(&paz));
}

/* SPEC 7.3 */
static void a_beacon_waits_while_its_author_is_not_admitted(void **state)
{
	struct document_update update;

	(void)state;
	list_one_sided(&luz, &eva);
	start();
	assert_int_equal(person_send_beacon(&eva, 1, &(struct beacon){.mail_up = true}, &members, &ctx),
	        RESULT_UNKNOWN_SIGNER);
	assert_false(documents_release(&members, &ctx, &update) || member_has_beacon(entry(&eva)));

	list_one_sided(&eva, &luz);
	assert_int_equal(person_send_card(&eva, 2, &members, &ctx), RESULT_OK);
	assert_true(documents_release(&members, &ctx, &update) && member_has_beacon(entry(&eva)));

	eva.friend_count = 0;
	assert_int_equal(person_send_card(&eva, 3, &members, &ctx), RESULT_OK);
	assert_false(documents_release(&members, &ctx, &update) || member_has_beacon(entry(&eva)));
}

static void domain_quota_is_split_equally_among_friends(void **state)
{
	enum { DOMAIN_BYTES = sizeof "00000.te\n" - 1, QUOTA = DOMAINS_MAX / 3 };

	(void)state;
	persons_befriend(&ana, &eva);
	for (size_t i = 0; i < QUOTA + 10; i++)
		snprintf(luz.domains + DOMAIN_BYTES * i, DOMAIN_BYTES + 1, "%05zu.te\n", i);
	snprintf(eva.domains, sizeof eva.domains, "eva.test\n");
	start();
	assert_int_equal(entry(&luz)->card.domains.length, QUOTA * DOMAIN_BYTES);
	assert_true(domains_contain(entry(&eva)->card.domains, "eva.test"));
}

static void the_only_friend_is_the_sole_link(void **state)
{
	(void)state;
	start();
	assert_ptr_equal(sole_link_to(&rosa), entry(&luz));
	assert_ptr_equal(sole_link_to(&luz), entry(&luz));
	assert_null(sole_link_to(&ana));
	assert_null(sole_link_to(&eva));
}

static void friend_behind_sole_link_adds_no_redundancy(void **state)
{
	(void)state;
	persons_befriend(&ana, &eva);
	persons_befriend(&eva, &luz);
	start();
	assert_ptr_equal(sole_link_to(&rosa), entry(&luz));
	assert_null(sole_link_to(&luz));

	list_one_sided(&eva, &rosa);
	deliver_cards(2);
	assert_ptr_equal(sole_link_to(&rosa), entry(&luz));
	list_one_sided(&rosa, &eva);
	deliver_cards(3);
	assert_null(sole_link_to(&rosa));
}

static void member_listing_us_is_a_friend_request(void **state)
{
	const struct member *requests[2];

	(void)state;
	list_one_sided(&rosa, &ana);
	list_one_sided(&paz, &ana);
	list_one_sided(&luz, &eva); /* eva is not a member */
	list_one_sided(&eva, &ana);
	start();
	assert_int_equal(trust_graph_friend_requests(&members, requests, 1), 1);
	assert_ptr_equal(requests[0], entry(&paz));
	assert_int_equal(trust_graph_friend_requests(&members, requests, 2), 2);
	assert_ptr_equal(requests[1], entry(&rosa));
}

/*
 * SPEC 7.2. Each friend introduces a different number of leaf members, so they are all in the heap together
 * and their shares are final. Each round uses different keys and a different order.
 */
static void members_are_admitted_by_descending_share_and_then_by_key(void **state)
{
	enum { INTRODUCED = 1 + 2 + 3 + 4, ROUNDS = 8 };
	struct person *const friends[] = {&luz, &paz, &rosa, &eva};
	const unsigned first = 1 + ARRAY_COUNT(friends);

	for (unsigned round = 0; round < ROUNDS; round++) {
		unsigned number = round * INTRODUCED;

		if (round > 0)
			teardown(state);
		setup(state);
		ana.friend_count = luz.friend_count = paz.friend_count = rosa.friend_count = 0;
		for (unsigned i = 0; i < ARRAY_COUNT(friends); i++)
			persons_befriend(&ana, friends[i]);
		start();
		for (unsigned i = 0; i < ARRAY_COUNT(friends); i++) {
			for (unsigned k = 0; k <= (round + 3 * i) % ARRAY_COUNT(friends); k++) {
				struct person *person = person_generate(number++);

				persons_befriend(friends[i], person);
				assert_int_equal(
				        person_send_card(friends[i], 2 + k, &members, &ctx), RESULT_OK);
				assert_int_equal(person_send_card(person, 1, &members, &ctx), RESULT_OK);
				free(person);
			}
		}
		assert_int_equal(members.ranked_count, first + INTRODUCED);
		for (unsigned i = first + 1; i < members.ranked_count; i++) {
			const struct member *earlier = members.ranked[i - 1], *later = members.ranked[i];

			assert_true(earlier->share >= later->share);
			assert_true(earlier->share > later->share || by_key(earlier->key, later->key) < 0);
		}
	}
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(friends_of_friends_are_members), CASE(a_friendship_needs_both_cards),
        CASE(one_sided_listing_does_not_change_sponsor), CASE(a_disconnected_member_is_removed),
        CASE(members_behind_blocked_friend_keep_names_for_14_days), CASE(a_new_path_ends_the_grace_period),
        CASE(a_beacon_waits_while_its_author_is_not_admitted),
        CASE(domain_quota_is_split_equally_among_friends), CASE(the_only_friend_is_the_sole_link),
        CASE(friend_behind_sole_link_adds_no_redundancy),
        CASE(members_are_admitted_by_descending_share_and_then_by_key),
        CASE(member_listing_us_is_a_friend_request))
