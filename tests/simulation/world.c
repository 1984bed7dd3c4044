/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/world.h"
#include "agent/jobs/codec.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "tests/simulation/messages.h"

#define EPOCH_MS INT64_C(1800000000000)
#define INCOMING 0x80000000u

enum {
	MESH_PORT = 10655,

	LATENCY_MS = 20,
	STALL_MS = 3 * SECOND, /* TCP tries again */
	HERE_MAX = 200000,     /* events without time passing: somebody runs in a circle */
};

/* --- chance and words
 * ------------------------------------------------------------------------------------------- */

/* splitmix64 */
static uint64_t draw(struct world *world)
{
	uint64_t z = (world->dice += 0x9e3779b97f4a7c15);

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
	z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
	return z ^ (z >> 31);
}

int64_t dice(struct world *world, int64_t max)
{
	return (int64_t)(draw(world) % ((uint64_t)max + 1));
}

bool percent(struct world *world, unsigned of_hundred)
{
	return dice(world, 99) < of_hundred;
}

static void draw_bytes(struct world *world, uint8_t *out, size_t size)
{
	for (size_t i = 0; i < size; i++)
		out[i] = (uint8_t)draw(world);
}

void say(struct world *world, const struct node *node, const char *format, ...)
{
	int64_t s = world->now_ms / SECOND;
	va_list args;

	if (!world->trace)
		return;
	printf("%" PRId64 "d %02d:%02d:%02d  %-8s ", s / 86400, (int)(s / 3600 % 24), (int)(s / 60 % 60),
	        (int)(s % 60), node != NULL ? node->name : "");
	va_start(args, format);
	vprintf(format, args);
	va_end(args);
	putchar('\n');
}

void fail(const struct world *world, const char *format, ...)
{
	va_list args;

	printf("seed %" PRIu64 ", after %.1f hours: ", world->seed, (double)world->now_ms / HOUR);
	va_start(args, format);
	vprintf(format, args);
	va_end(args);
	putchar('\n');
	fflush(stdout);
	exit(1);
}

char *line_of(char **text)
{
	char *line = strsep(text, "\n");

	return line != NULL && *line != '\0' ? line : NULL;
}

char *word_of(char **line)
{
	return strsep(line, " ");
}

/* --- time
 * ------------------------------------------------------------------------------------------------------- */

static bool is_sooner(const struct event *a, const struct event *b)
{
	return a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a->order < b->order;
}

void world_at(struct world *world, int64_t at_ms, void (*call)(struct world *, void *, uint64_t), void *of,
        uint64_t number)
{
	struct event event = {at_ms, ++world->order, call, of, number};
	unsigned i = world->event_count++;

	if (world->event_count > world->event_space) {
		world->event_space = 2 * world->event_space + 1024;
		world->events = realloc(world->events, world->event_space * sizeof event);
	}
	for (; i > 0 && is_sooner(&event, &world->events[(i - 1) / 2]); i = (i - 1) / 2)
		world->events[i] = world->events[(i - 1) / 2];
	world->events[i] = event;
}

static struct event take_first(struct world *world)
{
	struct event first = world->events[0], last = world->events[--world->event_count];
	unsigned i = 0;

	for (unsigned child = 1; child < world->event_count; child = 2 * i + 1) {
		if (child + 1 < world->event_count &&
		        is_sooner(&world->events[child + 1], &world->events[child]))
			child++;
		if (!is_sooner(&world->events[child], &last))
			break;
		world->events[i] = world->events[child];
		i = child;
	}
	world->events[i] = last;
	return first;
}

void world_run(struct world *world, int64_t until_ms)
{
	while (world->event_count > 0 && world->events[0].at_ms <= until_ms) {
		struct event event = take_first(world);

		world->here = event.at_ms > world->now_ms ? 0 : world->here + 1;
		if (world->here > HERE_MAX)
			fail(world, "the cores run in a circle: %d events without time passing", HERE_MAX);
		world->now_ms = event.at_ms;
		world->happened++;
		event.call(world, event.of, event.number);
	}
	world->now_ms = until_ms;
}

