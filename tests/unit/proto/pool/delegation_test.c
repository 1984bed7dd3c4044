/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Two pools, A and B. Name server N is nsN.test at 198.51.100.N.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/pool/delegation.h"
#include "tests/unit/support/fixtures.h"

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

static bool prepare(struct core *core, struct bytes subject, struct job_request *request)
{
	(void)core;
	(void)subject;
	delegation_prepare(&ctx, request);
	return true;
}

static bool finish(struct core *core, const struct observation *seen, const struct job_result *result)
{
	(void)core;
	(void)seen;
	return delegation_on_result(&delegation, &ctx, result);
}

static int setup(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&rosa, 'r', "rosa");
	persons_befriend(&ana, &rosa);
	settings = settings_of(&ana);
	node_hooks[JOB_DELEGATION] = (struct task_hooks){prepare, finish};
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
		server->key_tag = (uint16_t)publisher->card.name[0];
}

/* Waits for the next lookup and completes it. Returns the delay until the following one, in ms. */
static int64_t lookup(enum job_error error)
{
	struct job_result result = {.error = error, .delegation = {pools, error == JOB_OK ? 2 : 0}};

	ctx.now.mono_ms = max_ms(ctx.now.mono_ms, tasks_deadline(&ctx));
	result.id = node_start_job(&ctx, JOB_DELEGATION);
	tasks_on_result(&ctx, &result);
	reset_answers();
	return tasks_deadline(&ctx) - ctx.now.mono_ms;
}

static void a_failed_lookup_changes_nothing(void **state)
{
	(void)state;
	add_server(pool_a, 1, &ana, 5);
	add_server(pool_b, 2, &rosa, 5);
	assert_int_equal(lookup(JOB_OK), 60000);

	*pool_a = (struct pool_answer){
	        .pool = "mx.a.test", .status = POOL_LOOKUP_FAILED, .reason = {.text = "timeout"}};
	add_server(pool_b, 3, &rosa, 5);
	assert_int_equal(lookup(JOB_OK), 5000);
	assert_string_equal(delegation.list[0].name, "ns1.test");
	assert_string_equal(delegation.list[1].name, "ns3.test");

	assert_int_equal(lookup(JOB_ERROR_TIMEOUT), 10000);
	assert_int_equal(delegation.count, 2);
	assert_int_equal(task_get(&ctx, JOB_DELEGATION, NO_SUBJECT)->failing_ms, ctx.now.mono_ms);

	lookup(JOB_OK);
	assert_true(delegation.count == 0 && delegation.is_undelegated &&
	            task_get(&ctx, JOB_DELEGATION, NO_SUBJECT)->failing_ms == 0);
}

static void a_failing_lookup_backs_off_to_a_minute(void **state)
{
	static const int64_t waits_ms[] = {5000, 10000, 20000, 40000, 60000, 60000};

	(void)state;
	for (size_t i = 0; i < sizeof waits_ms / sizeof *waits_ms; i++)
		assert_int_equal(lookup(JOB_ERROR_TIMEOUT), waits_ms[i]);
}

static void checks_resolver_even_without_pool(void **state)
{
	struct settings settings = settings_of(&ana);

	(void)state;
	settings.pool_count = 0;
	node_fini(&ctx, &members);
	node_init(&ctx, &members, &ana, &settings);
	assert_int_equal(lookup(JOB_OK), 60000);
	assert_false(delegation.is_undelegated);
	assert_int_equal(lookup(JOB_ERROR_FAILED), 5000);
}

/* SPEC 10.1 */
static void identifies_publisher_by_delegated_address_and_name(void **state)
{
	(void)state;
	add_server(pool_a, 1, NULL, 0);
	ana.card.public4 = rosa.card.public4 = servers[0][0].address;
	snprintf(servers[0][0].name, sizeof servers[0][0].name, "rosa-%.8s.test", key_text(rosa.key).text);
	assert_int_equal(lookup(JOB_OK), 15000);
	delegation_find_publishers(&delegation, &members);
	assert_int_equal(delegation.publisher_count, 0);
	assert_int_equal(person_send_card(&ana, 1, &members, &ctx), RESULT_OK);
	delegation_find_publishers(&delegation, &members);
	assert_memory_equal(delegation.list[0].key, ana.key, KEY_SIZE);
	assert_int_equal(person_send_card(&rosa, 1, &members, &ctx), RESULT_OK);
	delegation_find_publishers(&delegation, &members);
	assert_int_equal(delegation.publisher_count, 1);
	assert_memory_equal(delegation.publishers[0], rosa.key, KEY_SIZE);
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

static void counts_server_shared_by_two_pools_once(void **state)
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

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(a_failed_lookup_changes_nothing), CASE(a_failing_lookup_backs_off_to_a_minute),
        CASE(checks_resolver_even_without_pool), CASE(identifies_publisher_by_delegated_address_and_name),
        CASE(a_secondary_is_stale_from_when_it_first_lagged), CASE(counts_server_shared_by_two_pools_once))
