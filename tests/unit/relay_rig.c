/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include "tests/unit/relay_rig.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/alloc.h"

enum { PASSES_MAX = 100 }; /* at one instant; more means that the modules never come to rest */

struct rig rig;
struct person ana, luz, paz, eva;

static struct peer peer_slots[RIG_PEERS_MAX];
static struct peer *peer_list[RIG_PEERS_MAX];
static uint64_t last_seq;
static uint32_t last_session;

/* The linker puts this in place of peer_send(), so that the tests need no handshake. */
__typeof__(peer_send) __wrap_peer_send; // NOLINT(*-reserved-identifier,cert-dcl*)

void __wrap_peer_send(struct peer *peer, struct context *ctx, const struct message *message)
{
	struct buffer *latest = &rig.record.latest_sent[peer - peer_slots][message->type];

	(void)ctx;
	buffer_fini(latest);
	*latest = (struct buffer){.max = MESSAGE_SIZE_MAX};
	message_write(latest, message);
	rig.record.sent[message->type]++;
}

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
			strcpy(answer->reason, "timed out");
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
	if (result->status != HOME_GOOD)
		strcpy(result->reason, "not now");
}

static void answer_queue(struct job_result *result)
{
	struct queue_result *queue = &result->queue;

	for (unsigned i = 0; i < rig.world.queued_count; i++) {
		if (rig.world.queued[i].count > 0)
			*(struct queue_stats *)array_add(
			        &queue->domains, &queue->count, sizeof *queue->domains) = rig.world.queued[i];
	}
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
	entry->next_hop.address = rig.world.unlisted_address;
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
	} else if (request->type == JOB_MTA_PROBE) {
		result->mta_probe = rig.world.mta;
	} else if (request->type == JOB_RECIPIENTS && rig.world.local_parts != NULL) {
		for (unsigned i = 0; i < request->domains.count; i++)
			recipient_lists_add(&result->recipients, request->domains.names[i],
			        text_bytes(rig.world.local_parts));
	}
}

/* Offers a result to every module. Each takes only that of its own job. */
static void deliver(const struct job_result *result)
{
	mta_monitor_on_result(&rig.mta, &rig.ctx, result);
	queue_monitor_on_result(&rig.queue, &rig.ctx, result);
	queue_monitor_on_result(&rig.maps.names.queue, &rig.ctx, result);
	mx_monitor_on_result(&rig.mx, &rig.ctx, &rig.members, result);
	home_monitor_on_result(&rig.homes, &rig.ctx, result);
	route_maps_on_result(&rig.maps, &rig.ctx, &rig.routes, result);
	recipient_maps_on_result(&rig.recipients, &rig.ctx, result);
	local_recipients_on_result(&rig.local, &rig.ctx, result);
}