int64_t wall_ms(const struct node *node, int64_t at_ms)
{
	return EPOCH_MS + at_ms + node->skew_ms;
}

static struct timestamp moment_of(const struct world *world, const struct node *node)
{
	return (struct timestamp){
	        .mono_ms = world->now_ms - node->booted_ms + 1, .wall_ms = wall_ms(node, world->now_ms)};
}

/* --- disks
 * ------------------------------------------------------------------------------------------------------ */

static void store_put(struct store *store, const char *name, struct bytes value)
{
	struct kept *kept = store->list, *end = kept + store->count;

	while (kept < end && strcmp(kept->name, name) != 0)
		kept++;
	if (kept == end) {
		if (value.length == 0)
			return;
		store->list = realloc(store->list, ++store->count * sizeof *kept);
		kept = &store->list[store->count - 1];
		*kept = (struct kept){.length = 0};
		snprintf(kept->name, sizeof kept->name, "%s", name);
	}
	free(kept->data);
	kept->length = value.length;
	if (value.length == 0) {
		*kept = store->list[--store->count];
		return;
	}
	kept->data = malloc(value.length);
	memcpy(kept->data, value.data, value.length);
}

void store_copy(struct store *to, const struct store *from)
{
	for (unsigned i = 0; i < to->count; i++)
		free(to->list[i].data);
	to->count = 0;
	for (unsigned i = 0; i < from->count; i++)
		store_put(to, from->list[i].name, bytes_of(from->list[i].data, from->list[i].length));
}

/* --- sessions: bytes arrive in order, or not at all
 * ------------------------------------------------------------- */

/* A connection's end at a node. */
struct end {
	struct wire *wire;
	struct node *node;
	uint32_t session;
	bool open;
	int64_t clear_ms;    /* the last bytes for it arrive then */
	uint32_t sent, came; /* pieces on their way to it */
};

struct wire {
	struct end ends[2]; /* the first has dialled */
	unsigned flying;
};

struct piece {
	struct end *to;
	uint32_t nth;
	size_t length; /* 0: the end */
	uint8_t data[];
};

static void node_after(struct world *world, struct node *node);

bool has(const struct world *world, const struct node *node, enum trouble trouble)
{
	return node->until_ms[trouble] > world->now_ms || node->until_ms[OFF] > world->now_ms;
}

bool passes(const struct world *world, const struct node *a, const struct node *b)
{
	return !has(world, a, NO_VPN) && !has(world, b, NO_VPN) &&
	       world->cut_ms[a->index][b->index] <= world->now_ms;
}

struct node *node_vpn(struct world *world, const char *host)
{
	for (unsigned i = 0; i < world->count; i++) {
		if (strcmp(world->nodes[i].vpn_text, host) == 0)
			return &world->nodes[i];
	}
	return NULL;
}

static struct end *end_find(struct node *node, uint32_t session)
{
	for (unsigned i = 0; i < node->end_count; i++) {
		if (node->ends[i]->session == session)
			return node->ends[i];
	}
	return NULL;
}

static void end_open(struct world *world, struct end *end)
{
	if (end->node->end_count == sizeof end->node->ends / sizeof end->node->ends[0])
		fail(world, "%s has %u sessions", end->node->name, end->node->end_count);
	end->open = true;
	end->node->ends[end->node->end_count++] = end;
}

static void end_close(struct end *end)
{
	struct node *node = end->node;

	for (unsigned i = 0; i < node->end_count; i++) {
		if (node->ends[i] == end)
			node->ends[i--] = node->ends[--node->end_count];
	}
	end->open = false;
}

static void wire_free(struct wire *wire)
{
	if (wire->flying == 0 && !wire->ends[0].open && !wire->ends[1].open)
		free(wire);
}

static void arrive(struct world *world, void *of, uint64_t number);

