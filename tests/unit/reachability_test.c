/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * ana publishes, and probes. The friendships: ana - luz - paz, ana - rosa, and luz - eva, who is hostile.
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/pool/reachability.h"
#include "tests/unit/fixtures.h"

enum { SYBILS = 200, PROBE_TIMEOUT_MS = 60000 };

static struct person ana, luz, paz, rosa, eva;
static struct context ctx;
static struct members members;
static struct reachability reachability;
static struct delegation delegation;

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
	node_init(&ctx, &members, &ana, &settings);
	person_send_card(&ana, 1, &members, &ctx);
	for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
		person_send_card(others[i], 1, &members, &ctx);
	delegation = (struct delegation){.count = 0};
	return 0;
}

static int teardown(void **state)
{
	(void)state;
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
	return relay_is_reachable(&reachability, &ctx, &members, &delegation, entry(person), FAMILY_IPV4);
}

static void run(void)
{
	reachability_run(&reachability, &ctx, &members);
	assert_true(reachability_deadline(&reachability) > ctx.now.mono_ms);
}

/* Returns the id of the first probe of `person` that is in flight, or 0. */
static uint64_t probe_of(const struct person *person)
{
	for (unsigned i = 0; i < PROBES_MAX; i++) {
		if (reachability.probes[i].id != 0 &&
		        memcmp(reachability.probes[i].relay, person->key, KEY_SIZE) == 0)
			return reachability.probes[i].id;
	}
	return 0;
}

