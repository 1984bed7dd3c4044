/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * ana relays; luz and paz are homes. What her tables say, line by line.
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/core.h"
#include "proto/relay/home_monitor.h"
#include "tests/unit/fixtures.h"

enum { HOUR_MS = 3600000 };

static struct person ana, luz, paz;
static struct context ctx;
static struct members members;
static struct mta_monitor server;
static struct mx_monitor mx_monitor;
static struct queue queue;
static struct routes routes;
static struct home_monitor home_monitor;
static struct settings settings;
static char text[4096]; /* of the tables, as they were written last */
static char kept[1024]; /* of the row of luz.test, for the next start */
static bool is_listed;  /* the mail server tells its queue */

/* What public DNS says of luz.test from now on; "": nothing, nobody answers. */
static const char *mx;

static void answer_looks(struct effect *effect)
{
	char line[512] = "";

	if (mx[0] != '\0')
		snprintf(line, sizeof line, "luz.test %s\n", mx);
	mx_monitor_on_result(
	        &mx_monitor, &ctx, result_from_text(JOB_MX_LOOKUP, effect->id, mx[0] != '\0', line));
}

/* Lets this time pass, and answers all that is asked. */
static void pass(int64_t ms)
{
	struct effect effect;

	ctx.now.mono_ms += ms;
	ctx.now.wall_ms += ms;
	if (is_listed)
		queue.listed_ms = ctx.now.mono_ms;
	for (unsigned i = 0; i < 6; i++) {
		members_run(&members, &ctx);
		routes_run(&routes, &ctx, &members, &server, &mx_monitor, &queue, &home_monitor);
		mx_monitor_run(&mx_monitor, &ctx);
		while (context_effect_next(&ctx, &effect)) {
			if (effect_is_job(&effect, JOB_MX_LOOKUP))
				answer_looks(&effect);
			if (effect.type == EFFECT_PERSIST && strcmp(effect.name, "row luz.test") == 0)
				snprintf(kept, sizeof kept, "%s", (const char *)effect.data);
			if (effect_is_job(&effect, JOB_ROUTE_MAPS)) {
				char *lines = codec_encode_request(effect.request);
				const char *rest = strchr(lines, '\n'); /* behind the probe */

				snprintf(text, sizeof text, "%s", rest != NULL ? rest + 1 : "");
				free(lines);
				routes_on_maps_written(
				        &routes, &ctx, result_from_text(JOB_ROUTE_MAPS, effect.id, true, ""));
			}
			effect_fini(&effect);
		}
	}
}

static const char *state_of(const char *domain)
{
	static const char *const reason[ROUTE_STATES] = {"relayed", "open", "full", "ended", "kept", "gone"};
	const struct route *route = routes_find(&routes, domain);

	return route != NULL ? reason[route->state] : "none";
}

static char *mx_of(const struct person *person)
{
	static char names[2][128];
	static unsigned next;

	next = !next;
	snprintf(names[next], sizeof names[next], "mx 10 %s.mx.libre.test", key16_text(person->key).text);
	return names[next];
}

static int begin(void **state)
{
	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	person_init(&paz, 'p', "paz");
	persons_befriend(&ana, &luz);
	persons_befriend(&ana, &paz);
	person_choose(&luz, &ana);
	person_choose(&paz, &ana);
	strcpy(luz.domains, "luz.test\n");
	settings = settings_of(&ana);
	node_begin(&ctx, &members, &ana, &settings);
	server = (struct mta_monitor){.is_known = true, .is_up = true};
	mx_monitor = (struct mx_monitor){.count = 0};
	queue = (struct queue){.listed_ms = 1};
	routes = (struct routes){.count = 0};
	person_tell(&luz, 1, &members, &ctx);
	person_tell(&paz, 1, &members, &ctx);
	mx = mx_of(&luz);
	text[0] = '\0';
	is_listed = true;
	return 0;
}

static int end(void **state)
{
	(void)state;
	routes_fini(&routes);
	mx_monitor_fini(&mx_monitor);
	queue_fini(&queue);
	mta_monitor_fini(&server);
	node_end(&ctx, &members);
	return 0;
}

static void wait_here(unsigned count)
{
	static struct queue_stats *waiting;

	queue_fini(&queue);
	waiting = count > 0 ? calloc(1, sizeof *waiting) : NULL;
	if (count > 0) {
		strcpy(waiting->domain, "luz.test");
		waiting->count = count;
	}
	queue.list = waiting;
	queue.count = count > 0;
	queue.generation++;
}

