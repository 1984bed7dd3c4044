/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * luz is ana's friend, and brings a crowd. ana's server is to do what it can for all, but not more than it
 * has.
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/peer/gossip.h"
#include "proto/pool/zone_builder.h"
#include "proto/relay/relay_status.h"
#include "proto/util/alloc.h"
#include "tests/unit/fixtures.h"

enum { DOMAINS = 25000, CROWD = 8, SHAMS = 62 };

static struct person ana, luz, paz;
static struct settings settings;
static struct context ctx;
static struct members members;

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
	person_choose(&ana, &luz);
	strcpy(paz.domains, "paz.test\n");
	settings = settings_of(&ana);
	node_begin(&ctx, &members, &ana, &settings);
	person_tell(&ana, 1, &members, &ctx);
	return 0;
}

static int end(void **state)
{
	(void)state;
	node_end(&ctx, &members);
	return 0;
}

static void one_friends_many_domains_leave_room_for_others(void **state)
{
	struct routes routes = {.count = 0};
	struct mx_monitor mx_monitor = {.count = 0};
	struct mta_monitor server = {.is_known = true};
	struct queue queue = {.listed_ms = 1};
	struct home_monitor home_monitor = {.count = 0};

	(void)state;
	for (unsigned i = 0; i < DOMAINS; i++)
		snprintf(luz.domains + strlen("00000.te\n") * i, 10, "%05u.te\n", i);
	assert_int_equal(person_tell(&luz, 1, &members, &ctx), RESULT_OK);
	assert_int_equal(person_tell(&paz, 1, &members, &ctx), RESULT_OK);
	routes_run(&routes, &ctx, &members, &server, &mx_monitor, &queue, &home_monitor);
	assert_in_range(mx_monitor.count, 10000, DOMAINS - 1);
	assert_non_null(mx_monitor_get(&mx_monitor, "paz.test"));
	routes_fini(&routes);
	mx_monitor_fini(&mx_monitor);
}

/* She claims others each time, and their rows stay for a lease. */
static void one_friends_many_rows_leave_room_for_others(void **state)
{
	struct routes routes = {.count = 0};
	struct mx_monitor mx_monitor = {.count = 0};
	struct mta_monitor server = {.is_known = true};
	struct queue queue = {.listed_ms = 1};
	struct home_monitor home_monitor = {.count = 0};

	(void)state;
	strcpy(luz.domains, "luz.test\n");
	person_tell(&luz, 1, &members, &ctx);
	person_tell(&paz, 1, &members, &ctx);
	for (unsigned i = 0; i < DOMAINS_MAX / 3; i++) {
		char domain[16], kept[256];

		snprintf(domain, sizeof domain, "%05u.te", i);
		snprintf(kept, sizeof kept, "%s 0 %d 0 - 0 -", key_text(luz.key).text, INT32_MAX);
		routes_restore(&routes, domain, text_bytes(kept));
	}
	routes_run(&routes, &ctx, &members, &server, &mx_monitor, &queue, &home_monitor);
	for (unsigned i = 0; i < 2; i++) {
		struct mx_status *mx_status = mx_monitor_get(&mx_monitor, i == 0 ? "luz.test" : "paz.test");

		mx_status->at_ms = 1;
		mx_status->word = MX_VERDICT_MEMBER;
		memcpy(mx_status->member, i == 0 ? luz.key : paz.key, KEY16_SIZE);
	}
	mx_monitor.generation++;
	routes_run(&routes, &ctx, &members, &server, &mx_monitor, &queue, &home_monitor);
	assert_null(routes_find(&routes, "luz.test"));
	assert_non_null(routes_find(&routes, "paz.test"));
	routes_fini(&routes);
	mx_monitor_fini(&mx_monitor);
}

