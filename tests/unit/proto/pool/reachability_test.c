/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for probes by the publisher ana. Friendships: ana - luz - paz, ana - rosa, and luz - eva (hostile).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/membership/grace_period.h"
#include "proto/pool/reachability.h"
#include "tests/unit/support/fixtures.h"

enum { SYBILS = 200, PROBES_MAX = 64, PROBE_TIMEOUT_MS = 60000 };

static struct person ana, luz, paz, rosa, eva;
static struct context ctx;
static struct members members;
static struct reachability reachability;
static struct delegation delegation;

/* The probes in flight. Id 0: the slot is free. */
static struct probe {
	uint64_t id;
	struct relay_probe_request request;
	int64_t started_ms;
} probes[PROBES_MAX];
static unsigned changes_logged;
static unsigned mta_probes;
static unsigned fake_probes; /* probes started for fake relays */
static struct effect tenure; /* the latest record persisted for paz */

static bool prepare_probe(struct core *core, struct bytes subject, struct job_request *request)
{
	(void)core;
	return reachability_prepare(&reachability, &ctx, &members, subject, request);
}

static bool finish_probe(struct core *core, const struct observation *seen, const struct job_result *result)
{
	(void)core;
	reachability_on_result(&reachability, &ctx, &members, seen->subject, result);
	return true;
}

static int setup(void **state)
{
	static const struct domain_name domain = {"ana.test"};
	struct person *const others[] = {&luz, &paz, &rosa, &eva};
	struct settings settings;

	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	person_init(&paz, 'p', "paz");
	person_init(&rosa, 'r', "rosa");
	person_init(&eva, 'e', "eva");
	persons_befriend(&ana, &luz);
	persons_befriend(&ana, &rosa);
	persons_befriend(&luz, &paz);
	persons_befriend(&luz, &eva);
	person_select(&ana, &luz);
	settings = settings_of(&ana);
	settings.publish = true;
	settings.domains = &domain;
	settings.domain_count = 1;
	node_hooks[JOB_RELAY_PROBE] = (struct task_hooks){prepare_probe, finish_probe};
	memset(probes, 0, sizeof probes);
	changes_logged = fake_probes = 0;
	node_init(&ctx, &members, &ana, &settings);
	assert_int_equal(person_send_card(&ana, 1, &members, &ctx), RESULT_OK);
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		assert_int_equal(person_send_card(others[i], 1, &members, &ctx), RESULT_OK);
	delegation = (struct delegation){.count = 0};
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	effect_fini(&tenure);
	tenure = (struct effect){.data = NULL};
	reachability_fini(&reachability);
	node_fini(&ctx, &members);
	return 0;
}

static const struct member *entry(const struct person *person)
{
	return members_find(&members, person->key);
}

static const struct probe_result *result_of(const struct person *person)
{
	return reachability_get(&reachability, entry(person), FAMILY_IPV4);
}

static bool is_reachable(const struct person *person)
{
	return result_of(person)->reach == REACH_REACHED;
}

static struct probe *find_probe(uint64_t id)
{
	unsigned slot = 0;

	while (probes[slot].id != id)
		assert_true(++slot < PROBES_MAX);
	return &probes[slot];
}

static bool is_fake(const uint8_t key[KEY_SIZE])
{
	const struct person *const real[] = {&luz, &paz, &rosa, &eva};

	for (size_t i = 0; i < ARRAY_COUNT(real); i++) {
		if (memcmp(real[i]->key, key, KEY_SIZE) == 0)
			return false;
	}
	return true;
}

static bool is_tenure_of(const struct effect *effect, const struct person *person)
{
	char name[sizeof PERSIST_TENURE + KEY_TEXT_LENGTH];

	snprintf(name, sizeof name, PERSIST_TENURE "%s", key_text(person->key).text);
	return effect->type == EFFECT_PERSIST && strcmp(effect->name, name) == 0;
}