/* The operator has written something else. */
static void reload(void)
{
	settings_destroy(ctx.settings);
	ctx.settings = settings_copy(&settings);
	ctx.settings_generation++;
	members.walk_ms = 0;
	pass(1000);
}

/* Name servers are silent from then on. */
static void restart(void)
{
	routes_fini(&routes);
	mx_monitor_fini(&mx_monitor);
	routes_restore(&routes, "luz.test", text_bytes(kept));
	mx = "";
}

static void pass_hours(unsigned hours)
{
	for (unsigned hour = 0; hour < hours; hour++)
		pass(HOUR_MS);
}

static void the_mx_is_the_word_of_ownership(void **state)
{
	(void)state;
	mx = "mx 10 mail.luz.test";
	pass(0);
	assert_string_equal(state_of("luz.test"), "none");
	mx = mx_of(&luz);
	pass(130000);
	assert_string_equal(state_of("luz.test"), "relayed");
	assert_non_null(strstr(text, "luz.test relayed 10.66.0.12 25 0c0c"));
}

/* So its owner hears that friends take none of the mail. */
static void who_stands_before_the_member_in_the_mx_is_known(void **state)
{
	static const char *const cases[][2] = {{"mx 10 mail.luz.test\nluz.test mx 10 old.luz.test\nluz.test "
	                                        "mx 20 older.luz.test\nluz.test mx 50",
	                                               "mail.luz.test, old.luz.test"},
	        {"mx 50 mail.luz.test\nluz.test mx 50", ""}, {"mx 10", ""}};

	(void)state;
	for (unsigned i = 0; i < sizeof cases / sizeof *cases; i++) {
		char answer[256];

		snprintf(answer, sizeof answer, "%s%s\nluz.test mx 60 last.luz.test", cases[i][0],
		        strrchr(mx_of(&luz), ' '));
		mx = answer;
		pass(130000);
		assert_string_equal(mx_monitor_get(&mx_monitor, "luz.test")->first, cases[i][1]);
		mx = "";
	}
}

static void nobody_takes_what_is_another_members(void **state)
{
	(void)state;
	strcpy(paz.domains, "luz.test\n");
	person_tell(&paz, 2, &members, &ctx);
	pass(0);
	assert_memory_equal(routes_find(&routes, "luz.test")->member, luz.key, KEY_SIZE);
}

static void of_two_members_in_one_mx_the_same_has_it_everywhere(void **state)
{
	static const struct {
		const char *first, *second;
		const struct person *owner;
	} cases[] = {{"mx 10", "mx 5", &paz}, {"mx 5", "mx 10", &luz}, {"mx 10", "mx 10", &luz}};

	(void)state;
	strcpy(paz.domains, "luz.test\n");
	person_tell(&paz, 2, &members, &ctx);
	for (unsigned i = 0; i < 6; i++) {
		char lines[300], names[2][128];
		bool is_turned = i >= 3;

		snprintf(names[is_turned], sizeof *names, "%s %s", cases[i % 3].first,
		        mx_of(&luz) + strlen("mx 10 "));
		snprintf(names[!is_turned], sizeof *names, "%s %s", cases[i % 3].second,
		        mx_of(&paz) + strlen("mx 10 "));
		snprintf(lines, sizeof lines, "%s\nluz.test %s", names[0], names[1]);
		mx = lines;
		pass(130000);
		assert_memory_equal(
		        routes_find(&routes, "luz.test")->member, cases[i % 3].owner->key, KEY_SIZE);
	}
}

static void a_row_outlives_dns_that_is_silent(void **state)
{
	(void)state;
	pass(0);
	mx = "";
	pass_hours(20 * 24);
	assert_string_equal(state_of("luz.test"), "relayed");
}

static void a_clock_that_was_ahead_makes_no_endless_lease(void **state)
{
	const int64_t YEAR_MS = INT64_C(365 * 24) * HOUR_MS;

	(void)state;
	ctx.now.wall_ms += YEAR_MS;
	pass(0);
	ctx.now.wall_ms -= YEAR_MS;
	pass(60000);
	mx = "mx 10 mail.luz.test";
	pass_hours(50);
	assert_string_equal(state_of("luz.test"), "none");
}