/* Nobody answers for luz's domains, and she asks ana again and again to look at them. */
static void silent_name_servers_hold_up_nobody(void **state)
{
	enum { SILENT = 400 };
	static char names[SILENT][8];
	struct bytes wanted[SILENT + 1];
	struct mx_monitor mx_monitor = {.count = 0};
	char hers[SILENT * 8] = "";

	(void)state;
	for (unsigned i = 0; i < SILENT; i++) {
		snprintf(names[i], sizeof names[i], "%03u.te", i);
		sprintf(hers + strlen(hers), "%03u.te\n", i);
		wanted[i] = text_bytes(names[i]);
	}
	wanted[SILENT] = text_bytes("paz.test");
	mx_monitor_set_domains(&mx_monitor, &ctx, wanted, SILENT);
	mx_monitor_set_domains(&mx_monitor, &ctx, wanted, SILENT + 1);
	for (unsigned round = 0; round < 3 && mx_monitor_get(&mx_monitor, "paz.test")->asked == 0; round++) {
		for (unsigned i = 0; i < sizeof mx_monitor.jobs / sizeof *mx_monitor.jobs; i++) {
			if (mx_monitor.jobs[i] != 0)
				mx_monitor_on_result(&mx_monitor, &ctx,
				        result_from_text(JOB_MX_LOOKUP, mx_monitor.jobs[i], false, ""));
		}
		ctx.now.mono_ms += 2000;
		mx_monitor_refresh(&mx_monitor, &ctx, text_bytes(hers));
		mx_monitor_run(&mx_monitor, &ctx);
	}
	assert_int_not_equal(mx_monitor_get(&mx_monitor, "paz.test")->asked, 0);
	mx_monitor_fini(&mx_monitor);
}

/* luz and a friend of hers claim others again and again. Whose mail is paz.test now? Nobody may miss that it
 * has moved. */
static void new_domains_without_end_hold_up_nobody(void **state)
{
	enum { EACH_CARD = 400, ROUNDS = 200, SILENT_MS = 15000 };
	static char names[2 * EACH_CARD][12];
	struct bytes wanted[2 * EACH_CARD + 1];
	struct mx_monitor mx_monitor = {.count = 0};
	bool is_asked = false;

	(void)state;
	wanted[2 * EACH_CARD] = text_bytes("paz.test");
	mx_monitor_set_domains(&mx_monitor, &ctx, &wanted[2 * EACH_CARD], 1);
	mx_monitor_run(&mx_monitor, &ctx);
	mx_monitor_on_result(&mx_monitor, &ctx,
	        result_from_text(JOB_MX_LOOKUP, mx_monitor.jobs[0], true, "paz.test none\n"));
	for (unsigned round = 0; round < ROUNDS && !is_asked; round++) {
		for (unsigned i = 0; i < 2 * EACH_CARD; i++) {
			snprintf(names[i], sizeof names[i], "%u%06u.te", i / EACH_CARD,
			        round * EACH_CARD + i % EACH_CARD);
			wanted[i] = text_bytes(names[i]);
			if (round > 0 && i % EACH_CARD == EACH_CARD - 1)
				mx_monitor_set_domains(&mx_monitor, &ctx, wanted, 2 * EACH_CARD + 1);
		}
		ctx.now.mono_ms += SILENT_MS;
		mx_monitor_run(&mx_monitor, &ctx);
		is_asked = mx_monitor_get(&mx_monitor, "paz.test")->asked != 0;
		for (unsigned i = 0; i < sizeof mx_monitor.jobs / sizeof *mx_monitor.jobs; i++) {
			if (mx_monitor.jobs[i] != 0)
				mx_monitor_on_result(&mx_monitor, &ctx,
				        result_from_text(JOB_MX_LOOKUP, mx_monitor.jobs[i], false, ""));
		}
	}
	assert_true(is_asked);
	mx_monitor_fini(&mx_monitor);
}

/* What a relay says of its queue is kept. Anybody could say such things. */
static void only_relays_of_ones_own_report(void **state)
{
	struct relay_status relay_status = {.count = 0};
	struct routes routes = {.count = 0};
	struct mx_monitor mx_monitor = {.count = 0};
	struct mta_monitor server = {.is_known = true};
	struct queue queue = {.listed_ms = 0};
	struct home_monitor home_monitor = {.count = 0};
	struct peers peers = {.count = 0};
	struct peer peer = {.id = 1};

	(void)state;
	person_tell(&luz, 1, &members, &ctx);
	person_tell(&paz, 1, &members, &ctx);
	memcpy(peer.key, paz.key, KEY_SIZE);
	relay_status_on_message(
	        &relay_status, &ctx, &members, &routes, &peer, &(struct message){.type = MESSAGE_QUEUE});
	assert_int_equal(relay_status.report_count, 0);
	memcpy(peer.key, luz.key, KEY_SIZE);
	relay_status_on_message(
	        &relay_status, &ctx, &members, &routes, &peer, &(struct message){.type = MESSAGE_QUEUE});
	assert_int_equal(relay_status.report_count, 1);
	/* luz leaves. */
	settings.friend_count = 0;
	settings_destroy(ctx.settings);
	ctx.settings = settings_copy(&settings);
	members.walk_ms = 0;
	members_run(&members, &ctx);
	relay_status_run(
	        &relay_status, &ctx, &peers, &members, &server, &routes, &mx_monitor, &queue, &home_monitor);
	assert_int_equal(relay_status.report_count, 0);
	relay_status_fini(&relay_status);
}

