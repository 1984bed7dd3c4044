/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * People for unit tests: keys from a letter, and cards and beacons that they have signed.
 */
#pragma once

#include "agent/jobs/codec.h"
#include "proto/membership/documents.h"
#include "proto/membership/trust_graph.h"

struct person {
	uint8_t secret[64], key[KEY_SIZE];
	struct card card; /* what it will sign; lists are set by hand, or by the functions below */
	uint8_t friends[CARD_FRIENDS_MAX][KEY_SIZE], selected[8][KEY16_SIZE], serves[8][KEY16_SIZE];
	unsigned friend_count, chosen_count, serves_count;
	char domains[CARD_SIZE_MAX];
};

/* Its key begins with the letter, so that people are in the order of their letters. Addresses: 10.66.0.N and
 * 198.51.100.N. */
void person_init(struct person *person, char letter, const char *name);

/* Returns a new person whose key follows from `number`, which also makes its addresses. Free it. */
struct person *person_invent(unsigned number);

/* Both count each other as friends from now on. */
void persons_befriend(struct person *a, struct person *b);
void person_choose(struct person *person, const struct person *relay);
void person_serve(struct person *person, const struct person *member);

/* Signs the card with that seq, and has these members take it. */
enum result person_tell(struct person *person, uint64_t seq, struct members *members, struct context *ctx);
enum result person_beacon(const struct person *person, uint64_t seq, const struct beacon *beacon,
        struct members *members, struct context *ctx);

/* Returns the result that a job with this output has; `ok` false: `text` is the reason of its failure. The
 * result is valid until the next call. */
const struct job_result *result_from_text(enum job type, uint64_t id, bool ok, const char *text);

/* Returns true if the effect starts a job of this type. */
bool effect_is_job(const struct effect *effect, enum job type);

/* A node of its own with these settings, which has the person as itself. */
void node_begin(
        struct context *ctx, struct members *members, struct person *self, const struct settings *settings);
void node_end(struct context *ctx, struct members *members);

/* Discards all queued effects, and returns how many of them were log events with this code. */
unsigned count_events(struct context *ctx, enum event_code code);

/* Settings with the person's friends, and its addresses. The list is static: one at a time for each person.
 */
struct settings settings_of(const struct person *person);