static void a_row_that_nobody_wants_ends_after_two_days(void **state)
{
	(void)state;
	pass(0);
	pass_hours(100);
	wait_here(1);
	mx = "mx 10 mail.luz.test";
	pass_hours(35);
	assert_string_equal(state_of("luz.test"), "relayed");
	pass_hours(15);
	assert_string_equal(state_of("luz.test"), "ended"); /* what waits is still handed on */
	wait_here(0);
	pass(HOUR_MS);
	assert_string_equal(state_of("luz.test"), "none");
	assert_non_null(strstr(text, "luz.test gone"));
}

static void what_its_card_has_lost_stays_for_a_month_while_the_mx_leads_here(void **state)
{
	(void)state;
	pass(0);
	luz.domains[0] = '\0';
	person_tell(&luz, 2, &members, &ctx);
	pass_hours(29 * 24);
	assert_string_equal(state_of("luz.test"), "relayed");
	pass_hours(2 * 24);
	assert_string_equal(state_of("luz.test"), "none");
}

static void the_way_out_stays_open_for_some_minutes(void **state)
{
	(void)state;
	pass(0);
	mx = mx_of(&paz);
	pass(130000);
	assert_string_equal(state_of("luz.test"), "kept");
	pass(300000);
	assert_string_equal(state_of("luz.test"), "kept");
	pass(600000);
	assert_string_equal(state_of("luz.test"), "none");
}

/* Without its row, what waits would come back to its authors: the MX leads here. */
static void a_row_stays_while_nobody_knows_what_waits(void **state)
{
	(void)state;
	pass(0);
	is_listed = false;
	mx = "mx 10 mail.luz.test";
	pass_hours(60);
	assert_string_equal(state_of("luz.test"), "ended");
	is_listed = true;
	pass(60000);
	assert_string_equal(state_of("luz.test"), "none");
}

static void what_waits_is_held_before_it_goes_to_another_member(void **state)
{
	(void)state;
	pass(0);
	wait_here(3);
	strcpy(paz.domains, "luz.test\n");
	person_tell(&paz, 2, &members, &ctx);
	mx = mx_of(&paz);
	pass(HOUR_MS);
	assert_string_equal(state_of("luz.test"), "kept");
	pass_hours(4);
	assert_string_equal(state_of("luz.test"), "relayed");
	assert_memory_equal(routes_find(&routes, "luz.test")->member, paz.key, KEY_SIZE);
}

static void it_also_goes_to_one_who_has_other_relays(void **state)
{
	(void)state;
	pass(0);
	wait_here(3);
	strcpy(paz.domains, "luz.test\n");
	paz.chosen_count = 0;
	person_tell(&paz, 2, &members, &ctx);
	mx = mx_of(&paz);
	pass_hours(6);
	assert_string_equal(state_of("luz.test"), "relayed");
	assert_int_equal(
	        address_compare(&routes_find(&routes, "luz.test")->next_hop.address, &paz.card.vpn.address),
	        0);
	pass_hours(50);
	assert_string_equal(state_of("luz.test"), "ended");
}

static void it_is_held_no_longer_if_the_other_claims_it_later(void **state)
{
	(void)state;
	pass(0);
	wait_here(3);
	mx = mx_of(&paz);
	pass_hours(6);
	assert_string_equal(state_of("luz.test"), "kept");
	strcpy(paz.domains, "luz.test\n");
	person_tell(&paz, 2, &members, &ctx);
	pass(1000);
	assert_string_equal(state_of("luz.test"), "relayed");
}

static void it_is_held_anew_for_each_whom_the_mx_names(void **state)
{
	struct person eva;

	(void)state;
	person_init(&eva, 'e', "eva");
	pass(0);
	wait_here(3);
	mx = mx_of(&eva);
	pass_hours(6);
	strcpy(paz.domains, "luz.test\n");
	person_tell(&paz, 2, &members, &ctx);
	mx = mx_of(&paz);
	pass(HOUR_MS);
	assert_string_equal(state_of("luz.test"), "kept");
	pass_hours(4);
	assert_memory_equal(routes_find(&routes, "luz.test")->member, paz.key, KEY_SIZE);
}

static void it_is_held_after_a_restart_too_until_dns_answers(void **state)
{
	(void)state;
	pass(0);
	wait_here(3);
	mx = mx_of(&paz);
	pass(130000);
	restart();
	pass(1000);
	assert_string_equal(state_of("luz.test"), "kept");
	pass_hours(100);
	assert_string_equal(state_of("luz.test"), "kept");
	mx = mx_of(&luz);
	pass_hours(2);
	assert_string_equal(state_of("luz.test"), "relayed");
}

