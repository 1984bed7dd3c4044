/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/node.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "agent/log.h"
#include "proto/util/alloc.h"
#include "store/codec/job_codec.h"
#include "tests/simulation/addresses.h"
#include "tests/simulation/byzantine.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/jobs.h"
#include "tests/simulation/network.h"
#include "tests/simulation/operators.h"
#include "tests/simulation/sabotage.h"

#define EPOCH_MS INT64_C(1800000000000) /* the wall clock at time 0: January 2027 */

enum {
	JOB_MIN_MS = 20,
	JOB_SPREAD_MS = 2000,
	WRITE_SPREAD_MS = 300,
	HINT_LOSS_PERCENT = 30,
	BUSY_TICKS_MAX = 20,
	LOG_LINES_PER_HOUR_MAX = 1200, /* even under attack; about 3 MiB a day */
};

/* An effect that the core expects an answer to. */
struct pending_job {
	struct node *node;
	unsigned incarnation; /* which run of the core started the job */
	struct effect effect;
	struct job_result *result; /* NULL until the job has run */
};

static void drain_effects(struct world *world, struct node *node);

struct node *node_add(struct world *world, const char *name)
{
	struct node *node = &world->nodes[world->node_count];
	uint8_t seed[crypto_sign_SEEDBYTES];

	node->index = world->node_count++;
	snprintf(node->name, sizeof node->name, "%s", name);
	random_bytes(world, seed, sizeof seed);
	crypto_sign_seed_keypair(node->key, node->secret, seed);
	random_bytes(world, node->mta.pin, sizeof node->mta.pin);
	node->vpn = (struct address){
	        .length = ADDRESS_V4_BYTES, .bytes = {10, 66, 0, (uint8_t)(node->index + 1)}};
	return node;
}

struct node *node_at_public(struct world *world, const struct address *address)
{
	const struct internet_host *host = internet_host(world, address);
	struct node *owner;

	if (host == NULL || host->owner == NULL)
		return NULL;
	owner = &world->nodes[host->owner->index];
	if (owner->has_undone_relay)
		return NULL;
	/* Byzantine members never give up an address. */
	return owner->is_byzantine || address_compare(&owner->public, address) == 0 ? owner : NULL;
}

struct node *node_at_vpn(struct world *world, const struct address *address)
{
	for (unsigned i = 0; i < world->node_count; i++) {
		if (address_compare(&world->nodes[i].vpn, address) == 0)
			return &world->nodes[i];
	}
	return NULL;
}

bool nodes_are_friends(const struct node *a, const struct node *b)
{
	return a->friends[b->index] && b->friends[a->index];
}

const struct former *node_former(const struct node *node, const struct node *other)
{
	const struct former *former = &node->former[other->index];

	return former->removed_s != 0 && !node->friends[other->index] ? former : NULL;
}

int64_t node_wall_ms(const struct node *node, int64_t at_ms)
{
	return EPOCH_MS + at_ms + node->skew_ms;
}

struct timestamp node_now(const struct world *world, const struct node *node)
{
	return (struct timestamp){
	        .mono_ms = world->now_ms - node->booted_ms + 1, .wall_ms = node_wall_ms(node, world->now_ms)};
}

/* --- Disk --- */

/* Stores a copy of `value` under `name`; an empty value deletes the entry. */
static void disk_put(struct disk *disk, const char *name, struct bytes value)
{
	struct disk_entry *entry = NULL;

	for (unsigned i = 0; i < disk->count && entry == NULL; i++) {
		if (strcmp(disk->entries[i].name, name) == 0)
			entry = &disk->entries[i];
	}
	if (entry == NULL) {
		entry = array_add(&disk->entries, &disk->count, sizeof *entry);
		snprintf(entry->name, sizeof entry->name, "%s", name);
	}
	free(entry->data);
	if (value.length == 0) {
		*entry = disk->entries[--disk->count];
		return;
	}
	entry->data = array_copy(value.data, value.length, 1);
	entry->length = value.length;
}

