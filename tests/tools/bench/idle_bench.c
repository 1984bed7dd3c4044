/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * idle_bench MEMBERS: measures one idle hour of a publisher's core in a community of this size.
 *
 * As in tests/dns/large_community.c, one member in 20 relays for the other 19. All sign beacons at the
 * intervals in SPEC 4, and the publisher receives them over one session. Prints JSON for growth.py.
 */
#include <err.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/util/assert.h"
#include "proto/util/sorted.h"
#include "tests/tools/bench/pair.h"

enum {
	MEMBERS_MAX_HERE = 1000,
	GROUP = 20, /* a relay and its homes */
	RELAY_BEACON_S = 120,
	BEACON_S_PER_MEMBER = 7,
	STEPS_PER_S = 10,
	WARM_UP_S = 300,
	MEASURED_S = 3600,
};

/* The relays come first. The homes of relay R are R + relay_count, R + 2 * relay_count, and so on. */
static struct node members[MEMBERS_MAX_HERE];
static unsigned member_count, relay_count;

struct friend_list {
	uint8_t keys[GROUP + 1][KEY_SIZE];
	size_t count;
};

static struct friend_list friends_of(unsigned number)
{
	struct friend_list friends = {.count = 0};

	if (number < relay_count) {
		memcpy(friends.keys[friends.count++], measured.key, KEY_SIZE);
		memcpy(friends.keys[friends.count++], neighbor.key, KEY_SIZE);
		for (unsigned home = number + relay_count; home < member_count; home += relay_count)
			memcpy(friends.keys[friends.count++], members[home].key, KEY_SIZE);
	} else {
		memcpy(friends.keys[friends.count++], members[number % relay_count].key, KEY_SIZE);
	}
	sorted_sort(friends.keys, friends.count, KEY_SIZE, by_key);
	return friends;
}

/* Returns the first `size` bytes of each friend's key as a set, whose storage is `out`. */
static struct bytes key_prefixes(const struct friend_list *friends, size_t size, uint8_t *out)
{
	for (size_t i = 0; i < friends->count; i++)
		memcpy(out + i * size, friends->keys[i], size);
	return bytes_of(out, friends->count * size);
}

static void install_card(unsigned number)
{
	struct friend_list friends = friends_of(number);
	uint8_t storage[sizeof friends.keys];
	struct card card = {.key = members[number].key,
	        .seq = 1,
	        .vpn = member_endpoint(number),
	        .relays = number < relay_count,
	        .friends = bytes_of(friends.keys, friends.count * KEY_SIZE)};

	snprintf(card.name, sizeof card.name, "m%u", number);
	if (card.relays) {
		card.public4 = (struct address){ADDRESS_V4_BYTES, {93, 184, 0, (uint8_t)(2 + number)}};
		card.serves = key_prefixes(&friends, KEY16_SIZE, storage);
	} else {
		card.selected = key_prefixes(&friends, KEY16_SIZE, storage);
	}
	node_install_card(&measured, &members[number], &card);
	node_install_card(&neighbor, &members[number], &card);
}

/* Injects a new beacon from this member into the neighbor, which forwards it. */
static void send_beacon(unsigned number)
{
	struct core *core = neighbor.core;
	uint8_t *document;
	struct beacon beacon = {
	        .key = members[number].key, .seq = (uint64_t)pair_now.wall_ms, .mail_up = true};
	struct document_update update;
	size_t length;

	core->ctx.now = pair_now;
	INVARIANT(beacon_sign(&beacon, members[number].secret, &document, &length) == RESULT_OK);
	INVARIANT(documents_accept_beacon(
	                  &core->members, &core->ctx, bytes_of(document, length), 0, &update) == RESULT_OK);
	gossip_push(&core->ctx, &core->peers, &update, NULL);
	free(document);
}

/* The relays have no cores to dial. Marks them as connected instead. */
static void pretend_sessions(const struct node *node)
{
	for (unsigned i = 0; i < relay_count; i++) {
		struct dial_target *target = dialer_find(&node->core->peers.dialer, members[i].key);

		target->next_ms = target->connected_until_ms = NEVER_MS;
	}
}

static void run_for(unsigned seconds)
{
	static unsigned step;
	unsigned home_beacon_s =
	        (unsigned)max_ms(RELAY_BEACON_S, (int64_t)member_count * BEACON_S_PER_MEMBER);

	for (unsigned end = step + seconds * STEPS_PER_S; step < end; step++) {
		for (unsigned i = 0; i < member_count; i++) {
			unsigned interval = STEPS_PER_S * (i < relay_count ? RELAY_BEACON_S : home_beacon_s);
			unsigned phase = interval * i / (i < relay_count ? relay_count : member_count);

			if (step == 0 || (step + phase) % interval == 0)
				send_beacon(i);
		}
		pair_advance(1000 / STEPS_PER_S);
	}
}

int main(int argc, char **argv)
{
	member_count = argc == 2 ? (unsigned)strtoul(argv[1], NULL, 10) : 0;
	if (member_count == 0 || member_count > MEMBERS_MAX_HERE)
		errx(EXIT_FAILURE, "usage: idle_bench MEMBERS");
	relay_count = (member_count + GROUP - 1) / GROUP;
	pair_init();
	for (unsigned i = 0; i < member_count; i++)
		node_make_key(&members[i], i);
	for (unsigned i = 0; i < member_count; i++)
		install_card(i);
	pair_start(&measured,
	        (struct settings){.publish = true, .public4 = {ADDRESS_V4_BYTES, {93, 184, 0, 1}}}, members,
	        relay_count);
	pair_start(&neighbor, (struct settings){.publish = false}, members, relay_count);
	pair_settle();
	pretend_sessions(&measured);
	pretend_sessions(&neighbor);
	run_for(WARM_UP_S);
	INVARIANT(
	        measured.core->members.ranked_count == member_count + 2 && measured.core->zone.built_ms != 0);
	INVARIANT(measured.core->delegation.count == 1);

	measured.cpu_ms = 0;
	measured.jobs = 0;
	neighbor.sent_bytes = 0;
	run_for(MEASURED_S);
	printf("{\"cpu_ms\": %.1f, \"jobs\": %u, \"received_bytes\": %zu}\n", measured.cpu_ms, measured.jobs,
	        neighbor.sent_bytes);
	pair_fini();
	return EXIT_SUCCESS;
}