/* ana herself can't reach paz's mail server. luz, who publishes, has reached it. */
static void good_news_outweighs_bad_news(void **state)
{
	struct delegation delegation = {.publishers = &luz.key, .publisher_count = 1};
	struct beacon beacon = {.mail_up = true};
	struct member *relay;

	(void)state;
	person_tell(&luz, 1, &members, &ctx);
	person_tell(&paz, 1, &members, &ctx);
	relay = members_find(&members, paz.key);
	relay->found[0].asked_ms = ctx.now.mono_ms;
	assert_false(relay_is_reachable(&ctx, &members, &delegation, relay, 0));
	beacon.attested = bytes_of(relay->attested[0], ATTESTATION_SIZE);
	person_beacon(&luz, 1, &beacon, &members, &ctx);
	assert_true(relay_is_reachable(&ctx, &members, &delegation, relay, 0));
}

/* The zone that ana gives, for free(). */
static char *zone_text(const struct delegation *delegation, const struct reachability *reachability)
{
	struct mta_monitor server = {.is_known = true};
	struct peers peers = {.count = 0};
	struct home_monitor home_monitor = {.count = 0};
	struct routes routes = {.count = 0};
	struct zone zone = {.is_ready = true};
	struct effect effect = {.data = NULL};

	ctx.settings->publish = true;
	zone_run(&zone, &ctx,
	        &(struct zone_view){
	                &members, &peers, &server, &home_monitor, &routes, delegation, reachability});
	do {
		effect_fini(&effect);
		assert_true(context_effect_next(&ctx, &effect));
	} while (effect.type != EFFECT_ZONE);
	return (char *)effect.data;
}

/* paz has made a key that begins as that of a name server's host: 8 characters take a day. Who has its name
 * could have all mail. */
static void a_name_server_has_its_addresses_from_above(void **state)
{
	struct name_server above = {
	        .pool = "mx.libre.test", .name = "paz-", .address = {ADDRESS_V4_BYTES, {198, 51, 100, 7}}};
	struct delegation delegation = {.list = &above, .count = 1, .seen_ms = 1};
	struct reachability reachability = {.has_round = true};
	char *text;

	(void)state;
	snprintf(above.name, sizeof above.name, "paz-%s.mx.libre.test", key_short_text(paz.key).text);
	paz.card.public6 = (struct address){ADDRESS_V6_BYTES, {0x2a, 0x02, 0x11, 0x11, [15] = 1}};
	person_tell(&paz, 1, &members, &ctx);
	members_find(&members, paz.key)->found[1].reached_ms = ctx.now.mono_ms;
	text = zone_text(&delegation, &reachability);
	assert_non_null(strstr(text, above.name));
	assert_null(strstr(text, "AAAA 2a02:1111::1"));
	free(text);
}

/* ana has lost the VPN, and serves many. If she said nothing then, she would count as dead. */
static void what_cant_be_reached_has_room_in_a_beacon(void **state)
{
	enum { HOMES = 1000, MET = BEACON_BYTES_MAX / 2 / ATTESTATION_SIZE };
	static uint8_t attested[MET][ATTESTATION_SIZE];
	struct home_monitor home_monitor = {.list = allocate(HOMES, sizeof *home_monitor.list),
	        .count = HOMES,
	        .seen = members.generation};
	const struct routes routes = {.count = 0};
	struct queue queue = {.count = 0};
	struct beacon beacon = {
	        .key = ana.key, .seq = INT64_MAX, .attested = bytes_of(attested, sizeof attested)};
	uint8_t *document = NULL;
	size_t length;

	(void)state;
	for (unsigned i = 0; i < HOMES; i++) {
		home_monitor.list[i] = (struct home_state){
		        .member = {(uint8_t)(i / 256), (uint8_t)i}, .word = HOME_UNREACHABLE, .asked = 1};
		if (i < MET)
			memcpy(attested[i], home_monitor.list[i].member, 2);
	}
	home_monitor_run(&home_monitor, &ctx, &members, &routes, &queue);
	beacon.unreachable =
	        bytes_of(home_monitor.unreachable, home_monitor.unreachable_count * (size_t)KEY16_SIZE);
	assert_in_range(home_monitor.unreachable_count, 500, HOMES);
	assert_int_equal(beacon_sign(&beacon, ana.secret, &document, &length), RESULT_OK);
	free(document);
	home_monitor_fini(&home_monitor);
}

