/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route owner: the state shared by all of a member's routes, namely its next hop (SPEC 8.8) and queue quota
 * (SPEC 8.12).
 *
 * A new next hop is only used after it answers a probe, because a firewall may still block it. Changes caused
 * by a card are rate-limited: each one rewrites the MTA's lookup tables, and since the MTA limits connections
 * per address and port, every new port would give a friend more connections.
 *
 * Effects: EFFECT_PERSIST.
 * Log events: EVENT_NEXT_HOP_CHANGED, EVENT_QUOTA_EXCEEDED, EVENT_QUOTA_OK.
 */
#pragma once

#include "proto/relay/home_monitor.h"
#include "proto/relay/route_policy.h"
#include "proto/util/token_bucket.h"

struct route_owner {
	uint8_t member[KEY_SIZE];
	/* The next hop for the MTA's tables. No pins means unknown, and the existing entry is kept. */
	struct next_hop next_hop;
	uint32_t size_limit;         /* larger messages are not queued (SPEC 8.9); in bytes, 0 if unknown */
	struct token_bucket changes; /* rate limit for `next_hop` and `size_limit` changes */
	unsigned route_count;
	uint64_t generation;  /* table generation when its next hop or a route last changed */
	unsigned resumptions; /* times one of its routes came off hold or reopened */

	uint64_t queued_messages, queued_kib; /* totals across its domains */
	struct queue_quota quota;
	bool is_over_quota;
	enum route_state open_state; /* the state of all its routes that are not expired, held or deleted */
};

/* Decodes a record of kind PERSIST_NEXT_HOP. Returns false if it is corrupt. */
bool route_owner_decode(struct bytes value, struct route_owner *out);

/* Deletes the stored record of an owner that has no routes left. */
void route_owner_forget(const struct route_owner *owner, struct context *ctx);

/*
 * Returns the next hop that the owner should have. A member that is no longer
 * a friend keeps its last address, for the mail that is still queued.
 */
struct next_hop route_owner_wanted_next_hop(
        const struct route_owner *owner, const struct context *ctx, const struct members *members);

/* Switches to the wanted next hop if that is allowed now, and persists it. Returns true if it did. */
bool route_owner_update_next_hop(struct route_owner *owner, struct context *ctx,
        const struct members *members, const struct home_monitor *homes);

/* Adopts and persists the home's advertised size limit, if the rate limit allows. Returns true if changed. */
bool route_owner_update_size_limit(
        struct route_owner *owner, struct context *ctx, const struct home_monitor *homes);

/* Compares `queued_messages` and `queued_kib` with the quota in the settings, and sets `is_over_quota`. */
void route_owner_update_quota(struct route_owner *owner, struct context *ctx);
