/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Unit test fixtures: members with fixed keys that sign cards and beacons, and a node that receives them.
 */
#pragma once

#include "proto/membership/documents.h"
#include "proto/membership/trust_graph.h"
#include "proto/task.h"
#include "proto/wire/beacon.h"

struct person {
	uint8_t secret[64];
	uint8_t key[KEY_SIZE];
	struct card card; /* the next card, except for the lists below */
	uint8_t friends[CARD_FRIENDS_MAX][KEY_SIZE];
	unsigned friend_count;
	uint8_t selected[CARD_SELECTED_MAX][KEY16_SIZE];
	unsigned selected_count;
	uint8_t serves[8][KEY16_SIZE];
	unsigned serves_count;
	char domains[CARD_SIZE_MAX]; /* as in a card */
};

/*
 * Sets up a relay whose KEY begins with `initial` (a to z), so that persons sort by it. For the Nth character
 * of the alphabet its addresses are 10.66.0.N and 198.51.100.N.
 */
void person_init(struct person *person, char initial, const char *name);

/* Returns a new person whose key and addresses are derived from `number`. The caller frees it. */
struct person *person_generate(unsigned number);

/* Add a friend, selected relay or served member to future cards. */
void persons_befriend(struct person *a, struct person *b);
void person_select(struct person *person, const struct person *relay);
void person_serve(struct person *person, const struct person *member);

/* Sign a document with `seq` and offer it to `members`. Sending a card also updates the table. */
enum result person_send_card(
        struct person *person, uint64_t seq, struct members *members, struct context *ctx);
enum result person_send_beacon(const struct person *person, uint64_t seq, const struct beacon *beacon,
        struct members *members, struct context *ctx);

/* Returns true if the effect starts a job of this type. */
bool effect_is_job(const struct effect *effect, enum job type);

/* Scheduler hooks used by node_init(). Each test fills in the hooks for its module. */
extern struct task_hooks node_hooks[JOBS];

/* Initialize and free the context and member table for `self`. */
void node_init(
        struct context *ctx, struct members *members, struct person *self, const struct settings *settings);
void node_fini(struct context *ctx, struct members *members);

/* Runs the scheduler and discards all effects. Returns the id of the last job of `type` among them, or 0. */
uint64_t node_start_job(struct context *ctx, enum job type);

/* Discards all queued effects, and returns how many of them were log events with this code. */
unsigned count_events(struct context *ctx, enum event_code code);

/* Returns settings with the person's friends and addresses, valid until the next call for that initial. */
struct settings settings_of(const struct person *person);

/* Returns KEY16.POOL for this key, in the first pool. */
struct domain_name name_in_pool(const struct settings *settings, const uint8_t key[KEY16_SIZE]);