void disk_copy(struct disk *to, const struct disk *from)
{
	for (unsigned i = 0; i < to->count; i++)
		free(to->entries[i].data);
	to->count = 0;
	for (unsigned i = 0; i < from->count; i++) {
		const struct disk_entry *entry = &from->entries[i];

		disk_put(to, entry->name, bytes_of(entry->data, entry->length));
	}
}

/* --- Effects --- */

static bool is_waiting_for(const struct pending_job *job)
{
	return job->node->core != NULL && job->node->incarnation == job->incarnation;
}

static void complete_job(struct world *world, const struct pending_job *job)
{
	if (is_waiting_for(job))
		core_job_done(job->node->core, node_now(world, job->node), job->result);
}

/* Runs the job if it has not run yet. Returns the delay before its result is delivered. */
static int64_t run_job(struct world *world, struct pending_job *job)
{
	if (job->effect.type != EFFECT_JOB || job->result != NULL)
		return 0;
	job->result = allocate(1, sizeof *job->result);
	*job->result = (struct job_result){.type = job->effect.request->type, .id = job->effect.id};
	job_run(world, job->node, job->effect.request, job->result);
	return job_wait_ms(job->result);
}

static void complete_zone(struct world *world, const struct pending_job *job)
{
	struct node *node = job->node;
	bool ok = !node_has_fault(world, node, FAULT_DISK_FULL);

	if (ok)
		served_zone_load(world, node, &job->effect);
	if (is_waiting_for(job))
		core_zone_done(node->core, node_now(world, node), job->effect.id, ok,
		        text_bytes(ok ? "" : "No space left on device"));
}

/* Completes a job or a zone. It takes effect even if the core that asked for it has died meanwhile. */
static void on_job_due(struct world *world, void *subject, uint64_t unused)
{
	struct pending_job *job = subject;

	(void)unused;
	if (!node_has_fault(world, job->node, FAULT_POWER_OFF)) {
		int64_t wait_ms = run_job(world, job);

		if (wait_ms > 0) {
			schedule_at(world, world->now_ms + wait_ms, on_job_due, job, 0);
			return;
		}
		if (job->effect.type == EFFECT_ZONE)
			complete_zone(world, job);
		else
			complete_job(world, job);
		if (is_waiting_for(job))
			drain_effects(world, job->node);
	}
	if (job->result != NULL)
		job_result_fini(job->result);
	free(job->result);
	effect_fini(&job->effect);
	free(job);
}

/* Takes ownership of the effect's data. Writes complete in order; other jobs may be reordered. */
static void start_job(struct world *world, struct node *node, struct effect *effect)
{
	struct pending_job *job = allocate(1, sizeof *job);
	bool is_write = effect->type == EFFECT_ZONE || effect->request->type == JOB_ROUTE_MAPS ||
	                effect->request->type == JOB_RELAY_ROSTER;
	int64_t due_ms =
	        world->now_ms + JOB_MIN_MS + random_up_to(world, is_write ? WRITE_SPREAD_MS : JOB_SPREAD_MS);

	if (is_write) {
		due_ms = max_ms(due_ms, node->writing_ms + 1);
		node->writing_ms = due_ms;
	}
	*job = (struct pending_job){.node = node, .incarnation = node->incarnation, .effect = *effect};
	*effect = (struct effect){.type = effect->type};
	schedule_at(world, due_ms, on_job_due, job, 0);
}

/* Handles EFFECT_DIAL. A member may connect only to current or former friends (SPEC 5.1). */
static void dial(struct world *world, struct node *node, const struct effect *effect)
{
	const struct address *address = &effect->endpoint.address;
	const struct node *peer = node_at_vpn(world, address);

	if (rule_fails(world, RULE_DIALS_FRIENDS,
	            peer != NULL && (node->friends[peer->index] || node_former(node, peer) != NULL)))
		violation(world, RULE_DIALS_FRIENDS, "%s dials %s, which is not a friend's address",
		        node->name, address_text(address).text);
	network_dial(world, node, effect->session, &effect->endpoint);
}

