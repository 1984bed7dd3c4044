/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for the DNSSEC monitor's queries, timing, logging and persistence. See also ds_guard_test.c.
 */
#include "tests/unit/support/unit.h"

#include "proto/pool/dnssec_monitor.h"
#include "tests/unit/support/fixtures.h"

#define POOL "mx.libre.test"

static const uint8_t dnskey[DNSKEY_SIZE] = {1};
static struct person ana;
static struct context ctx;
static struct members members;
static struct name_server servers[5];
static struct delegation delegation;
static struct dnssec_monitor monitor;
static struct job_result result;
static struct zone_copy copy;
static struct job_request last_request;

static bool prepare(struct core *core, struct bytes subject, struct job_request *request)
{
	bool has_work = dnssec_monitor_prepare(&monitor, &ctx, &delegation, subject_text(subject), request);

	(void)core;
	last_request = *request;
	return has_work;
}

static bool finish(struct core *core, const struct observation *seen, const struct job_result *found)
{
	(void)core;
	dnssec_monitor_on_result(&monitor, &ctx, &members, &delegation, subject_text(seen->subject), found);
	return true;
}

static int setup(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&ana, 'a', "ana");
	settings = settings_of(&ana);
	node_hooks[JOB_POOL_DNSSEC] = (struct task_hooks){prepare, finish};
	node_init(&ctx, &members, &ana, &settings);
	ctx.settings_generation++;
	tasks_trigger(&ctx, ON_RELOAD);
	for (uint8_t i = 0; i < ARRAY_COUNT(servers); i++)
		servers[i] = (struct name_server){
		        .pool = POOL, .address = {ADDRESS_V4_BYTES, {i}}, .is_authoritative = true};
	delegation = (struct delegation){.list = servers, .count = 1, .seen_ms = 1};
	copy = (struct zone_copy){
	        .address = servers[0].address, .status = SIGNATURE_VALID, .keys = {{1}}, .key_count = 1};
	result = (struct job_result){.pool_dnssec = {.status = DS_VALIDATED,
	                                     .ds = {ds_record_of(POOL, dnskey)},
	                                     .copies = &copy,
	                                     .copy_count = 1}};
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	dnssec_monitor_fini(&monitor);
	node_fini(&ctx, &members);
	return 0;
}

/* Waits for the next lookup and answers it with `result`. Returns the seconds until then. */
static unsigned look_up(void)
{
	unsigned seconds = 0;

	dnssec_monitor_run(&monitor, &ctx, &members, &delegation);
	for (; (result.id = node_start_job(&ctx, JOB_POOL_DNSSEC)) == 0 && seconds < 7200; seconds++)
		ctx.now.mono_ms += 1000;
	tasks_on_result(&ctx, &result);
	return seconds;
}

/* Checks the effects: "+" and "-" for a DS, "k" for its key, "S" for a stored record, "D" a deleted one. */
static void assert_effects(const char *expected)
{
	static const char letters[EVENT_CODES] = {
	        [EVENT_DS_ADDED] = '+', [EVENT_DS_REMOVED] = '-', [EVENT_DNSKEY_ADDED] = 'k'};
	char actual[16] = "";
	struct effect effect;

	for (size_t i = 0; i < sizeof actual - 1 && context_effect_next(&ctx, &effect); i++) {
		if (effect.type == EFFECT_LOG)
			actual[i] = letters[((const struct event_record *)(void *)effect.data)->code];
		else
			actual[i] = effect.length > 0 ? 'S' : 'D';
		effect_fini(&effect);
	}
	assert_string_equal(actual, expected);
}

static void queries_each_working_server_once_and_new_ones_immediately(void **state)
{
	(void)state;
	delegation.seen_ms = 0;
	look_up();
	assert_int_equal(result.id, 0);
	delegation = (struct delegation){.list = servers, .count = 5, .seen_ms = 1};
	servers[1].address = servers[0].address;
	servers[2].address.length = 0;
	servers[3].is_authoritative = false;
	servers[4].pool[0]++;
	assert_int_equal(look_up(), 0);
	assert_string_equal(last_request.zone, POOL);
	assert_int_equal(last_request.pool_dnssec.count, 1);
	assert_false(pool_is_delegated_to(monitor.pools, &delegation, &servers[4].address));
	assert_true(look_up() > 60);
	servers[1].address.bytes[0] = 8;
	assert_int_equal(look_up(), 0);
	servers[1].address.bytes[0] = 9;
	assert_int_equal(look_up(), 0);
	ctx.settings->publish = true;
	assert_int_equal(look_up(), 0);
	assert_int_equal(last_request.pool_dnssec.count, 3);
	assert_int_equal(look_up(), 60);
}

static void assert_unsettled(void)
{
	assert_int_equal(look_up(), 60);
	for (unsigned i = 0; i < 12; i++)
		assert_int_equal(look_up(), 10);
	assert_int_equal(look_up(), 60);
}

