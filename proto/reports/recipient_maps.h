/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Stores the recipient lists that friends send (RECIPIENTS, SPEC 8.10) and writes them to the MTA's lookup
 * tables, along with the latest lists for our own routed domains. While a home is down, the MTA accepts only
 * listed recipients, or all recipients if the domain has no list.
 *
 * Only the owner of a domain's route may supply its list. The list is dropped when the route changes owner,
 * or when the owner is connected but stops resending it. It never expires while the owner is offline, since
 * that is when it is needed.
 *
 * Every write rebuilds all tables, so large lists would slow down route changes for everyone. Table size is
 * therefore limited to 1 MiB per friend and 16 MiB in total. A list that does not fit is treated as absent.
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
	int64_t expires_ms; /* monotonic; 0 if just restored from the state DB */
	bool is_persisted;
};

/* Zero-initialize before use. */
struct recipient_maps {
	struct friend_recipients *list; /* sorted by domain */
	unsigned count;

	bool needs_write;
	int64_t next_sweep_ms;
	uint64_t routes_generation; /* route generation at the last sweep */
	uint64_t local_generation;  /* changes with our own lists and routes */
};

/* Frees all lists. */
void recipient_maps_fini(struct recipient_maps *maps);

/* Restores a record of kind PERSIST_RECIPIENTS. Ignores invalid records. */
void recipient_maps_restore(struct recipient_maps *maps, struct bytes value);

/* Stores the list in a RECIPIENTS message, if `sender` owns the domain and the list is valid and fits. */
void recipient_maps_on_message(struct recipient_maps *maps, struct context *ctx, const struct routes *routes,
        const struct member *sender, const struct message *message);

/* Returns whether this relay restricts a friend's domain to a list. */
enum list_state recipient_maps_state(const struct recipient_maps *maps, const char *domain);

/* Returns the monotonic time (ms) at which recipient_maps_run() next has work, or NEVER_MS. */
int64_t recipient_maps_deadline(const struct recipient_maps *maps);

/* Drops lists that expired or lost their route and schedules a write if anything changed. */
void recipient_maps_run(struct recipient_maps *maps, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct routes *routes, const struct local_recipients *own);

/* Builds the request to write all lists, including `own`. Returns false if this machine has no maps. */
bool recipient_maps_prepare(struct recipient_maps *maps, struct context *ctx, const struct routes *routes,
        const struct recipient_lists *own, struct job_request *request);

/* Logs the result of a write. Returns false if it failed. */
bool recipient_maps_on_result(
        struct recipient_maps *maps, struct context *ctx, const struct observation *seen);
