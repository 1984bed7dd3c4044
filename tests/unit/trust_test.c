/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Whose word counts for what. ana is luz's friend, and has brought paz.
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "agent/report/remarks.h"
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

static void nobody_vouches_for_her_own_server(void **state)
{
	const struct member *relay = members_find(&members, ana.key);
	struct beacon beacon = {.mail_up = true, .attested = bytes_of(relay->attested[0], ATTESTATION_SIZE)};
	struct delegation delegation = {.publishers = &ana.key, .publisher_count = 1};

	(void)state;
	assert_int_equal(person_beacon(&ana, 1, &beacon, &members, &ctx), RESULT_OK);
	assert_false(relay_is_reachable(&ctx, &members, &delegation, relay, 0));
	delegation.publishers = &paz.key;
	assert_false(relay_is_reachable(&ctx, &members, &delegation, relay, 0));
	assert_int_equal(person_beacon(&paz, 1, &beacon, &members, &ctx), RESULT_OK);
	assert_true(relay_is_reachable(&ctx, &members, &delegation, relay, 0));
}

static void who_publishes_alone_vouches_for_herself(void **state)
{
	uint8_t keys[2][KEY_SIZE];
	struct beacon beacon = {.mail_up = true};
	struct delegation delegation = {.publishers = keys, .publisher_count = 2};

	(void)state;
	memcpy(keys[0], luz.key, KEY_SIZE);
	memcpy(keys[1], ana.key, KEY_SIZE);
	ctx.settings->publish = true;
	assert_int_equal(person_tell(&luz, 1, &members, &ctx), RESULT_OK);
	assert_int_equal(person_beacon(&ana, 1, &beacon, &members, &ctx), RESULT_OK);
	assert_false(relay_is_reachable(&ctx, &members, &delegation, members.self, 0));
	ctx.now.mono_ms += PROBE_VALID_MS; /* the other one is away */
	assert_true(relay_is_reachable(&ctx, &members, &delegation, members.self, 0));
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
	struct agent agent = {.core = &core};
	char key[2 * PIN_SIZE + 1] = "", said[200] = "";
	struct request request = {.words = {"let-out", key, "ana@Ana.test"}, .count = 3};
	FILE *out = fmemopen(said, sizeof said, "w");

	memcpy(route.member, ana.key, KEY_SIZE);
	for (unsigned i = 0; i < PIN_SIZE; i++)
		strcat(key, byte);
	report_let_out(&agent, &request, out);
	fclose(out);
	assert_string_equal(said, answer);
}

static void only_friends_write_out(void **state)
{
	(void)state;
	expect_way_out("01", ROUTE_ACTIVE, "OK\n");
	expect_way_out("01", ROUTE_EXPIRED, "DEFER the MX of the sender's domain doesn't name this friend\n");
	expect_way_out("10", ROUTE_ACTIVE, "DEFER no friend shows this TLS key\n"); /* paz: the 16th letter */
}

static const char *members_as(const char *form, const char *letters)
{
	static char said[8000];
	struct core core = {.ctx = ctx, .members = members};
	struct agent agent = {.core = &core};
	struct request request = {.words = {"members", form, letters}, .count = 3};
	FILE *out = fmemopen(said, sizeof said, "w");

	assert_true(report_members(&agent, &request, out));
	fclose(out);
	return said;
}

static void members_show_who_brings_mail(void **state)
{
	(void)state;
	snprintf(ana.domains, sizeof ana.domains, "ana.test\n");
	person_serve(&luz, &ana);
	assert_int_equal(person_tell(&ana, 2, &members, &ctx), RESULT_OK);
	assert_int_equal(person_tell(&luz, 1, &members, &ctx), RESULT_OK);
	assert_non_null(strstr(
	        members_as("list", "10.66.0.11 9 10.66.0.1 31 10.66.0.16 10 "), "31  76 %  not connected"));
	assert_null(strstr(members_as("list", ""), "%"));
	assert_non_null(strstr(members_as("list", ""), "Your line may be missing there"));
	assert_non_null(strstr(members_as("page", ""), "<path"));
}

/* paz calls herself like ana. luz reads what to type against paz. */
static void what_is_to_be_typed_hits_nobody_else(void **state)
{
	static struct remark remarks[32];
	struct core core;
	struct agent agent = {.core = &core};
	struct member *relay = members_find(&members, paz.key);
	bool is_told = false;

	(void)state;
	snprintf(paz.card.name, sizeof paz.card.name, "%s", settings_friend(ctx.settings, ana.key)->name);
	assert_int_equal(person_tell(&paz, 2, &members, &ctx), RESULT_OK);
	person_choose(&luz, &paz);
	assert_int_equal(person_tell(&luz, 1, &members, &ctx), RESULT_OK);
	relay->found[0].refused_ms = 1;
	relay->found[0].mail_ms = ctx.now.mono_ms;
	core = (struct core){.ctx = ctx, .members = members};
	for (unsigned i = remarks_collect(&agent, remarks, 32); i-- > 0;) {
		const char *deny = strstr(remarks[i].remedy, "meshctl deny ");

		is_told |= deny != NULL;
		assert_true(deny == NULL || strstr(deny, key_text(paz.key).text) != NULL);
	}
	assert_true(is_told);
}

static void a_word_for_two_members_means_nobody(void **state)
{
	struct friend friends[] = {ctx.settings->friends[0]};
	struct settings settings = *ctx.settings;
	struct core core = {.ctx = ctx, .members = members};
	struct agent agent = {.core = &core};
	char word[KEY_SHORT_LENGTH + 1], said[200];
	struct request request = {.words = {"find", word}, .count = 2};
	FILE *out = fmemopen(said, sizeof said, "w");

	(void)state;
	memcpy(word, key_short_text(paz.key).text, sizeof word);
	assert_true(report_find(&agent, &request, out));
	/* ana is called so here. */
	memcpy(friends->name, word, sizeof word);
	settings.friends = friends;
	core.ctx.settings = &settings;
	assert_false(report_find(&agent, &request, out));
	fclose(out);
}

#define EACH(test) cmocka_unit_test_setup_teardown(test, begin, end)
UNIT_MAIN(EACH(nobody_vouches_for_her_own_server), EACH(who_publishes_alone_vouches_for_herself),
        EACH(a_home_without_a_tls_key_gets_nothing), EACH(only_friends_write_out),
        EACH(members_show_who_brings_mail), EACH(what_is_to_be_typed_hits_nobody_else),
        EACH(a_word_for_two_members_means_nobody))
