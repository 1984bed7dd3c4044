/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "tests/unit/support/relay_rig.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

#define INCOMING_BIT 0x80000000u /* see core_opened() */

enum { TICKS_MAX = 100 }; /* per instant; more means that the core is spinning */
enum { LINKS = 3 };

struct rig rig;
struct person ana, luz, paz, eva;

/* The other end of a session with ana. */
static struct link {
	const struct person *person;
	struct identity identity;
	struct session session;
	uint32_t id;                         /* 0: not connected */
	struct buffer latest[MESSAGE_TYPES]; /* last encoded message of each type from ana */
} links[LINKS];

static uint64_t last_seq;
static uint32_t last_session;

/* --- the world --- */

static struct mx_record member_record(uint16_t preference, const struct person *person)
{
	struct mx_record record = {.preference = preference};

	snprintf(record.host, sizeof record.host, "%s.mx.libre.test", key16_text(person->key).text);
	return record;
}

static void answer_mx_lookup(const struct domain_list *domains, struct mx_result *result)
{
	struct mx_record paz_record = member_record(10, &paz);

	for (unsigned i = 0; i < domains->count; i++) {
		struct mx_answer *answer = array_add(&result->answers, &result->count, sizeof *answer);
		bool is_paz = strcmp(domains->names[i], "paz.test") == 0;

		snprintf(answer->domain, sizeof answer->domain, "%s", domains->names[i]);
		answer->status = is_paz ? MX_LOOKUP_OK : rig.world.mx_status;
		if (answer->status != MX_LOOKUP_OK) {
			strcpy(answer->reason.text, "timed out");
			continue;
		}
		answer->record_count = is_paz ? 1 : rig.world.mx_count;
		answer->records = array_copy(
		        is_paz ? &paz_record : rig.world.mx, answer->record_count, sizeof paz_record);
	}
}

static void answer_home_probe(const struct home_probe_request *request, struct home_probe_result *result)
{
	bool is_blocked = request->next_hop.home.port == rig.world.blocked_port;

	result->status = is_blocked ? HOME_UNREACHABLE : rig.world.home_status;
	result->size_limit = result->status == HOME_GOOD ? rig.world.size_limit : 0;
	if (result->status != HOME_GOOD)
		strcpy(result->reason.text, "not now");
}

static void answer_queue(struct job_result *result)
{
	struct queue_result *queue = &result->queue;

	for (unsigned i = 0; i < rig.world.queued_count; i++) {
		if (rig.world.queued[i].count > 0)
			*(struct queue_stats *)array_add(
			        &queue->domains, &queue->count, sizeof *queue->domains) = rig.world.queued[i];
	}
	queue->outbound_count = rig.world.leaving.count > 0;
	queue->outbound = array_copy(&rig.world.leaving, queue->outbound_count, sizeof *queue->outbound);
	queue->lifetime_s = 3600;
	result->rejected = rig.world.queue_rejected;
}

static void answer_route_maps(struct route_maps_result *result)
{
	struct route_entry *entry;

	if (rig.world.unlisted_domain == NULL)
		return;
	entry = array_add(&result->unlisted, &result->count, sizeof *entry);
	text_set(&entry->domain, text_bytes(rig.world.unlisted_domain));
	entry->next_hop = rig.world.unlisted_next_hop;
	rig.world.unlisted_domain = NULL;
}

static void answer(const struct job_request *request, struct job_result *result)
{
	if (request->type == JOB_MX_LOOKUP) {
		answer_mx_lookup(&request->domains, &result->mx);
	} else if (request->type == JOB_HOME_PROBE) {
		answer_home_probe(&request->home_probe, &result->home_probe);
	} else if (request->type == JOB_QUEUE) {
		answer_queue(result);
	} else if (request->type == JOB_ROUTE_MAPS) {
		answer_route_maps(&result->route_maps);
	} else if (request->type == JOB_EXIT_PORT) {
		result->exit_port = rig.world.exit_port;
	} else if (request->type == JOB_EXIT_NAMES) {
		result->exit_names = rig.world.exit_names;
	} else if (request->type == JOB_MTA_PROBE) {
		result->mta_probe = rig.world.mta;
	} else if (request->type == JOB_RECIPIENTS && rig.world.local_parts != NULL) {
		for (unsigned i = 0; i < request->domains.count; i++)
			recipient_lists_add(&result->recipients.listed, request->domains.names[i],
			        text_bytes(rig.world.local_parts));
	}
}