static void where_nothing_waits_a_domain_moves_at_once(void **state)
{
	(void)state;
	pass(0);
	strcpy(paz.domains, "luz.test\n");
	person_tell(&paz, 2, &members, &ctx);
	mx = mx_of(&paz);
	pass(130000);
	assert_string_equal(state_of("luz.test"), "relayed");
	assert_memory_equal(routes_find(&routes, "luz.test")->member, paz.key, KEY_SIZE);
}

static void a_denied_members_mail_stays_here(void **state)
{
	struct denied denied = {.since_s = ctx.now.wall_ms / 1000};
	struct home_state home = {.word = HOME_GOOD};

	(void)state;
	pass(0);
	wait_here(1);
	memcpy(denied.key, luz.key, KEY_SIZE);
	settings.denied = &denied;
	settings.denied_count = 1;
	reload();
	assert_string_equal(state_of("luz.test"), "kept");
	assert_non_null(strstr(text, "luz.test kept"));
	/* He may have it, and his mail server has a new key since. */
	luz.card.home.pins[0][0]++;
	person_tell(&luz, 2, &members, &ctx);
	memcpy(home.member, luz.key, KEY_SIZE);
	home.answered = (struct next_hop){luz.card.vpn.address, luz.card.home};
	home_monitor = (struct home_monitor){.list = &home, .count = 1};
	denied.is_released = true;
	reload();
	person_tell(&luz, 3, &members, &ctx);
	pass(1000);
	assert_string_equal(state_of("luz.test"), "ended");
	assert_memory_equal(
	        &routes_find(&routes, "luz.test")->next_hop.home, &luz.card.home, sizeof luz.card.home);
	home_monitor = (struct home_monitor){.count = 0};
	/* It was stolen. The MX names another server now, which gets what was let go as soon as it says that
	 * the domain is there. */
	mx = mx_of(&paz);
	pass(130000);
	assert_string_equal(state_of("luz.test"), "kept");
	strcpy(paz.domains, "luz.test\n");
	person_tell(&paz, 2, &members, &ctx);
	pass(1000);
	assert_string_equal(state_of("luz.test"), "relayed");
}

static void the_operators_word_comes_before_that_of_dns(void **state)
{
	struct accept accept = {.domain = {"luz.test"}};

	(void)state;
	strcpy(paz.domains, "luz.test\n");
	person_tell(&paz, 2, &members, &ctx);
	memcpy(accept.member, paz.key, KEY_SIZE);
	settings.accepts = &accept;
	settings.accept_count = 1;
	reload();
	assert_memory_equal(routes_find(&routes, "luz.test")->member, paz.key, KEY_SIZE);
}

/* Public DNS still names who had it before, and she claims it. */
static void the_operators_word_stays_while_its_member_is_away(void **state)
{
	struct accept accept = {.domain = {"luz.test"}};

	(void)state;
	pass(0);
	strcpy(paz.domains, "luz.test\n");
	person_tell(&paz, 2, &members, &ctx);
	mx = mx_of(&paz);
	memcpy(accept.member, luz.key, KEY_SIZE);
	settings.accepts = &accept;
	settings.accept_count = 1;
	reload();
	luz.chosen_count = 0;
	person_tell(&luz, 2, &members, &ctx);
	pass_hours(6);
	assert_memory_equal(routes_find(&routes, "luz.test")->member, luz.key, KEY_SIZE);
}

static void what_is_delivered_here_leaves_the_tables(void **state)
{
	struct domain_name own = {"luz.test"};

	(void)state;
	pass(0);
	wait_here(1);
	settings.domains = &own;
	settings.domain_count = 1;
	reload();
	/* The mail server doesn't have it yet. It would send the mail back to its authors. */
	assert_string_equal(state_of("luz.test"), "kept");
	server.local = calloc(1, sizeof *server.local);
	server.local_count = 1;
	server.generation++;
	strcpy(server.local->text, "luz.test");
	pass(1000);
	assert_string_equal(state_of("luz.test"), "none");
}