static void run(void)
{
	struct effect effect;

	reachability_run(&reachability, &ctx, &members);
	tasks_run(&ctx);
	assert_true(tasks_deadline(&ctx) > ctx.now.mono_ms);
	while (context_effect_next(&ctx, &effect)) {
		const struct event_record *record = (const void *)effect.data;

		if (effect_is_job(&effect, JOB_RELAY_PROBE)) {
			*find_probe(0) =
			        (struct probe){effect.id, effect.request->relay_probe, ctx.now.mono_ms};
			fake_probes += is_fake(effect.request->relay_probe.key);
		}
		if (effect_is_job(&effect, JOB_MTA_PROBE)) {
			mta_probes++;
			tasks_on_result(&ctx, &(struct job_result){.type = JOB_MTA_PROBE, .id = effect.id});
		}
		changes_logged += effect.type == EFFECT_LOG && record->code == EVENT_PROBE_CHANGED;
		if (is_tenure_of(&effect, &paz)) {
			effect_fini(&tenure);
			tenure = effect;
			continue;
		}
		effect_fini(&effect);
	}
}

/* Returns the id of the first probe of `person` that is in flight, or 0. */
static uint64_t probe_of(const struct person *person)
{
	for (unsigned i = 0; i < PROBES_MAX; i++) {
		if (probes[i].id != 0 && memcmp(probes[i].request.key, person->key, KEY_SIZE) == 0)
			return probes[i].id;
	}
	return 0;
}

static void finish(uint64_t id, struct relay_probe_result outcome)
{
	assert_int_not_equal(id, 0);
	find_probe(id)->id = 0;
	tasks_on_result(
	        &ctx, &(struct job_result){.type = JOB_RELAY_PROBE, .id = id, .relay_probe = outcome});
	run();
}

static void answer(const struct person *person, enum relay_probe_status status)
{
	finish(probe_of(person), (struct relay_probe_result){.status = status});
}

static void wait_ms(int64_t duration_ms)
{
	ctx.now.mono_ms += duration_ms;
	run();
}

/* Makes `attacker` introduce `count` fake relays, all at `target`, or at distinct addresses if it is NULL. */
static void add_fake_relays(struct person *attacker, unsigned count, const struct address *target)
{
	struct person *sybils[SYBILS];

	for (unsigned i = 0; i < count; i++) {
		sybils[i] = person_generate(i);
		if (target != NULL)
			sybils[i]->card.public4 = *target;
		persons_befriend(attacker, sybils[i]);
	}
	assert_int_equal(person_send_card(attacker, 2, &members, &ctx), RESULT_OK);
	for (unsigned i = 0; i < count; i++) {
		assert_int_equal(person_send_card(sybils[i], 1, &members, &ctx), RESULT_OK);
		free(sybils[i]);
	}
}

/* Completes the probes of fake relays that started at least `age_ms` ago. */
static void answer_sybils(enum relay_probe_status status, int64_t age_ms)
{
	for (unsigned i = 0; i < PROBES_MAX; i++) {
		const struct probe *probe = &probes[i];

		if (probe->id != 0 && is_fake(probe->request.key) &&
		        probe->started_ms + age_ms <= ctx.now.mono_ms)
			finish(probe->id, (struct relay_probe_result){.status = status});
	}
}

static void answer_after(int64_t duration_ms, const struct person *person, enum relay_probe_status status)
{
	wait_ms(duration_ms);
	answer(person, status);
}

/* SPEC 11.3 */
static void a_relay_is_silent_after_30_seconds_of_failures(void **state)
{
	(void)state;
	run();
	assert_int_equal(result_of(&paz)->reach, REACH_UNPROBED);
	answer(&paz, RELAY_PROBE_CONFIRMED);
	answer_after(100000, &paz, RELAY_PROBE_UNREACHABLE);
	answer_after(15000, &paz, RELAY_PROBE_INCONCLUSIVE);
	assert_true(is_reachable(&paz));
	assert_int_equal(reachability.reached_count, 1);
	assert_memory_equal(
	        reachability.reached[0], entry(&paz)->reached_entries[FAMILY_IPV4], REACHED_ENTRY_SIZE);
	answer_after(19000, &paz, RELAY_PROBE_UNREACHABLE);
	assert_int_equal(result_of(&paz)->reach, REACH_SILENT);
	assert_int_equal(reachability.reached_count, 0);
}

static void success_resets_failure_timer(void **state)
{
	(void)state;
	answer_after(0, &paz, RELAY_PROBE_CONFIRMED);
	answer_after(100000, &paz, RELAY_PROBE_UNREACHABLE);
	answer_after(15000, &paz, RELAY_PROBE_CONFIRMED);
	answer_after(100000, &paz, RELAY_PROBE_UNREACHABLE);
	assert_true(is_reachable(&paz));
}

