/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reachability: probes relays at their public addresses, as an external sender would, and owns the results
 * (SPEC 11). A publisher probes all relays every 100 s, and decides from that (relay_filter.h). Any other
 * member probes only its own relays, every 5 minutes, for its screens. After a failure the interval starts at
 * 15 s. A publisher's beacon says whom it has reached. That is shown to people, and decides nothing.
 *
 * A probe can take a minute, and a malicious member can invent many relays that are this slow. So each friend
 * owns the probes of its relay (task.h), and the other relays take turns by their shares (trust_graph.h).
 * Unless their latest probe has succeeded, they also have to fit their sponsor's budget (probe_budget.h).
 *
 * Task: JOB_RELAY_PROBE.
 * Log events: EVENT_PROBE_CHANGED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/peer/peers.h"
#include "proto/pool/delegation.h"
#include "proto/pool/probe_budget.h"
#include "proto/pool/relay_filter.h"

enum {
	PROBE_VALID_MS = 5 * 60 * 1000, /* a publisher's beacon is believed for this long */
	REACHED_ENTRIES_MAX = BEACON_SIZE_MAX / 2 / REACHED_ENTRY_SIZE,
};

/* What the probes of one address of one relay have found. Times are monotonic; 0 means "never" or "not so".
 */
struct probe_result {
	struct address address; /* a change resets all other fields; length 0: nothing to probe */
	unsigned pool_index;    /* the probe uses the relay's host name in this pool (modulo pool_count) */

	int64_t probed_ms;              /* end of the latest probe; reachability_refresh() resets it to 0 */
	bool has_status;                /* a probe has run without an error of the job */
	enum relay_probe_status status; /* of the latest such probe */
	struct reason reason;           /* unless RELAY_PROBE_CONFIRMED */
	int64_t failing_ms;             /* the first failure since the latest success */
	enum reach reach;               /* what follows from all probes so far */
	bool was_reached;               /* by any of them */
};

struct probe_target {
	uint8_t key[KEY_SIZE];
	struct probe_result results[FAMILIES];
};

/* Zeroed, it is empty. */
struct reachability {
	struct probe_target *targets; /* sorted by key */
	unsigned target_count;
	uint64_t members_generation; /* of the member table that `targets` was made from */
	bool has_new_result;         /* since the latest reachability_run() */
	struct probe_budget budget;

	uint64_t generation; /* changes with an address or a `reach` */

	/* For our beacon: the relays that we reach, sorted. Unless we publish, only those without a pool. */
	uint8_t reached[REACHED_ENTRIES_MAX][REACHED_ENTRY_SIZE];
	unsigned reached_count;
	bool has_probed_all; /* no target is waiting for its first result */
};

/* Frees the memory that `reachability` owns. */
void reachability_fini(struct reachability *reachability);

/* Updates the targets from the member table, and updates `reached`. */
void reachability_run(struct reachability *reachability, struct context *ctx, const struct members *members);

/*
 * Fills in a probe. Returns false if the relay lacks that address or a host name, or if the budget has no
 * room yet; the probe is then scheduled for later.
 */
bool reachability_prepare(struct reachability *reachability, const struct context *ctx,
        const struct members *members, struct bytes subject, struct job_request *request);

/* Stores the result of that probe. */
void reachability_on_result(struct reachability *reachability, struct context *ctx,
        const struct members *members, struct bytes subject, const struct job_result *job);

/* Makes all probes due. */
void reachability_refresh(struct reachability *reachability, const struct context *ctx);

/*
 * Returns what our own probes have found at the current address of `relay`. Never NULL: all zeroes if it is
 * not probed. Valid until the next reachability_run().
 */
const struct probe_result *reachability_get(
        const struct reachability *reachability, const struct member *relay, enum family family);

/* Returns true if we have probed relays, and reach none of them. */
bool reachability_all_failed(const struct reachability *reachability);

/*
 * Returns true if our own probes show that senders do not get `relay` at its IPv4 address: another server
 * answers there, or it is silent while we reach other relays. If we reach none, silence shows nothing, since
 * many providers block outgoing port 25.
 */
bool reachability_shows_unreachable(const struct reachability *reachability, const struct member *relay);

/*
 * Returns true if a recent beacon of a publisher says that it reaches `relay` at its IPv4 address. What a
 * publisher says of itself is ignored. While no publisher is known, the friends who may carry our mail
 * count as such. For screens only (SPEC 11.3).
 */
bool relay_is_reported_reachable(const struct context *ctx, const struct members *members,
        const struct delegation *delegation, const struct member *relay);