static void mail_is_taken_while_its_home_is_away(void **state)
{
	struct home_state home = {.word = HOME_UNREACHABLE, .is_away = true};

	(void)state;
	memcpy(home.member, luz.key, KEY_SIZE);
	home_monitor = (struct home_monitor){.list = &home, .count = 1};
	pass(0);
	assert_string_equal(state_of("luz.test"), "open");
	restart();
	pass(HOUR_MS);
	assert_string_equal(state_of("luz.test"), "open");
	/* She builds a new one at another place. */
	luz.card.home.port = 2525;
	person_tell(&luz, 2, &members, &ctx);
	pass(1000);
	assert_string_equal(state_of("luz.test"), "open");
	home_monitor = (struct home_monitor){.count = 0};
}

static void a_used_up_quota_defers_new_mail(void **state)
{
	(void)state;
	pass(0);
	wait_here(QUOTA_DEFAULT_MESSAGES);
	pass(1000);
	assert_string_equal(state_of("luz.test"), "full");
	wait_here(10);
	pass(1000);
	assert_string_equal(state_of("luz.test"), "relayed");
}

/* Not with the plan of the next minute. */
static void a_row_follows_its_card_and_its_mx_at_once(void **state)
{
	struct home_state home = {.word = HOME_GOOD};

	(void)state;
	pass(0);
	luz.card.home.port = 2525;
	memcpy(home.member, luz.key, KEY_SIZE);
	home.answered = (struct next_hop){luz.card.vpn.address, luz.card.home};
	home_monitor = (struct home_monitor){.list = &home, .count = 1};
	person_tell(&luz, 2, &members, &ctx);
	pass(1000);
	assert_non_null(strstr(text, " 2525 "));
	home_monitor = (struct home_monitor){.count = 0};
	mx = mx_of(&paz);
	mx_monitor_refresh(&mx_monitor, &ctx, text_bytes("luz.test\n"));
	pass(1000);
	assert_string_equal(state_of("luz.test"), "kept");
}

static void who_has_mailboxes_of_one_domain_serves_none_of_them(void **state)
{
	(void)state;
	server.local = calloc(1, sizeof *server.local);
	server.local_count = 1;
	strcpy(server.local->text, "luz.test");
	pass(0);
	assert_string_equal(state_of("luz.test"), "none");
	assert_int_equal(routes.serves_count, 1); /* paz */
}

static void whom_it_has_served_is_served_until_its_mail_server_answers(void **state)
{
	(void)state;
	server.is_known = false;
	person_serve(&ana, &luz);
	person_tell(&ana, 1, &members, &ctx);
	pass(0);
	assert_int_equal(routes.serves_count, 1);
	assert_memory_equal(routes.serves[0], luz.key, KEY16_SIZE);
	server = (struct mta_monitor){.is_known = true, .generation = 1};
	pass(0);
	assert_int_equal(routes.serves_count, 2);
}

static void rows_that_are_found_in_the_tables_are_looked_at(void **state)
{
	struct effect effect;

	(void)state;
	luz.domains[0] = '\0';
	person_tell(&luz, 2, &members, &ctx);
	routes_run(&routes, &ctx, &members, &server, &mx_monitor, &queue, &home_monitor);
	while (context_effect_next(&ctx, &effect)) {
		if (effect_is_job(&effect, JOB_ROUTE_MAPS))
			routes_on_maps_written(&routes, &ctx,
			        result_from_text(
			                JOB_ROUTE_MAPS, effect.id, true, "old.test 10.66.0.12 25\n"));
		effect_fini(&effect);
	}
	pass(1000);
	assert_string_equal(state_of("old.test"), "relayed");
	assert_null(strstr(text, "old.test")); /* it stays as it is */
	/* Its MX names nobody. It has a lease like all others. */
	mx = "none\nold.test none";
	pass(HOUR_MS);
	assert_string_equal(state_of("old.test"), "relayed");
	pass(INT64_C(50) * HOUR_MS);
	assert_string_equal(state_of("old.test"), "ended");
}

/* ana has lost what she remembered, and luz has chosen other relays. Else letters wait for a TLS key that luz
 * has no more. */
static void a_row_that_was_found_follows_the_member_whom_its_mx_names(void **state)
{
	struct effect effect;

	(void)state;
	luz.chosen_count = 0;
	luz.card.home.port = 2525;
	person_tell(&luz, 2, &members, &ctx);
	routes_run(&routes, &ctx, &members, &server, &mx_monitor, &queue, &home_monitor);
	while (context_effect_next(&ctx, &effect)) {
		if (effect_is_job(&effect, JOB_ROUTE_MAPS))
			routes_on_maps_written(&routes, &ctx,
			        result_from_text(
			                JOB_ROUTE_MAPS, effect.id, true, "luz.test 10.66.0.12 25\n"));
		effect_fini(&effect);
	}
	pass(1000);
	assert_non_null(strstr(text, " 2525 "));
	/* Its lease isn't renewed. */
	pass(INT64_C(49) * HOUR_MS);
	assert_string_equal(state_of("luz.test"), "ended");
}