struct log_line {
	char text[LOG_LINE_SIZE];
};

static struct log_line format_event(const struct effect *effect)
{
	struct event_record record;
	struct log_line line;

	memcpy(&record, effect->data, sizeof record);
	log_format(&record, line.text);
	return line;
}

static void write_log(struct world *world, struct node *node, const struct effect *effect)
{
	int64_t hour = world->now_ms / HOUR;

	if (world->wants_trace)
		trace(world, node, "log: %s", format_event(effect).text);
	operator_on_log(world, node, (const void *)effect->data);
	node->log_count = hour == node->log_hour ? node->log_count + 1 : 1;
	node->log_hour = hour;
	if (rule_fails(world, RULE_FEW_LOG_LINES, node->log_count <= LOG_LINES_PER_HOUR_MAX))
		violation(world, RULE_FEW_LOG_LINES, "%s has logged over %d lines in one hour", node->name,
		        LOG_LINES_PER_HOUR_MAX);
}

static void apply_effect(struct world *world, struct node *node, struct effect *effect)
{
	switch (effect->type) {
	case EFFECT_SEND:
		network_send(world, node, effect->session, bytes_of(effect->data, effect->length));
		break;
	case EFFECT_CLOSE:
		network_close(world, node, effect->session);
		break;
	case EFFECT_DIAL:
		dial(world, node, effect);
		break;
	case EFFECT_PERSIST:
		disk_put(&node->disk, effect->name, bytes_of(effect->data, effect->length));
		break;
	case EFFECT_ZONE:
	case EFFECT_JOB:
		start_job(world, node, effect);
		break;
	case EFFECT_LOG:
		write_log(world, node, effect);
		break;
	}
}

static void digest_bytes(struct world *world, const void *data, size_t length)
{
	for (size_t i = 0; i < length; i++)
		world->digest = (world->digest ^ ((const uint8_t *)data)[i]) * 0x100000001b3;
}

static void digest_text(struct world *world, const char *text)
{
	digest_bytes(world, text, strlen(text) + 1);
}

/* Hashes an effect. Structs are hashed in their text form, because they hold pointers and padding. */
static void digest_effect(struct world *world, const struct node *node, const struct effect *effect)
{
	const uint64_t fields[] = {(uint64_t)world->now_ms, node->index, effect->type, effect->id,
	        effect->session, effect->endpoint.port};

	digest_bytes(world, fields, sizeof fields);
	digest_bytes(world, effect->endpoint.address.bytes, effect->endpoint.address.length);
	digest_text(world, effect->name);
	if (effect->type == EFFECT_JOB) {
		char *request = codec_encode_request(effect->request);

		digest_text(world, job_types[effect->request->type].name);
		digest_text(world, request);
		free(request);
	} else if (effect->type == EFFECT_LOG) {
		digest_text(world, format_event(effect).text);
	} else {
		digest_bytes(world, effect->data, effect->length);
	}
}

/* Checks for a busy loop: a core may request an immediate tick only a few times in a row. */
static void check_deadline(struct world *world, struct node *node, int64_t now_ms)
{
	int64_t wait_ms = sabotage_deadline(world, node) - now_ms;

	node->busy_ticks = wait_ms <= 1 ? node->busy_ticks + 1 : 0;
	if (rule_fails(world, RULE_NO_BUSY_LOOP, wait_ms > 0 && node->busy_ticks <= BUSY_TICKS_MAX))
		violation(world, RULE_NO_BUSY_LOOP, "%s wants a tick in %d ms, after %u such ticks",
		        node->name, (int)wait_ms, node->busy_ticks);
}

static void on_tick(struct world *world, void *subject, uint64_t incarnation)
{
	struct node *node = subject;
	struct timestamp now = node_now(world, node);

	if (node->core == NULL || node->incarnation != incarnation || node->tick_ms != world->now_ms)
		return;
	node->tick_ms = NEVER_MS;
	core_tick(node->core, now);
	check_deadline(world, node, now.mono_ms);
	drain_effects(world, node);
}

