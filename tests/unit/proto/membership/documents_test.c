/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Cards and beacons as ana receives them. The friendships: ana - luz - paz.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "tests/unit/support/fixtures.h"

enum { MINUTE_MS = 60000, DAY_MS = 24 * 60 * MINUTE_MS };

static struct person ana, luz, paz;
static struct settings settings;
static struct context ctx;
static struct members members;
static struct document_update update;

static int setup(void **state)
{
	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	person_init(&paz, 'p', "paz");
	persons_befriend(&ana, &luz);
	persons_befriend(&luz, &paz);
	settings = settings_of(&ana);
	node_init(&ctx, &members, &ana, &settings);
	assert_int_equal(person_send_card(&luz, 1, &members, &ctx), RESULT_OK);
	assert_int_equal(person_send_card(&paz, 1, &members, &ctx), RESULT_OK);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_fini(&ctx, &members);
	return 0;
}

static struct member *entry(const struct person *person)
{
	return members_find(&members, person->key);
}

static void block_luz(bool is_released)
{
	struct blocked blocked = {.since_s = ctx.now.wall_ms / 1000, .is_released = is_released};
	struct settings changed = settings;

	memcpy(blocked.key, luz.key, KEY_SIZE);
	changed.blocked = &blocked;
	changed.blocked_count = 1;
	settings_destroy(ctx.settings);
	ctx.settings = settings_copy(&changed);
	members_invalidate(&members);
	trust_graph_run(&members, &ctx);
}

/* Delivers the beacon of `author` with this seq, from a peer that reports it to be `age_ms` old. */
static enum result deliver_beacon(const struct person *author, uint64_t seq, uint32_t age_ms)
{
	struct beacon beacon = {.key = author->key, .seq = seq, .mail_up = true};
	uint8_t *document;
	size_t length;
	enum result result;

	assert_int_equal(beacon_sign(&beacon, author->secret, &document, &length), RESULT_OK);
	result = documents_accept_beacon(&members, &ctx, bytes_of(document, length), age_ms, &update);
	free(document);
	return result;
}

static bool is_alive(const struct person *person)
{
	return member_is_alive(entry(person), ctx.now.mono_ms);
}

static void only_a_newer_card_replaces_the_one_held(void **state)
{
	(void)state;
	assert_int_equal(person_send_card(&luz, 1, &members, &ctx), RESULT_STALE);
	assert_int_equal(person_send_card(&luz, 0, &members, &ctx), RESULT_STALE);
	assert_int_equal(person_send_card(&luz, 2, &members, &ctx), RESULT_OK);
	assert_int_equal(deliver_beacon(&luz, 2, 0), RESULT_OK);
	assert_int_equal(deliver_beacon(&luz, 1, 0), RESULT_STALE);
}

/* SPEC 7.3 */
static void rejects_documents_from_unlisted_keys(void **state)
{
	struct person *unknown = person_generate(1);

	(void)state;
	assert_int_equal(person_send_card(unknown, 1, &members, &ctx), RESULT_UNKNOWN_SIGNER);
	assert_int_equal(deliver_beacon(unknown, 1, 0), RESULT_UNKNOWN_SIGNER);
	free(unknown);
}

/* This is the state DB's only integrity check, and peers disconnect anyone who forwards a bad signature. */
static void a_damaged_card_is_neither_accepted_nor_restored(void **state)
{
	struct bytes card = raw_document_bytes(&entry(&luz)->card_raw);
	uint8_t damaged[1024];

	(void)state;
	memcpy(damaged, card.data, card.length);
	damaged[card.length - 1] ^= 1;
	assert_null(documents_restore_card(&members, &ctx, bytes_of(damaged, card.length)));
	assert_int_equal(documents_accept_card(&members, &ctx, bytes_of(damaged, card.length), &update),
	        RESULT_BAD_SIGNATURE);
}

