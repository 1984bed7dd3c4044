/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * ana relays for luz and paz, who send her lists of their recipients.
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/relay/relay_status.h"
#include "tests/unit/fixtures.h"

enum { DOMAINS = 20, PART = 200 * 1024, MOST = 2 * 1024 * 1024 };

static struct person ana, luz, paz;
static struct context ctx;
static struct members members;
static struct relay_status relay_status;
static struct domain_name names[DOMAINS + 1];
static struct route list[DOMAINS + 1];
static struct routes routes = {.list = list, .count = DOMAINS + 1};

/* That many bytes of users for the list[domain]. */
static void send_list(const struct person *from, unsigned domain, size_t length)
{
	struct peer peer = {.id = 1};
	struct writer users = {.max = MOST};

	memcpy(peer.key, from->key, KEY_SIZE);
	for (unsigned i = 0; users.length < length; i++)
		writer_format(&users, "user%u\n", i);
	relay_status_on_message(&relay_status, &ctx, &members, &routes, &peer,
	        &(struct message){.type = MESSAGE_RECIPIENTS,
	                .domain = text_bytes(list[domain].domain),
	                .text = writer_bytes(&users)});
	writer_fini(&users);
}

static size_t listed(void)
{
	size_t length = 0;

	for (unsigned i = 0; i < relay_status.recipients_count; i++)
		length += relay_status.recipients[i].length;
	return length;
}

static int begin(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	person_init(&paz, 'p', "paz");
	persons_befriend(&ana, &luz);
	persons_befriend(&ana, &paz);
	person_choose(&luz, &ana);
	settings = settings_of(&ana);
	node_begin(&ctx, &members, &ana, &settings);
	person_tell(&luz, 1, &members, &ctx);
	person_tell(&paz, 1, &members, &ctx);
	for (unsigned i = 0; i <= DOMAINS; i++) {
		snprintf(names[i].text, sizeof names[i].text, "d%02u.test", i);
		list[i].domain = names[i].text;
		memcpy(list[i].member, i < DOMAINS ? luz.key : paz.key, KEY_SIZE);
	}
	return 0;
}

static int end(void **state)
{
	(void)state;
	relay_status_fini(&relay_status);
	node_end(&ctx, &members);
	return 0;
}

static void many_lists_of_one_friend_leave_room_for_others(void **state)
{
	size_t before;

	(void)state;
	for (unsigned i = 0; i < DOMAINS; i++)
		send_list(&luz, i, PART);
	before = listed();
	assert_in_range(before, MOST - 2 * PART, MOST);
	send_list(&paz, DOMAINS, PART);
	assert_true(listed() > before);
	/* One that is full may still say something else. */
	send_list(&luz, 0, PART / 2);
	assert_in_range(listed(), before + PART / 2 - 100, before + PART / 2 + 100);
}

static void only_the_owner_lists_recipients(void **state)
{
	(void)state;
	send_list(&paz, 0, 100);
	assert_int_equal(listed(), 0);
}

/* After 30 minutes of a session in which luz can't list them any more, her new users get mail as if there had
 * been no list. */
static void a_list_that_isnt_repeated_ends(void **state)
{
	struct peer peer = {.id = 1, .is_up = true}, *peer_list = &peer;
	const struct peers peers = {.list = &peer_list, .count = 1};
	const struct mta_monitor server = {.is_up = true};
	const struct mx_monitor mx_monitor = {.count = 0};
	const struct queue queue = {.count = 0};
	const struct home_monitor home_monitor = {.count = 0};

	(void)state;
	memcpy(peer.key, luz.key, KEY_SIZE);
	send_list(&luz, 0, 100);
	send_list(&luz, 1, 100);
	send_list(&paz, DOMAINS, 100);
	for (unsigned minute = 0; minute < 100; minute++) {
		peer.is_up = minute < 35; /* While she is away, they stay. */
		if (minute % 10 == 5 && peer.is_up)
			send_list(&luz, 1, 100);
		relay_status_run(&relay_status, &ctx, &peers, &members, &server, &routes, &mx_monitor, &queue,
		        &home_monitor);
		relay_status_on_result(&relay_status, &ctx,
		        result_from_text(JOB_RECIPIENT_MAPS, relay_status.lists_asked, true, ""));
		ctx.now.mono_ms += 60000;
		assert_int_equal(relay_status.recipients_count, minute <= 30 ? 3 : 2);
	}
	assert_string_equal(relay_status.recipients[0].domain, list[1].domain);
}

static void a_home_whose_script_fails_has_no_list(void **state)
{
	(void)state;
	relay_status.own_asked = 1;
	relay_status_on_result(
	        &relay_status, &ctx, result_from_text(JOB_RECIPIENTS, 1, true, "@d00.test\nluz\n"));
	relay_status.own_asked = 2;
	relay_status_on_result(
	        &relay_status, &ctx, result_from_text(JOB_RECIPIENTS, 2, false, "it takes too long\n"));
	assert_int_equal(relay_status.own.count, 0);
}

/* What the mail server is told of recipients now; NULL: nothing. */
static char *told(void)
{
	struct peers peers = {.count = 0};
	struct mta_monitor server = {.is_known = true};
	struct mx_monitor mx_monitor = {.count = 0};
	struct queue queue = {.listed_ms = 0};
	struct home_monitor home_monitor = {.count = 0};
	struct effect effect;
	char *text = NULL;

	ctx.now.mono_ms += 10000;
	relay_status_run(
	        &relay_status, &ctx, &peers, &members, &server, &routes, &mx_monitor, &queue, &home_monitor);
	while (context_effect_next(&ctx, &effect)) {
		if (!effect_is_job(&effect, JOB_RECIPIENT_MAPS)) {
			effect_fini(&effect);
			continue;
		}
		free(text);
		text = codec_encode_request(effect.request);
		relay_status_on_result(
		        &relay_status, &ctx, result_from_text(effect.request->type, effect.id, true, ""));
		effect_fini(&effect);
	}
	return text;
}

static void a_domain_that_moves_leaves_its_list_behind(void **state)
{
	char *text;

	(void)state;
	send_list(&luz, 0, 100);
	ctx.settings->observe = true; /* then nothing is written */
	assert_null(told());
	ctx.settings->observe = false;
	text = told();
	assert_non_null(strstr(text, "@d00.test\nuser0\n"));
	free(text);
	assert_null(told());
	memcpy(list[0].member, paz.key, KEY_SIZE);
	routes.generation++;
	text = told();
	assert_non_null(text);
	assert_string_equal(text, "");
	free(text);
}

UNIT_MAIN(cmocka_unit_test_setup_teardown(a_domain_that_moves_leaves_its_list_behind, begin, end),
        cmocka_unit_test_setup_teardown(many_lists_of_one_friend_leave_room_for_others, begin, end),
        cmocka_unit_test_setup_teardown(only_the_owner_lists_recipients, begin, end),
        cmocka_unit_test_setup_teardown(a_list_that_isnt_repeated_ends, begin, end),
        cmocka_unit_test_setup_teardown(a_home_whose_script_fails_has_no_list, begin, end))