static void finish_job(enum job type)
{
	struct job_result result = {.type = type, .id = rig.record.latest_id[type]};

	if (rig.world.fails[type])
		job_result_fail(&result, JOB_ERROR_FAILED, text_bytes("it failed"));
	else
		answer(&rig.record.latest[type], &result);
	deliver(&result);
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
	if (!rig.world.hangs[type])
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

/* Carries out all effects. Returns true if there were any. */
static bool carry_out_effects(void)
{
	struct effect effect;
	bool had_effects = false;

	while (context_effect_next(&rig.ctx, &effect)) {
		had_effects = true;
		if (effect.type == EFFECT_JOB)
			run_job(&effect);
		else if (effect.type == EFFECT_PERSIST)
			store(&effect);
		else if (effect.type == EFFECT_LOG)
			count_event(&effect);
		effect_fini(&effect);
	}
	return had_effects;
}

/* --- the modules --- */

static void run_modules(void)
{
	struct route_inputs inputs = {&rig.members, &rig.mta, &rig.mx, &rig.homes, &rig.queue};
	struct context *ctx = &rig.ctx;

	trust_graph_run(&rig.members, ctx);
	mta_monitor_run(&rig.mta, ctx);
	routes_run(&rig.routes, ctx, &inputs);
	route_maps_run(&rig.maps, ctx, &rig.routes);
	recipient_maps_run(&rig.recipients, ctx, &rig.peers, &rig.members, &rig.routes, &rig.local);
	mx_monitor_run(&rig.mx, ctx);
	home_monitor_run(&rig.homes, ctx);
	queue_flush_run(&rig.flush, ctx, &rig.routes, &rig.maps, &rig.homes, &rig.queue);
	queue_monitor_run(&rig.queue, ctx);
	relay_reporter_run(&rig.report_feeds, ctx, &rig.peers, &rig.routes, &inputs);
	local_recipients_run(&rig.local, ctx, &rig.peers, &rig.members);
	relay_status_run(&rig.status, ctx, &rig.members);
}

static int64_t next_deadline(void)
{
	const int64_t deadlines_ms[] = {
	        mta_monitor_deadline(&rig.mta),
	        routes_deadline(&rig.routes),
	        route_maps_deadline(&rig.maps, &rig.ctx, &rig.routes),
	        recipient_maps_deadline(&rig.recipients, &rig.ctx),
	        mx_monitor_deadline(&rig.mx),
	        home_monitor_deadline(&rig.homes),
	        queue_monitor_deadline(&rig.queue),
	        feeds_deadline(&rig.report_feeds),
	        local_recipients_deadline(&rig.local, &rig.ctx),
	        relay_status_deadline(&rig.status),
	};
	int64_t deadline_ms = NEVER_MS;

	for (unsigned i = 0; i < sizeof deadlines_ms / sizeof *deadlines_ms; i++)
		deadline_ms = min_ms(deadline_ms, deadlines_ms[i]);
	return deadline_ms;
}

static void run_until_idle(void)
{
	unsigned passes = 0;

	do {
		assert_true(++passes < PASSES_MAX);
		run_modules();
	} while (carry_out_effects());
	assert_true(next_deadline() > rig.ctx.now.mono_ms);
}

static void advance(int64_t ms)
{
	rig.ctx.now.mono_ms += ms;
	rig.ctx.now.wall_ms += ms;
	run_until_idle();
}

void rig_pass(int64_t ms)
{
	int64_t end_ms = rig.ctx.now.mono_ms + ms;

	run_until_idle();
	while (rig.ctx.now.mono_ms < end_ms)
		advance(min_ms(next_deadline(), end_ms) - rig.ctx.now.mono_ms);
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
	settings_destroy(rig.ctx.settings);
	rig.ctx.settings = settings_copy(&rig.settings);
	rig.ctx.settings_generation++;
	members_invalidate(&rig.members);
	mta_monitor_refresh(&rig.mta);
	run_until_idle();
}

static void empty_modules(void)
{
	queue_monitor_fini(&rig.queue);
	mx_monitor_fini(&rig.mx);
	home_monitor_fini(&rig.homes);
	routes_fini(&rig.routes);
	queue_flush_fini(&rig.flush);
	recipient_maps_fini(&rig.recipients);
	local_recipients_fini(&rig.local);
	feeds_fini(&rig.report_feeds);
	relay_status_fini(&rig.status);
	outbound_policy_fini(&rig.outbound);
	rig.mta = (struct mta_monitor){.job_id = 0};
	rig.maps = (struct route_maps){.job_id = 0};
	rig.local = (struct local_recipients){.job_id = 0};
}

static bool is_kind(const struct effect *stored, const char *kind)
{
	return stored->length > 0 && strncmp(stored->name, kind, strlen(kind)) == 0;
}

void rig_restart(void)
{
	empty_modules();
	for (unsigned i = 0; i < RIG_STORED_MAX; i++) {
		const struct effect *stored = &rig.record.stored[i];
		struct bytes value = bytes_of(stored->data, stored->length);

		if (is_kind(stored, PERSIST_ROUTE))
			routes_restore_route(&rig.routes, value);
		else if (is_kind(stored, PERSIST_NEXT_HOP))
			routes_restore_next_hop(&rig.routes, value);
		else if (is_kind(stored, PERSIST_RECIPIENTS))
			recipient_maps_restore(&rig.recipients, value);
	}
}

int rig_setup(void **state)
{
	const struct person *const others[RIG_PEERS_MAX] = {&luz, &paz, &eva};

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

	rig = (struct rig){
	        .settings = settings_of(&ana), .peers = {.list = peer_list, .count = RIG_PEERS_MAX}};
	rig.world.home_status = HOME_GOOD;
	rig.world.mta.is_up = true;
	rig_set_mx(&luz);
	node_init(&rig.ctx, &rig.members, &ana, &rig.settings);
	rig_send_card(&ana, NULL);
	rig_send_card(&luz, "luz.test\n");
	rig_send_card(&paz, NULL);
	rig_send_card(&eva, NULL);
	for (unsigned i = 0; i < RIG_PEERS_MAX; i++) {
		peer_slots[i] = (struct peer){.is_up = false};
		memcpy(peer_slots[i].key, others[i]->key, KEY_SIZE);
		peer_list[i] = &peer_slots[i];
	}
	return 0;
}

int rig_teardown(void **state)
{
	(void)state;
	empty_modules();
	node_fini(&rig.ctx, &rig.members);
	for (unsigned i = 0; i < JOBS; i++)
		job_request_fini(&rig.record.latest[i]);
	for (unsigned i = 0; i < RIG_STORED_MAX; i++)
		free(rig.record.stored[i].data);
	for (unsigned i = 0; i < RIG_PEERS_MAX; i++) {
		for (unsigned type = 0; type < MESSAGE_TYPES; type++)
			buffer_fini(&rig.record.latest_sent[i][type]);
	}
	return 0;
}

/* --- actions and questions --- */

void rig_send_card(struct person *person, const char *domains)
{
	if (domains != NULL)
		snprintf(person->domains, sizeof person->domains, "%s", domains);
	assert_int_equal(person_send_card(person, ++last_seq, &rig.members, &rig.ctx), RESULT_OK);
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

static struct peer *peer_of(const struct person *person)
{
	struct peer *peer = peer_slots;

	while (memcmp(peer->key, person->key, KEY_SIZE) != 0)
		peer++;
	return peer;
}

void rig_connect(const struct person *person)
{
	peer_of(person)->id = ++last_session;
	peer_of(person)->is_up = true;
	rig.peers.generation++;
}

void rig_disconnect(const struct person *person)
{
	peer_of(person)->is_up = false;
	rig.peers.generation++;
}

void rig_receive(const struct person *person, const struct message *message)
{
	struct buffer writer = {.max = MESSAGE_SIZE_MAX};
	struct message decoded;

	message_write(&writer, message);
	assert_int_equal(message_read(buffer_bytes(&writer), &decoded), RESULT_OK);
	if (decoded.type == MESSAGE_ACCEPT_STATUS)
		local_recipients_on_accept_status(&rig.local, &rig.status, person->key);
	if (decoded.type == MESSAGE_RECIPIENTS)
		recipient_maps_on_message(
		        &rig.recipients, &rig.ctx, &rig.routes, rig_member(person), &decoded);
	else
		relay_status_on_message(&rig.status, &rig.ctx, &rig.members, rig_member(person), &decoded);
	buffer_fini(&writer);
}

struct message rig_sent(const struct person *person, enum message_type type)
{
	const struct buffer *latest = &rig.record.latest_sent[peer_of(person) - peer_slots][type];
	struct message message;

	assert_int_equal(message_read(buffer_bytes(latest), &message), RESULT_OK);
	return message;
}

const struct member *rig_member(const struct person *person)
{
	return members_find(&rig.members, person->key);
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
	const struct route *route = routes_find(&rig.routes, domain);

	return route != NULL ? route->state : ROUTE_DELETED;
}

bool rig_is_routed_to(const char *domain, const struct person *person)
{
	return routes_find_owned(&rig.routes, domain, person->key) != NULL;
}
