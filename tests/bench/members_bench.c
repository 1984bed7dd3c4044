/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Benchmarks the core in a community of 1,000 members. One relay has 250 of them as friends, and routes their
 * 20,000 domains. What does one changed card cost the relay, and how long does a newcomer need to fetch all
 * cards from it? The two cores talk in memory, and all jobs succeed at once.
 *
 * Prints each figure beside its limit, and exits with 1 if one is above it. dev/bench runs it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include <sodium.h>

#include "proto/core_state.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/sorted.h"

#define INCOMING_BIT 0x80000000u

enum {
	MEMBERS = 1000,
	FRIENDS = 250, /* members 0 to 249 are friends of both cores; each introduces three others */
	DOMAINS = 80,  /* of each member */
	CHANGES = 20,
	PORT = 10655,
	STEP_MS = 50,
	WARM_UP_MS = 10 * 60 * 1000, /* enough to look up the MX of all domains */

	CHANGE_LIMIT_MS = 20,
	NEWCOMER_LIMIT_MS = 5000,
};

struct node {
	struct core *core;
	uint8_t key[KEY_SIZE];
	uint8_t secret[64];
};

static struct node relay, newcomer, members[MEMBERS];
static struct timestamp now = {.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)};

static double cpu_ms(void)
{
	struct timespec used;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
	return (double)used.tv_sec * 1e3 + (double)used.tv_nsec / 1e6;
}

/* Returns the VPN endpoint of a member. Number FRIENDS stands for the other core. */
static struct endpoint endpoint_of(unsigned number)
{
	return (struct endpoint){
	        {ADDRESS_V4_BYTES, {10, 66, (uint8_t)(1 + number / 256), (uint8_t)number}}, PORT};
}

static void make_key(struct node *node, uint32_t number)
{
	uint8_t seed[32] = {0};

	memcpy(seed, &number, sizeof number);
	crypto_sign_seed_keypair(node->key, node->secret, seed);
}

/* Signs a card of member `number`, and installs it at the relay. */
static void install_card(unsigned number, uint64_t seq, unsigned domain_count)
{
	uint8_t friends[2 + MEMBERS / FRIENDS][KEY_SIZE];
	struct buffer domains = {.max = CARD_SIZE_MAX};
	struct card card = {.key = members[number].key,
	        .seq = seq,
	        .vpn = endpoint_of(number),
	        .home = {.port = 25, .pin_count = 1}};
	size_t friend_count = 0;
	uint8_t *document;
	size_t length;

	if (number < FRIENDS) {
		memcpy(friends[friend_count++], relay.key, KEY_SIZE);
		memcpy(friends[friend_count++], newcomer.key, KEY_SIZE);
		for (unsigned i = number + FRIENDS; i < MEMBERS; i += FRIENDS)
			memcpy(friends[friend_count++], members[i].key, KEY_SIZE);
		card.published = card.selected = bytes_of(relay.key, KEY16_SIZE);
	} else {
		memcpy(friends[friend_count++], members[number % FRIENDS].key, KEY_SIZE);
	}
	sorted_sort(friends, friend_count, KEY_SIZE, by_key);
	for (unsigned i = 0; i < domain_count; i++)
		buffer_printf(&domains, "d%03u.m%u.example\n", i, number);
	snprintf(card.name, sizeof card.name, "m%u", number);
	memcpy(card.home.pins[0], members[number].key, PIN_SIZE);
	card.friends = bytes_of(friends, friend_count * KEY_SIZE);
	card.domains = buffer_bytes(&domains);

	INVARIANT(card_sign(&card, members[number].secret, &document, &length) == RESULT_OK);
	core_restore(relay.core, "card ", bytes_of(document, length));
	free(document);
	buffer_fini(&domains);
}

/* Answers that the MX of each domain names the member whose number is in the domain. */
static void answer_mx_lookup(const struct domain_list *domains, struct mx_result *mx)
{
	for (unsigned i = 0; i < domains->count; i++) {
		struct mx_answer *answer = array_add(&mx->answers, &mx->count, sizeof *answer);
		struct mx_record *record = array_add(&answer->records, &answer->record_count, sizeof *record);
		unsigned long owner = strtoul(strstr(domains->names[i], ".m") + 2, NULL, 10);

		snprintf(answer->domain, sizeof answer->domain, "%s", domains->names[i]);
		snprintf(record->host, sizeof record->host, "%s.mx.libre.test",
		        key16_text(members[owner].key).text);
	}
}

static void answer_job(const struct node *node, const struct effect *effect)
{
	struct job_result result = {.type = effect->request->type, .id = effect->id};

	if (result.type == JOB_MX_LOOKUP)
		answer_mx_lookup(&effect->request->domains, &result.mx);
	else if (result.type == JOB_MTA_PROBE)
		result.mta_probe = (struct mta_probe_result){.is_up = true};
	else if (result.type == JOB_HOME_PROBE)
		result.home_probe.status = HOME_GOOD;
	core_job_done(node->core, now, &result);
	job_result_fini(&result);
}

/* Connects the newcomer to the relay. All other dials fail. */
static void dial(const struct node *node, const struct effect *effect)
{
	struct endpoint other_core = endpoint_of(FRIENDS);

	if (node == &newcomer && address_compare(&effect->endpoint.address, &other_core.address) == 0) {
		core_opened(relay.core, now, effect->session | INCOMING_BIT, &effect->endpoint);
		core_opened(newcomer.core, now, effect->session, &effect->endpoint);
	} else {
		core_closed(node->core, now, effect->session, DISCONNECT_NO_ROUTE);
	}
}

