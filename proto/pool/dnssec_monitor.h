/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Polls each pool's DS records and the signatures on each name server's copy of the zone. The DS records
 * determine which keys belong in the pool's DNSKEY set (SPEC 10.8).
 *
 * Any key in that set can sign anything, so a key is accepted only if it matches a validated DS record,
 * whether it came from a card or from a name server. Keys survive restarts and failed or unvalidated lookups:
 * if our DNSKEY set lacked another publisher's key, resolvers that cached it would reject that publisher's
 * answers.
 *
 * Lookups run every minute and whenever the name servers change. Non-publishers slow to five minutes if there
 * is no DS record, and to ten in steady state (util/steady_state.h). After a missing key or a validation
 * failure, the interval is 10 s for two minutes.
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
	bool is_known; /* we have the matching DNSKEY */
	uint8_t dnskey[DNSKEY_SIZE];
	int64_t seen_ms;          /* when we first saw the DS record */
	int64_t used_ms;          /* when a delegated name server last signed with it, or 0 */
	int64_t served_ms;        /* when it appeared in all valid zone copies; 0 if one lacks it */
	int64_t missing_since_ms; /* when a valid zone copy was first seen without it, or 0 */
};

/* The DNSSEC state of one pool. All times are monotonic. */
struct pool_dnssec {
	char pool[DOMAIN_LENGTH_MAX + 1]; /* "" if the slot is free */
	struct pool_key keys[POOL_KEYS_MAX];
	unsigned key_count;
	bool is_confirmed; /* `keys` were validated since startup, not just restored */

	/* From the latest lookup */
	int64_t checked_ms; /* when it finished; 0 if none has since startup */
	enum ds_status status;
	struct reason reason;  /* if DS_UNKNOWN or DS_NOT_VALIDATED */
	int64_t failing_ms;    /* when lookups started failing, or 0 */
	bool seems_to_have_ds; /* the parent zone returned a DS, whether validated or not */
	uint32_t ds_ttl_s, ns_ttl_s;
	struct zone_copy *copies;
	unsigned copy_count;

	/* From the latest lookup that returned a signed DS set */
	int64_t inception_s, expiration_s; /* validity of the DS signature (Unix time), or 0 */
	int64_t answered_ms;

	struct pool_dnssec_request last_request;
};

/* Zero-initialize before use. */
struct dnssec_monitor {
	struct pool_dnssec pools[POOLS_MAX];
	unsigned settings_generation; /* settings that `pools` was last updated from */
	uint64_t members_generation;  /* member generation last searched for keys */
};

/* Frees the contents of `monitor`. */
void dnssec_monitor_fini(struct dnssec_monitor *monitor);

/* Restores what was persisted under PERSIST_POOL_KEYS. Ignores invalid records. */
void dnssec_monitor_restore(struct dnssec_monitor *monitor, struct bytes value);

/* Reacts to changed settings and name servers, and searches new cards for keys. */
void dnssec_monitor_run(struct dnssec_monitor *monitor, struct context *ctx, const struct members *members,
        const struct delegation *delegation);

/* Builds the lookup request for pool `name`. Returns false until its name servers are known. */
bool dnssec_monitor_prepare(struct dnssec_monitor *monitor, const struct context *ctx,
        const struct delegation *delegation, const char *name, struct job_request *request);

/* Stores the result of JOB_POOL_DNSSEC. */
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
 * have not seen that signature since startup.
 */
bool pool_clock_is_suspect(const struct pool_dnssec *pool, struct timestamp now);

/* Returns the entry whose DS record matches `dnskey`, or NULL. */
const struct pool_key *pool_find_key(const struct pool_dnssec *pool, const uint8_t dnskey[DNSKEY_SIZE]);

/* Returns the zone copy that the name server at `address` serves, or NULL if that server was not checked. */
const struct zone_copy *pool_find_copy(const struct pool_dnssec *pool, const struct address *address);

/* Returns true if the parent zone delegates `pool` to a name server at `address`. */
bool pool_is_delegated_to(
        const struct pool_dnssec *pool, const struct delegation *delegation, const struct address *address);

/* Returns true if the DNSKEY set of a valid copy has `dnskey`. */
bool zone_copy_has_key(const struct zone_copy *copy, const uint8_t dnskey[DNSKEY_SIZE]);