static void finish(uint64_t id, struct relay_probe_result outcome)
{
	assert_int_not_equal(id, 0);
	reachability_on_result(&reachability, &ctx, &members,
	        &(struct job_result){.type = JOB_RELAY_PROBE, .id = id, .relay_probe = outcome});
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

/* Discards the queued effects, and returns the latest request among them for a probe of `person`. */
static struct relay_probe_request request_for(const struct person *person)
{
	struct relay_probe_request request = {.host = ""};
	struct effect effect;

	while (context_effect_next(&ctx, &effect)) {
		if (effect.type == EFFECT_JOB &&
		        memcmp(effect.request->relay_probe.key, person->key, KEY_SIZE) == 0)
			request = effect.request->relay_probe;
		effect_fini(&effect);
	}
	assert_string_not_equal(request.host, "");
	return request;
}

static void invent_relays(void)
{
	struct person *sybils[SYBILS];

	for (unsigned i = 0; i < SYBILS; i++) {
		sybils[i] = person_invent(i);
		persons_befriend(&eva, sybils[i]);
	}
	person_send_card(&eva, 2, &members, &ctx);
	for (unsigned i = 0; i < SYBILS; i++) {
		assert_int_equal(person_send_card(sybils[i], 1, &members, &ctx), RESULT_OK);
		free(sybils[i]);
	}
}

/* Ends the probes of invented relays that were started at least `age_ms` ago. */
static void answer_sybils(enum relay_probe_status status, int64_t age_ms)
{
	for (unsigned i = 0; i < PROBES_MAX; i++) {
		const struct probe *probe = &reachability.probes[i];

		if (probe->id != 0 && members_find(&members, probe->relay)->distance == 3 &&
		        probe->started_ms + age_ms <= ctx.now.mono_ms)
			finish(probe->id, (struct relay_probe_result){.status = status});
	}
}

static void a_success_is_attested_for_five_minutes(void **state)
{
	(void)state;
	run();
	assert_true(reachability_is_busy(&reachability));
	answer(&paz, RELAY_PROBE_CONFIRMED);
	assert_true(is_reachable(&paz));
	assert_int_equal(reachability.attested_count, 1);
	assert_memory_equal(reachability.attested[0], entry(&paz)->attested[FAMILY_IPV4], ATTESTATION_SIZE);
	wait_ms(100000);
	assert_int_equal(reachability_deadline(&reachability), result_of(&paz)->reached_ms + PROBE_VALID_MS);
	wait_ms(PROBE_VALID_MS - 100000);
	assert_false(is_reachable(&paz));
	assert_int_equal(reachability.attested_count, 0);
}

static void only_a_change_of_status_is_logged(void **state)
{
	(void)state;
	run();
	answer(&paz, RELAY_PROBE_UNREACHABLE);
	assert_int_equal(reachability_deadline(&reachability), ctx.now.mono_ms + 15000);
	wait_ms(15000);
	answer(&paz, RELAY_PROBE_UNREACHABLE);
	reachability_refresh(&reachability);
	run();
	answer(&paz, RELAY_PROBE_CONFIRMED);
	assert_int_equal(count_events(&ctx, EVENT_PROBE_CHANGED), 2);
}

static void a_probe_in_flight_is_not_credited_to_a_new_address(void **state)
{
	uint64_t old_probe;

	(void)state;
	run();
	old_probe = probe_of(&paz);
	paz.card.public4.bytes[3] = 200;
	person_send_card(&paz, 2, &members, &ctx);
	finish(old_probe, (struct relay_probe_result){.status = RELAY_PROBE_CONFIRMED});
	assert_false(is_reachable(&paz));
	assert_int_equal(request_for(&paz).address.bytes[3], 200);

	answer(&paz, RELAY_PROBE_CONFIRMED);
	paz.card.public4.bytes[3] = 201;
	person_send_card(&paz, 3, &members, &ctx);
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
	assert_false(reachability_is_busy(&reachability));
	assert_int_equal(reachability.attested_count, 0);
}

static void attest(const struct person *publisher, const struct person *relay)
{
	struct beacon beacon = {.attested = bytes_of(entry(relay)->attested[FAMILY_IPV4], ATTESTATION_SIZE)};

	assert_int_equal(person_send_beacon(publisher, 1, &beacon, &members, &ctx), RESULT_OK);
}

/* SPEC 11.3 */
static void only_another_publisher_can_attest_a_relay(void **state)
{
	(void)state;
	run();
	answer(&paz, RELAY_PROBE_UNREACHABLE);
	attest(&paz, &paz);
	attest(&rosa, &paz);
	delegation = (struct delegation){.publishers = &paz.key, .publisher_count = 1};
	assert_false(is_reachable(&paz));
	delegation.publishers = &rosa.key;
	assert_true(is_reachable(&paz));
}

static void an_old_attestation_does_not_count(void **state)
{
	struct beacon beacon = {.key = rosa.key,
	        .seq = 1,
	        .attested = bytes_of(entry(&paz)->attested[FAMILY_IPV4], ATTESTATION_SIZE)};
	struct document_update update;
	uint8_t *document;
	size_t length;

	(void)state;
	delegation = (struct delegation){.publishers = &rosa.key, .publisher_count = 1};
	assert_int_equal(beacon_sign(&beacon, rosa.secret, &document, &length), RESULT_OK);
	documents_accept_beacon(&members, &ctx, bytes_of(document, length), PROBE_VALID_MS, &update);
	free(document);
	assert_true(member_has_beacon(entry(&rosa)));
	assert_false(is_reachable(&paz));
}

static void a_publisher_counts_as_reached_while_it_hears_no_other(void **state)
{
	(void)state;
	delegation = (struct delegation){.publishers = &rosa.key, .publisher_count = 1};
	attest(&rosa, &paz);
	assert_false(is_reachable(&ana));
	ctx.now.mono_ms += PROBE_VALID_MS;
	assert_true(is_reachable(&ana));
}

static bool is_self_reachable_after(int64_t duration_ms)
{
	ctx.now.mono_ms += duration_ms;
	reachability_follow_attestations(&reachability, &ctx, &members, &delegation);
	return is_reachable(&ana);
}

/* SPEC 11.3 */
static void a_publisher_gives_one_that_returns_time_to_probe_it(void **state)
{
	(void)state;
	delegation = (struct delegation){.publishers = &rosa.key, .publisher_count = 1};
	assert_true(is_self_reachable_after(0));
	assert_true(is_self_reachable_after(PROBE_VALID_MS));
	attest(&rosa, &paz);
	assert_true(is_self_reachable_after(0));
	assert_true(is_self_reachable_after(29000));
	assert_false(is_self_reachable_after(1000));
}

static void a_refresh_during_a_probe_starts_another(void **state)
{
	(void)state;
	run();
	reachability_refresh(&reachability);
	answer(&luz, RELAY_PROBE_UNREACHABLE);
	assert_int_not_equal(probe_of(&luz), 0);
}

static void invented_tarpits_keep_no_relay_from_being_probed(void **state)
{
	(void)state;
	invent_relays();
	for (unsigned step = 0; step < 360; step++) {
		wait_ms(10000);
		if (probe_of(&paz) != 0)
			answer(&paz, RELAY_PROBE_CONFIRMED);
		answer_sybils(RELAY_PROBE_UNREACHABLE, PROBE_TIMEOUT_MS);
		assert_true(is_reachable(&paz));
	}
}

static void invented_wrong_hosts_do_not_feign_interception(void **state)
{
	(void)state;
	invent_relays();
	run();
	answer(&paz, RELAY_PROBE_CONFIRMED);
	for (unsigned round = 0; round < 10; round++)
		answer_sybils(RELAY_PROBE_WRONG_HOST, 0);
	answer(&luz, RELAY_PROBE_WRONG_HOST);
	assert_false(reachability.is_intercepted);
}

static void invented_relays_do_not_hide_interception(void **state)
{
	(void)state;
	invent_relays();
	run();
	answer_sybils(RELAY_PROBE_INCONCLUSIVE, 0);
	answer(&luz, RELAY_PROBE_WRONG_HOST);
	assert_false(reachability.is_intercepted);
	answer(&paz, RELAY_PROBE_WRONG_HOST);
	assert_true(reachability.is_intercepted);
	assert_int_equal(count_events(&ctx, EVENT_INTERCEPTION_CHANGED), 1);
}

/* eva has the same provider as ana, so that connections to eva are not redirected. */
static void friends_outvote_one_relay_that_is_reached(void **state)
{
	(void)state;
	run();
	answer(&eva, RELAY_PROBE_CONFIRMED);
	answer(&luz, RELAY_PROBE_WRONG_HOST);
	answer(&rosa, RELAY_PROBE_WRONG_HOST);
	assert_true(reachability.is_intercepted);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(a_success_is_attested_for_five_minutes), CASE(only_a_change_of_status_is_logged),
        CASE(a_probe_in_flight_is_not_credited_to_a_new_address),
        CASE(other_members_probe_only_their_own_relays), CASE(only_another_publisher_can_attest_a_relay),
        CASE(an_old_attestation_does_not_count), CASE(a_publisher_counts_as_reached_while_it_hears_no_other),
        CASE(a_publisher_gives_one_that_returns_time_to_probe_it),
        CASE(a_refresh_during_a_probe_starts_another), CASE(invented_tarpits_keep_no_relay_from_being_probed),
        CASE(invented_wrong_hosts_do_not_feign_interception), CASE(invented_relays_do_not_hide_interception),
        CASE(friends_outvote_one_relay_that_is_reached))
