/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Benchmarks the core in a community of 1,000 members, where one relay routes 20,000 domains for 250 friends.
 * Measures the relay's cost for one changed card, and a new member's cost to fetch all cards. Prints the CPU
 * times as JSON for core.py.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/sorted.h"
#include "store/codec/job_codec.h"
#include "tests/tools/bench/pair.h"

enum {
	MEMBERS = 1000,
	FRIENDS = PAIR_FRIENDS_MAX, /* members 0 to 249; each introduces three others */
	DOMAINS = 80,               /* per member */
	CHANGES = 15,
	STEP_MS = 50,
	FAST_POLLING_MS = 60 * 60 * 1000, /* MX polling for a new domain (SPEC 8.4) */
	LOOKUPS_PER_S = 4 * 32,           /* per friend (JOB_MX_LOOKUP) */
};

static struct node members[MEMBERS];

/* Signs a card of member `number`, and installs it at the relay. */
static void install_card(unsigned number, uint64_t seq, unsigned domain_count)
{
	uint8_t friends[2 + MEMBERS / FRIENDS][KEY_SIZE];
	struct buffer domains = {.max = CARD_SIZE_MAX};
	struct card card = {.key = members[number].key,
	        .seq = seq,
	        .vpn = member_endpoint(number),
	        .home = {.port = 25, .pin_count = 1}};
	size_t friend_count = 0;

	if (number < FRIENDS) {
		memcpy(friends[friend_count++], measured.key, KEY_SIZE);
		memcpy(friends[friend_count++], neighbor.key, KEY_SIZE);
		for (unsigned i = number + FRIENDS; i < MEMBERS; i += FRIENDS)
			memcpy(friends[friend_count++], members[i].key, KEY_SIZE);
		card.selected = bytes_of(measured.key, KEY16_SIZE);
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
	node_install_card(&measured, &members[number], &card);
	buffer_fini(&domains);
}

/* Points each domain's MX at the member whose number appears in the domain. */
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

static void on_job(const struct job_request *request, struct job_result *result)
{
	free(codec_encode_request(request)); /* as meshd does for the worker */
	if (request->type == JOB_MX_LOOKUP)
		answer_mx_lookup(&request->domains, &result->mx);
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

/* Returns the median cost of a change, with the encoding of its jobs. */
static double measure_changes(void)
{
	double costs_ms[CHANGES];

	for (unsigned i = 0; i < CHANGES; i++) {
		double start_ms;

		pair_advance(10000);
		usleep(200 * 1000); /* start from an idle CPU, as in production */
		start_ms = cpu_ms();
		install_card(FRIENDS / 2, 2 + i, DOMAINS + 1 + i);
		core_run_all(measured.core);
		pair_settle();
		costs_ms[i] = cpu_ms() - start_ms;
		INVARIANT(measured.core->routes.count == FRIENDS * DOMAINS + 1 + i);
	}
	qsort(costs_ms, CHANGES, sizeof *costs_ms, compare_doubles);
	return costs_ms[CHANGES / 2];
}

static double measure_newcomer(void)
{
	double start_ms = cpu_ms();
	int64_t give_up_ms = pair_now.mono_ms + 10000;

	pair_start(&neighbor, (struct settings){.relay = false}, members, FRIENDS);
	while (count_cards(neighbor.core) < MEMBERS + 2) {
		INVARIANT(pair_now.mono_ms < give_up_ms);
		pair_advance(STEP_MS);
	}
	return cpu_ms() - start_ms;
}

/* Advances time until the relay has looked up every domain's MX. */
static void look_up_all(void)
{
	for (unsigned seconds = 0; seconds <= FRIENDS * DOMAINS / LOOKUPS_PER_S + 2; seconds++)
		pair_advance(1000);
}

int main(void)
{
	double change_ms;

	pair_init();
	pair_on_job = on_job;
	for (unsigned i = 0; i < MEMBERS; i++)
		node_make_key(&members[i], i);
	for (unsigned i = 0; i < MEMBERS; i++)
		install_card(i, 1, DOMAINS);
	pair_start(&measured, (struct settings){.relay = true}, members, FRIENDS);
	look_up_all();
	pair_advance(FAST_POLLING_MS);
	look_up_all();

	change_ms = measure_changes();
	printf("{\"change_ms\": %.2f, \"newcomer_ms\": %.0f}\n", change_ms, measure_newcomer());
	pair_fini();
	return EXIT_SUCCESS;
}