static void a_dynamic_address_is_silent_after_one_failure(void **state)
{
	(void)state;
	paz.card.has_dynamic_address = true;
	assert_int_equal(person_send_card(&paz, 2, &members, &ctx), RESULT_OK);
	answer_after(0, &paz, RELAY_PROBE_CONFIRMED);
	answer_after(45000, &paz, RELAY_PROBE_UNREACHABLE);
	assert_int_equal(result_of(&paz)->reach, REACH_SILENT);
}

static void wrong_host_applies_immediately_until_next_success(void **state)
{
	(void)state;
	answer_after(0, &paz, RELAY_PROBE_CONFIRMED);
	answer_after(100000, &paz, RELAY_PROBE_WRONG_HOST);
	assert_int_equal(result_of(&paz)->reach, REACH_WRONG_HOST);
	answer_after(100000, &paz, RELAY_PROBE_UNREACHABLE);
	assert_int_equal(result_of(&paz)->reach, REACH_WRONG_HOST);
	answer_after(100000, &paz, RELAY_PROBE_CONFIRMED);
	assert_true(is_reachable(&paz));
}

static void all_failed_requires_a_failure_and_no_success(void **state)
{
	(void)state;
	run();
	assert_false(reachability_all_failed(&reachability));
	answer(&luz, RELAY_PROBE_WRONG_HOST);
	assert_true(reachability_all_failed(&reachability));
	answer(&paz, RELAY_PROBE_CONFIRMED);
	assert_false(reachability_all_failed(&reachability));
}

static void only_a_change_of_status_is_logged(void **state)
{
	(void)state;
	run();
	answer(&paz, RELAY_PROBE_UNREACHABLE);
	assert_int_equal(tasks_deadline(&ctx), ctx.now.mono_ms + 15000);
	wait_ms(15000);
	answer(&paz, RELAY_PROBE_UNREACHABLE);
	reachability_refresh(&reachability, &ctx);
	run();
	answer(&paz, RELAY_PROBE_CONFIRMED);
	assert_int_equal(changes_logged, 2);
}

static void a_probe_in_flight_is_not_credited_to_a_new_address(void **state)
{
	uint64_t old_probe;

	(void)state;
	run();
	old_probe = probe_of(&paz);
	paz.card.public4.bytes[3] = 200;
	assert_int_equal(person_send_card(&paz, 2, &members, &ctx), RESULT_OK);
	finish(old_probe, (struct relay_probe_result){.status = RELAY_PROBE_CONFIRMED});
	assert_false(is_reachable(&paz));
	assert_int_equal(find_probe(probe_of(&paz))->request.address.bytes[3], 200);

	answer(&paz, RELAY_PROBE_CONFIRMED);
	paz.card.public4.bytes[3] = 201;
	assert_int_equal(person_send_card(&paz, 3, &members, &ctx), RESULT_OK);
	assert_false(is_reachable(&paz));
}

static void other_members_probe_only_their_own_relays(void **state)
{
	(void)state;
	ctx.settings->publish = false;
	run();
	assert_int_equal(reachability.target_count, 1);
	answer(&luz, RELAY_PROBE_CONFIRMED);
	assert_true(reachability.has_probed_all);
	assert_false(task_is_busy(&ctx, JOB_RELAY_PROBE));
	assert_int_equal(reachability.reached_count, 1);

	luz.card.pools = text_bytes("mx.libre.test\n");
	assert_int_equal(person_send_card(&luz, 2, &members, &ctx), RESULT_OK);
	reachability.has_new_result = true;
	run();
	assert_int_equal(reachability.reached_count, 1); /* her pool may have no publisher yet */
}

/* SPEC 11.3 */
static void a_probe_through_a_tunnel_is_neither_proof_nor_failure(void **state)
{
	(void)state;
	ctx.settings->publish = false;
	answer_after(0, &luz, RELAY_PROBE_INTERNAL);
	assert_false(probe_result_is_verified(result_of(&luz)));
	assert_int_equal(reachability.reached_count, 0);
	assert_false(reachability_all_failed(&reachability));
	assert_false(reachability_shows_unreachable(&reachability, entry(&luz)));

	reachability_refresh(&reachability, &ctx);
	answer_after(100000, &luz, RELAY_PROBE_CONFIRMED);
	assert_int_equal(reachability.reached_count, 1);
}

