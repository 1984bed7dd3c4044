/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tests for the DNSSEC monitor and DS guard at ana. ana and bea are publishers, and cas is joining.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/pool/ds_guard.h"
#include "proto/pool/zone_record.h"
#include "tests/unit/support/fixtures.h"

enum { DS_TTL_S = 3600, NS_TTL_S = 7200, PEOPLE = 3 };

static struct person ana, bea, cas;
static struct person *const people[PEOPLE] = {&ana, &bea, &cas};
static uint8_t dnskeys[PEOPLE][DNSKEY_SIZE];
static struct context ctx;
static struct members members;
static struct name_server servers[PEOPLE];
static struct delegation delegation;
static struct dnssec_monitor monitor;
static struct zone_copy copies[PEOPLE];
static const char *pool;

/* The helpers below identify members by their initials. */
static unsigned index_of(char initial)
{
	return (unsigned)(initial - 'a');
}

static void delegate_to(const char *initials)
{
	delegation = (struct delegation){.list = servers, .seen_ms = 1};
	for (; *initials != '\0'; initials++) {
		const struct person *person = people[index_of(*initials)];
		struct name_server *server = &servers[delegation.count++];

		*server = (struct name_server){.address = person->card.public4, .is_authoritative = true};
		snprintf(server->pool, sizeof server->pool, "%s", pool);
		memcpy(server->key, person->key, KEY_SIZE);
	}
}

/* Makes every name server serve these keys. */
static void serve_keys(const char *initials)
{
	for (unsigned i = 0; i < PEOPLE; i++) {
		copies[i].key_count = 0;
		for (const char *initial = initials; *initial != '\0'; initial++)
			memcpy(copies[i].keys[copies[i].key_count++], dnskeys[index_of(*initial)],
			        DNSKEY_SIZE);
	}
}

/* Answers a lookup after `delay_s`, with the DS records of these people. */
static void look_up(int64_t delay_s, enum ds_status status, const char *initials)
{
	struct job_result result = {.pool_dnssec = {.status = status,
	                                    .ds_ttl_s = DS_TTL_S,
	                                    .ns_ttl_s = NS_TTL_S,
	                                    .copies = copies,
	                                    .copy_count = PEOPLE}};

	for (; *initials != '\0'; initials++)
		result.pool_dnssec.ds[result.pool_dnssec.ds_count++] =
		        ds_record_of(pool, dnskeys[index_of(*initials)]);
	ctx.now.mono_ms += delay_s * 1000;
	dnssec_monitor_run(&monitor, &ctx, &members, &delegation);
	dnssec_monitor_prepare(
	        &monitor, &ctx, &delegation, pool, &(struct job_request){.type = JOB_POOL_DNSSEC});
	dnssec_monitor_on_result(&monitor, &ctx, &members, &delegation, pool, &result);
}

/* Returns the initials of the members whose keys belong in the DNSKEY set. */
static const char *keys_in_zone(void)
{
	static char initials[PEOPLE + 1];
	size_t count = 0;

	for (unsigned i = 0; i < PEOPLE; i++) {
		if (pool_find_key(dnssec_monitor_get(&monitor, pool), dnskeys[i]) != NULL)
			initials[count++] = (char)('a' + i);
	}
	initials[count] = '\0';
	return initials;
}

static void assert_advice(enum guard_step step, unsigned record_count, bool may_add_own_ns)
{
	struct guard_advice advice =
	        ds_guard_advice(&(struct guard_view){&ctx, &members, &delegation, &monitor.pools[0]});

	assert_string_equal(guard_step_name(advice.step), guard_step_name(step));
	assert_int_equal(advice.record_count, record_count);
	assert_int_equal(advice.may_add_own_ns, may_add_own_ns);
}

