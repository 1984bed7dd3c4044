/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reachability: probes relays at their public addresses, as an external sender would, and owns the results
 * (SPEC 11). A publisher probes all relays every 100 s; any other member probes only the relays that it
 * selects, every 5 minutes. After a failure the interval starts at 15 s. Only successes are told to others,
 * as attestations: entries in the beacon that say "I have reached this relay at this address".
 *
 * Scheduling. A probe can take a minute, and a malicious member can invent many relays that are this slow.
 * When more probes are due than slots are free, the priority of a relay is its share of our resources
 * (trust_graph.h), divided by the duration of its recent probes.
 *
 * Interception. Some providers redirect port 25 to an MTA of their own. Then every relay looks like a wrong
 * host (another server at its address). A majority of all relays does not prove interception, because anybody
 * can invent relays. One probe that is answered with the right key shows that our connections get through.
 * Only wrong hosts at over two thirds of our direct friends outweigh that (SPEC 10.7).
 *
 * Effects: JOB_RELAY_PROBE.
 * Log events: EVENT_PROBE_CHANGED, EVENT_INTERCEPTION_CHANGED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/peer/peers.h"
#include "proto/pool/delegation.h"

enum {
	PROBE_VALID_MS = 5 * 60 * 1000, /* a success or an attestation counts for this long */
	PROBES_MAX = 32,                /* in flight */
	ATTESTATIONS_MAX = BEACON_SIZE_MAX / 2 / ATTESTATION_SIZE,
};

/* What the probes of one address of one relay have found. Times are monotonic; 0 means "never" or "not so".
 */
struct probe_result {
	struct address address; /* a change resets all other fields; length 0: nothing to probe */
	uint64_t job_id;        /* the probe in flight; 0: none */
	int64_t due_ms;         /* the next probe */
	int64_t duration_ms;    /* the longest recent probe duration; shrinks by 1/4 with each probe */
	unsigned pool_index;    /* the probe uses the relay's host name in this pool (modulo pool_count) */

	int64_t probed_ms;              /* end of the latest probe; reachability_refresh() resets it to 0 */
	bool has_status;                /* a probe has run without an error of the job */
	enum relay_probe_status status; /* of the latest such probe */
	char reason[REASON_SIZE];       /* unless RELAY_PROBE_CONFIRMED */
	int64_t reached_ms;             /* the latest success */
	int64_t failing_ms;             /* the first failure since that success */
	int64_t wrong_host_ms; /* when another MTA first answered at the address; a success clears it */
};

struct probe_target {
	uint8_t key[KEY_SIZE];
	struct probe_result results[FAMILIES];
};

struct probe {
	uint64_t id; /* of the job; 0: the slot is free */
	uint8_t relay[KEY_SIZE];
	enum family family;
	struct address address;
	int64_t started_ms; /* monotonic */
};

/* Until when our own MTA counts as reached at one address, whatever the other publishers say. */
struct own_attestation {
	struct address address;
	int64_t until_ms; /* monotonic; NEVER_MS while they do not object */
};

/* Zeroed, it is empty. */
struct reachability {
	struct probe_target *targets; /* sorted by key */
	unsigned target_count;
	uint64_t members_generation; /* of the member table that `targets` was made from */
	struct probe probes[PROBES_MAX];
	bool has_new_result; /* since the latest reachability_run() */

	uint8_t attested[ATTESTATIONS_MAX]
	                [ATTESTATION_SIZE]; /* for our beacon, sorted; none unless we publish */
	unsigned attested_count;
	int64_t attested_until_ms; /* monotonic: when the first attestation expires */
	bool has_probed_all;       /* every target has been probed once since the start */
	bool is_intercepted;       /* our own connections to port 25 seem to be redirected */

	struct own_attestation own[FAMILIES];
};

/* Frees the memory that `reachability` owns. */
void reachability_fini(struct reachability *reachability);

/*
 * Updates the targets from the member table, starts the probes that are due, and updates `attested` and
 * `is_intercepted`.
 */
void reachability_run(struct reachability *reachability, struct context *ctx, const struct members *members);

/* Returns the monotonic time (ms) at which reachability_run() next has work, or NEVER_MS. */
int64_t reachability_deadline(const struct reachability *reachability);

/* Stores the result of a JOB_RELAY_PROBE, unless the relay has changed its address meanwhile. */
void reachability_on_result(struct reachability *reachability, struct context *ctx,
        const struct members *members, const struct job_result *job);

/* Makes all probes due. */
void reachability_refresh(struct reachability *reachability);

/* Returns true if the latest probe of some relay other than `relay` has succeeded: our port 25 is open. */
bool reachability_reaches_another(const struct reachability *reachability, const uint8_t relay[KEY_SIZE]);

/*
 * Works like reachability_reaches_another(), but also counts a relay that answered and then failed our probe.
 */
bool reachability_connects_to_another(const struct reachability *reachability, const uint8_t relay[KEY_SIZE]);

/*
 * Fills in `request` for a probe of `relay`. It uses the relay's host name (SPEC 3.6) in the pool
 * `pool_index`, modulo the number of pools. Returns false if the relay has no host name.
 */
bool relay_probe_init(struct relay_probe_request *request, const struct settings *settings,
        const struct member *relay, enum family family, unsigned pool_index);

/* Returns true while any probe is in flight. */
bool reachability_is_busy(const struct reachability *reachability);

/*
 * Returns what our own probes have found at the current address of `relay`. Never NULL: all zeroes if it is
 * not probed. Valid until the next reachability_run().
 */
const struct probe_result *reachability_get(
        const struct reachability *reachability, const struct member *relay, enum family family);

/*
 * Notes whether our own MTA is attested. A publisher cannot probe itself, so it gives another publisher 30 s
 * to attest it before it leaves its own zone (SPEC 11.3). Call it in each step, before relay_is_reachable().
 */
void reachability_follow_attestations(struct reachability *reachability, const struct context *ctx,
        const struct members *members, const struct delegation *delegation);

/*
 * Returns true if `relay` is reached from the Internet, by our own probe or by a publisher's attestation. A
 * publisher's attestation of itself is ignored. While no other publisher has a recent beacon, our own MTA
 * counts as reached if we publish, or if our card selects it (SPEC 11.3).
 */
bool relay_is_reachable(const struct reachability *reachability, const struct context *ctx,
        const struct members *members, const struct delegation *delegation, const struct member *relay,
        enum family family);
