/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Answers LIST_QUEUE, a friend's request to list its queued messages (SPEC 8.13). queue_query.h is the
 * requesting side, and shares listing_prepare() for the local queue.
 *
 * A friend sees only recipients in the domains routed to it, and its own outbound mail. Listing a long queue
 * is expensive, so each friend gets one listing at a time, followed by a pause. An early request waits,
 * replacing any previous one from that friend.
 *
 * Task: JOB_LIST_MESSAGES, with a friend's key as the subject. Effects: EFFECT_SEND.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/peer/peers.h"
#include "proto/relay/routes.h"

enum {
	LISTING_PAUSE_MIN_MS = 2000,
	/* The pause is this many times the listing's duration, for a duty cycle of at most 20%. */
	LISTING_PAUSE_FACTOR = 4,
};

/* A friend's latest request. */
struct listing_request {
	uint8_t member[KEY_SIZE];
	uint32_t id;
	char address[QUEUED_ADDRESS_SIZE];
	uint32_t running_id; /* id of the request being answered */
};

/* Zero-initialize before use. */
struct queue_listings {
	struct listing_request *list; /* sorted by member */
	unsigned count;
};

/*
 * Builds a request to list the domains routed to `member` (all routed domains, if NULL). Returns false if
 * there are none.
 */
bool listing_prepare(
        const struct routes *routes, const uint8_t *member, const char *address, struct job_request *request);

/* Frees the contents of `listings`. */
void queue_listings_fini(struct queue_listings *listings);

/* Stores a LIST_QUEUE message, if its sender is a friend and the address is valid. */
bool queue_listings_on_message(struct queue_listings *listings, const struct received *received);

/*
 * Builds the job for the member's latest request. If it has no routes, replies immediately and returns false.
 */
bool queue_listings_prepare(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const uint8_t member[KEY_SIZE], struct job_request *job);

/* Sends a finished listing to the friend that requested it. */
void queue_listings_on_result(struct queue_listings *listings, struct context *ctx, const struct peers *peers,
        const struct routes *routes, const struct observation *seen, const struct job_result *result);