static int setup(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&bea, 'b', "bea");
	person_init(&cas, 'c', "cas");
	persons_befriend(&ana, &bea);
	persons_befriend(&ana, &cas);
	settings = settings_of(&ana);
	settings.publish = true;
	node_init(&ctx, &members, &ana, &settings);
	pool = ctx.settings->pools[0].text;
	for (unsigned i = 0; i < PEOPLE; i++) {
		memset(dnskeys[i], (int)i + 1, DNSKEY_SIZE);
		people[i]->card.dnskey = bytes_of(dnskeys[i], DNSKEY_SIZE);
		assert_int_equal(person_send_card(people[i], 1, &members, &ctx), RESULT_OK);
		copies[i] = (struct zone_copy){.address = people[i]->card.public4, .status = SIGNATURE_VALID};
		memcpy(copies[i].signer, dnskeys[i], DNSKEY_SIZE);
		copies[i].expires_s = ctx.now.wall_ms / 1000 + ZONE_SIGNATURE_LIFETIME_S;
	}
	delegate_to("ab");
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	dnssec_monitor_fini(&monitor);
	node_fini(&ctx, &members);
	return 0;
}

/* SPEC 10.8 */
static void only_validated_ds_adds_or_removes_key(void **state)
{
	(void)state;
	serve_keys("abc");
	look_up(0, DS_NOT_VALIDATED, "abc");
	assert_string_equal(keys_in_zone(), "");
	look_up(0, DS_VALIDATED, "ab");
	assert_string_equal(keys_in_zone(), "ab");
	look_up(0, DS_NOT_VALIDATED, "ac");
	look_up(0, DS_UNKNOWN, "");
	assert_string_equal(keys_in_zone(), "ab");
	assert_true(monitor.pools[0].last_request.had_ds);
	look_up(0, DS_VALIDATED, "a");
	assert_string_equal(keys_in_zone(), "a");
}

/* Restarts the monitor from its last persisted record. */
static void restart(void)
{
	struct effect effect, last = {.type = EFFECT_PERSIST};

	while (context_effect_next(&ctx, &effect)) {
		effect_fini(effect.type == EFFECT_PERSIST ? &last : &effect);
		if (effect.type == EFFECT_PERSIST)
			last = effect;
	}
	dnssec_monitor_fini(&monitor);
	dnssec_monitor_restore(&monitor, bytes_of(last.data, last.length - 1));
	assert_string_equal(keys_in_zone(), "");
	dnssec_monitor_restore(&monitor, bytes_of(last.data, last.length));
	effect_fini(&last);
}

static void the_keys_are_remembered_across_a_restart(void **state)
{
	(void)state;
	look_up(0, DS_VALIDATED, "ab");
	restart();
	look_up(0, DS_UNKNOWN, "");
	assert_string_equal(keys_in_zone(), "ab");
}

/* bea used to be a publisher and cas never was. Both are running. */
static void distinguishes_removed_from_joining_publisher_after_restart(void **state)
{
	struct guard_view view = {&ctx, &members, &delegation, &monitor.pools[0]};

	(void)state;
	assert_int_equal(
	        person_send_beacon(&bea, 1, &(struct beacon){.draining = false}, &members, &ctx), RESULT_OK);
	assert_int_equal(
	        person_send_beacon(&cas, 1, &(struct beacon){.draining = false}, &members, &ctx), RESULT_OK);
	serve_keys("abc");
	look_up(0, DS_VALIDATED, "abc");
	delegate_to("a");
	restart();
	look_up(0, DS_VALIDATED, "abc");
	assert_int_equal(ds_guard_role(&view, pool_find_key(view.pool, dnskeys[1])), DS_UNUSED);
	assert_int_equal(ds_guard_role(&view, pool_find_key(view.pool, dnskeys[2])), DS_JOINING);
	assert_advice(STEP_WAIT_TO_REMOVE_DS, 0, false);
}

