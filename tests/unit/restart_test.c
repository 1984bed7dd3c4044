/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * ana's program begins anew: with what it has kept, and before anybody has answered.
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/core_state.h"
#include "tests/unit/fixtures.h"

enum { KEPT = 16 };

static struct person ana, luz;
static struct settings settings;
static struct timestamp now;
static struct core *core;
static struct kept {
	char name[sizeof((struct effect *)0)->name];
	uint8_t *data;
	size_t length;
} kept[KEPT];
static unsigned zones;     /* that were given */
static uint64_t mx_status; /* her last question for an MX */

static void keep(const struct effect *effect)
{
	struct kept *endpoint = kept;

	while (endpoint->length > 0 && strcmp(endpoint->name, effect->name) != 0)
		assert_true(++endpoint < kept + KEPT);
	free(endpoint->data);
	memcpy(endpoint->name, effect->name, sizeof endpoint->name);
	endpoint->data = effect->data;
	endpoint->length = effect->length;
}

/* Her mail server gives this answer; NULL: none. The zone above names luz's name server. All others are
 * silent. */
static void carry_out(const char *own)
{
	struct effect effect;
	char delegation[200];

	snprintf(delegation, sizeof delegation, "mx.libre.test server ns.luz.test 198.51.100.12 1 %s\n",
	        key_text(luz.key).text);

	while (core_effect_next(core, &effect)) {
		if (effect.type == EFFECT_PERSIST) {
			keep(&effect);
			continue;
		}
		if (effect_is_job(&effect, JOB_MTA_PROBE) && own != NULL)
			core_job_done(
			        core, now, result_from_text(effect.request->type, effect.id, true, own));
		if (effect_is_job(&effect, JOB_DELEGATION))
			core_job_done(core, now,
			        result_from_text(effect.request->type, effect.id, true, delegation));
		zones += effect.type == EFFECT_ZONE;
		effect_fini(&effect);
	}
}

static void pass(const char *own)
{
	for (unsigned round = 0; round < 10; round++) {
		carry_out(own);
		now.mono_ms += 1000;
		now.wall_ms += 1000;
		core_refresh_health(core, now); /* it sees what was told to its rooms, too */
	}
}

static void start(void)
{
	static const uint8_t seed[32] = {1};

	core_destroy(core);
	core = core_create(ana.secret, seed);
	for (unsigned i = 0; i < KEPT; i++) {
		if (kept[i].length > 0)
			core_restore(core, kept[i].name, bytes_of(kept[i].data, kept[i].length));
	}
	core_settings(core, now, &settings);
}

static int begin(void **state)
{
	(void)state;
	now = (struct timestamp){.mono_ms = 1000, .wall_ms = INT64_C(1800000000000)};
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	persons_befriend(&ana, &luz);
	person_choose(&luz, &ana);
	settings = settings_of(&ana);
	start();
	return 0;
}

static int end(void **state)
{
	(void)state;
	core_destroy(core);
	core = NULL;
	for (unsigned i = 0; i < KEPT; i++)
		free(kept[i].data);
	memset(kept, 0, sizeof kept);
	return 0;
}

/* Friends take mail only for who has one. */
static void her_home_stays_while_her_mail_server_is_down(void **state)
{
	const struct card *card;
	char answer[200];

	(void)state;
	snprintf(answer, sizeof answer, "up\nbanner mail.ana.test\nport 2525\npin %064d\n", 7);
	pass(answer);
	start();
	card = &core->members.self->card;
	assert_int_equal(card->home.port, 2525);
	pass("down 10.66.0.1:25: nothing listens there\n");
	assert_int_equal(card->home.port, 2525);
	assert_int_equal(card->home.pin_count, 1);
	assert_string_equal(card->banner, "mail.ana.test");
}

