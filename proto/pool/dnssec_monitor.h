/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * DNSSEC monitor: polls the DS records of each pool, and how each name server's copy of the zone is signed.
 * The DS records determine which keys belong in the pool's DNSKEY set (SPEC 10.8).
 *
 * Any key in that set can sign anything. So a key counts only if a validated DS names it; whether it came
 * from a card or from a name server's answer does not matter. A lookup that fails or does not validate
 * changes nothing, and the keys are remembered across restarts: without another publisher's key, resolvers
 * that have our DNSKEY set would reject that publisher's answers.
 *
 * It polls when the name servers change, and every minute; a member that does not publish, every five minutes
 * while there is no DS, and every ten while all is calm (util/steady_state.h). For two minutes after a copy
 * lacks a key or validation fails, it polls every 10 s.
 *
 * Task: JOB_POOL_DNSSEC. Effects: EFFECT_PERSIST under PERSIST_POOL_KEYS.
 * Log events: EVENT_DS_ADDED, EVENT_DS_REMOVED, EVENT_DNSKEY_ADDED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"
#include "proto/pool/delegation.h"

#define PERSIST_POOL_KEYS "pool-keys "

/* One validated DS record. All times are monotonic. */
struct pool_key {
	struct ds_record ds;
	bool is_known; /* we have the key that it names */
	uint8_t dnskey[DNSKEY_SIZE];
	int64_t seen_ms;          /* since when we know of the DS */
	int64_t used_ms;          /* when a delegated name server last signed with it; 0: none has */
	int64_t served_ms;        /* since when all valid zone copies have this DNSKEY; 0: one lacks it */
	int64_t missing_since_ms; /* since when a valid zone copy lacks it; 0: none does */
};

/* The DNSSEC state of one pool. All times are monotonic. */
struct pool_dnssec {
	char pool[DOMAIN_LENGTH_MAX + 1]; /* "": the slot is free */
	struct pool_key keys[POOL_KEYS_MAX];
	unsigned key_count;
	bool is_confirmed; /* `keys` were validated since the start, and are not only remembered */

	/* From the latest lookup */
	int64_t checked_ms; /* when it ended; 0: none has ended since the start */
	enum ds_status status;
	struct reason reason;  /* if DS_UNKNOWN or DS_NOT_VALIDATED */
	int64_t failing_ms;    /* since when `reason` is set; 0: it is not */
	bool seems_to_have_ds; /* the parent zone returned a DS, whether validated or not */
	uint32_t ds_ttl_s, ns_ttl_s;
	struct zone_copy *copies;
	unsigned copy_count;

	/* From the latest lookup that the parent zone has answered with a signed DS set */
	int64_t inception_s, expiration_s; /* since 1970: of its signature on the DS set; 0: there is none */
	int64_t answered_ms;

	struct pool_dnssec_request last_request; /* the latest request */
};

/* All zeroes is the initial state. */
struct dnssec_monitor {
	struct pool_dnssec pools[POOLS_MAX];
	unsigned settings_generation; /* of the settings that `pools` was last updated from */
	uint64_t members_generation;  /* of the cards that were last searched for keys */
};

/* Frees the memory that `monitor` owns. */
void dnssec_monitor_fini(struct dnssec_monitor *monitor);

/* Restores what was persisted under PERSIST_POOL_KEYS. Ignores a value that it does not understand. */
void dnssec_monitor_restore(struct dnssec_monitor *monitor, struct bytes value);

/* Follows changes of the settings and of the name servers, and searches new cards for keys. */
void dnssec_monitor_run(struct dnssec_monitor *monitor, struct context *ctx, const struct members *members,
        const struct delegation *delegation);

/* Fills in a lookup of the pool `name`. Returns false until its name servers are known. */
bool dnssec_monitor_prepare(struct dnssec_monitor *monitor, const struct context *ctx,
        const struct delegation *delegation, const char *name, struct job_request *request);

/* Stores the result of that lookup. */
void dnssec_monitor_on_result(struct dnssec_monitor *monitor, struct context *ctx,
        const struct members *members, const struct delegation *delegation, const char *name,
        const struct job_result *result);

/* Returns the state of the pool `name`; an empty one if nothing is known. Never NULL. */
const struct pool_dnssec *dnssec_monitor_get(const struct dnssec_monitor *monitor, const char *name);

/* Returns true if a validated DS exists, so that senders validate the pool. */
static inline bool pool_has_ds(const struct pool_dnssec *pool)
{
	return pool->key_count > 0;
}

/*
 * Returns true if resolvers might reject what we sign now (SPEC 10.8): the pool has a DS, validated or not,
 * and our wall clock is more than a week outside the validity period of the parent's signature on it, or we
 * have not seen that signature since the start.
 */
bool pool_clock_is_suspect(const struct pool_dnssec *pool, struct timestamp now);

/* Returns the entry whose DS names `dnskey`, or NULL. */
const struct pool_key *pool_find_key(const struct pool_dnssec *pool, const uint8_t dnskey[DNSKEY_SIZE]);

/* Returns the zone copy that the name server at `address` serves, or NULL if that server was not checked. */
const struct zone_copy *pool_find_copy(const struct pool_dnssec *pool, const struct address *address);

/* Returns true if the parent zone delegates `pool` to a name server at `address`. */
bool pool_is_delegated_to(
        const struct pool_dnssec *pool, const struct delegation *delegation, const struct address *address);

/* Returns true if the DNSKEY set of a valid copy has `dnskey`. */
bool zone_copy_has_key(const struct zone_copy *copy, const uint8_t dnskey[DNSKEY_SIZE]);
