/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A large community: 1,000 members with 20,000 domains, for whom one relay takes mail. How long does a new
 * member's core need until it has all, and what does one change cost the relay? Two cores speak in memory;
 * answers come at once.
 */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include <sodium.h>

#include "agent/jobs/codec.h"
#include "proto/core_state.h"

enum { MEMBERS = 1000, FRIENDS = 31, DOMAINS = 20, CHANGES = 20, TEXT_SIZE = 4 * 1024 * 1024 };

struct end {
	struct core *core;
	uint8_t key[KEY_SIZE], secret[64];
};

/* Members 0 to 30 are friends of both, and each has brought some of the others. */
static struct end relay, newcomer, members[MEMBERS];
static struct timestamp now = {.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)};

static double seconds(void)
{
	struct timespec spent;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &spent);
	return (double)spent.tv_sec + (double)spent.tv_nsec / 1e9;
}

static int by_key_size(const void *a, const void *b)
{
	return memcmp(a, b, KEY_SIZE);
}

static int by_size(const void *a, const void *b)
{
	return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

static struct bytes card_of(unsigned number, uint64_t seq, unsigned domains)
{
	static uint8_t *document;
	uint8_t friends[MEMBERS][KEY_SIZE];
	char text[(DOMAINS + CHANGES) * 32] = "";
	struct card card = {.key = members[number].key,
	        .seq = seq,
	        .vpn = {{ADDRESS_V4_BYTES, {10, 66, 0, 1}}, 10655},
	        .home = {.port = 25, .pin_count = 1}};
	unsigned count = 0;
	size_t length;

	if (number < FRIENDS) {
		memcpy(friends[count++], relay.key, KEY_SIZE);
		memcpy(friends[count++], newcomer.key, KEY_SIZE);
		for (unsigned i = number + FRIENDS; i < MEMBERS; i += FRIENDS)
			memcpy(friends[count++], members[i].key, KEY_SIZE);
	} else {
		memcpy(friends[count++], members[number % FRIENDS].key, KEY_SIZE);
	}
	qsort(friends, count, KEY_SIZE, by_key_size);
	for (unsigned i = 0; i < domains; i++)
		snprintf(text + strlen(text), 32, "d%02u.m%u.example\n", i, number);
	snprintf(card.name, sizeof card.name, "m%u", number);
	memcpy(card.home.pins[0], members[number].key, PIN_SIZE);
	card.friends = bytes_of(friends, count * (size_t)KEY_SIZE);
	card.selected = bytes_of(relay.key, KEY16_SIZE);
	card.domains = text_bytes(text);
	free(document);
	if (card_sign(&card, members[number].secret, &document, &length) != RESULT_OK)
		abort();
	return bytes_of(document, length);
}

/* Public DNS names the member of each domain; everything else is well. */
static void answer(struct end *end, const struct effect *effect)
{
	static char text[TEXT_SIZE];
	const struct job_request *request = effect->request;
	struct job_result result = {.id = effect->id};
	size_t length = 0;

	if (effect->type == EFFECT_ZONE) {
		core_zone_done(end->core, now, effect->id, true, bytes_of(NULL, 0));
		return;
	}
	text[0] = '\0';
	if (request->type == JOB_MX_LOOKUP) {
		for (unsigned i = 0; i < request->domains.count; i++) {
			const char *domain = request->domains.names[i];

			length += (size_t)snprintf(text + length, TEXT_SIZE - length,
			        "%s mx 10 %s.mx.libre.test\n", domain,
			        key16_text(members[atoi(strstr(domain, ".m") + 2)].key).text);
		}
	} else if (request->type == JOB_MTA_PROBE) {
		snprintf(text, TEXT_SIZE, "up\nbanner mail.libre.test\nport 25\npin %064d\n", 7);
	} else if (request->type == JOB_HOME_PROBE) {
		snprintf(text, TEXT_SIZE, "ok\n");
	}
	result.type = request->type;
	codec_decode_result(text_bytes(text), &result);
	core_job_done(end->core, now, &result);
	job_result_fini(&result);
}

/* Only the newcomer dials the relay, whose address ends with FRIENDS. */
static void dial(struct end *end, const struct effect *effect)
{
	if (end == &newcomer && effect->endpoint.address.bytes[3] == FRIENDS) {
		core_opened(relay.core, now, effect->session | 0x80000000, &effect->endpoint);
		core_opened(newcomer.core, now, effect->session, &effect->endpoint);
	} else {
		core_closed(end->core, now, effect->session, DISCONNECT_NO_ROUTE);
	}
}

/* Until neither wants anything. */
static void settle(void)
{
	struct end *const ends[] = {&relay, &newcomer};
	struct effect effect;
	bool was_busy = true;

	while (was_busy) {
		was_busy = false;
		for (int i = 0; i < 2; i++) {
			struct end *end = ends[i], *other = ends[!i];

			while (end->core != NULL && core_effect_next(end->core, &effect)) {
				was_busy = true;
				if (effect.type == EFFECT_SEND && other->core != NULL)
					core_recv(other->core, now,
					        i == 0 ? effect.session & 0x7fffffff
					               : effect.session | 0x80000000,
					        bytes_of(effect.data, effect.length));
				else if (effect.type == EFFECT_DIAL)
					dial(end, &effect);
				else if (effect.id != 0)
					answer(end, &effect);
				effect_fini(&effect);
			}
		}
		/* What follows from news waits for a moment. */
		for (int i = 0; i < 2 && !was_busy; i++) {
			if (ends[i]->core == NULL || core_deadline(ends[i]->core) > now.mono_ms + 50)
				continue;
			now.mono_ms += 50;
			core_tick(ends[i]->core, now);
			was_busy = true;
		}
	}
}

static void begin(struct end *end, bool relays, struct friend *friends, unsigned count)
{
	struct settings settings = {.name = "bench",
	        .vpn = {{ADDRESS_V4_BYTES, {10, 66, 0, 9}}, 10655},
	        .relay = relays,
	        .pools = {{"mx.libre.test"}},
	        .pool_count = 1,
	        .friends = friends,
	        .friend_count = count};

	core_settings(end->core, now, &settings);
}

static void draw(struct end *end, uint32_t number)
{
	uint8_t seed[32] = {0};

	memcpy(seed, &number, sizeof number);
	crypto_sign_seed_keypair(end->key, end->secret, seed);
}

static unsigned cards(const struct core *core)
{
	unsigned count = 0;

	for (unsigned i = 0; i < core->members.count; i++)
		count += core->members.list[i]->card.key != NULL;
	return count;
}

static bool is_missed; /* a limit */

static void report(const char *what, double value, const char *unit, double limit)
{
	printf("%-82s %8.1f %s, limit %.0f\n", what, value, unit, limit);
	is_missed |= value > limit;
}

/* Processor time of the relay, until the tables have it. */
static double change(struct bytes card)
{
	double start = seconds();

	core_restore(relay.core, "card ", card);
	core_refresh_health(relay.core, now); /* as after all news */
	settle();
	return seconds() - start;
}

int main(void)
{
	static const uint8_t seed[32] = {1};
	struct friend friends[FRIENDS + 1] = {{.name = "m0"}};
	struct bytes card;
	char name[80];
	double start, costs[CHANGES]; /* the middle one counts */

	if (sodium_init() < 0)
		return 1;
	draw(&relay, 5000);
	draw(&newcomer, 5001);
	for (unsigned i = 0; i < MEMBERS; i++)
		draw(&members[i], i + 1);
	for (unsigned i = 0; i <= FRIENDS; i++) {
		friends[i] =
		        (struct friend){.endpoint = {{ADDRESS_V4_BYTES, {10, 66, 1, (uint8_t)i}}, 10655}};
		memcpy(friends[i].key, i < FRIENDS ? members[i].key : newcomer.key, KEY_SIZE);
		snprintf(friends[i].name, sizeof friends[i].name, "m%u", i);
	}
	relay.core = core_create(relay.secret, seed);
	for (unsigned i = 0; i < MEMBERS; i++) {
		card = card_of(i, 1, DOMAINS);
		snprintf(name, sizeof name, "card %s", key_text(members[i].key).text);
		core_restore(relay.core, name, card);
	}
	begin(&relay, true, friends, FRIENDS + 1);
	settle();
	for (unsigned i = 0; i < 5; i++) { /* so many MX are looked at one after the other */
		now.mono_ms += 600000;
		now.wall_ms += 600000;
		core_tick(relay.core, now);
		settle();
	}
	printf("%u cards, %u rows\n", cards(relay.core), relay.core->routes.count);

	for (unsigned i = 0; i < CHANGES; i++) {
		sleep(1); /* as in life, the caches are cold. And a rented machine has slow seconds */
		costs[i] = change(card_of(500, 2 + i, DOMAINS + 1 + i));
	}
	qsort(costs, CHANGES, sizeof *costs, by_size);
	is_missed |= relay.core->routes.count != MEMBERS * DOMAINS + CHANGES;
	report("a member has one domain more, and it is in the tables: processor time of a relay",
	        1000 * costs[CHANGES / 2], "ms", 20);
	printf("the fastest %.1f ms, the slowest %.1f ms\n", 1000 * costs[0], 1000 * costs[CHANGES - 1]);

	memcpy(friends[FRIENDS].key, relay.key, KEY_SIZE);
	newcomer.core = core_create(newcomer.secret, seed);
	start = seconds();
	begin(&newcomer, false, friends, FRIENDS + 1);
	settle();
	report("a new member has all cards: processor time of both", seconds() - start, "s", 5);
	printf("%u cards there\n", cards(newcomer.core));
	is_missed |= cards(newcomer.core) < MEMBERS;
	core_destroy(relay.core);
	core_destroy(newcomer.core);
	return is_missed;
}
