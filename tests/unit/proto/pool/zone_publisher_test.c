/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * ana publishes. The friend luz is its own relay, and has no other.
 */
#include "tests/unit/support/unit.h"

#include "proto/pool/zone_publisher.h"
#include "tests/unit/support/fixtures.h"

static struct person ana, luz, rosa;
static struct context ctx;
static struct members members;
static struct delegation delegation;
static struct reachability reachability;
static struct dnssec_monitor dnssec;
static struct zone_publisher publisher;

/* Output of the latest run. */
static uint64_t zone_id;
static struct event_record last_event;

static int setup(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	persons_befriend(&ana, &luz);
	person_init(&rosa, 'r', "rosa");
	persons_befriend(&ana, &rosa);
	person_select(&luz, &ana);
	settings = settings_of(&ana);
	settings.publish = true;
	node_init(&ctx, &members, &ana, &settings);
	assert_int_equal(person_send_card(&ana, 1, &members, &ctx), RESULT_OK);
	delegation = (struct delegation){.seen_ms = 1};
	dnssec = (struct dnssec_monitor){.pools[0].checked_ms = 1};
	memcpy(dnssec.pools[0].pool, settings.pools[0].text, sizeof dnssec.pools[0].pool);
	reachability = (struct reachability){.has_probed_all = true};
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	zone_publisher_fini(&publisher);
	node_fini(&ctx, &members);
	return 0;
}

/* Runs the module after `delay_ms`. Returns true if it emits a zone. */
static bool run_after(int64_t delay_ms)
{
	struct zone_view view = {&members, &delegation, &reachability, .dnssec = &dnssec};
	struct effect effect;

	ctx.now.mono_ms += delay_ms;
	zone_id = 0;
	last_event = (struct event_record){.code = EVENT_CODES};
	zone_publisher_run(&publisher, &ctx, &view);
	assert_true(zone_publisher_deadline(&publisher) > ctx.now.mono_ms);
	while (context_effect_next(&ctx, &effect)) {
		if (effect.type == EFFECT_ZONE)
			zone_id = effect.id;
		if (effect.type == EFFECT_LOG)
			memcpy(&last_event, effect.data, sizeof last_event);
		effect_fini(&effect);
	}
	return zone_id != 0;
}

static void answer(const char *error)
{
	zone_publisher_on_result(&publisher, &ctx, zone_id, error[0] == '\0', text_bytes(error));
}

static void publish_first_zone(void)
{
	assert_int_equal(person_send_card(&luz, 1, &members, &ctx), RESULT_OK);
	assert_int_equal(
	        person_send_beacon(&luz, 1, &(struct beacon){.mail_up = true}, &members, &ctx), RESULT_OK);
	assert_true(run_after(0));
}

static void warm_up_lasts_at_most_one_minute(void **state)
{
	(void)state;
	assert_int_equal(person_send_card(&luz, 1, &members, &ctx), RESULT_OK);
	assert_false(run_after(0));
	assert_int_equal(zone_publisher_deadline(&publisher), ctx.started_ms + 60000);
	assert_true(run_after(60000));
}

static void publishes_no_empty_zone_while_another_name_server_answers(void **state)
{
	struct name_server other = {.is_authoritative = true};

	(void)state;
	delegation.list = &other;
	delegation.count = 1;
	assert_false(run_after(3600000));
	other.is_authoritative = false;
	assert_true(run_after(0));
}

static void an_observer_publishes_nothing(void **state)
{
	(void)state;
	ctx.settings->observe = true;
	assert_false(run_after(3600000));
	assert_int_equal(zone_publisher_deadline(&publisher), NEVER_MS);
}

static void a_change_of_relays_is_published_within_a_second_and_logged(void **state)
{
	(void)state;
	publish_first_zone();
	assert_int_equal(last_event.code, EVENT_RELAY_PUBLISHED);
	answer("");
	assert_int_equal(count_events(&ctx, EVENT_ZONE_WRITTEN), 1);
	assert_false(run_after(50000));

	luz.selected_count = 0;
	assert_int_equal(person_send_card(&luz, 2, &members, &ctx), RESULT_OK);
	assert_false(run_after(100));
	assert_int_equal(zone_publisher_deadline(&publisher), ctx.now.mono_ms + 900);
	run_after(900); /* no record changes: our address is also the fallback */
	assert_int_equal(last_event.code, EVENT_RELAY_WITHDRAWN);
	assert_string_equal(last_event.cause, "not-selected");
}

