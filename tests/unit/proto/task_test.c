/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for the scheduler in isolation, using the real job table. Subjects and owners are numbers.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "tests/unit/support/fixtures.h"

enum { SECOND_MS = 1000, MINUTE_MS = 60 * SECOND_MS, STARTED_MAX = 256 };

static struct person luz;
static struct members members;
static struct context ctx;
static uint64_t started[STARTED_MAX]; /* ids of the jobs from the last starts_after() */
static bool has_work;
static char order[STARTED_MAX]; /* the first letter of the subject of each JOB_RELAY_PROBE */

static bool prepare(struct core *core, struct bytes subject, struct job_request *request)
{
	(void)core;
	if (request->type == JOB_RELAY_PROBE && strlen(order) < sizeof order - 1)
		order[strlen(order)] = subject_text(subject)[0];
	return has_work;
}

static int setup(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&luz, 'l', "luz");
	settings = settings_of(&luz);
	has_work = true;
	for (enum job type = 0; type < JOBS; type++)
		node_hooks[type].prepare = prepare;
	node_init(&ctx, &members, &luz, &settings);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_fini(&ctx, &members);
	return 0;
}

/* Advances `ms` and returns the number of jobs of `type` that start. */
static unsigned starts_after(int64_t ms, enum job type)
{
	struct effect effect;
	unsigned count = 0;

	ctx.now.mono_ms += ms;
	tasks_run(&ctx);
	assert_true(tasks_deadline(&ctx) > ctx.now.mono_ms);
	while (context_effect_next(&ctx, &effect)) {
		if (effect_is_job(&effect, type))
			started[count++] = effect.id;
		effect_fini(&effect);
	}
	return count;
}

static void end_job(enum job type, uint64_t id, enum job_error error)
{
	tasks_on_result(&ctx,
	        &(struct job_result){.type = type, .id = id, .error = error, .reason = {.text = "why"}});
}

static void add_subjects(enum job type, uint8_t owner_number, unsigned count)
{
	const uint8_t owner[KEY16_SIZE] = {owner_number};

	for (unsigned i = 0; i < count; i++) {
		char name[16];

		snprintf(name, sizeof name, "%u-%u", owner_number, i);
		task_add_subject(&ctx, type, &(struct subject){.name = text_bytes(name), .owner = owner});
	}
}

static void interval_starts_when_job_finishes(void **state)
{
	(void)state;
	assert_int_equal(starts_after(0, JOB_QUEUE), 1);
	assert_int_equal(starts_after(5 * MINUTE_MS, JOB_QUEUE), 0);
	end_job(JOB_QUEUE, started[0], JOB_OK);
	assert_int_equal(starts_after(MINUTE_MS - 1, JOB_QUEUE), 0);
	assert_int_equal(starts_after(1, JOB_QUEUE), 1);
}

static void steady_interval_applies_until_local_or_friend_event(void **state)
{
	const uint8_t unknown_peer[KEY_SIZE] = {9};

	(void)state;
	assert_int_equal(starts_after(STEADY_AFTER_MS, JOB_RECIPIENTS), 1);
	end_job(JOB_RECIPIENTS, started[0], JOB_OK);
	context_event(&ctx, &(struct event){.code = EVENT_MEMBER_ADDED, .member = unknown_peer});
	assert_int_equal(starts_after(15 * MINUTE_MS - 1, JOB_RECIPIENTS), 0);
	assert_int_equal(starts_after(1, JOB_RECIPIENTS), 1);
	end_job(JOB_RECIPIENTS, started[0], JOB_ERROR_FAILED);
	assert_int_equal(starts_after(MINUTE_MS, JOB_RECIPIENTS), 1);
	end_job(JOB_RECIPIENTS, started[0], JOB_OK);
	assert_int_equal(starts_after(MINUTE_MS / 2, JOB_RECIPIENTS), 0);
	context_event(&ctx, &(struct event){.code = EVENT_MTA_DOWN});
	assert_true(tasks_deadline(&ctx) <= ctx.now.mono_ms);
	assert_int_equal(starts_after(MINUTE_MS / 2 - 1, JOB_RECIPIENTS), 0);
	assert_int_equal(starts_after(1, JOB_RECIPIENTS), 1);
	end_job(JOB_RECIPIENTS, started[0], JOB_OK);
	assert_int_equal(starts_after(MINUTE_MS, JOB_RECIPIENTS), 1);
}

