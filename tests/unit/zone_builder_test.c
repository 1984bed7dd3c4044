/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * ana publishes. What she knows of bea, cas and dia decides which of them stand under luz's name.
 */
#include "tests/unit/unit.h"

#include "proto/pool/zone_builder.h"
#include "tests/unit/fixtures.h"

enum { PEOPLE = 3, CAS = 1 };

static struct person ana, luz, people[PEOPLE];
static struct context ctx;
static struct members members;
static bool is_cas_met;

static int begin(void **state)
{
	struct settings settings;

	(void)state;
	is_cas_met = true;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	persons_befriend(&ana, &luz);
	for (unsigned i = 0; i < PEOPLE; i++) {
		person_init(&people[i], (char)('b' + i), "x");
		persons_befriend(&ana, &people[i]);
		persons_befriend(&luz, &people[i]);
		person_choose(&luz, &people[i]);
		person_serve(&people[i], &luz);
	}
	settings = settings_of(&ana);
	node_begin(&ctx, &members, &ana, &settings);
	person_tell(&luz, 1, &members, &ctx);
	for (unsigned i = 0; i < PEOPLE; i++)
		person_tell(&people[i], 1, &members, &ctx);
	return 0;
}

static int end(void **state)
{
	(void)state;
	node_end(&ctx, &members);
	return 0;
}

/* All are well, but for what cas says, if he says anything. */
static void expect(const struct beacon *cas, const char *standing)
{
	static const struct beacon well = {.mail_up = true};
	static const struct delegation delegation;
	static const struct peers peers;
	static uint64_t seq;
	struct reachability reachability = {.attested = NULL};
	struct zone_view view = {.members = &members,
	        .peers = &peers,
	        .delegation = &delegation,
	        .reachability = &reachability};
	struct candidate candidates[CARD_SELECTED_MAX];
	const struct member *relays[CARD_SELECTED_MAX];
	char result[PEOPLE + 1] = "";
	unsigned count;

	ctx.now.mono_ms += PROBE_VALID_MS;
	seq++;
	for (unsigned i = 0; i < PEOPLE; i++) {
		struct probe_result *found = &members_find(&members, people[i].key)->found[0];

		found->asked_ms = ctx.now.mono_ms;
		if (i != CAS || is_cas_met)
			found->reached_ms = found->asked_ms;
		if (i != CAS || cas != NULL)
			assert_int_equal(
			        person_beacon(&people[i], seq, i == CAS ? cas : &well, &members, &ctx),
			        RESULT_OK);
	}
	reachability_run(&reachability, &ctx, &members, false);
	count = zone_relays(&ctx, &view, members_find(&members, luz.key), candidates, relays);
	reachability_fini(&reachability);
	for (unsigned i = 0; i < count; i++)
		result[i] = candidates[i].is_published ? '1' : '0';
	assert_string_equal(result, standing);
}

static void who_cant_relay_leaves(void **state)
{
	(void)state;
	expect(&(struct beacon){.mail_up = true}, "111");
	expect(NULL, "101");
	expect(&(struct beacon){.mail_up = true, .unreachable = bytes_of(luz.key, KEY16_SIZE)}, "101");
	expect(&(struct beacon){.mail_up = false}, "101");
	expect(&(struct beacon){.mail_up = true, .draining = true}, "101");
	is_cas_met = false;
	expect(&(struct beacon){.mail_up = true}, "101");
}

static void where_strangers_greet_nobody_is_named_unless_they_greet_everywhere(void **state)
{
	(void)state;
	members_find(&members, people[CAS].key)->found[0].wrong_host_ms = 1;
	expect(&(struct beacon){.mail_up = true}, "101");
	for (unsigned i = 0; i < PEOPLE; i++)
		members_find(&members, people[i].key)->found[0].wrong_host_ms = 1;
	expect(&(struct beacon){.mail_up = true}, "111");
}

static void who_serves_nobody_stands_nowhere(void **state)
{
	(void)state;
	people[CAS].serves_count = 0;
	person_tell(&people[CAS], 2, &members, &ctx);
	expect(&(struct beacon){.mail_up = true}, "11");
}

/* cas lists as friends keys that begin like those of the other relays and sort before them. */
static void keys_without_a_card_shadow_no_relay(void **state)
{
	static struct person phantom;

	(void)state;
	for (unsigned i = 0; i < PEOPLE; i += 2) {
		memcpy(phantom.key, people[i].key, KEY16_SIZE);
		persons_befriend(&people[CAS], &phantom);
	}
	person_tell(&people[CAS], 2, &members, &ctx);
	assert_ptr_equal(members_find16(&members, people[0].key), members_find(&members, people[0].key));
	expect(&(struct beacon){.mail_up = true}, "111");
}

static void a_relay_must_name_the_member_as_a_friend(void **state)
{
	(void)state;
	people[CAS].friend_count = 0;
	person_tell(&people[CAS], 2, &members, &ctx);
	expect(&(struct beacon){.mail_up = true}, "11");
}

#define EACH(test) cmocka_unit_test_setup_teardown(test, begin, end)
UNIT_MAIN(EACH(keys_without_a_card_shadow_no_relay), EACH(a_relay_must_name_the_member_as_a_friend),
        EACH(who_cant_relay_leaves), EACH(where_strangers_greet_nobody_is_named_unless_they_greet_everywhere),
        EACH(who_serves_nobody_stands_nowhere))