/* SPEC 11.3 */
static void a_publisher_keeps_a_relay_on_its_own_lan(void **state)
{
	(void)state;
	answer_after(0, &paz, RELAY_PROBE_INTERNAL);
	answer_after(100000, &paz, RELAY_PROBE_INTERNAL);
	assert_int_equal(result_of(&paz)->reach, REACH_REACHED);
	assert_int_equal(reachability.reached_count, 1);
}

/* SPEC 11.3 */
static void our_own_server_is_a_wrong_host_only_for_a_publisher(void **state)
{
	(void)state;
	answer_after(0, &paz, RELAY_PROBE_OWN_SERVER);
	assert_int_equal(result_of(&paz)->reach, REACH_WRONG_HOST);
	ctx.settings->publish = false;
	answer(&luz, RELAY_PROBE_WRONG_HOST);
	answer_after(15000, &luz, RELAY_PROBE_OWN_SERVER);
	assert_int_equal(result_of(&luz)->reach, REACH_SILENT);
}

static void report_reachable(const struct person *publisher, const struct person *relay)
{
	struct beacon beacon = {
	        .reached = bytes_of(entry(relay)->reached_entries[FAMILY_IPV4], REACHED_ENTRY_SIZE)};

	assert_int_equal(person_send_beacon(publisher, 1, &beacon, &members, &ctx), RESULT_OK);
}

/* SPEC 11.3 */
static void publisher_report_lasts_five_minutes_and_is_not_a_probe(void **state)
{
	(void)state;
	run();
	answer(&paz, RELAY_PROBE_UNREACHABLE);
	report_reachable(&paz, &paz);
	report_reachable(&rosa, &paz);
	delegation = (struct delegation){.publishers = &paz.key, .publisher_count = 1};
	assert_false(relay_is_reported_reachable(&ctx, &members, &delegation, entry(&paz)));
	delegation.publishers = &rosa.key;
	assert_true(relay_is_reported_reachable(&ctx, &members, &delegation, entry(&paz)));
	assert_false(is_reachable(&paz));
	ctx.now.mono_ms += PROBE_VALID_MS;
	assert_false(relay_is_reported_reachable(&ctx, &members, &delegation, entry(&paz)));
}

static void a_refresh_during_a_probe_starts_another(void **state)
{
	(void)state;
	run();
	reachability_refresh(&reachability, &ctx);
	answer(&luz, RELAY_PROBE_UNREACHABLE);
	assert_int_not_equal(probe_of(&luz), 0);
}

static void fake_tarpits_do_not_starve_real_relays(void **state)
{
	(void)state;
	add_fake_relays(&eva, SYBILS, NULL);
	for (unsigned step = 0; step < 360; step++) {
		wait_ms(10000);
		if (probe_of(&paz) != 0)
			answer(&paz, RELAY_PROBE_CONFIRMED);
		answer_sybils(RELAY_PROBE_UNREACHABLE, PROBE_TIMEOUT_MS);
		assert_true(result_of(&paz)->probed_ms > ctx.now.mono_ms - 100000 - PROBE_TIMEOUT_MS);
	}
}

static void slow_fake_relays_do_not_delay_other_jobs(void **state)
{
	(void)state;
	run();
	answer(&rosa, RELAY_PROBE_CONFIRMED);
	add_fake_relays(&eva, SYBILS, NULL);
	for (unsigned second = 0; second < 10; second++)
		wait_ms(1000);
	assert_in_range(find_probe(0) - probes, 30, 40);

	mta_probes = 0;
	task_refresh(&ctx, JOB_MTA_PROBE, NO_SUBJECT);
	reachability_refresh(&reachability, &ctx);
	run();
	assert_int_equal(mta_probes, 1);
	assert_int_not_equal(probe_of(&rosa), 0);
}

static const struct address victim = {ADDRESS_V4_BYTES, {198, 51, 100, 250}};

/* Advances `seconds`. Real relays answer immediately, and fake ones with `status` after `delay_ms`. */
static void pass_seconds(unsigned seconds, enum relay_probe_status status, int64_t delay_ms)
{
	const struct person *const real[] = {&luz, &paz, &rosa, &eva};

	while (seconds-- > 0) {
		wait_ms(1000);
		for (size_t i = 0; i < ARRAY_COUNT(real); i++) {
			if (probe_of(real[i]) != 0)
				answer(real[i], RELAY_PROBE_CONFIRMED);
		}
		answer_sybils(status, delay_ms);
	}
}