static void records_failures_and_backs_off(void **state)
{
	static const int64_t waits_ms[] = {2000, 4000, 8000, 15000, 15000};
	const struct observation *seen = task_get(&ctx, JOB_QUEUE, NO_SUBJECT);
	int64_t first_ms = ctx.now.mono_ms;

	(void)state;
	starts_after(0, JOB_QUEUE);
	for (size_t i = 0; i < ARRAY_COUNT(waits_ms); i++) {
		end_job(JOB_QUEUE, started[0], JOB_ERROR_FAILED);
		assert_int_equal(starts_after(waits_ms[i] - 1, JOB_QUEUE), 0);
		assert_int_equal(starts_after(1, JOB_QUEUE), 1);
	}
	assert_true(seen->failures == 5 && seen->failing_ms == first_ms && seen->value_ms == 0);
	assert_string_equal(seen->reason->text, "why");
	end_job(JOB_QUEUE, started[0], JOB_OK);
	assert_true(seen->failures == 0 && seen->failing_ms == 0 && seen->value_ms == ctx.now.mono_ms);
	assert_string_equal(seen->reason->text, "");
}

static void refresh_during_job_is_never_lost(void **state)
{
	(void)state;
	for (enum job type = 0; type < JOBS; type++) {
		task_set_subjects(&ctx, type, NULL, 0);
		starts_after(MINUTE_MS, type);
	}
	for (enum job type = 0; type < JOBS; type++) {
		add_subjects(type, 1, 1);
		task_refresh(&ctx, type, text_bytes("1-0"));
		assert_int_equal(starts_after(MINUTE_MS, type), 1);
		task_refresh(&ctx, type, text_bytes("1-0"));
		assert_int_equal(starts_after(SECOND_MS, type), 0);
		end_job(type, started[0], JOB_ERROR_FAILED);
		assert_int_equal(starts_after(0, type), 1);
	}
}

static void a_check_waits_for_a_job_that_began_after_it(void **state)
{
	(void)state;
	add_subjects(JOB_HOME_PROBE, 1, 1);
	starts_after(0, JOB_HOME_PROBE);
	tasks_trigger(&ctx, ON_CHECK);
	end_job(JOB_HOME_PROBE, started[0], JOB_OK);
	assert_true(tasks_are_checking(&ctx, LANE_HOMES));
	assert_int_equal(starts_after(0, JOB_HOME_PROBE), 1);
	end_job(JOB_HOME_PROBE, started[0], JOB_ERROR_FAILED);
	assert_false(tasks_are_checking(&ctx, LANE_HOMES));
}

static void the_result_of_a_restarted_job_is_dropped(void **state)
{
	(void)state;
	starts_after(0, JOB_MTA_PROBE);
	task_restart(&ctx, JOB_MTA_PROBE, NO_SUBJECT);
	end_job(JOB_MTA_PROBE, started[0], JOB_OK);
	assert_int_equal(task_get(&ctx, JOB_MTA_PROBE, NO_SUBJECT)->value_ms, 0);
	assert_int_equal(starts_after(0, JOB_MTA_PROBE), 1);
}

static void subject_without_work_stays_idle_until_wanted(void **state)
{
	(void)state;
	has_work = false;
	assert_int_equal(starts_after(0, JOB_QUEUE), 0);
	assert_int_equal(tasks_deadline(&ctx), NEVER_MS);
	has_work = true;
	task_want(&ctx, JOB_QUEUE, NO_SUBJECT);
	assert_int_equal(starts_after(0, JOB_QUEUE), 1);
	end_job(JOB_QUEUE, started[0], JOB_ERROR_FAILED);
	task_want(&ctx, JOB_QUEUE, NO_SUBJECT);
	assert_int_equal(starts_after(0, JOB_QUEUE), 0);
}