/* The other jobs concern neither the relay nor the MTA, and are never answered. */
static bool is_modeled(enum job type)
{
	return type == JOB_MX_LOOKUP || type == JOB_HOME_PROBE || type == JOB_QUEUE ||
	       type == JOB_ROUTE_MAPS || type == JOB_MTA_PROBE || type == JOB_RECIPIENTS ||
	       type == JOB_RECIPIENT_MAPS || type == JOB_FLUSH || type == JOB_OUTAGE_NOTICE ||
	       type == JOB_EXIT_PORT || type == JOB_EXIT_NAMES;
}

static void finish_job(enum job type)
{
	struct job_result result = {.type = type, .id = rig.record.latest_id[type]};

	if (rig.world.fails[type])
		job_result_fail(&result, JOB_ERROR_FAILED, text_reason("it failed"));
	else
		answer(&rig.record.latest[type], &result);
	core_job_done(rig.core, rig.now, &result);
	job_result_fini(&result);
}

static void run_job(struct effect *effect)
{
	enum job type = effect->request->type;

	job_request_fini(&rig.record.latest[type]);
	rig.record.latest[type] = *effect->request;
	*effect->request = (struct job_request){.type = type};
	rig.record.latest_id[type] = effect->id;
	rig.record.jobs[type]++;
	if (is_modeled(type) && !rig.world.hangs[type])
		finish_job(type);
}

static void store(struct effect *effect)
{
	for (unsigned i = 0; i < RIG_STORED_MAX; i++) {
		struct effect *slot = &rig.record.stored[i];

		if (slot->name[0] == '\0' || strcmp(slot->name, effect->name) == 0) {
			free(slot->data);
			*slot = *effect;
			effect->data = NULL;
			return;
		}
	}
}

static void count_event(const struct effect *effect)
{
	struct event_record record;

	memcpy(&record, effect->data, sizeof record);
	rig.record.events[record.code]++;
}

/* --- sessions --- */

static struct link *link_of(const struct person *person)
{
	struct link *link = links;

	while (link->person != person)
		link++;
	return link;
}

static void drop_link(struct link *link)
{
	session_fini(&link->session);
	link->session = (struct session){.handshake = NULL};
	link->id = 0;
}

static void flush_link(struct link *link)
{
	uint8_t *data;
	size_t length;

	if (link->session.output.length == 0)
		return;
	assert_int_equal(buffer_take(&link->session.output, &data, &length), RESULT_OK);
	core_recv(rig.core, rig.now, link->id, bytes_of(data, length));
	free(data);
}

static void send_message(struct link *link, const struct message *message)
{
	struct buffer writer = {.max = MESSAGE_SIZE_MAX};

	message_write(&writer, message);
	assert_int_equal(session_send(&link->session, buffer_bytes(&writer)), RESULT_OK);
	buffer_fini(&writer);
	flush_link(link);
}

static void record_message(struct link *link, struct bytes encoded)
{
	struct message message;

	assert_int_equal(message_read(encoded, &message), RESULT_OK);
	buffer_fini(&link->latest[message.type]);
	link->latest[message.type] = (struct buffer){.max = MESSAGE_SIZE_MAX};
	buffer_append(&link->latest[message.type], encoded.data, encoded.length);
	rig.record.sent[message.type]++;
}

static void receive_bytes(struct link *link, struct bytes bytes)
{
	enum session_state before;
	struct bytes encoded;

	assert_int_equal(session_feed(&link->session, bytes), RESULT_OK);
	do {
		before = link->session.state;
		assert_int_equal(session_next(&link->session, &link->identity, &encoded), RESULT_OK);
		if (encoded.length > 0)
			record_message(link, encoded);
	} while (encoded.length > 0 || link->session.state != before);
	flush_link(link);
}