/* SPEC 10.9. The answers of bea's name server are forged, and the card of cas has the forger's key. */
static void only_our_own_ds_is_ever_offered(void **state)
{
	struct guard_view view = {&ctx, &members, &delegation, &monitor.pools[0]};
	struct ds_record own = ds_record_of(pool, dnskeys[0]);
	struct guard_advice advice;

	(void)state;
	memcpy(copies[1].signer, dnskeys[2], DNSKEY_SIZE);
	look_up(0, DS_VALIDATED, "");
	assert_advice(STEP_ENABLE_DNSSEC, 1, true);
	advice = ds_guard_advice(&view);
	assert_true(ds_record_equal(&advice.records[0].ds, &own));
	serve_keys("ab");
	look_up(0, DS_VALIDATED, "ab");
	assert_int_equal(ds_guard_advice(&view).step, STEP_ASK_FOR_DS);
	assert_int_equal(ds_guard_advice(&view).record_count, 0);
	look_up(0, DS_VALIDATED, "b");
	assert_advice(STEP_ADD_DS, 1, false);
	advice = ds_guard_advice(&view);
	assert_true(ds_record_equal(&advice.records[0].ds, &own));
}

static void no_ds_is_advised_unless_every_copy_is_good(void **state)
{
	(void)state;
	for (enum signature_status status = 0; status < SIGNATURE_VALID; status++) {
		copies[1].status = status;
		look_up(0, DS_VALIDATED, "");
		assert_advice(STEP_REPAIR_SERVERS, 0, true);
	}
	copies[1].status = SIGNATURE_VALID;
	look_up(0, DS_NOT_VALIDATED, "");
	assert_advice(STEP_LOOKUP_FAILED, 0, true);
	look_up(0, DS_VALIDATED, "");
	assert_advice(STEP_ENABLE_DNSSEC, 1, true);

	copies[0].signer[0]++; /* a forged answer */
	look_up(0, DS_VALIDATED, "");
	assert_advice(STEP_REPAIR_SERVERS, 0, true);
}

/* SPEC 10.9 */
static void a_new_ns_waits_for_the_other_servers_and_for_cached_ds_sets(void **state)
{
	(void)state;
	delegate_to("bc");
	serve_keys("bc");
	look_up(0, DS_NOT_VALIDATED, "bc");
	assert_advice(STEP_LOOKUP_FAILED, 0, false);
	look_up(0, DS_VALIDATED, "bc");
	assert_advice(STEP_ADD_DS, 1, false);
	look_up(0, DS_VALIDATED, "abc");
	look_up(DS_TTL_S, DS_VALIDATED, "abc");
	assert_advice(STEP_WAIT_TO_ADD_NS, 0, false);

	look_up(0, DS_VALIDATED, "bc");
	serve_keys("abc");
	look_up(0, DS_VALIDATED, "abc");
	look_up(DS_TTL_S - 1, DS_VALIDATED, "abc");
	assert_advice(STEP_WAIT_TO_ADD_NS, 0, false);
	look_up(1, DS_VALIDATED, "abc");
	assert_advice(STEP_ADD_NS, 0, true);
}

static void an_old_ds_waits_for_cached_ns_sets_and_stays_while_its_server_is_down(void **state)
{
	(void)state;
	serve_keys("ab");
	look_up(0, DS_VALIDATED, "ab");
	copies[1].status = SIGNATURE_NO_ANSWER;
	look_up(2 * NS_TTL_S, DS_VALIDATED, "ab");
	assert_advice(STEP_REPAIR_SERVERS, 0, true);

	copies[1].status = SIGNATURE_VALID;
	look_up(0, DS_VALIDATED, "ab");
	delegate_to("a");
	look_up(NS_TTL_S, DS_VALIDATED, "ab");
	assert_advice(STEP_WAIT_TO_REMOVE_DS, 0, true);
	look_up(ZONE_TTL_S, DS_VALIDATED, "ab");
	assert_advice(STEP_REMOVE_DS, 1, true);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(only_validated_ds_adds_or_removes_key), CASE(the_keys_are_remembered_across_a_restart),
        CASE(distinguishes_removed_from_joining_publisher_after_restart),
        CASE(only_our_own_ds_is_ever_offered), CASE(no_ds_is_advised_unless_every_copy_is_good),
        CASE(a_new_ns_waits_for_the_other_servers_and_for_cached_ds_sets),
        CASE(an_old_ds_waits_for_cached_ns_sets_and_stays_while_its_server_is_down))
