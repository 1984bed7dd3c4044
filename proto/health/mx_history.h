/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Remembers which MX hosts a local domain has ahead of or alongside ours, in order to recognize a new one
 * even if it was added while meshd was stopped. A hijacker can add a host and leave our record in place.
 *
 * The first set is taken on trust, so an upgrade or a lost state DB raises no alert.
 *
 * Effects: EFFECT_PERSIST.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

#define PERSIST_MX_HISTORY "mx-history "

enum { MX_HOST_NEW_S = 7 * 86400 }; /* how long a host counts as new */

/* Zeroed: nothing has been saved. */
struct mx_history {
	char domain[DOMAIN_LENGTH_MAX + 1];
	struct known_host {
		uint8_t name_hash[HASH_SIZE];
		int64_t added_s; /* Unix time; 0 if it was in the first set */
	} hosts[AUDIT_HOSTS_MAX];
	unsigned count;
};

/* Decodes a record of the kind PERSIST_MX_HISTORY. Returns false if it is invalid. */
bool mx_history_decode(struct bytes value, struct mx_history *history);

/* Deletes the saved record, if there is one. */
void mx_history_delete(const struct mx_history *history, struct context *ctx);

/*
 * Saves the hosts from the latest audit of `domain`, provided that its MX points to us. Returns
 * FINDING_MX_HOST_ADDED for the newest host that may be taking our mail, or FINDING_NONE.
 */
struct finding mx_history_update(struct mx_history *history, struct context *ctx,
        const struct health_inputs *inputs, const char *domain);