/* Carries out the queued effects of `node`. Returns false if there were none. */
static bool carry_out(const struct node *node, const struct node *other)
{
	struct effect effect;
	bool was_busy = false;

	while (node->core != NULL && core_effect_next(node->core, &effect)) {
		if (effect.type == EFFECT_SEND)
			core_recv(other->core, now, effect.session ^ INCOMING_BIT,
			        bytes_of(effect.data, effect.length));
		else if (effect.type == EFFECT_DIAL)
			dial(node, &effect);
		else if (effect.type == EFFECT_JOB)
			answer_job(node, &effect);
		effect_fini(&effect);
		was_busy = true;
	}
	return was_busy;
}

static void carry_out_all(void)
{
	while (carry_out(&relay, &newcomer) || carry_out(&newcomer, &relay))
		continue;
}

static void advance(int64_t step_ms)
{
	now.mono_ms += step_ms;
	now.wall_ms += step_ms;
	core_tick(relay.core, now);
	if (newcomer.core != NULL)
		core_tick(newcomer.core, now);
	carry_out_all();
}

static void configure(const struct node *node, const struct node *other)
{
	static struct friend friends[FRIENDS + 1];
	struct settings settings = {.name = "bench",
	        .vpn = {{ADDRESS_V4_BYTES, {10, 66, 0, 1}}, PORT},
	        .ingress = {.port = 25, .pin_count = 1},
	        .relay = node == &relay,
	        .pools = {{"mx.libre.test"}},
	        .pool_count = 1,
	        .friends = friends,
	        .friend_count = FRIENDS + 1};

	for (unsigned i = 0; i <= FRIENDS; i++) {
		friends[i].endpoint = endpoint_of(i);
		memcpy(friends[i].key, i < FRIENDS ? members[i].key : other->key, KEY_SIZE);
		snprintf(friends[i].name, sizeof friends[i].name, "m%u", i);
	}
	core_settings(node->core, now, &settings);
}

static unsigned count_cards(const struct core *core)
{
	unsigned count = 0;

	for (unsigned i = 0; i < core->members.count; i++)
		count += member_has_card(core->members.list[i]);
	return count;
}

static int compare_doubles(const void *a, const void *b)
{
	double left = *(const double *)a;
	double right = *(const double *)b;

	return (left > right) - (left < right);
}

/* Prints a figure. Returns true if it is within its limit. */
static bool report(const char *what, double value_ms, int limit_ms)
{
	printf("%-60s %8.1f ms of CPU, limit %d\n", what, value_ms, limit_ms);
	return value_ms <= limit_ms;
}

static bool measure_changes(void)
{
	double costs_ms[CHANGES];

	for (unsigned i = 0; i < CHANGES; i++) {
		double start_ms;

		advance(10000);
		sleep(1); /* as in real life, the caches are cold */
		start_ms = cpu_ms();
		install_card(FRIENDS / 2, 2 + i, DOMAINS + 1 + i);
		core_run_all(relay.core);
		carry_out_all();
		costs_ms[i] = cpu_ms() - start_ms;
	}
	advance(10000);
	qsort(costs_ms, CHANGES, sizeof *costs_ms, compare_doubles);
	printf("%u routes; the fastest change %.1f ms, the slowest %.1f ms\n", relay.core->routes.count,
	        costs_ms[0], costs_ms[CHANGES - 1]);
	return report("the relay routes one more domain (median)", costs_ms[CHANGES / 2], CHANGE_LIMIT_MS) &&
	       relay.core->routes.count == FRIENDS * DOMAINS + CHANGES;
}

static bool measure_newcomer(void)
{
	static const uint8_t seed[32] = {2};
	double start_ms = cpu_ms();
	int64_t give_up_ms = now.mono_ms + 10000;

	newcomer.core = core_create(newcomer.secret, seed);
	configure(&newcomer, &relay);
	while (count_cards(newcomer.core) < MEMBERS + 2 && now.mono_ms < give_up_ms)
		advance(STEP_MS);
	printf("%u cards at the newcomer\n", count_cards(newcomer.core));
	return report("a newcomer fetches all cards (both cores)", cpu_ms() - start_ms, NEWCOMER_LIMIT_MS) &&
	       now.mono_ms < give_up_ms;
}

int main(void)
{
	static const uint8_t seed[32] = {1};
	bool is_ok;

	if (sodium_init() < 0)
		return EXIT_FAILURE;
	make_key(&relay, MEMBERS);
	make_key(&newcomer, MEMBERS + 1);
	for (unsigned i = 0; i < MEMBERS; i++)
		make_key(&members[i], i);
	relay.core = core_create(relay.secret, seed);
	for (unsigned i = 0; i < MEMBERS; i++)
		install_card(i, 1, DOMAINS);
	configure(&relay, &newcomer);
	for (int64_t waited_ms = 0; waited_ms < WARM_UP_MS && relay.core->routes.count < FRIENDS * DOMAINS;
	        waited_ms += 1000)
		advance(1000);

	is_ok = measure_changes();
	is_ok &= measure_newcomer();
	core_destroy(relay.core);
	core_destroy(newcomer.core);
	return is_ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