/* Executes EFFECT_SEND or EFFECT_CLOSE. Outgoing dials are never answered. */
static void pass_to_link(const struct effect *effect)
{
	for (struct link *link = links; link < links + LINKS; link++) {
		if (link->id == effect->session && effect->type == EFFECT_SEND)
			receive_bytes(link, bytes_of(effect->data, effect->length));
		else if (link->id == effect->session)
			drop_link(link);
	}
}

/* --- the core --- */

static void execute_effects(void)
{
	struct effect effect;

	while (core_effect_next(rig.core, &effect)) {
		if (effect.type == EFFECT_JOB)
			run_job(&effect);
		else if (effect.type == EFFECT_PERSIST)
			store(&effect);
		else if (effect.type == EFFECT_LOG)
			count_event(&effect);
		else if (effect.type == EFFECT_SEND || effect.type == EFFECT_CLOSE)
			pass_to_link(&effect);
		effect_fini(&effect);
	}
}

static void run_until_idle(void)
{
	unsigned ticks = 0;

	do {
		assert_true(++ticks < TICKS_MAX);
		core_tick(rig.core, rig.now);
		execute_effects();
	} while (rig.core->is_dirty || core_deadline(rig.core) <= rig.now.mono_ms);
}

static void advance(int64_t ms)
{
	rig.now.mono_ms += ms;
	rig.now.wall_ms += ms;
	for (struct link *link = links; link < links + LINKS; link++) {
		if (link->id != 0)
			send_message(link, &(struct message){.type = MESSAGE_PING});
	}
	run_until_idle();
}

void rig_pass(int64_t ms)
{
	int64_t end_ms = rig.now.mono_ms + ms;

	run_until_idle();
	while (rig.now.mono_ms < end_ms)
		advance(min_ms(core_deadline(rig.core), end_ms) - rig.now.mono_ms);
}

void rig_pass_hours(unsigned hours)
{
	run_until_idle();
	for (unsigned hour = 0; hour < hours; hour++)
		advance(HOUR_MS);
}

void rig_finish_job(enum job type)
{
	finish_job(type);
	run_until_idle();
}

void rig_reload(void)
{
	core_settings(rig.core, rig.now, &rig.settings);
	run_until_idle();
}

static void start_core(void)
{
	rig.core = core_create(ana.secret, (const uint8_t[32]){1});
	for (unsigned i = 0; i < RIG_STORED_MAX; i++) {
		const struct effect *stored = &rig.record.stored[i];

		if (stored->length > 0)
			core_restore(rig.core, stored->name, bytes_of(stored->data, stored->length));
	}
	core_settings(rig.core, rig.now, &rig.settings);
}

static void stop_core(void)
{
	core_destroy(rig.core);
	for (struct link *link = links; link < links + LINKS; link++)
		drop_link(link);
}

void rig_restart(void)
{
	stop_core();
	start_core();
}

int rig_setup(void **state)
{
	const struct person *const others[LINKS] = {&luz, &paz, &eva};

	(void)state;
	person_init(&ana, 'a', "ana");
	person_init(&luz, 'l', "luz");
	person_init(&paz, 'p', "paz");
	person_init(&eva, 'e', "eva");
	persons_befriend(&ana, &luz);
	persons_befriend(&ana, &paz);
	persons_befriend(&luz, &eva);
	person_select(&luz, &ana);
	person_select(&paz, &ana);

	rig = (struct rig){.settings = settings_of(&ana),
	        .now = {.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)}};
	rig.world.home_status = HOME_GOOD;
	rig.world.mta.is_up = true;
	rig_set_mx(&luz);
	start_core();
	rig_send_card(&luz, "luz.test\n");
	rig_send_card(&paz, NULL);
	rig_send_card(&eva, NULL);
	for (unsigned i = 0; i < LINKS; i++)
		links[i] = (struct link){.person = others[i]};
	return 0;
}

int rig_teardown(void **state)
{
	(void)state;
	stop_core();
	for (unsigned i = 0; i < JOBS; i++)
		job_request_fini(&rig.record.latest[i]);
	for (unsigned i = 0; i < RIG_STORED_MAX; i++)
		free(rig.record.stored[i].data);
	for (unsigned i = 0; i < LINKS; i++) {
		for (unsigned type = 0; type < MESSAGE_TYPES; type++)
			buffer_fini(&links[i].latest[type]);
	}
	return 0;
}

