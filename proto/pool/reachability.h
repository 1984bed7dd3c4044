/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Probes relays at their public addresses, as an external sender would, and stores the results (SPEC 11). A
 * publisher probes all relays every 100 s to decide which to publish (relay_filter.h). Other members probe
 * only their own relays, every 5 minutes, for status output and their static MX (static_mx.h). Retries start
 * at 15 s. Each member's beacon lists the relays it reached, which never affects a pool.
 *
 * A probe can take a minute, and a malicious member can invent many slow relays. Each friend's relay
 * therefore has its own job limit (task.h), and the other relays are prioritized by trust share
 * (trust_graph.h). They are also subject to their sponsor's budget (probe_budget.h) unless their last probe
 * succeeded.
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
	PROBE_VALID_MS = 5 * 60 * 1000, /* how long a publisher's reachability report stays valid */
	REACHED_ENTRIES_MAX = BEACON_SIZE_MAX / 2 / REACHED_ENTRY_SIZE,
};

/* Probe results for one address of one relay. Times are monotonic; 0 means unset. */
struct probe_result {
	struct address address; /* empty if there is nothing to probe; a change resets all fields */
	unsigned pool_index;    /* the probe uses the relay's host name in this pool (modulo pool_count) */

	int64_t probed_ms;              /* end of the latest probe; reachability_refresh() resets it to 0 */
	bool has_status;                /* at least one probe job ran to completion */
	enum relay_probe_status status; /* result of the latest completed probe */
	struct reason reason;           /* why that probe failed, if it did */
	int64_t failing_ms;             /* when the current run of failures began */
	int64_t reconnected_ms;         /* when the relay's session last came up during those failures */
	enum reach reach;               /* conclusion from all probes so far */
	bool was_reached;               /* the address has been verified at least once */
	bool is_suspect;                /* it never was, and has failed while another relay was verified */
	/*
	 * The latest success came through a tunnel or a LAN. Never set at a publisher, because members take a
	 * relay that its beacon omits to be down.
	 */
	bool is_internal;
};

/* Returns true if our probes reach the relay over the Internet. For display only; DNS follows `reach`. */
bool probe_result_is_verified(const struct probe_result *result);

struct probe_target {
	uint8_t key[KEY_SIZE];
	struct probe_result results[FAMILIES];
};

/* Zero-initialize before use. */
struct reachability {
	struct probe_target *targets; /* sorted by key */
	unsigned target_count;
	uint64_t members_generation; /* member generation that `targets` was built from */
	bool has_new_result;         /* a result arrived since the last reachability_run() */
	struct probe_budget budget;

	uint64_t generation; /* changes when any result's `address` or `reach` does */

	/* Reached relays for our beacon, sorted. */
	uint8_t reached[REACHED_ENTRIES_MAX][REACHED_ENTRY_SIZE];
	unsigned reached_count;
	bool has_probed_all; /* no target is waiting for its first result */
};

/* Frees the contents of `reachability`. */
void reachability_fini(struct reachability *reachability);

/* Updates the targets from the member table and updates `reached`. */
void reachability_run(struct reachability *reachability, struct context *ctx, const struct members *members);

/*
 * Builds a probe request. Returns false if the relay has no such address or no host name, or if the budget is
 * exhausted, in which case the probe is rescheduled.
 */
bool reachability_prepare(struct reachability *reachability, const struct context *ctx,
        const struct members *members, struct bytes subject, struct job_request *request);

/* Stores the result of JOB_RELAY_PROBE. */
void reachability_on_result(struct reachability *reachability, struct context *ctx,
        const struct members *members, struct bytes subject, const struct job_result *job);

/* Restarts the backoff of failing probes when a friend's session comes up. A publisher keeps its schedule. */
void reachability_on_peer_up(
        struct reachability *reachability, const struct context *ctx, const uint8_t key[KEY_SIZE]);

/* Makes all probes due. */
void reachability_refresh(struct reachability *reachability, const struct context *ctx);

/*
 * Returns our probe results for the current address of `relay`; all zeroes (never NULL) if it is not probed.
 * Valid until the next reachability_run().
 */
const struct probe_result *reachability_get(
        const struct reachability *reachability, const struct member *relay, enum family family);

/* Returns true if our probes of some relay fail, and we reach none over the Internet. */
bool reachability_all_failed(const struct reachability *reachability);

/*
 * Returns true if our probes show that senders cannot reach `relay` over IPv4: another server answers there,
 * or it does not respond while other relays do. If no relay responds, the result is inconclusive, because
 * many providers block outgoing port 25, unless the address is already suspect.
 */
bool reachability_shows_unreachable(const struct reachability *reachability, const struct member *relay);

/*
 * Returns true if a publisher's recent beacon reports `relay` as reachable over IPv4. Self-reports are
 * ignored. If no publisher is known, reports from allowed friends count instead. For display only
 * (SPEC 11.3).
 */
bool relay_is_reported_reachable(const struct context *ctx, const struct members *members,
        const struct delegation *delegation, const struct member *relay);

/*
 * Returns what beacons show about a relay that no publisher reports as reachable. They list only successes,
 * so a prober witnesses a failure (REACH_SILENT) only if it reaches another relay. Friends count only if no
 * publisher is such a witness. Returns REACH_UNPROBED without evidence. For display only (SPEC 11.3).
 */
enum reach relay_witnessed_reach(const struct context *ctx, const struct members *members,
        const struct delegation *delegation, const struct member *relay);