static void send_piece(struct world *world, struct end *to, const uint8_t *data, size_t length)
{
	struct piece *piece = malloc(sizeof *piece + length);

	*piece = (struct piece){.to = to, .nth = to->sent++, .length = length};
	if (length > 0)
		memcpy(piece->data, data, length);
	to->clear_ms = max_ms(to->clear_ms, world->now_ms + LATENCY_MS);
	to->wire->flying++;
	world_at(world, to->clear_ms, arrive, piece, 0);
}

static struct end *other_end(struct end *end)
{
	return &end->wire->ends[end == &end->wire->ends[0]];
}

static void arrive(struct world *world, void *of, uint64_t number)
{
	struct piece *piece = of;
	struct end *to = piece->to;
	struct wire *wire = to->wire;
	struct node *node = to->node;

	(void)number;
	if (to->open && (piece->nth != to->came || !passes(world, other_end(to)->node, node))) {
		world_at(world, world->now_ms + STALL_MS, arrive, piece, 0);
		return;
	}
	wire->flying--;
	to->came++;
	if (to->open && piece->length > 0) {
		core_recv(node->core, moment_of(world, node), to->session,
		        bytes_of(piece->data, piece->length));
		node_after(world, node);
	} else if (to->open) {
		uint32_t session = to->session;

		end_close(to);
		core_closed(node->core, moment_of(world, node), session, DISCONNECT_CLOSED);
		node_after(world, node);
	} else if (piece->length > 0 && other_end(to)->open && passes(world, other_end(to)->node, node)) {
		send_piece(world, other_end(to), NULL, 0); /* nobody listens there any more */
	}
	free(piece);
	wire_free(wire);
}

/* The dialled node's answer has come, or it didn't. */
static void dialled(struct world *world, void *of, uint64_t life)
{
	struct wire *wire = of;
	struct end *from = &wire->ends[0], *to = &wire->ends[1];
	struct node *node = from->node;
	struct endpoint endpoint = {
	        .address = to->node != NULL ? to->node->vpn : node->vpn, .port = MESH_PORT};
	uint32_t session = from->session;

	wire->flying--;
	if (from->open && node->life == life) {
		if (to->open) {
			core_opened(node->core, moment_of(world, node), session, &endpoint);
		} else {
			end_close(from);
			core_closed(node->core, moment_of(world, node), session, DISCONNECT_TIMEOUT);
		}
		node_after(world, node);
	}
	wire_free(wire);
}

static void dial(struct world *world, void *of, uint64_t life)
{
	struct wire *wire = of;
	struct end *from = &wire->ends[0], *to = &wire->ends[1];
	bool is_found = to->node != NULL && passes(world, from->node, to->node);
	struct endpoint endpoint = {.address = from->node->vpn, .port = 40000};

	/* "refused" comes at once, silence takes a while */
	world_at(world, world->now_ms + (is_found ? LATENCY_MS : 20 * SECOND), dialled, wire, life);
	if (from->open && is_found && to->node->core != NULL) {
		to->session = INCOMING | (uint32_t)++world->order;
		end_open(world, to);
		core_opened(to->node->core, moment_of(world, to->node), to->session, &endpoint);
		node_after(world, to->node);
	}
}

static void carry_dial(struct world *world, struct node *node, const struct effect *effect)
{
	struct wire *wire = calloc(1, sizeof *wire);

	wire->ends[0] = (struct end){.wire = wire, .node = node, .session = effect->session};
	wire->ends[1] = (struct end){
	        .wire = wire, .node = node_vpn(world, address_text(&effect->endpoint.address).text)};
	wire->flying = 1;
	end_open(world, &wire->ends[0]);
	world_at(world, world->now_ms + LATENCY_MS, dial, wire, node->life);
}

/* --- what else a core wants
 * ------------------------------------------------------------------------------------- */

