/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Recipient maps: the recipient lists that friends have sent for their domains
 * (RECIPIENTS, SPEC 8.10), and their copy in the MTA's lookup tables. While a
 * home is down, the MTA accepts mail only for listed recipients; for a domain
 * without a list it accepts all. The lists of our own routes are written with them, as they were last listed.
 *
 * A list counts only from the owner of the domain's route. It is dropped when the route gets another owner,
 * or when its owner is connected but no longer resends it. It does not expire while the owner is offline:
 * that is when it is needed.
 *
 * The MTA's tools rebuild all tables at each write, so large lists would slow every friend's route changes.
 * The lists are therefore bounded by their size in the tables: 1 MiB for one friend, 16 MiB for all. A domain
 * whose list doesn't fit is treated as having no list.
 *
 * Task: JOB_RECIPIENT_MAPS. Effects: EFFECT_PERSIST.
 * Log events: EVENT_MAPS_WRITTEN, EVENT_MAPS_FAILED, EVENT_MESSAGE_REJECTED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/relay/routes.h"
#include "proto/reports/local_recipients.h"

struct friend_recipients {
	char domain[DOMAIN_LENGTH_MAX + 1];
	uint8_t member[KEY_SIZE];
	char *local_parts; /* each followed by a line feed, as in the RECIPIENTS message */
	size_t length;
	size_t table_bytes; /* estimated size in the MTA's tables */
	int64_t expires_ms; /* monotonic; 0: restored from the state DB, and not set yet */
	bool is_persisted;
};

/* All zeroes: no lists. */
struct recipient_maps {
	struct friend_recipients *list; /* sorted by domain */
	unsigned count;

	bool needs_write;
	int64_t next_sweep_ms;
	uint64_t routes_generation; /* of the route table when the lists were last checked for expiry */
	uint64_t own_generation;    /* changes with our own lists and routes */
};

/* Frees all lists. */
void recipient_maps_fini(struct recipient_maps *maps);

/* Restores a record of kind PERSIST_RECIPIENTS. A damaged one is ignored. */
void recipient_maps_restore(struct recipient_maps *maps, struct bytes value);

/* Stores the list in a RECIPIENTS message, if `sender` owns the domain and the list is valid and fits. */
void recipient_maps_on_message(struct recipient_maps *maps, struct context *ctx, const struct routes *routes,
        const struct member *sender, const struct message *message);

/* Returns the monotonic time (ms) at which recipient_maps_run() next has work, or NEVER_MS. */
int64_t recipient_maps_deadline(const struct recipient_maps *maps);

/* Drops the lists that have expired or lost their route, and asks for a write if any has changed. */
void recipient_maps_run(struct recipient_maps *maps, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct routes *routes, const struct local_recipients *own);

/* Fills in a write of all lists, also of our `own`. Returns false if this machine has no maps. */
bool recipient_maps_prepare(struct recipient_maps *maps, struct context *ctx, const struct routes *routes,
        const struct recipient_lists *own, struct job_request *request);

/* Logs the end of a write. Returns false if it has failed. */
bool recipient_maps_on_result(
        struct recipient_maps *maps, struct context *ctx, const struct observation *seen);
