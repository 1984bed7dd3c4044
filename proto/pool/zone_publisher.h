/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Zone publisher: decides when the pool zones are built, hands each changed one to the agent (meshd's I/O
 * layer), and logs which relays have entered or left DNS, and why.
 *
 * After a start the name server goes on serving its last copy until we know enough (SPEC 10.6). From then on
 * the zones are rebuilt at most 1 s after a probe or a card changes a list, 10 s after any other input, and
 * every 50 s, for renewals and retries. A build ends at once if the hash of its inputs is unchanged.
 *
 * The agent signs what it gets. So a zone is also handed over unchanged, once a day, and after the wall clock
 * has jumped. A zone with a DS is held back until our clock is checked, and while it is so far off that
 * senders might reject the signatures.
 *
 * Effects: EFFECT_ZONE.
 * Log events: EVENT_RELAY_PUBLISHED, EVENT_RELAY_WITHDRAWN, EVENT_ZONE_WRITTEN, EVENT_ZONE_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/pool/zone_builder.h"

struct publication;

/* Zeroed, it has published nothing. */
struct zone_publisher {
	struct pool_zone {
		uint64_t pending_id;             /* of the EFFECT_ZONE in flight; 0: none */
		uint8_t pending_hash[HASH_SIZE]; /* of its records */
		unsigned pending_count;          /* their number */
		uint8_t served_hash[HASH_SIZE];  /* of the records that the agent has accepted */
		bool is_current;                 /* the zone was built since `inputs_hash` last changed */
		int64_t sent_s;                  /* wall clock: when the agent last got the zone */
		bool is_failing;
	} zones[POOLS_MAX];               /* indexed like the pools in the settings */
	struct publication *publications; /* the published relays at the latest build, sorted */
	unsigned publication_count;
	bool is_ready;                  /* the warm-up after the start is over (SPEC 10.6) */
	int64_t built_ms;               /* monotonic: the latest build; 0: none */
	uint64_t relays_digest;         /* zone_relays_digest() at that build */
	uint8_t inputs_hash[HASH_SIZE]; /* zone_hash_inputs() at that build */
	int64_t next_ms;                /* monotonic: when zone_publisher_run() next has work */
	struct reason reason;           /* why the agent has refused the latest zone; "": it has not */
};

/* Frees the memory that `publisher` owns. */
void zone_publisher_fini(struct zone_publisher *publisher);

/* Builds the zones if we publish and it is time. Call it after every input that may change them. */
void zone_publisher_run(struct zone_publisher *publisher, struct context *ctx, const struct zone_view *view);

/* Returns the monotonic time (ms) at which zone_publisher_run() next has work, or NEVER_MS. */
int64_t zone_publisher_deadline(const struct zone_publisher *publisher);

/* Takes the agent's answer to the EFFECT_ZONE `id`. A zone that has failed is sent again at the next build.
 */
void zone_publisher_on_result(
        struct zone_publisher *publisher, struct context *ctx, uint64_t id, bool is_ok, struct bytes reason);