static job_fn *const jobs[JOBS] = {
        [JOB_MX_LOOKUP] = job_mx_lookup,
        [JOB_RELAY_PROBE] = job_relay_probe,
        [JOB_HOME_PROBE] = job_home_probe,
        [JOB_MTA_PROBE] = job_mta_probe,
        [JOB_QUEUE] = job_queue,
        [JOB_FLUSH] = job_flush,
        [JOB_DELEGATION] = job_delegation,
        [JOB_RECIPIENTS] = job_recipients,
        [JOB_RECIPIENT_MAPS] = job_lists,
        [JOB_ROUTE_MAPS] = tables_write,
};

struct errand {
	struct node *node;
	unsigned life;
	struct effect effect;
};

static bool is_write(const struct effect *effect)
{
	return effect->type == EFFECT_ZONE || effect->request->type == JOB_ROUTE_MAPS;
}

static bool run_errand(struct world *world, const struct errand *errand, FILE *out)
{
	struct node *node = errand->node;
	const struct effect *effect = &errand->effect;
	char *lines = (char *)effect->data;

	if (is_write(effect) && has(world, node, NO_WRITES))
		return fputs("No space left on device", out), false;
	if (effect->type == EFFECT_ZONE)
		return zone_write(world, node, effect->name, lines);
	if (node->manner != HONEST && liar_job(world, node, effect->request->type, lines, out))
		return true;
	return jobs[effect->request->type](world, node, lines, out);
}

static void answer_errand(
        struct world *world, struct node *node, const struct effect *effect, bool ok, struct bytes text)
{
	struct job_result result = {.id = effect->id};

	if (effect->type == EFFECT_ZONE) {
		core_zone_done(node->core, moment_of(world, node), effect->id, ok, text);
		return;
	}
	result.type = effect->request->type;
	if (ok)
		codec_decode_result(text, &result);
	else
		job_result_fail(&result, JOB_ERROR_FAILED, text);
	if (ok && (result.error != JOB_OK || result.rejected > 0))
		fail(world, "the codec rejects a line of the simulator: %s", result.reason);
	core_job_done(node->core, moment_of(world, node), &result);
	job_result_fini(&result);
}

static void finish(struct world *world, void *of, uint64_t number)
{
	static char *text;
	static size_t length;
	static FILE *out;
	struct errand *errand = of;
	struct node *node = errand->node;
	bool ok;

	(void)number;
	out = out != NULL ? out : open_memstream(&text, &length);
	rewind(out);
	if (!has(world, node, OFF)) {
		ok = run_errand(world, errand, out);
		fflush(out);
		if (node->core != NULL && node->life == errand->life) {
			answer_errand(world, node, &errand->effect, ok, bytes_of(text, length));
			node_after(world, node);
		}
	}
	effect_fini(&errand->effect);
	free(errand);
}

static void carry_errand(struct world *world, struct node *node, struct effect *effect)
{
	struct errand *errand = malloc(sizeof *errand);
	int64_t at_ms = world->now_ms + 20 + dice(world, is_write(effect) ? 300 : 2000);

	if (is_write(effect))
		at_ms = node->busy_ms = max_ms(at_ms, node->busy_ms + 1);
	*errand = (struct errand){.node = node, .life = node->life, .effect = *effect};
	effect->data = NULL;
	effect->request = NULL;
	world_at(world, at_ms, finish, errand, 0);
}

static void carry(struct world *world, struct node *node, struct effect *effect)
{
	struct end *end;

	switch (effect->type) {
	case EFFECT_SEND:
	case EFFECT_CLOSE:
		end = end_find(node, effect->session);
		if (end == NULL)
			return;
		send_piece(world, other_end(end), effect->data,
		        effect->type == EFFECT_SEND ? effect->length : 0);
		if (effect->type == EFFECT_CLOSE)
			end_close(end);
		return;
	case EFFECT_DIAL:
		carry_dial(world, node, effect);
		return;
	case EFFECT_PERSIST:
		store_put(&node->store, effect->name, bytes_of(effect->data, effect->length));
		return;
	case EFFECT_ZONE:
	case EFFECT_JOB:
		carry_errand(world, node, effect);
		return;
	case EFFECT_LOG:
		return;
	}
}