/* --- actions and queries --- */

void rig_send_card(struct person *person, const char *domains)
{
	if (domains != NULL)
		snprintf(person->domains, sizeof person->domains, "%s", domains);
	assert_int_equal(person_send_card(person, ++last_seq, &rig.core->members, &rig.core->ctx), RESULT_OK);
	rig.core->is_dirty = true;
}

void rig_set_mx(const struct person *person)
{
	rig.world.mx_status = MX_LOOKUP_OK;
	rig.world.mx_count = 0;
	if (person != NULL)
		rig_add_mx_member(10, person);
	else
		rig_add_mx_host(10, "mail.provider.test");
}

void rig_add_mx_host(uint16_t preference, const char *host)
{
	struct mx_record *record = &rig.world.mx[rig.world.mx_count++];

	record->preference = preference;
	snprintf(record->host, sizeof record->host, "%s", host);
}

void rig_add_mx_member(uint16_t preference, const struct person *person)
{
	rig.world.mx[rig.world.mx_count++] = member_record(preference, person);
}

struct queue_stats *rig_queue(const char *domain, uint64_t messages)
{
	struct queue_stats *queued = rig.world.queued;

	while (queued->domain[0] != '\0' && strcmp(queued->domain, domain) != 0)
		queued++;
	if (queued->domain[0] == '\0')
		rig.world.queued_count++;
	snprintf(queued->domain, sizeof queued->domain, "%s", domain);
	queued->count = messages;
	return queued;
}

void rig_connect(const struct person *person)
{
	static const uint8_t random[KEY_SIZE] = {2};
	struct link *link = link_of(person);

	rig_disconnect(person);
	link->id = INCOMING_BIT | ++last_session;
	identity_init(&link->identity, person->secret, random);
	link->identity.hello = hello_local(text_bytes(settings_pools_text(&rig.settings).text));
	assert_int_equal(session_init(&link->session, true, &link->identity, random), RESULT_OK);
	core_opened(rig.core, rig.now, link->id, &person->card.vpn);
	flush_link(link);
	run_until_idle();
}

void rig_disconnect(const struct person *person)
{
	struct link *link = link_of(person);

	if (link->id != 0)
		core_closed(rig.core, rig.now, link->id, DISCONNECT_CLOSED);
	drop_link(link);
}

void rig_receive(const struct person *person, const struct message *message)
{
	if (link_of(person)->id == 0)
		rig_connect(person);
	send_message(link_of(person), message);
}

void rig_request_refresh(const struct person *person)
{
	rig_receive(person, &(struct message){.type = MESSAGE_REFRESH});
}

struct message rig_sent(const struct person *person, enum message_type type)
{
	const struct buffer *latest = &link_of(person)->latest[type];
	struct message message;

	assert_int_equal(message_read(buffer_bytes(latest), &message), RESULT_OK);
	return message;
}

const struct member *rig_member(const struct person *person)
{
	return members_find(&rig.core->members, person->key);
}

const struct route_entry *rig_mapped(const char *domain)
{
	const struct route_maps_request *maps = &rig.record.latest[JOB_ROUTE_MAPS].route_maps;

	for (unsigned i = 0; i < maps->count; i++) {
		if (strcmp(maps->routes[i].domain, domain) == 0)
			return &maps->routes[i];
	}
	return NULL;
}

enum route_state rig_state(const char *domain)
{
	const struct route *route = routes_find(&rig.core->routes, domain);

	return route != NULL ? route->state : ROUTE_DELETED;
}

bool rig_is_routed_to(const char *domain, const struct person *person)
{
	return routes_find_owned(&rig.core->routes, domain, person->key) != NULL;
}

void rig_fill_friends(void)
{
	static struct friend friends[CARD_FRIENDS_MAX];

	memcpy(friends, rig.settings.friends, rig.settings.friend_count * sizeof *friends);
	for (unsigned i = rig.settings.friend_count; i < CARD_FRIENDS_MAX; i++)
		friends[i].key[0] = (uint8_t)i;
	rig.settings.friends = friends;
	rig.settings.friend_count = CARD_FRIENDS_MAX;
	rig_reload();
}