static void a_new_port_is_used_once_it_has_answered(void **state)
{
	struct home_state home = {.word = HOME_GOOD};

	(void)state;
	pass(0);
	memcpy(home.member, luz.key, KEY_SIZE);
	home.answered = (struct next_hop){luz.card.vpn.address, luz.card.home};
	home_monitor = (struct home_monitor){.list = &home, .count = 1};
	luz.card.home.port = 2525;
	person_tell(&luz, 2, &members, &ctx);
	pass(1000);
	assert_null(strstr(text, " 2525 "));
	assert_string_equal(state_of("luz.test"), "relayed");
	home.answered = (struct next_hop){luz.card.vpn.address, luz.card.home};
	home_monitor.generation++;
	pass(1000);
	assert_non_null(strstr(text, " 2525 "));
	/* Also for what waits at a relay that isn't chosen any more. */
	luz.chosen_count = 0;
	home.answered.home.port = luz.card.home.port = 2526;
	person_tell(&luz, 3, &members, &ctx);
	pass(1000);
	assert_non_null(strstr(text, " 2526 "));
	home_monitor = (struct home_monitor){.count = 0};
}

static void a_home_is_asked_about_a_domain_that_it_still_has(void **state)
{
	char lines[300];

	(void)state;
	snprintf(lines, sizeof lines, "%s\narte.test %s", mx_of(&luz), mx_of(&luz));
	mx = lines;
	strcpy(luz.domains, "arte.test\nluz.test\n");
	person_tell(&luz, 2, &members, &ctx);
	pass(0);
	home_monitor_run(&home_monitor, &ctx, &members, &routes, &queue);
	assert_string_equal(home_monitor_get(&home_monitor, luz.key)->domain, "arte.test");
	strcpy(luz.domains, "luz.test\n");
	person_tell(&luz, 3, &members, &ctx);
	pass(1000);
	assert_string_equal(state_of("arte.test"), "relayed");
	home_monitor_run(&home_monitor, &ctx, &members, &routes, &queue);
	assert_string_equal(home_monitor_get(&home_monitor, luz.key)->domain, "luz.test");
	luz.domains[0] = '\0';
	person_tell(&luz, 4, &members, &ctx);
	home_monitor_run(&home_monitor, &ctx, &members, &routes, &queue);
	assert_string_equal(home_monitor_get(&home_monitor, luz.key)->domain, "arte.test");
	home_monitor_fini(&home_monitor);
}

/* How often the mail server was told to try luz's mail again. */
static unsigned flushes_after(int64_t ms, const char *reason)
{
	unsigned count = 0;
	struct effect effect;

	queue.list->deferral = reason[0] == '\0'                      ? DEFERRAL_NONE
	                       : reason[0] == '4' || reason[0] == '5' ? DEFERRAL_REPLY
	                                                              : DEFERRAL_CONNECTION;
	queue.listed_ms = ctx.now.mono_ms += ms;
	for (unsigned i = 0; i < 2; i++) {
		home_monitor_run(&home_monitor, &ctx, &members, &routes, &queue);
		while (context_effect_next(&ctx, &effect)) {
			count += effect_is_job(&effect, JOB_FLUSH);
			if (effect_is_job(&effect, JOB_HOME_PROBE))
				home_monitor_on_result(&home_monitor, &ctx, &queue,
				        result_from_text(JOB_HOME_PROBE, effect.id, true, "ok\n"));
			effect_fini(&effect);
		}
	}
	return count;
}

/* Each time Postfix would try up to a thousand letters. */
static void who_says_look_without_end_has_his_mail_tried_now_and_then(void **state)
{
	unsigned count = 0;

	(void)state;
	pass(0);
	wait_here(1);
	for (unsigned second = 0; second < 60; second += 2) {
		home_monitor_recheck(&home_monitor, &ctx, luz.key);
		count += flushes_after(2000, "451 4.3.0 try later");
	}
	assert_in_range(count, 2, 3);
	home_monitor_fini(&home_monitor);
}