static void tick(struct world *world, void *of, uint64_t life)
{
	struct node *node = of;

	if (node->core == NULL || node->life != life || node->tick_ms != world->now_ms)
		return;
	node->tick_ms = NEVER_MS;
	core_tick(node->core, moment_of(world, node));
	node_after(world, node);
}

static void digest_bytes(struct world *world, const void *data, size_t length)
{
	for (size_t i = 0; i < length; i++)
		world->digest = (world->digest ^ ((const uint8_t *)data)[i]) * 0x100000001b3;
}

static void digest_effect(struct world *world, const struct node *node, const struct effect *effect)
{
	const uint64_t fields[] = {
	        (uint64_t)world->now_ms, node->index, effect->type, effect->id, effect->session};

	if (effect->type == EFFECT_LOG) /* it holds pointers, and changes nothing */
		return;
	digest_bytes(world, fields, sizeof fields);
	digest_bytes(world, effect->name, strlen(effect->name));
	digest_bytes(world, effect->data, effect->length);
}

/* Carries out what the core wants, and wakes it up in time. */
static void node_after(struct world *world, struct node *node)
{
	struct effect effect;
	int64_t due_ms;

	while (core_effect_next(node->core, &effect)) {
		if (effect.type == EFFECT_JOB) {
			effect.data = (uint8_t *)codec_encode_request(effect.request);
			effect.length = strlen((char *)effect.data);
		}
		if (world->wants_digest)
			digest_effect(world, node, &effect);
		carry(world, node, &effect);
		effect_fini(&effect);
	}
	due_ms = core_deadline(node->core);
	if (due_ms == NEVER_MS)
		return;
	due_ms = max_ms(due_ms + node->booted_ms - 1, world->now_ms);
	if (due_ms < node->tick_ms) {
		node->tick_ms = due_ms;
		world_at(world, due_ms, tick, node, node->life);
	}
}

/* --- nodes
 * ------------------------------------------------------------------------------------------------------ */

struct node *node_add(struct world *world, const char *name)
{
	struct node *node = &world->nodes[world->count];
	uint8_t seed[crypto_sign_SEEDBYTES];

	node->index = world->count++;
	snprintf(node->name, sizeof node->name, "%s", name);
	draw_bytes(world, seed, sizeof seed);
	crypto_sign_seed_keypair(node->key, node->secret, seed);
	node->key16 = key16_text(node->key);
	draw_bytes(world, node->tls_key, sizeof node->tls_key);
	snprintf(node->vpn_text, sizeof node->vpn_text, "10.66.0.%u", node->index + 1);
	address_parse(node->vpn_text, strlen(node->vpn_text), &node->vpn);
	return node;
}

struct node *node_public(struct world *world, const struct address *address)
{
	for (unsigned i = 0; i < world->count; i++) {
		if (address->length > 0 && address_compare(&world->nodes[i].public, address) == 0)
			return &world->nodes[i];
	}
	return NULL;
}