/* Its domains are in a database, and then the server itself has to say which are its own. */
static void a_server_that_is_down_cant_tell_its_domains(void **state)
{
	(void)state;
	pass("up\nbanner mail.ana.test\nlocal ana.test\n");
	assert_true(core->mta.is_up);
	now.mono_ms += 60000;
	pass("down 10.66.0.1:25: nothing listens there\ndriver-failed no database\n");
	assert_false(core->mta.is_up);
	assert_string_equal(core->mta.reason, "10.66.0.1:25: nothing listens there");
	assert_true(mta_has_domain(&core->mta, "ana.test"));
	now.mono_ms += 60000;
	pass("up\ndriver-failed no database\n");
	assert_true(core->mta.is_up);
}

/* The only publisher begins anew, too, and has met nobody yet. */
static void her_own_server_stays_among_her_relays(void **state)
{
	struct beacon beacon = {.mail_up = true};

	(void)state;
	pass(NULL);
	beacon.attested = bytes_of(core->members.self->attested[0], ATTESTATION_SIZE);
	person_tell(&luz, 1, &core->members, &core->ctx);
	person_beacon(&luz, 1, &beacon, &core->members, &core->ctx);
	pass(NULL);
	assert_true(sorted_set_contains(core->members.self->card.selected, KEY16_SIZE, ana.key, KEY16_SIZE));
	beacon.attested.length = 0;
	person_beacon(&luz, 2, &beacon, &core->members, &core->ctx);
	pass(NULL);
	assert_true(sorted_set_contains(core->members.self->card.selected, KEY16_SIZE, ana.key, KEY16_SIZE));
	for (unsigned minute = 0; minute < 3; minute++) {
		now.mono_ms += 60000;
		core_tick(core, now);
		person_beacon(&luz, 3 + minute, &beacon, &core->members, &core->ctx);
		pass(NULL);
	}
	assert_false(sorted_set_contains(core->members.self->card.selected, KEY16_SIZE, ana.key, KEY16_SIZE));
}

/* Her mailboxes are on another machine, and nobody has told this one the way. It would say "later" to all her
 * mail. */
static void her_own_server_relays_only_what_it_takes(void **state)
{
	struct domain_name own = {"ana.test"};
	struct beacon beacon = {.mail_up = true};

	(void)state;
	settings.home_server.port = 25;
	settings.domains = &own;
	settings.domain_count = 1;
	core_settings(core, now, &settings);
	pass("up\n");
	beacon.attested = bytes_of(core->members.self->attested[0], ATTESTATION_SIZE);
	person_tell(&luz, 1, &core->members, &core->ctx);
	person_beacon(&luz, 1, &beacon, &core->members, &core->ctx);
	pass(NULL);
	assert_false(sorted_set_contains(core->members.self->card.selected, KEY16_SIZE, ana.key, KEY16_SIZE));
	now.mono_ms += 60000;
	pass("up\nlocal ana.test\n");
	assert_true(sorted_set_contains(core->members.self->card.selected, KEY16_SIZE, ana.key, KEY16_SIZE));
}

/* If anybody could say how new ana's last card is, nobody would take her next one. */
static void only_her_signature_shows_a_newer_card(void **state)
{
	const struct have_entry entry = {.key = ana.key, .seq = INT64_MAX - 1};
	struct writer w = {.max = 1000};
	struct peer peer = {.id = 1, .is_up = true};
	struct message message;
	uint8_t *document;
	uint64_t seq;
	size_t length;

	(void)state;
	pass(NULL);
	seq = core->members.self->card.seq;
	message_write(&w, &(struct message){.type = MESSAGE_HAVE, .entries = &entry, .count = 1});
	assert_int_equal(message_read(writer_bytes(&w), &message), RESULT_OK);
	gossip_on_message(&core->gossip, &core->ctx, &core->peers, &core->members, &peer, &message);
	pass(NULL);
	assert_int_equal(core->members.self->card.seq, seq);
	writer_fini(&w);
	/* One that she has signed herself, before her disk was lost. */
	ana.card.seq = seq + 1000000;
	assert_int_equal(card_sign(&ana.card, ana.secret, &document, &length), RESULT_OK);
	gossip_on_message(&core->gossip, &core->ctx, &core->peers, &core->members, &peer,
	        &(struct message){
	                .type = MESSAGE_CARD, .key = ana.key, .document = bytes_of(document, length)});
	free(document);
	pass(NULL);
	assert_true(core->members.self->card.seq > seq + 1000000);
}

