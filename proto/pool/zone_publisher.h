/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides when to rebuild the pool zones, passes changed zones to the agent (meshd's I/O layer), and logs
 * which relays enter or leave DNS and why.
 *
 * After startup, the name server keeps serving its old copy until we have warmed up (SPEC 10.6). Zones are
 * then rebuilt within 1 s of a change to a probe result or relay list, within 10 s of any other input, and
 * every 50 s for renewals and retries. A build is skipped if its input hash is unchanged.
 *
 * The agent signs each zone it receives, so unchanged zones are resent daily and after a clock jump. A zone
 * with a DS record is withheld until our clock has been checked, and while the clock is so far off that
 * senders might reject the signatures.
 *
 * Effects: EFFECT_ZONE.
 * Log events: EVENT_RELAY_PUBLISHED, EVENT_RELAY_WITHDRAWN, EVENT_ZONE_WRITTEN, EVENT_ZONE_FAILED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/pool/zone_builder.h"

struct publication;

/* Zero-initialize before use. */
struct zone_publisher {
	struct pool_zone {
		uint64_t pending_id;             /* id of the EFFECT_ZONE in flight, or 0 */
		uint8_t pending_hash[HASH_SIZE]; /* hash of the pending records */
		unsigned pending_count;          /* number of pending records */
		uint8_t served_hash[HASH_SIZE];  /* hash of the records that the agent accepted */
		bool is_current;                 /* the zone was built since `inputs_hash` last changed */
		int64_t sent_s;                  /* when the zone was last sent to the agent (Unix time) */
		bool is_failing;
	} zones[POOLS_MAX];               /* indexed like the pools in the settings */
	struct publication *publications; /* the published relays at the latest build, sorted */
	unsigned publication_count;
	bool is_ready;                  /* warm-up is complete (SPEC 10.6) */
	int64_t built_ms;               /* when the zones were last built (monotonic), or 0 */
	uint64_t relays_digest;         /* zone_relays_digest() at that build */
	uint8_t inputs_hash[HASH_SIZE]; /* zone_hash_inputs() at that build */
	int64_t next_ms;                /* when zone_publisher_run() next has work (monotonic) */
	struct reason reason;           /* why the agent rejected the latest zone, or empty */
};

/* Frees the contents of `publisher`. */
void zone_publisher_fini(struct zone_publisher *publisher);

/* Builds the zones if we publish and it is time. Call it after every input that may change them. */
void zone_publisher_run(struct zone_publisher *publisher, struct context *ctx, const struct zone_view *view);

/* Returns the monotonic time (ms) at which zone_publisher_run() next has work, or NEVER_MS. */
int64_t zone_publisher_deadline(const struct zone_publisher *publisher);

/* Handles the result of EFFECT_ZONE `id`. A failed zone is resent at the next build. */
void zone_publisher_on_result(
        struct zone_publisher *publisher, struct context *ctx, uint64_t id, bool is_ok, struct bytes reason);