void node_settings(struct world *world, struct node *node)
{
	static const struct prefix internet = {.address = {.length = 4, .bytes = {203, 0, 113}}, .bits = 24};
	struct friend friends[NODES_MAX] = {{.name = ""}};
	struct denied denied[NODES_MAX] = {{.name = ""}};
	struct domain_name domains[DOMAINS_MAX];
	struct settings settings = {
	        .vpn = {.address = node->vpn, .port = MESH_PORT},
	        .public4 = node->says_public,
	        .relay = node->relays,
	        .publish = node->publishes,
	        .drain = node->drains,
	        .test_networks = &internet,
	        .test_network_count = 1,
	        .friends = friends,
	        .denied = denied,
	        .domains = domains,
	};

	node->decided_ms = world->now_ms;
	if (node->core == NULL)
		return;
	snprintf(settings.name, sizeof settings.name, "%s", node->name);
	for (unsigned i = 0; i < world->pool_count; i++)
		strcpy(settings.pools[settings.pool_count++].text, world->pools[i].name);
	for (unsigned i = 0; i < world->count; i++) {
		const struct node *other = &world->nodes[i];

		if (node->denies[i]) {
			memcpy(denied[settings.denied_count].key, other->key, KEY_SIZE);
			strcpy(denied[settings.denied_count++].name, other->name);
		} else if (node->friends[i]) {
			struct friend *friend = &friends[settings.friend_count++];

			memcpy(friend->key, other->key, KEY_SIZE);
			strcpy(friend->name, other->name);
			friend->endpoint = (struct endpoint){.address = other->vpn, .port = MESH_PORT};
		}
	}
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (world->domains[i].claimed[node->index])
			strcpy(domains[settings.domain_count++].text, world->domains[i].name);
	}
	core_settings(node->core, moment_of(world, node), &settings);
	node_after(world, node);
}

void node_boot(struct world *world, struct node *node)
{
	uint8_t seed[32];

	if (node->core != NULL || !node->is_there || has(world, node, NO_AGENT))
		return;
	draw_bytes(world, seed, sizeof seed);
	node->life++;
	node->tick_ms = NEVER_MS;
	node->core = core_create(node->secret, seed);
	for (unsigned i = 0; i < node->store.count; i++)
		core_restore(node->core, node->store.list[i].name,
		        bytes_of(node->store.list[i].data, node->store.list[i].length));
	node_settings(world, node);
}

void node_kill(struct world *world, struct node *node)
{
	if (node->core == NULL)
		return;
	core_destroy(node->core);
	node->core = NULL;
	while (node->end_count > 0) {
		struct end *end = node->ends[0];

		end_close(end);
		if (!has(world, node, OFF) && other_end(end)->open)
			send_piece(world, other_end(end), NULL, 0);
		wire_free(end->wire);
	}
}

/* The VPN's program says that the way to a node was found or lost. Not always, and not to all. */
static void hint(struct world *world, void *of, uint64_t number)
{
	const struct node *node = of;

	(void)number;
	for (unsigned i = 0; i < world->count; i++) {
		struct node *other = &world->nodes[i];

		if (other == node || other->core == NULL || percent(world, 30))
			continue;
		core_route_hint(other->core, moment_of(world, other), &node->vpn);
		node_after(world, other);
	}
}

static void rise(struct world *world, void *of, uint64_t trouble)
{
	struct node *node = of;

	if (trouble == OFF && node->core == NULL && !has(world, node, OFF)) {
		node->booted_ms = world->now_ms;
		world_at(world, world->now_ms + dice(world, 4 * SECOND), hint, node, 0);
	}
	node_boot(world, node);
}

void strike(struct world *world, struct node *node, enum trouble trouble, int64_t ms)
{
	if (node->until_ms[trouble] <= world->now_ms)
		node->since_ms[trouble] = world->now_ms;
	node->until_ms[trouble] = max_ms(node->until_ms[trouble], world->now_ms + ms);
	if (trouble == OFF || trouble == NO_AGENT) {
		node_kill(world, node);
		world_at(world, node->until_ms[trouble], rise, node, trouble);
		if (trouble == OFF)
			world_at(world, world->now_ms + dice(world, 60 * SECOND), hint, node, 0);
	}
}

void heal(struct world *world)
{
	for (unsigned i = 0; i < world->count; i++) {
		for (unsigned k = 0; k < TROUBLES; k++)
			world->nodes[i].until_ms[k] = min_ms(world->nodes[i].until_ms[k], world->now_ms);
		rise(world, &world->nodes[i], OFF);
	}
}

/* --- the whole
 * -------------------------------------------------------------------------------------------------- */

struct world *world_create(uint64_t seed, bool trace)
{
	struct world *world = calloc(1, sizeof *world);

	world->seed = world->dice = seed;
	world->trace = trace;
	return world;
}