/* Those that her card doesn't have. She hears of it. */
static void so_many_domains_cant_be_told(void **state)
{
	enum { DOMAINS = 10000 };
	static struct domain_name domains[DOMAINS];
	struct effect effect;
	bool is_said = false;

	(void)state;
	for (unsigned i = 0; i < DOMAINS; i++)
		snprintf(domains[i].text, sizeof domains[i].text, "%05u.domain.ana.test", i);
	settings.domains = domains;
	settings.domain_count = DOMAINS;
	core_settings(core, now, &settings);
	while (core_effect_next(core, &effect)) {
		is_said |= effect.type == EFFECT_LOG &&
		           ((const struct event_record *)(void *)effect.data)->code == EVENT_CARD_TRUNCATED;
		effect_fini(&effect);
	}
	assert_true(is_said);
	assert_true(domains_contain(core->members.self->card.domains, domains[5000].text));
}

/* Each beacon with her key that she hasn't signed. The first one may be from before her clock was set back.
 */
static void a_copy_of_her_server_is_noticed(void **state)
{
	const struct beacon beacon = {.mail_up = true};

	(void)state;
	pass(NULL);
	for (unsigned i = 0; i < 2; i++) {
		assert_false(announce_is_cloned(&core->announce, &core->ctx));
		person_beacon(
		        &ana, core->members.self->beacon.seq + 1000, &beacon, &core->members, &core->ctx);
		pass(NULL);
	}
	assert_true(announce_is_cloned(&core->announce, &core->ctx));
	now.mono_ms += 150000;
	pass(NULL);
	assert_false(announce_is_cloned(&core->announce, &core->ctx));
}

static void without_her_disk_she_gives_no_empty_zone(void **state)
{
	(void)state;
	settings.publish = true;
	start();
	zones = 0;
	for (unsigned i = 0; i < 20; i++)
		pass(NULL);
	assert_int_equal(zones, 0);
	person_tell(&luz, 1, &core->members, &core->ctx);
	pass(NULL);
	pass(NULL);
	assert_int_not_equal(zones, 0);
}

/* What one of the two wants of the other, or of her mail server, whose answer this is. */
static bool carry_between(struct core *from, struct core *to, const char *own)
{
	enum { INCOMING = (int)0x80000000u };
	struct effect effect;
	bool is_any = false;

	while (core_effect_next(from, &effect)) {
		uint32_t there = effect.session ^ (uint32_t)INCOMING;

		is_any = true;
		if (effect.type == EFFECT_DIAL) {
			core_opened(to, now, there, &effect.endpoint);
			core_opened(from, now, effect.session, &effect.endpoint);
		} else if (effect.type == EFFECT_SEND) {
			core_recv(to, now, there, bytes_of(effect.data, effect.length));
		} else if (effect.type == EFFECT_CLOSE) {
			core_closed(to, now, there, DISCONNECT_CLOSED);
		} else if (effect_is_job(&effect, JOB_MTA_PROBE)) {
			core_job_done(
			        from, now, result_from_text(effect.request->type, effect.id, true, own));
		} else if (effect_is_job(&effect, JOB_MX_LOOKUP) && from == core) {
			mx_status = effect.id;
		}
		effect_fini(&effect);
	}
	return is_any;
}

/* She brings her server back from a copy, which doesn't have what meshd remembered. Her mail server comes
 * later. */