/* luz introduces the fake relays, so they have the same share as paz, who starts relaying later. */
static void assert_new_relay_is_probed(unsigned count, enum relay_probe_status status, int64_t delay_ms)
{
	paz.card.relays = false;
	assert_int_equal(person_send_card(&paz, 2, &members, &ctx), RESULT_OK);
	add_fake_relays(&luz, count, NULL);
	pass_seconds(400, status, delay_ms);
	paz.card.relays = true;
	assert_int_equal(person_send_card(&paz, 3, &members, &ctx), RESULT_OK);
	pass_seconds(30, status, delay_ms);
	assert_true(is_reachable(&paz));
}

static void probes_new_relay_before_slow_fakes(void **state)
{
	(void)state;
	assert_new_relay_is_probed(70, RELAY_PROBE_INCONCLUSIVE, 29000);
}

static void probes_new_relay_before_fast_failing_fakes(void **state)
{
	(void)state;
	assert_new_relay_is_probed(100, RELAY_PROBE_WRONG_HOST, 0);
}

static void probes_new_relay_before_slow_succeeding_fakes(void **state)
{
	(void)state;
	assert_new_relay_is_probed(SYBILS, RELAY_PROBE_CONFIRMED, 29000);
}

/* SPEC 11.3 */
static void limits_fakes_to_four_probes_per_minute_per_address(void **state)
{
	(void)state;
	add_fake_relays(&eva, 100, &victim);
	pass_seconds(60, RELAY_PROBE_WRONG_HOST, 0);
	assert_int_equal(fake_probes, 4 + 3);
	pass_seconds(120, RELAY_PROBE_WRONG_HOST, 0);
	assert_int_equal(fake_probes, 4 + 3 + 8);
}

static void limits_sponsor_to_30_failed_probes_per_minute(void **state)
{
	(void)state;
	add_fake_relays(&eva, 100, NULL);
	pass_seconds(60, RELAY_PROBE_WRONG_HOST, 0);
	assert_in_range(fake_probes, 32 + 28, 32 + 30);
	fake_probes = 0;
	pass_seconds(60, RELAY_PROBE_WRONG_HOST, 0);
	assert_int_equal(fake_probes, 30);
}

static void relays_that_answer_are_not_limited(void **state)
{
	(void)state;
	add_fake_relays(&eva, SYBILS, NULL);
	pass_seconds(30, RELAY_PROBE_CONFIRMED, 0);
	assert_int_equal(fake_probes, SYBILS);
	pass_seconds(100, RELAY_PROBE_WRONG_HOST, 5000); /* each gets one more probe outside the budget */
	assert_true(fake_probes > SYBILS + 100);
}

static void each_sponsor_and_each_family_has_its_own_budget(void **state)
{
	const struct address other = {ADDRESS_V4_BYTES, {198, 51, 100, 251}};
	const struct address ipv6 = {ADDRESS_V6_BYTES, {0x20, 0x01, 0x0d, 0xb8}};
	struct probe_budget budget = {.count = 0};

	(void)state;
	for (unsigned i = 0; i < 32; i++)
		probe_budget_charge(&budget, luz.key, &victim, 1000);
	assert_int_equal(probe_budget_ready_ms(&budget, luz.key, &other), 3000);
	assert_true(probe_budget_ready_ms(&budget, luz.key, &ipv6) <= 1000);
	assert_true(probe_budget_ready_ms(&budget, rosa.key, &victim) <= 1000);
	probe_budget_charge(&budget, rosa.key, &victim, 1000000);
	assert_int_equal(budget.count, 2); /* luz's accounts are paid off */
	probe_budget_fini(&budget);
}

static void block(const struct person *person)
{
	struct settings settings = *ctx.settings, *before = ctx.settings;
	struct blocked blocked = {.since_s = 0};

	memcpy(blocked.key, person->key, KEY_SIZE);
	settings.blocked = &blocked;
	settings.blocked_count = 1;
	ctx.settings = settings_copy(&settings);
	settings_destroy(before);
	members_invalidate(&members);
	trust_graph_run(&members, &ctx);
}

static void blocking_stops_probes_of_unreached_addresses(void **state)
{
	(void)state;
	add_fake_relays(&eva, 100, &victim);
	pass_seconds(20, RELAY_PROBE_WRONG_HOST, 0);
	block(&luz);
	fake_probes = 0;
	pass_seconds(300, RELAY_PROBE_WRONG_HOST, 0);
	assert_int_equal(fake_probes, 0);
	assert_true(entry(&paz)->in_grace_period && is_reachable(&paz));
	assert_true(result_of(&paz)->probed_ms >= ctx.now.mono_ms - 101000);

	paz.card.public4 = victim; /* nor does a new address help */
	assert_int_equal(person_send_card(&paz, 2, &members, &ctx), RESULT_OK);
	wait_ms(300000);
	assert_int_equal(probe_of(&paz), 0);
}