/* luz and her friends have the same Internet provider, who has given two of three addresses to others. */
static void two_lost_addresses_of_three_are_lost(void **state)
{
	struct reachability reachability = {.attested_count = 0};
	struct person eva, mar;

	(void)state;
	person_init(&eva, 'e', "eva");
	person_init(&mar, 'm', "mar");
	persons_befriend(&luz, &eva);
	persons_befriend(&luz, &mar);
	person_tell(&luz, 1, &members, &ctx);
	person_tell(&eva, 1, &members, &ctx);
	person_tell(&mar, 1, &members, &ctx);
	members_find(&members, eva.key)->found[0].wrong_host_ms =
	        members_find(&members, mar.key)->found[0].wrong_host_ms = 1;
	reachability_run(&reachability, &ctx, &members, true);
	assert_false(reachability.is_intercepted);
	members_find(&members, luz.key)->found[0].wrong_host_ms = 1;
	reachability_run(&reachability, &ctx, &members, true);
	assert_true(reachability.is_intercepted);
	reachability_fini(&reachability);
}

/* paz would lose hers among all who let a crowd's mail out. */
static void own_mail_looks_for_friends_alone(void **state)
{
	struct delegation delegation = {.seen_ms = 1};
	struct reachability reachability = {.has_round = true};
	static struct person eva;
	char of_paz[100], of_eva[100], *text;

	(void)state;
	person_init(&eva, 'e', "eva");
	persons_befriend(&luz, &eva);
	persons_befriend(&luz, &paz);
	eva.card.offers_outbound = luz.card.offers_outbound = true;
	person_tell(&luz, 1, &members, &ctx);
	person_tell(&paz, 1, &members, &ctx);
	person_tell(&eva, 1, &members, &ctx);
	snprintf(of_paz, sizeof of_paz, "%s.mx.libre.test. 60 IN MX 10 luz-", key16_text(paz.key).text);
	snprintf(of_eva, sizeof of_eva, "%s.mx.libre.test. 60 IN MX 10 eva-", key16_text(paz.key).text);
	text = zone_text(&delegation, &reachability);
	assert_non_null(strstr(text, of_paz));
	assert_null(strstr(text, of_eva));
	free(text);
}

/* The Internet provider has given luz's address to somebody else. She is the only relay beside ana, and
 * publishes. */
static void a_lost_address_leaves_all_names(void **state)
{
	struct delegation delegation = {.seen_ms = 1, .publishers = &luz.key, .publisher_count = 1};
	struct reachability reachability = {.has_round = true};
	char under_paz[100], *text;

	(void)state;
	snprintf(under_paz, sizeof under_paz, "%s.mx.libre.test. 60 IN A 198.51.100.12",
	        key16_text(paz.key).text);
	paz.card.relays = false;
	persons_befriend(&paz, &luz);
	person_choose(&paz, &luz);
	person_serve(&luz, &paz);
	person_tell(&luz, 1, &members, &ctx);
	person_tell(&paz, 1, &members, &ctx);
	text = zone_text(&delegation, &reachability);
	assert_non_null(strstr(text, under_paz));
	assert_non_null(strstr(text, "*.mx.libre.test. 60 IN A 198.51.100.12"));
	free(text);
	members_find(&members, luz.key)->found[0] = (struct probe_result){.asked_ms = 1, .wrong_host_ms = 1};
	reachability_run(&reachability, &ctx, &members, true);
	ctx.now.mono_ms += 60000;
	text = zone_text(&delegation, &reachability);
	assert_null(strstr(text, "*.mx.libre.test. 60 IN A 198.51.100.12"));
	assert_null(strstr(text, under_paz));
	strcpy(strstr(under_paz, ".12"), ".1\n"); /* no name is empty: ana's own address is there now */
	assert_non_null(strstr(text, under_paz));
	free(text);
	reachability_fini(&reachability);
}

#define EACH(test) cmocka_unit_test_setup_teardown(test, begin, end)
UNIT_MAIN(EACH(one_friends_many_domains_leave_room_for_others),
        EACH(one_friends_many_rows_leave_room_for_others), EACH(silent_name_servers_hold_up_nobody),
        EACH(new_domains_without_end_hold_up_nobody), EACH(only_relays_of_ones_own_report),
        EACH(good_news_outweighs_bad_news), EACH(what_cant_be_reached_has_room_in_a_beacon),
        EACH(a_name_server_has_its_addresses_from_above), EACH(two_lost_addresses_of_three_are_lost),
        EACH(own_mail_looks_for_friends_alone), EACH(a_lost_address_leaves_all_names))