static void friends_keep_her_mail_while_she_builds_a_new_server(void **state)
{
	struct settings hers = settings_of(&luz);
	struct core *friend;
	char answer[200];

	(void)state;
	snprintf(answer, sizeof answer, "up\nbanner mail.ana.test\nport 2525\npin %064d\n", 7);
	friend = core_create(luz.secret, luz.key);
	core_settings(friend, now, &hers);
	for (unsigned i = 0; i < 400; i++) {
		if (i == 200) {
			core_destroy(core);
			core = core_create(ana.secret, ana.key);
			core_settings(core, now, &settings);
			strcpy(answer, "down 10.66.0.1:25: nothing listens there\n");
		}
		while (carry_between(core, friend, answer) || carry_between(friend, core, "up\n")) {
		}
		now.mono_ms += 500;
		now.wall_ms += 500;
		core_tick(core, now);
		core_tick(friend, now);
		if (i == 199 || i == 399)
			assert_int_equal(members_find(&friend->members, ana.key)->card.home.port, 2525);
	}
	core_destroy(friend);
}

static void talk(struct core *friend, unsigned ms)
{
	char answer[200];

	snprintf(answer, sizeof answer, "up\nport 2525\npin %064d\n", 7);
	for (unsigned i = 0; i < ms; i += 100) {
		while (carry_between(core, friend, answer) || carry_between(friend, core, answer)) {
		}
		now.mono_ms += 100;
		now.wall_ms += 100;
		core_tick(core, now);
		core_tick(friend, now);
	}
}

/* luz has changed her MX, and types `check`. Else ana would notice it after two minutes, or after an hour. */
static void a_word_to_look_again_is_never_lost(void **state)
{
	static struct domain_name domain = {"luz.test"};
	struct settings hers = settings_of(&luz);
	struct core *friend = core_create(luz.secret, luz.key);
	uint64_t before;

	(void)state;
	hers.domains = &domain;
	hers.domain_count = 1;
	core_settings(friend, now, &hers);
	talk(friend, 20000);
	/* It comes while the question of before is under way. */
	assert_int_not_equal(before = mx_status, 0);
	core_check(friend, now);
	talk(friend, 300);
	core_job_done(core, now, result_from_text(JOB_MX_LOOKUP, mx_status, true, "luz.test none\n"));
	talk(friend, 300);
	assert_int_not_equal(mx_status, before);
	/* It comes a moment after the last one. Then it waits, since each costs questions. */
	core_job_done(
	        core, now, result_from_text(JOB_MX_LOOKUP, before = mx_status, true, "luz.test none\n"));
	core_check(friend, now);
	talk(friend, 300);
	assert_int_equal(mx_status, before);
	talk(friend, 2000);
	assert_int_not_equal(mx_status, before);
	core_destroy(friend);
}

/* It isn't sent unasked. So she has to hear that there is one. */
static void a_large_card_comes_at_once_too(void **state)
{
	static struct domain_name domains[400];
	struct settings hers = settings_of(&luz);
	struct core *friend = core_create(luz.secret, luz.key);

	(void)state;
	core_settings(friend, now, &hers);
	talk(friend, 20000);
	for (hers.domains = domains; hers.domain_count < 400; hers.domain_count++)
		snprintf(domains[hers.domain_count].text, sizeof domains->text, "shop-%03u.luz.test",
		        hers.domain_count);
	core_settings(friend, now, &hers);
	talk(friend, 300);
	assert_true(
	        domains_contain(members_find(&core->members, luz.key)->card.domains, "shop-399.luz.test"));
	core_destroy(friend);
}

#define R(test) cmocka_unit_test_setup_teardown(test, begin, end)
UNIT_MAIN(R(her_home_stays_while_her_mail_server_is_down), R(a_server_that_is_down_cant_tell_its_domains),
        R(a_word_to_look_again_is_never_lost), R(a_large_card_comes_at_once_too),
        R(her_own_server_stays_among_her_relays), R(only_her_signature_shows_a_newer_card),
        R(her_own_server_relays_only_what_it_takes), R(friends_keep_her_mail_while_she_builds_a_new_server),
        R(so_many_domains_cant_be_told), R(a_copy_of_her_server_is_noticed),
        R(without_her_disk_she_gives_no_empty_zone))