static void schedule_tick(struct world *world, struct node *node)
{
	int64_t deadline_ms = sabotage_deadline(world, node), tick_ms;

	if (deadline_ms == NEVER_MS)
		return;
	tick_ms = world->now_ms + max_ms(deadline_ms - node_now(world, node).mono_ms, 0);
	if (tick_ms < node->tick_ms) {
		node->tick_ms = tick_ms;
		schedule_at(world, tick_ms, on_tick, node, node->incarnation);
	}
}

/* Carries out all effects of the core, and schedules its next tick. Call it after each input. */
static void drain_effects(struct world *world, struct node *node)
{
	enum stream before = random_switch(world, STREAM_REACTIONS);
	struct effect effect;

	while (core_effect_next(node->core, &effect)) {
		if (world->wants_digest)
			digest_effect(world, node, &effect);
		for (unsigned times = sabotage_effect(world, node, &effect); times > 0; times--)
			apply_effect(world, node, &effect);
		effect_fini(&effect);
	}
	schedule_tick(world, node);
	random_switch(world, before);
}

/* --- Input from the network --- */

bool node_is_listening(const struct node *node)
{
	return node->core != NULL || node->is_byzantine;
}

void node_on_opened(struct world *world, struct node *node, uint32_t session, const struct endpoint *peer)
{
	if (node->is_byzantine) {
		byzantine_on_opened(world, node, session);
		return;
	}
	core_opened(node->core, node_now(world, node), session, peer);
	drain_effects(world, node);
}

void node_on_received(struct world *world, struct node *node, uint32_t session, struct bytes bytes)
{
	if (node->is_byzantine) {
		byzantine_on_received(world, session, bytes);
		return;
	}
	core_recv(node->core, node_now(world, node), session, bytes);
	drain_effects(world, node);
}

void node_on_closed(struct world *world, struct node *node, uint32_t session, enum disconnect cause)
{
	if (node->is_byzantine) {
		byzantine_on_closed(world, session);
		return;
	}
	core_closed(node->core, node_now(world, node), session, cause);
	drain_effects(world, node);
}

/* --- Starting and stopping --- */

static void set_public_address(const struct node *node, struct settings *settings)
{
	if (node->address_mode == PUBLIC_FIXED) {
		settings->public4 = node->configured_public;
	} else if (node->address_mode == PUBLIC_DYNAMIC_DNS) {
		settings->public_source = ADDRESS_BY_NAME;
		settings->public_host = domain_name_of(text_bytes("line.provider.example"));
	} else {
		settings->public_source = ADDRESS_AUTO;
	}
}

static void set_pools(const struct world *world, const struct node *node, struct settings *settings)
{
	for (unsigned i = 0; i < world->pool_count; i++)
		settings->pools[settings->pool_count++] = domain_name_of(text_bytes(world->pools[i].name));
	if (node->has_spare_pool)
		settings->pools[settings->pool_count++] = domain_name_of(text_bytes(SPARE_POOL));
}

/* The lists that a struct settings points to. */
struct settings_lists {
	struct friend friends[WORLD_NODES_MAX];
	struct former_friend former[WORLD_NODES_MAX];
	struct blocked blocked[WORLD_NODES_MAX];
	struct domain_name domains[WORLD_DOMAINS_MAX];
	struct static_route static_routes[WORLD_DOMAINS_MAX];
};

static struct friend friend_of(const struct node *other, bool is_allowed)
{
	struct friend friend = {
	        .endpoint = {.address = other->vpn, .port = MESH_PORT}, .is_allowed = is_allowed};

	memcpy(friend.key, other->key, KEY_SIZE);
	memcpy(friend.name, other->name, sizeof other->name);
	return friend;
}