static void polls_quickly_for_two_minutes_after_failure(void **state)
{
	(void)state;
	result.pool_dnssec.ds_count = 1;
	for (unsigned round = 0; round < 2; round++) {
		copy.key_count = 1;
		look_up();
		result.pool_dnssec.status = DS_NOT_VALIDATED;
		assert_unsettled();
		result.pool_dnssec.status = DS_VALIDATED;
		copy.key_count = 0;
		assert_unsettled();
	}
}

static void logs_and_persists_each_key_change_once(void **state)
{
	(void)state;
	result.pool_dnssec.ds_count = 1;
	look_up();
	assert_effects("+kS");
	look_up();
	assert_effects("");
	result.pool_dnssec = (struct pool_dnssec_result){.status = DS_PARENT_UNSIGNED};
	look_up();
	assert_effects("-D");
	ctx.settings->pools[0].text[0]++;
	ctx.settings_generation++;
	dnssec_monitor_run(&monitor, &ctx, &members, &delegation);
	assert_effects("D");
	assert_int_equal(dnssec_monitor_get(&monitor, POOL)->checked_ms, 0);
}

static void learns_key_from_card_that_arrives_after_ds(void **state)
{
	(void)state;
	result.pool_dnssec.ds_count = 1;
	copy.key_count = 0;
	look_up();
	assert_effects("+");
	members.self->card.dnskey = bytes_of(dnskey, DNSKEY_SIZE);
	members.generation++;
	dnssec_monitor_run(&monitor, &ctx, &members, &delegation);
	assert_effects("kS");
}

/* `wall_s` is our clock's reading when the parent zone answered, five seconds ago. */
static bool is_clock_suspect(int64_t wall_s)
{
	return pool_clock_is_suspect(monitor.pools,
	        (struct timestamp){.mono_ms = ctx.now.mono_ms + 5000, .wall_ms = (wall_s + 5) * 1000});
}

static void tolerates_clock_one_week_outside_parent_signature(void **state)
{
	enum { WEEK_S = 7 * 86400, FROM_S = 10 * WEEK_S, UNTIL_S = 12 * WEEK_S };

	(void)state;
	result.pool_dnssec.ds_count = 1;
	look_up();
	assert_false(is_clock_suspect(FROM_S));
	result.pool_dnssec.inception_s = FROM_S;
	result.pool_dnssec.expiration_s = UNTIL_S;
	look_up();
	assert_false(is_clock_suspect(FROM_S - WEEK_S) || is_clock_suspect(UNTIL_S + WEEK_S));
	assert_true(is_clock_suspect(FROM_S - WEEK_S - 1) && is_clock_suspect(UNTIL_S + WEEK_S + 1));
	result.pool_dnssec.ds_count = 0;
	look_up();
	assert_false(is_clock_suspect(0));
}

/* SPEC 10.8 */
static void restored_ds_makes_clock_suspect_until_parent_answers(void **state)
{
	(void)state;
	dnssec_monitor_run(&monitor, &ctx, &members, &delegation);
	assert_false(is_clock_suspect(5000));
	monitor.pools[0].key_count = 1;
	assert_true(is_clock_suspect(5000));
	result.pool_dnssec = (struct pool_dnssec_result){.status = DS_UNKNOWN};
	look_up();
	assert_true(is_clock_suspect(5000));
	result.pool_dnssec = (struct pool_dnssec_result){
	        .status = DS_NOT_VALIDATED, .ds_count = 1, .inception_s = 4000, .expiration_s = 6000};
	look_up();
	assert_false(is_clock_suspect(5000));
}

static void clock_check_uses_unvalidated_ds_and_ignores_undated_answer(void **state)
{
	enum { YEAR_S = 365 * 86400 };

	(void)state;
	result.pool_dnssec = (struct pool_dnssec_result){
	        .status = DS_NOT_VALIDATED, .ds_count = 1, .inception_s = 4000, .expiration_s = 6000};
	look_up();
	assert_true(is_clock_suspect(YEAR_S));
	result.pool_dnssec = (struct pool_dnssec_result){.status = DS_VALIDATED, .ds_count = 1};
	look_up();
	assert_true(is_clock_suspect(YEAR_S));
	assert_false(is_clock_suspect(5000));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(queries_each_working_server_once_and_new_ones_immediately),
        CASE(polls_quickly_for_two_minutes_after_failure), CASE(logs_and_persists_each_key_change_once),
        CASE(learns_key_from_card_that_arrives_after_ds),
        CASE(restored_ds_makes_clock_suspect_until_parent_answers),
        CASE(clock_check_uses_unvalidated_ds_and_ignores_undated_answer),
        CASE(tolerates_clock_one_week_outside_parent_signature))