static void refresh_does_not_override_pause(void **state)
{
	(void)state;
	task_pause(&ctx, JOB_QUEUE, NO_SUBJECT, ctx.now.mono_ms + SECOND_MS);
	task_refresh(&ctx, JOB_QUEUE, NO_SUBJECT);
	assert_int_equal(starts_after(SECOND_MS - 1, JOB_QUEUE), 0);
	assert_int_equal(starts_after(1, JOB_QUEUE), 1);
}

static void an_owner_with_silent_servers_delays_only_itself(void **state)
{
	(void)state;
	add_subjects(JOB_MX_LOOKUP, 1, 1000);
	assert_int_equal(starts_after(0, JOB_MX_LOOKUP), job_types[JOB_MX_LOOKUP].task.jobs_max);
	assert_int_equal(starts_after(10 * SECOND_MS, JOB_MX_LOOKUP), 0);
	add_subjects(JOB_MX_LOOKUP, 2, 1);
	assert_int_equal(starts_after(0, JOB_MX_LOOKUP), 1);
}

static void full_lane_delays_only_its_own_jobs_by_one_second(void **state)
{
	(void)state;
	starts_after(0, JOB_FLUSH);
	for (uint8_t owner = 1; owner <= LANE_WORKERS + 4; owner++)
		add_subjects(JOB_HOME_PROBE, owner, 1);
	assert_int_equal(starts_after(0, JOB_HOME_PROBE), LANE_WORKERS);
	task_refresh(&ctx, JOB_ROUTE_MAPS, NO_SUBJECT);
	assert_int_equal(starts_after(0, JOB_ROUTE_MAPS), 1);
	assert_int_equal(starts_after(WORKER_HELD_MS - 1, JOB_HOME_PROBE), 0);
	assert_int_equal(starts_after(1, JOB_HOME_PROBE), 4);
}