static void list_members(const struct world *world, const struct node *node, struct settings *settings,
        struct settings_lists *lists)
{
	settings->friends = lists->friends;
	settings->former = lists->former;
	settings->blocked = lists->blocked;
	for (unsigned i = 0; i < world->node_count; i++) {
		const struct node *other = &world->nodes[i];

		if (node->blocks[i]) {
			struct blocked *entry = &lists->blocked[settings->blocked_count++];

			memcpy(entry->key, other->key, KEY_SIZE);
			memcpy(entry->name, other->name, sizeof other->name);
			entry->is_released = node->releases[i];
		} else if (node->friends[i]) {
			lists->friends[settings->friend_count++] = friend_of(other, !node->denies[i]);
		} else if (node_former(node, other) != NULL) {
			lists->former[settings->former_count++] =
			        (struct former_friend){.friend = friend_of(other, false),
			                .removed_s = node->former[i].removed_s,
			                .is_forwarded = node->former[i].is_forwarded};
		}
	}
}

static void list_domains(const struct world *world, const struct node *node, struct settings *settings,
        struct settings_lists *lists)
{
	settings->domains = lists->domains;
	settings->static_routes = lists->static_routes;
	for (unsigned i = 0; i < world->domain_count; i++) {
		const struct domain *domain = &world->domains[i];
		struct domain_name name = domain_name_of(text_bytes(domain->name));

		if (domain->is_claimed[node->index])
			lists->domains[settings->domain_count++] = name;
		if (domain->has_static_route[node->index] && !node->blocks[domain->home->index]) {
			struct static_route *route = &lists->static_routes[settings->static_route_count++];

			route->domain = name;
			memcpy(route->member, domain->home->key, KEY_SIZE);
		}
	}
}

static void load_settings(struct world *world, struct node *node)
{
	struct prefix internet = {.address = internet_address(0), .bits = 24};
	struct settings_lists lists = {.friends[0].name = ""};
	struct settings settings = {
	        .vpn = {.address = node->vpn, .port = MESH_PORT},
	        .ingress = {.port = SMTP_PORT, .pin_count = 1},
	        .relay = node->relays,
	        .has_relay_queue = node->has_relay_queue,
	        .publish = node->publishes,
	        .drain = node->drains,
	        .queue_quota = {node->quota_messages, node->quota_messages > 0 ? QUOTA_DEFAULT_MIB : 0},
	        .alert_command = "alert",
	        .test_networks = &internet,
	        .test_network_count = 1,
	};

	node->configured_ms = world->now_ms;
	if (node->core == NULL)
		return;
	memcpy(settings.ingress.pins[0], node->mta.pin, PIN_SIZE);
	node_dnskey(node, settings.dnskey);
	mx_pins_add(&settings.mx_pins, node->mta.pin);
	memcpy(settings.name, node->name, sizeof node->name);
	set_public_address(node, &settings);
	set_pools(world, node, &settings);
	if (world->has_dns_command)
		strcpy(settings.dns_command, "update");
	list_members(world, node, &settings, &lists);
	list_domains(world, node, &settings, &lists);
	core_settings(node->core, node_now(world, node), &settings);
	drain_effects(world, node);
}

void node_reload(struct world *world, struct node *node)
{
	const struct domain *first =
	        node->first_domain != NULL ? world_find_domain(world, node->first_domain) : NULL;

	/* Like a restart, removing the domain that holds the MX host resets the limit on dns_command. */
	if (first != NULL && !first->is_claimed[node->index])
		node->provider.full_ms = 0;
	world->edited_ms = max_ms(world->edited_ms, world->now_ms);
	load_settings(world, node);
}

void node_call(struct world *world, struct node *node, void (*call)(struct core *core, struct timestamp now))
{
	if (node->core == NULL)
		return;
	call(node->core, node_now(world, node));
	drain_effects(world, node);
}

void node_hint_server(struct world *world, struct node *node, bool has_begun)
{
	if (node->core == NULL)
		return;
	core_server_hint(node->core, node_now(world, node), has_begun);
	drain_effects(world, node);
}

