/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Route owner: what all routes of one member have in common. That is its one
 * next hop (SPEC 8.8) and its queue quota (SPEC 8.12).
 *
 * A changed next hop is used only after it has answered a probe, because a firewall may still block it.
 * Changes that a card causes are rate-limited: each rewrites the MTA's lookup tables, and the MTA limits its
 * connections per address and port, so every new port would give a friend more connections.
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
	/*
	 * For the MTA's tables; without pins it is unknown, and the tables keep the next hop that they have.
	 */
	struct next_hop next_hop;
	uint32_t size_limit;         /* in bytes: larger messages are not queued (SPEC 8.9); 0: unknown */
	struct token_bucket changes; /* limits how often these two change */
	unsigned route_count;
	uint64_t generation;  /* of the route table, when its next hop or one of its routes last changed */
	unsigned resumptions; /* how often a hold of one of its routes has ended */

	uint64_t queued_messages, queued_kib; /* for all its domains together */
	struct queue_quota quota;
	bool is_over_quota;
	enum route_state open_state; /* the state of all its routes that are not expired, held or deleted */
};

/* Decodes a record of kind PERSIST_NEXT_HOP. Returns false if it is damaged. */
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

/* Takes over the size limit that the home has announced, in the same way. Returns true if it has changed. */
bool route_owner_update_size_limit(
        struct route_owner *owner, struct context *ctx, const struct home_monitor *homes);

/* Compares `queued_messages` and `queued_kib` with the quota in the settings, and sets `is_over_quota`. */
void route_owner_update_quota(struct route_owner *owner, struct context *ctx);
