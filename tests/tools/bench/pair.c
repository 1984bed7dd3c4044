/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/tools/bench/pair.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"

#define INCOMING_BIT 0x80000000u

enum { PORT = 10655, OTHER_CORE = PAIR_FRIENDS_MAX }; /* OTHER_CORE: the peer's endpoint number */

struct node measured, neighbor;
struct timestamp pair_now = {.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)};
void (*pair_on_job)(const struct job_request *request, struct job_result *result);

double cpu_ms(void)
{
	struct timespec used;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
	return (double)used.tv_sec * 1e3 + (double)used.tv_nsec / 1e6;
}

void node_make_key(struct node *node, uint32_t number)
{
	uint8_t seed[32] = {0};

	memcpy(seed, &number, sizeof number);
	crypto_sign_seed_keypair(node->key, node->secret, seed);
}

struct endpoint member_endpoint(unsigned number)
{
	return (struct endpoint){
	        {ADDRESS_V4_BYTES, {10, 66, (uint8_t)(1 + number / 256), (uint8_t)number}}, PORT};
}

void pair_init(void)
{
	static const uint8_t seeds[2][32] = {{1}, {2}};

	INVARIANT(sodium_init() >= 0);
	node_make_key(&measured, UINT32_MAX);
	node_make_key(&neighbor, UINT32_MAX - 1);
	measured.core = core_create(measured.secret, seeds[0]);
	neighbor.core = core_create(neighbor.secret, seeds[1]);
}

void pair_fini(void)
{
	core_destroy(measured.core);
	core_destroy(neighbor.core);
}

static struct node *other_than(const struct node *node)
{
	return node == &measured ? &neighbor : &measured;
}

void pair_start(struct node *node, struct settings settings, const struct node *members, unsigned count)
{
	static struct friend friends[PAIR_FRIENDS_MAX + 1];

	for (unsigned i = 0; i <= count; i++) {
		friends[i].is_allowed = true;
		friends[i].endpoint = member_endpoint(i < count ? i : OTHER_CORE);
		memcpy(friends[i].key, i < count ? members[i].key : other_than(node)->key, KEY_SIZE);
		snprintf(friends[i].name, sizeof friends[i].name, "m%u", i);
	}
	snprintf(settings.name, sizeof settings.name, "bench");
	snprintf(settings.pools[0].text, sizeof settings.pools[0].text, "mx.libre.test");
	settings.pool_count = 1;
	settings.vpn = (struct endpoint){{ADDRESS_V4_BYTES, {10, 66, 0, 1}}, PORT};
	settings.ingress = (struct home){.port = 25, .pin_count = 1};
	settings.friends = friends;
	settings.friend_count = count + 1;
	core_settings(node->core, pair_now, &settings);
}

void node_install_card(struct node *node, const struct node *author, const struct card *card)
{
	uint8_t *document;
	size_t length;

	INVARIANT(card_sign(card, author->secret, &document, &length) == RESULT_OK);
	core_restore(node->core, "card ", bytes_of(document, length));
	free(document);
}

/* Reports a working name server for the pool. An empty result would count as a failed lookup. */
static void answer_delegation(const struct delegation_query *query, struct delegation_result *result)
{
	struct pool_answer *pool = array_add(&result->pools, &result->count, sizeof *pool);
	struct name_server_answer *server = array_add(&pool->servers, &pool->server_count, sizeof *server);

	memcpy(pool->pool, query->pool, sizeof pool->pool);
	pool->status = POOL_DELEGATED;
	*server = (struct name_server_answer){.name = "ns.libre.test",
	        .address = {ADDRESS_V4_BYTES, {93, 184, 0, 1}},
	        .is_authoritative = true};
}

static void answer_job(struct node *node, const struct effect *effect)
{
	struct job_result result = {.type = effect->request->type, .id = effect->id};

	if (result.type == JOB_MTA_PROBE)
		result.mta_probe.is_up = true;
	else if (result.type == JOB_HOME_PROBE)
		result.home_probe.status = HOME_GOOD;
	else if (result.type == JOB_RELAY_PROBE)
		result.relay_probe.status = RELAY_PROBE_CONFIRMED;
	else if (result.type == JOB_DELEGATION)
		answer_delegation(&effect->request->delegation.pools[0], &result.delegation);
	else if (result.type == JOB_POOL_DNSSEC)
		result.pool_dnssec.status = DS_PARENT_UNSIGNED;
	if (pair_on_job != NULL)
		pair_on_job(effect->request, &result);
	node->jobs++;
	core_job_done(node->core, pair_now, &result);
	job_result_fini(&result);
}

/* Connects the neighbor to the measured core. All other dials fail. */
static void dial(const struct node *node, const struct effect *effect)
{
	struct endpoint other_core = member_endpoint(OTHER_CORE);

	if (node == &neighbor && address_compare(&effect->endpoint.address, &other_core.address) == 0) {
		core_opened(measured.core, pair_now, effect->session | INCOMING_BIT, &effect->endpoint);
		core_opened(neighbor.core, pair_now, effect->session, &effect->endpoint);
	} else {
		core_closed(node->core, pair_now, effect->session, DISCONNECT_NO_ROUTE);
	}
}

/* Carries out the queued effects of `node`. Returns false if there were none. */
static bool run_effects(struct node *node)
{
	struct effect effect;
	bool was_busy = false;

	while (core_effect_next(node->core, &effect)) {
		struct node *worker = effect.type == EFFECT_SEND ? other_than(node) : node;
		double start_ms = cpu_ms();

		if (effect.type == EFFECT_SEND) {
			node->sent_bytes += effect.length;
			core_recv(worker->core, pair_now, effect.session ^ INCOMING_BIT,
			        bytes_of(effect.data, effect.length));
		} else if (effect.type == EFFECT_DIAL) {
			dial(node, &effect);
		} else if (effect.type == EFFECT_JOB) {
			answer_job(node, &effect);
		} else if (effect.type == EFFECT_ZONE) {
			core_zone_done(node->core, pair_now, effect.id, true, bytes_of(NULL, 0));
		}
		worker->cpu_ms += cpu_ms() - start_ms;
		effect_fini(&effect);
		was_busy = true;
	}
	return was_busy;
}

void pair_settle(void)
{
	while (run_effects(&measured) || run_effects(&neighbor))
		continue;
}

static void tick(struct node *node)
{
	if (core_deadline(node->core) > pair_now.mono_ms)
		return;
	node->cpu_ms -= cpu_ms();
	core_tick(node->core, pair_now);
	node->cpu_ms += cpu_ms();
}

void pair_advance(int64_t step_ms)
{
	pair_now.mono_ms += step_ms;
	pair_now.wall_ms += step_ms;
	tick(&measured);
	tick(&neighbor);
	pair_settle();
}