void node_poll_network(struct world *world, struct node *node)
{
	struct network_view view = {.local4.length = 0};

	if (node->core == NULL)
		return;
	if (node->network == NULL)
		node->network = allocate(1, sizeof *node->network);
	addresses_observe(world, node, &view);
	if (memcmp(&view, node->network, sizeof view) == 0)
		return;
	*node->network = view;
	core_set_network(node->core, node_now(world, node), &view);
	drain_effects(world, node);
}

void node_start(struct world *world, struct node *node)
{
	uint8_t seed[32];

	if (node->core != NULL || !node->is_installed || node_has_fault(world, node, FAULT_AGENT_DOWN))
		return;
	random_bytes(world, seed, sizeof seed);
	node->incarnation++;
	node->tick_ms = NEVER_MS;
	node->core = core_create(node->secret, seed);
	for (unsigned i = 0; i < node->disk.count; i++) {
		const struct disk_entry *entry = &node->disk.entries[i];

		core_restore(node->core, entry->name, bytes_of(entry->data, entry->length));
	}
	for (unsigned i = 0; i < node->mta.roster_count; i++)
		core_restore_relay(node->core, &node->mta.roster[i]);
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (memchr(node->mta.has_moved[i], true, sizeof node->mta.has_moved[i]) != NULL)
			core_restore_moved_domain(node->core, world->domains[i].name);
	}
	load_settings(world, node);
	node_poll_network(world, node);
}

static void node_kill(struct world *world, struct node *node)
{
	if (node->core == NULL)
		return;
	core_destroy(node->core);
	node->core = NULL;
	free(node->network);
	node->network = NULL;
	network_abort_all(world, node);
}

/* --- Faults --- */

bool node_has_fault(const struct world *world, const struct node *node, enum fault fault)
{
	return node->fault_until_ms[fault] > world->now_ms ||
	       node->fault_until_ms[FAULT_POWER_OFF] > world->now_ms;
}

bool node_is_healthy_since(const struct node *node, int64_t since_ms)
{
	for (unsigned fault = 0; fault < FAULT_COUNT; fault++) {
		if (node->fault_until_ms[fault] > since_ms)
			return false;
	}
	return true;
}

/* Simulates the VPN daemon notifying other nodes of a route change. Some hints are lost. */
static void on_route_hint(struct world *world, void *subject, uint64_t unused)
{
	const struct node *node = subject;

	(void)unused;
	for (unsigned i = 0; i < world->node_count; i++) {
		struct node *other = &world->nodes[i];

		if (other == node || other->core == NULL || random_chance(world, HINT_LOSS_PERCENT))
			continue;
		core_route_hint(other->core, node_now(world, other), &node->vpn);
		drain_effects(world, other);
	}
}

static void on_fault_end(struct world *world, void *subject, uint64_t fault)
{
	struct node *node = subject;

	if (fault == FAULT_POWER_OFF && node->core == NULL && !node_has_fault(world, node, FAULT_POWER_OFF)) {
		node->booted_ms = world->now_ms;
		schedule_in(world, random_up_to(world, 4 * SECOND), on_route_hint, node, 0);
	}
	node_start(world, node);
}

void node_inject_fault(struct world *world, struct node *node, enum fault fault, int64_t duration_ms)
{
	if (node->fault_until_ms[fault] <= world->now_ms)
		node->fault_since_ms[fault] = world->now_ms;
	node->fault_until_ms[fault] = max_ms(node->fault_until_ms[fault], world->now_ms + duration_ms);
	if (fault != FAULT_POWER_OFF && fault != FAULT_AGENT_DOWN)
		return;
	node_kill(world, node);
	schedule_at(world, node->fault_until_ms[fault], on_fault_end, node, fault);
	if (fault == FAULT_POWER_OFF)
		schedule_in(world, random_up_to(world, MINUTE), on_route_hint, node, 0);
}

void node_heal(struct world *world, struct node *node)
{
	for (unsigned fault = 0; fault < FAULT_COUNT; fault++)
		node->fault_until_ms[fault] = min_ms(node->fault_until_ms[fault], world->now_ms);
	on_fault_end(world, node, FAULT_POWER_OFF);
}
