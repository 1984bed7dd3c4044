/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Whose word counts for what. ana is luz's friend, and has brought paz.
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "agent/control/policy.h"
#include "proto/core_state.h"
#include "tests/unit/fixtures.h"

static struct person luz, ana, paz;
static struct context ctx;
static struct members members;

static int begin(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&luz, 'l', "luz");
	person_init(&ana, 'a', "ana");
	person_init(&paz, 'p', "paz");
	persons_befriend(&luz, &ana);
	persons_befriend(&ana, &paz);
	person_choose(&ana, &luz);
	settings = settings_of(&luz);
	settings.relay = true;
	settings.outbound_limit = 10;
	node_begin(&ctx, &members, &luz, &settings);
	assert_int_equal(person_tell(&ana, 1, &members, &ctx), RESULT_OK);
	assert_int_equal(person_tell(&paz, 1, &members, &ctx), RESULT_OK);
	return 0;
}

static int end(void **state)
{
	(void)state;
	node_end(&ctx, &members);
	return 0;
}

static void a_home_without_a_tls_key_gets_nothing(void **state)
{
	struct mta_monitor server = {.is_known = true};

	(void)state;
	assert_int_equal(
	        route_policy_check_member(&ctx, &server, members_find(&members, ana.key)), ACCEPT_OK);
	members_find(&members, ana.key)->card.home.pin_count = 0;
	assert_int_equal(
	        route_policy_check_member(&ctx, &server, members_find(&members, ana.key)), ACCEPT_NO_HOME);
}

/* What a mail server hears that asks about a letter from who shows this TLS key: a byte, 32 times. */
static void expect_way_out(const char *byte, enum route_state state, const char *answer)
{
	struct route route = {.domain = (char[]){"ana.test"}, .state = state};
	struct core core = {.ctx = ctx, .members = members, .routes = {.list = &route, .count = 1}};
	char key[2 * PIN_SIZE + 1] = "";
	const char *refusal;

	memcpy(route.member, ana.key, KEY_SIZE);
	for (unsigned i = 0; i < PIN_SIZE; i++)
		strcat(key, byte);
	refusal = policy_refusal(&core, key, "ana@Ana.test");
	assert_string_equal(refusal != NULL ? refusal : "permit", answer);
}

static void only_friends_write_out(void **state)
{
	(void)state;
	expect_way_out("01", ROUTE_ACTIVE, "permit");
	expect_way_out("01", ROUTE_EXPIRED, "foreign_sender");
	expect_way_out("10", ROUTE_ACTIVE, "unknown_key"); /* paz: the 16th letter */
}

#define EACH(test) cmocka_unit_test_setup_teardown(test, begin, end)
UNIT_MAIN(EACH(a_home_without_a_tls_key_gets_nothing), EACH(only_friends_write_out))