static void any_other_change_waits_ten_seconds(void **state)
{
	(void)state;
	publish_first_zone();
	answer("");
	assert_int_equal(person_send_card(&luz, 2, &members, &ctx), RESULT_OK);
	run_after(100);
	assert_int_equal(zone_publisher_deadline(&publisher), ctx.now.mono_ms + 9900);
}

static void resends_rejected_zone_and_logs_once(void **state)
{
	(void)state;
	publish_first_zone();
	answer("address in use");
	assert_string_equal(publisher.reason.text, "address in use");
	assert_int_equal(count_events(&ctx, EVENT_ZONE_FAILED), 1);
	assert_true(run_after(10000));
	answer("address in use");
	assert_int_equal(count_events(&ctx, EVENT_ZONE_FAILED), 0);
	assert_true(run_after(10000));
	answer("");
	assert_string_equal(publisher.reason.text, "");
}

static void an_unchanged_zone_is_signed_again_daily_and_after_a_clock_jump(void **state)
{
	(void)state;
	publish_first_zone();
	answer("");
	ctx.now.wall_ms += (ZONE_RENEWAL_S - 1) * 1000;
	assert_false(run_after(50000));
	ctx.now.wall_ms += 1000;
	assert_true(run_after(50000));
	answer("");
	ctx.now.wall_ms -= ZONE_RENEWAL_S * 1000;
	assert_true(run_after(50000));
}

static void let_parent_sign(void)
{
	struct pool_dnssec *pool = &dnssec.pools[0];

	pool->key_count = 1;
	pool->inception_s = ctx.now.wall_ms / 1000 - ZONE_DAY_S;
	pool->expiration_s = ctx.now.wall_ms / 1000 + ZONE_DAY_S;
	pool->answered_ms = ctx.now.mono_ms;
}

/* SPEC 10.8 */
static void withholds_zone_with_ds_while_clock_is_suspect(void **state)
{
	const int64_t day_ms = ZONE_DAY_S * 1000;

	(void)state;
	let_parent_sign();
	ctx.now.wall_ms += 9 * day_ms;
	assert_false(run_after(60000));
	ctx.now.wall_ms -= 18 * day_ms;
	assert_false(run_after(50000));
	dnssec.pools[0].key_count = 0;
	assert_true(run_after(50000));
}

static void zone_with_ds_waits_for_parent_after_offline_start(void **state)
{
	(void)state;
	dnssec.pools[0].key_count = 1; /* from the state DB */
	dnssec.pools[0].checked_ms = delegation.seen_ms = 0;
	assert_false(run_after(3600000));
	let_parent_sign();
	assert_true(run_after(50000));
}

static void neither_friends_clocks_nor_a_silent_parent_hold_back_a_zone(void **state)
{
	struct person *friends[] = {&luz, &rosa};

	(void)state;
	let_parent_sign();
	ctx.now.wall_ms += INT64_C(20000) * ZONE_DAY_S;
	ctx.now.mono_ms += INT64_C(20000) * ZONE_DAY_S;
	for (unsigned i = 0; i < 2; i++) {
		assert_int_equal(person_send_card(friends[i], 1, &members, &ctx), RESULT_OK);
		assert_int_equal(person_send_beacon(friends[i], UINT64_C(2147483648000),
		                         &(struct beacon){.mail_up = true}, &members, &ctx),
		        RESULT_OK);
	}
	assert_true(run_after(0));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(an_unchanged_zone_is_signed_again_daily_and_after_a_clock_jump),
        CASE(withholds_zone_with_ds_while_clock_is_suspect),
        CASE(zone_with_ds_waits_for_parent_after_offline_start),
        CASE(neither_friends_clocks_nor_a_silent_parent_hold_back_a_zone),
        CASE(warm_up_lasts_at_most_one_minute),
        CASE(publishes_no_empty_zone_while_another_name_server_answers), CASE(an_observer_publishes_nothing),
        CASE(a_change_of_relays_is_published_within_a_second_and_logged),
        CASE(any_other_change_waits_ten_seconds), CASE(resends_rejected_zone_and_logs_once))