static void reached_address_survives_restart(void **state)
{
	struct member *member = members_find(&members, paz.key);

	(void)state;
	answer_after(0, &paz, RELAY_PROBE_CONFIRMED);
	member->reached_at[FAMILY_IPV4] = victim;
	grace_period_restore(&members, bytes_of(tenure.data, tenure.length));
	assert_int_equal(address_compare(&member->reached_at[FAMILY_IPV4], &paz.card.public4), 0);
	assert_int_equal(member->reached_at[FAMILY_IPV6].length, 0);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
/* Ends the probe of luz and returns the seconds until the next begins. */
static unsigned pause_after(enum job_error error, enum relay_probe_status status)
{
	struct job_result result = {
	        .id = probe_of(&luz), .error = error, .relay_probe = {status, {.text = "why"}}};
	unsigned seconds = 0;

	find_probe(result.id)->id = 0;
	tasks_on_result(&ctx, &result);
	for (run(); probe_of(&luz) == 0 && seconds < 200; seconds++) {
		ctx.now.mono_ms += 1000;
		run();
	}
	return seconds;
}

static void backs_off_on_failure_and_probes_dynamic_address_more_often(void **state)
{
	uint64_t generation;

	(void)state;
	run();
	assert_int_equal(pause_after(JOB_OK, RELAY_PROBE_CONFIRMED), 100);
	generation = reachability.generation;
	assert_int_equal(pause_after(JOB_ERROR_TIMEOUT, RELAY_PROBE_CONFIRMED), 15);
	assert_int_equal(pause_after(JOB_OK, RELAY_PROBE_UNREACHABLE), 19);
	assert_true(reachability.generation == generation && reason_is_set(&result_of(&luz)->reason));
	assert_int_equal(pause_after(JOB_OK, RELAY_PROBE_UNREACHABLE), 24);
	assert_true(reachability.generation == generation + 1 && result_of(&luz)->pool_index == 3);
	luz.card.has_dynamic_address = true;
	luz.card.public4.bytes[3]++;
	assert_int_equal(person_send_card(&luz, 2, &members, &ctx), RESULT_OK);
	pause_after(JOB_OK, RELAY_PROBE_UNREACHABLE);
	assert_int_equal(reachability.generation, generation + 2);
	assert_int_equal(pause_after(JOB_OK, RELAY_PROBE_CONFIRMED), 45);
	assert_false(reachability.has_probed_all);
}

UNIT_MAIN(CASE(a_relay_is_silent_after_30_seconds_of_failures), CASE(success_resets_failure_timer),
        CASE(probes_new_relay_before_slow_fakes), CASE(probes_new_relay_before_fast_failing_fakes),
        CASE(probes_new_relay_before_slow_succeeding_fakes),
        CASE(limits_fakes_to_four_probes_per_minute_per_address),
        CASE(limits_sponsor_to_30_failed_probes_per_minute), CASE(relays_that_answer_are_not_limited),
        CASE(each_sponsor_and_each_family_has_its_own_budget),
        CASE(blocking_stops_probes_of_unreached_addresses), CASE(reached_address_survives_restart),
        CASE(a_dynamic_address_is_silent_after_one_failure),
        CASE(wrong_host_applies_immediately_until_next_success),
        CASE(all_failed_requires_a_failure_and_no_success), CASE(only_a_change_of_status_is_logged),
        CASE(a_probe_in_flight_is_not_credited_to_a_new_address),
        CASE(other_members_probe_only_their_own_relays),
        CASE(a_probe_through_a_tunnel_is_neither_proof_nor_failure),
        CASE(a_publisher_keeps_a_relay_on_its_own_lan),
        CASE(our_own_server_is_a_wrong_host_only_for_a_publisher),
        CASE(publisher_report_lasts_five_minutes_and_is_not_a_probe),
        CASE(a_refresh_during_a_probe_starts_another), CASE(slow_fake_relays_do_not_delay_other_jobs),
        CASE(fake_tarpits_do_not_starve_real_relays),
        CASE(backs_off_on_failure_and_probes_dynamic_address_more_often))
