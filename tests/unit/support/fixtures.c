/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/fixtures.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

void person_init(struct person *person, char initial, const char *name)
{
	uint8_t seed[32] = {0};
	uint8_t number = (uint8_t)(initial - 'a' + 1);

	*person = (struct person){.friend_count = 0};
	do {
		sodium_increment(seed, sizeof seed);
		crypto_sign_seed_keypair(person->key, person->secret, seed);
	} while (key_text(person->key).text[0] != initial);
	snprintf(person->card.name, sizeof person->card.name, "%s", name);
	person->card.key = person->key;
	person->card.vpn = (struct endpoint){{ADDRESS_V4_BYTES, {10, 66, 0, number}}, 10655};
	person->card.public4 = (struct address){ADDRESS_V4_BYTES, {198, 51, 100, number}};
	person->card.relays = true;
	person->card.home.port = 25;
	person->card.home.pin_count = 1;
	memset(person->card.home.pins[0], number, PIN_SIZE);
}

struct person *person_generate(unsigned number)
{
	struct person *person = allocate(1, sizeof *person);
	uint8_t high = (uint8_t)(number >> 8);
	uint8_t low = (uint8_t)number;
	uint8_t seed[32] = {[30] = high, [31] = low, [29] = 1};

	crypto_sign_seed_keypair(person->key, person->secret, seed);
	snprintf(person->card.name, sizeof person->card.name, "sybil%u", number);
	person->card.key = person->key;
	person->card.vpn = (struct endpoint){{ADDRESS_V4_BYTES, {10, 67, high, low}}, 10655};
	person->card.public4 = (struct address){ADDRESS_V4_BYTES, {11, 0, high, low}};
	person->card.relays = true;
	return person;
}

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, KEY_SIZE);
}

static int compare_key16s(const void *a, const void *b)
{
	return memcmp(a, b, KEY16_SIZE);
}

static void add_friend(struct person *person, const struct person *other)
{
	memcpy(person->friends[person->friend_count++], other->key, KEY_SIZE);
	qsort(person->friends, person->friend_count, KEY_SIZE, compare_keys);
}

void persons_befriend(struct person *a, struct person *b)
{
	add_friend(a, b);
	add_friend(b, a);
}

void person_select(struct person *person, const struct person *relay)
{
	memcpy(person->selected[person->selected_count++], relay->key, KEY16_SIZE);
	qsort(person->selected, person->selected_count, KEY16_SIZE, compare_key16s);
}

void person_serve(struct person *person, const struct person *member)
{
	memcpy(person->serves[person->serves_count++], member->key, KEY16_SIZE);
	qsort(person->serves, person->serves_count, KEY16_SIZE, compare_key16s);
}

enum result person_send_card(
        struct person *person, uint64_t seq, struct members *members, struct context *ctx)
{
	struct card card = person->card;
	struct document_update update;
	uint8_t *document;
	size_t length;
	enum result result;

	card.key = person->key;
	card.seq = seq;
	card.friends = bytes_of(person->friends, person->friend_count * (size_t)KEY_SIZE);
	card.selected = bytes_of(person->selected, person->selected_count * (size_t)KEY16_SIZE);
	card.serves = bytes_of(person->serves, person->serves_count * (size_t)KEY16_SIZE);
	card.domains = text_bytes(person->domains);
	result = card_sign(&card, person->secret, &document, &length);
	if (result == RESULT_OK) {
		result = documents_accept_card(members, ctx, bytes_of(document, length), &update);
		free(document);
	}
	trust_graph_run(members, ctx);
	return result;
}

enum result person_send_beacon(const struct person *person, uint64_t seq, const struct beacon *beacon,
        struct members *members, struct context *ctx)
{
	struct beacon signed_beacon = *beacon;
	struct document_update update;
	uint8_t *document;
	size_t length;
	enum result result;

