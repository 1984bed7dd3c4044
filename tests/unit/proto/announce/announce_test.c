/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for signing our card and beacon.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/announce/announce.h"
#include "tests/unit/support/fixtures.h"

static struct person ana;
static struct settings settings;
static struct context ctx;
static struct members members;
static struct mta_monitor mta;
static struct announce announce;
static struct announce_inputs inputs;

static void run_after(int64_t delay_ms)
{
	static const struct peers no_peers;

	ctx.now.mono_ms += delay_ms;
	ctx.now.wall_ms += delay_ms;
	announce_run(&announce, &ctx, &members, &no_peers, &inputs);
	trust_graph_run(&members, &ctx);
	assert_true(announce_deadline(&announce, &ctx, &members, &inputs) > ctx.now.mono_ms);
}

static void reload(void)
{
	settings_destroy(ctx.settings);
	ctx.settings = settings_copy(&settings);
	ctx.settings_generation++;
	run_after(0);
}

static int setup(void **state)
{
	(void)state;
	person_init(&ana, 'a', "ana");
	settings = settings_of(&ana);
	node_init(&ctx, &members, &ana, &settings);
	mta = (struct mta_monitor){.is_known = true, .is_up = true};
	announce = (struct announce){.beacon_seq = 0};
	inputs = (struct announce_inputs){.mta = &mta};
	run_after(0);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_fini(&ctx, &members);
	return 0;
}

static bool selects_own_mta(void)
{
	return member_selects(members.self, members.self);
}

/* Returns true if a new beacon is signed once `delay_ms` have passed. */
static bool signs_beacon_after(int64_t delay_ms)
{
	uint64_t seq = members.self->beacon.seq;

	run_after(delay_ms);
	return members.self->beacon.seq != seq;
}

static void signs_card_only_when_it_changes(void **state)
{
	uint64_t seq = members.self->card.seq;

	(void)state;
	run_after(3600000);
	assert_int_equal(members.self->card.seq, seq);
	ctx.now.wall_ms = 0; /* the clock is set back */
	inputs.serves = bytes_of(ana.key, KEY16_SIZE);
	run_after(0);
	assert_int_equal(members.self->card.seq, seq + 1);
}

static void signs_beacon_every_two_minutes_and_after_change(void **state)
{
	(void)state;
	assert_false(signs_beacon_after(119999));
	assert_true(signs_beacon_after(1));
	mta.is_up = false;
	assert_int_equal(announce_deadline(&announce, &ctx, &members, &inputs), ctx.now.mono_ms + 2000);
	assert_true(signs_beacon_after(2000));
	assert_false(members.self->beacon.mail_up);
}

/* Otherwise fake members could make every relay look dead to the publishers. */
static void large_community_does_not_slow_relay_beacons(void **state)
{
	enum { FRIENDS = 100 };
	static struct friend friends[FRIENDS];

	(void)state;
	for (unsigned i = 0; i < FRIENDS; i++)
		friends[i].key[0] = (uint8_t)i;
	settings.friends = friends;
	settings.friend_count = FRIENDS;
	members_invalidate(&members);
	reload();
	assert_true(signs_beacon_after(120000));
	settings.relay = false;
	reload();
	assert_false(signs_beacon_after(120000));
}

/* SPEC 9.8 */
static void relay_selects_itself(void **state)
{
	(void)state;
	settings.relay = true;
	reload();
	assert_true(selects_own_mta());
	settings.relay = false;
	reload();
	assert_false(selects_own_mta());
	settings.relay = true;
	settings.public4.length = 0;
	reload();
	assert_false(selects_own_mta());
}

static void domains_that_do_not_fit_are_logged(void **state)
{
	enum { DOMAINS = 10000 };
	static struct domain_name domains[DOMAINS];

	(void)state;
	for (unsigned i = 0; i < DOMAINS; i++)
		snprintf(domains[i].text, sizeof domains[i].text, "%05u.domain.ana.test", i);
	settings.domains = domains;
	settings.domain_count = DOMAINS;
	reload();
	assert_int_equal(count_events(&ctx, EVENT_CARD_TRUNCATED), 1);
	assert_true(domains_contain(members.self->card.domains, domains[5000].text));
}