/* SPEC 7.3 */
static void a_flood_of_cards_is_deferred_and_the_newest_wins(void **state)
{
	unsigned accepted = 0;

	(void)state;
	for (uint64_t seq = 2; seq <= 200; seq++)
		accepted += person_send_card(&luz, seq, &members, &ctx) == RESULT_OK;
	assert_in_range(accepted, 20, 40);
	assert_int_equal(documents_card_version(entry(&luz)).seq, 200);
	assert_false(documents_release(&members, &ctx, &update));

	/* Neither another member nor the author's beacons are affected. */
	assert_int_equal(person_send_card(&paz, 2, &members, &ctx), RESULT_OK);
	assert_int_equal(deliver_beacon(&luz, 1, 0), RESULT_OK);

	assert_in_range(documents_deadline(&members), ctx.now.mono_ms + 1, ctx.now.mono_ms + 3000);
	ctx.now.mono_ms = documents_deadline(&members);
	assert_true(documents_release(&members, &ctx, &update));
	assert_true(update.is_card);
	assert_int_equal(entry(&luz)->card.seq, 200);
	assert_int_equal(documents_deadline(&members), NEVER_MS);
}

static void larger_share_rescales_rate_limit_debt(void **state)
{
	uint64_t seq = 2;

	(void)state;
	entry(&paz)->share = 1e-3;
	while (seq < 12)
		assert_int_equal(person_send_card(&paz, seq++, &members, &ctx), RESULT_OK);
	entry(&paz)->share = members.self->share;
	while (seq < 22)
		assert_int_equal(person_send_card(&paz, seq++, &members, &ctx), RESULT_OK);
}

/* A hostile peer replays paz's old beacons to exhaust the rate limit. */
static void replayed_beacons_do_not_keep_out_the_current_one(void **state)
{
	uint64_t seq = 1;

	(void)state;
	while (deliver_beacon(&paz, seq, 0) == RESULT_OK)
		seq++;
	assert_int_equal(deliver_beacon(&paz, 9999, DAY_MS), RESULT_FULL);
	assert_int_equal(deliver_beacon(&paz, 9999, 0), RESULT_STALE);
	ctx.now.mono_ms = documents_deadline(&members);
	assert_int_equal(deliver_beacon(&paz, seq + 1, 0), RESULT_STALE);
	assert_true(documents_release(&members, &ctx, &update));
	assert_int_equal(entry(&paz)->beacon.seq, 9999);
	assert_true(is_alive(&paz));
}

static void old_beacon_does_not_mark_author_alive(void **state)
{
	(void)state;
	assert_int_equal(deliver_beacon(&paz, 1, DAY_MS), RESULT_OK);
	assert_false(is_alive(&paz));
	ctx.now.mono_ms += 1000;
	assert_int_equal(documents_beacon_age_ms(entry(&paz), ctx.now.mono_ms), DAY_MS + 1000);
	assert_int_equal(documents_beacon_age_ms(entry(&paz), INT64_C(365) * DAY_MS), UINT32_MAX);
	assert_int_equal(deliver_beacon(&paz, 2, MINUTE_MS), RESULT_OK);
	assert_true(update.is_significant && is_alive(&paz));
}

static void a_fresh_beacon_counts_right_after_a_boot(void **state)
{
	(void)state;
	ctx.now.mono_ms = 5000;
	assert_int_equal(deliver_beacon(&paz, 1, MINUTE_MS), RESULT_OK);
	assert_true(is_alive(&paz));
}

static void replaying_a_beacon_does_not_keep_its_author_alive(void **state)
{
	(void)state;
	assert_int_equal(deliver_beacon(&paz, 1, 0), RESULT_OK);
	for (unsigned minute = 0; minute < 5; minute++) {
		ctx.now.mono_ms += MINUTE_MS;
		assert_int_equal(deliver_beacon(&paz, 1, 0), RESULT_STALE);
	}
	assert_false(is_alive(&paz));
}

/* SPEC 7.4 */
static void a_false_age_does_not_make_a_member_look_dead(void **state)
{
	(void)state;
	assert_int_equal(deliver_beacon(&paz, 1, DAY_MS), RESULT_OK);
	assert_int_equal(deliver_beacon(&paz, 1, 0), RESULT_OK); /* the correction is passed on */
	assert_int_equal(deliver_beacon(&paz, 1, DAY_MS), RESULT_STALE);
	assert_int_equal(deliver_beacon(&paz, 2, DAY_MS), RESULT_OK);
	assert_true(is_alive(&paz));
}