	signed_beacon.key = person->key;
	signed_beacon.seq = seq;
	result = beacon_sign(&signed_beacon, person->secret, &document, &length);
	if (result == RESULT_OK) {
		result = documents_accept_beacon(members, ctx, bytes_of(document, length), 0, &update);
		free(document);
	}
	return result;
}

struct settings settings_of(const struct person *person)
{
	static struct friend friends[26][64];
	static const struct prefix internet = {{ADDRESS_V4_BYTES, {198, 51, 100, 0}}, 24};
	struct friend *list = friends[key_text(person->key).text[0] - 'a'];
	struct settings settings = {.vpn = person->card.vpn,
	        .public4 = person->card.public4,
	        .ingress = person->card.home,
	        .mx_pins = {.count = 1},
	        .relay = person->card.relays,
	        .pools = {{"mx.libre.test"}},
	        .pool_count = 1,
	        .test_networks = &internet,
	        .test_network_count = 1,
	        .friends = list,
	        .friend_count = person->friend_count};

	memcpy(settings.name, person->card.name, sizeof settings.name);
	for (unsigned i = 0; i < person->friend_count; i++) {
		list[i] = (struct friend){.is_allowed = true,
		        .endpoint = {
		                {ADDRESS_V4_BYTES,
		                        {10, 66, 0,
		                                (uint8_t)(key_text(person->friends[i]).text[0] - 'a' + 1)}},
		                10655}};
		memcpy(list[i].key, person->friends[i], KEY_SIZE);
		snprintf(list[i].name, sizeof list[i].name, "friend%u", i);
	}
	return settings;
}

struct task_hooks node_hooks[JOBS];

/* Stub hook for modules that the test does not run. */
static bool prepare_nothing(struct core *core, struct bytes subject, struct job_request *request)
{
	(void)core;
	(void)subject;
	(void)request;
	return true;
}

void node_init(
        struct context *ctx, struct members *members, struct person *self, const struct settings *settings)
{
	static const uint8_t seed[32] = {1};

	*ctx = (struct context){.secret = self->secret,
	        .settings = settings_copy(settings),
	        .now = {.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)},
	        .started_ms = 1000000,
	        .changed_ms = 1000000,
	        .settings_generation = 1};
	memcpy(ctx->key, self->key, KEY_SIZE);
	rng_init(&ctx->rng, seed);
	/* Without a hook the scheduler puts the subject into `domains`, which only some requests have. */
	for (enum job type = 0; type < JOBS; type++) {
		struct job_request request = {.type = type};

		if (node_hooks[type].prepare == NULL && job_request_record(&request) != &request.domains)
			node_hooks[type].prepare = prepare_nothing;
	}
	tasks_init(ctx, node_hooks, NULL);
	tasks_trigger(ctx, ON_RELOAD);
	*members = (struct members){.count = 0};
	members_init(members, self->key);
	trust_graph_run(members, ctx);
}

void node_fini(struct context *ctx, struct members *members)
{
	members_fini(members);
	tasks_fini(ctx);
	context_fini(ctx);
}

bool effect_is_job(const struct effect *effect, enum job type)
{
	return effect->type == EFFECT_JOB && effect->request->type == type;
}

unsigned count_events(struct context *ctx, enum event_code code)
{
	struct effect effect;
	unsigned count = 0;

	while (context_effect_next(ctx, &effect)) {
		const struct event_record *record = (const void *)effect.data;

		count += effect.type == EFFECT_LOG && record->code == code;
		effect_fini(&effect);
	}
	return count;
}

uint64_t node_start_job(struct context *ctx, enum job type)
{
	struct effect effect;
	uint64_t id = 0;

	tasks_run(ctx);
	while (context_effect_next(ctx, &effect)) {
		if (effect_is_job(&effect, type))
			id = effect.id;
		effect_fini(&effect);
	}
	return id;
}

struct domain_name name_in_pool(const struct settings *settings, const uint8_t key[KEY16_SIZE])
{
	struct domain_name name;

	snprintf(name.text, sizeof name.text, "%s.%.200s", key16_text(key).text, settings->pools[0].text);
	return name;
}