static void keeps_last_value_after_failure(void **state)
{
	struct job_result result = {.type = JOB_HOST_LOOKUP, .host_lookup.address4 = luz.card.public4};
	const struct observation *seen = task_get(&ctx, JOB_HOST_LOOKUP, NO_SUBJECT);

	(void)state;
	starts_after(0, JOB_HOST_LOOKUP);
	assert_null(seen->value);
	result.id = started[0];
	tasks_on_result(&ctx, &result);
	starts_after(MINUTE_MS, JOB_HOST_LOOKUP);
	end_job(JOB_HOST_LOOKUP, started[0], JOB_ERROR_TIMEOUT);
	assert_int_equal(seen->failures, 1);
	assert_true(record_equal(job_types[JOB_HOST_LOOKUP].result.schema, seen->value, &result.host_lookup));
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
static void add_relay(const char *name, uint8_t owner, double share)
{
	task_add_subject(&ctx, JOB_RELAY_PROBE,
	        &(struct subject){text_bytes(name), (uint8_t[KEY16_SIZE]){owner}, share});
}

/* Makes the relays a, b and c due, and checks the order in which their probes start. */
static void assert_order(const char *expected)
{
	memset(order, 0, sizeof order);
	for (const char *name = "abc"; *name != '\0'; name++)
		task_refresh(&ctx, JOB_RELAY_PROBE, bytes_of(name, 1));
	starts_after(MINUTE_MS, JOB_RELAY_PROBE);
	assert_string_equal(order, expected);
}

/* Ends the three probes, the first after `first_ms` and the others immediately. */
static void end_probes(int64_t first_ms)
{
	end_job(JOB_RELAY_PROBE, started[1], JOB_OK);
	end_job(JOB_RELAY_PROBE, started[2], JOB_OK);
	ctx.now.mono_ms += first_ms;
	end_job(JOB_RELAY_PROBE, started[0], JOB_OK);
}

static void a_large_share_goes_first_unless_its_recent_jobs_were_slow(void **state)
{
	(void)state;
	add_relay("a", 1, 2);
	add_relay("b", 2, 7);
	add_relay("c", 3, 3);
	assert_order("bca");
	end_probes(4 * SECOND_MS);
	assert_order("cab");
	end_probes(0); /* b's duration decays to 3 s, then 2.25 s */
	assert_order("cba");
	end_probes(0);
	assert_order("bca");
}

static void equal_shares_run_longest_waiting_first(void **state)
{
	(void)state;
	add_relay("a", 3, 0);
	add_relay("b", 2, 0);
	add_relay("c", 1, 0);
	assert_order("abc");
	end_probes(0);
	task_schedule(&ctx, JOB_RELAY_PROBE, text_bytes("a"), ctx.now.mono_ms + 2);
	task_schedule(&ctx, JOB_RELAY_PROBE, text_bytes("b"), ctx.now.mono_ms + 1);
	starts_after(2, JOB_RELAY_PROBE);
	assert_string_equal(order, "abcba");
	end_probes(0);
	assert_order("cab");
}

static void restarts_stalled_job_up_to_job_limit(void **state)
{
	const struct bytes home = text_bytes("1-0");

	(void)state;
	add_subjects(JOB_HOME_PROBE, 1, 1);
	assert_true(task_is_busy(&ctx, JOB_HOME_PROBE));
	assert_int_equal(starts_after(0, JOB_HOME_PROBE), 1);
	for (unsigned jobs = 1; jobs <= job_types[JOB_HOME_PROBE].task.jobs_max; jobs++) {
		ctx.now.mono_ms += WORKER_HELD_MS - 1;
		task_restart_if_stalled(&ctx, JOB_HOME_PROBE, home);
		assert_int_equal(starts_after(1, JOB_HOME_PROBE), 0);
		task_restart_if_stalled(&ctx, JOB_HOME_PROBE, home);
		assert_int_equal(
		        starts_after(0, JOB_HOME_PROBE), jobs < job_types[JOB_HOME_PROBE].task.jobs_max);
	}
	assert_true(task_is_busy(&ctx, JOB_HOME_PROBE));
	end_job(JOB_HOME_PROBE, started[0], JOB_OK);
	assert_int_not_equal(task_get(&ctx, JOB_HOME_PROBE, home)->value_ms, 0);
	assert_int_equal(starts_after(0, JOB_HOME_PROBE), 1);
}

static void a_success_and_a_refresh_each_reset_the_back_off(void **state)
{
	(void)state;
	starts_after(0, JOB_QUEUE);
	for (unsigned round = 0; round < 3; round++) {
		end_job(JOB_QUEUE, started[0], JOB_ERROR_FAILED);
		task_want(&ctx, JOB_QUEUE, NO_SUBJECT);
		assert_false(task_is_busy(&ctx, JOB_QUEUE));
		assert_int_equal(starts_after(2 * SECOND_MS, JOB_QUEUE), 1);
		end_job(JOB_QUEUE, started[0], round == 0 ? JOB_OK : JOB_ERROR_FAILED);
		if (round > 0)
			task_refresh(&ctx, JOB_QUEUE, NO_SUBJECT);
		assert_int_equal(starts_after(MINUTE_MS, JOB_QUEUE), 1);
	}
}

UNIT_MAIN(TEST(keeps_last_value_after_failure), TEST(interval_starts_when_job_finishes),
        TEST(steady_interval_applies_until_local_or_friend_event), TEST(records_failures_and_backs_off),
        TEST(refresh_during_job_is_never_lost), TEST(a_check_waits_for_a_job_that_began_after_it),
        TEST(the_result_of_a_restarted_job_is_dropped), TEST(subject_without_work_stays_idle_until_wanted),
        TEST(refresh_does_not_override_pause), TEST(an_owner_with_silent_servers_delays_only_itself),
        TEST(full_lane_delays_only_its_own_jobs_by_one_second),
        TEST(a_large_share_goes_first_unless_its_recent_jobs_were_slow),
        TEST(equal_shares_run_longest_waiting_first), TEST(restarts_stalled_job_up_to_job_limit),
        TEST(a_success_and_a_refresh_each_reset_the_back_off))