static void domains_end_once_they_fill_their_space_exactly(void **state)
{
	enum { LINE_BYTES = sizeof "00000.ana.tests", FITTING = CARD_OWN_DOMAINS_MAX / LINE_BYTES };
	static struct domain_name domains[FITTING + 1];

	(void)state;
	assert_int_equal(FITTING * LINE_BYTES, CARD_OWN_DOMAINS_MAX);
	for (unsigned i = 0; i <= FITTING; i++)
		snprintf(domains[i].text, sizeof domains[i].text, "%05u.ana.tests", i);
	settings.domains = domains;
	settings.domain_count = FITTING;
	reload();
	assert_true(domains_contain(members.self->card.domains, domains[FITTING - 1].text));
	assert_int_equal(count_events(&ctx, EVENT_CARD_TRUNCATED), 0);
	settings.domain_count++;
	reload();
	assert_int_equal(members.self->card.domains.length, CARD_OWN_DOMAINS_MAX);
}

/* SPEC 4.3 */
static void detects_clone_after_second_conflicting_beacon(void **state)
{
	(void)state;
	for (unsigned i = 0; i < 3; i++) {
		assert_int_equal(announce_is_cloned(&announce, &ctx), i >= 2);
		assert_int_equal(person_send_beacon(&ana, members.self->beacon.seq + 1,
		                         &(struct beacon){.mail_up = true}, &members, &ctx),
		        RESULT_OK);
		assert_true(signs_beacon_after(2000));
	}
	assert_int_equal(count_events(&ctx, EVENT_CLONE_DETECTED), 1);
	run_after(150000);
	assert_false(announce_is_cloned(&announce, &ctx));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
static void observer_offers_nothing_and_pin_survives_lost_tls_key(void **state)
{
	const struct card *card = &members.self->card;
	int64_t since_ms = ctx.now.mono_ms;

	(void)state;
	assert_false(card->offers_outbound);
	settings.outbound_limit = 1;
	run_after(1);
	reload();
	assert_true(card->offers_outbound && announce.relaying_since_ms == since_ms);
	settings.observe = true;
	settings.ingress.pin_count = 0;
	reload();
	assert_false(card->offers_outbound || card->relays || selects_own_mta());
	assert_true(
	        announce.relaying_since_ms == 0 && card->home.pin_count == 1 && card->software[0] != '\0');
}

static void updates_card_immediately_for_each_input(void **state)
{
	static const uint8_t served[KEY16_SIZE] = {1};
	const struct card *card = &members.self->card;

	(void)state;
	run_after(1);
	inputs.is_ipv4_only = true;
	run_after(1);
	assert_true(card->is_ipv4_only);
	run_after(1);
	inputs.serves = bytes_of(served, sizeof served);
	run_after(1);
	assert_int_equal(card->serves.length, KEY16_SIZE);
	inputs.peer_card_seq = card->seq + 1000;
	run_after(1);
	assert_int_equal(card->seq, inputs.peer_card_seq + 1);
}

static void first_beacon_waits_five_seconds_for_mta_probe(void **state)
{
	(void)state;
	announce = (struct announce){.beacon_seq = 0};
	mta = (struct mta_monitor){.default_key.count = 1};
	ctx.started_ms = ctx.now.mono_ms;
	run_after(4999);
	assert_int_equal(announce.beacon_seq, 0);
	run_after(1);
	assert_int_not_equal(announce.beacon_seq, 0);
}

UNIT_MAIN(CASE(signs_card_only_when_it_changes), CASE(signs_beacon_every_two_minutes_and_after_change),
        CASE(large_community_does_not_slow_relay_beacons), CASE(relay_selects_itself),
        CASE(domains_that_do_not_fit_are_logged), CASE(domains_end_once_they_fill_their_space_exactly),
        CASE(detects_clone_after_second_conflicting_beacon),
        CASE(observer_offers_nothing_and_pin_survives_lost_tls_key),
        CASE(updates_card_immediately_for_each_input), CASE(first_beacon_waits_five_seconds_for_mta_probe))