static void a_blocked_member_can_change_only_its_home_and_only_once_released(void **state)
{
	uint64_t seq = 2;

	(void)state;
	while (person_send_card(&luz, seq, &members, &ctx) == RESULT_OK)
		seq++;
	block_luz(false);
	ctx.now.mono_ms += DAY_MS;
	assert_false(documents_release(&members, &ctx, &update));
	assert_int_equal(documents_deadline(&members), NEVER_MS);

	luz.friend_count = 0;
	luz.card.home.port = 26;
	assert_int_equal(person_send_card(&luz, 1000, &members, &ctx), RESULT_UNKNOWN_SIGNER);
	assert_int_equal(deliver_beacon(&luz, 1, 0), RESULT_UNKNOWN_SIGNER);
	block_luz(true);
	(void)person_send_card(&luz, 1000, &members, &ctx); /* the entry shows the outcome */
	assert_int_equal(entry(&luz)->card.home.port, 26);
	assert_true(member_lists_friend(entry(&luz), paz.key));
}

static void a_large_card_needs_a_share_once_the_table_is_full(void **state)
{
	(void)state;
	for (size_t i = 0; i < 3000; i++)
		sprintf(&paz.domains[i * strlen("d0000.test\n")], "d%04zu.test\n", i);
	members.card_bytes += CARDS_BYTES_MAX;
	entry(&paz)->share = 1e-4;
	assert_int_equal(person_send_card(&paz, 2, &members, &ctx), RESULT_TOO_LARGE);
	entry(&paz)->share = 1e-3;
	assert_int_equal(person_send_card(&paz, 2, &members, &ctx), RESULT_OK);
}

static void make_card_large(struct person *person)
{
	for (size_t i = 0; i < 3000; i++)
		sprintf(&person->domains[i * strlen("d0000.test\n")], "d%04zu.test\n", i);
}

static void deferred_cards_count_against_the_size_quota(void **state)
{
	uint64_t seq = 2;

	(void)state;
	while (person_send_card(&luz, seq, &members, &ctx) == RESULT_OK)
		seq++;
	make_card_large(&luz);
	make_card_large(&paz);
	assert_int_equal(person_send_card(&luz, seq + 1, &members, &ctx), RESULT_FULL);
	members.card_bytes = CARDS_BYTES_MAX - entry(&luz)->card_limit.deferred.length * 3 / 2;
	entry(&paz)->share = 1e-4;
	assert_int_equal(person_send_card(&paz, 2, &members, &ctx), RESULT_TOO_LARGE);
}

static void only_friends_may_exceed_the_hard_size_limit(void **state)
{
	(void)state;
	make_card_large(&luz);
	make_card_large(&paz);
	members.card_bytes += CARDS_BYTES_HARD_MAX;
	assert_int_equal(person_send_card(&paz, 2, &members, &ctx), RESULT_TOO_LARGE);
	assert_int_equal(person_send_card(&luz, 2, &members, &ctx), RESULT_OK);
}

static void a_replay_does_not_roll_back_a_blocked_members_home(void **state)
{
	(void)state;
	block_luz(true);
	luz.card.home.port = 26;
	(void)person_send_card(&luz, 3, &members, &ctx); /* the entry shows the outcome */
	luz.card.home.port = 27;
	(void)person_send_card(&luz, 2, &members, &ctx); /* the entry shows the outcome */
	assert_int_equal(entry(&luz)->card.home.port, 26);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(only_a_newer_card_replaces_the_one_held), CASE(rejects_documents_from_unlisted_keys),
        CASE(a_damaged_card_is_neither_accepted_nor_restored),
        CASE(a_flood_of_cards_is_deferred_and_the_newest_wins), CASE(larger_share_rescales_rate_limit_debt),
        CASE(replayed_beacons_do_not_keep_out_the_current_one), CASE(old_beacon_does_not_mark_author_alive),
        CASE(a_fresh_beacon_counts_right_after_a_boot),
        CASE(replaying_a_beacon_does_not_keep_its_author_alive),
        CASE(a_false_age_does_not_make_a_member_look_dead),
        CASE(a_blocked_member_can_change_only_its_home_and_only_once_released),
        CASE(a_large_card_needs_a_share_once_the_table_is_full),
        CASE(deferred_cards_count_against_the_size_quota), CASE(only_friends_may_exceed_the_hard_size_limit),
        CASE(a_replay_does_not_roll_back_a_blocked_members_home))
