/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * ana publishes. The friend luz is its own relay, and has no other.
 */
#include "tests/unit/unit.h"

#include "proto/pool/zone_publisher.h"
#include "tests/unit/fixtures.h"

static struct person ana, luz, rosa;
static struct context ctx;
static struct members members;
static struct delegation delegation;
static struct reachability reachability;
static struct dnssec_monitor dnssec;
static struct zone_publisher publisher;

/* What the latest run has emitted. */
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
	person_select(&luz, &luz);
	settings = settings_of(&ana);
	settings.publish = true;
	node_init(&ctx, &members, &ana, &settings);
	person_send_card(&ana, 1, &members, &ctx);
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
	struct zone_view view = {
	        &members, &delegation, &reachability, .is_mta_known = true, .dnssec = &dnssec};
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
	person_send_card(&luz, 1, &members, &ctx);
	person_send_beacon(&luz, 1, &(struct beacon){.mail_up = true}, &members, &ctx);
	assert_true(run_after(0));
}

static void waits_a_minute_at_most_to_hear_others(void **state)
{
	(void)state;
	person_send_card(&luz, 1, &members, &ctx);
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

static void a_change_is_published_within_ten_seconds_and_logged(void **state)
{
	(void)state;
	publish_first_zone();
	assert_int_equal(last_event.code, EVENT_RELAY_PUBLISHED);
	answer("");
	assert_int_equal(count_events(&ctx, EVENT_ZONE_WRITTEN), 1);
	assert_false(run_after(50000));

	luz.selected_count = 0;
	person_send_card(&luz, 2, &members, &ctx);
	assert_false(run_after(1000));
	assert_int_equal(zone_publisher_deadline(&publisher), ctx.now.mono_ms + 9000);
	assert_true(run_after(9000));
	assert_int_equal(last_event.code, EVENT_RELAY_WITHDRAWN);
	assert_string_equal(last_event.cause, "not-selected");
}

static void a_relay_that_goes_down_does_not_wait_ten_seconds(void **state)
{
	(void)state;
	publish_first_zone();
	answer("");
	person_send_beacon(&luz, 2, &(struct beacon){.mail_up = false}, &members, &ctx);
	run_after(100);
	assert_int_equal(zone_publisher_deadline(&publisher), ctx.now.mono_ms + 900);
}

static void a_refused_zone_is_sent_again_and_logged_once(void **state)
{
	(void)state;
	publish_first_zone();
	answer("address in use");
	assert_string_equal(publisher.reason, "address in use");
	assert_int_equal(count_events(&ctx, EVENT_ZONE_FAILED), 1);
	assert_true(run_after(10000));
	answer("address in use");
	assert_int_equal(count_events(&ctx, EVENT_ZONE_FAILED), 0);
	assert_true(run_after(10000));
	answer("");
	assert_string_equal(publisher.reason, "");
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

static void let_friends_contradict_our_clock(void)
{
	uint64_t friends_time_ms = (uint64_t)ctx.now.wall_ms + UINT64_C(40000) * ZONE_DAY_S;
	struct person *friends[] = {&luz, &rosa};

	for (unsigned i = 0; i < 2; i++) {
		person_send_card(friends[i], 1, &members, &ctx);
		person_send_beacon(
		        friends[i], friends_time_ms, &(struct beacon){.mail_up = true}, &members, &ctx);
	}
}

/* SPEC 10.15 */
static void friends_cannot_freeze_a_zone_whose_copy_confirms_our_clock(void **state)
{
	static struct zone_copy copy = {.status = SIGNATURE_VALID};
	struct pool_dnssec *pool = &dnssec.pools[0];

	(void)state;
	let_friends_contradict_our_clock();
	pool->keys[0] = (struct pool_key){.ds = ds_record_of(pool->pool, copy.signer), .is_known = true};
	pool->key_count = 1;
	pool->copies = &copy;
	pool->copy_count = 1;
	copy.expires_s = ctx.now.wall_ms / 1000 + ZONE_SIGNATURE_LIFETIME_S - 8 * ZONE_DAY_S;
	assert_false(run_after(0));
	copy.expires_s += 7 * ZONE_DAY_S;
	assert_true(run_after(50000));
}

static void a_clock_that_most_friends_contradict_holds_back_a_zone_with_a_ds(void **state)
{
	(void)state;
	let_friends_contradict_our_clock();
	dnssec.pools[0].key_count = 1;
	assert_false(run_after(0));
	dnssec.pools[0].key_count = 0;
	assert_true(run_after(50000));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(an_unchanged_zone_is_signed_again_daily_and_after_a_clock_jump),
        CASE(a_clock_that_most_friends_contradict_holds_back_a_zone_with_a_ds),
        CASE(friends_cannot_freeze_a_zone_whose_copy_confirms_our_clock),
        CASE(waits_a_minute_at_most_to_hear_others),
        CASE(publishes_no_empty_zone_while_another_name_server_answers), CASE(an_observer_publishes_nothing),
        CASE(a_change_is_published_within_ten_seconds_and_logged),
        CASE(a_relay_that_goes_down_does_not_wait_ten_seconds),
        CASE(a_refused_zone_is_sent_again_and_logged_once))