static void letters_that_came_while_the_way_was_shut_are_tried_again(void **state)
{
	(void)state;
	pass(0);
	wait_here(1);
	flushes_after(60000, "451 4.3.0 try later");
	flushes_after(60000, "451 4.3.0 try later");
	assert_int_equal(flushes_after(60000, "451 4.3.0 try later"), 0);
	assert_int_equal(
	        flushes_after(60000, "connect to 10.66.0.12[10.66.0.12]:25: Connection timed out"), 1);
	/* Not without end: something else may be wrong there. */
	assert_int_equal(
	        flushes_after(60000, "connect to 10.66.0.12[10.66.0.12]:25: Connection timed out"), 0);
	home_monitor_fini(&home_monitor);
}

static void its_own_name_follows_its_settings(void **state)
{
	static const uint8_t seed[32] = {1};
	static const char *const pools[] = {"mx.libre.test", "mx.otra.test"};
	struct core *core = core_create(ana.secret, seed);
	struct effect effect;

	(void)state;
	for (unsigned i = 0; i < 2; i++) {
		strcpy(settings.pools[0].text, pools[i]);
		core_settings(core, ctx.now, &settings);
		while (core_effect_next(core, &effect)) {
			if (effect_is_job(&effect, JOB_ROUTE_MAPS)) {
				char *lines = codec_encode_request(effect.request);

				snprintf(text, sizeof text, "%s", lines);
				free(lines);
				core_job_done(core, ctx.now,
				        result_from_text(effect.request->type, effect.id, true, ""));
			}
			effect_fini(&effect);
		}
		assert_non_null(strstr(text, pools[i]));
	}
	core_destroy(core);
}

#define ROWS_TEST(test) cmocka_unit_test_setup_teardown(test, begin, end)
UNIT_MAIN(ROWS_TEST(the_mx_is_the_word_of_ownership),
        ROWS_TEST(who_stands_before_the_member_in_the_mx_is_known),
        ROWS_TEST(nobody_takes_what_is_another_members),
        ROWS_TEST(of_two_members_in_one_mx_the_same_has_it_everywhere),
        ROWS_TEST(a_row_outlives_dns_that_is_silent), ROWS_TEST(a_row_that_nobody_wants_ends_after_two_days),
        ROWS_TEST(what_its_card_has_lost_stays_for_a_month_while_the_mx_leads_here),
        ROWS_TEST(the_way_out_stays_open_for_some_minutes),
        ROWS_TEST(what_waits_is_held_before_it_goes_to_another_member),
        ROWS_TEST(it_also_goes_to_one_who_has_other_relays),
        ROWS_TEST(it_is_held_no_longer_if_the_other_claims_it_later),
        ROWS_TEST(where_nothing_waits_a_domain_moves_at_once),
        ROWS_TEST(it_is_held_anew_for_each_whom_the_mx_names),
        ROWS_TEST(it_is_held_after_a_restart_too_until_dns_answers),
        ROWS_TEST(a_denied_members_mail_stays_here), ROWS_TEST(the_operators_word_comes_before_that_of_dns),
        ROWS_TEST(the_operators_word_stays_while_its_member_is_away),
        ROWS_TEST(a_row_stays_while_nobody_knows_what_waits),
        ROWS_TEST(what_is_delivered_here_leaves_the_tables), ROWS_TEST(mail_is_taken_while_its_home_is_away),
        ROWS_TEST(a_used_up_quota_defers_new_mail),
        ROWS_TEST(a_row_that_was_found_follows_the_member_whom_its_mx_names),
        ROWS_TEST(a_row_follows_its_card_and_its_mx_at_once),
        ROWS_TEST(who_has_mailboxes_of_one_domain_serves_none_of_them),
        ROWS_TEST(rows_that_are_found_in_the_tables_are_looked_at),
        ROWS_TEST(a_new_port_is_used_once_it_has_answered),
        ROWS_TEST(a_clock_that_was_ahead_makes_no_endless_lease),
        ROWS_TEST(whom_it_has_served_is_served_until_its_mail_server_answers),
        ROWS_TEST(a_home_is_asked_about_a_domain_that_it_still_has),
        ROWS_TEST(its_own_name_follows_its_settings),
        ROWS_TEST(letters_that_came_while_the_way_was_shut_are_tried_again),
        ROWS_TEST(who_says_look_without_end_has_his_mail_tried_now_and_then))
