/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Two pools, A and B. Name server N is nsN.test at 198.51.100.N.
 */
#include "tests/unit/unit.h"

#include <stdio.h>

#include "proto/pool/delegation.h"
#include "tests/unit/fixtures.h"

static struct person ana, rosa;
static struct context ctx;
static struct members members;
static struct delegation delegation;

/* The result that the next lookup() delivers. */
static struct name_server_answer servers[2][4];
static struct pool_answer pools[2];
static struct pool_answer *const pool_a = &pools[0];
static struct pool_answer *const pool_b = &pools[1];

static void reset_answers(void)
{
	*pool_a = (struct pool_answer){
	        .pool = "mx.a.test", .status = POOL_NOT_DELEGATED, .servers = servers[0]};
	*pool_b = (struct pool_answer){
	        .pool = "mx.b.test", .status = POOL_NOT_DELEGATED, .servers = servers[1]};
}

static int setup(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&rosa, 'r', "rosa");
	settings = settings_of(&ana);
	node_init(&ctx, &members, &ana, &settings);
	reset_answers();
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	delegation_fini(&delegation);
	node_fini(&ctx, &members);
	return 0;
}

/* Adds name server `number` to the next answer. Without a `publisher` it is down. */
static void add_server(
        struct pool_answer *pool, uint8_t number, const struct person *publisher, uint32_t serial)
{
	struct name_server_answer *server = &pool->servers[pool->server_count++];

	pool->status = POOL_DELEGATED;
	*server = (struct name_server_answer){.address = {ADDRESS_V4_BYTES, {198, 51, 100, number}},
	        .is_authoritative = publisher != NULL,
	        .serial = serial};
	snprintf(server->name, sizeof server->name, "ns%u.test", number);
	if (publisher != NULL)
		memcpy(server->publisher, publisher->key, KEY_SIZE);
}

/* Waits for the next lookup, and ends it. Returns the time until the one after it, in ms. */
static int64_t lookup(enum job_error error)
{
	struct job_result result = {.error = error, .delegation = {pools, error == JOB_OK ? 2 : 0}};

	ctx.now.mono_ms = max_ms(ctx.now.mono_ms, delegation_deadline(&delegation, &ctx));
	delegation_run(&delegation, &ctx);
	assert_int_equal(delegation_deadline(&delegation, &ctx), NEVER_MS);
	result.id = delegation.job_id;
	delegation_on_result(&delegation, &ctx, &result);
	reset_answers();
	return delegation_deadline(&delegation, &ctx) - ctx.now.mono_ms;
}

static void a_failed_lookup_changes_nothing(void **state)
{
	(void)state;
	add_server(pool_a, 1, &ana, 5);
	add_server(pool_b, 2, &rosa, 5);
	assert_int_equal(lookup(JOB_OK), 60000);

	*pool_a =
	        (struct pool_answer){.pool = "mx.a.test", .status = POOL_LOOKUP_FAILED, .reason = "timeout"};
	add_server(pool_b, 3, &rosa, 5);
	assert_int_equal(lookup(JOB_OK), 5000);
	assert_string_equal(delegation.list[0].name, "ns1.test");
	assert_string_equal(delegation.list[1].name, "ns3.test");

	assert_int_equal(lookup(JOB_ERROR_TIMEOUT), 5000);
	assert_int_equal(delegation_publishers(&delegation).length, 2 * KEY_SIZE);
	assert_int_equal(delegation.resolver_down_ms, ctx.now.mono_ms);

	lookup(JOB_OK);
	assert_true(delegation.count == 0 && delegation.is_undelegated && delegation.resolver_down_ms == 0);
}

static void a_server_that_is_down_keeps_its_publisher_while_it_is_delegated(void **state)
{
	(void)state;
	add_server(pool_a, 1, &ana, 5);
	add_server(pool_a, 2, &rosa, 5);
	lookup(JOB_OK);
	add_server(pool_a, 1, &ana, 5);
	add_server(pool_a, 2, NULL, 0);
	assert_int_equal(lookup(JOB_OK), 15000);
	assert_int_equal(delegation.publisher_count, 2);
	add_server(pool_a, 1, &ana, 5);
	lookup(JOB_OK);
	assert_int_equal(delegation.publisher_count, 1);
}

static void a_secondary_is_stale_from_when_it_first_lagged(void **state)
{
	int64_t since_ms;

	(void)state;
	add_server(pool_a, 1, &ana, 0);
	add_server(pool_a, 2, &ana, UINT32_MAX); /* the serial has wrapped */
	add_server(pool_a, 3, &rosa, 3);
	lookup(JOB_OK);
	since_ms = ctx.now.mono_ms;
	assert_true(delegation.list[0].stale_ms == 0 && delegation.list[2].stale_ms == 0);
	add_server(pool_a, 1, &ana, 6);
	add_server(pool_a, 2, &ana, UINT32_MAX);
	lookup(JOB_OK);
	assert_int_equal(delegation.list[1].stale_ms, since_ms);
	add_server(pool_a, 1, &ana, 6);
	add_server(pool_a, 2, &ana, 6);
	lookup(JOB_OK);
	assert_int_equal(delegation.list[1].stale_ms, 0);
}

static void one_server_of_two_pools_has_one_address(void **state)
{
	(void)state;
	add_server(pool_a, 1, &ana, 5);
	add_server(pool_b, 1, &ana, 5);
	add_server(pool_b, 2, NULL, 0);
	servers[1][1].address.length = 0;
	lookup(JOB_OK);
	assert_int_equal(delegation.count, 3);
	assert_int_equal(delegation_address_count(&delegation), 1);
}

static void a_refresh_during_a_lookup_repeats_it(void **state)
{
	(void)state;
	for (uint8_t servers_found = 0; servers_found <= 1; servers_found++) {
		struct job_result result = {.delegation = {pools, servers_found}};

		add_server(pool_a, 1, &ana, 5);
		delegation_run(&delegation, &ctx);
		result.id = delegation.job_id;
		delegation_refresh(&delegation);
		delegation_on_result(&delegation, &ctx, &result);
		assert_true(delegation_deadline(&delegation, &ctx) <= ctx.now.mono_ms);
		reset_answers();
	}
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(a_failed_lookup_changes_nothing),
        CASE(a_server_that_is_down_keeps_its_publisher_while_it_is_delegated),
        CASE(a_secondary_is_stale_from_when_it_first_lagged), CASE(one_server_of_two_pools_has_one_address),
        CASE(a_refresh_during_a_lookup_repeats_it))
